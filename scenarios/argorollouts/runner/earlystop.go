package runner

import (
	"time"

	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/prestop"
	"reckon.dev/reckon/harness/model/podstop"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/routing"
	"reckon.dev/reckon/scenarios/shared/timescale"
)

// warnsOfEarlyStops reports whether the plan shows how the user's pods stop. The sample Rollout has short
// scale-down delays only to save time, so it counts only if the user's parameters concern this loss.
func (p *RolloutPlan) warnsOfEarlyStops() bool {
	switch {
	case p.capabilities.Has(cluster.CapabilityTraffic): // real pods show by themselves when they stop
		return false
	case p.paramSource == nil:
		return p.Requests.UsesTraefik || p.Requests.ProxyDelay != nil || p.hasUserScript() && p.Spec.DynamicStableScale
	case p.paramSource.Objects == nil:
		return false
	}
	// In older recordings, a hook has no annotation with its time.
	var pod corev1.PodTemplateSpec
	if manifest.ConvertUnstructured(p.podTemplate(), &pod) != nil {
		return false
	}
	return podstop.FormatPreStop(prestop.Delay(&pod.Spec)) == "" || pod.Annotations[podstop.PreStopAnnotation] != ""
}

// podTemplate returns the pod template of the user's manifests, or nil.
func (p *RolloutPlan) podTemplate() map[string]any {
	if p.paramSource == nil || p.paramSource.Objects == nil {
		return nil
	}
	return tree.MapAt(p.paramSource.Objects.TemplateSource().Object, "spec", "template")
}

// addEarlyStop adds the warning about the worst early stop in the trace, if there is one. If the preStop
// hook may prevent it, it adds a note on that assumption instead.
func (p *RolloutPlan) addEarlyStop(out *judge.Prediction, forRun bool) {
	if !p.warnsOfEarlyStops() || p.isUnpredicted() {
		return
	}
	annotations := map[string]string{
		podstop.PreStopAnnotation: tree.StringAt(p.podTemplate(), "metadata", "annotations", podstop.PreStopAnnotation)}
	serving, known := podstop.ServingTime(annotations, p.Requests.StopSettings())
	gap, found := p.shortestScaleDownGap()
	stop := routing.EarlyStop{Router: routing.SlowerRouter(p.Router(), p.Requests), Gap: gap, Serving: serving}
	if !found || stop.Exposure() <= 0 {
		return
	}
	switch {
	case known && !forRun: // a run reports the early stops that it recorded
		out.Warnings = append(out.Warnings, stop.Warning())
	case !known && p.Requests.UsesTraefik:
		out.Notes = append(out.Notes, "Simulated pods run only the sleep of the preStop hook. If the rest of the hook keeps "+
			"a pod serving, set the parameter preStop to the whole time.")
	case !known:
		out.Notes = append(out.Notes, stop.HookAssumption())
	}
}

// shortestScaleDownGap returns the shortest time from a shift of traffic to the scale-down that follows it.
func (p *RolloutPlan) shortestScaleDownGap() (shortest time.Duration, found bool) {
	tracker := routing.ShiftTracker{ShortenedDelays: timescale.ScaleDownDelays(p.shortenedTimes)}
	for _, r := range append([]rollouts.Row{p.InitialRow}, p.Rows...) {
		for _, v := range p.Versions {
			gap, ok := tracker.Observe(time.Duration(r.AtSeconds)*time.Second, v, routing.VersionState{Percent: p.routedPercent(&r, v),
				Size: r.SizeByVersion.Of(v), Replicas: r.Replicas, HasReadyPods: r.AvailableByVersion.Of(v) > 0})
			if ok && (!found || gap < shortest) {
				shortest, found = gap, true
			}
		}
	}
	return shortest, found
}

// routedPercent returns the share of the traffic whose destinations select a version.
func (p *RolloutPlan) routedPercent(r *rollouts.Row, version string) float64 {
	share := func(selector string, percent int) float64 {
		if selector == "" || selector == version {
			return float64(percent)
		}
		return 0
	}
	to, weight := p.targets(r), min(r.CanaryWeight, 100)
	switch {
	case p.isBlueGreen():
		return share(r.ActiveSelector, 100)
	case p.Spec.TrafficEntersStableService:
		return share(to.Stable, 100)
	case p.IsBasicCanary():
		return 100
	}
	return share(to.Stable, 100-weight) + share(to.Canary, weight)
}
