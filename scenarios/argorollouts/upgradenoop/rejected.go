package upgradenoop

import (
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/bulkapply"
)

// GuardRejected is the ID of the guard on invalid manifests. It is optional, because they are not a fault
// of the upgrade.
const GuardRejected = "rejected"

const (
	rejectedDescription = "number of objects that the API server or the old controller rejects; checked only if a limit is set"
	seriesRejectedSum   = "objects rejected"
)

// addRejectedGuard adds GuardRejected to a prediction if it has a limit.
func (k *predictor) addRejectedGuard(p *judge.Prediction, limits map[string]float64) {
	limit, isRequested := limits[GuardRejected]
	if !isRequested {
		return
	}
	window := runner.StepWindow(k.upgrades[0].step(stepStop))
	predicted := lists.Count(k.predictions, func(c rolloutPrediction) bool { return c.Rejected })
	p.Guards = append(p.Guards, judge.Guard{
		ID: GuardRejected, Title: "Rejected objects", Sentence: rejectedDescription, Series: seriesRejectedSum,
		Limit: limit, PredictedWorst: new(float64(predicted)), Window: window,
		Impact: func(peak judge.Peak) judge.Impact {
			object := "that " + plural.Count(int(peak.Value), "object") + " cannot be deployed"
			if peak.Text != "" {
				object += " (" + peak.Text + ")"
			}
			return judge.Impact{Verb: judge.Verb{Past: "showed", Base: "show"}, Object: object, Cumulative: true}
		},
	})
	earlier := p.ComputeExtraSeries
	p.ComputeExtraSeries = func(set *series.Set) []*series.Series { return append(earlier(set), k.countRejected(set, window)) }
}

// countRejected returns the number of objects that are rejected at the start of a window, with the first reason.
func (k *predictor) countRejected(set *series.Set, window series.Window) *series.Series {
	out := &series.Series{Name: seriesRejectedSum, Unit: "objects", Description: rejectedDescription, Resources: []string{rolloutResource}}
	in, ok := set.ResolveWindow(window)
	refused, err := set.Get(bulkapply.SeriesRejected)
	if !ok || err != nil {
		return out
	}
	var reasons []string
	for _, p := range refused.Points {
		if p.Time < in.From {
			reasons = append(reasons, p.Value.Text)
		}
	}
	r := newRecordingIndex(set)
	for _, c := range k.predictions {
		if message, _ := r.of(seriesMessage, c.Key()).At(in.From); strings.HasPrefix(message.Value.Text, "InvalidSpec") {
			reasons = append(reasons, message.Value.Text)
		}
	}
	value := series.Number(float64(len(reasons)))
	if len(reasons) > 0 {
		value.Text = reasons[0]
	}
	out.Points = []series.Point{{Time: in.From, Value: value}}
	return out
}
