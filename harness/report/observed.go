package report

import (
	"fmt"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// observed writes one table for each scenario with several runs. It has a row per run and a
// column per claim, so that versions are easy to compare.
func (m *markdownWriter) observed(vs []judge.Verdict) {
	for _, name := range lists.Unique(lists.Map(vs, func(v judge.Verdict) string { return v.Scenario })) {
		if runs := lists.Filter(vs, func(v judge.Verdict) bool { return v.Scenario == name }); len(runs) > 1 {
			m.block("## Observed: %s", md(name))
			m.table(observedTable(runs))
		}
	}
}

func observedTable(vs []judge.Verdict) judge.Table {
	ids := resultIDs(vs)
	t := judge.Table{Head: append([]string{"Cell"}, lists.Map(ids, func(id string) string { return titleOf(vs, id) })...)}
	for _, v := range vs {
		t.Rows = append(t.Rows, append([]string{v.Cell}, lists.Map(ids, func(id string) string { return observedValue(v, id) })...))
	}
	return t
}

// resultIDs returns the IDs of all claims and then of all guards, in order of appearance.
func resultIDs(vs []judge.Verdict) []string {
	var claims, guards []string
	for _, v := range vs {
		for _, c := range v.Claims {
			claims = append(claims, c.ID)
		}
		for _, g := range v.Guards {
			guards = append(guards, g.ID)
		}
	}
	return append(lists.Unique(claims), lists.Unique(guards)...)
}

// titleOf returns the title of the first claim or guard with the given ID.
func titleOf(vs []judge.Verdict, id string) string {
	for _, v := range vs {
		for _, e := range evidenceOf(v) {
			if e.id == id {
				return e.title
			}
		}
	}
	return id
}

// observedValue returns a run's observed value for a claim or guard, with the status of a claim that did
// not hold.
func observedValue(v judge.Verdict, id string) string {
	for _, c := range v.Claims {
		switch predicted, observed := claimValues(c); {
		case c.ID != id:
		case c.Status == judge.StatusHeld:
			return observed
		default:
			return fmt.Sprintf("%s (%s: predicted %s)", observed, claimWord(c, judge.Gate{}), predicted)
		}
	}
	for _, g := range v.Guards {
		if g.ID == id {
			return fmt.Sprintf("%s (limit %s, %s)", FormatOptional(g.Worst, g.Unit), FormatValue(g.Limit, g.Unit), guardOutcome(g))
		}
	}
	return "-"
}
