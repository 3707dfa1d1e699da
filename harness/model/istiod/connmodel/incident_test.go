package connmodel

import (
	"strings"
	"testing"
	"time"
)

func TestIncidentMatchesModel(t *testing.T) {
	want := map[string]struct {
		model   string // expected substring of Remark.Model
		opinion ModelAgreement
	}{
		"highest CoV after the loss":         {"7.6 replicas", ExplainedByModel},
		"connections of the busiest replica": {"113 if 7.6 replicas carry the load evenly, 172", ExplainedByModel},
		"duration of the imbalance":          {"13.7 min", ExplainedByModel},
		"time to rebalance after the loss":   {"19.2 min = 16.7 min", ExplainedByModel},
		"when the CoV jumped":                {"6.8 % among the survivors, 146.5 %", ContradictedByModel},
		"effect of the ±10 % age jitter": {"waves of 3.8/s (steady state: 0.95/s) every 15.2 min, half as high after 2.7 h",
			ContradictedByModel},
		"reconnects in the 15 minutes of the loss":            {"1.8 times if all replicas left at once, 2.5", UndecidedByModel},
		"CoV when the scale-out began":                        {"25.2 %", ExplainedByModel},
		"CoV when the scale-out ended":                        {"10.7 %, ± 1.3 %", ExplainedByModel},
		"time to rebalance at a connection age of 15 minutes": {"16.7 min", ExplainedByModel},
		"time to rebalance at a connection age of 30 minutes": {"33.2 min", ExplainedByModel},
		"reconnects per second at connection ages of 30 and": {"1.60 and 3.24, 2.02 times; " +
			"as a sum of gauge increases 0.67 and 0.98, 1.5", MeasurementArtefact},
		"push time, 99th percentile":                     {"0.0099 s", MeasurementArtefact},
		"convergence time, 99th percentile":              {"0.099 s", MeasurementArtefact},
		"pilot_xds_pushes":                               {"every response", ContradictedByModel},
		"pilot_xds_write_timeout and pilot_total_xds_re": {"exist", ContradictedByModel},
	}
	remarks := ReferenceIncident().CompareWithModel()
	if len(remarks) != len(want) {
		t.Errorf("%d remarks, want %d", len(remarks), len(want))
	}
	for _, r := range remarks {
		known := false
		for what, w := range want {
			if strings.HasPrefix(r.ObservedQuantity, what) {
				known = true
				if !strings.Contains(r.ModelResult, w.model) || r.ModelAgreement != w.opinion {
					t.Errorf("%s: %q, %s, want %q, %s", r.ObservedQuantity, r.ModelResult, r.ModelAgreement, w.model, w.opinion)
				}
			}
		}
		if _, ok := FormulaFor(r.Rule); !known || !ok || r.Observed == "" || r.Reason == "" {
			t.Errorf("%+v", r)
		}
	}
}

func TestIncidentHasValidInputs(t *testing.T) {
	i := ReferenceIncident()
	if i.Loss.Validate() != nil || i.ShortAgeScaleOut.Validate() != nil || i.LongAgeScaleOut.Validate() != nil {
		t.Errorf("%+v", i)
	}
	near(t, "peak of the carriers that it implies", i.Loss.PeakCoV(), i.PeakCoV, 1e-9)
}

// This simulates one plausible timeline: ten replicas leave, nine more follow 30 s later, and a
// replacement arrives every 8 s. The incident had a CoV of 146.5 % for about 15 minutes. The
// simulation rebalances before the observed 19.2 minutes, because the incident's last orphans took
// 2.5 minutes to reconnect.
func TestIncidentSimulated(t *testing.T) {
	events := append(ReplicaLeaveEvents(0, AbruptDeparture(), FirstReplicaNumbers(10)...),
		ReplicaLeaveEvents(30*time.Second, AbruptDeparture(), FirstReplicaNumbers(19)[10:]...)...)
	events = append(events, ReplicaReadyEvents(EvenlySpacedTimes(19, 8*time.Second, 19*8*time.Second)...)...)
	b := simulate(t, SimulationPlan{
		Connections: 862, Replicas: 24, Lifetime: waiting(15 * time.Minute), InitialDistribution: AgesInEquilibrium, Events: events,
		RequestLimit: DefaultRequestLimit(1), MaxReconnectDelay: EnvoyMaxReconnectDelay,
		ReadingTimes: ReadingTimesEvery(5*time.Second, 25*time.Minute),
	}, 200)
	peak, until := plateau(b)
	near(t, "peak", peak, 1.465, 0.06)
	near(t, "plateau, minutes", until, 14, 1)
	even, ok := b.SecondsToRebalance.Quantile(0.5)
	near(t, "even, minutes", even/60, 17, 0.7)
	if !ok {
		t.Error("never even")
	}
}
