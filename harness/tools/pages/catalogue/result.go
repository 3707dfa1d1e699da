package catalogue

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/tools/pages/trackrecord"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/plan"
)

// cellResult is one cell with its recordings.
type cellResult struct {
	cell plan.Cell
	// runs is empty if the cell was not run.
	runs []trackrecord.Baseline
	// representative is the run to display: the first that differs from its prediction, or else the
	// first. If the cell was not run, it holds only the prediction.
	representative trackrecord.Baseline
	// prediction supplies the titles and units of the claims and guards.
	prediction judge.Verdict
}

func resultOf(c plan.Cell, recorded []trackrecord.Baseline) (cellResult, error) {
	prediction, err := trackrecord.PredictedVerdict(c)
	if err != nil {
		return cellResult{}, err
	}
	s := cellResult{cell: c, runs: trackrecord.BaselinesForCell(c, recorded), prediction: prediction}
	if len(s.runs) == 0 {
		s.representative.Verdict = prediction
		return s, nil
	}
	i := slices.IndexFunc(s.runs, func(r trackrecord.Baseline) bool { return len(disagreements(r.Verdict)) > 0 })
	s.representative = s.runs[max(i, 0)]
	return s, nil
}

// differs returns the IDs of the claims and guards that differed from the prediction in any run.
func (s cellResult) differs() []string {
	var out []string
	for _, r := range s.runs {
		out = append(out, disagreements(r.Verdict)...)
	}
	return lists.Unique(out)
}

// outcomeID is the ID reported for an inconclusive or invalid run if no claim or guard accounts for
// it.
const outcomeID = "outcome"

// disagreements returns the IDs of a run's claims that did not hold and of its guards that
// contradict the prediction. A guard that was exceeded by less than predicted is not a
// disagreement.
func disagreements(v judge.Verdict) []string {
	var out []string
	for _, c := range v.Claims {
		if c.Status != judge.StatusHeld {
			out = append(out, c.ID)
		}
	}
	for _, g := range v.Guards {
		if g.Status == judge.Inconclusive || surprising(g) {
			out = append(out, g.ID)
		}
	}
	if len(out) == 0 && v.Outcome != judge.Pass && v.Outcome != judge.Fail {
		out = append(out, outcomeID)
	}
	return out
}

func surprising(g judge.GuardResult) bool {
	if g.PredictedWorst == nil || g.Worst == nil {
		return false
	}
	foreseen, broken := judge.Exceeds(*g.PredictedWorst, g.Limit), g.Status == judge.StatusBroken
	worse := *g.Worst > *g.PredictedWorst && number(*g.Worst) != number(*g.PredictedWorst) // ratios carry rounding errors
	return foreseen != broken || broken && worse
}

// predicted returns the predicted value of a claim or guard, or "" if there is none.
func (s cellResult) predicted(id string) string {
	v := s.representative.Verdict
	if i := claimAt(v, id); i >= 0 {
		return v.Claims[i].Predicted
	}
	if i := guardAt(v, id); i >= 0 && v.Guards[i].PredictedWorst != nil {
		return "worst " + number(*v.Guards[i].PredictedWorst)
	}
	return ""
}

// observed returns the observed value of a claim or guard, or "" if there is none.
func (s cellResult) observed(id string) string {
	v := s.representative.Verdict
	if i := claimAt(v, id); i >= 0 {
		return v.Claims[i].Observed
	}
	if i := guardAt(v, id); i >= 0 && v.Guards[i].Worst != nil {
		return "worst " + number(*v.Guards[i].Worst)
	}
	return ""
}

// observedSuffix returns ", observed ..." for a claim that did not hold, and "" otherwise.
func (s cellResult) observedSuffix(id string) string {
	i := claimAt(s.representative.Verdict, id)
	if i < 0 || s.predicted(id) == s.observed(id) || len(s.runs) == 0 || s.representative.Verdict.Claims[i].Status == judge.StatusHeld {
		return ""
	}
	return ", observed " + trackrecord.EscapeTableCell(judge.FormatClaimValue(s.observed(id), s.label(id).Unit))
}

func (s cellResult) label(id string) trackrecord.Label { return trackrecord.LabelOf(s.prediction, id) }

// describePrediction returns the title of a claim or guard and its predicted value with the unit.
// The ID must have a prediction.
func (s cellResult) describePrediction(id string) string {
	label, v := s.label(id), s.representative.Verdict
	if i := claimAt(v, id); i >= 0 {
		return label.Title + ": " + judge.FormatClaimValue(v.Claims[i].Predicted, label.Unit)
	}
	return label.Title + ": " + judge.FormatValue(*v.Guards[guardAt(v, id)].PredictedWorst, label.Unit)
}

// unsafe returns the IDs of the exceeded guards. It uses the prediction if the cell was not run.
func (s cellResult) unsafe() []string {
	var out []string
	for _, g := range s.representative.Verdict.Guards {
		if worst := s.worst(g); worst != nil && judge.Exceeds(*worst, g.Limit) {
			out = append(out, g.ID)
		}
	}
	return out
}

// ids returns the IDs of all claims, followed by those of all guards.
func (s cellResult) ids() []string {
	var out []string
	for _, c := range s.representative.Verdict.Claims {
		out = append(out, c.ID)
	}
	for _, g := range s.representative.Verdict.Guards {
		out = append(out, g.ID)
	}
	return out
}

func claimAt(v judge.Verdict, id string) int {
	return slices.IndexFunc(v.Claims, func(c judge.ClaimResult) bool { return c.ID == id })
}

func guardAt(v judge.Verdict, id string) int {
	return slices.IndexFunc(v.Guards, func(g judge.GuardResult) bool { return g.ID == id })
}

func number(v float64) string { return series.Number(v).String() }
