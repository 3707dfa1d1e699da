package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

// writeInputs lists every input of a check under its state and reason.
func writeInputs(t *textWriter, inputs []findings.Input) {
	type heading struct{ state, reason string }
	groups := lists.GroupBy(inputs, func(in findings.Input) heading { return heading{in.State, in.Reason} })
	slices.SortStableFunc(groups, func(a, b []findings.Input) int { return cmp.Compare(b[0].State, a[0].State) })
	for _, same := range groups {
		title := fmt.Sprintf("%s (%s)", strings.ReplaceAll(same[0].State, "-", " "), count(len(same), "input"))
		t.print("%s\n", Sanitize(strings.TrimSuffix(title+": "+same[0].Reason, " ")))
		for _, in := range same {
			text := in.File
			if in.Line > 0 {
				text = findings.Location{File: in.File, Line: in.Line}.String()
			}
			t.print("%s%s\n", indent, Sanitize(strings.TrimSpace(text+"  "+in.Object)))
		}
	}
}
