package upgradegate

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/bisect"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// BisectOptions specify a bisection.
type BisectOptions struct {
	plan.Overrides
	// Component is the component to bisect; empty means the one that the drill tests. GoodVersion
	// and BadVersion are the ends of the release range.
	Component, GoodVersion, BadVersion string
	// BaselinesDir is a directory of recordings to search instead of running the drill.
	BaselinesDir string
	// ResultsDir is the directory in which RunPlan stores its runs.
	ResultsDir string

	// Out receives each comparison and the conclusion as text. Err receives warnings.
	Out, Err io.Writer
	// NewBuilder returns the builder that lists the available releases.
	NewBuilder func() (*toolchain.Builder, error)
	// RunPlan runs the drill on one release.
	RunPlan campaignrun.RunPlanFunc
}

// bisection is the state of a running bisection.
type bisection struct {
	*BisectOptions
	drill    *drills.Drill
	versions []string
	// goodRuns are the runs of the good version.
	goodRuns []compare.JudgedRun
	// ran holds the runs of all releases so far. It stays empty if recordings are searched.
	ran []scheduler.Result
	// codes are the exit codes collected so far.
	codes  []int
	result BisectResult
}

// BisectResult is the outcome of a bisection.
type BisectResult struct {
	Component   string       `json:"component"`
	GoodVersion string       `json:"good"`
	BadVersion  string       `json:"bad"`
	Steps       []BisectStep `json:"trials"`
	// FirstDifferentVersion is the first release that differs from the good one, and LastSameVersion is
	// the last that does not. UndecidedVersions lists the releases between them that could not be
	// decided.
	FirstDifferentVersion string   `json:"first,omitempty"`
	LastSameVersion       string   `json:"last,omitempty"`
	UndecidedVersions     []string `json:"between,omitempty"`
	// UntriedVersions are the releases before LastSameVersion that were not run. A difference may have
	// appeared and disappeared in them.
	UntriedVersions []string `json:"untried,omitempty"`
	ExitCode        int      `json:"exitCode"`
	// PagePath is the HTML page that lists the runs. It is empty if nothing was run.
	PagePath string `json:"page,omitempty"`
}

// A BisectStep is the comparison of one release with the good one.
type BisectStep struct {
	Version string         `json:"version"`
	Result  bisect.Outcome `json:"answer"`
	Reason  string         `json:"why"`
}

// Bisect finds the first release on which a drill behaves differently than on the good one. If the
// bisection is inconclusive, it returns both a result and an error.
func Bisect(ctx context.Context, drill string, f *BisectOptions) (*BisectResult, error) {
	s, err := newBisection(ctx, drill, f)
	if err != nil {
		return nil, err
	}
	result, err := s.search(ctx)
	if result == nil {
		s.writePage(fmt.Sprintf("INCOMPLETE  The search did not finish: %v.", err))
		if s.result.PagePath != "" {
			fmt.Fprintln(s.Err, "report: "+s.result.PagePath)
		}
	}
	return result, err
}

func (s *bisection) search(ctx context.Context) (*BisectResult, error) {
	outcome, err := s.compareEnds(ctx)
	if err != nil {
		return nil, err
	}
	find := bisect.Search
	if s.BaselinesDir != "" { // recordings are cheap, so compare all of them; this also finds a change that was reverted
		find = bisect.SearchLinear
	} else if outcome != bisect.OutcomeDiffers {
		return s.endInconclusive(outcome)
	}
	found, err := find(len(s.versions), func(i int) (bisect.Outcome, error) { return s.tryVersion(ctx, s.versions[i]) })
	if err != nil {
		return nil, err
	}
	if outcome != bisect.OutcomeDiffers && found.FirstDifferentIndex == len(s.versions)-1 {
		return s.endInconclusive(outcome)
	}
	version := func(i int) string { return s.versions[i] }
	s.result.FirstDifferentVersion, s.result.LastSameVersion = version(found.FirstDifferentIndex), version(found.LastSameIndex)
	s.result.UndecidedVersions, s.result.UntriedVersions = lists.Map(found.Skipped, version), lists.Map(found.Untried, version)
	if len(found.Skipped) > 0 {
		s.codes = append(s.codes, exit.CodeInconclusive)
	}
	s.conclude(s.result.conclusion())
	if len(found.Skipped) > 0 {
		return s.end("a skipped release may be the first that differs", nil)
	}
	return s.end("the first release that differs was found", nil)
}

// conclude prints the conclusion and the path of the page.
func (s *bisection) conclude(conclusion string) {
	fmt.Fprintf(s.Out, "\n%s\n", conclusion)
	s.writePage(conclusion)
	if s.result.PagePath != "" {
		fmt.Fprintln(s.Out, "report: "+s.result.PagePath)
	}
}

// writePage writes the page of the runs so far, if there are any. conclusion starts with a label and
// two spaces.
func (s *bisection) writePage(conclusion string) {
	runs, _ := campaignrun.JudgedRuns(s.ran)
	if len(runs) == 0 {
		return
	}
	drill := s.ran[0].Cell.Drill
	dir, err := campaign.MakeDir(s.ResultsDir, runs[0].Header.StartTime, "bisect-"+drill)
	if err != nil {
		progress.PrintError(s.Err, fmt.Sprintf("cannot write the HTML page: %v", err))
		return
	}
	b := report.Bisection{IsFound: s.result.FirstDifferentVersion != "" && len(s.result.UndecidedVersions) == 0,
		Steps: judge.Table{Title: "Releases compared with " + s.GoodVersion, Head: []string{"Release", "Result", "Details"}}}
	b.Label, b.Sentence, _ = strings.Cut(conclusion, "  ")
	for _, step := range s.result.Steps {
		b.Steps.Rows = append(b.Steps.Rows, []string{step.Version, step.Result.Title(), step.Reason})
	}
	s.result.PagePath = campaignrun.WritePage(s.Err, dir, report.CampaignPage{ID: filepath.Base(dir), Drill: drill, Bisection: &b}, s.ran)
}

// end sets the exit code and prints it with its reason. It returns the result, with an error unless
// the code is exit.CodePass.
func (s *bisection) end(reason string, err error) (*BisectResult, error) {
	status := exit.Summarize(s.codes)
	s.result.ExitCode = status.Code
	fmt.Fprintln(s.Out, status.Line(reason))
	if s.result.ExitCode == exit.CodePass {
		return &s.result, nil
	}
	return &s.result, &exit.Error{Code: s.result.ExitCode, Err: err}
}

// conclusion describes the result.
func (s BisectResult) conclusion() string {
	out := fmt.Sprintf("FOUND  The behavior of %s changed in %s; %s is the last release without the change.",
		s.Component, s.FirstDifferentVersion, s.LastSameVersion)
	if len(s.UndecidedVersions) > 0 {
		out = fmt.Sprintf("UNDECIDED  The behavior of %s changed after %s, in %s or in a skipped release (%s).",
			s.Component, s.LastSameVersion, s.FirstDifferentVersion, strings.Join(s.UndecidedVersions, ", "))
	}
	if len(s.UntriedVersions) > 0 {
		out += fmt.Sprintf("\nNot tested: %s. A change that was later reverted could be in those releases.",
			strings.Join(s.UntriedVersions, ", "))
	}
	return out
}

func newBisection(ctx context.Context, arg string, f *BisectOptions) (*bisection, error) {
	d, err := exit.CallInterruptibly(ctx, func() (*drills.Drill, error) {
		d, err := drills.Find(arg)
		return d, exit.UsageError(err)
	})
	if err != nil {
		return nil, err
	}
	f.Component = ComponentName(f.Component)
	inferErr := f.inferComponent(d)
	f.GoodVersion, f.BadVersion = drills.CanonicalVersion(f.GoodVersion), drills.CanonicalVersion(f.BadVersion)
	if err := f.Resolver.Replace(f.Component, &f.GoodVersion, &f.BadVersion); err != nil {
		return nil, exit.UsageError(cmp.Or(inferErr, err))
	}
	for _, v := range []struct{ flag, version string }{{"--good", f.GoodVersion}, {"--bad", f.BadVersion}} {
		if v.version == "" {
			return nil, exit.UsageError(fmt.Errorf("%s is required: specify a release such as v1.8.2", v.flag))
		}
		if !semver.IsValid(v.version) {
			return nil, exit.UsageError(fmt.Errorf("%s: %q is not a valid release; expected a version such as v1.8.2", v.flag, v.version))
		}
	}
	if semver.Compare(f.GoodVersion, f.BadVersion) >= 0 {
		return nil, exit.UsageError(fmt.Errorf("--good %s must be an earlier release than --bad %s", f.GoodVersion, f.BadVersion))
	}
	if inferErr != nil {
		return nil, exit.UsageError(inferErr)
	}
	good, err := planVersion(d, f.Overrides, f.Component, f.GoodVersion)
	if err == nil {
		err = f.requireCRDs(good)
	}
	if err != nil {
		return nil, exit.UsageError(err)
	}
	versions, err := releasesInRange(ctx, f)
	result := BisectResult{Component: f.Component, GoodVersion: f.GoodVersion, BadVersion: f.BadVersion, Steps: []BisectStep{}}
	return &bisection{BisectOptions: f, drill: d, versions: versions, result: result}, err
}

// inferComponent sets Component, if it is empty, to the only component that the drill tests.
func (f *BisectOptions) inferComponent(d *drills.Drill) error {
	p, err := plan.New(d, f.Overrides, rolloutvalidation.Validator)
	if err != nil || f.Component != "" {
		return err
	}
	var names []string
	for _, c := range p.Cells {
		names = slices.AppendSeq(names, maps.Keys(c.Versions))
	}
	slices.Sort(names)
	names = slices.Compact(names)
	tested := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return name == "kubernetes" || name == "kube-controller-manager"
	})
	switch {
	case len(tested) == 1:
		f.Component = tested[0]
	case len(names) == 1:
		f.Component = names[0]
	default:
		return fmt.Errorf("the drill uses several components (%s); choose one with --component", strings.Join(names, ", "))
	}
	return nil
}

// releasesInRange returns the available releases from the good version to the bad one.
func releasesInRange(ctx context.Context, f *BisectOptions) ([]string, error) {
	if way := istioReleases(f.GoodVersion, f.BadVersion); f.Component == scenario.Istiod && f.BaselinesDir == "" && way != nil {
		fmt.Fprintf(f.Err, "reckon: Istio's releases cannot be listed; searching %s\n", strings.Join(way, ", "))
		return way, nil
	}
	all, err := availableReleases(ctx, f)
	if err != nil {
		return nil, err
	}
	for _, v := range []struct{ flag, version string }{{"--good", f.GoodVersion}, {"--bad", f.BadVersion}} {
		if !slices.Contains(all, v.version) {
			return nil, exit.UsageError(fmt.Errorf("%s: %s %s is not available (available releases: %s)%s", v.flag,
				f.Component, v.version, strings.Join(all, ", "), suggest.DidYouMean(v.version, all)))
		}
	}
	return slices.DeleteFunc(all, func(v string) bool {
		return semver.Compare(v, f.GoodVersion) < 0 || semver.Compare(f.BadVersion, v) < 0
	}), nil
}

// availableReleases returns the releases that have recordings if BaselinesDir is set, and otherwise
// those that can be built.
func availableReleases(ctx context.Context, f *BisectOptions) ([]string, error) {
	if f.BaselinesDir != "" {
		return resolve.RecordedReleases(ctx, f.BaselinesDir, f.Component)
	}
	b, err := f.NewBuilder()
	if err != nil {
		return nil, exit.UsageError(err)
	}
	all, err := b.AvailableVersions(ctx, f.Component)
	if len(all) == 0 && err != nil {
		return nil, exit.UsageError(err)
	}
	if err != nil {
		fmt.Fprintf(f.Err, "reckon: %v; using the built-in list of releases instead\n", err)
	}
	return all, nil
}

// compareEnds runs the drill on the first and the last release of the range and reports whether
// they differ.
func (s *bisection) compareEnds(ctx context.Context) (bisect.Outcome, error) {
	fmt.Fprintf(s.Out, "Searching %d releases of %s, from %s to %s. Each is compared with %[3]s.\n",
		len(s.versions), s.Component, s.GoodVersion, s.BadVersion)
	runs, err := s.runsOn(ctx, s.GoodVersion)
	if err != nil {
		return "", err
	}
	s.goodRuns = runs
	return s.tryVersion(ctx, s.BadVersion)
}

// endInconclusive ends a bisection in which the good and the bad version were not shown to differ.
func (s *bisection) endInconclusive(outcome bisect.Outcome) (*BisectResult, error) {
	what := "behave the same in this drill, so there is no change to find"
	if outcome == bisect.OutcomeSkipped {
		what = "could not be compared reliably; run more repetitions with --repeat"
	}
	s.codes = append(s.codes, exit.CodeInconclusive)
	err := fmt.Errorf("%s %s and %s %s", s.Component, s.GoodVersion, s.BadVersion, what)
	s.conclude(fmt.Sprintf("NOT FOUND  %v.", err))
	return s.end("no release was shown to differ", err)
}

// runsOn runs the drill on a version, or loads its recordings.
func (s *bisection) runsOn(ctx context.Context, version string) ([]compare.JudgedRun, error) {
	p, err := planVersion(s.drill, s.Overrides, s.Component, version)
	if err != nil {
		return nil, exit.UsageError(err)
	}
	if s.BaselinesDir != "" {
		recorded, err := resolve.LoadBaselines(ctx, "--baselines", s.BaselinesDir, s.Component, version, p)
		if err != nil {
			return nil, err
		}
		return resolve.ComparableRuns(recorded)
	}
	results, codes, err := s.RunPlan(ctx, p)
	if err != nil {
		return nil, exit.WrapBuildError(ctx, err)
	}
	s.ran = append(s.ran, results...)
	s.codes = append(s.codes, codes...)
	if slices.Contains(s.codes, exit.CodeAborted) {
		return nil, &exit.Error{Code: exit.MostSevereCode(s.codes), Err: fmt.Errorf("interrupted while testing %s %s", s.Component, version)}
	}
	ran, _ := campaignrun.JudgedRuns(results)
	return resolve.ComparableRuns(ran)
}

// tryVersion compares a version with the good one and records the result.
func (s *bisection) tryVersion(ctx context.Context, version string) (bisect.Outcome, error) {
	runs, err := s.runsOn(ctx, version)
	if err != nil && ctx.Err() != nil {
		return "", err
	}
	if err != nil { // it cannot be built, or the drill does not support it
		s.recordTrial(version, bisect.OutcomeSkipped, err.Error())
		return bisect.OutcomeSkipped, nil
	}
	c, err := compare.Runs(s.Component+" "+s.GoodVersion, s.goodRuns, s.Component+" "+version, runs, compare.Options{})
	if err != nil {
		return "", exit.UsageError(err)
	}
	outcome, why := classify(c)
	s.recordTrial(version, outcome, why)
	return outcome, nil
}

// recordTrial adds a trial to the result and prints it immediately.
func (s *bisection) recordTrial(version string, outcome bisect.Outcome, why string) {
	s.result.Steps = append(s.result.Steps, BisectStep{version, outcome, why})
	fmt.Fprintf(s.Out, "%-10s %-9s  %s\n", version, outcome.Title(), report.Sanitize(why))
}

// classify maps a comparison to a bisection result and a reason.
func classify(c compare.Comparison) (bisect.Outcome, string) {
	for _, cell := range c.Cells {
		if ds := cell.BehaviourDifferences(); len(ds) > 0 {
			return bisect.OutcomeDiffers, cell.Cell + ": " + ds[0].Describe()
		}
	}
	if !c.Complete() || slices.ContainsFunc(c.Cells, compare.CellPair.Unreliable) {
		return bisect.OutcomeSkipped, "runs are missing, invalid or inconsistent (" + report.ComparisonSummary(c) + ")"
	}
	return bisect.OutcomeSame, "no difference in behavior"
}
