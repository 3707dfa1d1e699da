package search

import (
	"cmp"
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/report"
)

// PrintResult writes the result as text.
func (s *Search) PrintResult(page *report.Printer, out Result) error {
	page.PrintParagraph("", s.heading())
	for _, note := range out.Notes {
		page.PrintParagraph("note: ", note)
	}
	for i, w := range out.Faults {
		page.PrintParagraph("", "")
		s.printFault(page, i+1, w)
	}
	page.PrintParagraph("", "")
	page.PrintParagraph("", out.summary())
	return page.Err()
}

// heading names the workload, parameters and versions that were searched.
func (s *Search) heading() string {
	what := strings.Join(append([]string{cmp.Or(s.name(s), "defaults")}, s.ParamAssignments...), ", ")
	return fmt.Sprintf("%s: %s %s", what, s.title, strings.Join(s.versions, " to "))
}

func (s *Search) printFault(page *report.Printer, n int, w HarmfulScript) {
	page.PrintParagraph(fmt.Sprintf("%d  ", n), fmt.Sprintf("%s after %s: %s", strings.ToUpper(strings.Join(w.Problems, ", ")),
		pluralize(w.moves, "move"), strings.Join(w.Moves, ", ")))
	for _, text := range w.Descriptions {
		page.PrintParagraph("   ", text)
	}
	for _, text := range w.SourceCitations {
		page.PrintParagraph("   decided by ", text)
	}
	page.PrintParagraph("   ", w.describeReleases())
	if len(w.Workarounds) > 0 {
		page.PrintParagraph("   not with ", strings.Join(w.Workarounds, ", or "))
	}
	for _, run := range w.Confirmations {
		page.PrintParagraph("   played on ", run.String())
	}
	page.PrintParagraph("   ", s.reproduceCommand(w.Moves))
}

func pluralize(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// describeReleases lists the releases that have the fault.
func (w HarmfulScript) describeReleases() string {
	if w.NearestUnaffectedReleases == "" {
		first, _, _ := strings.Cut(w.AffectedReleases[0], "-")
		return "on every release that the model knows, v" + first + " to v" + w.AffectedReleases[len(w.AffectedReleases)-1]
	}
	out := fmt.Sprintf("on v%s; not on v%s", strings.Join(w.AffectedReleases, ", v"), w.NearestUnaffectedReleases)
	if len(w.ExplainingSourceLines) > 0 {
		out += ", because of " + strings.Join(w.ExplainingSourceLines, "; ")
	}
	return out
}

// reproduceCommand returns the command that runs a script on the real controller.
func (s *Search) reproduceCommand(script []string) string {
	words := []string{"reckon run scenario:" + s.scenario.Name}
	if s.manifest() != "" {
		words = append(words, "--"+s.scenario.Name, ShellQuote(s.manifest()))
	}
	for _, set := range s.ParamAssignments {
		words = append(words, "--set", ShellQuote(set))
	}
	words = append(words, "--set", ShellQuote("script=["+strings.Join(script, ", ")+"]"))
	return strings.Join(append(words, "--version", ShellQuote(s.component+"="+s.latest())), " ")
}

// ShellQuote quotes word for a POSIX shell if it contains special characters.
func ShellQuote(word string) string {
	if !strings.ContainsAny(word, " \t\n\"'\\$`&|;<>()[]{}*?!#~") {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// summary describes how deep the search went and which problems it did not find.
func (f Result) summary() string {
	var out []string
	if f.OmittedFaultCount > 0 {
		out = append(out, fmt.Sprintf("Found: %d more, of as many moves or more (--most 0).", f.OmittedFaultCount))
	}
	all := "all scripts of up to " + pluralize(f.SearchedDepth, "move")
	if f.AllStatesExplored {
		all = "all scripts, however long"
	}
	if len(f.UnmodeledVersions) > 0 {
		out = append(out, fmt.Sprintf("The model has not read %s, and answers for the nearest release that it has.",
			strings.Join(f.UnmodeledVersions, " and ")))
	}
	if f.HitMemoryLimit {
		out = append(out, "More moves would take too much memory.")
	}
	if f.Interrupted {
		out = append(out, "Interrupted.")
	}
	if len(f.ProblemsNotFound) > 0 && f.SearchedDepth > 0 {
		none := "None"
		if len(f.Versions) > 1 {
			none = "None that is new in " + f.Versions[1]
		}
		out = append(out, fmt.Sprintf("%s: %s.", none, strings.Join(f.ProblemsNotFound, ", ")))
	}
	return strings.Join(append(out, fmt.Sprintf("Played on the model: %s, which lead to %d states.", all, f.StatesReached)), " ")
}
