package rolloutcases

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutstates"
)

// A Part is something that a case can do without: a field or a step of its Rollout, an object that nothing
// refers to, or a move.
type Part struct {
	// Field names the part as in "canary.steps.analysis". It is empty for a part of the script.
	Field string
	// remove takes the part out. It leaves nil in a list, so that the other parts keep their positions.
	remove func(*draft)
}

// A draft is a copy of a case from which parts are being removed.
type draft struct {
	objects []manifest
	script  []*rolloutstates.Move
	// joinsPods replaces the moves that make single pods ready with one move.
	joinsPods bool
}

// PartsOf returns the parts of a case.
func PartsOf(p rolloutstates.Params) []Part {
	var out []Part
	for i, o := range p.Objects {
		if o.Kind() == "Rollout" {
			out = append(out, rolloutParts(o, i)...)
		} else if slices.Contains(standaloneKinds, o.Kind()) {
			out = append(out, Part{o.Kind(), func(d *draft) { d.objects[i] = nil }})
		}
	}
	out = append(out, Part{remove: func(d *draft) { d.joinsPods = true }})
	for i := 1; i < len(p.Script); i++ { // the first move creates the objects
		out = append(out, Part{remove: func(d *draft) { d.script[i] = nil }})
	}
	return out
}

// standaloneKinds have an effect although no object refers to them.
var standaloneKinds = []string{"Experiment", "AnalysisRun", "PodDisruptionBudget"}

var (
	canaryPath = []string{"spec", "strategy", "canary"}
	stepsPath  = slices.Concat(canaryPath, []string{"steps"})
	routerPath = slices.Concat(canaryPath, []string{"trafficRouting"})
	// sections are the maps of a Rollout whose members are parts.
	sections = [][]string{{"metadata"}, {"spec"}, canaryPath, routerPath, {"spec", "strategy", "blueGreen"}}
	// notParts are the members that are required, are sections, or go with another part.
	notParts = []string{"name", "selector", "template", "strategy", "steps", "trafficRouting", "activeService",
		"canaryService"}
	// companions maps a member to those that are reset with it.
	companions = map[string][]string{"workloadRef": {"selector", "template"}, "stableService": {"canaryService"}}
)

// rolloutParts returns a part for each step, and for each field in which a Rollout differs from the sample.
func rolloutParts(rollout manifest, index int) (out []Part) {
	sample := rolloutstates.SampleRollout()
	for _, section := range sections {
		members, defaults := tree.MapAt(rollout, section...), tree.MapAt(sample, section...)
		for _, key := range slices.Sorted(maps.Keys(members)) {
			if slices.Contains(notParts, key) || reflect.DeepEqual(members[key], defaults[key]) {
				continue
			}
			out = append(out, Part{fieldName(section, key), func(d *draft) {
				for _, key := range append(companions[key], key) {
					members := tree.MapAt(d.objects[index], section...)
					delete(members, key)
					if defaults[key] != nil {
						members[key] = defaults[key]
					}
				}
			}})
		}
	}
	for i, step := range tree.MapsAt(rollout, stepsPath...) {
		kind := strings.Join(slices.Sorted(maps.Keys(step)), "+")
		out = append(out, Part{fieldName(stepsPath, kind), func(d *draft) {
			tree.ListAt(d.objects[index], stepsPath...)[i] = nil
		}})
	}
	return out
}

func fieldName(section []string, key string) string {
	name := strings.Join(append(slices.Clone(section), key), ".")
	return strings.TrimPrefix(strings.TrimPrefix(name, "spec."), "strategy.")
}

// FieldsOf returns the optional fields that a case sets, at its start or by a patch, and its strategies.
func FieldsOf(p rolloutstates.Params) (out []string) {
	patches := lists.Map(p.Script, func(m rolloutstates.Move) manifest { return m.Patch })
	for _, o := range slices.Concat(p.Objects, patches) {
		if o.Kind() == "Rollout" || o.Kind() == "" {
			out = append(out, lists.Map(rolloutParts(o, 0), func(p Part) string { return p.Field })...)
			out = slices.AppendSeq(out, maps.Keys(tree.MapAt(o, "spec", "strategy")))
		} else if slices.Contains(standaloneKinds, o.Kind()) {
			out = append(out, o.Kind())
		}
		for _, metric := range tree.MapsAt(o, "spec", "metrics") {
			for provider := range tree.MapAt(metric, "provider") {
				out = append(out, "metrics.provider."+provider)
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Without returns a copy of a case without some of its parts, and without the objects that only they needed.
func Without(p rolloutstates.Params, parts []Part) rolloutstates.Params {
	var d draft
	text, _ := json.Marshal(p.Objects) // they were decoded from JSON
	_ = json.Unmarshal(text, &d.objects)
	d.script = lists.Map(p.Script, func(m rolloutstates.Move) *rolloutstates.Move { return &m })
	for _, part := range parts {
		part.remove(&d)
	}
	p.Features, p.Script = nil, d.finishScript()
	p.Objects = referenced(lists.Filter(d.objects, func(o manifest) bool { return o != nil }), p.Script)
	for _, o := range p.Objects {
		dropEmpty(o)
	}
	return p
}

func (d *draft) finishScript() (out rolloutstates.Script) {
	readyAll := phrases("ready all")[0]
	for _, m := range d.script {
		switch {
		case m == nil:
		case !d.joinsPods || m.Keyword != readyAll.Keyword:
			out = append(out, *m)
		case out[len(out)-1].Keyword != readyAll.Keyword:
			out = append(out, readyAll)
		}
	}
	return out
}

// dropEmpty closes the gaps in the steps of a Rollout, and removes the sections that have no member left.
func dropEmpty(o manifest) {
	if steps := tree.ListAt(o, stepsPath...); steps != nil {
		tree.MapAt(o, canaryPath...)["steps"] = slices.DeleteFunc(steps, func(step any) bool { return step == nil })
	}
	if len(tree.ListAt(o, stepsPath...)) == 0 {
		unstructured.RemoveNestedField(o, stepsPath...)
	}
	if len(tree.MapAt(o, routerPath...)) == 0 {
		unstructured.RemoveNestedField(o, routerPath...)
	}
}

// referenced returns the objects that have an effect by themselves, and those whose name such an object or
// a move leads to. It may keep an object of another kind that has the same name.
func referenced(objects []manifest, script rolloutstates.Script) []manifest {
	var names []string
	addNames := func(o manifest) {
		for key, member := range tree.MapAt(o, "spec") {
			if key == "selector" || key == "template" { // they hold labels
				continue
			}
			for value := range tree.All(member) {
				if text, ok := value.(string); ok {
					name, _, _ := strings.Cut(text, ".") // a host can be qualified
					names = append(names, name)
				}
			}
		}
	}
	for _, m := range script {
		_, deleted, _ := strings.Cut(m.Operand, "/")
		names = append(names, deleted, manifest(m.Patch).Name())
		addNames(m.Patch)
	}
	isKept := func(o manifest) bool {
		if o.Kind() == "Deployment" { // it would run its own pods
			return slices.ContainsFunc(objects, hasWorkloadRef)
		}
		return o.Kind() == "Rollout" || slices.Contains(standaloneKinds, o.Kind()) || slices.Contains(names, o.Name())
	}
	var kept []manifest
	for n := -1; n < len(kept); {
		n, kept = len(kept), lists.Filter(objects, isKept)
		for _, o := range kept {
			addNames(o)
		}
	}
	return kept
}

func hasWorkloadRef(o manifest) bool { return tree.MapAt(o, "spec", "workloadRef") != nil }
