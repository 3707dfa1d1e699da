package changes

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
)

// GroupProblems returns one entry for each panic, stuck controller or broken guard that both versions have.
// Those that are not known come first.
func GroupProblems(cases []Case, o Options) []Entry {
	rows := o.problemRows()
	entries := collect(cases, func(c Case) []attribution { return attributeProblems(c, rows) })
	for i := range entries {
		entries[i].Effect = Existing
		entries[i].complete(o)
		entries[i].ID = entries[i].chooseID(nil)
	}
	isKnown := func(e Entry) bool { return e.Known != nil }
	return append(slices.DeleteFunc(slices.Clone(entries), isKnown), lists.Filter(entries, isKnown)...)
}

func attributeProblems(c Case, rows []*row) []attribution {
	return lists.Map(c.Problems, func(d states.Difference) attribution {
		known, _ := lists.Find(rows, func(r *row) bool { return r.isPossibleWith(c.Fields) && r.isShownBy(d) })
		return attribution{Occurrence{c.Number, d, c.Fields}, known}
	})
}

func describeProblem(d states.Difference) string {
	c := d.Changes[0]
	what := c.New
	if c.Object == states.GuardsObject {
		what = fmt.Sprintf("the safety measure %s is %s, although no move has broken anything", c.Field, c.New)
	} else if c.Field == states.FieldPanic {
		what = DescribeChange(c)
	}
	return fmt.Sprintf("After move %s, %s.", d.MoveName, what)
}
