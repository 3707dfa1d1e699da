package rollouts

import "slices"

// blueGreen runs one reconcile of a blue-green Rollout (upstream's rolloutBlueGreen). It
// reconciles, in order, the preview Service, the ReplicaSet sizes, the pause, the active Service
// and the status. rollout/bluegreen.go:18 (v1.8.2)
func (p *reconciler) blueGreen() {
	s := p.start.Status
	changed := s.CurrentVersion != "" && s.CurrentVersion != p.start.TemplateVersion
	scaling := p.scaled()
	p.findNew(scaling)
	p.removeAbort = s.FullyPromoted() && s.Abort // rollout/controller.go:572 (v1.8.2)
	if scaling {
		p.scaleBlueGreen()
		p.cancelAnalysesOnScaleIn()
		p.patchScaled()
		return
	}
	if !s.Inconclusive { // haltProgress, rollout/context.go:134 (v1.8.2)
		p.selects(&p.m.world.PreviewService, "preview", p.start.TemplateVersion) // even without available pods: service.go:86
	}
	if changed {
		p.m.world.analyses = analysisRuns{}
	} else {
		p.restart()
		p.scaleBlueGreen()
		if !s.Inconclusive {
			p.pauseBlueGreen()
			p.switchActive()
		}
		p.analyse()
	}
	p.syncBlueGreen(changed)
}

// selects points a Service at version (switchServiceSelector). rollout/service.go:59 (v1.8.2)
func (p *reconciler) selects(svc *Service, name, version string) {
	if svc.ManagedByController && svc.Selector == version {
		return
	}
	*svc = Service{Selector: version, ManagedByController: true}
	p.event(EventSwitchService, name, " to ", version)
}

// scaleBlueGreen sizes the stable, new and old ReplicaSets of a blue-green Rollout (upstream's
// reconcileBlueGreenReplicaSets). Unlike the canary strategy, it continues after it has scaled one
// ReplicaSet. rollout/bluegreen.go:82 (v1.8.2)
func (p *reconciler) scaleBlueGreen() {
	p.removeDeadlines()
	v := p.view()
	if v.StableReplicaSet != nil {
		p.resize(v.StableReplicaSet, v.Spec.Replicas)
	}
	if v.StableReplicaSet == nil || v.NewReplicaSet == nil || v.StableReplicaSet.Version != v.NewReplicaSet.Version {
		p.scaleNew()
	}
	if v.Status.Inconclusive { // rollout/bluegreen.go:206 (v1.8.2)
		return
	}
	delayed, limit := 0, v.Spec.BlueGreen.ScaleDownDelayRevisionLimit
	for _, rs := range p.others(v) {
		if live := p.live(&rs); !p.selected(rs.Version) && live.SpecReplicas > 0 {
			size := 0 // beyond the limit, with or without a deadline: rollout/replicaset.go:287 and :299 (v1.8.2)
			if limit == nil || delayed < *limit {
				size = p.delayedSize(live, v.Spec.Replicas)
				delayed++
			}
			if size != live.SpecReplicas {
				p.resize(&rs, size)
			}
		}
	}
}

// previewSize returns the size of the new blue-green ReplicaSet (NewRSNewReplicas).
// utils/replicaset/replicaset.go:252 (v1.8.2)
func (v View) previewSize() int {
	s, preview := v.Status, v.Spec.BlueGreen.PreviewReplicas
	switch {
	case preview == nil, s.ActiveSelector == "", s.ActiveSelector == v.NewReplicaSet.Version, s.PromoteFull:
		return v.Spec.Replicas
	case v.NewReplicaSet.Version != s.CurrentVersion:
		return *preview
	case !s.Paused && s.ScaleUpPreviewCheckPoint:
		return v.Spec.Replicas
	}
	return *preview
}

// selected reports whether the status or a Service refers to version (isReplicaSetReferenced).
// rollout/replicaset.go:321 (v1.8.2)
func (p *reconciler) selected(version string) bool {
	s, w := p.start.Status, p.m.world
	return slices.Contains([]string{s.StableVersion, s.CurrentVersion, s.ActiveSelector, s.PreviewSelector,
		w.ActiveService.Selector, w.PreviewService.Selector}, version)
}

// delayedSize returns an old ReplicaSet's size during its scale-down delay (scaleDownDelayHelper).
// The reconcile that sets the deadline keeps the size. Later ones set it to waitingSize until the
// deadline. rollout/replicaset.go:282 (v1.8.2). The blue-green strategy passes spec.replicas
// (rollout/bluegreen.go:234), and the canary strategy the ReplicaSet's own size.
func (p *reconciler) delayedSize(rs *ReplicaSet, waitingSize int) int {
	switch {
	case rs.ScaleDownDeadline == nil:
		at := p.m.world.NowSeconds + p.m.spec.scaleDownDelay()
		rs.ScaleDownDeadline = &at
		return rs.SpecReplicas
	case *rs.ScaleDownDeadline > p.m.world.NowSeconds:
		return waitingSize
	}
	return 0
}

// fastTracked reports whether an update may skip its pause. Before v1.10, any ReplicaSet with a
// scale-down deadline at the start of the reconcile may, even if it was aborted or is newer than
// the stable one. rollout/bluegreen.go:113 (v1.8.2)
func (p *reconciler) fastTracked(v View) bool {
	active := p.m.world.ActiveService.Selector
	fast := v.NewReplicaSet.ScaleDownDeadline != nil
	if p.rules.FastRollback {
		fast = p.fastRollback(v)
	}
	return fast || v.Status.PromoteFull || active == "" || active == v.NewReplicaSet.Version
}

// fastRollback reports whether the desired ReplicaSet is the stable one, or an older one within
// rollbackWindow or its scale-down delay (upstream's isFastRollback). rollout/sync.go:955 (v1.10.1)
func (p *reconciler) fastRollback(v View) bool {
	if v.NewReplicaSet == nil || v.StableReplicaSet == nil {
		return false
	}
	if v.Status.StableVersion == v.NewReplicaSet.Version {
		return true
	}
	within := v.NewReplicaSet.ScaleDownDeadline != nil && *v.NewReplicaSet.ScaleDownDeadline > p.start.NowSeconds
	return v.NewReplicaSet.CreatedAtSeconds < v.StableReplicaSet.CreatedAtSeconds && (within || p.inWindow())
}

// ready reports whether the new ReplicaSet has all its desired pods available (ReadyForPause).
// utils/replicaset/bluegreen.go:33 (v1.8.2)
func (v View) ready() bool {
	size := v.previewSize()
	return v.NewReplicaSet.SpecReplicas == size && v.NewReplicaSet.Available == size
}

// saturated reports whether the new ReplicaSet is fully scaled and available (IsSaturated).
// utils/annotations/annotations.go:257 (v1.8.2)
func (v View) saturated() bool {
	replicas := v.Spec.Replicas
	return v.NewReplicaSet.SpecReplicas == replicas && v.NewReplicaSet.Available == replicas &&
		v.NewReplicaSet.DesiredReplicasAnnotation != nil && *v.NewReplicaSet.DesiredReplicasAnnotation == replicas
}

// pauseBlueGreen decides whether to start or end the pause before a blue-green promotion
// (upstream's reconcileBlueGreenPause). rollout/bluegreen.go:133 (v1.8.2)
func (p *reconciler) pauseBlueGreen() {
	v := p.view()
	s := v.Status
	switch {
	case s.Abort || !v.ready():
	case p.fastTracked(v), s.ScaleUpPreviewCheckPoint, !v.Spec.BlueGreen.pauses():
		p.endPause = true
	case !p.analysed():
	case s.Paused:
		p.endPause = p.pauseOver(v)
	default:
		p.addPause = !s.ControllerPause // otherwise the user has promoted it
	}
}

// pauseOver reports whether the pause before a blue-green promotion has ended (upstream's
// CompletedBlueGreenPause). With autoPromotionSeconds, a pause that the user ends starts again.
// rollout/pause.go:145 (v1.8.2)
func (p *reconciler) pauseOver(v View) bool {
	s, b := v.Status, v.Spec.BlueGreen
	switch {
	case p.addPause:
		return false
	case s.ScaleUpPreviewCheckPoint, !b.pauses():
		return true
	case b.RequiresManualPromotion:
		return s.ControllerPause && !s.Paused
	}
	return s.Paused && p.m.world.NowSeconds >= s.PausedAt+b.AutoPromotionSeconds
}

// switchActive points the active Service at the new version once it is promoted, or at the stable
// one after an abort (upstream's reconcileActiveService). The selector changes only when all
// spec.replicas pods are available, even after an abort. rollout/service.go:104 (v1.8.2)
func (p *reconciler) switchActive() {
	v, svc := p.view(), &p.m.world.ActiveService
	p.rule = RuleActiveService
	if !v.ready() || !v.saturated() {
		return
	}
	to := svc.Selector
	if p.fastTracked(v) || p.pauseOver(v) && p.analysed() {
		to = v.NewReplicaSet.Version
	}
	if v.Status.Abort {
		to = v.Status.StableVersion
	}
	p.selects(svc, "active", to)
}

// syncBlueGreen computes and stores the status of a blue-green Rollout (upstream's
// syncRolloutStatusBlueGreen). rollout/bluegreen.go:259 (v1.8.2)
func (p *reconciler) syncBlueGreen(changed bool) {
	s, v := &p.newStatus, p.view()
	s.CurrentVersion = p.start.TemplateVersion
	if changed { // upstream resets the checkpoint here, but recomputes it below
		p.clearPause, p.removeAbort = true, true
		s.PromoteFull = false
		p.rule = RulePreviewService
	}
	if v.Status.PromoteFull || p.inWindow() {
		p.clearPause, p.removeAbort = true, true
	}
	s.ActiveSelector, s.PreviewSelector = p.m.world.ActiveService.Selector, p.m.world.PreviewService.Selector
	if reason := p.blueGreenReason(v); reason != "" {
		p.promote(reason)
	} else {
		s.ScaleUpPreviewCheckPoint = p.checkPoint(v)
	}
	p.patch()
}

// ReasonRollbackWithinDelay starts the reason for a promotion that skips the post-promotion analysis. The
// controller continues it with the name of the ReplicaSet. rollout/sync.go:988 (v1.8.2)
const ReasonRollbackWithinDelay = "Rollback to"

// blueGreenReason returns the reason to promote, or "" if it is too early (shouldFullPromote).
// rollout/sync.go:962 (v1.8.2)
func (p *reconciler) blueGreenReason(v View) string {
	s := p.newStatus
	switch {
	case v.StableReplicaSet == nil, s.ActiveSelector == "":
		return "Initial deploy"
	case s.ActiveSelector != s.CurrentVersion:
		return ""
	case v.Status.PromoteFull:
		return "Full promotion requested"
	case p.inWindow():
		return "Rollback within window"
	case p.rules.FastRollback && p.fastRollback(v):
		return "Fast rollback"
	case p.aborted():
		return ""
	case !v.Spec.BlueGreen.HasPostPromotionAnalysis:
	case !p.rules.FastRollback && v.NewReplicaSet.ScaleDownDeadline != nil:
		return ReasonRollbackWithinDelay
	case !p.passed(PositionPostPromotion):
		return ""
	}
	return "Completed blue-green update"
}

// checkPoint reports whether the preview ReplicaSet is approved to grow from previewReplicaCount to
// its full size (upstream's calculateScaleUpPreviewCheckPoint). It reads the old status, so a
// checkpoint from the previous update survives a template change. rollout/bluegreen.go:322 (v1.8.2)
func (p *reconciler) checkPoint(v View) bool {
	preview := v.Spec.BlueGreen.PreviewReplicas
	switch {
	case preview == nil:
		return false
	case v.Status.ScaleUpPreviewCheckPoint:
		return true
	case !p.pauseOver(v), !p.analysed():
		return false
	}
	return v.NewReplicaSet.Available == *preview
}
