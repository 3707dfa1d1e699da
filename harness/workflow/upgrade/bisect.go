package upgrade

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge/bisect"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/executor"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/lookup"
	"reckon.dev/reckon/harness/workflow/plan"
)

// BisectOptions specify a bisection.
type BisectOptions struct {
	plan.Overrides
	// Component has the versions Good and Bad. Empty means the component that the drill tests.
	Component, Good, Bad string
	// Baselines is a directory of recordings to search instead of running the drill.
	Baselines string

	// Out receives each comparison and the conclusion as text. Err receives warnings.
	Out, Err io.Writer
	// NewBuilder returns the builder that lists the available releases.
	NewBuilder func() (*toolchain.Builder, error)
	// RunPlan runs the drill on one release.
	RunPlan executor.RunPlanFunc
}

// bisection is the state of a running bisection.
type bisection struct {
	*BisectOptions
	drill    *drills.Drill
	versions []string
	// goodRuns are the runs of the good version.
	with []compare.Run
	// codes are the exit codes collected so far.
	codes []int
	told  BisectResult
}

// BisectResult is the outcome of a bisection.
type BisectResult struct {
	Component string  `json:"component"`
	Good      string  `json:"good"`
	Bad       string  `json:"bad"`
	Trials    []Trial `json:"trials"`
	// FirstDifferent is the first release that differs from the good one, and LastSame is the last
	// that does not. Between lists the releases between them that could not be decided.
	First   string   `json:"first,omitempty"`
	Last    string   `json:"last,omitempty"`
	Between []string `json:"between,omitempty"`
	// Untried are the releases before LastSame that were not run. A difference may have appeared
	// and disappeared in them.
	Untried  []string `json:"untried,omitempty"`
	ExitCode int      `json:"exitCode"`
}

// A Trial is the comparison of one release with the good one.
type Trial struct {
	Version string        `json:"version"`
	Answer  bisect.Answer `json:"answer"`
	Why     string        `json:"why"`
}

// Bisect finds the first release on which a drill behaves differently than on the good one. If the
// bisection is inconclusive, it returns both a result and an error.
func Bisect(ctx context.Context, drill string, f *BisectOptions) (*BisectResult, error) {
	s, err := newBisection(ctx, drill, f)
	if err != nil {
		return nil, err
	}
	return s.run(ctx)
}

func (s *bisection) run(ctx context.Context) (*BisectResult, error) {
	answer, err := s.ends(ctx)
	if err != nil {
		return nil, err
	}
	find := bisect.Search
	if s.Baselines != "" { // also finds a temporary difference between equal ends
		find = bisect.InOrder
	} else if answer != bisect.Differs {
		return s.without(answer)
	}
	found, err := find(len(s.versions), func(i int) (bisect.Answer, error) { return s.trial(ctx, s.versions[i]) })
	if err != nil {
		return nil, err
	}
	if answer != bisect.Differs && found.Differs == len(s.versions)-1 {
		return s.without(answer)
	}
	s.found(found)
	if len(found.Between) > 0 {
		s.codes = append(s.codes, exit.Inconclusive)
	}
	fmt.Fprintln(s.Out, s.told.ending())
	return s.end(nil)
}

// end sets the exit code and returns the result, with an error unless the code is exit.Pass.
func (s *bisection) end(err error) (*BisectResult, error) {
	s.told.ExitCode = exit.Worst(s.codes)
	if s.told.ExitCode == exit.Pass {
		return &s.told, nil
	}
	return &s.told, &exit.Error{Code: s.told.ExitCode, Err: err}
}

func (s *bisection) found(f bisect.Found) {
	s.told.First, s.told.Last = s.versions[f.Differs], s.versions[f.Same]
	s.told.Between, s.told.Untried = s.names(f.Between), s.names(f.Untried)
}

func (s *bisection) names(versions []int) []string {
	var out []string
	for _, i := range versions {
		out = append(out, s.versions[i])
	}
	return out
}

// conclusion describes the result in one sentence.
func (s BisectResult) ending() string {
	or := ""
	if len(s.Between) > 0 {
		or = fmt.Sprintf(", or one of %s, which could not be told", strings.Join(s.Between, ", "))
	}
	out := fmt.Sprintf("first release that differs: %s%s (%s is the last that does not)", s.First, or, s.Last)
	if len(s.Untried) > 0 {
		out += fmt.Sprintf("; not tried: %s, in which the difference may have come and gone", strings.Join(s.Untried, ", "))
	}
	return out
}

func newBisection(ctx context.Context, arg string, f *BisectOptions) (*bisection, error) {
	d, err := exit.Interruptible(ctx, func() (*drills.Drill, error) {
		d, err := drills.Find(arg)
		return d, exit.UsageError(err)
	})
	if err != nil {
		return nil, err
	}
	for _, v := range []struct{ flag, version string }{{"--good", f.Good}, {"--bad", f.Bad}} {
		if v.version == "" {
			return nil, exit.UsageError(fmt.Errorf("%s: the version is missing", v.flag))
		}
		if !semver.IsValid(v.version) {
			return nil, exit.UsageError(fmt.Errorf("%s: %q is no release, expected one such as v1.8.2", v.flag, v.version))
		}
	}
	if semver.Compare(f.Good, f.Bad) >= 0 {
		return nil, exit.UsageError(fmt.Errorf("--good %s is not before --bad %s", f.Good, f.Bad))
	}
	if err := f.settleComponent(d); err != nil {
		return nil, exit.UsageError(err)
	}
	if _, err := versioned(d, f.Overrides, f.Component, f.Good); err != nil {
		return nil, exit.UsageError(err)
	}
	versions, err := releases(ctx, f)
	told := BisectResult{Component: f.Component, Good: f.Good, Bad: f.Bad, Trials: []Trial{}}
	return &bisection{BisectOptions: f, drill: d, versions: versions, told: told}, err
}

// inferComponent sets Component, if it is empty, to the only component that the drill tests.
func (f *BisectOptions) settleComponent(d *drills.Drill) error {
	p, err := plan.New(d, f.Overrides)
	if err != nil || f.Component != "" {
		return err
	}
	var names []string
	for _, c := range p.Cells {
		for name := range c.Versions {
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	tested := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "kubernetes" || name == "kube-controller-manager" })
	switch {
	case len(tested) == 1:
		f.Component = tested[0]
	case len(names) == 1:
		f.Component = names[0]
	default:
		return fmt.Errorf("--component is missing: the drill has %s", strings.Join(names, ", "))
	}
	return nil
}

// releasesInRange returns the available releases from the good version to the bad one.
func releases(ctx context.Context, f *BisectOptions) ([]string, error) {
	all, err := had(ctx, f)
	if err != nil {
		return nil, err
	}
	for _, v := range []struct{ flag, version string }{{"--good", f.Good}, {"--bad", f.Bad}} {
		if !slices.Contains(all, v.version) {
			return nil, exit.UsageError(fmt.Errorf("%s: %s %s is not to be had%s; there are %s", v.flag, f.Component, v.version, suggest.Hint(v.version, all), strings.Join(all, ", ")))
		}
	}
	return slices.DeleteFunc(all, func(v string) bool { return semver.Compare(v, f.Good) < 0 || semver.Compare(f.Bad, v) < 0 }), nil
}

// availableReleases returns the recorded releases with Baselines, and otherwise those that can be
// built.
func had(ctx context.Context, f *BisectOptions) ([]string, error) {
	if f.Baselines != "" {
		return lookup.RecordedReleases(ctx, f.Baselines, f.Component)
	}
	b, err := f.NewBuilder()
	if err != nil {
		return nil, exit.UsageError(err)
	}
	all, err := b.Versions(ctx, f.Component)
	if len(all) == 0 && err != nil {
		return nil, exit.UsageError(err)
	}
	if err != nil {
		fmt.Fprintf(f.Err, "reckon: %v; searching the releases known to build\n", err)
	}
	return all, nil
}

// compareEnds compares the bad version with the good one.
func (s *bisection) ends(ctx context.Context) (bisect.Answer, error) {
	fmt.Fprintf(s.Out, "%s %s to %s: %d releases\n", s.Component, s.Good, s.Bad, len(s.versions))
	runs, err := s.runs(ctx, s.Good)
	if err != nil {
		return "", err
	}
	s.with = runs
	return s.trial(ctx, s.Bad)
}

// endInconclusive ends a bisection in which the good and the bad version were not shown to differ.
func (s *bisection) without(answer bisect.Answer) (*BisectResult, error) {
	what := "do not differ: there is nothing to find"
	if answer == bisect.Skip {
		what = "could not be told apart: --repeat more"
	}
	s.codes = append(s.codes, exit.Inconclusive)
	return s.end(fmt.Errorf("%s %s and %s %s", s.Component, s.Good, s.Bad, what))
}

// runsOn runs the drill on a version, or loads its recordings.
func (s *bisection) runs(ctx context.Context, version string) ([]compare.Run, error) {
	p, err := versioned(s.drill, s.Overrides, s.Component, version)
	if err != nil {
		return nil, exit.UsageError(err)
	}
	if s.Baselines != "" {
		recorded, err := lookup.Baselines(ctx, "--baselines", s.Baselines, s.Component, version, p)
		if err != nil {
			return nil, err
		}
		return lookup.Comparables(recorded)
	}
	results, codes, err := s.RunPlan(ctx, p)
	if err != nil {
		return nil, exit.BuildError(ctx, err)
	}
	if s.codes = append(s.codes, codes...); slices.Contains(s.codes, exit.Aborted) {
		return nil, &exit.Error{Code: exit.Worst(s.codes), Err: fmt.Errorf("interrupted at %s %s", s.Component, version)}
	}
	ran, _ := executor.JudgedRuns(results)
	return lookup.Comparables(ran)
}

// tryVersion compares a version with the good one and records the result.
func (s *bisection) trial(ctx context.Context, version string) (bisect.Answer, error) {
	runs, err := s.runs(ctx, version)
	if err != nil && ctx.Err() != nil {
		return "", err
	}
	if err != nil { // it cannot be built, or the drill does not support it
		s.tried(version, bisect.Skip, err.Error())
		return bisect.Skip, nil
	}
	c, err := compare.Sides(s.Component+" "+s.Good, s.with, s.Component+" "+version, runs, compare.Options{})
	if err != nil {
		return "", exit.UsageError(err)
	}
	answer, why := tell(c)
	s.tried(version, answer, why)
	return answer, nil
}

// recordTrial adds a trial to the result and prints it immediately.
func (s *bisection) tried(version string, answer bisect.Answer, why string) {
	s.told.Trials = append(s.told.Trials, Trial{version, answer, why})
	fmt.Fprintf(s.Out, "%-10s %s: %s\n", version, answer, report.Visible(why))
}

// classify maps a comparison to a bisection result and a reason.
func tell(c compare.Comparison) (bisect.Answer, string) {
	for _, cell := range c.Cells {
		if ds := cell.Behaviour(); len(ds) > 0 {
			why := fmt.Sprintf("%s: %s %s was %s, and is %s", cell.Cell, ds[0].Kind, ds[0].Of, ds[0].A.Observed, ds[0].B.Observed)
			return bisect.Differs, why
		}
	}
	if !c.Complete() || slices.ContainsFunc(c.Cells, compare.Cell.Unsure) {
		return bisect.Skip, report.ComparisonStory(c)
	}
	return bisect.Same, report.ComparisonStory(c)
}
