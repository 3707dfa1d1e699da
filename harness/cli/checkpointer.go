package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
)

// The flags on which an answer of test depends, apart from those for rendering. The first decide what is a problem, and
// the second whether it is new.
var (
	stateFlags = []string{"version", "guard", "kubernetes", "plugin", "real-time", realImagesFlag,
		"map-image", "with"}
	comparisonFlags = []string{"from", "against", "known-findings", "baseline"}
)

// testCommandFor returns the words of the "reckon test" command that finds the same workloads as cmd, a check or a
// test, or nil if that reads standard input. Unless compares is set, the command tests only the newer state or version.
func testCommandFor(cmd *cobra.Command, paths []string, compares bool) []string {
	if slices.Contains(paths, manifest.StdinPath) {
		return nil
	}
	words := []string{"reckon", "test"}
	for _, path := range paths {
		if strings.HasPrefix(path, "-") { // it was given after "--"
			path = "./" + path
		}
		words = append(words, path)
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		name := f.Name
		if name == "to" && !compares {
			name = "version"
		}
		isComparison := name == "to" || slices.Contains(comparisonFlags, name)
		if flagGroupOf(f) == renderingFlags || slices.Contains(stateFlags, name) || compares && isComparison {
			for _, value := range flagValues(f) {
				if f.NoOptDefVal == "" {
					words = append(words, "--"+name, value)
				} else if value == f.NoOptDefVal {
					words = append(words, "--"+name)
				}
			}
		}
	})
	return words
}

// pointToTest ends the text report of Rollouts without errors with a line that suggests "reckon test". It does so only
// on a terminal, because scripts read the totals from the last line.
func (a *app) pointToTest(outputs []output, r *findings.Report) error {
	showsText := slices.Contains(outputs, output{format: "text"}) && a.writesToTerminal() && !a.quiet
	helps := len(r.Rollouts) > 0 && len(r.Failing()) == 0 && r.Diff == nil && !r.NothingChecked()
	if !helps || !showsText || a.system() != "linux" || r.TestCommand == nil {
		return nil
	}
	page := report.NewPrinter(a.Out, 0) // one line, so that the command can be copied
	command := strings.Join(lists.Map(r.TestCommand, findings.ShellQuote), " ")
	page.PrintParagraph("To test the Rollouts on real controllers: ", command)
	return page.Err()
}
