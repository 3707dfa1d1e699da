package manifest

import "cmp"

// GatewayAPIPlugin is the key of the Gateway API plugin in trafficRouting.plugins.
const GatewayAPIPlugin = "argoproj-labs/gatewayAPI"

// PluginHTTPRoutes returns the HTTPRoutes that a Rollout names for the Gateway API plugin.
func PluginHTTPRoutes(ro Object) []Reference {
	config := MapAt(ro.Object, "spec", "strategy", "canary", "trafficRouting", "plugins", GatewayAPIPlugin)
	r := &referenceCollector{namespace: cmp.Or(StringAt(config, "namespace"), ro.GetNamespace())}
	r.add("HTTPRoute", StringAt(config, "httpRoute"))
	for _, route := range MapsIn(config, "httpRoutes") {
		r.add("HTTPRoute", StringAt(route, "name"))
	}
	return r.out
}
