package check

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/findings"
	"reckon.dev/reckon/harness/fleet"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios"
	"reckon.dev/reckon/scenarios/workload"
)

// A hazard is a situation of Kubernetes' own workloads. A scenario answers here too, and says
// whether a remedy heals.
type hazard struct {
	Situation
	// needs is a parameter that the manifests must say, or there is nothing to ask about.
	needs    string
	remedies []remedy
}

// A remedy is an edit of the field that a parameter comes from.
type remedy struct {
	param, do string
	set       []string
}

var hazards = []hazard{
	{
		Situation{ID: "restart", When: "its only pod is restarted or updated", Scenario: "single-replica-restart", Guards: []string{workload.Gap}}, "strategy",
		[]remedy{{"maxUnavailable", "make it 0, with a maxSurge of 1", []string{"maxUnavailable=0", "maxSurge=1"}}},
	},
	{
		Situation{
			ID: "drain", When: "a node with its pods is drained", Scenario: "eviction", Set: []string{"evictions=1"},
			Ends: []End{{Claim: "answers", Value: "201", Else: "no pod is ever evicted"}},
		}, "limit",
		[]remedy{
			{"replicas", "make it 2", []string{"replicas=2"}},
			{"limit", "put maxUnavailable: 1 in its place", []string{"budget=maxUnavailable", "limit=1"}},
			{"budgets", "let one budget select them", []string{"budgets=1"}},
		},
	},
	{
		Situation{ID: "apply", When: "it is applied while its autoscaler is at the most", Scenario: "autoscaled-apply"}, "maxReplicas",
		[]remedy{{"replicas", "delete it, at a quiet hour: the apply that does sets it to 1, once", []string{"field=absent"}}},
	},
}

// workloads adds the findings about Deployments and StatefulSets.
func (w *writer) workloads(f *fleet.Fleet, to *findings.Report) {
	found := make([][]findings.Finding, len(f.Workloads))
	each(len(found), func(i int) { found[i] = w.workload(f.Workloads[i], f.Beside(f.Workloads[i])) })
	for i, o := range f.Workloads {
		to.Workloads = append(to.Workloads, rolloutOf(o))
		for _, one := range found[i] {
			one.Kind, one.Rollout, one.Manifest, one.Accepts = o.GetKind(), nameOf(o), rolloutOf(o).Manifest, o.GetAnnotations()[findings.Annotation]
			one.Decided = cmp.Or(one.Decided, one.Manifest)
			w.file(to, one)
		}
	}
}

func (w *writer) workload(o fleet.Object, beside []fleet.Object) []findings.Finding {
	m, err := workload.Read(o, beside)
	if err != nil {
		return []findings.Finding{unchecked("", findings.Place{}, err.Error())}
	}
	var out []findings.Finding
	for _, h := range hazards {
		if f, harmed := w.hazard(h, m); harmed {
			out = append(out, f)
		}
	}
	if f, harmed := cutShort(m.Pod); harmed {
		w.decide(&f, o)
		out = append(out, f)
	}
	return out
}

func (w *writer) hazard(h hazard, m *workload.Manifest) (out findings.Finding, harmed bool) {
	s, err := scenarios.Get(h.Scenario)
	if _, said := m.Values[h.needs]; err != nil || !said {
		return out, false
	}
	params, now := w.ofWorkload(h, s, m, h.Set)
	if len(now.harms) == 0 {
		return out, false
	}
	out = findings.Finding{Situation: h.ID, When: h.When, Harms: now.harms, Run: []string{"run", drills.ScenarioPrefix + h.Scenario}}
	for _, set := range scenario.Settings(s.Defaults(), params) {
		out.Run = append(out.Run, "--set", set)
	}
	for _, r := range h.remedies {
		if _, then := w.ofWorkload(h, s, m, slices.Concat(h.Set, r.set)); then.refused == nil && len(then.harms) == 0 {
			at, _, _ := strings.Cut(m.Fields[r.param], " of ")
			out.Edit = &findings.Edit{Field: m.Fields[r.param], At: at, Now: m.Text(r.param), Do: r.do}
			w.decide(&out, m.From(r.param))
			break
		}
	}
	return out, true
}

// ofWorkload asks a scenario about a manifest, with some parameters set otherwise.
func (a *asker) ofWorkload(h hazard, s scenario.Scenario, m *workload.Manifest, sets []string) (any, answer) {
	params := s.Defaults()
	_, err := m.Fill(params, func(string) bool { return false })
	for _, set := range sets {
		if err == nil {
			params, err = with(params, set)
		}
	}
	if err != nil {
		return nil, answer{refused: err}
	}
	return params, once(&a.answers, fmt.Sprint(h.ID, scenario.Settings(s.Defaults(), params)), func() answer {
		p, err := scenario.Ask(s, input(params, a.version))
		return answer{harms: h.harms(p, 0), refused: err}
	})
}

const stopping = "stop"

// sleeps finds seconds in a command.
var sleeps = regexp.MustCompile(`\bsleep +(\d+)s?\b`)

// cutShort is the one finding that no scenario plays: the grace period begins before the preStop
// hook, and once it is over the kubelet leaves a program 2 s (minimumGracePeriodInSeconds).
func cutShort(pod corev1.PodSpec) (findings.Finding, bool) {
	grace := ptr.Deref(pod.TerminationGracePeriodSeconds, corev1.DefaultTerminationGracePeriodSeconds)
	for i, c := range pod.Containers {
		seconds := sleepOf(ptr.Deref(ptr.Deref(c.Lifecycle, corev1.Lifecycle{}).PreStop, corev1.LifecycleHandler{}))
		if seconds == 0 || seconds < grace {
			continue
		}
		field := fmt.Sprintf("spec.template.spec.containers[%d].lifecycle.preStop", i)
		return findings.Finding{
			Situation: stopping, When: "a pod is stopped",
			Harms: []findings.Harm{{End: fmt.Sprintf("the hook takes all %d s of grace, and the program is killed 2 s after SIGTERM", grace)}},
			Edit:  &findings.Edit{Field: field, At: field, Now: fmt.Sprintf("a sleep of %d s", seconds), Do: "make terminationGracePeriodSeconds that, and what the program takes to end"},
		}, true
	}
	return findings.Finding{}, false
}

func sleepOf(hook corev1.LifecycleHandler) (seconds int64) {
	if hook.Sleep != nil {
		return hook.Sleep.Seconds
	}
	if m := sleeps.FindStringSubmatch(strings.Join(ptr.Deref(hook.Exec, corev1.ExecAction{}).Command, " ")); m != nil {
		seconds, _ = strconv.ParseInt(m[1], 10, 64)
	}
	return seconds
}
