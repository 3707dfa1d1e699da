package report

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// briefWorkloadGroups limits the sentences about the user's workloads at the start of a result.
const briefWorkloadGroups = 8

// A workloadFinding describes the result for a workload. Those with a lower rank need more attention.
type workloadFinding struct {
	rank int
	text string
}

func (g GateResult) findingFor(w gate.WorkloadResult) workloadFinding {
	unexpectedAmong := func(ids []string) string {
		views := g.changeViews(func(e changes.Entry) bool { return isUnexpected(e) && slices.Contains(ids, e.ID) })
		return text.JoinFirst(lists.Map(views, func(c changeView) string { return c.ID }), briefRows, ", ")
	}
	switch shown, possible := unexpectedAmong(w.Changes), unexpectedAmong(w.MayAffect); {
	case shown != "":
		return workloadFinding{0, "affected by " + shown}
	case w.Gap != "":
		return workloadFinding{1, "some moves were not compared: " + w.Gap}
	case possible != "":
		return workloadFinding{2, "may be affected by " + possible + ", which other cases show"}
	case len(w.Changes) > 0:
		return workloadFinding{3, "only known or accepted changes"}
	}
	return workloadFinding{4, "no change in its test case"}
}

// workloadSentences describes what affects which of the user's workloads, the worst first.
func (g GateResult) workloadSentences() (out []string) {
	groups := lists.GroupBy(g.Workloads, g.findingFor)
	slices.SortStableFunc(groups, func(a, b []gate.WorkloadResult) int {
		return g.findingFor(a[0]).rank - g.findingFor(b[0]).rank
	})
	for i, group := range groups {
		if i == briefWorkloadGroups {
			rest := len(slices.Concat(groups[i:]...))
			return append(out, fmt.Sprintf("Not shown: %s; -v lists all.", count(rest, "more Rollout")))
		}
		out = append(out, fmt.Sprintf("%s: %s.", workloadNames(group), g.findingFor(group[0]).text))
	}
	return out
}

func workloadNames(all []gate.WorkloadResult) string {
	return briefList(lists.Map(all, func(w gate.WorkloadResult) string { return w.Name }))
}

func briefList(names []string) string { return text.JoinFirst(names, briefNames, ", ") }

// describeWorkloads states how the user's workloads ran.
func (g GateResult) describeWorkloads() []string {
	if len(g.Workloads) == 0 {
		return nil
	}
	ran := lists.Filter(g.Workloads, func(w gate.WorkloadResult) bool { return w.Case > 0 })
	cases := lists.GroupBy(ran, func(w gate.WorkloadResult) int { return w.Case })
	out := []string{fmt.Sprintf("Your Rollouts: %s for %d of %d, with few simulated pods and simulated analyses. "+
		"The report of each run lists the substitutions.", count(len(cases), "test case"), len(ran), len(g.Workloads))}
	incomplete := lists.Filter(ran, func(w gate.WorkloadResult) bool { return len(w.Replaced) > 0 })
	if len(incomplete) > 0 {
		fields := slices.Concat(lists.Map(incomplete, func(w gate.WorkloadResult) []string { return w.Replaced })...)
		out = append(out, fmt.Sprintf("Could not run in %s: %s.", workloadNames(incomplete),
			briefList(lists.Unique(fields))))
	}
	return out
}

// workloadTable lists each of the user's workloads.
func (g GateResult) workloadTable() judge.Table {
	out := judge.Table{Title: "Your Rollouts", Head: []string{"Rollout", "Result", "Changes in its test case", "Case"}}
	for _, w := range g.Workloads {
		out.Rows = append(out.Rows,
			[]string{w.Name, g.findingFor(w).text, strings.Join(w.Changes, ", "), fmt.Sprint(w.Case)})
	}
	return out
}
