package changes

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
)

// accept sets the user's reason in each entry that is accepted, and returns a note for each acceptance that has no
// effect. An earlier id names neither the versions nor the harm, so it does not accept a broken guarantee.
func accept(entries []Entry, bySource map[string]string) (notes []string) {
	var ids []string
	for _, e := range entries {
		ids = append(append(ids, e.ID), e.earlierIDs()...)
	}
	reasons, notes := findings.MatchAcceptances(bySource, ids)
	for i, e := range entries {
		entries[i].Accepted = reasons[e.ID]
		earlier := e.earlierIDs()
		at := slices.IndexFunc(earlier, func(id string) bool { return reasons[id] != "" })
		switch {
		case reasons[e.ID] != "" || at < 0:
		case e.Guarantee != "":
			notes = append(notes, fmt.Sprintf("the acceptance of %s does not cover the broken guarantee %s; "+
				"review the change, and accept %s instead", earlier[at], e.Guarantee, e.ID))
		case e.Effect != LessSafe || strings.HasSuffix(earlier[at], "-less-safe"):
			entries[i].Accepted = reasons[earlier[at]]
		}
	}
	return notes
}
