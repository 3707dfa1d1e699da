package upgradegate

import (
	"math/rand/v2"
	"slices"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// atThirdMove returns a controller that ends only that move unusually.
func atThirdMove(end func(plan.Side) ending) fakeController {
	return func(side plan.Side, made statescript.Params) ending {
		if len(made.Script) == 3 {
			return end(side)
		}
		return usual
	}
}

// shortCases returns the cases of a plan without runs, with four moves each.
func shortCases(planned []*Case) (out []*Case) {
	for _, c := range planned {
		short := c.Shortened(0)
		short.Params.Script = short.Params.Script[:4]
		out = append(out, short)
	}
	return out
}

func TestRerunsDecide(t *testing.T) {
	t.Parallel()
	f, p := planCases(t, campaign.CaseOptions{Seed: 1, Only: []int{2}})
	type each = []ending
	for _, c := range []struct {
		name string
		// old and new hold the ending in each run. The last one repeats.
		old, new each
		want     judge.Outcome
		// made counts how often the new version makes the step.
		made int
	}{
		{"equal", each{usual}, each{usual}, judge.Pass, 1},
		{"different", each{usual}, each{losesLabel}, judge.Fail, states.ConfirmingRuns},
		{"a race", each{usual}, each{losesLabel, usual}, judge.Pass, 2},
		{"one that looks like a difference at first", each{usual, usual, usual, losesLabel}, each{losesLabel},
			judge.Pass, 4},
		{"one panic", each{usual}, each{panics, usual}, judge.Fail, states.ConfirmingRuns},
		{"a panic that both have", each{usual, usual, panics}, each{panics}, judge.Pass, 4},
		{"a broken run is repeated", each{usual}, each{breaksRun, usual}, judge.Pass, 2},
		{"so is a broken reference", each{breaksRun, usual}, each{usual}, judge.Pass, 2},
		{"no run ends", each{usual}, each{breaksRun}, judge.OutcomeInconclusive, 1 + maxRestarts},
		{"a difference that cannot be repeated", each{usual}, each{losesLabel, breaksRun}, judge.OutcomeInconclusive,
			1 + maxRounds},
	} {
		made := map[plan.Side]int{}
		controller := atThirdMove(func(side plan.Side) ending {
			endings := map[plan.Side]each{plan.SideOld: c.old, plan.SideNew: c.new}[side]
			made[side]++
			return endings[min(made[side], len(endings))-1]
		})
		result, _ := controller.runGate(t, f, shortCases(CasesOf(p.Cells)), p.Cells)
		if result.Outcome != c.want || made[plan.SideNew] != c.made {
			t.Errorf("%s: got %s after %d runs, want %s after %d",
				c.name, result.Outcome, made[plan.SideNew], c.want, c.made)
		}
	}
}

// simulate returns how many of some gates fail, and how many have shown harm on the new version without reporting it.
func simulate(t *testing.T, gates, cases int, end func(plan.Side, *rand.Rand) ending) (failed, silent int) {
	f, p := planCases(t, campaign.CaseOptions{Seed: 1, Count: cases})
	f.Cases.Count = 0 // nothing is shrunk
	planned, random := CasesOf(p.Cells), rand.New(rand.NewPCG(1, 0))
	for range gates {
		hasHarm := false
		controller := atThirdMove(func(side plan.Side) ending {
			out := end(side, random)
			hasHarm = hasHarm || out == panics || out == overloads
			return out
		})
		result, _ := controller.runGate(t, f, shortCases(planned), p.Cells)
		if result.Outcome == judge.Fail {
			failed++
		}
		if hasHarm && !slices.ContainsFunc(result.Changes, func(e changes.Entry) bool { return e.Guarantee != "" }) {
			silent++
		}
	}
	return failed, silent
}

func TestIntermittentHarmIsAlwaysReported(t *testing.T) {
	t.Parallel()
	const gates = 100
	for _, c := range []struct {
		harm             ending
		share            float64
		cases, minFailed int
	}{
		{panics, 0.5, 1, 40}, {panics, 0.8, 3, 95}, {overloads, 0.5, 1, 30}, {overloads, 0.8, 3, 95},
	} {
		failed, silent := simulate(t, gates, c.cases, func(side plan.Side, random *rand.Rand) ending {
			if side == plan.SideNew && random.Float64() < c.share {
				return c.harm
			}
			return usual
		})
		t.Logf("%+v: %d of %d gates fail", c, failed, gates)
		if silent > 0 || failed < c.minFailed {
			t.Errorf("%+v: %d gates fail, and %d do not report the harm", c, failed, silent)
		}
	}
}

func TestARaceRarelyFailsAGate(t *testing.T) {
	t.Parallel()
	const gates = 100
	for _, race := range []ending{losesLabel, overloads} {
		failed, _ := simulate(t, gates, 26, func(_ plan.Side, random *rand.Rand) ending {
			return []ending{usual, race}[random.IntN(2)]
		})
		t.Logf("ending %d: %d of %d gates fail", race, failed, gates)
		if failed > gates/100 {
			t.Errorf("ending %d: %d of %d gates fail", race, failed, gates)
		}
	}
}
