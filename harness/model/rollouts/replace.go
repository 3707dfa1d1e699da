package rollouts

// Replace puts a release with these rules in the controller's place. It takes over what
// is stored: status, annotations of ReplicaSets and routes are all that a controller
// knows of an update under way.
func (m *Machine) Replace(rules Rules) {
	m.rules, m.away = rules, false
	m.wake("start %s", rules.Group)
}

// ForgetSteps makes the hash of the steps in the status one that the controller does not
// compute, as another release may have written the steps otherwise: see Life.Change.
func (m *Machine) ForgetSteps() { m.world.Status.StepsHash = "" }

// Away says that no controller runs.
func (m *Machine) Away() bool { return m.away }
