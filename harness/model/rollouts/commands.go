package rollouts

// Command returns the Rollout status that results from a kubectl-argo-rollouts command.
type Command func(spec Spec, status Status) Status

// Abort patches status.abort. pkg/kubectl-argo-rollouts/cmd/abort/abort.go:30 (v1.8.2)
func Abort(_ Spec, s Status) Status {
	s.Abort = true
	return s
}

// Retry clears status.abort. pkg/kubectl-argo-rollouts/cmd/retry/retry.go:19 (v1.8.2)
func Retry(_ Spec, s Status) Status {
	s.Abort = false
	return s
}

// Promote ends a pause. Without a pause it skips the current step, even if that step's pods are
// still starting. pkg/kubectl-argo-rollouts/cmd/promote/promote.go:163 (v1.8.2)
func Promote(spec Spec, s Status) Status {
	if s.Paused {
		s.Paused = false
		return s
	}
	return SkipStep(spec, s)
}

// SkipStep returns the status after promote --skip-current-step.
// pkg/kubectl-argo-rollouts/cmd/promote/promote.go:144 (v1.8.2)
func SkipStep(spec Spec, s Status) Status {
	if s.CurrentStepIndex < len(spec.Steps) {
		s.CurrentStepIndex++
	}
	return s
}

// SkipAllSteps returns the status after promote --skip-all-steps, which moves the step index to the
// end without setting promoteFull. pkg/kubectl-argo-rollouts/cmd/promote/promote.go:156 (v1.8.2)
func SkipAllSteps(spec Spec, s Status) Status {
	s.CurrentStepIndex = len(spec.Steps)
	return s
}

// PromoteFull returns the status after promote --full, which does nothing if the Rollout is already
// promoted. pkg/kubectl-argo-rollouts/cmd/promote/promote.go:159 (v1.8.2)
func PromoteFull(_ Spec, s Status) Status {
	if s.CurrentVersion != s.StableVersion {
		s.PromoteFull = true
	}
	return s
}

var commands = map[MoveKind]Command{
	MoveAbort: Abort, MoveRetry: Retry, MovePromote: Promote, MoveSkipCurrentStep: SkipStep, MoveSkipAllSteps: SkipAllSteps,
	MovePromoteFull: PromoteFull,
}

// command patches the status. A watch sees the patch before the controller reacts and possibly
// reverts it.
func (m *Machine) command(act MoveKind) {
	m.world.Status = commands[act](*m.spec, m.world.Status)
	m.recordExternalWrite(string(act))
	m.wake("%s", act)
}

// UndoTarget returns the version that undo applies. Revision 0 selects the second highest revision,
// whether or not it was promoted. pkg/kubectl-argo-rollouts/cmd/undo/undo.go:143 (v1.8.2)
func UndoTarget(sets []ReplicaSet, revision int) (string, bool) {
	latest, previous := -1, -1
	for i, rs := range sets {
		switch {
		case revision > 0 && rs.Revision == revision:
			return rs.Version, true
		case revision > 0:
		case latest < 0 || sets[latest].Revision < rs.Revision:
			latest, previous = i, latest
		case previous < 0 || sets[previous].Revision < rs.Revision:
			previous = i
		}
	}
	if previous < 0 {
		return "", false
	}
	return sets[previous].Version, true
}

// Undo models the undo command and reports whether the revision exists. Revision 0 is the previous
// one.
func (m *Machine) Undo(revision int) bool {
	version, ok := UndoTarget(m.world.ReplicaSets, revision)
	if ok {
		m.Deploy(version)
	}
	return ok
}
