package changes

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/recording"
)

func TestWhichWorkloadsAChangeAffects(t *testing.T) {
	t.Parallel()
	const (
		route    = "Ingress app|metadata.annotations.weight|10|20"
		pods     = "ReplicaSet v2|spec.replicas|2|1"
		nginx    = "canary.trafficRouting.nginx"
		analysis = "canary.analysis"
	)
	workloads := []Workload{
		{Name: "istio", Case: 8, Fields: []string{"canary.trafficRouting.istio", "canary.steps.analysis"}},
		{Name: "plain", Case: 9},
	}
	for _, c := range []struct {
		name, change string
		// needs is the result of shrinking. second is the number of another case that shows the change without them.
		needs     []string
		second    int
		hasUnread bool
		want      string
	}{
		{name: "not shrunk", change: route, want: "[] [istio plain] fails"},
		{name: "another router's object", change: route, needs: []string{nginx}, want: "[] [] passes"},
		{name: "harm is never unused", change: route + "; breaks overload 2", needs: []string{nginx},
			want: "[] [] fails"},
		{name: "with unread sources", change: route, needs: []string{nginx}, hasUnread: true, want: "[] [] fails"},
		{name: "any router", change: pods, needs: []string{nginx}, want: "[] [istio] fails"},
		{name: "any analysis", change: pods, needs: []string{analysis}, want: "[] [istio] fails"},
		{name: "two features", change: pods, needs: []string{analysis, "rollbackWindow"}, want: "[] [] passes"},
		{name: "a field with a default", change: pods, needs: []string{"canary.maxSurge"},
			want: "[] [istio plain] fails"},
		{name: "a case without the field", change: route, needs: []string{nginx}, second: 2,
			want: "[] [istio plain] fails"},
		{name: "a workload's own case", change: route, needs: []string{nginx}, second: 9,
			want: "[plain] [istio] fails"},
	} {
		o := Options{Workloads: workloads, HasAllWorkloads: !c.hasUnread}
		cases := casesOf(states.ConfirmingRuns, c.needs, []string{c.change})
		if c.second > 0 {
			cases = append(cases, Case{Number: c.second, Comparison: cases[0].Comparison})
		}
		entries, _ := Group(cases, o)
		e := &entries[0]
		e.SetExample(e.Example, c.needs, o)
		got := fmt.Sprint(e.Workloads, " ", e.MayAffect, map[bool]string{true: " fails", false: " passes"}[e.Fails()])
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestProblemsOfBothVersionsAreListedOnce(t *testing.T) {
	t.Parallel()
	const nilMap = "assignment to entry in nil map"
	alb := []string{"canary.trafficRouting.alb", "canary.trafficRouting.managedRoutes"}
	var cases []Case
	for i, problem := range []string{nilMap, nilMap, nilMap, "index out of range"} {
		cases = append(cases, Case{Number: i + 1})
		cases[i].Problems = []states.Difference{differenceOf(3, 1, "breaks controller-panic 1")}
		cases[i].Problems[0].Harm[0].Detail = problem
	}
	cases[0].Fields = alb
	o := Options{Component: "argo-rollouts", OldRelease: "v1.10.1", NewRelease: "v1.10.1"}
	got := summarize(GroupProblems(cases, o))
	want := []string{"unknown in both versions controller-panic passes [2 3]",
		"unknown in both versions controller-panic passes [4]",
		"alb-without-annotations in both versions controller-panic passes [1]"}
	if got != strings.Join(want, ", ") {
		t.Errorf("got %s, want %q", got, want)
	}
}

func TestAChangeThatNoRunCanShowIsNamed(t *testing.T) {
	t.Parallel()
	o := between("v1.9.2", "v1.10.1")
	o.Workloads = []Workload{{Name: "plain"}, {Name: "edge", Fields: of{"canary.trafficRouting.traefik"}}}
	_, notes := Group(nil, o)
	if len(notes) != 1 || !strings.Contains(notes[0], "traefik-api-group, which may affect edge.") {
		t.Errorf("got %q", notes)
	}
}

func TestKnownHarmFailsOnlyWithItsSettings(t *testing.T) {
	t.Parallel()
	istio := of{"canary.trafficRouting.istio"}
	o := between("v1.8.3", "v1.9.2")
	o.Workloads, o.HasAllWorkloads = []Workload{{Name: "own", Fields: istio, Case: 2}}, true
	for _, c := range []struct {
		name  string
		first []states.Condition
		fails bool
	}{
		{"routing by Services", []states.Condition{states.Promoted}, false},
		{"routing by subsets", []states.Condition{states.Promoted, "subsets"}, true},
		{"no run", nil, true},
	} {
		cases := casesOf(1, istio, of{"controller|outcome of the move|unset|" + recording.ControllerFails +
			"; when subsets; when pods unavailable; breaks overload 2"}, nil)
		cases[1].FirstConditions = c.first
		if entries, _ := Group(cases, o); len(entries) != 1 || entries[0].Fails() != c.fails {
			t.Errorf("%s: got %s", c.name, summarize(entries))
		}
	}
}
