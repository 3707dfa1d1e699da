package routing_test

import "testing"

func TestTraefikRoutes(t *testing.T) {
	t.Parallel()
	const (
		split = "spec: {weighted: {services: [{name: stable, weight: 25}, {name: canary, weight: 75}]}}"
		idle  = "spec: {weighted: {services: [{name: stable, weight: 100}, {name: canary, weight: 0}]}}"
		entry = "{match: 'Host(`a`)', services: [{name: web, kind: TraefikService}]}"
	)
	for name, c := range map[string]struct {
		group, service, routes string
		overload               float64
		text                   string
	}{
		"weights":       {"traefik.io", split, entry, 3, "follows TraefikService web."},
		"old group":     {"traefik.containo.us", split, entry, 3, "follows TraefikService web."},
		"unset weights": {"traefik.io", "spec: {weighted: {services: [{name: stable}, {name: canary}]}}", entry, 2, ""},
		"header route": {"traefik.io", idle, entry + ", {match: 'Header(`a`, `b`)', services: [{name: stable}, {name: canary}]}", 1,
			"follows TraefikService web."},
		"route that bypasses the TraefikService": {"traefik.io", idle, "{match: 'Host(`a`)', services: [{name: stable}, {name: canary}]}", 2,
			"IngressRoute web"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newTape(t)
			r.canary("traefik: {weightedTraefikServiceName: web}")
			r.put("traefikservices."+c.group, "web", "%s", c.service)
			r.put("ingressroutes."+c.group, "web", "spec: {routes: [%s]}", c.routes)
			r.begin()
			wantPeaks(t, r.judge(nil), c.overload, 0, c.text)
		})
	}
}
