package statefulset

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/model/intorpercent"
)

// lagging simulates a controller with stale caches. Pods change at random, even between two calls
// of one reconcile.
type lagging struct {
	t        *rapid.T
	rules    ReleaseRules
	set      Set
	now      snapshot
	sets     []Set
	moments  []snapshot
	lastView view // the view of the last reconcile
	history  []Event
}

func newLagging(t *rapid.T, rules ReleaseRules, spec Spec) *lagging {
	l := &lagging{t: t, rules: rules, now: snapshot{map[int]Pod{}, map[int]int{}}}
	l.moments = []snapshot{l.now.clone()}
	l.setTo(Set{Spec: spec, Template: OldRevision})
	return l
}

func (l *lagging) setTo(set Set) {
	l.set = set
	l.sets = append(l.sets, set)
	l.history = append(l.history, Event{Kind: StatefulSetChanged, Set: &set})
}

// apply applies an event and reports whether the API server accepted it.
func (l *lagging) apply(e Event) bool {
	if l.now.apply(e) != nil {
		return false
	}
	l.history = append(l.history, e)
	l.moments = append(l.moments, l.now.clone())
	return true
}

// reconcile runs one reconcile on a randomly stale view.
func (l *lagging) reconcile() {
	l.lastView.set = rapid.IntRange(l.lastView.set, len(l.sets)-1).Draw(l.t, "set seen")
	l.lastView.moment = rapid.IntRange(l.lastView.moment, len(l.moments)-1).Draw(l.t, "moment seen")
	pass := l.rules.Reconcile(View{l.sets[l.lastView.set], l.moments[l.lastView.moment].pods})
	actions := pass.Actions
	for len(actions) > 0 {
		batch := actions[0].Batch
		n := slices.IndexFunc(actions, func(a PodAction) bool { return a.Batch != batch })
		if n < 0 {
			n = len(actions)
		}
		if !l.calls(rapid.Permutation(actions[:n]).Draw(l.t, "batch")) {
			return // a failed call ends the reconcile
		}
		actions = actions[n:]
	}
	set := l.set
	if l.sets[l.lastView.set] == set { // else the status update conflicts
		set.Current, set.CurrentReplicas = pass.CurrentRevision, pass.CurrentReplicas
		if set != l.set {
			l.setTo(set)
		}
	}
}

func (l *lagging) calls(batch []PodAction) bool {
	ok := true
	for _, a := range batch {
		if rapid.IntRange(0, 3).Draw(l.t, "between calls") == 0 {
			l.environment()
		}
		if a.Verb == Create {
			ok = l.apply(Event{Kind: PodAdded, Ordinal: a.Ordinal, Revision: a.Revision}) && ok
		} else if pod := l.now.pods[a.Ordinal]; !pod.Terminating {
			kind := rapid.SampledFrom([]EventKind{PodTerminating, PodGone}).Draw(l.t, "how deleted")
			l.apply(Event{Kind: kind, Ordinal: a.Ordinal}) // NotFound is fine
		}
	}
	return ok
}

// environment applies one random change that the controller did not cause.
func (l *lagging) environment() {
	switch rapid.SampledFrom([]string{"ready", "ready", "ready", "gone", "gone", "unready", "failed", "hand",
		"template", "partition", "replicas"}).Draw(l.t, "move") {
	case "ready":
		l.pod(PodReady, "", func(p Pod) bool { return !p.Ready && !p.Failed })
	case "unready":
		l.pod(PodUnready, "", func(p Pod) bool { return p.Ready })
	case "failed":
		l.pod(PodFailed, "", func(p Pod) bool { return !p.Failed })
	case "gone":
		l.pod(PodGone, "", func(p Pod) bool { return p.Terminating })
	case "hand":
		l.pod(PodTerminating, "hand", func(p Pod) bool { return !p.Terminating })
	case "template":
		set := l.set
		set.Template = rapid.SampledFrom([]string{"v1", "v2", "v3"}).Draw(l.t, "template")
		l.setTo(set)
	case "partition":
		set := l.set
		set.Spec.Partition = rapid.IntRange(0, 5).Draw(l.t, "partition")
		l.setTo(set)
	case "replicas":
		set := l.set
		set.Spec.Replicas = rapid.IntRange(0, 6).Draw(l.t, "replicas")
		l.setTo(set)
	}
}

func (l *lagging) pod(kind EventKind, by string, match func(Pod) bool) {
	var fit []int
	for _, o := range slices.Sorted(maps.Keys(l.now.pods)) {
		if match(l.now.pods[o]) {
			fit = append(fit, o)
		}
	}
	if len(fit) > 0 {
		l.apply(Event{Kind: kind, Ordinal: rapid.SampledFrom(fit).Draw(l.t, "ordinal"), By: by})
	}
}

func genSpec(t *rapid.T) Spec {
	return Spec{
		Replicas:       rapid.IntRange(0, 6).Draw(t, "replicas"),
		Start:          rapid.IntRange(0, 3).Draw(t, "start"),
		Policy:         rapid.SampledFrom([]PodManagementPolicy{OrderedReady, Parallel}).Draw(t, "policy"),
		OnDelete:       rapid.IntRange(0, 7).Draw(t, "on delete") == 0,
		Bare:           rapid.IntRange(0, 5).Draw(t, "bare") == 0,
		Partition:      rapid.IntRange(0, 7).Draw(t, "partition"),
		MaxUnavailable: intorpercent.IntOrPercent{Value: rapid.IntRange(0, 4).Draw(t, "max unavailable")},
	}
}

func genRules(t *rapid.T) ReleaseRules {
	return RulesForGroup(rapid.SampledFrom(Groups()).Draw(t, "group"))
}

// The checker accepts every history of a controller with stale caches.
func TestCheckerAcceptsEveryLaggingController(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rules := genRules(t)
		l := newLagging(t, rules, genSpec(t))
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			if rapid.Bool().Draw(t, "pass") {
				l.reconcile()
			} else {
				l.environment()
			}
		}
		if err := CheckHistory(rules, l.history); err != nil {
			t.Fatalf("%v\n%s", err, text(l.history))
		}
	})
}

func text(history []Event) string {
	var b strings.Builder
	for _, e := range history {
		b.WriteString(e.String() + "\n")
	}
	return b.String()
}
