package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/mod/semver"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/suite"
)

// gateFlags are the wishes of a gate.
type gateFlags struct {
	plan.Overrides
	drill, fleet, baselines, recorded, results, output, resume string
	// search is how many scripts of a search are cells too.
	search int

	component, from, to string
}

// committed is where the recordings of releases are.
const committed = "results/baselines"

func newGate(a *app) *cobra.Command {
	f := &gateFlags{}
	cmd := f.command(a)
	cmd.Short = "Tell whether a new version may take the old one's place"
	cmd.Long = `Run the cells of a drill on the old and on the new version (releases, or
directories as in --version), compare, and class each cell:

  unchanged          nothing differs
  changed, known     what differs is what the models of both versions predict
  changed, unknown   something differs that no model predicts: fails
  guard got worse    a limit is broken with the new version, and worse: fails
  inconclusive       repetitions disagree or are invalid, or a side has no run; the
                     repetitions that would tell are said

Durations that differ are told and decide nothing. What will be run is told by
reckon plan gate; all runs are a campaign, and --resume [CAMPAIGN] does what an
interrupted one left.

` + exits(ExitPass, ExitFail, ExitUsage, ExitInconclusive, ExitInvalid, ExitAborted, ExitRefused, ExitCleanup)
	cmd.Example = examples("reckon gate argo-rollouts v1.8.3 v1.9.2 --fleet ./manifests", "reckon gate argo-rollouts v1.8.3 v1.9.2 --baselines",
		"reckon gate kubernetes v1.33.4 v1.34.3 --fleet ./manifests", "reckon gate --resume")
	arguments := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed(resumeFlag) {
			return cobra.MaximumNArgs(1)(cmd, args)
		}
		return arguments(cmd, args)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed(resumeFlag) {
			f.component, f.from, f.to = args[0], args[1], args[2]
			return a.gate(cmd.Context(), f)
		}
		name, err := resumed(cmd, args, f.resume, plannedGate)
		if err != nil {
			return usage(err)
		}
		return a.resumeGate(cmd.Context(), name, f)
	}
	cmd.Flags().StringVar(&f.recorded, "recorded", "", "run nothing: decide anew from this directory of recordings, such as an earlier gate's RESULTS/runs")
	cmd.MarkFlagsMutuallyExclusive("baselines", "recorded")
	resultsFlag(cmd, &f.results)
	outputs(cmd, &f.output, "text", "json", "markdown", "html")
	resumable(cmd, &f.resume)
	return cmd
}

// newGatePlan is plan for a gate.
func newGatePlan(a *app) *cobra.Command {
	f := &gateFlags{}
	cmd := f.command(a)
	cmd.Short = "Print what a gate runs"
	cmd.Example = examples("reckon plan gate argo-rollouts v1.8.3 v1.9.2 --fleet ./manifests")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f.component, f.from, f.to = args[0], args[1], args[2]
		p, err := f.plan(cmd.Context())
		if err != nil {
			return err
		}
		joined, _ := p.joined(f)
		return a.tellPlan(joined, f.output)
	}
	outputs(cmd, &f.output, "text", "json")
	return cmd
}

// command has the arguments and flags that say what a gate runs.
func (f *gateFlags) command(a *app) *cobra.Command {
	cmd := &cobra.Command{Use: "gate COMPONENT OLD NEW", Args: baselinesArgs(3), ValidArgsFunction: completeGate}
	overrideFlags(cmd, &f.Overrides)
	a.fromFlag(cmd)
	cmd.Flags().StringVar(&f.drill, "drill", "", "drill file, shipped drill or scenario (default: rollouts-upgrade for argo-rollouts, deployments for kubernetes)")
	cmd.Flags().StringVar(&f.fleet, "fleet", "", "manifests that live through the change from OLD to NEW too (scenarios upgrade-noop and kubernetes-upgrade): a directory, a file, or - for standard input")
	baselinesFlag(cmd, &f.baselines, "take the old version's runs from this directory of recordings in place of running it")
	parallelFlag(cmd, &f.Parallel)
	cmd.Flags().IntVar(&f.search, "search", 0, "argo-rollouts: also run so many of the shortest scripts that end otherwise on NEW, as reckon search finds them")
	cmd.MarkFlagsMutuallyExclusive("baselines", "search")
	completeBy(cmd, "drill", completeDrills)
	return cmd
}

// baselinesArgs wants n arguments. A directory for --baselines that stands apart from it
// is one too many.
func baselinesArgs(n int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == n+1 && cmd.Flags().Changed("baselines") {
			return fmt.Errorf("%d arguments, expected %d: a directory of recordings is given as --baselines=DIR", n+1, n)
		}
		return cobra.ExactArgs(n)(cmd, args)
	}
}

func baselinesFlag(cmd *cobra.Command, dir *string, usage string) {
	cmd.Flags().StringVar(dir, "baselines", "", usage)
	cmd.Flags().Lookup("baselines").NoOptDefVal = committed
}

// gatePlan is what a gate runs, and what is compared with what.
type gatePlan struct {
	old, new, swaps *plan.Plan
}

// joined is one plan of what is run, and which of the three each cell comes from.
func (p gatePlan) joined(f *gateFlags) (*plan.Plan, []int) {
	if f.baselines != "" { // the old version's runs are there
		p.old = &plan.Plan{Drill: p.old.Drill}
	}
	all, from := plan.Join(p.old, p.new, p.swaps)
	// The change itself takes longest: begun last, it would run alone at the end.
	if i := slices.Index(from, 2); i > 0 {
		all.Cells, from = first(all.Cells, i), first(from, i)
	}
	return all, from
}

func first[T any](all []T, i int) []T {
	return slices.Concat(all[i:i+1], all[:i], all[i+1:])
}

func (a *app) gate(ctx context.Context, f *gateFlags) error {
	p, err := f.plan(ctx)
	if err != nil {
		return err
	}
	if f.recorded != "" {
		sides, err := f.fromRecordings(ctx, p)
		if err != nil {
			return err
		}
		return a.decide(f, sides, nil)
	}
	w, err := a.newWork(&runFlags{results: f.results})
	if err != nil {
		return usage(err)
	}
	joined, _ := p.joined(f)
	s := w.suite(joined)
	s.Prepare = func(ctx context.Context, cells []plan.Cell) error {
		of := &campaign.Gate{Component: f.component, From: f.from, To: f.to, Fleet: f.fleet, Baselines: f.baselines, Search: f.search}
		if err := w.begin(campaign.Manifest{Drill: f.drill, Overrides: f.Overrides, Gate: of, Plan: joined}, cells); err != nil {
			return err
		}
		return w.prepare(ctx, cells)
	}
	return w.gate(ctx, f, p, s)
}

// resumeGate runs what is left of a gate's campaign, and decides by all of it.
func (a *app) resumeGate(ctx context.Context, name string, f *gateFlags) error {
	w, err := a.newWork(&runFlags{results: f.results})
	if err != nil {
		return usage(err)
	}
	c, err := campaign.ResumeGate(f.results, drillPath(name))
	if err != nil {
		return refusal(err)
	}
	again := gateFlags{
		Overrides: c.ResumeOverrides(), drill: c.Drill, results: f.results, output: f.output,
		component: c.Gate.Component, from: c.Gate.From, to: c.Gate.To, fleet: c.Gate.Fleet, baselines: c.Gate.Baselines, search: c.Gate.Search,
	}
	p, err := again.plan(ctx)
	if err != nil {
		c.Release()
		return refusal(differsUnlessEnded(ctx, c, err))
	}
	joined, _ := p.joined(&again)
	left, err := w.survey(ctx, c, joined)
	if err != nil {
		c.Release()
		return refusal(err)
	}
	return w.gate(ctx, &again, p, w.rest(joined, left))
}

// gate runs the suite of a gate and decides, with what was done of its campaign before.
func (w *work) gate(ctx context.Context, f *gateFlags, p gatePlan, s *suite.Suite) error {
	var before []report.Run
	if f.baselines != "" {
		var err error
		if before, err = baselines(ctx, "--baselines", f.baselines, f.component, f.from, p.old); err != nil {
			return err
		}
		w.warnOfOtherKubernetes(before, p.old)
	}
	results, codes, err := w.all(ctx, s)
	if w.campaign != nil {
		defer w.campaign.Release()
	}
	if err != nil {
		w.hint(nil)
		return buildError(ctx, err)
	}
	if page, err := w.page(w.whole(results)); err != nil {
		complaint(w.Err, fmt.Sprintf("the campaign's page: %v", err))
	} else {
		w.progress.line("all runs: %s", page)
	}
	joined, of := p.joined(f)
	var sides [3][]report.Run
	for _, r := range w.whole(results) {
		side := of[slices.IndexFunc(joined.Cells, func(c plan.Cell) bool { return c.Name == r.Cell.Name })]
		runs, dirs := judged([]suite.Result{r})
		for i := range runs {
			if runs[i].Set == nil { // a campaign keeps no series of what was done before
				if runs[i], err = engine.Judge(dirs[i], engine.Prediction); err != nil {
					return &exitError{ExitInvalid, fmt.Errorf("refused: %w", err)}
				}
			}
		}
		sides[side] = append(sides[side], runs...)
	}
	sides[0] = append(before, sides[0]...)
	err = w.decide(f, sides, codes)
	w.hint(results)
	return err
}

// fromRecordings are the runs of both versions, and of the change between them, all of
// which must have been recorded.
func (f *gateFlags) fromRecordings(ctx context.Context, p gatePlan) (sides [3][]report.Run, err error) {
	for i, side := range []struct {
		version string
		of      *plan.Plan
	}{{f.from, p.old}, {f.to, p.new}, {f.from, p.swaps}} {
		if len(side.of.Cells) == 0 {
			continue
		}
		if sides[i], err = baselines(ctx, "--recorded", f.recorded, f.component, side.version, side.of); err != nil {
			return sides, err
		}
	}
	return sides, nil
}

// decide compares and prints, and ends with the gate's exit code.
func (a *app) decide(f *gateFlags, sides [3][]report.Run, codes []int) error {
	c, err := compareRuns(f.component+" "+f.from, sides[0], f.component+" "+f.to, sides[1])
	if err != nil {
		return err
	}
	var swaps []judge.Verdict
	for _, r := range sides[2] {
		swaps = append(swaps, r.Verdict)
	}
	d := gate.Decide(f.component, f.from, f.to, c, swaps)
	d.Notes = runVersionNotes(slices.Concat(sides[:]...))
	code := worst(append(codes, codeOf(d.Outcome)))
	switch f.output {
	case "json":
		err = report.GateJSON(a.Out, d, code)
	case "markdown":
		err = report.GateMarkdown(a.Out, d)
	case "html":
		err = report.GateHTML(a.Out, d, sides[0], sides[1])
	default:
		err = report.Gate(a.Out, d, a.textOptions())
	}
	if err != nil || code == ExitPass {
		return err
	}
	return &exitError{code: code}
}

// plan makes the plans of both versions, and that of the change between them.
func (f *gateFlags) plan(ctx context.Context) (gatePlan, error) {
	return atOnce(ctx, func() (gatePlan, error) {
		p, err := f.makePlan()
		if err == nil && f.search != 0 {
			err = f.addFound(ctx, p)
		}
		return p, usage(err)
	})
}

func (f *gateFlags) makePlan() (gatePlan, error) {
	name := f.drill
	if name == "" {
		name = defaultGate(f.component)
	}
	if name == "" {
		return gatePlan{}, fmt.Errorf("--drill is missing: no drill is the default for %s", f.component)
	}
	d, err := drills.Find(name)
	if err != nil {
		return gatePlan{}, err
	}
	var out gatePlan
	if out.old, err = versioned(d, f.Overrides, f.component, f.from); err != nil {
		return out, err
	}
	if out.new, err = versioned(d, f.Overrides, f.component, f.to); err != nil {
		return out, err
	}
	out.swaps, err = f.swapPlan(d)
	return out, err
}

// defaultGate is the drill that shows what a release of a component changed.
func defaultGate(component string) string {
	switch component {
	case scenario.ArgoRollouts:
		return "rollouts-upgrade"
	case scenario.Kubernetes:
		return "deployments"
	}
	return ""
}

// versioned plans a drill with a version of a component, and leaves out the cells in
// which that takes no part.
func versioned(d *drills.Drill, o plan.Overrides, component, version string) (*plan.Plan, error) {
	o.Versions = append(slices.Clone(o.Versions), component+"="+version)
	p, err := plan.New(d, o)
	if err != nil {
		return nil, err
	}
	p.Cells = slices.DeleteFunc(p.Cells, func(c plan.Cell) bool { return c.Versions[component] == "" })
	if len(p.Cells) == 0 {
		return nil, fmt.Errorf("%s takes part in no cell of the drill %s", component, d.Metadata.Name)
	}
	return p, nil
}

// replacing are the scenarios in which the new version of a component takes the place of
// the old one under a fleet that lies still. Their parameters are the versions and the fleet.
var replacing = map[string]string{scenario.ArgoRollouts: "upgrade-noop", scenario.Kubernetes: "kubernetes-upgrade"}

// swapPlan plans the change from the old version to the new one, for components whose
// fleets there is a scenario for. These cells have no pair: they hold both versions.
func (f *gateFlags) swapPlan(beside *drills.Drill) (*plan.Plan, error) {
	name, way := replacing[f.component], onTheWay(f.from, f.to)
	// Without a fleet nobody has asked for releases on the way, nor for a way back.
	far := f.component == scenario.Kubernetes && (len(way) > 0 || !later(f.to, f.from))
	if name == "" || far && f.fleet == "" {
		if f.fleet != "" {
			return nil, fmt.Errorf("--fleet: there is no scenario in which %s is replaced under a fleet", f.component)
		}
		return &plan.Plan{}, nil
	}
	d := drills.ForScenario(name)
	o := plan.Overrides{
		Set:      []string{"from=" + f.from, "to=" + f.to},
		Versions: f.Versions, Kubernetes: f.Kubernetes, Provider: f.Provider, NodeImage: f.NodeImage, Repeat: f.Repeat, Parallel: f.Parallel,
		DefaultKubernetes: f.DefaultKubernetes,
	}
	if f.component == scenario.Kubernetes {
		o.Set = append(o.Set, "through=["+strings.Join(way, ", ")+"]")
	} else {
		d.Spec.Cluster.Kubernetes = beside.Spec.Cluster.Kubernetes
	}
	if f.fleet != "" {
		o.Set = append(o.Set, "fleet="+f.fleet)
	}
	p, err := plan.New(d, o)
	if err != nil && f.fleet != "" { // nobody typed --set
		err = errors.New(strings.Replace(err.Error(), "--set fleet=", "--fleet ", 1))
	}
	return p, err
}

func later(version, than string) bool {
	return semver.Compare(scenario.ModelVersion(version), scenario.ModelVersion(than)) > 0
}

// onTheWay are releases of Kubernetes of the minor versions in between, the last known ones:
// a control plane takes one minor version at a time.
func onTheWay(from, to string) []string {
	newest := map[string]string{}
	for _, v := range toolchain.ByName(scenario.Kubernetes).Known {
		minor := semver.MajorMinor(v)
		between := later(minor, semver.MajorMinor(scenario.ModelVersion(from))) && later(semver.MajorMinor(scenario.ModelVersion(to)), minor)
		if between && (newest[minor] == "" || later(v, newest[minor])) {
			newest[minor] = v
		}
	}
	return slices.SortedFunc(maps.Values(newest), semver.Compare)
}
