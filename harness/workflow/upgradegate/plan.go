package upgradegate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/search"
)

// GatePlan holds a gate's three plans: the old version, the new version, and the upgrade itself.
type GatePlan struct {
	old, new, upgrades *plan.Plan
	// sweeps holds the chaos sweeps of the old and the new version, if the gate has them.
	sweeps []campaign.Manifest
}

// Combined merges the plans for the old version, the new version and the upgrade into one, and gives each cell
// its role. The new version's run of a case follows the old one's.
func (p GatePlan) Combined(f *Gate) *plan.Plan {
	if f.BaselinesDir != "" { // the old version is not run
		p.old = &plan.Plan{Drill: p.old.Drill, Resolved: p.old.Resolved}
	}
	all := plan.InterleavePlans(f.withRoles(p.old, plan.SideOld), f.withRoles(p.new, plan.SideNew),
		f.withRoles(p.upgrades, plan.SideUpgrade))
	references := map[int]string{}
	for i, c := range all.Cells {
		if c.Role.Case > 0 {
			all.Cells[i].Follows.Cell = references[c.Role.Case]
			references[c.Role.Case] = c.Name
		}
	}
	// The upgrade takes longest, so start it first. Otherwise it would run alone at the end.
	if i := slices.IndexFunc(all.Cells, isUpgrade); i > 0 {
		all.Cells = slices.Concat(all.Cells[i:i+1], all.Cells[:i], all.Cells[i+1:])
	}
	return all
}

// withRoles returns a copy of the plan of one side, in which each cell has its role.
func (f *Gate) withRoles(p *plan.Plan, side plan.Side) *plan.Plan {
	out := *p
	out.Cells = slices.Clone(p.Cells)
	numbers := f.Cases.CaseNumbers(len(p.Cells))
	for i, c := range out.Cells {
		out.Cells[i].Role.Side = side
		if isCase(c) {
			out.Cells[i].Role.Case, numbers = numbers[0], numbers[1:]
		}
	}
	return &out
}

// Plan returns the plans of both versions and of the upgrade between them. It replaces version queries
// in OldVersion and NewVersion with releases. If HasNothingNewer is true afterwards, the plan is only valid for Run.
func (f *Gate) Plan(ctx context.Context) (GatePlan, error) {
	return exit.CallInterruptibly(ctx, func() (GatePlan, error) {
		if err := f.resolveVersions(); err != nil {
			return GatePlan{}, exit.UsageError(err)
		}
		p, err := f.makePlan()
		if err != nil || f.HasNothingNewer() {
			return p, exit.UsageError(err)
		}
		for _, r := range lists.Unique(slices.Concat(p.old.Resolved, p.new.Resolved)) {
			f.notes = append(f.notes, r.String()+".")
		}
		if f.Settings.Note != "" {
			f.notes = append(f.notes, f.Settings.Note)
		}
		if f.MaxSearchedScripts != 0 {
			err = f.addSearchCells(ctx, p)
		}
		if err == nil && f.Chaos != nil {
			p.sweeps, err = f.planSweeps(ctx)
		}
		return p, exit.UsageError(err)
	})
}

func (f *Gate) resolveVersions() error {
	if scenario.IsVersionQuery(f.OldVersion) {
		f.oldQuery = f.OldVersion
	}
	if scenario.IsVersionQuery(f.NewVersion) {
		f.newQuery = f.NewVersion
	}
	if err := f.Resolver.Replace(f.Component, &f.OldVersion, &f.NewVersion); err != nil {
		return err
	}
	// Sources that do not have the release in use cannot show that there is no newer one.
	if f.HasNothingNewer() && semver.Compare(f.OldVersion, f.NewVersion) > 0 && semver.Prerelease(f.OldVersion) == "" {
		return fmt.Errorf("%s %s is %s, which is older than %s; correct the old version, or select up-to-date sources with RECKON_SOURCE",
			f.Component, f.newQuery, f.NewVersion, f.OldVersion)
	}
	return nil
}

// HasNothingNewer reports whether the new version is a query that found no release to upgrade to, and
// the two sides differ in nothing else. A query for an earlier minor version is a deliberate downgrade.
func (f *Gate) HasNothingNewer() bool {
	if f.newQuery == "" || f.Istio.Against != "" || len(f.Istio.OldSettings)+len(f.Istio.NewSettings) > 0 {
		return false
	}
	line := scenario.QueriedLine(f.newQuery)
	return semver.Compare(f.OldVersion, f.NewVersion) >= 0 && (line == "" || line == semver.MajorMinor(f.OldVersion))
}

func (f *Gate) makePlan() (GatePlan, error) {
	if f.ComparesProxyConfig() {
		return f.planIstio()
	}
	d, err := f.loadDrill()
	if err != nil {
		return GatePlan{}, err
	}
	out := GatePlan{upgrades: &plan.Plan{}}
	planOne := planVersion
	if f.Cases != nil {
		planOne = f.planGenerated
	} else if f.Drill == "" && f.RolloutPath != "" && f.Component == scenario.ArgoRollouts {
		planOne = f.planForUserRollout
	}
	if out.old, err = planOne(d, f.Overrides, f.Component, cmp.Or(f.oldQuery, f.OldVersion)); err != nil || f.HasNothingNewer() {
		return out, err
	}
	if out.new, err = planOne(d, f.Overrides, f.Component, cmp.Or(f.newQuery, f.NewVersion)); err != nil {
		return out, err
	}
	f.dropFixedVersions(out)
	if err := f.checkCaseOptions(out); err != nil {
		return out, err
	}
	if !f.SkipsUpgrade && (f.Cases == nil || len(f.Cases.Only) == 0) {
		out.upgrades, err = f.planUpgrade(d, f.blameParams())
	}
	return out, err
}

// checkCaseOptions rejects --baselines if the plan has cases, and acceptances if it has none or cannot read them.
func (f *Gate) checkCaseOptions(p GatePlan) error {
	switch hasCases := slices.ContainsFunc(p.new.Cells, isCase); {
	case hasCases && f.BaselinesDir != "":
		return fmt.Errorf("--baselines cannot be combined with the scenario %s, whose cases the gate must be "+
			"able to repeat on both versions", lists.Filter(p.new.Cells, isCase)[0].Scenario)
	case !hasCases && (len(f.Istio.Accept) > 0 || f.Istio.AcceptPath != ""):
		return errors.New("--accept and --accept-file work only with generated cases, with the drills that " +
			"they save, and with `reckon gate istio` without --drill")
	}
	_, err := f.acceptances()
	return err
}

// dropFixedVersions leaves out the cells whose parameters name the versions, unless the drill has no others.
// They would run the same on both sides, and so test neither version. A resumed campaign keeps its cells.
func (f *Gate) dropFixedVersions(p GatePlan) {
	isFixed := func(c plan.Cell) bool {
		isSame := func(old plan.Cell) bool { return old.Name == c.Name && maps.Equal(old.Versions, c.Versions) }
		return f.OldVersion != f.NewVersion && slices.ContainsFunc(p.old.Cells, isSame) &&
			!slices.ContainsFunc(f.resumedCells, isSame)
	}
	fixed := plan.CellNames(lists.Filter(p.new.Cells, isFixed))
	if len(fixed) == 0 || len(fixed) == len(p.new.Cells) {
		return
	}
	for _, side := range []*plan.Plan{p.old, p.new} {
		side.Cells = slices.DeleteFunc(side.Cells, func(c plan.Cell) bool { return slices.Contains(fixed, c.Name) })
	}
	f.notes = append(f.notes, "left out, because they name their own versions: "+strings.Join(fixed, ", ")+".")
}

// loadDrill returns the drill that runs on both versions.
func (f *Gate) loadDrill() (*drills.Drill, error) {
	if f.Cases != nil {
		return f.generate()
	}
	name := cmp.Or(f.Drill, defaultDrills[f.Component])
	if name == "" {
		return nil, fmt.Errorf("there is no default drill for %s; choose one with --drill", f.Component)
	}
	return drills.Find(name)
}

// planGenerated is like planVersion for the generated drill. The gate of Kubernetes also runs its default drill,
// whose cells have terminating pods, drains and predictions.
func (f *Gate) planGenerated(d *drills.Drill, o plan.Overrides, component, version string) (*plan.Plan, error) {
	o.RolloutPath = "" // the drill holds the Rollout
	p, err := planVersion(d, o, component, version)
	if err != nil || component != scenario.Kubernetes || len(f.Cases.Only) > 0 {
		return p, err
	}
	fixed, err := drills.Find(defaultDrills[component])
	if err != nil {
		return nil, err
	}
	more, err := planVersion(fixed, o, component, version)
	if err != nil {
		return nil, err
	}
	p.Cells, p.Parallel = append(p.Cells, more.Cells...), more.Parallel
	return p, nil
}

// planForUserRollout is like planVersion for the default drill, whose entries set parameters that not
// every Rollout can have. It leaves out those that do not fit. If none fits, as with a blue-green
// Rollout, it plans a rollback as a script.
func (f *Gate) planForUserRollout(d *drills.Drill, o plan.Overrides, component, version string) (*plan.Plan, error) {
	var notes []string
	p, err := plan.NewSkippingInvalid(d, withVersion(o, component, version), rolloutvalidation.Validator, func(entry drills.Scenario, why error) {
		notes = append(notes, fmt.Sprintf("%s does not fit your Rollout and was left out: %v",
			strings.TrimSpace(entry.Name+" "+entry.Label), why))
	})
	if err != nil || len(p.Cells) > 0 {
		f.notes = lists.Unique(append(f.notes, notes...))
		return p, err
	}
	o.ParamAssignments = append(slices.Clone(o.ParamAssignments), "script=[update, promote full, roll back]")
	return planVersion(drills.ForScenario("rollout"), o, component, version)
}

func withVersion(o plan.Overrides, component, version string) plan.Overrides {
	o.ComparedVersion = component + "=" + version
	o.Versions = append(slices.Clone(o.Versions), o.ComparedVersion)
	return o
}

// defaultDrills maps a component to the drill that `reckon gate` runs without --drill or generated cases.
var defaultDrills = map[string]string{scenario.ArgoRollouts: "rollouts-upgrade", scenario.Kubernetes: "deployments"}

// planVersion plans a drill on one version of a component. It drops the cells that do not use the
// component.
func planVersion(d *drills.Drill, o plan.Overrides, component, version string) (*plan.Plan, error) {
	p, err := plan.New(d, withVersion(o, component, version), rolloutvalidation.Validator)
	if err != nil {
		return nil, err
	}
	p.Cells = slices.DeleteFunc(p.Cells, func(c plan.Cell) bool { return c.Versions[component] == "" })
	if len(p.Cells) == 0 {
		return nil, fmt.Errorf("drill %s does not use %s; choose a drill that does", d.Metadata.Name, component)
	}
	return p, nil
}

// gateSearchMoves is the maximum number of user actions in a sequence that `reckon gate --search`
// simulates. At this depth the search takes a second or two.
const gateSearchMoves = 4

// addSearchCells searches for scripts whose result differs between the versions, and adds them as
// cells to the plans of both.
func (f *Gate) addSearchCells(ctx context.Context, p GatePlan) error {
	if f.Component != scenario.ArgoRollouts || f.MaxSearchedScripts < 0 {
		return fmt.Errorf("--search needs a positive number of test cases, and works only for %s",
			scenario.ArgoRollouts)
	}
	o := plan.Overrides{RolloutPath: f.RolloutPath, KubernetesVersion: f.KubernetesVersion, Repetitions: f.Repetitions,
		RealTime: f.RealTime, Plugins: f.Plugins, Resolver: f.Resolver}
	s, err := search.New(ctx, &search.Options{Overrides: o, OldVersion: f.OldVersion, NewVersion: f.NewVersion,
		MaxMoves: gateSearchMoves, MaxFaults: f.MaxSearchedScripts})
	if err != nil {
		return err
	}
	found, err := s.PlanFaultRuns(s.Run(ctx).Faults)
	if err != nil {
		return err
	}
	for pair := range slices.Chunk(found.Cells, 2) {
		p.old.Cells, p.new.Cells = append(p.old.Cells, pair[0]), append(p.new.Cells, pair[1])
	}
	return nil
}
