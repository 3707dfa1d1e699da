package deployment

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// lagging simulates a controller with stale caches. Its writes succeed or conflict one by one while
// pods change. stored holds what a recorder sees: all ReplicaSet and spec versions in order.
type lagging struct {
	rand   *rand.Rand
	specs  []Spec
	events []ReplicaSetEvent
	sets   []ReplicaSet // now
	stored []any        // Spec, Event, restart
	cached int          // number of events in the controller's cache
	seenS  int

	pending []ScaleWrite // remaining writes of the current reconcile
	view    View
	read    map[string]int // per ReplicaSet, the event that the next write is based on
}

type restart struct{}

// between draws uniformly; rapid's own ranges favour small values.
func (w *lagging) between(a, b int) int { return a + w.rand.IntN(b-a+1) }

func (w *lagging) setSpec(s Spec) {
	w.specs = append(w.specs, s)
	w.stored = append(w.stored, s)
}

func (w *lagging) store(r ReplicaSet) {
	e := ReplicaSetEvent{ReplicaSet: r}
	w.events = append(w.events, e)
	w.stored = append(w.stored, e)
	w.sets = apply(w.sets, e)
}

// last returns the index of a ReplicaSet's newest event among the first n, or -1.
func (w *lagging) last(name string, n int) int {
	for i := n - 1; i >= 0; i-- {
		if w.events[i].Name == name {
			return i
		}
	}
	return -1
}

// startReconcile reads the caches, which may have advanced.
func (w *lagging) startReconcile() {
	w.cached = w.between(w.cached, len(w.events))
	w.seenS = w.between(w.seenS, len(w.specs)-1)
	var sets []ReplicaSet
	for _, e := range w.events[:w.cached] {
		sets = apply(sets, e)
	}
	w.view = NewView(w.specs[w.seenS], sets...)
	w.read = map[string]int{}
	for _, r := range sets {
		w.read[r.Name] = w.last(r.Name, w.cached)
	}
	w.pending = Reconcile(w.view)
}

// writeOne sends the next write. A conflict ends the reconcile.
func (w *lagging) writeOne() {
	s := w.pending[0]
	w.pending = w.pending[1:]
	name := w.view.name(s.ReplicaSetIndex)
	newest := w.last(name, len(w.events))
	base, ok := w.read[name]
	if !ok {
		base = -1
	}
	if newest != base {
		w.pending = nil
		return
	}
	r := ReplicaSet{Name: name, CreationTime: int64(len(w.sets) + 1)}
	if newest >= 0 {
		r = w.events[newest].ReplicaSet
	}
	r.Replicas, r.DesiredReplicasAnnotation, r.MaxReplicasAnnotation = s.ToReplicas, w.view.Spec.Replicas, w.view.Spec.MaxTotalReplicas()
	w.store(r)
	w.read[name] = len(w.events) - 1
}

// pod changes the status of one ReplicaSet.
func (w *lagging) pod() {
	if len(w.sets) == 0 {
		return
	}
	r := w.sets[w.between(0, len(w.sets)-1)]
	before := r
	switch {
	case r.StatusReplicas > r.Replicas:
		r.StatusReplicas--
		r.Available = min(r.Available, r.StatusReplicas)
	case r.StatusReplicas < r.Replicas:
		r.StatusReplicas++
	case r.Available < r.StatusReplicas:
		r.Available++
	case r.Available > 0 && w.between(0, 9) == 0:
		r.Available--
	}
	if r != before {
		w.store(r)
	}
}

func (w *lagging) step() {
	switch n := w.between(0, 99); {
	case n < 55:
		w.pod()
	case n < 95 && len(w.pending) > 0:
		w.writeOne()
	case n < 95:
		w.startReconcile()
	case n < 96:
		s := w.specs[len(w.specs)-1]
		s.Replicas = w.between(0, 12)
		w.setSpec(s)
	case n < 98:
		s := w.specs[len(w.specs)-1]
		s.TemplateVersion = []string{"v1", "v2", "v3"}[w.between(0, 2)]
		s.Paused = w.between(0, 4) == 0
		w.setSpec(s)
	default:
		w.pending = nil
		w.stored = append(w.stored, restart{})
	}
}

func drawHistory(t *rapid.T) []any {
	s := genSpec(t, 12)
	s.UsesRecreateStrategy = rapid.IntRange(0, 4).Draw(t, "recreate") == 0
	w := &lagging{rand: rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))}
	w.setSpec(s)
	for range rapid.IntRange(10, 400).Draw(t, "steps") {
		w.step()
	}
	return w.stored
}

// judge feeds a history and returns the first error.
func judge(stored []any) error {
	c := NewChecker(stored[0].(Spec))
	for _, item := range stored[1:] {
		var err error
		switch x := item.(type) {
		case Spec:
			err = c.ObserveSpecChange(x)
		case ReplicaSetEvent:
			err = c.Observe(x)
		case restart:
			c.observeControllerRestart()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func TestCheckerAcceptsWhatALaggingControllerWrites(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		if err := judge(drawHistory(t)); err != nil {
			t.Fatal(err)
		}
	})
}

// The checker finds a size beyond all bounds at any position in the history.
func TestCheckerRejectsASizeAboveAllBounds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		stored := drawHistory(t)
		var writes []int
		sizes := map[string]int{}
		for i, item := range stored {
			if e, ok := item.(ReplicaSetEvent); ok {
				if old, ok := sizes[e.Name]; !ok || old != e.Replicas {
					writes = append(writes, i)
				}
				sizes[e.Name] = e.Replicas
			}
		}
		if len(writes) == 0 {
			t.Skip("nothing was written")
		}
		at := rapid.SampledFrom(writes).Draw(t, "mutated")
		stored = slices.Clone(stored)
		e := stored[at].(ReplicaSetEvent)
		e.Replicas += 40
		stored[at] = e
		var illegal *IllegalWriteError
		if err := judge(stored); !errors.As(err, &illegal) || illegal.ToReplicas != e.Replicas && illegal.FromReplicas != e.Replicas {
			t.Fatalf("error %v", err)
		}
	})
}

// up sets up a fully available v1 and applies an update to v2.
func updating(replicas int) (*Checker, func(name string, replicas, pods, available int) error) {
	s := Spec{Replicas: replicas, Surge: Percent(25), Unavailable: Percent(25), TemplateVersion: "v1"}
	c := NewChecker(s, ReplicaSet{Name: "v1", CreationTime: 1, Replicas: replicas, StatusReplicas: replicas, Available: replicas,
		DesiredReplicasAnnotation: replicas, MaxReplicasAnnotation: s.MaxTotalReplicas()})
	s.TemplateVersion = "v2"
	if err := c.ObserveSpecChange(s); err != nil {
		panic(err)
	}
	return c, func(name string, n, pods, available int) error {
		created := int64(1)
		if name == "v2" {
			created = 2
		}
		return c.Observe(ReplicaSetEvent{ReplicaSet: ReplicaSet{Name: name, CreationTime: created, Replicas: n, StatusReplicas: pods,
			Available: available, DesiredReplicasAnnotation: replicas, MaxReplicasAnnotation: s.MaxTotalReplicas()}})
	}
}

func TestCheckerNamesTheIllegalWrite(t *testing.T) {
	for _, tt := range []struct {
		name   string
		events [][4]int // version, replicas, pods, available; the last one is illegal
		want   string
	}{
		{"created too large", [][4]int{{2, 4, 0, 0}},
			"v2 created with 4: with 10 desired, 3 surge, 2 unavailable, old v1 10 (10 available), no v2 yet the " +
				"model allows v2 → 3, v1 → 8"},
		{"old one first", [][4]int{{1, 8, 10, 10}}, "v1 10 → 8: "},
		{"one too many", [][4]int{{2, 3, 0, 0}, {1, 7, 10, 10}}, "v1 10 → 7: "},
		{"beyond maxSurge", [][4]int{{2, 3, 0, 0}, {1, 8, 10, 10}, {2, 6, 0, 0}},
			"v2 3 → 6: with 10 desired, 3 surge, 2 unavailable, old v1 8 (10 available), new v2 3 (0 available) the model allows v2 → 5"},
		{"before the new pod", [][4]int{{2, 3, 0, 0}, {1, 8, 10, 10}, {1, 8, 8, 8}, {2, 5, 0, 0}, {2, 5, 5, 0}, {1, 7, 8, 8}},
			"v1 8 → 7: "},
		{"for two pods where there is one", [][4]int{{2, 3, 0, 0}, {1, 8, 10, 10}, {1, 8, 8, 8}, {2, 5, 0, 0}, {2, 5, 5, 1}, {1, 6, 8, 8}},
			"v1 8 → 6: with 10 desired, 3 surge, 2 unavailable, old v1 8 (8 available), new v2 5 (1 available) the model allows v1 → 7"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, observe := updating(10)
			for i, e := range tt.events {
				err := observe([]string{"", "v1", "v2"}[e[0]], e[1], e[2], e[3])
				if i < len(tt.events)-1 {
					if err != nil {
						t.Fatalf("event %d: %v", i, err)
					}
					continue
				}
				if err == nil || !strings.HasPrefix(err.Error(), tt.want) || strings.Contains(err.Error(), "\n") {
					t.Errorf("error %v, want %s", err, tt.want)
				}
			}
		})
	}
}

// The controller may act on stale data about other ReplicaSets, but not about the one it writes.
func TestCheckerAllowsStaleViewExceptOfWrittenReplicaSet(t *testing.T) {
	_, observe := updating(10)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(observe("v2", 3, 0, 0))
	must(observe("v1", 8, 10, 10))
	must(observe("v1", 8, 8, 8))
	must(observe("v2", 5, 0, 0))
	must(observe("v2", 5, 5, 1))
	must(observe("v2", 5, 5, 2))
	must(observe("v1", 7, 8, 8)) // based on the version of v2 with one available pod
	if err := observe("v1", 5, 8, 8); err == nil {
		t.Error("two more pods removed after one became available")
	}
}

// One reconcile can write a ReplicaSet twice: to remove an unavailable pod, then an available one.
func TestCheckerAcceptsTwoWritesInOneReconcile(t *testing.T) {
	c := NewChecker(Spec{Replicas: 10, Unavailable: Int(2), TemplateVersion: "v2"},
		ReplicaSet{Name: "v1", CreationTime: 1, Replicas: 10, StatusReplicas: 10, Available: 9,
			DesiredReplicasAnnotation: 10, MaxReplicasAnnotation: 10},
		ReplicaSet{Name: "v2", CreationTime: 2, DesiredReplicasAnnotation: 10, MaxReplicasAnnotation: 10})
	for _, n := range []int{9, 8} {
		if err := c.Observe(ReplicaSetEvent{ReplicaSet: ReplicaSet{Name: "v1", CreationTime: 1, Replicas: n, StatusReplicas: 10,
			Available: 9, DesiredReplicasAnnotation: 10, MaxReplicasAnnotation: 10}}); err != nil {
			t.Fatal(err)
		}
	}
}

// A reconcile of an old Deployment version is legal until a write proves that the controller saw a
// newer one.
func TestCheckerForgetsVersionsOfTheDeploymentThatAreProvenOld(t *testing.T) {
	c, observe := updating(10)
	next := c.specs[len(c.specs)-1]
	next.Replicas = 20
	if err := c.ObserveSpecChange(next); err != nil {
		t.Fatal(err)
	}
	if err := observe("v2", 3, 0, 0); err != nil { // for 10 replicas
		t.Fatal(err)
	}
	scaled := ReplicaSetEvent{ReplicaSet: ReplicaSet{Name: "v1", CreationTime: 1, Replicas: 19, StatusReplicas: 10,
		Available: 10, DesiredReplicasAnnotation: 20, MaxReplicasAnnotation: 25}}
	if err := c.Observe(scaled); err != nil { // for 20 replicas: 25 pods split 10 to 3
		t.Fatal(err)
	}
	scaled.Replicas = 8
	if err := c.Observe(scaled); err == nil {
		t.Error("a write for 10 after one for 20")
	}
}

func TestCheckerHoldsRecreateUntilOldPodsAreGone(t *testing.T) {
	for _, gone := range []bool{false, true} {
		c := NewChecker(Spec{Replicas: 3, UsesRecreateStrategy: true, TemplateVersion: "v2"},
			ReplicaSet{Name: "v1", CreationTime: 1, Replicas: 3, StatusReplicas: 3, Available: 3,
				DesiredReplicasAnnotation: 3, MaxReplicasAnnotation: 3})
		c.ObservePods("v1", 3)
		v1 := ReplicaSetEvent{ReplicaSet: ReplicaSet{Name: "v1", CreationTime: 1, StatusReplicas: 3, Available: 3,
			DesiredReplicasAnnotation: 3, MaxReplicasAnnotation: 3}}
		if err := c.Observe(v1); err != nil {
			t.Fatal(err)
		}
		v1.StatusReplicas, v1.Available = 0, 0
		if err := c.Observe(v1); err != nil {
			t.Fatal(err)
		}
		if gone {
			c.ObservePods("v1", 0)
		}
		err := c.Observe(ReplicaSetEvent{ReplicaSet: ReplicaSet{Name: "v2", CreationTime: 2, Replicas: 3,
			DesiredReplicasAnnotation: 3, MaxReplicasAnnotation: 3}})
		if (err == nil) != gone {
			t.Errorf("old pods gone %t: %v", gone, err)
		}
	}
}

func TestCheckerKeepsABoundedHistory(t *testing.T) {
	c, observe := updating(10)
	for i := range 5 * keepEvents {
		if err := observe("v1", 10, 10, 9+i%2); err != nil {
			t.Fatal(err)
		}
	}
	if len(c.log) > keepEvents {
		t.Errorf("%d events kept", len(c.log))
	}
	if err := observe("v2", 3, 0, 0); err != nil {
		t.Error(err)
	}
	var illegal *IllegalWriteError
	if err := observe("v2", 9, 0, 0); !errors.As(err, &illegal) || !illegal.HistoryTruncated {
		t.Errorf("error %v, want one that says that history was dropped", err)
	}
	for i := range 2 * keepSpecs {
		s := c.specs[len(c.specs)-1]
		s.Replicas = 5 + i%2
		if err := c.ObserveSpecChange(s); err != nil {
			t.Fatal(err)
		}
	}
	if len(c.specs) > keepSpecs {
		t.Errorf("%d versions of the spec kept", len(c.specs))
	}
	if err := c.ObserveSpecChange(Spec{Replicas: -1}); err == nil {
		t.Error("a negative size is accepted")
	}
}

// observeControllerRestart records that another controller process took over. Its first list may be older than the
// previous process's cache.
func (c *Checker) observeControllerRestart() { c.low, c.specLow, c.cut = 0, 0, c.cut || c.dropped }
