package report

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
)

// A remark is a paragraph with a label, such as "Warning".
type remark struct{ label, text string }

// remarksOf returns the paragraphs that precede a run's notes: those on the user's application, the predicted
// number of failed requests, if the run counted real ones, and the warnings.
func remarksOf(v judge.Verdict) (out []remark) {
	out = applicationRemarks(v)
	if r := v.Routing; r != nil && r.PredictedLoss != nil && v.Requests != nil && !isUnusable(v) {
		predicted := describeLoss(*r.PredictedLoss, r.Warning != "")
		if v.Requests.Failed == 0 && r.PredictedLoss.CanLoseRace() {
			predicted += " Requests can fail in another run, if the proxy reloads later."
		}
		out = append(out, remark{"Failure count", groupThousands(v.Requests.Failed) + " measured, " + predicted})
	}
	for _, text := range warningsOf(v) {
		out = append(out, remark{"Warning", text})
	}
	return out
}

// warningsOf returns the warnings of the prediction, and then that of the recording.
func warningsOf(v judge.Verdict) []string {
	if v.Routing == nil || v.Routing.Warning == "" || isUnusable(v) {
		return v.Warnings
	}
	return append(slices.Clone(v.Warnings), v.Routing.Warning)
}
