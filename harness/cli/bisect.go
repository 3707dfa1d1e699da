package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/mod/semver"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge/bisect"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/plan"
)

type bisectFlags struct {
	plan.Overrides
	component, good, bad string
	results, baselines   string
	output               string
}

func newBisect(a *app) *cobra.Command {
	f := &bisectFlags{}
	cmd := &cobra.Command{
		Use:   "bisect DRILL --good V --bad V",
		Short: "Find the first release in which a drill goes otherwise",
		Long: `Run a drill on the good version and on the bad one, make sure that they differ,
and halve the releases between them that can be had, each compared with the good
one. A release whose runs do not tell, or that cannot be built, is passed by.
Durations do not count. Where a difference comes and goes between the two, a
release is found in which it begins, and not always the first. With --baselines
every release is compared, from the good one on.

` + exits(ExitPass, ExitUsage, ExitInconclusive, ExitInvalid, ExitAborted, ExitCleanup),
		Example: examples("reckon bisect rollback-window --set routing=subsets --good v1.7.2 --bad v1.10.1",
			"reckon bisect scenario:rollback-window --good v1.7.2 --bad v1.10.1 --baselines"),
		Args:              baselinesArgs(1),
		ValidArgsFunction: completeDrills,
		RunE:              func(cmd *cobra.Command, args []string) error { return a.bisect(cmd.Context(), args[0], f) },
	}
	overrideFlags(cmd, &f.Overrides)
	a.fromFlag(cmd)
	cmd.Flags().StringVar(&f.good, "good", "", "version to compare with")
	cmd.Flags().StringVar(&f.bad, "bad", "", "later version that differs from it")
	cmd.Flags().StringVar(&f.component, "component", "", "component whose versions these are (default: the one that the drill is about)")
	baselinesFlag(cmd, &f.baselines, "search the versions that this directory has recordings of, and run nothing")
	resultsFlag(cmd, &f.results)
	parallelFlag(cmd, &f.Parallel)
	outputs(cmd, &f.output, "text", "json")
	return cmd
}

// bisection is one under way.
type bisection struct {
	*app
	*bisectFlags
	drill    *drills.Drill
	versions []string
	// with are the runs of the good version.
	with []compare.Run
	// codes apply to the whole command.
	codes []int
	told  searched
}

// searched is what a bisection found, as JSON.
type searched struct {
	Component string  `json:"component"`
	Good      string  `json:"good"`
	Bad       string  `json:"bad"`
	Trials    []trial `json:"trials"`
	// First differs, Last does not; between them are those that could not be told.
	First   string   `json:"first,omitempty"`
	Last    string   `json:"last,omitempty"`
	Between []string `json:"between,omitempty"`
	// Untried are releases before Last that a difference may come and go in.
	Untried  []string `json:"untried,omitempty"`
	ExitCode int      `json:"exitCode"`
}

// trial is one release held against the good one.
type trial struct {
	Version string        `json:"version"`
	Answer  bisect.Answer `json:"answer"`
	Why     string        `json:"why"`
}

func (a *app) bisect(ctx context.Context, arg string, f *bisectFlags) error {
	s, err := a.newBisection(ctx, arg, f)
	if err != nil {
		return err
	}
	answer, err := s.ends(ctx)
	if err != nil {
		return err
	}
	find := bisect.Search
	if f.baselines != "" { // also between ends that are the same
		find = bisect.InOrder
	} else if answer != bisect.Differs {
		return s.without(answer)
	}
	found, err := find(len(s.versions), func(i int) (bisect.Answer, error) { return s.trial(ctx, s.versions[i]) })
	if err != nil {
		return err
	}
	if answer != bisect.Differs && found.Differs == len(s.versions)-1 {
		return s.without(answer)
	}
	s.found(found)
	if len(found.Between) > 0 {
		s.codes = append(s.codes, ExitInconclusive)
	}
	if s.output == "text" {
		fmt.Fprintln(a.Out, s.told.ending())
	}
	return s.end(nil)
}

// end prints what was found as JSON, where that is wanted, and ends the command.
func (s *bisection) end(err error) error {
	s.told.ExitCode = worst(s.codes)
	if s.output == "json" {
		if err := encode(s.Out, s.told); err != nil {
			return err
		}
	}
	if s.told.ExitCode == ExitPass {
		return nil
	}
	return &exitError{s.told.ExitCode, err}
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

// ending says what was found.
func (s searched) ending() string {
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

func (a *app) newBisection(ctx context.Context, arg string, f *bisectFlags) (*bisection, error) {
	d, err := atOnce(ctx, func() (*drills.Drill, error) {
		d, err := drills.Find(arg)
		return d, usage(err)
	})
	if err != nil {
		return nil, err
	}
	for _, v := range []struct{ flag, version string }{{"--good", f.good}, {"--bad", f.bad}} {
		if v.version == "" {
			return nil, usage(fmt.Errorf("%s: the version is missing", v.flag))
		}
		if !semver.IsValid(v.version) {
			return nil, usage(fmt.Errorf("%s: %q is no release, expected one such as v1.8.2", v.flag, v.version))
		}
	}
	if semver.Compare(f.good, f.bad) >= 0 {
		return nil, usage(fmt.Errorf("--good %s is not before --bad %s", f.good, f.bad))
	}
	if err := f.settleComponent(d); err != nil {
		return nil, usage(err)
	}
	if _, err := versioned(d, f.Overrides, f.component, f.good); err != nil {
		return nil, usage(err)
	}
	versions, err := a.releases(ctx, f)
	told := searched{Component: f.component, Good: f.good, Bad: f.bad, Trials: []trial{}}
	return &bisection{app: a, bisectFlags: f, drill: d, versions: versions, told: told}, err
}

// settleComponent finds the one component that the drill varies or puts to the test.
func (f *bisectFlags) settleComponent(d *drills.Drill) error {
	p, err := plan.New(d, f.Overrides)
	if err != nil || f.component != "" {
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
		f.component = tested[0]
	case len(names) == 1:
		f.component = names[0]
	default:
		return fmt.Errorf("--component is missing: the drill has %s", strings.Join(names, ", "))
	}
	return nil
}

// releases are those that can be had from the good version to the bad one.
func (a *app) releases(ctx context.Context, f *bisectFlags) ([]string, error) {
	all, err := a.had(ctx, f)
	if err != nil {
		return nil, err
	}
	for _, v := range []struct{ flag, version string }{{"--good", f.good}, {"--bad", f.bad}} {
		if !slices.Contains(all, v.version) {
			return nil, usage(fmt.Errorf("%s: %s %s is not to be had%s; there are %s", v.flag, f.component, v.version, suggest.Hint(v.version, all), strings.Join(all, ", ")))
		}
	}
	return slices.DeleteFunc(all, func(v string) bool { return semver.Compare(v, f.good) < 0 || semver.Compare(f.bad, v) < 0 }), nil
}

// had are all releases that can be had: recorded ones, or those that can be built.
func (a *app) had(ctx context.Context, f *bisectFlags) ([]string, error) {
	if f.baselines != "" {
		return recordedReleases(ctx, f.baselines, f.component)
	}
	b, err := a.builder(a.newStatus())
	if err != nil {
		return nil, usage(err)
	}
	all, err := b.Versions(ctx, f.component)
	if len(all) == 0 && err != nil {
		return nil, usage(err)
	}
	if err != nil {
		fmt.Fprintf(a.Err, "reckon: %v; searching the releases known to build\n", err)
	}
	return all, nil
}

// recordedReleases are those of a component that there are recordings of.
func recordedReleases(ctx context.Context, dir, component string) ([]string, error) {
	_, headers, err := source{path: dir}.find(ctx)
	if err != nil {
		return nil, err
	}
	var out []string
	for _, h := range headers {
		for _, v := range (choice{key: component}).of(h) {
			if semver.IsValid(v) && !slices.Contains(out, v) {
				out = append(out, v)
			}
		}
	}
	slices.SortFunc(out, semver.Compare)
	return out, nil
}

// ends holds the bad version against the good one.
func (s *bisection) ends(ctx context.Context) (bisect.Answer, error) {
	if s.output == "text" {
		fmt.Fprintf(s.Out, "%s %s to %s: %d releases\n", s.component, s.good, s.bad, len(s.versions))
	}
	runs, err := s.runs(ctx, s.good)
	if err != nil {
		return "", err
	}
	s.with = runs
	return s.trial(ctx, s.bad)
}

// without ends a search that has nothing to find.
func (s *bisection) without(answer bisect.Answer) error {
	what := "do not differ: there is nothing to find"
	if answer == bisect.Skip {
		what = "could not be told apart: --repeat more"
	}
	s.codes = append(s.codes, ExitInconclusive)
	return s.end(fmt.Errorf("%s %s and %s %s", s.component, s.good, s.bad, what))
}

// runs are the runs of the drill on a version.
func (s *bisection) runs(ctx context.Context, version string) ([]compare.Run, error) {
	p, err := versioned(s.drill, s.Overrides, s.component, version)
	if err != nil {
		return nil, usage(err)
	}
	if s.baselines != "" {
		recorded, err := baselines(ctx, "--baselines", s.baselines, s.component, version, p)
		if err != nil {
			return nil, err
		}
		return comparables(recorded)
	}
	results, codes, err := s.runAll(ctx, p, s.results)
	if err != nil {
		return nil, buildError(ctx, err)
	}
	if s.codes = append(s.codes, codes...); slices.Contains(s.codes, ExitAborted) {
		return nil, &exitError{worst(s.codes), fmt.Errorf("interrupted at %s %s", s.component, version)}
	}
	ran, _ := judged(results)
	return comparables(ran)
}

// trial compares a version with the good one, and says so.
func (s *bisection) trial(ctx context.Context, version string) (bisect.Answer, error) {
	runs, err := s.runs(ctx, version)
	if err != nil && ctx.Err() != nil {
		return "", err
	}
	if err != nil { // cannot be built, or the drill does not go with it
		s.tried(version, bisect.Skip, err.Error())
		return bisect.Skip, nil
	}
	c, err := compare.Sides(s.component+" "+s.good, s.with, s.component+" "+version, runs, compare.Options{})
	if err != nil {
		return "", usage(err)
	}
	answer, why := tell(c)
	s.tried(version, answer, why)
	return answer, nil
}

// tried notes an answer, and tells it as soon as there is one.
func (s *bisection) tried(version string, answer bisect.Answer, why string) {
	s.told.Trials = append(s.told.Trials, trial{version, answer, why})
	if s.output == "text" {
		fmt.Fprintf(s.Out, "%-10s %s: %s\n", version, answer, report.Visible(why))
	}
}

// tell is what a comparison says to a bisection.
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
