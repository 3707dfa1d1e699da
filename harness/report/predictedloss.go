package report

import (
	"fmt"
	"math"
	"time"

	"reckon.dev/reckon/harness/judge"
)

// describeLoss returns the predicted count and what prevents it. hasWarning is set if a warning about
// early stops follows, which names the remedy itself.
func describeLoss(l judge.PredictedLoss, hasWarning bool) string {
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
		out += ". They fail only because pods stop before " + l.Proxy + " has caught up."
		if hasWarning {
			return out
		}
		sleep := judge.SafeStopDelay(time.Duration(l.DelaySeconds * float64(time.Second)))
		return fmt.Sprintf("%s A preStop sleep of %g s prevents that. %s", out, sleep.Seconds(), judge.GracePeriodAdvice)
	case whole(l.Unavoidable) == whole(l.Failed):
		return out + ". No preStop hook prevents them."
	}
	return fmt.Sprintf("%s. A preStop hook can prevent all but %s.", out, whole(l.Unavoidable))
}
