package rollouts

import "strconv"

// Reasons of the Kubernetes events that the Argo Rollouts controller emits.
const (
	EventCompleted            = "RolloutCompleted"
	EventAborted              = "RolloutAborted"
	EventSkipSteps            = "SkipSteps"
	EventStepCompleted        = "RolloutStepCompleted"
	EventPaused               = "RolloutPaused"
	EventResumed              = "RolloutResumed"
	EventWeightUpdated        = "TrafficWeightUpdated"
	EventScalingReplicaSet    = "ScalingReplicaSet"
	EventNewReplicaSetCreated = "NewReplicaSetCreated"
	EventSwitchService        = "SwitchService"
	EventSubsetUpdate         = "UpdatedDestinationRule"
)

// reconciler holds the state of one reconcile, like upstream's rolloutContext. It reads the
// snapshot in start and writes to the machine's world. Only selector changes are visible within the
// same reconcile. rollout/canary.go:20 (v1.8.2)
type reconciler struct {
	m     *Machine
	rules ReleaseRules
	start World
	// cachedView holds the part of view that depends only on the ReplicaSets in start.
	cachedView View

	newStatus Status
	decision  WeightDecision
	// rule is the deciding rule, if it is not the branch of decision.
	rule   Rule
	held   string
	events []string
	err    string
	// weightFirst is true if the weight was written before the subsets.
	weightFirst bool
	// hasCreated is true if the last ReplicaSet was created in this reconcile.
	hasCreated bool
	// sizesAfterCleanup becomes Row.SizesAfterCleanup.
	sizesAfterCleanup PodsByVersion

	removeAbort bool
	clearPause  bool
	endPause    bool
	addPause    bool
	addAbort    bool
	// addInconclusive is true if an inconclusive analysis pauses the update.
	addInconclusive bool
	// failed is true if an analysis failed, which aborts the update. retried is true in the first
	// reconcile after a retry.
	failed, retried bool
	// cancelsAnalysis becomes Row.CancelsAnalysis.
	cancelsAnalysis bool
}

// notifyWatcher passes the simulated cluster state to the OnStateChange callback, if there is one.
func (p *reconciler) notifyWatcher() {
	if p.m.watcher != nil {
		if by := (decisionSource{p.decision.Branch, p.rule, p.held}); by != (decisionSource{}) {
			p.m.by = by // otherwise keep the previous reconcile's value
		}
		p.m.watcher(&p.m.world)
	}
}

func (p *reconciler) reconcile() {
	w := &p.m.world
	p.checkPaused()
	s := &p.start.Status
	p.newStatus = *s
	if p.m.spec.BlueGreen != nil {
		p.blueGreen()
		return
	}
	changed := s.StepsHash != p.m.steps || (s.CurrentVersion != "" && s.CurrentVersion != w.TemplateVersion)
	scaling := p.scaled()
	p.findNew(changed || scaling)
	p.removeAbort = s.FullyPromoted() && s.Abort // rollout/controller.go:572 (v1.8.2)
	if scaling {
		p.scale()
		p.patchScaled()
		return
	}
	if changed {
		p.resetStatus()
		return
	}
	if p.restart() {
		return
	}
	p.reconcileServices()
	if !p.reconcileTraffic() {
		return
	}
	p.reconcileExperiment()
	p.analyse()
	if !p.addInconclusive && !p.scale() {
		p.pause()
	}
	p.syncStatus()
}

// findNew creates the desired ReplicaSet if it is missing and gives it the highest revision.
// endsEarly marks a reconcile that only scales or only resets the status; v1.7 creates no
// ReplicaSet in those. rollout/sync.go:51 (v1.7.2)
func (p *reconciler) findNew(endsEarly bool) {
	w := &p.m.world
	rs := find(w.ReplicaSets, w.TemplateVersion)
	if rs == nil {
		if endsEarly && !p.rules.CreatesReplicaSetUpFront {
			return
		}
		w.ReplicaSets = append(w.ReplicaSets, ReplicaSet{Version: w.TemplateVersion, CreatedAtSeconds: w.NowSeconds})
		rs = &w.ReplicaSets[len(w.ReplicaSets)-1]
		p.hasCreated = true
		p.event(EventNewReplicaSetCreated, rs.Version)
	}
	for _, other := range w.ReplicaSets {
		if other.Version != rs.Version && other.Revision >= rs.Revision {
			rs.Revision = other.Revision + 1
		}
	}
	rs.Revision = max(rs.Revision, 1)
	p.m.start = append(p.m.start[:0], w.ReplicaSets...)
	p.start.ReplicaSets, p.cachedView = p.m.start, View{}
}

// view returns the spec, status and ReplicaSets as they were at the start of the reconcile.
func (p *reconciler) view() View {
	if p.cachedView.Spec == nil {
		p.buildView()
	}
	v := p.cachedView
	v.Status, v.Aborted = &p.start.Status, p.aborted()
	return v
}

func (p *reconciler) buildView() {
	v := &p.cachedView
	v.Spec = p.m.spec
	v.NewReplicaSet = find(p.start.ReplicaSets, p.start.TemplateVersion)
	v.StableReplicaSet = find(p.start.ReplicaSets, p.start.Status.StableVersion)
	p.m.others = p.m.others[:0]
	for i := range p.start.ReplicaSets {
		if rs := &p.start.ReplicaSets[i]; rs != v.NewReplicaSet && rs != v.StableReplicaSet {
			p.m.others = append(p.m.others, *rs)
		}
	}
	v.OtherReplicaSets = p.m.others
}

func (p *reconciler) aborted() bool { return (p.start.Status.Abort || p.failed) && !p.removeAbort }

// scaled reports whether spec.replicas changed since the new or stable ReplicaSet was last sized
// (isScalingEvent). Such a reconcile only resizes ReplicaSets and skips Services and routing.
// rollout/sync.go:320 (v1.8.2); v1.7 checks every ReplicaSet with pods (:332)
func (p *reconciler) scaled() bool {
	for _, rs := range p.start.ReplicaSets {
		if rs.Version != p.start.TemplateVersion && rs.Version != p.start.Status.StableVersion && !p.rules.ScalingEventChecksAllSets {
			continue
		}
		if rs.SpecReplicas > 0 && rs.DesiredReplicasAnnotation != nil && *rs.DesiredReplicasAnnotation != p.m.spec.Replicas {
			p.rule = RuleScalingEvent
			return true
		}
	}
	return false
}

// event records an event whose message consists of the given parts.
func (p *reconciler) event(reason string, parts ...string) {
	if p.m.watcher != nil {
		return
	}
	text := append(append(make([]byte, 0, 128), reason...), ": "...)
	for _, part := range parts {
		text = append(text, part...)
	}
	p.events = append(p.events, string(text))
}

func (p *reconciler) inWindow() bool {
	s := &p.start
	return IsInRollbackWindow(s.ReplicaSets, s.TemplateVersion, s.Status.StableVersion, p.m.spec.RollbackWindowRevisions)
}

// reconcileServices updates the Service selectors. rollout/service.go:253 (v1.8.2)
func (p *reconciler) reconcileServices() {
	v, w := p.view(), &p.m.world
	if v.Spec.PingPong { // rollout/service.go:245 (v1.8.2)
		if !v.Status.FullyPromoted() {
			p.ensureService(&w.CanaryService, "canary", v.NewReplicaSet, false)
		}
		return
	}
	p.ensureService(&w.StableService, "stable", v.StableReplicaSet, true)
	if v.rollingBackToStable() {
		return // the stable pods could not take the load yet
	}
	p.ensureService(&w.CanaryService, "canary", v.NewReplicaSet, true)
}

// ensureService switches a selector once the ReplicaSet has an available pod. When it first adopts
// the Service, all pods must be available. rollout/service.go:293 (v1.8.2)
func (p *reconciler) ensureService(svc *Service, name string, rs *ReplicaSet, check bool) {
	modelled := p.m.spec.Routing == RoutingServices || p.m.spec.TrafficEntersStableService && name == "stable"
	if !modelled || rs == nil || svc.Selector == rs.Version {
		return
	}
	if check && (rs.Available == 0 || !svc.ManagedByController && !rs.fullyAvailable()) {
		return
	}
	*svc = Service{Selector: rs.Version, ManagedByController: true}
	p.event(EventSwitchService, name, " to ", rs.Version)
}

// reconcileTraffic updates the routing and returns false if an error ends the reconcile.
// rollout/trafficrouting.go:156 (v1.8.2)
func (p *reconciler) reconcileTraffic() bool {
	v, w := p.view(), &p.m.world
	if v.Spec.basic() {
		return true
	}
	p.decision = p.rules.decide(v)
	if p.decision.DividesByZero {
		return p.fail("recovered from panic")
	}
	want := p.decision.DesiredWeight
	if p.decision.Branch == "C" && !v.Spec.PingPong && (!v.Spec.DynamicStableScale || want == 0) {
		p.ensureService(&w.CanaryService, "canary", v.StableReplicaSet, false)
	}
	p.removeHeader()
	if !p.rules.stableReady(v, want) {
		p.held = "G"
		return true
	}
	p.setHeader(v)
	if p.rules.WritesWeightBeforeSubsets && (v.NewReplicaSet == nil || v.NewReplicaSet.Available == 0) && v.Status.Weights.Canary > 0 {
		p.weightFirst = true
		p.setWeight(want)
		p.notifyWatcher()
	}
	canary, stable := p.hashes(v)
	if !p.updateSubsets(v, canary, stable) {
		return false
	}
	p.notifyWatcher()
	p.setWeight(want)
	w.RoutedExperiment = p.routedExperiment(v)
	weights := Weights{Canary: want, Stable: v.Spec.maxWeight() - want, CanaryVersion: canary, StableVersion: stable}
	if !v.Status.HasWeights || v.Status.Weights != weights {
		p.event(EventWeightUpdated, "from ", strconv.Itoa(v.Status.Weights.Canary), " to ", strconv.Itoa(want))
		p.newStatus.HasWeights, p.newStatus.Weights = true, weights
	}
	return true
}

// setWeight writes the canary weight to the VirtualService, as the Istio router's SetWeight does.
// If the Rollout lists no routes, it patches the first unnamed route. Since v1.8.3 it also patches
// a named route if that is the only one; once a managed route is added, it patches neither.
// rollout/trafficrouting/istio/istio.go:905 (v1.8.2)
func (p *reconciler) setWeight(want int) {
	w := &p.m.world
	if p.m.spec.RoutesOmitted && (!p.rules.PatchesSoleUnlistedRoute || w.HasHeaderRoute) {
		return
	}
	w.CanaryWeight = want
	if p.m.spec.HasSecondVirtualService {
		w.SecondCanaryWeight = want
	}
}

// removeHeader deletes the route that a setHeaderRoute step created (upstream's
// RemoveManagedRoutes). It runs before the check for enough stable pods. Since v1.8 it also runs
// whenever the canary has no available pod. rollout/trafficrouting.go:225 (v1.8.2)
func (p *reconciler) removeHeader() {
	switch p.decision.Branch {
	case "B", "C", "E":
		p.m.world.HasHeaderRoute = false
	case "D":
		if p.rules.EmptyCanaryRemovesRoutes {
			p.m.world.HasHeaderRoute = false
		}
	}
}

// setHeader creates or removes the managed route during the single reconcile in which a
// setHeaderRoute step is current. rollout/trafficrouting.go:272 (v1.8.2)
func (p *reconciler) setHeader(v View) {
	step := v.step()
	if step == nil || step.Header == "" || v.NewReplicaSet == nil || v.NewReplicaSet.Revision <= 1 {
		return
	}
	p.m.world.HasHeaderRoute = step.Header == HeaderSet
}

// hashes returns the canary and stable versions between which the traffic is split. During a
// rollback to stable, the canary is the previously desired version.
// rollout/trafficrouting.go:187 (v1.8.2)
func (p *reconciler) hashes(v View) (canary, stable string) {
	if v.NewReplicaSet != nil {
		canary = v.NewReplicaSet.Version
	}
	if v.StableReplicaSet != nil {
		stable = v.StableReplicaSet.Version
	}
	if p.decision.Branch == "A" {
		canary = v.Status.Weights.CanaryVersion
	}
	return canary, stable
}

func (p *reconciler) updateSubsets(v View, canary, stable string) bool {
	if v.Spec.Routing != RoutingSubsets {
		return true
	}
	d := p.rules.DecideSubsetUpdate(v, p.start.ReplicaSets, canary, stable)
	if !d.WritesDestinationRule {
		p.held = "I"
		if d.FailsReconcile {
			return p.fail("delaying destination rule switch: ReplicaSet " + d.BlockingVersion + " not fully available")
		}
		return true
	}
	if next := (Subsets{Canary: canary, Stable: stable}); p.m.world.Subsets != next {
		p.m.world.Subsets = next
		p.event(EventSubsetUpdate, "canary ", canary, ", stable ", stable)
	}
	return true
}

func (p *reconciler) fail(err string) bool {
	p.err = err
	return false
}
