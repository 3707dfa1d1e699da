package manifest

import (
	"cmp"

	"reckon.dev/reckon/harness/util/tree"
)

// GatewayAPIPlugin is the key of the Gateway API plugin in trafficRouting.plugins.
const GatewayAPIPlugin = "argoproj-labs/gatewayAPI"

// PluginHTTPRoutes returns the HTTPRoutes that a Rollout names for the Gateway API plugin.
func PluginHTTPRoutes(ro Object) []Reference {
	config := tree.MapAt(ro.Object, "spec", "strategy", "canary", "trafficRouting", "plugins", GatewayAPIPlugin)
	r := &referenceCollector{namespace: cmp.Or(tree.StringAt(config, "namespace"), ro.GetNamespace())}
	r.add("HTTPRoute", tree.StringAt(config, "httpRoute"))
	for _, route := range tree.MapsAt(config, "httpRoutes") {
		r.add("HTTPRoute", tree.StringAt(route, "name"))
	}
	return r.out
}
