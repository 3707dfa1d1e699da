package judge

import "fmt"

// Coverage states how much of a script the model predicted. Guards cover the whole run in any case.
type Coverage struct {
	// PredictedMoves counts the leading moves that have a prediction, out of TotalMoves.
	PredictedMoves int `json:"predictedMoves"`
	TotalMoves     int `json:"totalMoves"`
	// Reason names the field, move or release that the model does not cover.
	Reason string `json:"reason"`
}

// String returns "not predicted" or a phrase such as "predicted up to move 3".
func (c Coverage) String() string {
	if c.PredictedMoves == 0 {
		return "not predicted"
	}
	return fmt.Sprintf("predicted up to move %d", c.PredictedMoves)
}

// LimitTo sets the coverage, and removes what a prediction with that coverage cannot state. Its claims
// must already end with the last predicted move. A limit that the predicted moves exceed is exceeded
// in any case, but one that they keep may not be kept by the rest.
func (p *Prediction) LimitTo(c Coverage) {
	p.Coverage = &c
	for i := range p.Guards {
		if g := &p.Guards[i]; c.PredictedMoves == 0 || !g.IsPredictedUnsafe() {
			g.PredictedWorst, g.PredictedState = nil, nil
		}
	}
	if c.PredictedMoves > 0 {
		return
	}
	for _, claim := range p.Claims {
		p.ComparedSeries = append(p.ComparedSeries, CheckedSeries(claim.Check)...)
	}
	p.Claims, p.Tables = nil, nil
	for i := range p.KeySeries {
		p.KeySeries[i].Predicted = nil
	}
	for _, panel := range p.Chart.Panels {
		for i := range panel.Lines {
			panel.Lines[i].Predicted = nil
		}
	}
}

// A SkippedGuard is a guard that the recording cannot answer. It is neither safe nor unsafe.
type SkippedGuard struct {
	ID     string `json:"id"`
	Title  string `json:"title,omitempty"`
	Reason string `json:"reason"`
}
