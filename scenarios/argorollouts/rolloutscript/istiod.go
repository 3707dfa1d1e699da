package rolloutscript

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/routing"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// sidecarIP is reserved for documentation (RFC 5737), so no simulated pod has it. The sidecar only
// reports it to istiod.
const sidecarIP = "192.0.2.2"

// optionalComponents lets a drill choose the versions of KEDA, istiod and Traefik.
func optionalComponents() map[string]func(*Params) bool {
	out := moves.KEDAComponents((*Params).UserObjects)
	out[scenario.Istiod] = func(p *Params) bool { return p.needs().Has(cluster.CapabilityScriptedMesh) }
	out[scenario.Traefik] = scenario.NeedsTraefik[*Params]
	return out
}

// checkIstiod rejects withIstiod if a sidecar cannot follow the Rollout's weights.
func (p *Params) checkIstiod() error {
	if !p.WithIstiod {
		return nil
	}
	refuse := func(reason string) error { return scenario.NewFieldError("withIstiod", "%s", reason) }
	switch {
	case p.LiveRollout != nil:
		return refuse("Reckon does not connect to the istiod of an existing cluster; remove withIstiod, or omit --context")
	case p.Script.shared().MeshNote() != "":
		return refuse("the sidecar follows one istiod for the whole run, so the script cannot evict istiod; use a separate run for each")
	case rollouts.Routing(p.Routing) == rollouts.RoutingNone:
		return refuse("the Rollout has no trafficRouting, so istiod delivers no weights; remove withIstiod, or route with Istio")
	}
	objects := p.UserObjects()
	if objects == nil || slices.Contains(p.UserRollout.OverriddenParams, "routing") {
		return nil
	}
	refs := rolloutspec.VirtualServicePaths(objects.Workload())
	if len(refs) == 0 {
		return refuse("the Rollout has no trafficRouting.istio, so istiod delivers no weights; remove withIstiod")
	}
	if !slices.ContainsFunc(refs, func(ref string) bool {
		name, _ := userobjects.Get(objects.Workload(), ref+".name").(string)
		return routesSidecars(objects.Find("VirtualService", name))
	}) {
		return refuse("no VirtualService of the Rollout has an HTTP route for sidecars, and gateways and TCP or TLS routes are not checked; " +
			"remove withIstiod, or add \"mesh\" to spec.gateways and a Service to spec.hosts")
	}
	return nil
}

// routesSidecars reports whether a VirtualService has HTTP routes that can apply to sidecars.
func routesSidecars(vs *unstructured.Unstructured) bool {
	if vs == nil {
		return false
	}
	appliesToMesh := func(field string) bool {
		gateways, _ := userobjects.Get(vs, field).([]any)
		return slices.Contains(gateways, "mesh") || len(gateways) == 0 && field == "spec.gateways"
	}
	return slices.ContainsFunc(userobjects.Items(vs, "spec.http"), func(route string) bool {
		return appliesToMesh("spec.gateways") ||
			slices.ContainsFunc(userobjects.Items(vs, route+".match"), func(match string) bool { return appliesToMesh(match + ".gateways") })
	})
}

// runWithSidecar runs the script while a sidecar records istiod's configuration. istiod starts after
// the set-up, so the sidecar's first configuration is that of the steady Rollout.
func runWithSidecar(ctx context.Context, s *runner.Executor) error {
	st := s.Driver
	err := s.Run(ctx, driver.Step{Name: "start istiod", Do: func(ctx context.Context) error {
		if err := st.XDS.Start(ctx, component.IstiodSettings{}); err != nil {
			return err
		}
		return st.XDS.Connect(ctx, recording.XDSProxy{Name: routing.SidecarName, Namespace: st.Namespace, Pod: "reckon-client", IP: sidecarIP})
	}})
	if err != nil {
		return err
	}
	return st.XDS.Sync(ctx, routing.SidecarSynced) // istiod had the quiet period to see the last write
}
