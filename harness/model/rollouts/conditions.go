package rollouts

// Reasons of the condition Progressing. utils/conditions/conditions.go (v1.8.2)
const (
	ReasonUpdated   = "ReplicaSetUpdated"
	ReasonNotReady  = "ReplicaSetNotAvailable"
	ReasonAvailable = "NewReplicaSetAvailable"
	ReasonPaused    = "RolloutPaused"
	ReasonResumed   = "RolloutResumed"
	ReasonRetry     = "RolloutRetry"
	ReasonAborted   = "RolloutAborted"
	ReasonTimedOut  = "ProgressDeadlineExceeded"
)

// Progress models the Rollout's Progressing condition: its reason, and when the progress deadline
// timer started.
type Progress struct {
	Reason string `json:"reason,omitempty"`
	At     int    `json:"at,omitempty"`
}

// Counts holds the pod counts of the Rollout status.
type Counts struct {
	Replicas  int `json:"replicas"`
	Updated   int `json:"updated"`
	Available int `json:"available"`
}

// checkPaused models checkPausedConditions, which starts every reconcile. A pause stops the
// progress deadline timer; a resume or retry restarts it. rollout/sync.go:487 (v1.8.2)
func (p *reconciler) checkPaused() {
	s := p.start.Status
	reason := s.Progress.Reason
	switch aborted := reason == ReasonAborted; {
	case aborted && !s.Abort:
		reason, p.retried = ReasonRetry, true
	case aborted, p.rules.CompletedIsNotPaused && s.Stable != "" && s.FullyPromoted():
		return
	case s.Paused && reason != ReasonPaused:
		reason = ReasonPaused
	case !s.Paused && reason == ReasonPaused:
		reason = ReasonResumed
	default:
		return
	}
	progress := Progress{Reason: reason, At: p.start.Now}
	p.m.world.Status.Progress, p.start.Status.Progress = progress, progress
}

// conditions marks the update as healthy, progressing or timed out (calculateRolloutConditions).
// rollout/sync.go:588 (v1.8.2)
func (p *reconciler) conditions(s *Status, was Status) {
	v := p.view()
	s.Counts = p.counted()
	became := was.Healthy
	s.Healthy = !was.Paused && p.healthy(s)
	became = became && !s.Healthy
	set := func(reason string) bool {
		if s.Progress.Reason == reason {
			return false
		}
		s.Progress = Progress{Reason: reason, At: p.start.Now}
		return true
	}
	if p.aborted() {
		if set(ReasonAborted) {
			p.event(EventAborted, "Rollout aborted update")
		}
		return
	}
	switch {
	case p.healthy(s):
		set(ReasonAvailable)
	case progresses(was, *s) || became:
		s.Progress = Progress{Reason: ReasonUpdated, At: p.start.Now}
		if became && s.Stable == s.Current {
			s.Progress.Reason = ReasonNotReady
		}
	case !p.indefinite(v) && !p.scalingDown(v) && p.timedOut(*s):
		if set(ReasonTimedOut) || p.m.spec.ProgressDeadlineAbort {
			p.deadlineAbort(s, v)
		}
	}
}

// deadlineAbort aborts a timed-out update if progressDeadlineAbort is set. Since v1.10 it skips
// completed updates. rollout/sync.go:687 (v1.8.2), :589 (v1.10.1)
func (p *reconciler) deadlineAbort(s *Status, v View) {
	if !p.m.spec.ProgressDeadlineAbort || p.rules.DeadlineSparesCompleted && s.Stable == s.Current {
		return
	}
	p.event(EventAborted, "ReplicaSet has timed out progressing")
	p.addAbort = true
	if p.rules.DeadlineSparesCompleted { // runs before the conditions, so they show the abort at once
		s.Progress = Progress{Reason: ReasonAborted, At: p.start.Now}
		p.event(EventAborted, "Rollout aborted update")
	}
}

// counted returns the pod counts at the start of this reconcile.
func (p *reconciler) counted() Counts {
	var c Counts
	for _, rs := range p.start.Sets {
		c.Replicas += rs.Created
		c.Available += rs.Available
		if rs.Version == p.start.Template {
			c.Updated = rs.Created
		}
	}
	return c
}

// healthy models RolloutHealthy. utils/conditions/conditions.go:286 (v1.8.2)
func (p *reconciler) healthy(s *Status) bool {
	n := p.m.spec.Replicas
	return s.Counts == Counts{n, n, n} && s.Stable != "" && s.Stable == s.Current && s.Index == len(p.m.spec.Steps)
}

// progresses reports whether the status change counts as progress (RolloutProgressing).
// utils/conditions/conditions.go:253 (v1.8.2)
func progresses(was, s Status) bool {
	return s.Counts.Updated != was.Counts.Updated ||
		s.Counts.Replicas-s.Counts.Updated < was.Counts.Replicas-was.Counts.Updated ||
		s.Counts.Available > was.Counts.Available ||
		s.Stable != was.Stable || s.Index != was.Index || s.StepsHash != was.StepsHash
}

// indefinite reports whether the current step is exempt from the progress deadline
// (isIndefiniteStep). rollout/sync.go:563 (v1.8.2)
func (p *reconciler) indefinite(v View) bool {
	step := v.step()
	return step != nil && (step.Pause != nil || step.Analysis) || v.Status.Paused
}

// scalingDown models isWaitingForReplicaSetScaleDown. rollout/sync.go:575 (v1.8.2)
func (p *reconciler) scalingDown(v View) bool {
	for _, rs := range v.Others {
		if rs.Deadline != nil {
			return true
		}
	}
	return false
}

// timedOut models RolloutTimedOut. utils/conditions/conditions.go:341 (v1.8.2)
func (p *reconciler) timedOut(s Status) bool {
	switch s.Progress.Reason {
	case "", ReasonAborted, ReasonPaused:
		return false
	case ReasonTimedOut:
		return true
	}
	return s.Progress.At+p.m.spec.progressDeadline() < p.start.Now
}

// NextTimeout returns the seconds until the progress deadline expires, or false if none is pending.
func (m *Machine) NextTimeout() (seconds int, ok bool) {
	p := &reconciler{m: m, rules: m.rules, start: m.World()}
	s, v := m.Status(), p.view()
	switch s.Progress.Reason {
	case "", ReasonAborted, ReasonPaused, ReasonTimedOut, ReasonAvailable:
		return 0, false
	}
	if s.Abort || p.indefinite(v) || p.scalingDown(v) || p.healthy(&s) {
		return 0, false
	}
	left := s.Progress.At + m.spec.progressDeadline() + 1 - m.world.Now
	return left, left > 0 // an expired deadline goes unnoticed if every reconcile fails
}
