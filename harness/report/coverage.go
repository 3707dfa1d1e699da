package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// coverageSentence says which part of a script has no prediction, and why. It returns "" if the
// whole script has one.
func coverageSentence(c *judge.Coverage) string {
	if c == nil {
		return ""
	}
	reason := strings.TrimSuffix(c.Reason, ".")
	if c.PredictedMoves == 0 {
		return fmt.Sprintf("This run was not predicted: %s. Safety was measured from the recording.", reason)
	}
	return fmt.Sprintf("This run was %s of %d: %s. Safety was measured for the whole run.", c, c.TotalMoves, reason)
}

// skippedGuardNotes returns one note for each reason for which guards were skipped.
func skippedGuardNotes(v judge.Verdict) []string {
	reasons := lists.Unique(lists.Map(v.SkippedGuards, func(g judge.SkippedGuard) string { return g.Reason }))
	return lists.Map(reasons, func(reason string) string {
		var titles []string
		for _, g := range v.SkippedGuards {
			if g.Reason == reason {
				titles = append(titles, fmt.Sprintf("%q", cmp.Or(g.Title, g.ID)))
			}
		}
		return fmt.Sprintf("could not check %s, because %s", strings.Join(titles, ", "), reason)
	})
}

// notesOf returns the notes of a verdict, after those on its lost nodes and skipped guards.
func notesOf(v judge.Verdict) []string {
	return slices.Concat(nodeLossNotes(v), skippedGuardNotes(v), v.Notes)
}
