package rollouts

// Weights is status.canary.weights.
type Weights struct {
	Canary        int    `json:"canary"`
	Stable        int    `json:"stable"`
	CanaryVersion string `json:"canaryVersion,omitempty"`
	StableVersion string `json:"stableVersion,omitempty"`
}

// Status is the part of a Rollout's status that the controller's decisions read.
type Status struct {
	Stable          string  `json:"stable,omitempty"`
	Current         string  `json:"current,omitempty"`
	StepsHash       string  `json:"-"`
	Index           int     `json:"index"`
	Abort           bool    `json:"abort,omitempty"`
	PromoteFull     bool    `json:"promoteFull,omitempty"`
	ControllerPause bool    `json:"controllerPause,omitempty"`
	Paused          bool    `json:"paused,omitempty"`
	PausedAt        int     `json:"pausedAt,omitempty"`
	HasWeights      bool    `json:"hasWeights,omitempty"`
	Weights         Weights `json:"weights,omitzero"`
	// Active and PreviewSelector are the selectors recorded in status.blueGreen.
	Active  string `json:"active,omitempty"`
	Preview string `json:"preview,omitempty"`
	// CheckPoint is status.blueGreen.scaleUpPreviewCheckPoint. It is true once the preview is
	// approved and may scale to its full size.
	CheckPoint bool     `json:"checkPoint,omitempty"`
	Progress   Progress `json:"progress,omitzero"`
	// Healthy is the value of the Healthy condition.
	Healthy bool   `json:"healthy,omitempty"`
	Counts  Counts `json:"counts,omitzero"`
}

// FullyPromoted reports whether the desired ReplicaSet is the stable one.
// utils/rollout/rolloututil.go:19 (v1.8.2)
func (s Status) FullyPromoted() bool { return s.Stable == s.Current }

func (s Status) weights() *Weights {
	if !s.HasWeights {
		return nil
	}
	w := s.Weights
	return &w
}

// A ReplicaSet holds the pod counts and annotations of one revision of a Rollout.
type ReplicaSet struct {
	Version   string `json:"version"`
	BornAt    int    `json:"bornAt"` // creationTimestamp, whole seconds
	Revision  int    `json:"revision"`
	Size      int    `json:"size"`
	Created   int    `json:"created"`
	Available int    `json:"available"`
	// Deadline is the scale-down-deadline annotation, nil if there is none.
	Deadline *int `json:"deadline,omitempty"`
	// Desired is the desired-replicas annotation, or nil. It records the Rollout's spec.replicas
	// when this ReplicaSet was last scaled.
	Desired *int `json:"desired,omitempty"`
	// Experiment is true if an Experiment owns the ReplicaSet. rollbackWindow does not count such
	// ReplicaSets.
	Experiment bool `json:"experiment,omitempty"`
}

func (rs ReplicaSet) size() int      { return rs.Size }
func (rs ReplicaSet) available() int { return rs.Available }

// same reports whether two ReplicaSets are equal, comparing pointer fields by value.
func (rs ReplicaSet) same(other ReplicaSet) bool {
	if !equal(rs.Deadline, other.Deadline) || !equal(rs.Desired, other.Desired) {
		return false
	}
	rs.Deadline, rs.Desired = other.Deadline, other.Desired
	return rs == other
}

func equal(a, b *int) bool { return a == b || a != nil && b != nil && *a == *b }

// fullyAvailable models IsReplicaSetAvailable. utils/replicaset/replicaset.go:640 (v1.8.2)
func (rs ReplicaSet) fullyAvailable() bool {
	return rs.Size != 0 && rs.Available != 0 && rs.Size <= rs.Available
}

// The values of a Rollout's status.phase.
const (
	PhaseDegraded    = "Degraded"
	PhasePaused      = "Paused"
	PhaseProgressing = "Progressing"
	PhaseHealthy     = "Healthy"
)

// phase models CalculateRolloutPhase. utils/rollout/rolloututil.go:91 (v1.8.2)
func (m *Machine) phase() string {
	s, available, created := m.world.Status, 0, 0
	for _, rs := range m.world.Sets {
		available, created = available+rs.Available, created+rs.Created
	}
	updated := 0
	if rs := find(m.world.Sets, m.world.Template); rs != nil {
		updated = rs.Created
	}
	switch {
	case s.Progress.Reason == ReasonAborted, s.Progress.Reason == ReasonTimedOut:
		return PhaseDegraded
	case s.Paused:
		return PhasePaused
	case m.spec.basic() && created > updated:
		return PhaseProgressing
	case updated < m.spec.Replicas, available < updated, s.Stable == "", !s.FullyPromoted():
		return PhaseProgressing
	}
	return PhaseHealthy
}

// View is the snapshot from which one reconcile computes weights and sizes.
type View struct {
	Spec   Spec
	Status Status
	// New and StableReplicaSet are nil if the ReplicaSet does not exist. They may be the same
	// ReplicaSet.
	New, Stable *ReplicaSet
	// Others holds the ReplicaSets that are neither new nor stable.
	Others []ReplicaSet
	// Aborted is status.abort, unless this reconcile has already cleared it.
	// rollout/controller.go:572 (v1.8.2)
	Aborted bool
}

// step returns the current canary step, or nil if there are no steps left (GetCurrentCanaryStep).
// utils/replicaset/canary.go:452 (v1.8.2)
func (v View) step() *CanaryStep {
	if v.Status.Index < 0 || v.Status.Index >= len(v.Spec.Steps) {
		return nil
	}
	return &v.Spec.Steps[v.Status.Index]
}
