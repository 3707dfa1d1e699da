package report

import (
	"fmt"
	"math"

	"reckon.dev/reckon/harness/judge"
)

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
