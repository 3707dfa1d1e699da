package deployment

import "fmt"

// SetSurgeAndUnavailable edits maxSurge and maxUnavailable.
func (m *Machine) SetSurgeAndUnavailable(surge, unavailable IntOrPercent) {
	m.change(fmt.Sprintf("surge %s unavailable %s", surge, unavailable),
		func(s *Spec) { s.Surge, s.Unavailable = surge, unavailable })
}

// HoldPodsInTerminating keeps deleted pods in the terminating state until FinishTermination.
func (m *Machine) HoldPodsInTerminating() { m.slow = true }

// FinishTermination removes all terminating pods.
func (m *Machine) FinishTermination() {
	for i := range m.sets {
		m.sets[i].ExistingPods = m.sets[i].StatusReplicas
	}
	m.record("terminated", nil)
}
