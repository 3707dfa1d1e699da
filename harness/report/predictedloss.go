package report

import (
	"fmt"
	"math"

	"reckon.dev/reckon/harness/judge"
)

// A remark is a paragraph with a label, such as "Warning".
type remark struct{ label, text string }

// lossRemarks returns the predicted number of failed requests, if the run counted real ones, and the
// warning about pods that stop before the proxy has caught up.
func lossRemarks(v judge.Verdict) (out []remark) {
	r := v.Routing
	if r == nil || isUnusable(v) {
		return nil
	}
	if r.PredictedLoss != nil && v.Requests != nil {
		out = append(out, remark{"Failure count", groupThousands(v.Requests.Failed) + " measured, " + describeLoss(*r.PredictedLoss)})
	}
	if r.Warning != "" {
		out = append(out, remark{"Warning", r.Warning})
	}
	return out
}

func describeLoss(l judge.PredictedLoss) string {
	const source = " predicted from the recorded routes and pods"
	whole := func(n float64) string { return groupThousands(int64(math.Round(n))) }
	if l.Outlook() == judge.LossNone {
		return "none" + source + "."
	}
	out := "about " + whole(l.Failed) + source
	if l.Outlook() == judge.LossPossible {
		out += ", or by chance none"
	}
	switch {
	case whole(l.Unavoidable) == "0":
		return out + ". They fail only because pods stop before " + l.Proxy + " has caught up."
	case whole(l.Unavoidable) == whole(l.Failed):
		return out + ". No preStop hook prevents them."
	}
	return fmt.Sprintf("%s. A preStop hook can prevent all but %s.", out, whole(l.Unavoidable))
}
