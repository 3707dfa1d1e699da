package routers

import "testing"

func TestDistribute(t *testing.T) {
	const stable, canary, none = 0, 1, -1
	for _, c := range []struct {
		name               string
		router             Router
		weight             float64
		empty              int
		toStable, toCanary float64
		outage             int
	}{
		{"healthy", Of(NGINX), 10, none, 90, 10, none},
		{"Istio keeps the weights", Of(Istio), 10, canary, 90, 10, none},
		{"an unknown plugin keeps the weights", Of("contour"), 100, stable, 0, 100, none},
		{"NGINX needs the stable Service", Of(NGINX), 100, stable, 100, 0, stable},
		{"NGINX skips an empty canary", Of(NGINX), 10, canary, 100, 0, none},
		{"a default backend saves the canary's share", Of(NGINX).WithDefaultBackend(), 100, stable, 0, 100, none},
		{"Traefik keeps the weights", Of(Traefik), 10, canary, 90, 10, none},
		{"Traefik drops the route", Of(Traefik).WithoutEmptyServices(), 0, canary, 0, 100, canary},
		{"Reckon's Traefik gets the user's option", Of(Traefik).WithoutEmptyServices().Carrier(), 0, canary, 0, 100, canary},
		{"Reckon's Traefik is not ingress-nginx", Of(NGINX).Carrier(), 100, stable, 0, 100, none},
		{"the option is only for a TraefikService", ThroughTraefik(GatewayAPI).WithoutEmptyServices(), 0, canary, 100, 0, none},
	} {
		t.Run(c.name, func(t *testing.T) {
			backends := []Backend{{100 - c.weight, false, c.empty == stable}, {c.weight, true, c.empty == canary}}
			outage := c.router.Distribute(backends)
			if outage != c.outage || backends[stable].Percent != c.toStable || backends[canary].Percent != c.toCanary {
				t.Errorf("got %+v and outage %d, want %g %%, %g %% and outage %d", backends, outage, c.toStable, c.toCanary, c.outage)
			}
		})
	}
}
