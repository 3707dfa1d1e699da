package deployment

import (
	"math/rand/v2"
	"testing"
)

// simulateLagging runs an update from v1, or a rollover during that update, with stale caches and
// no pod failures.
func simulateLagging(seed uint64, rollover string) (spec Spec, least, maximum int) {
	w := &lagging{rand: rand.New(rand.NewPCG(seed, 3))}
	n := w.between(1, 10)
	spec = Spec{Replicas: n, Surge: Percent(25), Unavailable: Percent(25), TemplateVersion: "v2"}
	w.setSpec(spec)
	w.store(ReplicaSet{Name: "v1", CreationTime: 1, Replicas: n, StatusReplicas: n, Available: n,
		DesiredReplicasAnnotation: n, MaxReplicasAnnotation: spec.MaxTotalReplicas()})
	w.cached = 1
	least = n
	for i := range 400 {
		switch {
		case w.between(0, 9) < 6:
			w.grow()
		case len(w.pending) > 0:
			w.writeOne()
		default:
			w.startReconcile()
		}
		if i == 100 && rollover != "" {
			spec.TemplateVersion = rollover
			w.setSpec(spec)
		}
		available, total := 0, 0
		for _, r := range w.sets {
			available, total = available+r.Available, total+r.Replicas
		}
		least, maximum = min(least, available), max(maximum, total)
	}
	return spec, least, maximum
}

// grow is like pod, but never makes a pod unavailable.
func (w *lagging) grow() {
	r := w.sets[w.between(0, len(w.sets)-1)]
	switch {
	case r.StatusReplicas > r.Replicas:
		r.StatusReplicas--
		r.Available = min(r.Available, r.StatusReplicas)
	case r.StatusReplicas < r.Replicas:
		r.StatusReplicas++
	case r.Available < r.StatusReplicas:
		r.Available++
	default:
		return
	}
	w.store(r)
}

// With one old ReplicaSet, maxSurge and maxUnavailable hold for any cache lag. A write needs the
// newest version of its own ReplicaSet, and a stale view of the other only makes it conservative.
func TestOneUpdateKeepsTheFencepostsWhateverTheLag(t *testing.T) {
	for seed := range uint64(3000) {
		if s, least, maximum := simulateLagging(seed, ""); least < s.MinAvailable() || maximum > s.MaxTotalReplicas() {
			t.Fatalf("seed %d: %d and %d, fenceposts %d and %d", seed, least, maximum, s.MinAvailable(), s.MaxTotalReplicas())
		}
	}
}

// With a third version the limits can be exceeded: a reconcile that misses its own last write to v2
// makes v3 too large. Claims about a rollover must allow for that.
func TestARolloverCanExceedTheFencepostsWithLag(t *testing.T) {
	above, below := 0, 0
	for seed := range uint64(6000) {
		s, least, maximum := simulateLagging(seed, []string{"v1", "v3"}[seed%2])
		if maximum > s.MaxTotalReplicas() {
			above++
		}
		if least < s.MinAvailable() {
			below++
		}
	}
	if above == 0 || below == 0 {
		t.Errorf("%d runs exceeded maxSurge and %d exceeded maxUnavailable; want both to occur", above, below)
	}
	t.Logf("of 6000 rollovers with lag, %d exceeded maxSurge and %d exceeded maxUnavailable", above, below)
}

// Without cache lag, the limits hold from any state that satisfies them.
func TestEveryRolloverStaysBetweenTheFencepostsWithoutLag(t *testing.T) {
	for replicas := range 7 {
		for _, f := range [][2]IntOrPercent{{Percent(25), Percent(25)}, {Int(1), Int(1)}, {Int(2), Int(0)}, {Int(0), Int(2)}} {
			s := Spec{Replicas: replicas, Surge: f[0], Unavailable: f[1], TemplateVersion: "v3"}
			for first := range replicas + 1 {
				for second := range s.MaxTotalReplicas() - first + 1 {
					exploreRollover(t, s, first, second)
				}
			}
		}
	}
}

func exploreRollover(t *testing.T, s Spec, first, second int) {
	t.Helper()
	for available := range second + 1 {
		if first+available < s.MinAvailable() {
			continue
		}
		e := ExploreAllRollouts(s, PodFailureLimits{},
			ReplicaSet{Name: "v1", CreationTime: 1, Replicas: first, StatusReplicas: first, Available: first},
			ReplicaSet{Name: "v2", CreationTime: 2, Replicas: second, StatusReplicas: second, Available: available})
		if !e.AllStatesExplored || e.MinAvailable < s.MinAvailable() || e.MaxTotalReplicas > s.MaxTotalReplicas() ||
			len(e.FinalStates) != 1 {
			t.Fatalf("%d of v1, %d of %d of v2: %+v", first, available, second, e)
		}
	}
}
