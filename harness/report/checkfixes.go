package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// maxFixedNames limits the workloads and the files that are listed for one fix without --verbose.
const maxFixedNames = 5

// WriteFixOutcomes writes what --fix or --diff did, under a label such as "fixed". It writes outcomes of one
// kind once, with all their workloads and the first fix. With --verbose, only equal outcomes are of one kind.
func WriteFixOutcomes(w io.Writer, label string, all []findings.FixOutcome, o TextOptions) error {
	t, limit := newTextWriter(w, o), maxFixedNames
	if o.Verbose {
		limit = fullDetail.others
	}
	key := func(f findings.FixOutcome) [4]string {
		if o.Verbose {
			return [4]string{string(f.Rule), f.Cost, f.Obstacle, f.Description + strings.Join(editLines(f), "")}
		}
		return [4]string{string(f.Rule), f.Cost, f.Obstacle}
	}
	for _, same := range lists.GroupBy(all, key) {
		var workloads, sharers, files []string
		for _, f := range same {
			workloads, files = append(workloads, workloadLabel(f.Workload)), append(files, f.Files...)
			sharers = append(sharers, lists.Map(f.SharedWith, workloadLabel)...)
		}
		first := same[0]
		t.paragraph(fmt.Sprintf("%s  %s  ", label, first.Rule), text.JoinFirst(lists.Unique(workloads), limit, ", "))
		if slices.ContainsFunc(same, func(f findings.FixOutcome) bool { return f.Description != first.Description }) {
			first.Description += ", and the like for the others"
		}
		if first.Description != "" {
			t.paragraph(indent, fixText([]findings.Fix{{Description: first.Description, Cost: first.Cost}}, 0))
		}
		if first.Obstacle != "" {
			for _, line := range editLines(first) {
				t.paragraph(indent, line)
			}
			t.paragraph(indent, "Reason: "+strings.TrimSuffix(first.Obstacle, ".")+".")
		} else {
			t.paragraph(indent, text.JoinFirst(lists.Unique(files), limit, ", "))
			isOther := func(name string) bool { return !slices.Contains(workloads, name) }
			sharers = lists.Filter(lists.Unique(sharers), isOther)
			if len(sharers) > 0 {
				t.paragraph(indent, "Also used by "+text.JoinFirst(sharers, limit, ", ")+".")
			}
		}
		t.print("\n")
	}
	return t.err
}

// editLines returns one line for each object that a fix changes.
func editLines(f findings.FixOutcome) []string {
	return lists.Map(f.Edits, func(e findings.ObjectEdit) string {
		fields := lists.Map(e.Fields, func(c findings.FieldChange) string {
			if c.New == "" {
				return "remove " + c.Path
			}
			return "set " + c.Path + " to " + c.New
		})
		return "Edit of " + e.Object + ": " + strings.Join(fields, "; ")
	})
}

// hasApplicableFix reports whether --fix would try to fix a problem.
func hasApplicableFix(p findings.Problem) bool { return len(p.Fixes) > 0 && p.Fixes[0].Diff != "" }
