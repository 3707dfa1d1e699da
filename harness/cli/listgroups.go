package cli

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios"
)

// listEntry is one row in the output of `reckon scenarios` or `reckon drills`.
type listEntry struct {
	Name    string `json:"name"`
	Summary string `json:"summary"`
	// Group is the controller that is tested. For a drill, it is that of its first scenario.
	Group scenarios.Group `json:"group"`
	// Featured marks the entries that a new user should try first.
	Featured bool `json:"featured,omitempty"`
	// SharesName marks a name that is both a drill and a scenario.
	SharesName bool `json:"sharesName,omitempty"`
}

// A listing says how a list is grouped on a terminal.
type listing struct {
	// featured names the entries that come first, in order, under featuredTitle.
	featured      []string
	featuredTitle string
	// groupPrefix precedes the titles of the other groups.
	groupPrefix string
	// sharedNote explains the mark on a name that is both a drill and a scenario.
	sharedNote string
}

var (
	scenarioListing = listing{
		featured:      []string{"rollout", "deployment", "statefulset", "analysis", "istio-config"},
		featuredTitle: "For your own manifests", groupPrefix: "Ready-made cases for ",
		sharedNote: `A drill has the same name. To run the scenario, write "reckon run scenario:NAME".`,
	}
	drillListing = listing{
		featured:      []string{"default", "nightly", "kind", "rollouts-upgrade", "staged-rollback", "zone-loss"},
		featuredTitle: "Start here", groupPrefix: "More drills for ",
		sharedNote: `A scenario has the same name. "reckon run NAME" runs the drill.`,
	}
)

const sharedNameMark = "*"

// printGroups writes the featured entries, and then the others by controller.
func (l listing) printGroups(page *report.Printer, all []listEntry) {
	row := func(e listEntry) []string {
		if e.SharesName {
			return []string{e.Name + sharedNameMark, e.Summary}
		}
		return []string{e.Name, e.Summary}
	}
	featured := lists.Filter(all, func(e listEntry) bool { return e.Featured })
	slices.SortFunc(featured, func(a, b listEntry) int { return slices.Index(l.featured, a.Name) - slices.Index(l.featured, b.Name) })
	page.PrintSection(l.featuredTitle+":", lists.Map(featured, row)...)
	for _, group := range scenarios.Groups() {
		members := lists.Filter(all, func(e listEntry) bool { return e.Group == group && !e.Featured })
		page.PrintParagraph("", "")
		page.PrintSection(l.groupPrefix+group.Title()+":", lists.Map(members, row)...)
	}
	page.PrintParagraph("", "")
	page.PrintParagraph(sharedNameMark+" ", l.sharedNote)
}

// printMoves writes the moves of a script, which are ordered by group.
func printMoves(page *report.Printer, all []scenario.MoveHelp) {
	for _, group := range lists.GroupBy(all, func(m scenario.MoveHelp) string { return m.Group }) {
		page.PrintParagraph("", "")
		page.PrintSection(strings.ToUpper(group[0].Group)+" MOVES",
			lists.Map(group, func(m scenario.MoveHelp) []string { return []string{m.Example, m.Doc} })...)
	}
}
