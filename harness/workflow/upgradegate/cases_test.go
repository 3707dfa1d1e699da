package upgradegate

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
)

func planCases(t *testing.T, o campaign.CaseOptions) (*Gate, *plan.Plan) {
	t.Helper()
	f := &Gate{Component: scenario.ArgoRollouts, OldVersion: "v1.9.2", NewVersion: "v1.10.1", Cases: &o}
	p, err := f.Plan(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	joined := p.Combined(f)
	return f, joined
}

// fakeRun returns a run of a cell in which a field has the given value after move 3. With "?", it ends there.
func fakeRun(cell plan.Cell, value byte) (r states.Run) {
	for i := range len(paramsOf(cell).Script) + 1 {
		fields := states.Fields{}
		if i == 3 && value == '?' {
			r.Failure = "etcd failed"
			break
		} else if i == 3 {
			fields["spec.replicas"] = string(value)
		}
		r.Moves = append(r.Moves, states.Move{Name: fmt.Sprint(i), State: states.State{"Rollout app": fields}})
	}
	return r
}

func TestRerunsDecide(t *testing.T) {
	t.Parallel()
	f, p := planCases(t, campaign.CaseOptions{Seed: 1, Only: []int{2}})
	for _, c := range []struct {
		name string
		// old and new hold the value of each run. The last one repeats.
		old, new string
		want     judge.Outcome
		runs     int
	}{
		{"equal", "a", "a", judge.Pass, 2},
		{"different", "a", "b", judge.Fail, 2 * states.ConfirmingRuns},
		{"a race", "a", "ba", judge.Pass, 4},
		{"a race that looks like a difference at first", "aaab", "b", judge.Pass, 2 * states.ConfirmingRuns},
		{"a broken run is repeated", "a", "?a", judge.Pass, 3},
		{"no run ends", "a", "?", judge.OutcomeInconclusive, 2 + maxRounds},
		{"a difference that cannot be repeated", "a", "b?", judge.OutcomeInconclusive, 3 + maxRounds},
	} {
		cases := CasesOf(p.Cells)
		only, runs := cases[0], 0
		for cells := p.Cells; len(cells) > 0; cells = Reruns(cases, changes.Options{}) {
			for _, cell := range cells {
				side, values := only.sideOf(cell), c.old
				if side == &only.New {
					values = c.new
				}
				side.Runs = append(side.Runs, fakeRun(cell, values[min(len(side.Runs), len(values)-1)]))
				runs++
			}
		}
		result, err := f.Decide(GateRuns{}, cases, nil)
		if err != nil || result.Outcome != c.want || runs != c.runs {
			t.Errorf("%s: got %s after %d runs, %v; want %s after %d", c.name, result.Outcome, runs, err, c.want,
				c.runs)
		}
	}
}

func TestShardsKeepBothVersionsOfACaseTogether(t *testing.T) {
	t.Parallel()
	f, p := planCases(t, campaign.CaseOptions{Seed: 1, Count: 5})
	var all, numbers []string
	for _, shard := range []string{"1/2", "2/2"} {
		m := f.manifest(p)
		cells, err := f.selectShard(&m, shard)
		if err != nil {
			t.Fatal(err)
		}
		names := plan.CellNames(cells)
		all = append(all, names...)
		for _, c := range CasesOf(cells) {
			numbers = append(numbers, fmt.Sprint(c.Number))
			if !slices.Contains(names, c.New.Cell.Name) || c.Old.Cell.Versions[f.Component] != f.OldVersion {
				t.Errorf("shard %s has the case %d with the cells %q", shard, c.Number, names)
			}
		}
	}
	if got := strings.Join(numbers, " "); got != "1 3 5 2 4" || len(all) != len(p.Cells) {
		t.Errorf("the shards have the cases %s in %d of %d cells", got, len(all), len(p.Cells))
	}
}

func TestABuiltInDrillHasNoUserManifestsAndTestsBothVersions(t *testing.T) {
	t.Parallel()
	f := &Gate{Component: scenario.ArgoRollouts, OldVersion: "v1.9.2", NewVersion: "v1.10.1", Drill: "rollouts-reports"}
	p, err := f.Plan(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	joined := p.Combined(f)
	if own := f.UserManifests(joined); len(own) > 0 {
		t.Errorf("these count as the user's: %v", own)
	}
	for _, c := range p.new.Cells {
		if c.Versions[f.Component] != f.NewVersion {
			t.Errorf("%s does not run on the new version", c.Name)
		}
	}
}

func TestAResumedGateKeepsTheCellsThatNameTheirVersions(t *testing.T) {
	t.Parallel()
	f := &Gate{Component: scenario.ArgoRollouts, OldVersion: "v1.9.2", NewVersion: "v1.10.1", Drill: "rollouts-reports"}
	d, err := f.loadDrill()
	if err != nil {
		t.Fatal(err)
	}
	all, err := planVersion(d, f.Overrides, f.Component, f.OldVersion)
	if err != nil {
		t.Fatal(err)
	}
	f.resumedCells = all.Cells
	p, err := f.Plan(t.Context())
	if err != nil || len(p.old.Cells) != len(all.Cells) {
		t.Errorf("got %d of %d cells, %v", len(p.old.Cells), len(all.Cells), err)
	}
}

func TestAGateThatWasStoredWithoutRolesGetsThemBack(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		gate  Gate
		cases int
	}{
		"cases and a drill": {Gate{Component: scenario.Kubernetes, OldVersion: "v1.33.4", NewVersion: "v1.34.3",
			Cases: &campaign.CaseOptions{Seed: 1, Count: 3}}, 3},
		"one version": {Gate{Component: scenario.ArgoRollouts, OldVersion: "v1.9.2", NewVersion: "v1.9.2",
			Cases: &campaign.CaseOptions{Seed: 1, Only: []int{2, 5}}}, 2},
		"baselines": {Gate{Component: scenario.ArgoRollouts, OldVersion: "v1.8.3", NewVersion: "v1.9.2",
			BaselinesDir: "baselines"}, 0},
	} {
		p, err := c.gate.Plan(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		want, stored := p.Combined(&c.gate), p.Combined(&c.gate)
		for i := range stored.Cells {
			stored.Cells[i].Role = plan.Role{}
		}
		results := t.TempDir()
		created, err := campaign.CreateAndLock(results, c.gate.manifest(stored), stored.Cells)
		if err != nil {
			t.Fatal(err)
		}
		created.Unlock()
		m, err := campaign.Find(results, created.ID)
		if err != nil {
			t.Fatal(err)
		}
		for i, cell := range m.Plan.Cells {
			if cell.Role != want.Cells[i].Role {
				t.Errorf("%s: %s has the role %v, want %v", name, cell.Name, cell.Role, want.Cells[i].Role)
			}
		}
		if got := len(CasesOf(m.Cells())); got != c.cases {
			t.Errorf("%s: got %d cases, want %d", name, got, c.cases)
		}
	}
}
