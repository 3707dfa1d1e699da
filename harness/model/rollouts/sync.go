package rollouts

import "strconv"

// resetStatus models the first reconcile after the template or the steps change, which does nothing
// else. rollout/canary.go:372 (v1.8.2)
func (p *reconciler) resetStatus() {
	s, v := &p.newStatus, p.view()
	s.CurrentVersion, s.StepsHash = p.start.TemplateVersion, p.m.steps
	s.PromoteFull, s.CurrentStepIndex = false, 0
	p.clearPause, p.removeAbort = true, true
	p.m.world.analyses, p.m.world.experiment = analysisRuns{}, experimentRun{}
	p.rule = RuleResetStatus
	if v.NewReplicaSet != nil && len(v.Spec.Steps) > 0 {
		switch {
		case v.Status.StableVersion == v.NewReplicaSet.Version:
			p.event(EventSkipSteps, "Rollback to stable ReplicaSets")
			s.CurrentStepIndex = len(v.Spec.Steps)
		case p.inWindow() && v.NewReplicaSet.SpecReplicas > 0:
			p.event(EventSkipSteps, "Rollback to active ReplicaSets within RollbackWindow")
			s.CurrentStepIndex = len(v.Spec.Steps)
			p.rule = RuleRollbackToActive
		}
	}
	p.patch()
}

// syncStatus computes and stores the status of a canary Rollout (upstream's
// syncRolloutStatusCanary). Within rollbackWindow, every reconcile clears pauses and aborts and
// moves the step index to the end. rollout/canary.go:390 (v1.8.2)
func (p *reconciler) syncStatus() {
	s, v := &p.newStatus, p.view()
	s.CurrentVersion = p.start.TemplateVersion
	n := len(v.Spec.Steps)
	if v.Status.PromoteFull || p.inWindow() {
		p.clearPause, p.removeAbort = true, true
		if n > 0 {
			s.CurrentStepIndex = n
		}
	}
	if reason := p.promoteReason(v); reason != "" {
		p.promote(reason)
		p.patch()
		return
	}
	if p.aborted() {
		s.CurrentStepIndex = 0
		if s.StableVersion == s.CurrentVersion {
			s.CurrentStepIndex = n
		}
		p.patch()
		return
	}
	if step := v.step(); step != nil && p.stepDone(v, step) {
		// Within rollbackWindow the index can exceed the number of steps by one, because the step
		// was read before the index moved.
		s.CurrentStepIndex++
		p.endPause = true
		p.m.world.analyses.step, p.m.world.analyses.stepIndex = analysisAbsent, 0
		p.event(EventStepCompleted, strconv.Itoa(s.CurrentStepIndex), "/", strconv.Itoa(n), " (", step.String(), ")")
	}
	p.patch()
}

// promoteReason returns the reason to promote, or "" if it is too early (shouldFullPromote). It
// reads the stored step index, not the one that this reconcile advanced. rollout/sync.go:937
// (v1.8.2)
func (p *reconciler) promoteReason(v View) string {
	if v.StableReplicaSet == nil {
		return "Initial deploy"
	}
	if p.aborted() || v.NewReplicaSet == nil || !p.rules.enoughToPromote(v) {
		return ""
	}
	switch {
	case v.Status.PromoteFull:
		return "Full promotion requested"
	case p.inWindow():
		return "Rollback within window"
	case p.rules.FastRollback && v.Status.StableVersion == v.NewReplicaSet.Version:
		return "Fast rollback"
	case len(v.Spec.Steps) == 0 || v.Status.CurrentStepIndex == len(v.Spec.Steps):
		return "Completed all " + strconv.Itoa(len(v.Spec.Steps)) + " canary steps"
	}
	return ""
}

func (r ReleaseRules) enoughToPromote(v View) bool {
	if !r.PromotesWithSurplusPods {
		return v.NewReplicaSet.Available == v.Spec.Replicas
	}
	return v.NewReplicaSet.Available >= v.Spec.Replicas || r.thresholdMet(v.Spec, v.NewReplicaSet, v.Spec.Replicas)
}

// promote marks the desired ReplicaSet as stable. rollout/sync.go:1003 (v1.8.2)
func (p *reconciler) promote(reason string) {
	s := &p.newStatus
	p.clearPause, p.removeAbort = true, true
	s.PromoteFull, s.ScaleUpPreviewCheckPoint = false, false
	s.CurrentStepIndex = len(p.m.spec.Steps)
	if s.StableVersion != s.CurrentVersion {
		s.StableVersion = s.CurrentVersion
		p.event(EventCompleted, reason)
	}
}

// stepDone reports whether the current canary step is complete (upstream's
// completedCurrentCanaryStep). rollout/canary.go:319 (v1.8.2)
func (p *reconciler) stepDone(v View, step *CanaryStep) bool {
	switch {
	case step.Pause != nil:
		return p.pauseDone(v, step.Pause)
	case step.SetCanaryScale != nil, step.SetWeight != nil:
		return p.rules.IsAtDesiredReplicas(v, p.newStatus.weights())
	case step.Analysis:
		return p.passed(PositionStep)
	case step.Experiment != nil:
		return p.start.experiment.phase == analysisPassed
	}
	return step.Header != ""
}

// pauseDone reports whether the user removed the pause condition or the pause expired.
// rollout/pause.go:185 (v1.8.2)
func (p *reconciler) pauseDone(v View, pause *Pause) bool {
	if v.Status.ControllerPause && !v.Status.isPausedByStrategy() {
		return true
	}
	return v.Status.isPausedByStrategy() && !pause.Indefinite && p.m.world.NowSeconds >= v.Status.PausedAt+pause.Seconds
}

// pause starts the pause of the current pause step (reconcileCanaryPause). rollout/canary.go:125
// (v1.8.2)
func (p *reconciler) pause() {
	v := p.view()
	step := v.step()
	if v.Status.PromoteFull || step == nil || step.Pause == nil || v.Status.Paused || v.Status.ControllerPause {
		return
	}
	p.addPause = true
}

// patch stores the new status (persistRolloutStatus, CalculatePauseStatus). rollout/pause.go:59
// (v1.8.2)
func (p *reconciler) patch() {
	s, was := &p.newStatus, &p.start.Status
	p.conditions(s, was)
	s.Abort = p.aborted() || p.addAbort || p.failed // adding an abort wins over removing it (rollout/pause.go, CalculateAbortStatus)
	s.Paused, s.ControllerPause, s.PausedAt = false, false, 0
	switch {
	case s.Abort || p.clearPause || p.endPause && was.isPausedByStrategy():
	case was.isPausedByStrategy():
		s.Paused, s.ControllerPause, s.PausedAt = true, was.ControllerPause, was.PausedAt
	case p.addPause && !p.endPause:
		s.Paused, s.ControllerPause, s.PausedAt = true, true, p.m.world.NowSeconds
	}
	s.Inconclusive = !s.Abort && !p.clearPause && (was.Inconclusive || p.addInconclusive)
	s.OnlyInconclusive = s.Inconclusive && !s.Paused
	if s.Inconclusive {
		s.Paused, s.ControllerPause = true, true
	}
	if s.Paused && !was.Paused {
		p.event(EventPaused, p.pauseReason())
	} else if was.Paused && !s.Paused && !s.Abort {
		p.event(EventResumed, "Rollout is resumed")
	}
	p.m.world.Status = *s
}

// patchScaled stores the status after a scaling event. Upstream's syncReplicasOnly starts from a
// copy of the status instead of an empty one, so it preserves a pending promote, and the pause that
// an abort has not removed yet.
func (p *reconciler) patchScaled() {
	p.patch()
	s, was := &p.m.world.Status, &p.start.Status
	if was.ControllerPause && !was.Paused {
		s.ControllerPause = true
	}
	if s.Abort {
		s.Paused, s.ControllerPause, s.PausedAt = was.Paused, was.ControllerPause, was.PausedAt
		s.Inconclusive, s.OnlyInconclusive = was.Inconclusive, was.OnlyInconclusive
	}
}

func (p *reconciler) pauseReason() string {
	if p.addInconclusive {
		return "InconclusiveAnalysisRun"
	}
	if p.m.spec.BlueGreen != nil {
		return "BlueGreenPause"
	}
	return "CanaryPauseStep"
}
