package upgradeidle

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// GuardRejected is the ID of the guard on invalid manifests. It is optional, because they are not a fault
// of the upgrade.
const GuardRejected = "rejected"

const (
	rejectedDescription = "yes (1) if the API server or the old controller rejects a manifest; checked only if a limit is set"
	seriesAnyRejected   = "manifest rejected"
)

// addRejectedGuard adds GuardRejected to a prediction if it has a limit.
func (k *predictor) addRejectedGuard(p *judge.Prediction, limits map[string]float64) {
	limit, isRequested := limits[GuardRejected]
	if !isRequested {
		return
	}
	window := runner.StepWindow(k.upgrades[0].step(stepStop))
	predicted := 0.0
	if slices.ContainsFunc(k.predictions, func(c rolloutPrediction) bool { return c.Rejected }) {
		predicted = 1
	}
	p.Guards = append(p.Guards, judge.Guard{
		ID: GuardRejected, Title: "Rejected manifest", Unit: judge.UnitYesNo, Sentence: rejectedDescription, Series: seriesAnyRejected,
		Limit: limit, PredictedWorst: &predicted, Window: window,
		Impact: func(peak judge.Peak) judge.Impact {
			object := "that a manifest is rejected"
			if peak.Text != "" {
				object += " (" + peak.Text + ")"
			}
			return judge.Impact{Verb: judge.Verb{Past: "showed", Base: "show"}, Object: object, Cumulative: true}
		},
	})
	earlier := p.ComputeExtraSeries
	p.ComputeExtraSeries = func(set *series.Set) []*series.Series { return append(earlier(set), k.findRejection(set, window)) }
}

// findRejection returns whether a manifest is rejected at the start of a window, with the first reason.
func (k *predictor) findRejection(set *series.Set, window series.Window) *series.Series {
	out := &series.Series{Name: seriesAnyRejected, Unit: judge.UnitYesNo, Description: rejectedDescription, Resources: []string{rolloutResource}}
	in, ok := set.ResolveWindow(window)
	refused, err := set.Get(upgrades.SeriesRejected)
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
	out.Points = []series.Point{{Time: in.From}}
	if len(reasons) > 0 {
		out.Points[0].Value = series.Value{Num: 1, Text: reasons[0]}
	}
	return out
}
