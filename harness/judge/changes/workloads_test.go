package changes

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/states"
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

func TestHarmFromANewFieldCountsOnlyInAWorkload(t *testing.T) {
	t.Parallel()
	const harm = "Rollout app|spec.strategy.canary.replicaProgressThreshold.value|unset|50; guards|overload|unset|2 x"
	fields := []string{"canary.replicaProgressThreshold"}
	for number, want := range map[int]Effect{1: LessSafe, 2: Changed} {
		entries, _ := Group(casesOf(1, fields, []string{harm}), Options{Component: "argo-rollouts",
			OldRelease: "v1.8.3", NewRelease: "v1.9.2", Workloads: []Workload{{Case: number, Fields: fields}}})
		if len(entries) != 1 || entries[0].Effect != want {
			t.Errorf("with the workload in case %d: got %s, want %s", number, summarize(entries), want)
		}
	}
}

func TestProblemsOfBothVersionsAreListedOnce(t *testing.T) {
	t.Parallel()
	const nilMap = "controller|panic|unset|assignment to entry in nil map"
	alb := []string{"canary.trafficRouting.alb", "canary.trafficRouting.managedRoutes"}
	var cases []Case
	for i, problem := range []string{nilMap, nilMap, nilMap, "controller|panic|unset|index out of range"} {
		cases = append(cases, Case{Number: i + 1})
		cases[i].Problems = []states.Difference{differenceOf(3, 1, problem)}
	}
	cases[0].Fields = alb
	o := Options{Component: "argo-rollouts", OldRelease: "v1.10.1", NewRelease: "v1.10.1"}
	got := summarize(GroupProblems(cases, o))
	want := []string{"unknown in both versions expected [2 3]", "unknown in both versions expected [4]",
		"alb-without-annotations in both versions expected [1]"}
	if got != strings.Join(want, ", ") {
		t.Errorf("got %s, want %q", got, want)
	}
}
