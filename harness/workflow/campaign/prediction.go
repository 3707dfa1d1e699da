package campaign

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/plan"
)

// PredictionSummary is a compact form of a cell's prediction. Runs that were judged against
// different predictions are not comparable.
type PredictionSummary struct {
	Model string `json:"model"`
	// PredictedByClaimID maps claim IDs to predicted values.
	PredictedByClaimID map[string]string `json:"claims"`
	// Digests maps each claim ID to a hash of the predicted values, which stays the same if a message
	// is reworded. Claims that predict only a text have no entry. Campaigns from earlier Reckon
	// releases have no digests.
	Digests map[string]string `json:"digests,omitempty"`
	// PredictedByGuardID maps guard IDs to their limit and predicted worst value.
	PredictedByGuardID map[string]string `json:"guards,omitempty"`
}

// SummarizePrediction returns the current model's prediction for a cell.
func SummarizePrediction(c plan.Cell) (PredictionSummary, error) {
	s, params, err := c.LoadScenario()
	if err != nil {
		return PredictionSummary{}, err
	}
	p, err := s.Predict(params, scenario.PredictionInput{Versions: plan.ModelVersions(c.Versions),
		Capabilities: cluster.CapabilitiesOf(c.Provider), Guards: c.GuardLimits})
	if err != nil {
		return PredictionSummary{}, fmt.Errorf("predicting cell %s: %w", c.Name, err)
	}
	return summarize(p), nil
}

func summarize(p judge.Prediction) PredictionSummary {
	k := PredictionSummary{Model: p.Model, PredictedByClaimID: map[string]string{}, Digests: map[string]string{},
		PredictedByGuardID: map[string]string{}}
	for _, c := range p.Claims {
		k.PredictedByClaimID[c.ID] = c.Check.Predicted()
		if values, ok := judge.ExpectedValues(c.Check); ok {
			k.Digests[c.ID] = digest(values)
		}
	}
	for _, g := range p.Guards {
		worst := "no value"
		if g.PredictedWorst != nil {
			worst = fmt.Sprint(*g.PredictedWorst)
		}
		k.PredictedByGuardID[g.ID] = fmt.Sprintf("limit %g, worst %s", g.Limit, worst)
	}
	return k
}

// digest hashes values. Stored campaigns depend on the encoding, so it must not change.
func digest(values []series.Value) string {
	h := sha256.New()
	for _, v := range values {
		fmt.Fprintf(h, "%.6g %q\n", v.Num, v.Text)
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}
