package report

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
)

func TestDescribeLoss(t *testing.T) {
	t.Parallel()
	for want, loss := range map[string]judge.PredictedLoss{
		"none predicted from the recorded routes and pods.":                                       {Failed: 0.4},
		"about 1 predicted from the recorded routes and pods, or by":                              {Failed: 0.5, MinFailed: 0.5},
		"or by chance none. They fail only because pods stop":                                     {Failed: 40},
		"about 1,200 predicted from the recorded routes and pods. No preStop hook prevents them.": {Failed: 1200, MinFailed: 1200, Unavoidable: 1200},
		"pods. A preStop hook can prevent all but 20.":                                            {Failed: 90, MinFailed: 50, Unavoidable: 20},
	} {
		if got := describeLoss(loss, false); !strings.Contains(got, want) {
			t.Errorf("%+v: got %q, want %q in it", loss, got, want)
		}
	}
}

func TestLossNamesTheSleepUnlessAWarningDoes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		loss       judge.PredictedLoss
		hasWarning bool
		wantEnd    string
	}{
		{judge.PredictedLoss{Failed: 40, DelaySeconds: 2}, false, "A preStop sleep of 5 s prevents that. " + judge.GracePeriodAdvice},
		{judge.PredictedLoss{Failed: 40, DelaySeconds: 10}, false, "A preStop sleep of 15 s prevents that. " + judge.GracePeriodAdvice},
		{judge.PredictedLoss{Failed: 40, DelaySeconds: 2}, true, "has caught up."},
		{judge.PredictedLoss{Failed: 40, Unavoidable: 40}, false, "No preStop hook prevents them."},
	} {
		if got := describeLoss(c.loss, c.hasWarning); !strings.HasSuffix(got, c.wantEnd) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
