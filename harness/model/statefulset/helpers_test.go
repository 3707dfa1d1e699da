package statefulset

import "slices"

// CheckHistory verifies a whole history and returns the first violation.
func CheckHistory(rules ReleaseRules, history []Event) error {
	c := NewChecker(rules)
	for _, e := range history {
		if err := c.Observe(e); err != nil {
			return err
		}
	}
	return nil
}

// FinalRow returns the last row, or the initial row if nothing happened.
func (t Trace) FinalRow() Row { return t.all()[len(t.Rows)] }

// DeletedOrdinals returns the ordinals of the pods that the controller deleted, in order.
func (t Trace) DeletedOrdinals() []int {
	return t.ordinals(func(r Row) bool { return r.Reason != "" && r.Event.Kind == PodTerminating })
}

// CreatedOrdinals returns the ordinals of the created pods, in order.
func (t Trace) CreatedOrdinals() []int {
	return t.ordinals(func(r Row) bool { return r.Event.Kind == PodAdded })
}

func (t Trace) ordinals(match func(Row) bool) []int {
	var out []int
	for _, r := range t.Rows {
		if match(r) {
			out = append(out, r.Event.Ordinal)
		}
	}
	return out
}

// History returns all events so far, in the form that Checker accepts.
func (w *World) History() []Event { return slices.Clone(w.history) }
