package rollouts

import "slices"

// Undo models the undo command and reports whether the revision exists. Revision 0 is the previous
// one.
func (m *Machine) Undo(revision int) bool {
	version, ok := UndoTarget(m.world.ReplicaSets, revision)
	if ok {
		m.Deploy(version)
	}
	return ok
}

// SetRollbackWindow edits rollbackWindow.revisions.
func (m *Machine) SetRollbackWindow(revisions int) {
	spec := *m.spec
	spec.RollbackWindowRevisions = revisions
	m.spec = &spec
	m.wake("edit rollbackWindow")
}

// Errors returns the distinct reconcile errors.
func (t Trace) Errors() []string {
	var out []string
	for _, r := range t.Rows {
		if r.Err != "" && !slices.Contains(out, r.Err) {
			out = append(out, r.Err)
		}
	}
	return out
}

// SizeSequence returns the successive values of a version's spec.replicas.
func (t Trace) SizeSequence(version string) []int {
	return t.ValueSequence(func(r Row) int { return r.SizeByVersion.Of(version) })
}
