package judge

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/recording/series"
)

// A Variation is a part of a predicted sequence that depends on a race.
type Variation struct {
	// First and Last are the indexes of the part's first and last value. The next Variation starts at
	// Last or later.
	First, Last int
	// Others holds the sequences that may replace the part. They start and end with the same values as it.
	Others [][]series.Value
}

// parts splits the prediction into consecutive parts, each with all sequences that it allows.
func (c SequenceCheck) parts() (out [][][]series.Value) {
	done := 0
	for _, v := range c.Variations {
		options := [][]series.Value{c.ExpectedValues[v.First+1 : v.Last+1]}
		for _, other := range v.Others {
			options = append(options, other[1:])
		}
		out = append(out, [][]series.Value{c.ExpectedValues[done : v.First+1]}, options)
		done = v.Last + 1
	}
	return append(out, [][]series.Value{c.ExpectedValues[done:]})
}

// Predicted returns the sequence with its variations in parentheses: "0 → (100 → 0 or 50 → 0) → 20".
func (c SequenceCheck) Predicted() string {
	if c.Variations == nil {
		return joinValues(c.ExpectedValues)
	}
	var texts []string
	for _, options := range c.parts() {
		if len(options) > 1 {
			texts = append(texts, "("+strings.Join(mapSlice(options, describeOption), " or ")+")")
		} else if len(options[0]) > 0 {
			texts = append(texts, joinValues(options[0]))
		}
	}
	return strings.Join(texts, SequenceArrow)
}

func describeOption(values []series.Value) string {
	if len(values) == 0 {
		return "no change"
	}
	return joinValues(values)
}

// closestTo returns got if the check allows it, and else the allowed sequence that starts most like it.
func (c SequenceCheck) closestTo(got []series.Value) []series.Value {
	if c.Variations == nil {
		return c.ExpectedValues
	}
	candidates := [][]series.Value{nil}
	for _, options := range c.parts() {
		var longer [][]series.Value
		for _, start := range candidates {
			for _, option := range options {
				longer = append(longer, slices.Concat(start, option))
			}
		}
		slices.SortStableFunc(longer, func(a, b []series.Value) int { return firstDifference(got, b) - firstDifference(got, a) })
		// Keep the closest, and one of each length among those that got starts with.
		candidates = [][]series.Value{longer[0]}
		for _, s := range longer[1:] {
			isKept := slices.ContainsFunc(candidates, func(kept []series.Value) bool { return slices.Equal(kept, s) })
			if firstDifference(got, s) == len(s) && !isKept {
				candidates = append(candidates, s)
			}
		}
	}
	if slices.ContainsFunc(candidates, func(s []series.Value) bool { return slices.Equal(s, got) }) {
		return got
	}
	return candidates[0]
}
