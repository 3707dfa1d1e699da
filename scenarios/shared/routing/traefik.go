package routing

import (
	"cmp"
	"regexp"
	"strings"

	"k8s.io/utils/ptr"
)

// traefikBackend is a Service or, if Kind says so, a TraefikService.
type traefikBackend struct {
	Name, Namespace, Kind string
	Weight                *float64
}

// traefikDestinations returns backends as destinations. A TraefikService is a route of its own, so as a
// destination it gets a name that no Service can have.
func traefikDestinations(backends []traefikBackend, namespace string) (out []destination) {
	for _, b := range backends {
		to := target{service: serviceName(b.Name+"."+cmp.Or(b.Namespace, namespace), namespace)}
		if b.Kind == kindTraefikService {
			to.service += ".traefikservice"
		}
		out = append(out, destination{target: to, weight: ptr.Deref(b.Weight, 1)})
	}
	return out
}

type traefikService struct {
	Weighted struct{ Services []traefikBackend }
}

func (s *traefikService) routes(name, namespace string, router *trafficRouting) []route {
	isManaged := router != nil && router.Traefik != nil && router.Traefik.WeightedTraefikServiceName == name
	return []route{{kind: kindTraefikService, name: name, isManaged: isManaged,
		destinations: traefikDestinations(s.Weighted.Services, namespace)}}
}

type ingressRoute struct {
	Routes []struct {
		Match    string
		Services []traefikBackend
	}
}

// optInMatcher matches a condition on a header or a query parameter that is not negated.
var optInMatcher = regexp.MustCompile(`(^|[^!\w])(Headers?|Query)(Regexp)?\(`)

func (in *ingressRoute) routes(name, namespace string, _ *trafficRouting) (out []route) {
	for _, r := range in.Routes {
		if optInMatcher.MatchString(r.Match) && !strings.Contains(r.Match, "||") {
			continue
		}
		next := route{kind: kindIngressRoute, name: name, destinations: traefikDestinations(r.Services, namespace)}
		if len(next.destinations) == 1 { // Traefik ignores the weight of a sole backend
			next.destinations[0].weight = 100
		}
		out = append(out, next)
	}
	return out
}
