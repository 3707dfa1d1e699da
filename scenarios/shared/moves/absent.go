package moves

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// AbsentParams holds the parameter that keeps a run from generating referenced objects.
type AbsentParams struct {
	Absent []string `json:"absent,omitempty" asked:"yes" doc:"missing objects that the workload refers to and that must not be generated, such as [ServiceAccount/web]"`
}

var (
	reasonAbsentByParam = judge.DecidesNothing("not generated, because the parameter absent lists it")
	reasonAbsentByFix   = judge.DecidesNothing(
		"not generated, because a later manifest repairs the reference (if it exists on your cluster, add it to the manifests)")
)

func kindAndName(o *unstructured.Unstructured) string { return o.GetKind() + "/" + o.GetName() }

// LeaveAbsent removes generated objects from the initial manifest, which may be nil, and from those that
// the script applies. These are the objects in p, and any whose absence the script evidently tests.
func (s Script) LeaveAbsent(p AbsentParams, initial *userobjects.Set, applied Manifests) error {
	sets := append(slices.Collect(maps.Values(applied)), initial)
	var missing []string
	for _, set := range sets {
		missing = append(missing, lists.Map(set.Missing(), kindAndName)...)
	}
	slices.Sort(missing)
	reasons := map[string]judge.Reason{}
	for _, o := range initial.Missing() {
		if s.repairsServiceAccount(o, applied) {
			reasons[kindAndName(o)] = reasonAbsentByFix
		}
	}
	for _, name := range p.Absent {
		if err := s.checkAbsent(name, slices.Compact(slices.Clone(missing)), initial); err != nil {
			return err
		}
		reasons[name] = reasonAbsentByParam
	}
	for _, set := range sets {
		for _, o := range set.Missing() {
			if reason, ok := reasons[kindAndName(o)]; ok {
				set.LeaveAbsent(o, reason)
			}
		}
	}
	return nil
}

// repairsServiceAccount reports whether o is a ServiceAccount that the workload is created without, and
// that a later manifest adds or no longer needs. Generating it would repair the fault under test.
func (s Script) repairsServiceAccount(o *unstructured.Unstructured, applied Manifests) bool {
	return o.GetKind() == "ServiceAccount" && s.CreatesWorkload() && slices.ContainsFunc(s, func(m Move) bool {
		return m.ReadsManifest() && !slices.Contains(lists.Map(applied[m.Operand].Missing(), kindAndName), kindAndName(o))
	})
}

// isConfig reports whether a name is that of a ConfigMap or Secret. Without one, pods exist and are stuck.
func isConfig(name string) bool {
	return strings.HasPrefix(name, "ConfigMap/") || strings.HasPrefix(name, "Secret/")
}

func (s Script) checkAbsent(name string, missing []string, initial *userobjects.Set) error {
	const param = "absent"
	switch {
	case len(missing) == 0:
		return scenario.NewFieldError(param, "%q: the run generates no object, so none can be left absent; "+
			"pass a manifest that refers to an object that it does not contain", name)
	case !slices.Contains(missing, name):
		return scenario.NewFieldError(param, "%q is not an object that the run generates%s; expected one of %s", name,
			suggest.DidYouMean(name, missing), strings.Join(missing, ", "))
	case !s.CreatesWorkload() && !isConfig(name) && slices.Contains(lists.Map(initial.Missing(), kindAndName), name):
		return scenario.NewFieldError(param, "the set-up cannot deploy v1 without %s; start the script with %q", name, Create)
	}
	return nil
}
