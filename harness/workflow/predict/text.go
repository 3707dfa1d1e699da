package predict

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
)

// Details selects the optional parts of the text: the upstream source lines of each claim, the
// simulation's trace, and the meaning of each claim and guard.
type Details struct{ Basis, Trace, Meanings bool }

// Print prints the predictions as text, with an overview if there are several.
func Print(page *report.Printer, all []CellResult, show Details) {
	if len(all) > 1 {
		printPredictionOverview(page, all)
	}
	for _, k := range all {
		printPrediction(page, k, show)
		page.PrintParagraph("", "")
	}
	if !show.Trace && slices.ContainsFunc(all, func(k CellResult) bool { return len(k.Tables) > 0 && !k.tablesAreResult }) {
		page.PrintParagraph("", "Use --trace to see the simulation's details, and -v to also explain each claim.")
	}
	page.PrintParagraph("", "Exit code 0: this is only a prediction. `reckon run` checks it on a real controller.")
}

// printPredictionOverview prints the worst prediction, followed by one row for each cell.
func printPredictionOverview(page *report.Printer, all []CellResult) {
	unsafe := lists.Filter(all, func(k CellResult) bool { return k.Label == report.LabelPredictedUnsafe })
	unknown := lists.Filter(all, func(k CellResult) bool { return k.Label != report.LabelPredictedSafe })
	worst := slices.Concat(unsafe, unknown, all)[0]
	page.PrintHeadline(worst.Label, worst.Summary,
		fmt.Sprintf("Cells predicted to be unsafe: %d of %d. The first line describes %s.", len(unsafe), len(all), worst.Cell))
	page.PrintParagraph("", "")
	page.PrintTable([]string{"RESULT", "CELL", "WHAT WOULD HAPPEN"},
		lists.Map(all, func(k CellResult) []string { return []string{k.Label, k.Cell, k.Summary} })...)
	page.PrintParagraph("", "")
}

func printPrediction(page *report.Printer, k CellResult, show Details) {
	details := []string{fmt.Sprintf("%s, %s; not run, only simulated (%s)", k.Cell, k.versions, k.Model)}
	if len(k.changed) > 0 {
		details = append(details, "Parameters: "+strings.Join(k.changed, " "))
	}
	page.PrintHeadline(k.Label, k.Summary, details...)
	for _, w := range k.Warnings {
		page.PrintParagraph("  Warning: ", w)
	}
	for _, n := range k.Notes {
		page.PrintParagraph("  Note: ", n)
	}
	if c := k.Coverage; c != nil && k.Label == report.LabelPredictedUnsafe { // the other headlines state the coverage
		page.PrintParagraph("  Note: ", fmt.Sprintf("the script is %s of %d: %s", c, c.TotalMoves, c.Reason))
	}
	printPredictedGuards(page, k, show)
	if k.tablesAreResult {
		printTables(page, k.Tables)
	}
	printPredictedClaims(page, collapseClaims(k.Claims), show)
	if !k.tablesAreResult && show.Trace {
		printTables(page, k.Tables)
	}
	if k.RunCommand != "" {
		page.PrintParagraph("", "")
		page.PrintParagraph("", "Check the whole script on the real controller:")
		page.PrintColumns([]string{k.RunCommand}) // a paragraph would wrap it
	}
}

func printPredictedGuards(page *report.Printer, k CellResult, show Details) {
	var rows [][]string
	var alternatives []string
	for _, g := range k.Guards {
		result := "ok"
		if g.Expected == nil {
			result = "not predicted"
		} else if judge.Exceeds(*g.Expected, g.Limit) {
			result = "EXCEEDED"
		}
		rows = append(rows, []string{show.name(g.Title, g.ID), report.FormatOptional(g.Expected, g.Unit),
			report.FormatValue(g.Limit, g.Unit), result, g.meaning})
		for _, t := range k.decisive {
			if t.Guard == g.ID {
				alternatives = append(alternatives, cmp.Or(g.Title, g.ID)+": "+t.Describe(g.Unit))
			}
		}
	}
	show.printTable(page, []string{"SAFETY", "PREDICTED", "LIMIT", "RESULT", "MEANING"}, rows)
	if len(alternatives) > 0 {
		page.PrintParagraph("", "")
	}
	for _, text := range alternatives {
		page.PrintParagraph("- ", text)
	}
}

func printPredictedClaims(page *report.Printer, claims []claimPrediction, show Details) {
	var rows [][]string
	for _, c := range claims {
		rows = append(rows, []string{show.name(c.Title, c.ID), judge.FormatClaimValue(c.Predicted, c.Unit), c.Sentence})
		if show.Basis {
			for _, b := range c.Basis {
				rows = append(rows, []string{"", "", "basis: " + b})
			}
		}
	}
	show.printTable(page, []string{"CLAIM", "PREDICTED", "MEANING"}, rows)
}

// name returns the title of a claim or guard. Detailed output adds the ID, which drill files and JSON use.
func (show Details) name(title, id string) string {
	if show.Meanings && title != "" && title != id {
		return title + " (" + id + ")"
	}
	return cmp.Or(title, id)
}

// printTable prints a table whose last column, the meaning, appears only in detailed output.
func (show Details) printTable(page *report.Printer, head []string, rows [][]string) {
	if len(rows) == 0 {
		return
	}
	if !show.Meanings {
		head = head[:len(head)-1]
		rows = lists.Map(rows, func(row []string) []string { return row[:len(head)] })
	}
	page.PrintParagraph("", "")
	page.PrintTable(head, rows...)
}

func printTables(page *report.Printer, tables []judge.Table) {
	for _, t := range tables {
		page.PrintParagraph("", "")
		page.PrintParagraph("", t.Title)
		page.PrintTable(lists.Map(t.Head, strings.ToUpper), t.Rows...)
	}
}

// maxRepeatedClaims is the maximum number of consecutive identical predictions that are printed one
// by one.
const maxRepeatedClaims = 3

// collapseClaims replaces consecutive predictions that differ only in their name with one line, if
// there are more than maxRepeatedClaims. This happens, for example, when an upgrade affects none of
// many Rollouts.
func collapseClaims(claims []claimPrediction) []claimPrediction {
	var out []claimPrediction
	for len(claims) > 0 {
		first, n := claims[0], 1
		for n < len(claims) && claims[n].Predicted == first.Predicted && claims[n].Sentence == first.Sentence &&
			slices.Equal(claims[n].Basis, first.Basis) {
			n++
		}
		if n > maxRepeatedClaims {
			first.ID, first.Title = fmt.Sprintf("%s and %d more", cmp.Or(first.Title, first.ID), n-1), ""
			out = append(out, first)
		} else {
			out = append(out, claims[:n]...)
		}
		claims = claims[n:]
	}
	return out
}
