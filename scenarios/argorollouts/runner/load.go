package runner

import (
	"iter"

	"reckon.dev/reckon/harness/model/rollouts"
)

// A load is what share of the traffic each version gets, in percent, and how many of its
// pods are available.
type load struct {
	replicas, weight float64
	share, available []float64
}

// give leads a part of the traffic to a version, or, as a selector without a hash does, to all
// available pods alike. Without one it is lost.
func (l *load) give(version, percent int) {
	total := l.total()
	for i, n := range l.available {
		switch {
		case version < 0 && total > 0:
			l.share[i] += float64(percent) * n / total
		case i == max(version, 0):
			l.share[i] += float64(percent)
		}
	}
}

func (l *load) total() (pods float64) {
	for _, n := range l.available {
		pods += n
	}
	return pods
}

func (l *load) ofCanary() float64 { return l.weight / 100 * l.replicas / max(l.available[0], 1) }

func (l *load) unavailable() float64 { return max(0, l.replicas-l.total()) / max(l.replicas, 1) * 100 }

func (l *load) overload() float64 {
	worst := 0.0
	for i, share := range l.share {
		worst = max(worst, share/100*l.replicas/max(l.available[i], 1))
	}
	return worst
}

func (l *load) missing() float64 {
	serving := 0.0
	for i, share := range l.share {
		if share > 0 {
			serving += l.available[i]
		}
	}
	return max(0, l.replicas-serving)
}

func (l *load) nobody() float64 {
	lost := 0.0
	for i, share := range l.share {
		if l.available[i] == 0 && l.replicas > 0 {
			lost += share
		}
	}
	return lost
}

// route gives each version its share of the traffic. Versions are where they stand in the
// load, -1 for none.
func (l *load) route(spec *rollouts.Spec, active, canary, stable, weight int) {
	l.weight = float64(weight)
	switch {
	case spec.BlueGreen != nil:
		l.give(active, 100)
	case spec.Routing == rollouts.RoutingNone:
		l.give(-1, 100)
	default:
		l.give(stable, 100-weight)
		l.give(canary, weight)
	}
}

// A Meter reads the guards off states of the model.
type Meter struct {
	Spec rollouts.Spec
	load load
}

// Shares are those of the traffic that each ReplicaSet gets of what was read last, percent.
func (m *Meter) Shares() []float64 { return m.load.share }

// Values are those of the guards.
type Values struct{ Overload, Missing, Nobody float64 }

// All are the values by the guards' ids.
func (v Values) All() iter.Seq2[string, float64] {
	return func(yield func(string, float64) bool) {
		_ = yield(Overload, v.Overload) && yield(Missing, v.Missing) && yield(Nobody, v.Nobody)
	}
}

// Read is what traffic meets in a state, with the replicas that it needs, and as many
// available pods of each ReplicaSet as somebody counts.
func (m *Meter) Read(w *rollouts.World, replicas int, available func(*rollouts.ReplicaSet) int) Values {
	l := &m.load
	l.replicas, l.share, l.available = float64(replicas), l.share[:0], l.available[:0]
	at := func(version string) int {
		for i := range w.Sets {
			if w.Sets[i].Version == version {
				return i
			}
		}
		return -1
	}
	for i := range w.Sets {
		l.share, l.available = append(l.share, 0), append(l.available, float64(available(&w.Sets[i])))
	}
	canary, stable := w.CanaryService.Selector, w.StableService.Selector
	if m.Spec.Routing == rollouts.RoutingSubsets {
		canary, stable = w.Subsets.Canary, w.Subsets.Stable
	}
	l.route(&m.Spec, at(w.ActiveService.Selector), at(canary), at(stable), w.Weight)
	return Values{l.overload(), l.missing(), l.nobody()}
}
