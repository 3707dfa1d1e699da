package memmodel_test

import (
	"errors"
	"math"
	"testing"

	"reckon.dev/reckon/harness/model/istiod/memmodel"
)

// measurements returns synthetic measurements for the grid.
func measurements(peak law) []memmodel.Measurement {
	live := law{14e6, 900, 24e3, 20}
	var out []memmodel.Measurement
	for _, x := range grid() {
		if x.Connections == 0 {
			continue
		}
		idle := memmodel.Load{Endpoints: x.Endpoints, EndpointsPerProxy: x.EndpointsPerProxy}
		out = append(out, memmodel.Measurement{
			Load: x, IdlePeakRSS: peak.at(idle), IdleLiveHeap: live.at(idle), RampLiveHeap: live.at(x), BurstLiveHeap: live.at(x),
			RampPeakRSS: peak.at(x), PushPeakRSS: peak.at(x), BurstPeakRSS: peak.at(x),
		})
	}
	return out
}

func TestEachQuantityHasItsOwnFit(t *testing.T) {
	t.Parallel()
	all := measurements(typical)
	for i := range all {
		all[i].RampPeakRSS = law{116e6, 2000, 88e3, 83}.at(all[i].Load)
	}
	for q, want := range map[memmodel.MemoryMetric]float64{memmodel.LiveHeap: 20, memmodel.PeakRSSAfterRamp: 83,
		memmodel.PeakRSSAfterPush: 400, memmodel.PeakRSSAfterBurst: 400} {
		l, err := memmodel.FitMemoryMetric(q, all)
		if err != nil {
			t.Fatal(err)
		}
		if got := l.Coefficients[memmodel.TermPerConnEndpointPair]; math.Abs(got/want-1) > 1e-6 {
			t.Errorf("%s: %g B a pair, want %g", q, got, want)
		}
	}
	if _, err := memmodel.FitMemoryMetric("latency", all); !errors.Is(err, memmodel.ErrUnknownQuantity) {
		t.Errorf("error %v", err)
	}
	if _, err := memmodel.FitMemoryMetric(memmodel.PeakRSSAfterBurst, nil); !errors.Is(err, memmodel.ErrTooFewMeasurements) {
		t.Errorf("error %v", err)
	}
}

// The committed measurements must be non-zero, and no peak may be below the value that it bounds.
func TestCommittedMeasurementsAreSound(t *testing.T) {
	t.Parallel()
	all, err := memmodel.Measurements()
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range all {
		if m.RecordingDir == "" || m.IdleLiveHeap <= 0 || m.RampLiveHeap <= 0 || m.BurstLiveHeap <= 0 || m.IdlePeakRSS <= m.IdleLiveHeap ||
			m.RampPeakRSS < m.IdlePeakRSS || m.PushPeakRSS < m.RampPeakRSS || m.BurstPeakRSS <= m.BurstLiveHeap {
			t.Errorf("%+v", m)
		}
	}
}
