package rolloutspec

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// AllowEmptyServicesParam is the name of the parameter that states Traefik's option.
const AllowEmptyServicesParam = "allowEmptyServices"

// RouterSetup holds what the manifests show about a Rollout's router, apart from its field in trafficRouting.
type RouterSetup struct {
	// IsGatewayAPI is true if the router is the Gateway API plugin.
	IsGatewayAPI bool `json:"gatewayAPI,omitempty"`
	// HasDefaultBackend is true if every stable Ingress of NGINX has a usable default-backend.
	HasDefaultBackend bool `json:"defaultBackend,omitempty"`
	// IgnoresDefaultBackend is true if they all have that annotation, but one names no usable Service.
	IgnoresDefaultBackend bool `json:"ignoresDefaultBackend,omitempty"`
	// HasServiceUpstream is true if every stable Ingress of NGINX sends requests to the Service's cluster IP.
	HasServiceUpstream bool `json:"serviceUpstream,omitempty"`
	// Traefik is zero if the router is not Traefik, or if the manifests do not show its option.
	Traefik manifest.TraefikSetting `json:"traefik,omitzero"`
}

// RouterOf returns the row of the table of routers for a Rollout in the user's manifests.
func RouterOf(f *manifest.Set, ro manifest.Object) routers.Router {
	field, setup := readRouter(f, ro)
	return setup.row(field)
}

// readRouter returns the field of trafficRouting that decides a Rollout's router, or "", and its setup.
func readRouter(f *manifest.Set, ro manifest.Object) (field string, setup RouterSetup) {
	written := manifest.TrafficRouters(ro)
	if len(written) == 0 {
		return "", setup
	}
	field = written[0]
	for _, preferred := range []string{"nginx", "istio"} { // as in manifestReader.router
		if slices.Contains(written, preferred) {
			field = preferred
		}
	}
	switch field {
	case "nginx":
		findIngress := func(name string) *unstructured.Unstructured {
			if o := f.ResolveReference(ro, "Ingress", name); o != nil {
				return o.Unstructured
			}
			return nil
		}
		backends := ingressAnnotations(ro, "default-backend", findIngress)
		// ingress-nginx ignores a default backend without endpoints, so the stable Service cannot be its own.
		stable := tree.StringAt(ro.Object, "spec", "strategy", "canary", "stableService")
		setup.IgnoresDefaultBackend = slices.ContainsFunc(backends, func(name string) bool {
			return name == stable || f.ResolveReference(ro, "Service", name) == nil
		})
		setup.HasDefaultBackend = len(backends) > 0 && !setup.IgnoresDefaultBackend
		service := f.ResolveReference(ro, "Service", stable)
		isHeadless := service != nil && tree.StringAt(service.Object, "spec", "clusterIP") == "None"
		setup.HasServiceUpstream = !isHeadless && areAllTrue(ingressAnnotations(ro, "service-upstream", findIngress))
	case "traefik":
		setup.Traefik = f.TraefikSettingFor(ro)
	case "plugins":
		_, setup.IsGatewayAPI = tree.MapAt(ro.Object, "spec", "strategy", "canary", "trafficRouting", "plugins")[routelayout.GatewayAPIPlugin]
	}
	return field, setup
}

// areAllTrue reports whether there are values, and ingress-nginx reads each as true.
func areAllTrue(values []string) bool {
	return len(values) > 0 && !slices.ContainsFunc(values, func(value string) bool {
		isTrue, _ := strconv.ParseBool(value)
		return !isTrue
	})
}

// ingressAnnotations returns the values of an annotation in a Rollout's Ingresses. It returns nil unless
// each Ingress has the annotation.
func ingressAnnotations(ro manifest.Object, annotation string, findIngress func(name string) *unstructured.Unstructured) (out []string) {
	for _, ref := range manifest.RolloutReferences(ro) {
		if ref.Kind != "Ingress" {
			continue
		}
		ingress := findIngress(ref.Name)
		if ingress == nil || annotationOf(ingress, annotation) == "" {
			return nil
		}
		out = append(out, annotationOf(ingress, annotation))
	}
	return out
}

// annotationOf accepts the annotation with any prefix, because users can choose it.
func annotationOf(ingress *unstructured.Unstructured, name string) string {
	annotations := ingress.GetAnnotations()
	for _, key := range slices.Sorted(maps.Keys(annotations)) {
		if strings.HasSuffix(key, "/"+name) && annotations[key] != "" {
			return annotations[key]
		}
	}
	return ""
}

// row returns the row for a field of trafficRouting.
func (s RouterSetup) row(field string) routers.Router {
	switch kind := routers.Kind(field); {
	case field == "":
		return routers.Of(routers.None)
	case s.IsGatewayAPI:
		return routers.Of(routers.GatewayAPI)
	case s.HasDefaultBackend:
		return routers.Of(kind).WithDefaultBackend()
	case s.HasServiceUpstream:
		return routers.Of(kind).WithServiceUpstream()
	case kind == routers.Traefik:
		return traefikRow(s.Traefik)
	default:
		return routers.Of(kind)
	}
}

// traefikRow returns Traefik's row. If the manifests show nothing, it assumes the default of the Helm chart.
func traefikRow(s manifest.TraefikSetting) routers.Router {
	out := routers.Of(routers.Traefik)
	if s.DropsEmptyServices {
		out = out.WithoutEmptyServices()
	}
	out.IsAssumed = s.IsAssumed || s.Source == ""
	switch {
	case s.Source == "":
		out.SettingNote = "allowEmptyServices is assumed to be on, as in Traefik's Helm chart since v31"
	case s.IsAssumed:
		out.SettingNote = "allowEmptyServices is assumed to be off, because " + s.Source + " uses the API group of Traefik 2"
	case s.DropsEmptyServices:
		out.SettingNote = "allowEmptyServices is off according to " + s.Source
	}
	return out
}

// Router returns the row of the user's own router, even if a run or the model replaces it with NGINX.
func (s *UserRollout) Router() routers.Router {
	if s.router != nil {
		return *s.router
	}
	setup := s.RouterSetup
	if objects := s.Objects; objects != nil && !setup.IgnoresDefaultBackend { // older recordings have no RouterSetup
		setup.HasDefaultBackend = setup.HasDefaultBackend || ingressAnnotations(manifest.Object{Unstructured: objects.Workload()}, "default-backend",
			func(name string) *unstructured.Unstructured { return objects.Find("Ingress", name) }) != nil
	}
	return setup.row(s.routerField())
}

// UseRouter sets the result of Router, for a Rollout that was parsed without its manifests.
func (s *UserRollout) UseRouter(r routers.Router) { s.router = &r }

// routerField returns the field of trafficRouting in the user's manifest, or "". The stored Rollout has
// only Istio or NGINX, and a note names any other router.
func (s *UserRollout) routerField() string {
	for _, note := range s.ReplacementNotes {
		if args, ok := noteInstantRouter.Parse(note); ok {
			return strings.TrimPrefix(args[0], routingPath+".")
		}
	}
	switch c := s.Spec().Strategy.Canary; {
	case c == nil || c.TrafficRouting == nil:
		return ""
	case c.TrafficRouting.Nginx != nil && c.TrafficRouting.Istio == nil:
		return "nginx"
	}
	return "istio"
}

// RouterFor returns the row of the router that carries the traffic of a simulated spec. That is the
// user's own, unless the spec has another kind of routing. s is nil for the built-in Rollout.
func (s *UserRollout) RouterFor(spec *rollouts.Spec, usesTraefik bool) routers.Router {
	switch {
	case spec.BlueGreen != nil || spec.Routing == rollouts.RoutingNone:
		return routers.Of(routers.None)
	case s == nil && usesTraefik:
		return routers.ThroughTraefik(routers.NGINX)
	case s == nil || spec.Routing == rollouts.RoutingSubsets:
		return routers.Of(routers.Istio)
	}
	if own := s.Router(); own.Kind != routers.None {
		return own
	}
	return routers.Of(routers.Istio) // the built-in routes
}

// readRouterSetup stores the setup of the Rollout's router. The parameter in m overrides the manifests.
func (r *manifestReader) readRouterSetup(m *Manifest) error {
	if err := manifest.CheckAllowEmptyServices(r.from); err != nil {
		return err
	}
	var field string
	field, r.RouterSetup = readRouter(r.manifests, r.from)
	if m.AllowEmptyServices == nil {
		return nil
	}
	if routers.Kind(field) != routers.Traefik {
		return errors.New("the parameter " + AllowEmptyServicesParam + " applies only to a Rollout with trafficRouting.traefik; remove it")
	}
	r.RouterSetup.Traefik = manifest.TraefikSetting{DropsEmptyServices: !*m.AllowEmptyServices, Source: "the parameter of that name"}
	return nil
}

// noteBrokenRoutes notes the routes in which the controller cannot set a weight. The model does not
// simulate that failure, so a Rollout with an unusable route has no prediction.
func (r *manifestReader) noteBrokenRoutes(v rolloutproblem.Validator) {
	unusable, missing := v.WeightedRoutes(r.manifests, r.from)
	for _, p := range slices.Concat(unusable, missing) {
		r.note(noteBrokenRoute, p.Message)
	}
	if len(unusable) > 0 {
		r.UncoveredFields = append(r.UncoveredFields, unusable[0].Field)
		r.SimulationLimit = unusable[0].String() + ", so the controller cannot set a weight; correct the route or its name"
	}
}
