// Package resolve resolves the names that users give on the command line to recordings, baselines
// and plans. Its errors carry exit codes.
package resolve

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/results"
)

// A source selects recordings with PATH[@KEY=VALUE[,KEY=VALUE...]]. PATH is a run directory, a
// campaign, or a directory that contains runs, such as results or baselines.
type source struct {
	path      string
	selectors []selector
	// results is the directory in which campaign names are looked up. Empty means
	// DefaultResultsDir.
	results string
}

// A selector is one KEY=VALUE filter of a source.
type selector struct{ key, value string }

// selectorKeys are the valid selector keys, in addition to component names.
var selectorKeys = []string{"drill", "scenario", "repetition"}

// LoadJudgedRuns judges the recordings that arg names: PATH[@KEY=VALUE[,KEY=VALUE...]]. PATH may also be
// the name of a campaign in resultsDir.
func LoadJudgedRuns(ctx context.Context, arg, resultsDir string) ([]report.RunData, error) {
	from, err := parseSource(arg)
	if err != nil {
		return nil, exit.UsageError(err)
	}
	from.results = resultsDir
	dirs, _, err := from.find(ctx)
	if err != nil {
		return nil, err
	}
	return judgeAll(ctx, dirs)
}

func parseSource(arg string) (source, error) {
	i := strings.LastIndex(arg, "@")
	if i < 0 || !strings.Contains(arg[i:], "=") {
		return source{path: arg}, nil
	}
	out, list := source{path: arg[:i]}, arg[i+1:]
	keys := slices.Clone(selectorKeys)
	for _, c := range toolchain.Catalogue() {
		keys = append(keys, c.Name)
	}
	for pair := range strings.SplitSeq(list, ",") {
		key, value, ok := strings.Cut(pair, "=")
		if !ok || value == "" || !slices.Contains(keys, key) {
			return out, fmt.Errorf("%s: invalid selector %q%s; expected KEY=VALUE, where KEY is a component or one of %s",
				arg, pair, suggest.DidYouMean(key, keys), strings.Join(selectorKeys, ", "))
		}
		if _, err := strconv.Atoi(value); key == "repetition" && err != nil && value != "odd" && value != "even" {
			return out, fmt.Errorf("%s: invalid repetition %q, expected a number, odd or even", arg, value)
		}
		out.selectors = append(out.selectors, selector{key, value})
	}
	return out, nil
}

// matches reports whether a recording satisfies all selectors.
func (s source) matches(h recording.Header) bool {
	return !slices.ContainsFunc(s.selectors, func(c selector) bool { return !c.matches(h) })
}

func (c selector) matches(h recording.Header) bool {
	switch {
	case c.key == "repetition" && c.value == "odd":
		return h.Repetition%2 == 1
	case c.key == "repetition" && c.value == "even":
		return h.Repetition%2 == 0
	case slices.Contains(selectorKeys, c.key):
		return slices.Contains(c.valuesIn(h), c.value)
	}
	return slices.ContainsFunc(h.Components, func(comp recording.Component) bool { return comp.Name == c.key && comp.Version == c.value })
}

// dirs returns all run directories at the source's path, without applying its selectors. The path can
// be a campaign, a single run, or a directory that has runs directly inside it or one level below.
func (s source) dirs() ([]engine.RunDir, error) {
	if _, err := os.Stat(s.path); err != nil && filepath.Clean(s.path) == results.BaselinesDir {
		return EmbeddedRecordings(), nil
	}
	in := cmp.Or(s.results, DefaultResultsDir)
	if m, of, err := campaign.ReadManifestInDir(s.path); err != nil {
		return nil, err
	} else if m != nil {
		return campaignRunDirs(m, of)
	}
	if info, err := os.Stat(s.path); err != nil || !info.IsDir() {
		if m, err := campaign.Find(in, s.path); err == nil {
			return campaignRunDirs(m, in)
		}
		return nil, fmt.Errorf("%s is neither a directory of recordings nor a campaign in %s; see `reckon campaigns`", s.path, in)
	}
	if _, err := os.Stat(filepath.Join(s.path, engine.RecordingFile)); err == nil {
		return []engine.RunDir{engine.RunDir(s.path)}, nil
	}
	for _, below := range []string{"", "runs"} {
		if out := runsIn(filepath.Join(s.path, below)); len(out) > 0 {
			return out, nil
		}
	}
	var out []engine.RunDir
	for _, folder := range subdirs(s.path) { // baselines have one subdirectory for each drill
		out = append(out, runsIn(folder)...)
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("no recording in %s", s.path)
	}
	return out, nil
}

// FindRunDirs returns all run directories at path, which names a directory or a campaign.
func FindRunDirs(path string) ([]engine.RunDir, error) { return source{path: path}.dirs() }

// runsIn returns the subdirectories of dir that contain a recording.
func runsIn(dir string) []engine.RunDir {
	var out []engine.RunDir
	for _, folder := range subdirs(dir) {
		run := engine.RunDir(folder)
		if _, err := os.Stat(run.FilePath(engine.RecordingFile)); err == nil {
			out = append(out, run)
		}
	}
	return out
}

// subdirs returns the subdirectories of dir, or none if it cannot be read. It skips symbolic links,
// because the link to the latest run would be a duplicate.
func subdirs(dir string) []string {
	entries, _ := os.ReadDir(dir)
	var out []string
	for _, e := range entries {
		if e.IsDir() {
			out = append(out, filepath.Join(dir, e.Name()))
		}
	}
	return out
}

func campaignRunDirs(m *campaign.Manifest, results string) ([]engine.RunDir, error) {
	out, err := m.RunDirsWithVerdict(results)
	if err == nil && len(out) == 0 {
		err = fmt.Errorf("campaign %s has no finished runs", m.ID)
	}
	return out, err
}

// EmbeddedRecordings returns the recordings that are compiled into the binary. They replace results/baselines
// outside a checkout.
func EmbeddedRecordings() []engine.RunDir {
	return lists.Map(results.EmbeddedRunDirs(), func(dir string) engine.RunDir { return engine.RunDir(dir) })
}

// judgeAll judges the recordings with the current models.
func judgeAll(ctx context.Context, dirs []engine.RunDir) ([]report.RunData, error) {
	out := make([]report.RunData, len(dirs))
	return out, readParallel(ctx, len(dirs), func(i int) (err error) {
		out[i], err = engine.Judge(dirs[i], engine.PredictFromHeader)
		return err
	})
}

// find returns the matching run directories and their headers. If none matches, the error lists the
// available values.
func (s source) find(ctx context.Context) ([]engine.RunDir, []recording.Header, error) {
	all, err := s.dirs()
	if err != nil {
		return nil, nil, exit.UsageError(err)
	}
	seen := make([]recording.Header, len(all))
	err = readParallel(ctx, len(all), func(i int) (err error) {
		seen[i], err = engine.ReadHeader(all[i])
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	var dirs []engine.RunDir
	var headers []recording.Header
	for i, dir := range all {
		if s.matches(seen[i]) {
			dirs, headers = append(dirs, dir), append(headers, seen[i])
		}
	}
	if len(dirs) == 0 {
		return nil, nil, exit.UsageError(fmt.Errorf("none of the %d recordings in %s has %s", len(all), s.path, s.describeMismatch(seen)))
	}
	return dirs, headers, nil
}

// readParallel calls read for each index from 0 to n-1, on up to GOMAXPROCS goroutines. It returns the
// first error, wrapped with exit.CodeInvalid.
func readParallel(ctx context.Context, n int, read func(i int) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(runtime.GOMAXPROCS(0))
	for i := range n {
		g.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return read(i)
		})
	}
	if err := g.Wait(); err != nil {
		return &exit.Error{Code: exit.CodeInvalid, Err: fmt.Errorf("cannot use a recording: %w", err)}
	}
	return nil
}

// describeMismatch explains why no recording was selected. It names the first selector that matches
// none of the headers, and the values that do occur. If only the combination of selectors matches
// nothing, it lists all of them.
func (s source) describeMismatch(hs []recording.Header) string {
	for _, c := range s.selectors {
		if slices.ContainsFunc(hs, c.matches) {
			continue
		}
		var there []string
		for _, h := range hs {
			there = append(there, c.valuesIn(h)...)
		}
		slices.Sort(there)
		return fmt.Sprintf("%s %s; available values: %s", c.key, c.value, strings.Join(slices.Compact(there), ", "))
	}
	var all []string
	for _, c := range s.selectors {
		all = append(all, c.key+" "+c.value)
	}
	return strings.Join(all, " and ")
}

// valuesIn returns a recording's values for the selector's key.
func (c selector) valuesIn(h recording.Header) []string {
	switch c.key {
	case "drill":
		return []string{h.Drill}
	case "scenario":
		return []string{h.Scenario}
	case "repetition":
		return []string{strconv.Itoa(h.Repetition)}
	}
	for _, comp := range h.Components {
		if comp.Name == c.key {
			return []string{comp.Version}
		}
	}
	return nil
}

// ComparableRuns converts judged runs to the form that package compare takes.
func ComparableRuns(runs []report.RunData) ([]compare.JudgedRun, error) {
	out := make([]compare.JudgedRun, len(runs))
	for i, r := range runs {
		var err error
		if out[i], err = engine.ToComparableRun(r); err != nil {
			return nil, &exit.Error{Code: exit.CodeInvalid, Err: err}
		}
	}
	return out, nil
}

// CompareRunSets compares two sets of judged runs. The names label the sides in the result.
func CompareRunSets(nameA string, a []report.RunData, nameB string, b []report.RunData, o compare.Options) (compare.Comparison, error) {
	before, err := ComparableRuns(a)
	if err != nil {
		return compare.Comparison{}, err
	}
	after, err := ComparableRuns(b)
	if err != nil {
		return compare.Comparison{}, err
	}
	c, err := compare.Runs(nameA, before, nameB, after, o)
	return c, exit.UsageError(err)
}

// DefaultResultsDir is the default directory for runs and campaigns.
const DefaultResultsDir = "results"
