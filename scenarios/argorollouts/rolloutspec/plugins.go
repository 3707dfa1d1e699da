package rolloutspec

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/yamlpos"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

const pluginsPath = routingPath + ".plugins"

// A Plugin is a traffic router plugin that the user supplies.
type Plugin struct {
	// Name is the plugin's key in trafficRouting.plugins, such as "argoproj-labs/gatewayAPI".
	Name string `json:"name"`
	// SHA256 is the checksum of the program, in hexadecimal.
	SHA256 string `json:"sha256"`
}

// PluginsOf returns the supplied plugins in the parameters of any scenario.
func PluginsOf(params any) []Plugin {
	if holder, ok := params.(ManifestHolder); ok {
		return holder.Source().Plugins
	}
	return nil
}

// UsedPlugins returns the names of the traffic router plugins in the Rollouts that a run applies.
func UsedPlugins(params any) (names []string) {
	for _, s := range userobjects.SetsOf(params) {
		names = append(names, routerPlugins(s)...)
	}
	return names
}

// OmittedPlugins returns the names of the traffic router plugins that a run leaves out of the user's
// Rollouts, because they were not supplied.
func OmittedPlugins(params any) (names []string) {
	for _, s := range userobjects.SetsOf(params) {
		for _, sub := range s.Substitutions {
			path, isPlugin := strings.CutPrefix(sub.Field, pluginsPath)
			if keys := yamlpos.SplitPath(path); isPlugin && len(keys) == 1 {
				names = append(names, keys[0])
			}
		}
	}
	return names
}

func routerPlugins(s *userobjects.Set) []string {
	configs, _ := userobjects.Get(s.Workload(), pluginsPath).(fields)
	return slices.Sorted(maps.Keys(configs))
}

var reasonPluginNotSupplied = scenario.Deciding(judge.AspectTraffic, "this traffic router runs only if you supply it with --plugin %v=PATH",
	"the traffic router plugin {field} of {object} did not run; supply it with --plugin")

// adaptPlugins removes the traffic router plugins that the user has not supplied.
func adaptPlugins(s *userobjects.Set, supplied []Plugin) {
	ro := s.Workload()
	for _, name := range routerPlugins(s) {
		path := yamlpos.JoinPath(append(yamlpos.SplitPath(pluginsPath), name))
		i := slices.IndexFunc(supplied, func(p Plugin) bool { return p.Name == name })
		if i < 0 {
			s.Replace(ro, path, nil, reasonPluginNotSupplied(name))
			continue
		}
		s.Substitutions = append(s.Substitutions, judge.Substitution{Object: controllerObject, Field: "plugin " + name,
			Applied: "supplied", Reason: judge.DecidesNothing("Reckon gave the controller the program with SHA-256 " + supplied[i].SHA256)})
		if stringAt(ro, path+".namespace") != "" { // where the Gateway API plugin and others look for routes
			s.UseRunNamespace(ro, path+".namespace", judge.DecidesNothing("the routes are created in the run's namespace"))
		}
	}
	if len(routerPlugins(s)) == 0 {
		unstructured.RemoveNestedField(ro.Object, yamlpos.SplitPath(pluginsPath)...)
	}
}
