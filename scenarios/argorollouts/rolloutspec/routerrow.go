package rolloutspec

import (
	"errors"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/model/routers"
)

// AllowEmptyServicesParam is the name of the parameter that states Traefik's option.
const AllowEmptyServicesParam = "allowEmptyServices"

// RouterSetup holds what the manifests show about a Rollout's router, apart from its field in trafficRouting.
type RouterSetup struct {
	// IsGatewayAPI is true if the router is the Gateway API plugin.
	IsGatewayAPI bool `json:"gatewayAPI,omitempty"`
	// HasDefaultBackend is true if every stable Ingress of NGINX has the annotation default-backend.
	HasDefaultBackend bool `json:"defaultBackend,omitempty"`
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
		setup.HasDefaultBackend = haveDefaultBackend(ro, func(name string) *unstructured.Unstructured {
			if o := f.ResolveReference(ro, "Ingress", name); o != nil {
				return o.Unstructured
			}
			return nil
		})
	case "traefik":
		setup.Traefik = f.TraefikSettingFor(ro)
	case "plugins":
		_, setup.IsGatewayAPI = manifest.MapAt(ro.Object, "spec", "strategy", "canary", "trafficRouting", "plugins")[manifest.GatewayAPIPlugin]
	}
	return field, setup
}

// haveDefaultBackend reports whether all Ingresses of a Rollout have the annotation default-backend.
func haveDefaultBackend(ro manifest.Object, findIngress func(name string) *unstructured.Unstructured) bool {
	found := false
	for _, ref := range manifest.RolloutReferences(ro) {
		if ref.Kind != "Ingress" {
			continue
		}
		if ingress := findIngress(ref.Name); ingress == nil || !hasDefaultBackend(ingress) {
			return false
		}
		found = true
	}
	return found
}

// hasDefaultBackend accepts the annotation with any prefix, because users can choose it.
func hasDefaultBackend(ingress *unstructured.Unstructured) bool {
	for key, value := range ingress.GetAnnotations() {
		if strings.HasSuffix(key, "/default-backend") && value != "" {
			return true
		}
	}
	return false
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
	if objects := s.Objects; objects != nil { // older recordings have no RouterSetup
		setup.HasDefaultBackend = setup.HasDefaultBackend || haveDefaultBackend(manifest.Object{Unstructured: objects.Workload()},
			func(name string) *unstructured.Unstructured { return objects.Find("Ingress", name) })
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
