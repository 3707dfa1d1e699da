package testplan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/util/wildcard"
)

// maxDefaultRows limits a test that names no workloads to a few minutes on two cores.
const maxDefaultRows = 10

const manyReplicas = 5

// A stake is a reason to test a workload.
type stake struct {
	text string
	isOf func(*testedWorkload) bool
}

// stakes has the strongest reason first.
var stakes = []stake{
	{"errors of check", (*testedWorkload).hasError},
	{"Rollouts", (*testedWorkload).isRollout},
	{"outside traffic", func(w *testedWorkload) bool { return w.TakesOutsideTraffic }},
	{"unusual warnings", func(w *testedWorkload) bool {
		return slices.ContainsFunc(w.findings, func(f findings.Finding) bool {
			return f.Severity == findings.SeverityWarning && !f.IsMinor
		})
	}},
	{"many replicas", func(w *testedWorkload) bool { return w.MaxReplicas >= manyReplicas }},
}

func (w *testedWorkload) hasError() bool { return slices.ContainsFunc(w.findings, isError) }

// strongestStake returns an index in stakes, or -1.
func (w *testedWorkload) strongestStake() int {
	return slices.IndexFunc(stakes, func(s stake) bool { return s.isOf(w) })
}

// compareStakes puts the workload with more at stake first.
func compareStakes(a, b *testedWorkload) int {
	for _, s := range stakes {
		if hasIt := s.isOf(a); hasIt != s.isOf(b) {
			if hasIt {
				return -1
			}
			return 1
		}
	}
	return cmp.Compare(b.MaxReplicas, a.MaxReplicas)
}

// chooseByStake returns the workloads for a test that names none, in their order, and the sentence that says how it
// chose them unless those are all. Equivalent workloads count once, and none with an error is left out.
func chooseByStake(all []*testedWorkload) (chosen []*testedWorkload, how string) {
	left := all
	prefer := func(isPreferred func(*testedWorkload) bool) {
		if slices.ContainsFunc(left, isPreferred) {
			left = lists.Filter(left, func(w *testedWorkload) bool { return isPreferred(w) || w.hasError() })
		}
	}
	prefer(func(w *testedWorkload) bool { return w.IsDeployed })
	prefer(func(w *testedWorkload) bool { return w.IsOwn })
	prefer(func(w *testedWorkload) bool { return w.strongestStake() >= 0 })
	rows := lists.GroupBy(slices.SortedStableFunc(slices.Values(left), compareStakes), (*testedWorkload).fingerprint)
	limit := max(maxDefaultRows, lists.Count(rows, func(same []*testedWorkload) bool { return same[0].hasError() }))
	isChosen := sets.New(slices.Concat(rows[:min(limit, len(rows))]...)...)
	if len(isChosen) == len(all) {
		return all, ""
	}
	chosen = lists.Filter(all, isChosen.Has)
	return chosen, describeChoice(chosen, len(all))
}

// describeChoice names the reasons for which some workloads were chosen.
func describeChoice(chosen []*testedWorkload, all int) string {
	whose := ""
	if !slices.ContainsFunc(chosen, func(w *testedWorkload) bool { return !w.IsOwn || !w.IsDeployed }) {
		whose = ", among your own deployed ones"
	}
	var reasons []string
	for i, s := range stakes {
		if slices.ContainsFunc(chosen, func(w *testedWorkload) bool { return w.strongestStake() == i }) {
			reasons = append(reasons, s.text)
		}
	}
	if len(reasons) > 0 {
		whose += ", by what is at stake (" + strings.Join(reasons, ", ") + ")"
	}
	return fmt.Sprintf("Chose %d of %s%s; --all tests the rest.", len(chosen), plural.Count(all, "workload"), whose)
}

// selectFrom returns the workloads that the request names, or else all. Each pattern must match one.
func (q Request) selectFrom(all []*testedWorkload, checked *findings.Report) ([]*testedWorkload, error) {
	if len(q.Workloads) == 0 {
		return all, nil
	}
	isSelected := map[*testedWorkload]bool{}
	for _, pattern := range q.Workloads {
		matches := wildcard.Compile(pattern, wildcard.Braces)
		name := func(w *testedWorkload) string { return w.GetName() }
		if strings.Contains(pattern, "/") {
			name = func(w *testedWorkload) string { return w.QualifiedName() }
		}
		found := lists.Filter(all, func(w *testedWorkload) bool { return matches(name(w)) })
		if len(found) == 0 {
			return nil, noMatchError(pattern, lists.Unique(lists.Map(all, name)), checked)
		}
		for _, w := range found {
			isSelected[w] = true
		}
	}
	return lists.Filter(all, func(w *testedWorkload) bool { return isSelected[w] }), nil
}

// noMatchError names an unreadable input if there is one, because the workload may be in it.
func noMatchError(pattern string, names []string, checked *findings.Report) error {
	text := fmt.Sprintf("--workload %s: no workload matches", pattern)
	if i := slices.IndexFunc(checked.Findings, isAboutInput); i >= 0 {
		return fmt.Errorf("%s, perhaps because of %s", text, describeUnread(checked.Findings[i]))
	}
	return fmt.Errorf("%s%s; the files contain %s", text, suggest.DidYouMean(pattern, names),
		cmp.Or(suggest.List(names, 8), "none"))
}
