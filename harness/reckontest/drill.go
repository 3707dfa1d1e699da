package reckontest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"k8s.io/utils/clock"
	"sigs.k8s.io/e2e-framework/support"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/harness/workflow/scheduler"
	"reckon.dev/reckon/scenarios"
)

// Drill selects a drill and overrides its settings, like the argument and the flags of `reckon run`.
// Errors name those flags.
type Drill struct {
	// Name is a built-in drill, a scenario or the path of a drill file. Write "scenario:NAME" for a
	// scenario that has the name of a drill.
	Name string
	// Versions maps components, such as "argo-rollouts" or "kubernetes", to a release or a source
	// directory (--version). A controller without an entry has the version that InstallArgoRollouts or
	// InstallIstiod put into the context, or else the drill's own.
	Versions map[string]string
	// Params sets scenario parameters (--set). The values are encoded as JSON.
	Params map[string]any
	// Limits maps guards to their safety limits (--guard).
	Limits map[string]float64
	// Provider is "embedded" or "kind" (--provider). It selects the clusters that the drill starts.
	Provider string
	// Cluster, if set, runs the drill in temporary namespaces of the test's cluster instead of in clusters
	// of its own. It must be the embedded or the kind provider. This is an error for a drill that runs a
	// controller other than those of Kubernetes, or that changes the whole cluster.
	Cluster support.E2EClusterProvider
	// ResultsDir receives recordings and reports (--results). The default is "results".
	ResultsDir string
}

// Run runs every cell of the drill, removes its clusters, and returns one result for each run. It prints
// progress to standard error. The error reports bad settings, runs without a result and failed
// cleanup. Use the matchers to find out whether the results are good.
func (d Drill) Run(ctx context.Context) ([]Result, error) { return d.run(ctx, os.Stderr) }

func (d Drill) run(ctx context.Context, log io.Writer) ([]Result, error) {
	s, err := d.open(ctx, log)
	if err != nil {
		return nil, err
	}
	s.engine.RegisterUpcomingCells(s.plan.Cells)
	results, err := s.run(ctx, s.plan.Cells)
	return results, errors.Join(err, s.close(ctx))
}

// plan expands the drill into cells. kubernetes, if set, replaces the default version.
func (d Drill) plan(ctx context.Context, kubernetes string) (*plan.Plan, error) {
	o := plan.Overrides{Provider: d.Provider, DefaultKubernetes: kubernetes, Resolver: newResolver(ctx)}
	if d.Cluster != nil {
		var err error
		if o.Provider, err = providerName(d.Cluster); err != nil {
			return nil, err
		}
		if d.Provider != "" && d.Provider != o.Provider {
			return nil, fmt.Errorf("Drill.Provider is %s, but Drill.Cluster is of provider %s; set only one of them", d.Provider, o.Provider)
		}
	}
	versions, err := d.installedVersions(ctx, o.Provider)
	if err != nil {
		return nil, err
	}
	maps.Copy(versions, d.Versions)
	params := map[string]string{}
	for name, value := range d.Params {
		text, err := json.Marshal(value)
		if err != nil {
			return nil, fmt.Errorf("parameter %s: %w", name, err)
		}
		params[name] = string(text)
	}
	o.Versions, o.ParamAssignments, o.GuardLimits = assignments(versions), assignments(params), assignments(d.Limits)
	return resolve.PlanDrill(ctx, d.Name, o)
}

// installedVersions returns the versions of the installed controllers whose version the drill lets one
// choose.
func (d Drill) installedVersions(ctx context.Context, provider string) (map[string]string, error) {
	versions := map[string]string{}
	for _, in := range installationsIn(ctx) {
		drill, err := drills.Find(d.Name)
		if err != nil {
			return nil, err
		}
		on := cluster.CapabilitiesOf(cmp.Or(provider, drill.Spec.Cluster.Provider))
		for _, entry := range drill.Spec.Scenarios {
			if s, err := scenarios.Get(entry.Name); err == nil && slices.Contains(scenario.VersionedComponents(s, on), in.controller.name) {
				versions[in.controller.name] = in.version
			}
		}
	}
	return versions, nil
}

// assignments returns NAME=VALUE for each entry, sorted by name.
func assignments[V any](values map[string]V) []string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		out = append(out, fmt.Sprintf("%s=%v", name, values[name]))
	}
	return out
}

// session runs the cells of one drill, which may share clusters.
type session struct {
	plan   *plan.Plan
	engine *engine.Engine
	// borrowed is the test's cluster, or nil. namespaces holds those that runs have created in it.
	borrowed   *borrowed
	namespaces map[string]bool
}

// open plans the drill and checks that it can run. It starts no cluster.
func (d Drill) open(ctx context.Context, log io.Writer) (*session, error) {
	s := &session{namespaces: map[string]bool{}}
	m, err := newMachine(log)
	if err != nil {
		return nil, err
	}
	results, err := filepath.Abs(cmp.Or(d.ResultsDir, resolve.DefaultResultsDir))
	if err != nil {
		return nil, err
	}
	s.engine = campaignrun.NewEngine(results, m.clustersDir, m.builder, clock.RealClock{}, m.printer)
	if s.plan, err = d.plan(ctx, ""); err != nil {
		return nil, err
	}
	if d.Cluster == nil {
		return s, m.ensureWatchdog(s.plan.Cells[0].Provider)
	}
	if s.borrowed, err = borrow(d.Cluster); err != nil {
		return nil, err
	}
	s.engine.ProviderFor = func(plan.Cell, engine.Artifacts) (cluster.Provider, error) { return s.borrowed, nil }
	s.engine.OnProgress = func(p engine.Progress) {
		if !p.StartsOrRemovesCluster { // neither happens
			m.printer.PrintRunStep(p)
		}
	}
	if s.plan, err = d.plan(ctx, s.borrowed.version); err != nil {
		return nil, err
	}
	for _, c := range s.plan.Cells {
		if err := s.borrowed.check(c); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// run runs all repetitions of the cells. Their components are built first, outside the time limit of a run.
func (s *session) run(ctx context.Context, cells []plan.Cell) ([]Result, error) {
	parts := map[string]engine.Artifacts{}
	for _, c := range cells {
		err := s.engine.PrepareClusterProvider(ctx, c)
		if err == nil {
			parts[c.Name], err = s.engine.BuildComponents(ctx, c)
		}
		if err != nil {
			return nil, err
		}
	}
	selected := *s.plan
	selected.Cells = cells
	runs, err := (&scheduler.Suite{Plan: &selected, RunCell: func(ctx context.Context, c plan.Cell, n int) (*engine.RunResult, error) {
		return s.engine.Run(ctx, c, parts[c.Name], n)
	}}).RunWithoutGinkgo(ctx)
	var results []Result
	for _, r := range runs {
		problem := r.Err
		if r.Outcome != nil {
			s.namespaces[r.Outcome.Namespace] = true
			problem = errors.Join(problem, r.Outcome.CleanupErr)
		}
		if r.Err == nil {
			results = append(results, newResult(r.Outcome.Run.Verdict, r.Outcome.Dir.FilePath(engine.HTMLFile)))
		}
		if problem != nil {
			err = errors.Join(err, fmt.Errorf("%s, run %d: %w", r.Cell.Name, r.Repetition, problem))
		}
	}
	return results, err
}

// close removes the session's clusters, or its namespaces in the test's cluster.
func (s *session) close(ctx context.Context) error {
	err := s.engine.Close(context.WithoutCancel(ctx))
	if s.borrowed != nil {
		err = errors.Join(err, s.borrowed.deleteNamespaces(ctx, s.namespaces))
	}
	return err
}
