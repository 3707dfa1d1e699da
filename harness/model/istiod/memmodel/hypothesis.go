package memmodel

import "fmt"

// MemoryFormula is a user-supplied formula for istiod's memory use: a fixed base, plus a cost for each
// pair of a proxy connection and a mesh endpoint.
type MemoryFormula struct{ BaseBytes, BytesPerConnEndpointPair float64 }

// OperatorReportedFormula returns the formula that an operator of a large mesh fitted to the daily
// working set of istiod's pods: "240 MB + 400 B x connections per pod x endpoints in the cluster".
func OperatorReportedFormula() MemoryFormula {
	return MemoryFormula{BaseBytes: 240e6, BytesPerConnEndpointPair: 400}
}

// PredictedBytes returns the bytes that the hypothesis predicts for a load.
func (h MemoryFormula) PredictedBytes(l Load) float64 {
	return h.BaseBytes + h.BytesPerConnEndpointPair*float64(l.Connections)*float64(l.Endpoints)
}

// FormulaCheckResult is the result of comparing a user-supplied memory formula with measurements of istiod.
type FormulaCheckResult struct {
	Accepted bool
	// Mismatches describes the terms whose confidence interval excludes the hypothesis.
	Mismatches []string
}

// Evaluate fits a regression with exponent 1 and compares the hypothesis with its confidence
// intervals at the given level. Terms that the hypothesis omits count as 0.
func (h MemoryFormula) Evaluate(all []Observation, level float64) (FormulaCheckResult, error) {
	l, err := FitProportional(all)
	if err != nil {
		return FormulaCheckResult{}, err
	}
	claimed := [terms]float64{TermBase: h.BaseBytes, TermPerConnEndpointPair: h.BytesPerConnEndpointPair}
	v := FormulaCheckResult{Accepted: true}
	for i, name := range [terms]string{"base", "per endpoint", "per connection", "per connection and endpoint"} {
		if in := l.CoefficientInterval(i, level); !in.Contains(claimed[i]) {
			v.Accepted = false
			v.Mismatches = append(v.Mismatches,
				fmt.Sprintf("%s: %s, measured %s (%s to %s)", name, FormatBytes(claimed[i]), FormatBytes(in.Value),
					FormatBytes(in.Low), FormatBytes(in.High)))
		}
	}
	return v, nil
}

// FormatBytes formats a size with three significant digits, such as "83.1 B" or "240 MB".
func FormatBytes(b float64) string {
	size, unit := b, "B"
	for _, next := range []string{"kB", "MB", "GB"} {
		if size < 999.5 && size > -999.5 {
			break
		}
		size, unit = size/1000, next
	}
	if size >= 99.95 || size <= -99.95 {
		return fmt.Sprintf("%.0f %s", size, unit)
	}
	return fmt.Sprintf("%.3g %s", size, unit)
}
