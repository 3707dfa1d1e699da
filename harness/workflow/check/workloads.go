package check

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// podOwner is a Deployment, StatefulSet or Rollout as the built-in controllers see it.
type owned struct {
	manifest.Object
	*workload.Manifest
	// pdbPods counts the pods that its PDB selects, including those of other workloads.
	budgeted int
	err      error
}

// number returns a parameter's value, or 0 if it is not an integer.
func (o owned) number(param string) int {
	n, _ := strconv.Atoi(o.Text(param))
	return n
}

// readPodOwners reads the valid Deployments, StatefulSets and Rollouts.
func owners(f *manifest.Fleet) []owned {
	objects := slices.DeleteFunc(slices.Concat(f.Workloads, f.Rollouts, f.Twins), func(o manifest.Object) bool { return o.Flaw != "" })
	all := make([]owned, len(objects))
	each(len(all), func(i int) {
		all[i].Object = objects[i]
		all[i].Manifest, all[i].err = workload.Read(objects[i], f.Template(objects[i]), f.Beside(objects[i]))
	})
	selected := map[manifest.Object][]*owned{}
	for i, o := range all {
		if o.err == nil && o.Values["limit"] != nil {
			selected[o.From("limit")] = append(selected[o.From("limit")], &all[i])
		}
	}
	for _, of := range selected {
		pods, sum := map[string]int{}, 0 // workloads with the same name belong to different environments
		for _, o := range of {
			sum += o.number("replicas") - pods[o.String()]
			pods[o.String()] = o.number("replicas")
		}
		for _, o := range of {
			o.budgeted = sum - pods[o.String()] + o.number("replicas")
		}
	}
	return all
}

// workloads adds the findings of workloadRules.
func (w *writer) workloads(f *manifest.Fleet, to *findings.Report) {
	all := owners(f)
	found := make([][]findings.Finding, len(all))
	each(len(all), func(i int) { found[i] = w.workload(all[i]) })
	for i, o := range all {
		at, kind := rolloutOf(o.Object), ""
		if o.GetKind() != "Rollout" {
			to.Workloads, kind = append(to.Workloads, at), o.GetKind()
		}
		to.AddCaveats(at.Manifest, statefulSetNotes(o)...)
		for _, one := range found[i] {
			one.Kind, one.Rollout, one.Manifest = kind, at.Name, at.Manifest
			one.Decided, one.Accepts = cmp.Or(one.Decided, at.Manifest), cmp.Or(one.Accepts, o.GetAnnotations()[findings.Annotation])
			w.file(to, one)
		}
	}
}

func (w *writer) workload(o owned) []findings.Finding {
	if o.err != nil {
		return []findings.Finding{unchecked("", findings.Place{}, o.err.Error())}
	}
	if o.number("replicas") == 0 {
		return nil
	}
	var out []findings.Finding
	for _, h := range hazards {
		if f, harmed := w.hazard(h, o); harmed {
			out = append(out, f)
		}
	}
	if f, harmed := cutShort(o.Pod); harmed {
		w.decide(&f, o.Object)
		out = append(out, f)
	}
	return out
}

func (w *writer) hazard(h hazard, m owned) (out findings.Finding, harmed bool) {
	s, err := scenarios.Get(h.Scenario)
	sets, is := h.asks(m)
	if err != nil || !is {
		return out, false
	}
	h.Set = slices.Concat(h.Set, sets)
	now := w.ofWorkload(h, s, m, h.Set)
	if now.refused != nil {
		return unchecked("", findings.Place{}, fmt.Sprintf("%s: %v", h.Scenario, now.refused)), true
	}
	if len(now.harms) == 0 {
		return out, false
	}
	out = findings.Finding{Situation: h.ID, When: h.When, Harms: now.harms, Run: []string{"run", drills.ScenarioPrefix + h.Scenario}}
	for _, set := range now.sets {
		out.Run = append(out.Run, "--set", set)
	}
	for _, r := range h.remedies {
		if then := w.ofWorkload(h, s, m, slices.Concat(h.Set, r.set)); then.refused == nil && len(then.harms) == 0 {
			at, _, _ := strings.Cut(m.Fields[r.param], " of ")
			out.Edit = &findings.Edit{Field: m.Fields[r.param], At: at, Now: m.Text(r.param), Do: r.do}
			out.Accepts = m.From(r.param).GetAnnotations()[findings.Annotation]
			w.decide(&out, m.From(r.param))
			break
		}
	}
	return out, true
}

// workloadEvaluation is an evaluation with the non-default parameters that produced it.
type settled struct {
	answer
	sets []string
}

// evaluateWorkload evaluates a scenario for a manifest, with the overrides in sets.
func (a *asker) ofWorkload(h hazard, s scenario.Scenario, m owned, sets []string) settled {
	return once(&a.answers, fmt.Sprint(h.ID, m.Values, sets), func() settled {
		params := s.Defaults()
		_, err := m.Fill(params, func(string) bool { return false })
		for _, set := range sets {
			if err == nil {
				params, err = with(params, set)
			}
		}
		if err != nil {
			return settled{answer: answer{refused: err}}
		}
		p, err := scenario.Ask(s, input(params, a.version))
		return settled{answer{harms: h.harms(p, 0), refused: err}, scenario.Settings(s.Defaults(), params)}
	})
}
