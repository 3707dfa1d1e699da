package manifest

import (
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// ObjectsDeployedWith returns the objects that affect how a workload of any kind rolls out or receives
// traffic: those that it refers to, the Services that select its pods, the routes to these Services,
// its autoscaler, its PodDisruptionBudgets, what its pods need, and the policies that admit them. They are
// copies, in the order in which to create them.
// ConfigMaps and Secrets have their values, which must not be printed or recorded.
func (f *Set) ObjectsDeployedWith(w Object) []Object {
	var out []Object
	add := func(o Object) {
		o.Unstructured = o.DeepCopy()
		normalize(&o, w.GetNamespace())
		if !slices.ContainsFunc(out, func(other Object) bool { return other.String() == o.String() }) {
			out = append(out, o)
		}
	}
	resolve := func(refs []Reference) {
		for _, ref := range refs {
			of := f.byName[ref.String()]
			if len(of) == 0 {
				of = f.templatesInOpenNamespace(ref)
			}
			if i := nearestObject(len(of), func(i int) Object { return of[i] }, w); i >= 0 && ref.Kind != "PriorityClass" {
				add(of[i])
			}
		}
	}
	resolve(slices.Concat(RolloutReferences(w), AdmissionReferences(f.TemplateSource(w))))
	for _, o := range slices.Concat(f.neededObjects(w), f.policiesOf(w)) {
		add(o)
	}
	for _, ref := range RoutesOf(w, routelayout.KindTraefikService, routelayout.KindHTTPRoute) {
		if o := f.Find(w, ref); o != nil {
			add(*o)
		}
	}
	addRoutes := func(routes []Object) {
		for _, route := range routes {
			if f.sameEnvironment(route, w) {
				add(route)
			}
		}
	}
	podLabels := f.possiblePodLabels(w)
	candidates := sets.New[int]()
	for _, of := range podLabels {
		for _, key := range pdbKeys(w, of) {
			candidates.Insert(f.services[key]...)
		}
	}
	for _, i := range sets.List(candidates) {
		if o := f.Dependencies[i]; f.sameEnvironment(o, w) && mayMatch(o, podLabels) {
			resolve([]Reference{{Kind: "Service", Namespace: o.GetNamespace(), Name: o.GetName()}})
		}
	}
	for i := 0; i < len(out); i++ { // out grows, because templates can include other templates
		switch o := out[i]; o.GetKind() {
		case "AnalysisTemplate", "ClusterAnalysisTemplate":
			r := &referenceCollector{namespace: w.GetNamespace()}
			r.templates(tree.MapAt(o.Object, "spec"))
			resolve(r.out)
		case "Service":
			addRoutes(f.routesTo(o))
		case routelayout.KindTraefikService:
			addRoutes(f.routesToTraefikService(o))
		}
	}
	for _, o := range f.AutoscalerAndPDBsOf(w) {
		if o.GetKind() != "PodDisruptionBudget" || PDBSelects(o.Object, podLabels[0]) {
			add(o)
		}
	}
	slices.SortStableFunc(out, func(a, b Object) int {
		return slices.Index(creationOrder, a.GetKind()) - slices.Index(creationOrder, b.GetKind())
	})
	return out
}

// neededObjects returns the objects of PodNeeds that the files contain and that can be parsed.
func (f *Set) neededObjects(w Object) (out []Object) {
	for _, need := range f.PodNeeds(w) {
		if n, ok := f.Neighbor(w, need.Reference); ok && need.Key == "" {
			if whole, err := n.Whole(); err == nil {
				out = append(out, whole)
			}
		}
	}
	return out
}

// templatesInOpenNamespace returns the AnalysisTemplates that a reference means although only one side
// specifies a namespace, because the other gets its own when it is applied. They must all be in one namespace.
func (f *Set) templatesInOpenNamespace(ref Reference) []Object {
	if ref.Kind != "AnalysisTemplate" {
		return nil
	}
	isOpen := func(namespace string) bool { return namespace == "" || namespace == metav1.NamespaceDefault }
	all := lists.Filter(f.Named(ref.Kind, ref.Name), func(o Object) bool {
		return isOpen(ref.Namespace) || isOpen(o.GetNamespace()) && o.RenderingID == ""
	})
	if slices.ContainsFunc(all, func(o Object) bool { return o.GetNamespace() != all[0].GetNamespace() }) {
		return nil
	}
	return all
}

// routesTo returns the routes that send traffic to a Service, and the DestinationRules for it.
func (f *Set) routesTo(service Object) []Object {
	key := [2]string{service.GetNamespace(), service.GetName()}
	return slices.Concat(f.entryPoints.routes[key], f.destinationRules[key])
}

// indexDependencies indexes each Service by the least common label that mayMatch compares, and each
// DestinationRule by its host.
func (f *Set) indexDependencies() {
	f.services, f.destinationRules = map[[3]string][]int{}, map[[2]string][]Object{}
	for i, o := range f.Dependencies {
		switch o.GetKind() {
		case "Service":
			keys := lists.Filter(pdbKeys(o, tree.MapAt(o.Object, "spec", "selector"))[1:],
				func(key [3]string) bool { return key[1] != v1alpha1.DefaultRolloutUniqueLabelKey })
			if len(keys) > 0 {
				key := slices.MinFunc(keys, func(a, b [3]string) int { return len(f.services[a]) - len(f.services[b]) })
				f.services[key] = append(f.services[key], i)
			}
		case "DestinationRule":
			key := [2]string{o.GetNamespace(), ServiceNameOfHost(tree.StringAt(o.Object, "spec", "host"))}
			f.destinationRules[key] = append(f.destinationRules[key], o)
		}
	}
}

// possiblePodLabels returns the labels of a workload's pod template, followed by those that a Rollout
// adds to the pods of each role.
func (f *Set) possiblePodLabels(w Object) []map[string]any {
	strategy := tree.MapAt(w.Object, "spec", "strategy")
	return []map[string]any{
		tree.MapAt(f.PodTemplate(w), "metadata", "labels"),
		tree.MapAt(strategy, "canary", "stableMetadata", "labels"), tree.MapAt(strategy, "canary", "canaryMetadata", "labels"),
		tree.MapAt(strategy, "blueGreen", "activeMetadata", "labels"), tree.MapAt(strategy, "blueGreen", "previewMetadata", "labels"),
	}
}

// mayMatch reports whether each label of a Service's selector is in one of the label sets. It ignores
// the pod template hash, which an exported Service has.
func mayMatch(service Object, podLabels []map[string]any) bool {
	matched := false
	for name, value := range tree.MapAt(service.Object, "spec", "selector") {
		if name == v1alpha1.DefaultRolloutUniqueLabelKey {
			continue
		}
		text, isText := value.(string)
		matched = isText && slices.ContainsFunc(podLabels, func(of map[string]any) bool { return of[name] == text })
		if !matched {
			break
		}
	}
	return matched
}

// PDBSelects reports whether a PodDisruptionBudget selects pods with the given labels.
func PDBSelects(budget, podLabels map[string]any) bool {
	var written metav1.LabelSelector
	raw := tree.MapAt(budget, "spec", "selector")
	if raw == nil || ConvertUnstructured(raw, &written) != nil {
		return false
	}
	set := labels.Set{}
	for name := range podLabels {
		set[name] = tree.StringAt(podLabels, name)
	}
	selector, err := metav1.LabelSelectorAsSelector(&written)
	return err == nil && selector.Matches(set)
}
