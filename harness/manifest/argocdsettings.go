package manifest

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/tree"
)

// ArgoCDSettings holds the settings of Argo CD that apply to all Applications
// (https://argo-cd.readthedocs.io/en/stable/user-guide/diffing/#system-level-configuration).
type ArgoCDSettings struct {
	// ignoreDifferences has entries in the form of an Application's.
	ignoreDifferences []map[string]any
}

const customizationsKey = "resource.customizations"

// AddConfigMap adds the data of the ConfigMap argocd-cm. An entry that is not valid ignores nothing.
func (s *ArgoCDSettings) AddConfigMap(data map[string]any) {
	for _, key := range slices.Sorted(maps.Keys(data)) {
		if groupKind, found := strings.CutPrefix(key, customizationsKey+".ignoreDifferences."); found {
			s.addRules(strings.Replace(groupKind, "_", "/", 1), data[key])
		}
	}
	byKind := embeddedMap(data[customizationsKey]) // the older form, with one key for all kinds
	for _, groupKind := range slices.Sorted(maps.Keys(byKind)) {
		s.addRules(groupKind, tree.MapAt(byKind, groupKind)["ignoreDifferences"])
	}
}

// AddChartValues adds the values of the Helm chart argo-cd. Its older versions use server.config.
func (s *ArgoCDSettings) AddChartValues(values map[string]any) {
	s.AddConfigMap(tree.MapAt(values, "configs", "cm"))
	s.AddConfigMap(tree.MapAt(values, "server", "config"))
}

// AddOperatorSpec adds the spec of an ArgoCD object, from which the Argo CD operator writes argocd-cm.
func (s *ArgoCDSettings) AddOperatorSpec(spec map[string]any) {
	s.AddConfigMap(tree.MapAt(spec, "extraConfig"))
	ignored := tree.MapAt(spec, "resourceIgnoreDifferences")
	s.addRules("all", ignored["all"])
	for _, e := range tree.MapsAt(ignored, "resourceIdentifiers") {
		s.addRules(tree.StringAt(e, "group")+"/"+tree.StringAt(e, "kind"), e["customization"])
	}
}

// addRules adds the rules for "GROUP/KIND", for "KIND" in the core group, or for "all".
func (s *ArgoCDSettings) addRules(groupKind string, rules any) {
	entry := maps.Clone(embeddedMap(rules))
	if entry == nil {
		return
	}
	group, kind, hasGroup := strings.Cut(groupKind, "/")
	if groupKind == "all" {
		group, kind = "*", "*"
	} else if !hasGroup {
		group, kind = "", groupKind
	}
	entry["group"], entry["kind"] = group, kind
	if !slices.ContainsFunc(s.ignoreDifferences, func(known map[string]any) bool { return reflect.DeepEqual(known, entry) }) {
		s.ignoreDifferences = append(s.ignoreDifferences, entry)
	}
}

// embeddedMap returns a map that may be written as YAML text, or nil.
func embeddedMap(value any) map[string]any {
	if text, isText := value.(string); isText {
		value, _, _ = decode([]byte(text)) // invalid text gives no map
	}
	fields, _ := value.(map[string]any)
	return fields
}
