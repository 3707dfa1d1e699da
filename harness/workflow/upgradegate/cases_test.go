package upgradegate

import (
	"fmt"
	"slices"
	"strings"
	"testing"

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
