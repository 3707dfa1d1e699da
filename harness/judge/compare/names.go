package compare

import (
	"cmp"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
)

// Name returns what differs, for display: "Load per pod", "Duration of step settle".
func (d Difference) Name() string { return displayName(d.Kind, d.SubjectID, d.Title) }

// Name returns what varies, for display.
func (v Variation) Name() string { return displayName(v.Kind, v.SubjectID, v.Title) }

// namePrefixes turn the ID of a subject that has no title into a name.
var namePrefixes = map[Kind]string{
	KindClaim: "Claim ", KindGuard: "Safety limit ", KindTransition: "Values of ", KindOrder: "Order of ",
	KindExtreme: "Series value: ", KindDuration: "Duration of ",
}

// seriesLabel names a series in words: by the guard that limits it, or else by its description.
func seriesLabel(s *series.Series, p judge.Prediction) string {
	for _, g := range p.Guards {
		if g.Series == s.Name && g.Title != "" {
			return `"` + g.Title + `"`
		}
	}
	if condition, isFlag := strings.CutPrefix(s.Description, "1 while "); isFlag {
		return `"` + condition + `"`
	}
	return cmp.Or(s.Description, s.Name)
}

// label returns the name of a series for people.
func (h *trajectoryComparer) label(name string) string { return cmp.Or(h.a[0].labels[name], name) }

// valuesTitle returns the title of a difference or variation in the values of a series.
func (h *trajectoryComparer) valuesTitle(name string) string {
	return namePrefixes[KindTransition] + h.label(name)
}

// describe returns a transition in words: "available pods of v1 = 2".
func (h *trajectoryComparer) describe(t transition) string { return t.format(h.label(t.series)) }

func displayName(kind Kind, id, title string) string {
	if title != "" {
		return title
	}
	return namePrefixes[kind] + id
}
