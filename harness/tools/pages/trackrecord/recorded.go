package trackrecord

import (
	"slices"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/plan"
)

// Baseline is a committed recording: its verdict and its directory, relative to the generated page.
type Baseline struct {
	Dir     string
	Verdict judge.Verdict
}

// BaselinesForCell returns the recordings of a cell, sorted by repetition.
func BaselinesForCell(c plan.Cell, recorded []Baseline) []Baseline {
	var out []Baseline
	for _, r := range recorded {
		if v := r.Verdict; v.Drill == c.Drill && v.Cell == c.Name && v.Scenario == c.Scenario && sameVersions(c, v) {
			out = append(out, r)
		}
	}
	slices.SortStableFunc(out, func(a, b Baseline) int { return a.Verdict.Repetition - b.Verdict.Repetition })
	return out
}

// sameVersions reports whether v was recorded on the cell's versions. Any Kubernetes version
// matches unless the cell tests it, because recordings outlive a change of the default.
func sameVersions(c plan.Cell, v judge.Verdict) bool {
	for _, component := range v.Components {
		if component.Name == scenario.Kubernetes && !c.PinsKubernetesVersion() {
			continue
		}
		if want, ok := c.Versions[component.Name]; ok && want != component.Version &&
			!slices.Contains(c.UpgradeVersions[component.Name], component.Version) {
			return false
		}
	}
	return true
}

// PredictedVerdict returns a verdict with predictions but no observations, for a cell that was not
// run.
func PredictedVerdict(c plan.Cell) (judge.Verdict, error) {
	s, params, err := c.LoadScenario()
	if err != nil {
		return judge.Verdict{}, err
	}
	p, err := s.Predict(params, scenario.PredictionInput{Versions: plan.ModelVersions(c.Versions),
		Capabilities: cluster.CapabilitiesOf(c.Provider), Guards: c.GuardLimits})
	if err != nil {
		return judge.Verdict{}, err
	}
	v := judge.Verdict{Drill: c.Drill, Cell: c.Name, Scenario: c.Scenario, Model: p.Model}
	for _, claim := range p.Claims {
		v.Claims = append(v.Claims, judge.ClaimResult{ID: claim.ID, Title: claim.Title, DisplayUnit: p.ClaimUnit(claim),
			Sentence: claim.Sentence, Basis: claim.Basis, Predicted: claim.Check.Predicted()})
	}
	for _, guard := range p.Guards {
		v.Guards = append(v.Guards, judge.GuardResult{ID: guard.ID, Title: guard.Title, Unit: p.GuardUnit(guard),
			Sentence: guard.Sentence, Limit: guard.Limit, PredictedWorst: guard.PredictedWorst})
	}
	return v, nil
}

// A Label holds the title and unit under which a page shows a claim or guard.
type Label struct{ Title, Unit string }

// LabelOf returns the label of the claim or guard with the given ID. The title falls back to the ID.
// Pass the result of PredictedVerdict, because stored verdicts may have no titles.
func LabelOf(predicted judge.Verdict, id string) Label {
	for _, c := range predicted.Claims {
		if c.ID == id {
			return Label{c.Name(), c.DisplayUnit}
		}
	}
	for _, g := range predicted.Guards {
		if g.ID == id {
			return Label{g.Name(), g.Unit}
		}
	}
	return Label{Title: id}
}
