package routing

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	"google.golang.org/protobuf/proto"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// clusterState is what happens to a request that a route sends to an Envoy cluster.
type clusterState int

const (
	clusterMissing clusterState = iota
	// clusterWarming is a new cluster that waits for its first endpoints. Routes cannot use it yet.
	clusterWarming
	clusterUnhealthy
	clusterHealthy
	// clusterPassthrough forwards to the address that the client chose, so it has no endpoints.
	clusterPassthrough
)

// failure describes the state as a predicate, or returns "" if requests do not fail in the proxy.
func (s clusterState) failure() string {
	return map[clusterState]string{
		clusterMissing: "did not exist", clusterWarming: "was still warming", clusterUnhealthy: "had no healthy endpoint",
	}[s]
}

// envoy is the configuration that Envoy would serve after a sequence of xDS responses. Each response
// takes effect when it arrives, so a push that empties a cluster (EDS) before it moves the weight (RDS)
// fails requests in between. The exception is a changed cluster: its old version serves until EDS has
// answered for the new one.
type envoy struct {
	clusters map[string]clusterState
	// assignments holds the state that the current EDS resource of each cluster gives it.
	assignments map[string]clusterState
	routes      map[string][]envoyRoute // by RouteConfiguration
}

// envoyRoute is an HTTP route that istiod generated from a VirtualService.
type envoyRoute struct {
	virtualService, name string
	// isOptIn is true if only requests with a certain header or query parameter take the route.
	isOptIn  bool
	clusters []weightedCluster
}

type weightedCluster struct {
	name   string
	weight float64
}

func newEnvoy() *envoy {
	return &envoy{clusters: map[string]clusterState{}, assignments: map[string]clusterState{}, routes: map[string][]envoyRoute{}}
}

func (e *envoy) apply(u series.XDSUpdate) error {
	for _, name := range u.Removed {
		switch u.Type {
		case recording.XDSCluster:
			delete(e.clusters, name)
		case recording.XDSEndpoints: // a cluster keeps its last endpoints
			delete(e.assignments, name)
		case recording.XDSRoute:
			delete(e.routes, name)
		}
	}
	for _, r := range u.Changed {
		var err error
		switch u.Type {
		case recording.XDSCluster:
			err = e.setCluster(r)
		case recording.XDSEndpoints:
			err = e.setEndpoints(r)
		case recording.XDSRoute:
			err = e.setRoutes(r)
		}
		if err != nil {
			return fmt.Errorf("the recorded %s %q cannot be decoded: %w", r.Type, r.Name, err)
		}
	}
	return nil
}

func (e *envoy) setCluster(r *recording.XDSResource) error {
	var c clusterv3.Cluster
	if err := proto.Unmarshal(r.Body, &c); err != nil {
		return err
	}
	switch {
	case c.LoadAssignment != nil:
		e.clusters[r.Name] = stateOf(c.LoadAssignment)
	case c.GetType() != clusterv3.Cluster_EDS:
		e.clusters[r.Name] = clusterPassthrough
	case e.clusters[r.Name] == clusterMissing:
		e.clusters[r.Name] = max(clusterWarming, e.assignments[r.Name])
	}
	return nil
}

// setEndpoints relies on istiod's rule that a cluster and its EDS resource have the same name.
func (e *envoy) setEndpoints(r *recording.XDSResource) error {
	var a endpointv3.ClusterLoadAssignment
	if err := proto.Unmarshal(r.Body, &a); err != nil {
		return err
	}
	e.assignments[r.Name] = stateOf(&a)
	if e.clusters[r.Name] != clusterMissing {
		e.clusters[r.Name] = e.assignments[r.Name]
	}
	return nil
}

// stateOf reports whether any endpoint takes new requests. istiod also sends unready pods, as UNHEALTHY,
// and terminating pods, as DRAINING.
func stateOf(a *endpointv3.ClusterLoadAssignment) clusterState {
	for _, locality := range a.Endpoints {
		for _, endpoint := range locality.LbEndpoints {
			switch endpoint.HealthStatus {
			case corev3.HealthStatus_UNKNOWN, corev3.HealthStatus_HEALTHY, corev3.HealthStatus_DEGRADED:
				return clusterHealthy
			}
		}
	}
	return clusterUnhealthy
}

func (e *envoy) setRoutes(r *recording.XDSResource) error {
	var config routev3.RouteConfiguration
	if err := proto.Unmarshal(r.Body, &config); err != nil {
		return err
	}
	e.routes[r.Name] = nil
	for _, host := range config.VirtualHosts {
		for _, route := range host.Routes {
			// istiod stores the path of the VirtualService here. Default routes have none.
			if source := route.GetMetadata().GetFilterMetadata()["istio"].GetFields()["config"].GetStringValue(); source != "" {
				e.routes[r.Name] = append(e.routes[r.Name], newEnvoyRoute(path.Base(source), route))
			}
		}
	}
	return nil
}

func newEnvoyRoute(virtualService string, r *routev3.Route) envoyRoute {
	needsHeader := func(h *routev3.HeaderMatcher) bool { return !strings.HasPrefix(h.Name, ":") && !h.InvertMatch }
	out := envoyRoute{virtualService: virtualService, name: r.Name,
		isOptIn: len(r.GetMatch().GetQueryParameters()) > 0 || slices.ContainsFunc(r.GetMatch().GetHeaders(), needsHeader)}
	if name := r.GetRoute().GetCluster(); name != "" {
		out.clusters = []weightedCluster{{name, 1}}
	}
	for _, c := range r.GetRoute().GetWeightedClusters().GetClusters() {
		if weight := c.Weight.GetValue(); weight > 0 {
			out.clusters = append(out.clusters, weightedCluster{c.Name, float64(weight)})
		}
	}
	return out
}

// allRoutes returns the routes in a fixed order.
func (e *envoy) allRoutes() (out []envoyRoute) {
	for _, name := range slices.Sorted(maps.Keys(e.routes)) {
		out = append(out, e.routes[name]...)
	}
	return out
}

// parseCluster returns the target of a cluster such as "outbound|80|canary|shop.prod.svc.cluster.local",
// and its name without the run's namespace, which differs in every run.
func parseCluster(name, namespace string) (to target, shortName string) {
	cluster, ok := recording.ParseClusterName(name)
	if !ok {
		return target{service: name}, name
	}
	cluster.Host = serviceName(cluster.Host, namespace)
	return target{service: cluster.Host, subset: cluster.Subset}, cluster.String()
}
