package manifest

import (
	"fmt"
	"maps"
	"slices"

	"reckon.dev/reckon/harness/util/tree"
)

// specKeys are the keys of a spec that select what an Argo CD or Flux object deploys.
var specKeys = map[string][]string{
	"Application":   {"source", "sources", "destination", "syncPolicy", "ignoreDifferences"},
	"Kustomization": {"path", "sourceRef", "patches", "images", "components", "targetNamespace", "postBuild"},
	"HelmRelease":   {"chart", "chartRef", "values", "valuesFrom", "postRenderers", "releaseName", "targetNamespace"},
}

// sourceKeys are the keys of an Application's source that select a tool and its options.
var sourceKeys = []string{"helm", "kustomize", "directory"}

// Defect describes what keeps the rules from reading all of an object, or returns "". The object may
// be damaged, but it may as well be a patch or belong to another tool.
func Defect(o Object) string {
	gvk := o.GroupVersionKind()
	spec := tree.MapAt(o.Object, "spec")
	if t := specTypes[o.GetAPIVersion()+" "+gvk.Kind]; t != nil && gvk.Group == "" && !o.ExportedFromCluster && o.GetUID() == "" {
		if unknown := UnknownFields(spec, t, []string{"spec"}); len(unknown) > 0 {
			return unknown[0].Text
		}
	}
	switch {
	case !isKnownKind(gvk) && slices.Contains([]string{"Rollout", "Deployment", "StatefulSet", "HelmRelease"}, gvk.Kind):
		return fmt.Sprintf("it is not checked, because its apiVersion is %s", o.GetAPIVersion())
	case !isKnownKind(gvk) || !isKeptWhole(gvk.Kind) || gvk.Kind == "Rollout" || gvk.Kind == "PodTemplate":
		return "" // the rules report an incomplete Rollout
	case specKeys[gvk.Kind] != nil:
		return misplacedKey(o.Object, specKeys[gvk.Kind])
	case spec == nil:
		return "it is not checked, because it has no spec"
	case gvk.Group == "apps" && spec["selector"] == nil:
		return "it is not checked, because it has no spec.selector"
	case gvk.Group == "apps" && spec["template"] == nil:
		return "it has no spec.template"
	}
	return ""
}

// misplacedKey describes a key of a spec that is misspelled or at the wrong level, or returns "".
func misplacedKey(object map[string]any, keys []string) string {
	spec := tree.MapAt(object, "spec")
	for _, key := range slices.Concat(keys, sourceKeys) {
		if object[key] != nil {
			return key + " is ignored at the top level; check its indentation"
		}
	}
	for _, key := range slices.Sorted(maps.Keys(spec)) {
		if slices.Contains(sourceKeys, key) {
			return fmt.Sprintf("spec.%s is ignored outside a source; check its indentation", key)
		}
		if i := slices.IndexFunc(keys, func(want string) bool { return isTypoOf(key, want) }); i >= 0 && !slices.Contains(keys, key) {
			return fmt.Sprintf("the unknown field spec.%s is ignored; expected spec.%s", key, keys[i])
		}
	}
	return ""
}
