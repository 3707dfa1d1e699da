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
		idle := memmodel.Load{Endpoints: x.Endpoints, Visible: x.Visible}
		out = append(out, memmodel.Measurement{
			Load: x, Idle: peak.at(idle), LiveIdle: live.at(idle), LiveRamp: live.at(x), LiveBurst: live.at(x),
			Ramp: peak.at(x), Push: peak.at(x), Burst: peak.at(x),
		})
	}
	return out
}

func TestEachQuantityHasItsOwnFit(t *testing.T) {
	t.Parallel()
	all := measurements(typical)
	for i := range all {
		all[i].Ramp = law{116e6, 2000, 88e3, 83}.at(all[i].Load)
	}
	for q, want := range map[memmodel.Quantity]float64{memmodel.Live: 20, memmodel.Ramp: 83, memmodel.Push: 400, memmodel.Burst: 400} {
		l, err := memmodel.FitQuantity(q, all)
		if err != nil {
			t.Fatal(err)
		}
		if got := l.Coefficients[memmodel.PerPair]; math.Abs(got/want-1) > 1e-6 {
			t.Errorf("%s: %g B a pair, want %g", q, got, want)
		}
	}
	if _, err := memmodel.FitQuantity("latency", all); !errors.Is(err, memmodel.ErrUnknownQuantity) {
		t.Errorf("error %v", err)
	}
	if _, err := memmodel.FitQuantity(memmodel.Burst, nil); !errors.Is(err, memmodel.ErrTooFewMeasurements) {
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
		if m.Run == "" || m.LiveIdle <= 0 || m.LiveRamp <= 0 || m.LiveBurst <= 0 || m.Idle <= m.LiveIdle ||
			m.Ramp < m.Idle || m.Push < m.Ramp || m.Burst <= m.LiveBurst {
			t.Errorf("%+v", m)
		}
	}
}
