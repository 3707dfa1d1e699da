package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/interrupt"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// ShardInfo marks a campaign as one shard of a plan that several machines run.
type ShardInfo struct {
	Shard plan.Shard `json:"shard"`
	// AllCellNames names the cells of all shards together.
	AllCellNames []string `json:"cells"`
}

// MergeInput is a campaign to merge, usually a shard, and its results directory.
type MergeInput struct {
	*Manifest
	ResultsDir string
}

// maxSearchDepth limits how deep FindMergeInputs searches. CI systems put each machine's artifact
// into a separate subdirectory.
const maxSearchDepth = 4

// FindMergeInputs returns the campaigns at or below paths. If any of them are shards, it returns
// only the shards.
func FindMergeInputs(paths []string) ([]MergeInput, error) {
	var out []MergeInput
	for _, path := range paths {
		some, err := FindBelow(path, func(m *Manifest) bool {
			return (m.Gate == nil || m.ShardInfo != nil) && (m.Chaos == nil || m.Chaos.Gate == "")
		})
		if err != nil {
			return nil, err
		}
		if len(some) == 0 {
			return nil, fmt.Errorf("no results found in %s, expected the --results directory of `reckon test --shard` or `reckon run --shard`", path)
		}
		if m := some[0]; m.Gate != nil && m.ShardInfo == nil {
			return nil, fmt.Errorf("%s is a whole gate, expected the results of `reckon gate --shard`", path)
		}
		out = append(out, some...)
	}
	if shards := slices.DeleteFunc(slices.Clone(out), func(p MergeInput) bool { return p.ShardInfo == nil }); len(shards) > 0 {
		return shards, nil
	}
	return out, nil
}

// FindBelow returns the campaign in the directory path, or else those below it that keep accepts.
func FindBelow(path string, keep func(*Manifest) bool) ([]MergeInput, error) {
	if m, results, err := ReadManifestInDir(path); err != nil {
		return nil, err
	} else if m != nil {
		return []MergeInput{{m, results}}, nil
	}
	var out []MergeInput
	err := filepath.WalkDir(path, func(at string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || !entry.IsDir():
			return err
		case entry.Name() == campaignsDir:
			results := filepath.Dir(at)
			all, err := List(results)
			for _, m := range all {
				if keep(m) {
					out = append(out, MergeInput{m, results})
				}
			}
			return cmp.Or(err, fs.SkipDir)
		case entry.Name() == engine.RunsDir, strings.Count(strings.TrimPrefix(at, path), string(filepath.Separator)) >= maxSearchDepth:
			return fs.SkipDir
		}
		return nil
	})
	return out, err
}

// MergeError reports that campaigns are not shards of the same campaign.
type MergeError struct {
	// Problems has one line per problem.
	Problems []string
}

func (e *MergeError) Error() string {
	return "cannot merge these results: " + strings.Join(e.Problems, "; ")
}

// FindMissingShardsOrCells lists the missing shards or, if no shard is missing, the missing cells. It returns a
// *MergeError if the inputs have different plans, were sharded differently or overlap.
func FindMissingShardsOrCells(inputs []MergeInput) ([]string, error) {
	first := inputs[0]
	var wrong []string
	has := map[string]string{} // cell name to the input that has it
	planned := sets.New(first.allCells()...)
	for _, p := range inputs {
		if p.PlanHash != first.PlanHash {
			wrong = append(wrong, describePlanMismatch(first, p))
			continue
		}
		if !askTheSame(p.Test, first.Test) {
			wrong = append(wrong, fmt.Sprintf("%s and %s do not test the same workloads and questions", first.name(), p.name()))
			continue
		}
		if p.shardCount() != first.shardCount() || !slices.Equal(p.allCells(), first.allCells()) {
			wrong = append(wrong, fmt.Sprintf("%s and %s were sharded differently", first.name(), p.name()))
			continue
		}
		for _, cell := range p.SelectedCells {
			if other, twice := has[cell]; twice && (p.ShardInfo == nil || planned.Has(cell)) { // else both needed it
				wrong = append(wrong, fmt.Sprintf("%s and %s both contain %s", other, p.name(), p.describeCell(cell)))
				break
			}
			has[cell] = p.name()
		}
	}
	if len(wrong) > 0 {
		return nil, &MergeError{wrong}
	}
	absent := slices.DeleteFunc(slices.Clone(first.allCells()), func(cell string) bool { return has[cell] != "" })
	if len(absent) == 0 {
		return nil, nil
	}
	return first.missing(inputs, absent), nil
}

// describePlanMismatch explains why two inputs have different plans. Two shards resolve "latest"
// differently if a release is published between their starts.
func describePlanMismatch(a, b MergeInput) string {
	for _, r := range a.Plan.Resolved {
		if i := slices.IndexFunc(b.Plan.Resolved, r.ConflictsWith); i >= 0 {
			return fmt.Sprintf("%s in %s, but %s in %s; run all shards with the variable that `reckon plan -o env` prints",
				r, a.name(), b.Plan.Resolved[i].Version, b.name())
		}
	}
	if a.Test != nil && b.Test != nil {
		return describeTestMismatch(a, b)
	}
	return fmt.Sprintf("%s has plan hash %s, but %s has %s", a.name(), a.PlanHash, b.name(), b.PlanHash)
}

// describeTestMismatch explains why two tests have different plans.
func describeTestMismatch(a, b MergeInput) string {
	if x, y := a.Test.Scorecard.Version, b.Test.Scorecard.Version; x != y && x != "" && y != "" {
		return fmt.Sprintf("%s tests Argo Rollouts %s, but %s tests %s", a.name(), x, b.name(), y)
	}
	return fmt.Sprintf("%s and %s were started with different manifests, flags or versions of reckon", a.name(), b.name())
}

func (p MergeInput) describeCell(name string) string {
	if p.Test != nil {
		return "the run " + TestRunLabel(name)
	}
	return "cell " + name
}

// missing returns the names of the shards that are not among inputs. If all shards are present, it
// returns absent, the names of the missing cells.
func (p MergeInput) missing(inputs []MergeInput, absent []string) []string {
	var out []string
	for n := 1; n <= p.shardCount(); n++ {
		if !slices.ContainsFunc(inputs, func(other MergeInput) bool { return other.ShardInfo.Shard.Number == n }) {
			out = append(out, "shard "+plan.Shard{Number: n, Total: p.shardCount()}.String())
		}
	}
	if out == nil {
		return absent
	}
	return out
}

// name identifies the input in messages.
func (p MergeInput) name() string {
	name := p.Dir(p.ResultsDir)
	if p.ShardInfo != nil {
		return fmt.Sprintf("shard %s (%s)", p.ShardInfo.Shard, name)
	}
	return name
}

// shardCount returns the total number of shards, or 0 for an unsharded campaign.
func (p MergeInput) shardCount() int {
	if p.ShardInfo == nil {
		return 0
	}
	return p.ShardInfo.Shard.Total
}

// allCells returns the names of the cells of all shards.
func (p MergeInput) allCells() []string {
	if p.ShardInfo != nil {
		return p.ShardInfo.AllCellNames
	}
	deferred := p.DeferredCells()
	return slices.DeleteFunc(plan.CellNames(p.Plan.Cells), deferred.Has)
}

// Merge combines compatible shards into one campaign below results. It judges their runs again and
// copies them. Each entry of lost names a run whose recording is missing or damaged. After an error
// or cancellation, the new campaign is removed.
func Merge(ctx context.Context, results string, inputs []MergeInput, began time.Time,
	reckon string) (c *Campaign, done []CompletedRun, lost []string, err error) {
	first := inputs[0]
	m := Manifest{StartTime: began, ReckonVersion: reckon, Drill: first.Drill, Overrides: first.Overrides, Plan: first.Plan,
		Test: first.Test, Gate: first.Gate}
	names := slices.Clone(first.allCells())
	for _, p := range inputs { // a shard of a test may have added runs of the old state
		names = append(names, p.SelectedCells...)
	}
	cells := first.Plan.CellsNamed(names)
	if m.Gate != nil { // each shard has added its own reruns
		cells = slices.DeleteFunc(cells, plan.Cell.IsRerun)
		for _, p := range inputs {
			cells = append(cells, lists.Filter(p.Cells(), plan.Cell.IsRerun)...)
		}
		m.Plan = &plan.Plan{Drill: m.Plan.Drill, Resolved: m.Plan.Resolved, Cells: cells}
	}
	return MergeInto(ctx, results, m, cells, inputs)
}

// MergeInto is like Merge, but the caller supplies the manifest and the cells of the new campaign.
func MergeInto(ctx context.Context, results string, m Manifest, cells []plan.Cell,
	inputs []MergeInput) (c *Campaign, done []CompletedRun, lost []string, err error) {
	if _, err := interrupt.Call(ctx, func() (struct{}, error) { return struct{}{}, m.choose(cells) }); err != nil {
		return nil, nil, nil, err
	}
	if c, err = m.create(results); err != nil {
		return nil, nil, nil, err
	}
	done, lost, err = c.adopt(ctx, results, inputs)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, nil, nil, errors.Join(err, c.discard(results))
	}
	return c, done, lost, nil
}

// adopt judges the runs of the input shards again and copies them into this campaign, using one
// goroutine per CPU. lost describes the runs that could not be judged.
func (c *Campaign) adopt(ctx context.Context, results string, inputs []MergeInput) (done []CompletedRun, lost []string, err error) {
	all := c.AllRuns()
	sources, err := interrupt.Call(ctx, func() ([]engine.RunDir, error) { return findRuns(all, inputs) })
	if err != nil {
		return nil, nil, err
	}
	runs, broken := make([]*CompletedRun, len(all)), make([]string, len(all))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(runtime.GOMAXPROCS(0))
	for i, l := range all {
		if sources[i] == "" {
			continue
		}
		g.Go(func() error {
			r, err := interrupt.Call(ctx, func() (report.RunData, error) { return judgeAs(sources[i], l) })
			if err != nil {
				broken[i] = fmt.Sprintf("%s cannot be judged: %v", sources[i], err)
				return ctx.Err()
			}
			dir, err := engine.CopyRun(ctx, sources[i], results, engine.RunPlan{CampaignID: c.ID, Repetition: l.Repetition, Cell: l.Cell},
				c.StartTime)
			if err != nil {
				return err
			}
			runs[i] = &CompletedRun{Cell: l.Cell, Repetition: l.Repetition, Dir: dir, Report: withoutSeries(r)}
			return engine.WriteReports(dir, r)
		})
	}
	if err := g.Wait(); err != nil {
		return nil, nil, err
	}
	for i, r := range runs {
		if r != nil {
			done = append(done, *r)
		}
		if broken[i] != "" {
			lost = append(lost, broken[i])
		}
	}
	return done, lost, nil
}

// findRuns returns the directory of each run, or "" if no input has a verdict for it.
func findRuns(runs []PendingRun, inputs []MergeInput) ([]engine.RunDir, error) {
	found := map[slot]engine.RunDir{}
	for _, together := range lists.GroupBy(inputs, func(p MergeInput) string { return p.ResultsDir }) {
		index, err := IndexRuns(together[0].ResultsDir)
		if err != nil {
			return nil, err
		}
		for _, p := range together {
			for run, attempts := range index.byCampaign[p.ID] {
				found[run] = cmp.Or(found[run], selectRun(attempts).dir)
			}
		}
	}
	return lists.Map(runs, func(l PendingRun) engine.RunDir { return found[slot{l.Cell.Name, l.Repetition}] }), nil
}

// judgeAs judges the recording in dir and checks that it belongs to the given run.
func judgeAs(dir engine.RunDir, l PendingRun) (report.RunData, error) {
	r, err := engine.Judge(dir, engine.PredictFromHeader)
	if err = cmp.Or(err, engine.CheckRunMatchesCell(r, l.Cell, l.Repetition)); err == nil && len(r.Verdict.Guards) > 0 {
		r.DecisiveParams() // This is slow but cached. Computing it here keeps the later report writing fast.
	}
	return r, err
}

// discard removes a campaign with its runs.
func (c *Campaign) discard(results string) error {
	defer c.Unlock()
	dirs, err := runDirs(results, c.ID)
	for _, of := range dirs {
		for _, dir := range of {
			err = errors.Join(err, os.RemoveAll(string(dir)))
		}
	}
	return errors.Join(err, os.RemoveAll(c.Dir(results)))
}
