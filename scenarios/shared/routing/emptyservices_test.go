package routing_test

import (
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/model/routers"
)

// nginx records a Rollout with a status, and its two Ingresses.
func (r *tape) nginx(weight, status, stableAnnotations string) {
	r.rollout("canary: {stableService: stable, canaryService: canary, trafficRouting: {nginx: {}}}", status)
	r.ingress("web", "stable", stableAnnotations)
	r.ingress("web-canary", "canary", "x/canary: 'true', x/canary-weight: '"+weight+"'")
}

// emptyStable moves all four pods to the canary.
func (r *tape) emptyStable() {
	r.pods("True", "b2", "b3", "b4")
	r.begin()
	r.pods("False", "a1", "a2", "a3", "a4")
}

func TestEmptyServices(t *testing.T) {
	t.Parallel()
	const (
		paused      = "pauseConditions: [{reason: CanaryPauseStep}]"
		nginxOutage = "left the stable Service without a ready pod, which makes ingress-nginx fail all requests"
	)
	// switched empties the stable Service at weight 100, and switches it to the new pods after meanwhile.
	switched := func(meanwhile func(*tape)) func(*tape) {
		return func(r *tape) {
			r.nginx("100", "", "")
			r.emptyStable()
			meanwhile(r)
			r.service("stable", "b")
		}
	}
	lasting := func(r *tape) { r.nginx("100", paused, ""); r.emptyStable() }
	emptyCanary := func(weight string) func(*tape) {
		return func(r *tape) { r.nginx(weight, "", ""); r.begin(); r.pods("False", "b1") }
	}
	for _, c := range []struct {
		name           string
		router         routers.Router
		setUp          func(*tape)
		overload, lost float64
		impact         string
	}{
		{"NGINX without a stable pod", routers.Router{}, lasting, 1, 100, nginxOutage},
		{"a default backend", routers.Of(routers.NGINX), func(r *tape) { r.nginx("100", paused, "x/default-backend: canary"); r.emptyStable() }, 1, 0, ""},
		{"a default backend that does not exist", routers.Of(routers.NGINX),
			func(r *tape) { r.nginx("100", paused, "x/default-backend: nope"); r.emptyStable() }, 1, 100, nginxOutage},
		{"the stable Service as default backend", routers.Of(routers.NGINX),
			func(r *tape) { r.nginx("100", paused, "x/default-backend: stable"); r.emptyStable() }, 1, 100, nginxOutage},
		{"a default backend that only the manifests have", routers.Of(routers.NGINX).WithDefaultBackend(),
			func(r *tape) { r.nginx("100", paused, "x/default-backend: errors"); r.emptyStable() }, 1, 0, ""},
		{"an empty canary's share is load on the stable pods", routers.Router{}, func(r *tape) {
			r.nginx("25", "", "")
			r.pods("False", "b1", "a1", "a2")
			r.begin()
		}, 2, 0, ""},
		{"the controller switches the Service at once", routers.Router{}, switched(func(*tape) {}), 1, 0, ""},
		{"it pauses first", routers.Router{}, switched(func(r *tape) { r.nginx("100", paused, "") }), 1, 100, nginxOutage},
		{"it waits for an analysis", routers.Router{},
			switched(func(r *tape) { r.nginx("100", "canary: {currentStepAnalysisRunStatus: {name: a}}", "") }), 1, 100, nginxOutage},
		{"it waits for a pod", routers.Router{}, switched(func(r *tape) { r.pods("True", "b5") }), 1, 100, nginxOutage},
		{"it is down", routers.Router{}, switched(func(r *tape) { r.at += time.Minute }), 1, 100, nginxOutage},
		{"NGINX stands in for a plugin", routers.Of(routers.GatewayAPI), lasting, 1, 0, ""},
		{"a plugin loses the canary's share", routers.Of(routers.GatewayAPI), emptyCanary("25"), 1, 25,
			"sent up to 25 % of traffic to a version with no ready pod"},
		{"Traefik drops the route at weight 0", routers.Of(routers.Traefik).WithoutEmptyServices(), emptyCanary("0"), 1, 100,
			"left the canary Service without a ready pod, which makes Traefik without allowEmptyServices fail all requests"},
		{"Traefik carries the Ingress", routers.ThroughTraefik(routers.NGINX), lasting, 1, 0, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := newTape(t)
			r.router = c.router
			c.setUp(r)
			v := r.judge(nil)
			wantPeaks(t, v, c.overload, c.lost, "")
			if got := v.Guards[1].Impact; !strings.HasPrefix(got, c.impact) {
				t.Errorf("got the impact %q, want %q", got, c.impact)
			}
		})
	}
}
