package routing_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// podOn records a pod of v1. metadata holds further fields, and condition is "TYPE STATUS".
func (r *tape) podOn(name, node, metadata, condition string) {
	kind, status, _ := strings.Cut(condition, " ")
	r.put("pods", name, "metadata: {labels: {app: web, %s: v1}, %s}, spec: {nodeName: '%s'}, status: {conditions: [{type: %s, status: '%s'}]}",
		recording.VersionLabel, metadata, node, kind, status)
}

func (r *tape) inject(event recording.InjectionEvent, text, node string) {
	r.add(recording.Record{Injection: &recording.Injection{ID: 1, Event: event, Text: text, Node: node}})
}

func TestLostNode(t *testing.T) {
	t.Parallel()
	evict := func(r *tape) { r.podOn("p0", "x", "deletionTimestamp: now", "Ready False") }
	replace := func(r *tape) {
		evict(r)
		r.at += 5 * time.Second
		r.podOn("q", "y", "", "Ready True")
	}
	block := func(r *tape) {
		evict(r)
		r.podOn("q", "", "", "PodScheduled False")
	}
	regain := func(r *tape) {
		r.inject(recording.InjectionNodeOn, "", "x")
		r.podOn("q", "x", "", "Ready True")
	}
	for _, c := range []struct {
		name string
		// nodes holds the node of each of the 4 pods. Node x is lost.
		nodes  string
		then   []func(*tape)
		limits map[string]float64
		// broken lists the exceeded guards, and recovered is the time in seconds, or -1.
		broken    string
		recovered int
		advice    string
	}{
		{name: "a replaced pod", nodes: "xyyy", then: []func(*tape){replace}, recovered: 15},
		{name: "the user's limit", nodes: "xyyy", then: []func(*tape){replace}, limits: map[string]float64{"missing-pods": 0},
			broken: "missing-pods", recovered: 15},
		{name: "a shortfall after the recovery", nodes: "xyyy", broken: "missing-pods", recovered: 15,
			then: []func(*tape){replace, func(r *tape) { r.podOn("p3", "y", "", "Ready False") }}},
		{name: "no eviction", nodes: "xyyy", broken: "unreplaced-pods", recovered: -1, advice: "did not evict"},
		{name: "a pending replacement", nodes: "xyyy", then: []func(*tape){block}, broken: "unreplaced-pods", recovered: -1,
			advice: "nodeTaintsPolicy"},
		{name: "a replacement that needs the node", nodes: "xyyy", then: []func(*tape){block, regain}, broken: "unreplaced-pods",
			recovered: 10, advice: "nodeTaintsPolicy"},
		{name: "a node that returns at once", nodes: "xyyy", then: []func(*tape){evict, regain}, recovered: 10},
		{name: "half of the pods", nodes: "xxyy", broken: "overload unreplaced-pods", recovered: -1, advice: "up to 2x"},
		{name: "all pods", nodes: "xxxx", broken: "overload to-nobody unreplaced-pods", recovered: -1, advice: "All ready pods of v1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, lost := &tape{t: t}, strings.Count(c.nodes, "x")
			r.rollout("", "")
			for i, node := range c.nodes {
				r.podOn(fmt.Sprint("p", i), string(node), "", "Ready True")
			}
			r.begin()
			r.inject(recording.InjectionArmed, "lose node x", "")
			r.inject(recording.InjectionNodeOff, "", "x")
			r.at += 10 * time.Second
			for i := range lost {
				r.podOn(fmt.Sprint("p", i), "x", "", "Ready False")
			}
			for _, change := range c.then {
				change(r)
			}
			v := r.judgeWith(routing.Options{Limits: c.limits}, func(p *judge.Prediction, o routing.Options) { routing.AddNodeLoss(p, o) })
			var broken []string
			for _, g := range v.Guards {
				if g.Status != judge.StatusHeld {
					broken = append(broken, g.ID)
				}
			}
			if got := strings.Join(broken, " "); got != c.broken || len(v.Guards) != 4 {
				t.Errorf("exceeded %q of %d guards, want %q of 4", got, len(v.Guards), c.broken)
			}
			l := v.NodeLosses[0]
			got := fmt.Sprint(l.Versions, l.DeadTrafficPercent, int(*l.NoticedSec), int(ptr.Deref(l.RecoveredSec, -1)))
			if want := fmt.Sprint([]judge.LostPods{{Version: "v1", Ready: 4, Lost: lost}}, 25*lost, 10, c.recovered); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
			if advice := strings.Join(l.Advice, " "); !strings.Contains(advice, c.advice) || c.advice == "" && advice != "" {
				t.Errorf("got the advice %q, want %q", advice, c.advice)
			}
		})
	}
}
