package casegen

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// A Part is something that a case can do without: a field or a step of its workload, an object that nothing
// refers to, or a move.
type Part struct {
	// Field names the part as in "canary.steps.analysis". It is empty for a part of the script.
	Field string
	// isCore is set for a move that most changes need.
	isCore bool
	// remove takes the part out. It leaves an empty item in a list, so that the other parts keep their positions.
	remove func(*draft)
}

// A draft is a copy of a case from which parts are being removed.
type draft struct {
	objects []manifest
	script  []*statescript.Move
	// joinsPods replaces the moves that make single pods ready with one move.
	joinsPods bool
}

// PartsOf returns the parts of a case.
func PartsOf(p statescript.Params) []Part {
	var out []Part
	for i, o := range p.Objects {
		if o.ID() == p.Workload().ID() {
			out = append(out, workloadParts(o, o.Kind(), i)...)
		} else if isStandalone(o) {
			out = append(out, Part{Field: o.Kind(), remove: func(d *draft) { d.objects[i] = nil }})
		}
	}
	out = append(out, Part{remove: func(d *draft) { d.joinsPods = true }})
	core := coreMoves(p.Script)
	for i := 1; i < len(p.Script); i++ { // the first move creates the objects
		out = append(out, Part{isCore: slices.Contains(core, i), remove: func(d *draft) { d.script[i] = nil }})
	}
	return out
}

// coreMoves returns the positions of the move that completes the first deployment, the first update, and the
// last move.
func coreMoves(script statescript.Script) []int {
	update := slices.IndexFunc(script, func(m statescript.Move) bool { return m.Keyword == moves.Update })
	return []int{1, update, len(script) - 1}
}

// Guesses returns the positions of parts that a change often does without, the largest group first.
func Guesses(parts []Part) [][]int {
	var fields, script []int
	for i, part := range parts {
		if part.Field != "" {
			fields = append(fields, i)
		} else if !part.isCore {
			script = append(script, i)
		}
	}
	return [][]int{slices.Concat(fields, script), fields, script}
}

// isStandalone reports whether an object has an effect although no other refers to it.
func isStandalone(o manifest) bool {
	return slices.Contains([]string{"Experiment", "AnalysisRun", "PodDisruptionBudget", "Pod", "ReplicaSet"}, o.Kind())
}

var (
	canaryPath    = []string{"spec", "strategy", "canary"}
	blueGreenPath = []string{"spec", "strategy", "blueGreen"}
	stepsPath     = slices.Concat(canaryPath, []string{"steps"})
	routerPath    = slices.Concat(canaryPath, []string{"trafficRouting"})
	// sections lists the maps of each kind whose members are parts, apart from the metadata and the spec.
	sections = map[string][][]string{
		statescript.KindRollout:     {canaryPath, routerPath, blueGreenPath},
		statescript.KindDeployment:  {{"spec", "strategy"}, {"spec", "strategy", "rollingUpdate"}},
		statescript.KindStatefulSet: {{"spec", "updateStrategy"}, {"spec", "updateStrategy", "rollingUpdate"}},
	}
	// notParts are the members that are required, are sections, or go with another part.
	notParts = []string{"name", "selector", "template", "strategy", "steps", "trafficRouting", "activeService",
		"canaryService", "updateStrategy", "rollingUpdate"}
	// companions maps a member to those that are reset with it.
	companions = map[string][]string{"workloadRef": {"selector", "template"}, "stableService": {"canaryService"}}
)

// workloadParts returns a part for each step, and for each field in which a workload differs from the sample.
func workloadParts(workload manifest, kind string, index int) (out []Part) {
	sample := statescript.SampleWorkload(kind)
	for _, section := range slices.Concat([][]string{{"metadata"}, {"spec"}}, sections[kind]) {
		members, defaults := tree.MapAt(workload, section...), tree.MapAt(sample, section...)
		for _, key := range slices.Sorted(maps.Keys(members)) {
			if slices.Contains(notParts, key) || reflect.DeepEqual(members[key], defaults[key]) {
				continue
			}
			out = append(out, Part{Field: fieldName(kind, section, key), remove: func(d *draft) {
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
	for i, step := range tree.MapsAt(workload, stepsPath...) {
		for _, key := range slices.Sorted(maps.Keys(step)) { // a user's step can have several
			out = append(out, Part{Field: fieldName(kind, stepsPath, key), remove: func(d *draft) {
				delete(tree.MapsAt(d.objects[index], stepsPath...)[i], key)
			}})
		}
	}
	if tree.MapAt(workload, blueGreenPath...) != nil {
		out = append(out, Part{Field: "blueGreen", remove: func(d *draft) {
			tree.MapAt(d.objects[index], "spec")["strategy"] = tree.MapAt(sample, "spec", "strategy")
		}})
	}
	return out
}

func fieldName(kind string, section []string, key string) string {
	name := strings.TrimPrefix(strings.Join(append(slices.Clone(section), key), "."), "spec.")
	if kind == statescript.KindRollout {
		return strings.TrimPrefix(name, "strategy.")
	}
	return name
}

// FieldsOf returns the optional fields that a case sets, at its start or by a patch, and its kind of workload.
func FieldsOf(p statescript.Params) []string {
	kind := p.Workload().Kind()
	out := []string{kind}
	patches := lists.Map(p.Script, func(m statescript.Move) manifest { return m.Patch })
	for _, o := range slices.Concat(p.Objects, patches) {
		if o.Kind() == kind || o.Kind() == "" {
			out = append(out, lists.Map(workloadParts(o, kind, 0), func(p Part) string { return p.Field })...)
		} else if isStandalone(o) {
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
func Without(p statescript.Params, parts []Part) statescript.Params {
	d := draft{objects: deepCopy(p.Objects)}
	d.script = lists.Map(p.Script, func(m statescript.Move) *statescript.Move { return &m })
	for _, part := range parts {
		part.remove(&d)
	}
	p.Features, p.Notes, p.Script = nil, nil, d.finishScript()
	p.Objects = lists.Filter(d.objects, func(o manifest) bool { return o != nil })
	p.Objects = referenced(p)
	p.Script = slices.DeleteFunc(p.Script, func(m statescript.Move) bool { return !p.HasObjectOf(m) })
	for _, o := range p.Objects {
		dropEmpty(o)
	}
	return p
}

func (d *draft) finishScript() (out statescript.Script) {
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

// dropEmpty removes the steps and sections of a Rollout that have no member left.
func dropEmpty(o manifest) {
	if steps := tree.ListAt(o, stepsPath...); steps != nil {
		tree.MapAt(o, canaryPath...)["steps"] = slices.DeleteFunc(steps, func(step any) bool {
			members, _ := step.(map[string]any)
			return len(members) == 0
		})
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
func referenced(p statescript.Params) []manifest {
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
	for _, m := range p.Script {
		_, deleted, _ := strings.Cut(m.Operand, "/")
		names = append(names, deleted, manifest(m.Patch).Name())
		addNames(m.Patch)
	}
	isKept := func(o manifest) bool {
		if o.Kind() == statescript.KindDeployment && p.HasRollout() { // it would run its own pods
			return hasWorkloadRef(p.Workload())
		}
		return o.ID() == p.Workload().ID() || isStandalone(o) || o.Kind() == "ServiceAccount" ||
			slices.Contains(names, o.Name())
	}
	var kept []manifest
	for n := -1; n < len(kept); {
		n, kept = len(kept), lists.Filter(p.Objects, isKept)
		for _, o := range kept {
			addNames(o)
		}
	}
	return kept
}

func hasWorkloadRef(o manifest) bool { return tree.MapAt(o, "spec", "workloadRef") != nil }

func deepCopy[T statescript.Params | []manifest](value T) (out T) {
	text, _ := json.Marshal(value) // it was decoded from JSON
	_ = json.Unmarshal(text, &out)
	return out
}
