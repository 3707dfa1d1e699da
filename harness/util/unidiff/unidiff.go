// Package unidiff writes unified diffs that "git apply" and "patch -p1" accept.
package unidiff

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/pmezard/go-difflib/difflib"
)

// contextLines is the number of unchanged lines around a change.
const contextLines = 3

// Diff returns the changes to one file, or "" if the texts are equal.
func Diff(file, before, after string) string {
	if before == after {
		return ""
	}
	a, b := slices.Collect(strings.Lines(before)), slices.Collect(strings.Lines(after))
	// Matching takes quadratic time, so it sees only the part that differs.
	head, tail := 0, 0
	for head < min(len(a), len(b)) && a[head] == b[head] {
		head++
	}
	for tail < min(len(a), len(b))-head && a[len(a)-1-tail] == b[len(b)-1-tail] {
		tail++
	}
	var codes []difflib.OpCode
	for _, c := range difflib.NewMatcher(a[head:len(a)-tail], b[head:len(b)-tail]).GetOpCodes() {
		if c.Tag != 'e' { // not equal
			codes = append(codes, difflib.OpCode{I1: head + c.I1, I2: head + c.I2, J1: head + c.J1, J2: head + c.J2})
		}
	}
	var out strings.Builder
	fmt.Fprintf(&out, "--- %s\n+++ %s\n", quote("a/"+file), quote("b/"+file))
	for len(codes) > 0 {
		n := 1
		for n < len(codes) && codes[n].I1-codes[n-1].I2 <= 2*contextLines {
			n++
		}
		writeHunk(&out, a, b, codes[:n])
		codes = codes[n:]
	}
	return out.String()
}

func writeHunk(out *strings.Builder, a, b []string, changes []difflib.OpCode) {
	first, last := changes[0], changes[len(changes)-1]
	above, below := min(contextLines, first.I1), min(contextLines, len(a)-last.I2)
	fmt.Fprintf(out, "@@ -%s +%s @@\n", lineRange(first.I1-above, last.I2+below), lineRange(first.J1-above, last.J2+below))
	at := first.I1 - above
	for _, c := range changes {
		writeLines(out, " ", a[at:c.I1])
		writeLines(out, "-", a[c.I1:c.I2])
		writeLines(out, "+", b[c.J1:c.J2])
		at = c.I2
	}
	writeLines(out, " ", a[at:at+below])
}

func writeLines(out *strings.Builder, prefix string, lines []string) {
	for _, line := range lines {
		out.WriteString(prefix + line)
		if !strings.HasSuffix(line, "\n") {
			out.WriteString("\n\\ No newline at end of file\n")
		}
	}
}

// lineRange formats lines[from:to] for a hunk header. An empty range names the line before it.
func lineRange(from, to int) string { return fmt.Sprintf("%d,%d", min(from+1, to), to-from) }

// quote escapes a file name that has quotes or control characters.
func quote(name string) string {
	if quoted := strconv.Quote(name); len(quoted) > len(name)+2 {
		return quoted
	}
	return name
}
