package changes

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// sampleOf returns a short text that matches an expression.
func sampleOf(expression *regexp.Regexp) string {
	parsed, _ := syntax.Parse(expression.String(), syntax.Perl)
	var write func(*syntax.Regexp) string
	write = func(r *syntax.Regexp) string {
		switch r.Op {
		case syntax.OpLiteral:
			return string(r.Rune)
		case syntax.OpCharClass:
			return string(max(r.Rune[0], min('A', r.Rune[1])))
		case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
			return "x"
		case syntax.OpAlternate, syntax.OpCapture, syntax.OpPlus, syntax.OpStar:
			return write(r.Sub[0])
		case syntax.OpConcat:
			return strings.Join(lists.Map(r.Sub, write), "")
		}
		return ""
	}
	return write(parsed)
}

var versionByRole = strings.NewReplacer("canary", "v2", "stable", "v1", "earlier", "v0")

// startValue is the value of a sample's field before its step.
const startValue = "start"

// sampleChange returns a change that a pattern matches, in a step with the versions of versionByRole.
func sampleChange(p pattern) states.Change {
	out := states.Change{Object: sampleOf(p.kind), Field: sampleOf(p.field)}
	if role, isSet := strings.CutSuffix(out.Object, " ReplicaSet"); isSet {
		out.Object = "ReplicaSet " + versionByRole.Replace(role)
	}
	values := map[direction][2]string{more: {"1", "2"}, fewer: {"2", "1"}, isSet: {states.Unset, "x"},
		isUnset: {"x", states.Unset}, kept: {"x", startValue}, updated: {startValue, "x"}}[p.direction]
	if p.direction == "" {
		values = [2]string{sampleOf(p.old), sampleOf(p.new)}
	}
	for i, value := range values {
		if slices.Contains([]string{"canary", "stable", "earlier"}, value) {
			values[i] = versionByRole.Replace(value)
		}
	}
	out.Old, out.New = values[0], values[1]
	return out
}

// A sample is a step that shows a row, on two releases between which it applies.
type sample struct {
	options Options
	fields  []string
	step    states.Difference
}

func firstAlternatives(all []string) []string {
	return lists.Map(all, func(alternatives string) string { return strings.Split(alternatives, " or ")[0] })
}

func sampleFor(component string, r row, change states.Change) sample {
	s := sample{options: Options{Component: component, OldRelease: "v1.0.0", NewRelease: r.Releases[0]},
		fields: firstAlternatives(r.Needs),
		step: states.Difference{Move: 1, Kind: append(slices.Clone(r.Moves), "resync")[0], Stable: "v1", Current: "v2",
			Changes: []states.Change{change}, Runs: 1, RunsNeeded: states.ConfirmingRuns}}
	s.step.Start = states.State{change.Object: {change.Field: startValue}}
	for _, name := range firstAlternatives(r.When) {
		s.step.Conditions = append(s.step.Conditions, states.Condition(name))
	}
	for _, name := range firstAlternatives(r.After) {
		s.step.LaterConditions = append(s.step.LaterConditions, states.Condition(name))
	}
	return s
}

// isLabelledBy reports whether a row labels the step. For a problem, its change names what both versions break.
func (s sample) isLabelledBy(r row) bool {
	c := Case{Number: 1, Fields: s.fields, Comparison: states.Comparison{Differences: []states.Difference{s.step}}}
	entries, _ := Group([]Case{c}, s.options)
	if change := s.step.Changes[0]; r.Effect == Existing {
		c.Problems = c.Differences
		c.Problems[0].Harm = []states.Harm{{Breach: states.Breach{Guarantee: states.Guarantee(change.Field),
			Detail: change.New, Size: 1}}}
		entries = GroupProblems([]Case{c}, s.options)
	}
	return slices.ContainsFunc(entries, func(e Entry) bool { return e.row != nil && e.row.ID == r.ID })
}

// nearMisses returns the samples that differ from s in one respect, by that respect.
func (s sample) nearMisses(r row) map[string]sample {
	out := map[string]sample{}
	add := func(name string, change func(*sample)) {
		miss := s
		change(&miss)
		out[name] = miss
	}
	add("the opposite", func(m *sample) {
		c := s.step.Changes[0]
		c.Old, c.New = c.New, c.Old
		m.step.Changes = []states.Change{c}
	})
	add("earlier releases", func(m *sample) { m.options.NewRelease = "v1.0.1" })
	if r.Effect != Existing {
		add("a fork", func(m *sample) { m.options.OldRelease = m.options.NewRelease })
	}
	for i, field := range s.fields {
		add("without "+field, func(m *sample) { m.fields = slices.Delete(slices.Clone(s.fields), i, i+1) })
	}
	for i, condition := range s.step.Conditions {
		add("not "+string(condition), func(m *sample) {
			m.step.Conditions = slices.Delete(slices.Clone(s.step.Conditions), i, i+1)
		})
	}
	if r.After != nil {
		add("a condition that the move ends", func(m *sample) {
			m.step.Conditions, m.step.LaterConditions = slices.Concat(s.step.Conditions, s.step.LaterConditions), nil
		})
	}
	if r.Moves != nil {
		add("another move", func(m *sample) { m.step.Kind = recording.MoveKind("evict") })
	}
	return out
}

func TestARowLabelsOnlyItsOwnChange(t *testing.T) {
	t.Parallel()
	for component, rows := range loadRows() {
		for _, r := range rows {
			for _, change := range lists.Map(r.Changes, sampleChange) {
				s := sampleFor(component, r, change)
				if !s.isLabelledBy(r) {
					t.Errorf("%s does not label %v", r.ID, change)
				}
				for name, miss := range s.nearMisses(r) {
					if miss.isLabelledBy(r) {
						t.Errorf("%s also labels %v in the case of %s", r.ID, change, name)
					}
				}
			}
		}
	}
}
