package changes

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
)

// differenceOf parses changes of the form "object|field|old|new", which "; " separates. A leading "~" marks a
// difference that follows a divergence.
func differenceOf(move, runs int, text string) states.Difference {
	text, follows := strings.CutPrefix(text, "~")
	d := states.Difference{Move: move, MoveName: fmt.Sprint(move, ": abort"), Runs: runs, FollowsDivergence: follows}
	for change := range strings.SplitSeq(text, "; ") {
		parts := strings.Split(change, "|")
		d.Changes = append(d.Changes, states.Change{Object: parts[0], Field: parts[1], Old: parts[2], New: parts[3]})
	}
	return d
}

// casesOf returns a case for each list of differences.
func casesOf(runs int, fields []string, all ...[]string) (out []Case) {
	for i, differences := range all {
		c := Case{Number: i + 1, Fields: fields}
		c.Difference = new(differenceOf(1, runs, differences[0]))
		for j, text := range differences[1:] {
			c.Later = append(c.Later, differenceOf(j+2, runs, text))
		}
		out = append(out, c)
	}
	return out
}

func summarize(entries []Entry) string {
	return strings.Join(lists.Map(entries, func(e Entry) string {
		name, state := "unknown", "expected"
		if e.Known != nil {
			name = e.ID
		}
		if e.Fails() {
			state = "fails"
		} else if e.IsUndecided() {
			state = "undecided"
		}
		return fmt.Sprint(name, " ", e.Effect, " ", state, " ", e.Cases)
	}), ", ")
}

func TestGroup(t *testing.T) {
	t.Parallel()
	const (
		fewerPods = "ReplicaSet v1|spec.replicas|6|2; Pod of app-v1|count|6|2"
		morePods  = "ReplicaSet v1|spec.replicas|2|6; Pod of app-v1|count|2|6"
		weight    = "VirtualService app|spec.http[primary].route[canary].weight|10|20"
		status    = "Rollout app|status.canary.weights.canary.weight|10|20"
		message   = "Rollout app|status.message|a|b"
		label     = "Pod of app-v2|metadata.labels.role|new|unset"
		loops     = "controller|outcome of the move|unset|the controller keeps reconciling"
		lists     = "API requests|List pods|300|1"
		rewrites  = "API requests|Update virtualservices|17|105"
	)
	upgrade := Options{Component: "argo-rollouts", OldRelease: "v1.9.2", NewRelease: "v1.10.1"}
	downgrade := Options{Component: "argo-rollouts", OldRelease: "v1.10.1", NewRelease: "v1.9.2"}
	fork := Options{Component: "argo-rollouts", OldRelease: "v1.10.1", NewRelease: "v1.10.1"}
	minPods := []string{"canary.minPodsPerReplicaSet"}
	mirror := []string{"canary.trafficRouting.istio", "canary.steps.setMirrorRoute"}
	type of = []string
	for _, c := range []struct {
		name    string
		options Options
		cases   []Case
		want    string
	}{
		{"one run decides nothing", fork, casesOf(1, nil, of{weight}), "unknown changed undecided [1]"},
		{"five runs do", fork, casesOf(5, nil, of{weight}), "unknown changed fails [1]"},
		{"so do two runs of four cases", fork, casesOf(2, nil, of{weight}, of{weight}, of{weight}, of{weight}),
			"unknown changed fails [1 2 3 4]"},
		{"but not of three", fork, casesOf(2, nil, of{weight}, of{weight}, of{weight}),
			"unknown changed undecided [1 2 3]"},
		{"a shared change joins cases", fork, casesOf(5, nil, of{weight + "; " + status}, of{status}),
			"unknown changed fails [1 2]"},
		{"a shared message does not", fork, casesOf(5, nil, of{message}, of{weight + "; " + message}),
			"unknown changed fails [1], unknown changed fails [2]"},
		{"the direction separates them", fork, casesOf(5, nil, of{fewerPods}, of{morePods}),
			"unknown changed fails [1], unknown changed fails [2]"},
		{"what follows a divergence is left out", fork, casesOf(5, nil, of{fewerPods, "~" + weight}),
			"unknown changed fails [1]"},
		{"unless it is a loop", fork, casesOf(5, nil, of{fewerPods, "~" + loops}),
			"unknown less safe fails [1], unknown changed fails [1]"},
		{"or a race caused the divergence", fork, casesOf(1, nil, of{label, "~" + weight}),
			"unknown changed undecided [1], unknown changed undecided [1]"},
		{"a worse guard", fork, casesOf(5, nil, of{weight + "; guards|overload|1.6 x|2 x"}),
			"unknown less safe fails [1]"},
		{"a better guard is still a change", fork, casesOf(5, nil, of{weight + "; guards|overload|2 x|unset"}),
			"unknown safer fails [1]"},
		{"a known change needs no rerun", upgrade, casesOf(1, minPods, of{fewerPods}),
			"min-pods-capped safer expected [1]"},
		{"it needs its fields", upgrade, casesOf(5, nil, of{fewerPods}), "unknown changed fails [1]"},
		{"and its releases", fork, casesOf(5, minPods, of{fewerPods}), "unknown changed fails [1]"},
		{"it hides no other change of its move", upgrade, casesOf(5, nil, of{lists + "; " + rewrites}),
			"unknown less safe fails [1], fewer-pod-lists safer expected [1]"},
		{"harm fails although it is known", upgrade, casesOf(5, mirror, of{rewrites}),
			"istio-route-rewrites-less-safe less safe fails [1]"},
		{"a downgrade undoes a change", downgrade, casesOf(1, minPods, of{morePods}),
			"min-pods-capped changed expected [1]"},
	} {
		if got, _ := Group(c.cases, c.options); summarize(got) != c.want {
			t.Errorf("%s: got %q, want %q", c.name, summarize(got), c.want)
		}
	}
}

func TestAnAcceptedChangePassesUntilItDoesHarm(t *testing.T) {
	t.Parallel()
	const change = "ReplicaSet v2|spec.replicas|2|1"
	first, _ := Group(casesOf(5, nil, []string{change}), Options{})
	accept := Options{Accept: map[string]string{"--accept": first[0].ID + ": reviewed\nother: old"}}
	got, notes := Group(casesOf(1, nil, []string{"ReplicaSet v3|spec.replicas|5|unset"}), accept)
	if got[0].Accepted != "reviewed" || !got[0].IsExpected() || len(notes) != 1 {
		t.Errorf("got %+v and the notes %q", got, notes)
	}
	if got, _ := Group(casesOf(5, nil, []string{change + "; guards|overload|unset|2 x"}), accept); !got[0].Fails() {
		t.Errorf("got %+v, want a failure", got)
	}
}

func TestDescribe(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"ReplicaSet v2|spec.replicas|2|1; ReplicaSet v2|status.replicas|2|1; guards|overload|unset|2 x": "" +
			"the safety measure overload is 2 x instead of within its limit; " +
			"ReplicaSet v2 has spec.replicas 1 instead of 2",
		"AnalysisRun a||present|absent; controller|event RolloutAborted|present|unset": "" +
			"AnalysisRun a is missing; the controller no longer emits the event RolloutAborted",
		"Rollout app|status.message|a b c d e|a b c d f": `Rollout app has status.message "... c d f" instead of ` +
			`"... c d e"`,
	} {
		if got := Describe(differenceOf(3, 1, text)); got != "After move 3: abort, "+want+"." {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
