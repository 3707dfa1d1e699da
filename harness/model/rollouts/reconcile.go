package rollouts

import "fmt"

// Reasons of the Kubernetes events that the Argo Rollouts controller emits.
const (
	EventCompleted    = "RolloutCompleted"
	EventAborted      = "RolloutAborted"
	EventSkipSteps    = "SkipSteps"
	EventStep         = "RolloutStepCompleted"
	EventPaused       = "RolloutPaused"
	EventResumed      = "RolloutResumed"
	EventWeight       = "TrafficWeightUpdated"
	EventScaling      = "ScalingReplicaSet"
	EventNew          = "NewReplicaSetCreated"
	EventSwitch       = "SwitchService"
	EventSubsetUpdate = "UpdatedDestinationRule"
)

// reconciler holds the state of one reconcile, like upstream's rolloutContext. It reads the
// snapshot in start and writes to the machine's world. Only selector changes are visible within the
// same reconcile. rollout/canary.go:20 (v1.8.2)
type reconciler struct {
	m     *Machine
	rules Rules
	start World

	newStatus Status
	decision  Decision
	// rule is the deciding rule, if it is not the branch of decision.
	rule   Rule
	held   string
	events []string
	err    string
	// weightFirst is true if the weight was written before the subsets.
	weightFirst bool

	removeAbort bool
	clearPause  bool
	endPause    bool
	addPause    bool
	addAbort    bool
	// failed is true if an analysis failed, which aborts the update. retried is true in the first
	// reconcile after a retry.
	failed, retried bool
}

// notifyWatcher passes the current world to the OnStateChange callback, if any.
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
	s := p.start.Status
	p.newStatus = s
	if p.m.spec.BlueGreen != nil {
		p.blueGreen()
		return
	}
	changed := s.StepsHash != p.m.steps || (s.Current != "" && s.Current != w.Template)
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
	if !p.scale() {
		p.pause()
	}
	p.analyseStep()
	p.syncStatus()
}

// findNew creates the desired ReplicaSet if it is missing and gives it the highest revision.
// endsEarly marks a reconcile that only scales or only resets the status; v1.7 creates no
// ReplicaSet in those. rollout/sync.go:51 (v1.7.2)
func (p *reconciler) findNew(endsEarly bool) {
	w := &p.m.world
	rs := find(w.Sets, w.Template)
	if rs == nil {
		if endsEarly && !p.rules.CreateBeforePass {
			return
		}
		w.Sets = append(w.Sets, ReplicaSet{Version: w.Template, BornAt: w.Now})
		rs = &w.Sets[len(w.Sets)-1]
		p.event(EventNew, "%s", rs.Version)
	}
	for _, other := range w.Sets {
		if other.Version != rs.Version && other.Revision >= rs.Revision {
			rs.Revision = other.Revision + 1
		}
	}
	rs.Revision = max(rs.Revision, 1)
	p.m.start = append(p.m.start[:0], w.Sets...)
	p.start.Sets = p.m.start
}

// view returns the inputs of the formulas, with the status from the start of the reconcile.
func (p *reconciler) view() View {
	s := p.start.Status
	v := View{
		Spec: *p.m.spec, Status: s, Aborted: p.aborted(),
		New: find(p.start.Sets, p.start.Template), Stable: find(p.start.Sets, s.Stable),
	}
	p.m.others = p.m.others[:0] // identical for all views of one reconcile
	for _, rs := range p.start.Sets {
		if rs.Version != p.start.Template && rs.Version != s.Stable {
			p.m.others = append(p.m.others, rs)
		}
	}
	v.Others = p.m.others
	return v
}

func (p *reconciler) aborted() bool { return (p.start.Status.Abort || p.failed) && !p.removeAbort }

// scaled reports whether spec.replicas changed since the new or stable ReplicaSet was last sized
// (isScalingEvent). Such a reconcile only resizes ReplicaSets and skips Services and routing.
// rollout/sync.go:320 (v1.8.2); v1.7 checks every ReplicaSet with pods (:332)
func (p *reconciler) scaled() bool {
	for _, rs := range p.start.Sets {
		if rs.Version != p.start.Template && rs.Version != p.start.Status.Stable && !p.rules.AnyReplicaSetScales {
			continue
		}
		if rs.Size > 0 && rs.Desired != nil && *rs.Desired != p.m.spec.Replicas {
			p.rule = RuleScaling
			return true
		}
	}
	return false
}

func (p *reconciler) event(reason, format string, args ...any) {
	if p.m.watcher == nil {
		p.events = append(p.events, reason+": "+fmt.Sprintf(format, args...))
	}
}

func (p *reconciler) inWindow() bool {
	s := p.start
	return InWindow(s.Sets, s.Template, s.Status.Stable, p.m.spec.WindowRevisions)
}

// reconcileServices updates the Service selectors. rollout/service.go:253 (v1.8.2)
func (p *reconciler) reconcileServices() {
	v, w := p.view(), &p.m.world
	if v.Spec.PingPong { // rollout/service.go:245 (v1.8.2)
		if !v.Status.FullyPromoted() {
			p.ensureService(&w.CanaryService, "canary", v.New, false)
		}
		return
	}
	p.ensureService(&w.StableService, "stable", v.Stable, true)
	if v.rollingBackToStable() {
		return // the stable pods could not take the load yet
	}
	p.ensureService(&w.CanaryService, "canary", v.New, true)
}

// ensureService switches a selector once the ReplicaSet has an available pod. When it first adopts
// the Service, all pods must be available. rollout/service.go:293 (v1.8.2)
func (p *reconciler) ensureService(svc *Service, name string, rs *ReplicaSet, check bool) {
	if p.m.spec.Routing != RoutingServices || rs == nil || svc.Selector == rs.Version {
		return
	}
	if check && (rs.Available == 0 || !svc.Managed && !rs.fullyAvailable()) {
		return
	}
	*svc = Service{Selector: rs.Version, Managed: true}
	p.event(EventSwitch, "%s to %s", name, rs.Version)
}

// reconcileTraffic updates the routing and returns false if an error ends the reconcile.
// rollout/trafficrouting.go:156 (v1.8.2)
func (p *reconciler) reconcileTraffic() bool {
	v, w := p.view(), &p.m.world
	if v.Spec.basic() {
		return true
	}
	p.decision = p.rules.decide(v)
	if p.decision.Panics {
		return p.fail("recovered from panic")
	}
	want := p.decision.DesiredWeight
	if p.decision.Branch == "C" && !v.Spec.PingPong && (!v.Spec.DynamicStableScale || want == 0) {
		p.ensureService(&w.CanaryService, "canary", v.Stable, false)
	}
	p.removeHeader()
	if !p.rules.stableReady(v, want) {
		p.held = "G"
		return true
	}
	p.setHeader(v)
	if p.rules.EarlyZeroWeight && (v.New == nil || v.New.Available == 0) && v.Status.Weights.Canary > 0 {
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
	weights := Weights{Canary: want, Stable: v.Spec.maxWeight() - want, CanaryVersion: canary, StableVersion: stable}
	if !v.Status.HasWeights || v.Status.Weights != weights {
		p.event(EventWeight, "from %d to %d", v.Status.Weights.Canary, want)
		p.newStatus.HasWeights, p.newStatus.Weights = true, weights
	}
	return true
}

// setWeight models the Istio router's SetWeight. If the Rollout lists no routes, it patches the
// first unnamed route. Since v1.8.3 it also patches a named route if that is the only one; once a
// managed route is added, it patches neither. rollout/trafficrouting/istio/istio.go:905 (v1.8.2)
func (p *reconciler) setWeight(want int) {
	w := &p.m.world
	if p.m.spec.RoutesOmitted && (!p.rules.OnlyRouteNeedsNoName || w.Header) {
		return
	}
	w.Weight = want
	if p.m.spec.SecondService {
		w.Second = want
	}
}

// removeHeader models RemoveManagedRoutes, which runs before the stable availability check. Since
// v1.8 it also runs whenever the canary has no available pod. rollout/trafficrouting.go:225
// (v1.8.2)
func (p *reconciler) removeHeader() {
	switch p.decision.Branch {
	case "B", "C", "E":
		p.m.world.Header = false
	case "D":
		if p.rules.EmptyCanaryLosesHeader {
			p.m.world.Header = false
		}
	}
}

// setHeader creates or removes the managed route during the single reconcile in which a
// setHeaderRoute step is current. rollout/trafficrouting.go:272 (v1.8.2)
func (p *reconciler) setHeader(v View) {
	step := v.step()
	if step == nil || step.Header == "" || v.New == nil || v.New.Revision <= 1 {
		return
	}
	p.m.world.Header = step.Header == HeaderSet
}

// hashes returns the two versions that share the traffic. During a rollback to stable, the canary
// is the previously desired version. rollout/trafficrouting.go:187 (v1.8.2)
func (p *reconciler) hashes(v View) (canary, stable string) {
	if v.New != nil {
		canary = v.New.Version
	}
	if v.Stable != nil {
		stable = v.Stable.Version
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
	d := p.rules.DecideSubsets(v, p.start.Sets, canary, stable)
	if !d.Write {
		p.held = "I"
		if d.Fails {
			return p.fail("delaying destination rule switch: ReplicaSet " + d.Blocking + " not fully available")
		}
		return true
	}
	if next := (Subsets{Canary: canary, Stable: stable}); p.m.world.Subsets != next {
		p.m.world.Subsets = next
		p.event(EventSubsetUpdate, "canary %s, stable %s", canary, stable)
	}
	return true
}

func (p *reconciler) fail(err string) bool {
	p.err = err
	return false
}
