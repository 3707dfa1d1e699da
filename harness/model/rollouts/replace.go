package rollouts

// ReplaceController starts a controller with the given rules in place of the current one. The new
// controller knows an update in progress only from the status, the ReplicaSet annotations and the
// routes.
func (m *Machine) ReplaceController(rules ReleaseRules) {
	m.rules, m.controllerDown = rules, false
	m.wake("start %s", rules.Group)
}

// InvalidateStepsHash makes the stored step hash differ from the computed one, as happens when
// another release serialized the steps differently. See UpgradeHistory.ChangeVersion.
func (m *Machine) InvalidateStepsHash() { m.world.Status.StepsHash = "" }

// IsControllerDown reports whether no controller runs.
func (m *Machine) IsControllerDown() bool { return m.controllerDown }
