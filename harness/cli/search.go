package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/mod/semver"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutsearch"
	"reckon.dev/reckon/scenarios/kubernetes/scripted"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

type searchFlags struct {
	plan.Overrides
	guards      []string
	moves, most int
	from, to    string
	confirm     bool
	results     string
	file        string
	output      string
}

// mostMoves bounds --moves: scripts grow in number four- to fivefold with each.
const mostMoves = 20

// searchMemory is where garbage is collected at the latest, in bytes.
const searchMemory = 800 << 20

func newSearch(a *app) *cobra.Command {
	f := &searchFlags{}
	cmd := &cobra.Command{
		Use:   "search",
		Short: "Find the fewest moves after which something goes wrong with a Rollout, a Deployment or a StatefulSet",
		Long: `Play every script of up to --moves moves on the model of the controller, and tell
those after which a guard is broken, the workload is stuck for good, or a command
does the opposite of its name. Nothing can be left out of them. With --from and
--to they are those that end otherwise on the new release, or go wrong there only.
What is not found takes more moves than that, by the model.

The moves of a Rollout: ` + rolloutsearch.Vocabulary + `.

Of a Deployment: ` + scripted.Vocabulary + `.

With --confirm each script that is told is played on the real controller.

` + exits(ExitPass, ExitFail, ExitUsage, ExitInconclusive, ExitInvalid, ExitAborted, ExitCleanup),
		Example: examples("reckon search --rollout checkout.yaml", "reckon search --rollout checkout.yaml --from v1.8.3 --to v1.9.2 --confirm",
			"reckon search --rollout checkout.yaml --guard stuck --moves 6 --drill found.yaml", "reckon search --statefulset db.yaml --from v1.34.3 --to v1.35.0"),
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.search(cmd.Context(), f) },
	}
	cmd.Flags().StringVar(&f.Rollout, "rollout", "", "manifest of a Rollout of your own, - for standard input, or FILE#NAMESPACE/NAME")
	cmd.Flags().StringVar(&f.Deployment, "deployment", "", "a Deployment of your own, likewise")
	cmd.Flags().StringVar(&f.StatefulSet, "statefulset", "", "a StatefulSet of your own, likewise")
	cmd.Flags().StringArrayVar(&f.Set, "set", nil, "set a parameter of scenario rollout, deployment or statefulset, PARAMETER=YAML")
	cmd.Flags().StringArrayVar(&f.Versions, "version", nil, "version of the controller, argo-rollouts=VERSION or kubernetes=VERSION")
	cmd.Flags().StringArrayVar(&f.guards, "guard", nil, "look for this only, one of "+strings.Join(rolloutQuarry().names(), ", ")+", or of the other kinds "+strings.Join(workloadQuarry(nil).names(), ", ")+"; a guard may have a limit, such as overload=2 (default: all but missing)")
	cmd.Flags().IntVar(&f.moves, "moves", 5, "most moves of a script")
	cmd.Flags().IntVar(&f.most, "most", 5, "tell so many of what is found, the fewest moves first; 0: all")
	cmd.Flags().StringVar(&f.from, "from", "", "release that --to is compared with")
	cmd.Flags().StringVar(&f.to, "to", "", "later release of the controller")
	cmd.Flags().BoolVar(&f.confirm, "confirm", false, "play what is told on the real controller")
	resultsFlag(cmd, &f.results)
	cmd.Flags().StringVar(&f.file, "drill", "", "write what is told to this drill file, which reckon run and reckon gate take")
	outputs(cmd, &f.output, "text", "json")
	completeBy(cmd, "version", completeVersion)
	complete(cmd, "guard", add(rolloutQuarry().names(), workloadQuarry(nil).names()...))
	for _, flag := range []string{"from", "to"} {
		complete(cmd, flag, toolchain.ByName(scenario.ArgoRollouts).Known)
	}
	cmd.MarkFlagsRequiredTogether("from", "to")
	cmd.MarkFlagsMutuallyExclusive("from", "version")
	cmd.MarkFlagsMutuallyExclusive("rollout", "deployment", "statefulset")
	before(cmd, func(cmd *cobra.Command) error { return cmp.Or(f.check(cmd), f.checkFile()) })
	return cmd
}

func (f *searchFlags) check(cmd *cobra.Command) error {
	for _, name := range []string{"rollout", "deployment", "statefulset", "from", "to"} {
		if flag := cmd.Flag(name); flag.Changed && flag.Value.String() == "" {
			return fmt.Errorf("--%s is empty: give it a value, or leave it out", name)
		}
	}
	switch {
	case f.moves < 1 || f.moves > mostMoves:
		return fmt.Errorf("--moves: %d is no number of moves, expected 1 to %d", f.moves, mostMoves)
	case f.most < 0:
		return fmt.Errorf("--most: %d is no number of scripts, expected 1 or more, or 0 for all", f.most)
	case slices.ContainsFunc(f.Versions, func(v string) bool { return strings.HasPrefix(v, "kube-controller-manager=") }):
		return errors.New("--version kube-controller-manager: a search is about whole releases, expected kubernetes=VERSION")
	}
	for _, v := range []struct{ flag, version string }{{"--from", f.from}, {"--to", f.to}} {
		if v.version != "" && !semver.IsValid(scenario.ModelVersion(v.version)) {
			return fmt.Errorf("%s: %q is no version, expected one such as v1.9.2, or directory@v1.9.2", v.flag, v.version)
		}
	}
	for _, set := range f.Set {
		if strings.HasPrefix(set, "script=") {
			return errors.New("--set script: it is what is looked for")
		}
	}
	return nil
}

// checkFile refuses a drill file that cannot be written, or not be played.
func (f *searchFlags) checkFile() error {
	if f.file == "" {
		return nil
	}
	if path, _, _ := strings.Cut(f.manifest(), "#"); path == manifest.Stdin {
		return errors.New("--drill: a drill names its manifest by a file, and standard input is none: save it first")
	}
	if _, err := os.Stat(filepath.Dir(f.file)); err != nil {
		return fmt.Errorf("--drill %s: %w", f.file, err)
	}
	info, err := os.Stat(f.file)
	if err != nil {
		return nil
	}
	if info.Mode().IsRegular() {
		if text, err := bounded.ReadFile(f.file, 16*bounded.MiB); err == nil && (len(text) == 0 || bytes.Contains(text, []byte(foundSummary))) {
			return nil
		}
	}
	return fmt.Errorf("--drill %s is there, and no search wrote it: name another file", f.file)
}

// limits are those of what is looked for.
func (f *searchFlags) limits(q quarry) (map[string]float64, error) {
	if len(f.guards) == 0 {
		return q.usual, nil
	}
	out := map[string]float64{}
	for _, guard := range f.guards {
		name, text, given := strings.Cut(guard, "=")
		limit, known := q.all[name]
		if !known {
			return nil, fmt.Errorf("--guard %s: unknown%s, expected one of %s", guard, suggest.Hint(name, q.names()), strings.Join(q.names(), ", "))
		}
		if given {
			var err error
			if limit, err = strconv.ParseFloat(text, 64); err != nil || !(limit >= 0) || slices.Contains([]string{rolloutsearch.Stuck, rolloutsearch.Opposite, workload.Gap}, name) {
				return nil, fmt.Errorf("--guard %s: %q is no limit of %s, expected such as %s=2", guard, text, name, q.limited)
			}
		}
		out[name] = limit
	}
	return out, nil
}

// sought is a search with what it is about.
type sought struct {
	*searchFlags
	quarry
	cell plan.Cell
	// params are those of the scenario, whose script is what is looked for.
	params any
	limits map[string]float64
	// versions are the one that scripts are played on, or the old and the new one.
	versions []string
}

func (a *app) search(ctx context.Context, f *searchFlags) error {
	s, err := seek(ctx, f)
	if err != nil {
		return err
	}
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(searchMemory))
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	out := s.find(ctx)
	codes := []int{ExitPass}
	if len(out.Faults) > 0 {
		codes = append(codes, ExitFail)
	} else if len(out.Unread) > 0 || out.Crowded {
		codes = append(codes, ExitInconclusive)
	}
	if ctx.Err() != nil {
		codes, out.Interrupted = append(codes, ExitAborted), true
	} else if f.confirm && len(out.Faults) > 0 {
		more, err := a.confirm(ctx, s, &out)
		if err != nil {
			return buildError(ctx, err)
		}
		codes = append(codes, more...)
	}
	out.ExitCode = worst(codes)
	if err := a.printFound(s, out); err != nil {
		return err
	}
	if err := s.write(out.Faults); err != nil {
		return usage(err)
	}
	if out.ExitCode == ExitPass {
		return nil
	}
	return &exitError{code: out.ExitCode}
}

func (s *sought) latest() string { return s.versions[len(s.versions)-1] }

func (f *searchFlags) manifest() string { return cmp.Or(f.Rollout, f.Deployment, f.StatefulSet) }

// seek reads what the search is about, as a run of the scenario would.
func seek(ctx context.Context, f *searchFlags) (*sought, error) {
	q := quarryOf(f.Overrides)
	limits, err := f.limits(q)
	if err != nil {
		return nil, usage(err)
	}
	o := f.Overrides
	o.Set = append(slices.Clone(o.Set), "script=["+rollout.Update+"]")
	versions := []string{f.from, f.to}
	if f.from != "" {
		o.Versions = []string{q.component + "=" + f.to}
	}
	p, err := planOf(ctx, drills.ScenarioPrefix+q.scenario.Name(), o)
	if err != nil {
		return nil, err
	}
	if f.from == "" {
		versions = []string{p.Cells[0].Versions[q.component]}
	}
	_, params, err := p.Cells[0].Load()
	return &sought{searchFlags: f, quarry: q, cell: p.Cells[0], params: params, limits: limits, versions: versions}, usage(err)
}
