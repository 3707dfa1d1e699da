package main

import (
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"text/tabwriter"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/tools/gatepower/mutate"
)

// A share counts how many of some points have a property.
type share struct{ with, total int }

// shares holds a share for each row of a table. The key "" is the total.
type shares map[string]share

func (all shares) add(row string, has bool) {
	for _, key := range []string{row, ""} {
		s := all[key]
		s.total++
		if has {
			s.with++
		}
		all[key] = s
	}
}

func (all shares) print(w io.Writer, heading string) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "\n%s\n", heading)
	row := func(name string, s share) {
		fmt.Fprintf(table, "%s\t%d of %d\t%.0f %%\n", name, s.with, s.total, 100*float64(s.with)/float64(s.total))
	}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if key != "" {
			row(key, all[key])
		}
	}
	if len(all) > 0 {
		row("total", all[""])
	}
	table.Flush()
}

func printCoverage(w io.Writer, points []mutate.Point, isReached func(int) bool) {
	byPackage := shares{}
	for number, p := range points {
		if p.Kind == mutate.Statement {
			byPackage.add(p.Dir(), isReached(number))
		}
	}
	byPackage.print(w, "PACKAGE\tSTATEMENTS EXECUTED")
}

func writeUncovered(file string, points []mutate.Point, isReached func(int) bool) error {
	var text []byte
	for number, p := range points {
		if p.Kind == mutate.Statement && !isReached(number) {
			text = fmt.Appendf(text, "%s:%d: %s\n", p.File, p.Line, p.Text)
		}
	}
	return os.WriteFile(file, text, 0o644)
}

func printMutations(w io.Writer, points []mutate.Point, mutations []int, results map[int]trial,
	isReached func(int) bool) {
	byKind := shares{}
	for _, number := range mutations {
		t := results[number]
		byKind.add(string(points[number].Kind), t.outcome == judge.Fail)
		switch {
		case t.outcome == judge.Fail:
			fmt.Fprintf(w, "caught       %s\n               by %.200s\n", points[number], t.reason)
		case t.outcome != "":
			fmt.Fprintf(w, "inconclusive %s\n               in %.200s\n", points[number], t.reason)
		case isReached(number):
			fmt.Fprintf(w, "survived     %s\n", points[number])
		default:
			fmt.Fprintf(w, "not reached  %s\n", points[number])
		}
	}
	byKind.print(w, "MUTATION\tCAUGHT")
}
