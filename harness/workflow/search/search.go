// Package search finds the shortest scripts that cause a problem for a Rollout, Deployment or
// StatefulSet in the controller's model. It can confirm them on the real controller and save them
// as a drill.
package search

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutsearch"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/kubernetes/workloadscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// Options specify what to search for.
type Options struct {
	plan.Overrides
	// Guards are the problems to look for, as NAME or NAME=LIMIT. Empty means the default ones.
	Guards []string
	// MaxMoves limits the length of a move sequence. MaxFaults limits the number of faults
	// reported; 0 means all.
	MaxMoves, MaxFaults int
	// OldVersion and NewVersion are two releases to compare. Both are empty in a search of one release.
	OldVersion, NewVersion string
	// DrillFile is the path at which WriteDrillFile saves the faults as a drill. If it is empty,
	// nothing is saved.
	DrillFile string
}

// RolloutGuardNames returns the names that Options.Guards accepts for a Rollout.
func RolloutGuardNames() []string { return rolloutTarget().names() }

// WorkloadGuardNames returns the names that Options.Guards accepts for a Deployment or a StatefulSet.
func WorkloadGuardNames() []string { return workloadTarget(nil).names() }

// limits returns the limit of each problem to look for.
func (f *Options) limits(q target) (map[string]float64, error) {
	if len(f.Guards) == 0 {
		return q.defaults, nil
	}
	out := map[string]float64{}
	for _, guard := range f.Guards {
		name, text, given := strings.Cut(guard, "=")
		limit, known := q.all[name]
		if !known {
			return nil, fmt.Errorf("--guard %s: unknown guard (valid guards: %s)%s", guard, strings.Join(q.names(), ", "),
				suggest.DidYouMean(name, q.names()))
		}
		if given {
			if slices.Contains([]string{rolloutsearch.ViolationStuck, rolloutsearch.ViolationOppositeEffect, workload.OutageGuard}, name) {
				return nil, fmt.Errorf("--guard %s: this guard does not take a limit; use --guard %s", guard, name)
			}
			var err error
			if limit, err = strconv.ParseFloat(text, 64); err != nil || !(limit >= 0) {
				return nil, fmt.Errorf("--guard %s: the limit must be a number of 0 or more, such as %s=2", guard, name)
			}
		}
		out[name] = limit
	}
	return out, nil
}

// A Search looks for faults of one workload on one or two controller versions.
type Search struct {
	*Options
	target
	cell plan.Cell
	// params are the scenario's parameters. The search varies only their script.
	params any
	limits map[string]float64
	// versions holds the version to search, or the old and the new version.
	versions []string
}

func (s *Search) latest() string { return s.versions[len(s.versions)-1] }

func (f *Options) manifest() string {
	return cmp.Or(f.RolloutPath, f.DeploymentPath, f.StatefulSetPath)
}

// New loads the workload and its parameters in the same way as a run of the scenario.
func New(ctx context.Context, f *Options) (*Search, error) {
	q := targetFor(f.Overrides)
	limits, err := f.limits(q)
	if err != nil {
		return nil, exit.UsageError(err)
	}
	if err := f.Resolver.Replace(q.component, &f.OldVersion, &f.NewVersion); err != nil {
		return nil, exit.UsageError(err)
	}
	o := f.Overrides
	o.RealTime = true
	o.ParamAssignments = append(slices.Clone(o.ParamAssignments), "script=["+moves.Update+"]")
	versions := []string{f.OldVersion, f.NewVersion}
	if f.OldVersion != "" {
		o.Versions = []string{q.component + "=" + f.NewVersion}
	}
	p, err := resolve.PlanDrill(ctx, drills.ScenarioPrefix+q.scenario.Name, o)
	if err != nil {
		return nil, err
	}
	if f.OldVersion == "" {
		versions = []string{p.Cells[0].Versions[q.component]}
	}
	_, params, err := p.Cells[0].LoadScenario()
	if holder, ok := params.(rolloutspec.ManifestHolder); ok {
		err = holder.Source().UserRollout.CheckSimulated()
	}
	err = cmp.Or(err, workloadscript.CheckSearchable(params))
	return &Search{Options: f, target: q, cell: p.Cells[0], params: params, limits: limits, versions: versions}, exit.UsageError(err)
}
