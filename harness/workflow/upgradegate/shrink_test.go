package upgradegate

import (
	"os"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

func TestAChangeIsShrunkToItsCause(t *testing.T) {
	t.Parallel()
	f, p := planCases(t, campaign.CaseOptions{Seed: 1, Count: 26})
	f.campaignDir = t.TempDir()
	result, runs := withFault.runGate(t, f, CasesOf(p.Cells), p.Cells)
	if len(result.Changes) != 1 {
		t.Fatalf("got %+v, want one change", result.Changes)
	}
	e := result.Changes[0]
	if !e.Fails() || len(e.Script) != 3 || !slices.Equal(e.Needs, []string{"rollbackWindow"}) || runs > 170 {
		t.Errorf("got the script %q and the needs %q after %d runs", e.Script, e.Needs, runs)
	}
	file := e.Command[slices.Index(e.Command, "--drill")+1]
	text, err := os.ReadFile(file)
	if err == nil {
		_, err = drills.Load(file, text)
	}
	if err != nil {
		t.Fatal(err)
	}
	again := &Gate{Component: f.Component, OldVersion: f.OldVersion, NewVersion: f.NewVersion, Drill: file}
	planned, err := again.Plan(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	joined := planned.Combined(again)
	got := CasesOf(joined.Cells)
	if len(got) != 1 || len(got[0].Params.Objects) != 1 {
		t.Errorf("the saved drill is not one case with one object:\n%s", text)
	}
}

func TestACommandRunsOnlyADrillThatHasShownTheChange(t *testing.T) {
	t.Parallel()
	f, p := planCases(t, campaign.CaseOptions{Seed: 1, Count: 26, Only: []int{1}})
	f.campaignDir = t.TempDir()
	cases := CasesOf(p.Cells)
	var notInConfirmation fakeController = func(side plan.Side, made statescript.Params) ending {
		if len(made.Notes) > 0 {
			return usual
		}
		return withFault(side, made)
	}
	result, _ := notInConfirmation.runGate(t, f, cases, p.Cells)
	e := result.Changes[0]
	text, err := os.ReadFile(e.Command[slices.Index(e.Command, "--drill")+1])
	if err != nil || e.Needs != nil || strings.Count(string(text), "- proceed") == 0 {
		t.Errorf("got the needs %q and %v, and want the whole case instead of:\n%s", e.Needs, err, text)
	}
}
