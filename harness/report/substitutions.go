package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// titleOfSubstitutions names manifests only if one was changed, because a built-in workload has none.
func titleOfSubstitutions(all []judge.Substitution) string {
	if slices.ContainsFunc(all, func(s judge.Substitution) bool { return s.Object != judge.ParamsObject }) {
		return "Differences from your manifests"
	}
	return "Changed parameters"
}

// substitutionTables lists how the applied objects differ from the user's manifests: the differences
// that could change the result, and the others. A table without rows is nil.
func substitutionTables(all []judge.Substitution) (relevant, routine *judge.Table) {
	return substitutionTable(titleOfSubstitutions(all), lists.Filter(all, func(s judge.Substitution) bool { return !s.Routine })),
		substitutionTable("Routine differences", lists.Filter(all, func(s judge.Substitution) bool { return s.Routine }))
}

func substitutionTable(title string, all []judge.Substitution) *judge.Table {
	if len(all) == 0 {
		return nil
	}
	return &judge.Table{
		Title: title, Head: []string{"Object", "Field", "Original", "In this run", "Reason"},
		Rows: lists.Map(all, func(s judge.Substitution) []string {
			return []string{s.Object, cmp.Or(s.Field, "whole object"), cmp.Or(s.Original, "-"), cmp.Or(s.Applied, "-"), s.Reason.String()}
		}),
	}
}

// maxChangesPerLine is how many substitutions with the same reason a brief line names.
const maxChangesPerLine = 4

// substitutionLines returns one line for each reason, with the changes that it caused. Unless all is
// set, it abbreviates long lists.
func substitutionLines(substitutions []judge.Substitution, all bool) []string {
	groups := lists.GroupBy(substitutions, func(s judge.Substitution) judge.Reason { return s.Reason })
	return lists.Map(groups, func(same []judge.Substitution) string {
		var changes []string
		object := ""
		for _, s := range same {
			changes, object = append(changes, describeSubstitution(s, s.Object != object)), s.Object
		}
		if n := len(changes) - maxChangesPerLine; n > 1 && !all {
			changes = append(changes[:maxChangesPerLine], fmt.Sprintf("and %d more", n))
		}
		return same[0].Reason.String() + ": " + strings.Join(changes, ", ")
	})
}

// describeSubstitution returns a phrase such as "Rollout checkout spec.replicas (20 → 4)".
func describeSubstitution(s judge.Substitution, withObject bool) string {
	text := s.Field
	if withObject || text == "" {
		text = strings.TrimSpace(s.Object + " " + text)
	}
	if s.Original != "" && s.Applied != "" {
		text += " (" + s.Original + " → " + s.Applied + ")"
	}
	return text
}

func (t *textWriter) substitutions(v judge.Verdict) {
	if len(v.Substitutions) == 0 || isUnusable(v) && !t.o.Verbose {
		return
	}
	shown := lists.Filter(v.Substitutions, func(s judge.Substitution) bool { return t.o.Verbose || !s.Routine })
	t.print("\n")
	title := titleOfSubstitutions(v.Substitutions)
	switch total := len(v.Substitutions); len(shown) {
	case 0:
		t.paragraph(indent, fmt.Sprintf("%s: %d routine, such as the namespace. Use -v to list them.", title, total))
	case total:
		t.paragraph(indent, fmt.Sprintf("%s (%d):", title, total))
	default:
		t.paragraph(indent, fmt.Sprintf("%s (%d, and %d routine that -v lists):", title, len(shown), total-len(shown)))
	}
	for _, line := range substitutionLines(shown, t.o.Verbose) {
		t.paragraph(indent+"- ", line)
	}
}

func (m *markdownWriter) substitutions(v judge.Verdict) {
	relevant, routine := substitutionTables(v.Substitutions)
	for _, t := range []*judge.Table{relevant, routine} {
		if t != nil {
			m.foldedTable(fmt.Sprintf("%s (%d)", t.Title, len(t.Rows)), *t)
		}
	}
}
