package render

import (
	"path"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// objectIndex finds objects of all kinds, including those that a manifest.Set leaves out.
type objectIndex struct {
	byUnit, byName map[string][]manifest.Object
	// companions has the objects that are not workloads, by companionKey.
	companions map[[3]string][]manifest.Object
}

func newObjectIndex(all []manifest.Object) *objectIndex {
	x := &objectIndex{map[string][]manifest.Object{}, map[string][]manifest.Object{}, map[[3]string][]manifest.Object{}}
	for _, o := range all {
		if o.RenderingID != "" {
			x.byUnit[o.RenderingID] = append(x.byUnit[o.RenderingID], o)
		}
		x.byName[o.GetName()] = append(x.byName[o.GetName()], o)
		if !isWorkloadKind(o) {
			x.companions[companionKey(o)] = append(x.companions[companionKey(o)], o)
		}
	}
	return x
}

func isWorkloadKind(o manifest.Object) bool {
	return slices.Contains([]string{"Rollout", "Deployment", "StatefulSet"}, o.GetKind())
}

// companionKey is equal for the objects of one namespace in one unit, or in one directory of plain
// manifests.
func companionKey(o manifest.Object) [3]string {
	if o.RenderingID != "" {
		return [3]string{o.GetNamespace(), o.RenderingID}
	}
	return [3]string{o.GetNamespace(), "", path.Dir(o.File)}
}

// maxCompanions is the number of objects beside a workload above which Related returns only those
// that the workload names.
const maxCompanions = 100

// Related returns the objects that may affect how a workload behaves: those beside it, and those
// whose name occurs in its spec. It may return an object twice.
func (s *Result) Related(workload manifest.Object) []manifest.Object {
	x, key := s.index(), companionKey(workload)
	var out []manifest.Object
	if beside := x.companions[key]; len(beside) <= maxCompanions {
		out = slices.Clone(beside)
	}
	referred := tree.StringAt(workload.Object, "spec", "workloadRef", "name")
	names := namesIn(workload.Object["spec"], []string{workload.GetName()})
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		named := slices.DeleteFunc(slices.Clone(x.byName[name]), func(o manifest.Object) bool {
			return isWorkloadKind(o) && (name != referred || o.GetKind() == "Rollout")
		})
		near := map[string]bool{}
		for _, o := range named {
			near[o.GetKind()] = near[o.GetKind()] || companionKey(o) == key
		}
		named = slices.DeleteFunc(named, func(o manifest.Object) bool { return near[o.GetKind()] && companionKey(o) != key })
		out = append(out, named[:min(len(named), maxCompanions)]...)
	}
	return out
}

// namesIn appends the texts in a value that may name an object, also in the form "name.namespace".
func namesIn(value any, to []string) []string {
	for node := range tree.All(value) {
		if s, ok := node.(string); ok {
			name, _, _ := strings.Cut(s, ".")
			to = append(to, s, name)
		}
	}
	return to
}
