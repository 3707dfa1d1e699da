package deployment

import "fmt"

// DeploymentMove is a change applied to a Deployment in steady state.
type DeploymentMove func(*Machine)

// DeployVersion returns a move that deploys a version whose pods all become available, one by one.
func DeployVersion(version string) DeploymentMove {
	return DeployWithReadyLimit(version, NoAvailabilityLimit)
}

// DeployWithReadyLimit returns a move that deploys a version of which at most ready pods become available.
// The rollout stalls if that is fewer than spec.replicas.
func DeployWithReadyLimit(version string, ready int) DeploymentMove {
	return func(m *Machine) {
		m.LimitAvailable(version, ready)
		m.Deploy(version)
	}
}

// ScaleTo returns a move that changes the Deployment's spec.replicas.
func ScaleTo(replicas int) DeploymentMove { return func(m *Machine) { m.Scale(replicas) } }

// LiftReadyLimit returns a move that lets all pods of a version become available again.
func LiftReadyLimit(version string) DeploymentMove {
	return func(m *Machine) { m.LimitAvailable(version, NoAvailabilityLimit) }
}

// InitialVersion is the fully available version that Simulate starts with.
const InitialVersion = "v1"

// settleLimit returns the maximum number of simulation steps for one move. It is far above what any
// rollout needs, because each pod is created and becomes available at most twice.
func settleLimit(spec Spec) int { return 1000 + 100*spec.MaxTotalReplicas() }

// Simulate starts from InitialVersion, applies each move, runs both controllers until nothing
// changes, and returns the trace. If a rollout stalls, the last row has its exact pod counts.
func Simulate(spec Spec, moves ...DeploymentMove) (Trace, error) {
	if err := spec.Validate(); err != nil {
		return Trace{}, err
	}
	m := NewMachine(spec)
	m.Deploy(InitialVersion)
	moves = append([]DeploymentMove{(*Machine).ResetTrace}, moves...)
	m.RunUntilStable(settleLimit(spec))
	for _, move := range moves {
		move(m)
		if limit := settleLimit(m.spec); m.RunUntilStable(limit) == limit {
			return m.Trace(), fmt.Errorf("the simulated Deployment did not reach a steady state within %d steps", limit)
		}
	}
	return m.Trace(), nil
}
