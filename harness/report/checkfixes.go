package report

import (
	"fmt"
	"io"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// maxFixedNames limits the workloads and the files that are listed for one fix without --verbose.
const maxFixedNames = 5

// WriteFixOutcomes writes what --fix or --diff did, under a label such as "fixed". It writes equal
// outcomes once, with all their workloads.
func WriteFixOutcomes(w io.Writer, label string, all []findings.FixOutcome, o TextOptions) error {
	t, limit := newTextWriter(w, o), maxFixedNames
	if o.Verbose {
		limit = fullDetail.others
	}
	key := func(f findings.FixOutcome) [4]string {
		return [4]string{string(f.Rule), f.Description, f.Cost, f.Obstacle}
	}
	for _, same := range lists.GroupBy(all, key) {
		var workloads, files []string
		for _, f := range same {
			workloads, files = append(workloads, workloadLabel(f.Workload)), append(files, f.Files...)
		}
		first := same[0]
		t.paragraph(fmt.Sprintf("%s  %s  ", label, first.Rule), text.JoinFirst(lists.Unique(workloads), limit, ", "))
		if first.Description != "" {
			t.paragraph(indent, fixText([]findings.Fix{{Description: first.Description, Cost: first.Cost}}, 0))
		}
		if first.Obstacle != "" {
			t.paragraph(indent, "Reason: "+strings.TrimSuffix(first.Obstacle, ".")+".")
		} else {
			t.paragraph(indent, text.JoinFirst(lists.Unique(files), limit, ", "))
		}
		t.print("\n")
	}
	return t.err
}

// hasApplicableFix reports whether --fix would try to fix a problem.
func hasApplicableFix(p findings.Problem) bool { return len(p.Fixes) > 0 && p.Fixes[0].Diff != "" }
