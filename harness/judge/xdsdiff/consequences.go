package xdsdiff

import (
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// references returns the clusters and route configurations that the values send traffic to. It omits
// istiod's fallback clusters, which every proxy has.
func references(values ...expandedValue) (clusters, routeConfigs []string) {
	for _, v := range values {
		visit(v, func(field string, value expandedValue) {
			switch field {
			case "cluster":
				clusters = append(clusters, text(value))
			case "clusters":
				clusters = append(clusters, text(get(value, "name")))
			case "route_config_name":
				routeConfigs = append(routeConfigs, text(value))
			}
		})
	}
	isService := func(name string) bool {
		return name != "" && !strings.Contains(name, "PassthroughCluster") && name != "BlackHoleCluster"
	}
	return lists.Unique(lists.Filter(clusters, isService)), lists.Unique(routeConfigs)
}

// discoveryField matches the fields that a cluster has only with certain discovery types.
var discoveryField = regexp.MustCompile(`^(eds_cluster_config|load_assignment|dns_\w+|respect_dns_ttl|typed_dns_resolver_config)$`)

// addDiscoveryCauses makes a cluster's new discovery type the cause of the fields and of the endpoint
// list that appear or disappear with it.
func addDiscoveryCauses(findings []*finding, causeOf map[*finding]*finding) {
	newTypes := map[string]*finding{}
	for _, f := range findings {
		if f.kind == Cluster && f.path == "type" {
			newTypes[f.resource] = f
		}
	}
	for _, f := range findings {
		if cause := newTypes[f.resource]; cause != nil && f.op != Modified &&
			(f.kind == Endpoints && f.path == "" || f.kind == Cluster && discoveryField.MatchString(f.path)) {
			causeOf[f] = cause
		}
	}
}

// causes maps each finding of one proxy that only follows from another finding to that finding.
//
// When a cluster appears or disappears, so do its endpoints and everything that leads only to such
// clusters. An added route is never a consequence, because it takes requests from existing routes.
func causes(findings []*finding) map[*finding]*finding {
	type event struct {
		resourceID
		op Op
	}
	whole := lists.Filter(findings, (*finding).isWhole)
	resources := map[event]*finding{}
	for _, f := range whole {
		if f.path == "" {
			resources[event{resourceID{f.kind, f.resource}, f.op}] = f
		}
	}
	out := map[*finding]*finding{}
	// follow records the cause of f if all that it refers to appeared or disappeared with it.
	follow := func(f *finding, clusters, routeConfigs []string) {
		var found []*finding
		for _, name := range clusters {
			found = append(found, resources[event{resourceID{Cluster, name}, f.op}])
		}
		for _, name := range routeConfigs {
			found = append(found, out[resources[event{resourceID{Route, name}, f.op}]])
		}
		if len(found) > 0 && !slices.Contains(found, nil) {
			out[f] = found[0]
		}
	}
	for _, kind := range []Kind{Endpoints, Route, Listener} {
		for _, f := range whole {
			switch {
			case f.kind != kind, f.noun == nounEndpoint, f.noun == nounRoute && f.op == Added:
			case kind == Endpoints:
				follow(f, []string{f.resource}, nil)
			default:
				follow(f, f.clusters, f.routeConfigs)
			}
		}
	}
	// A proxy requests a route configuration only while a listener refers to it.
	for _, f := range whole {
		for _, name := range f.routeConfigs {
			if routes := resources[event{resourceID{Route, name}, f.op}]; routes != nil && out[routes] == nil && out[f] == nil {
				out[routes] = f
			}
		}
	}
	addDiscoveryCauses(findings, out)
	return out
}

// consequence describes a finding that is listed under its cause.
func (f *finding) consequence() string {
	if f.location == "" {
		return f.noun + " " + f.resource + " " + string(f.op)
	}
	return f.location + " of " + kinds[f.kind].noun + " " + f.resource + " " + string(f.op)
}
