// Package unidiff writes unified diffs that "git apply" and "patch -p1" accept.
package unidiff

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/pmezard/go-difflib/difflib"
)

// A change has minContext unchanged lines around it. It gets more, up to maxContext, until the lines
// occur only once in the file. Otherwise the diff could apply at another place after lines have moved.
const (
	minContext = 3
	maxContext = 48
)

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
	context := minContext
	isAmbiguous := func(changes []difflib.OpCode) bool {
		from, to := max(0, changes[0].I1-context), min(len(a), changes[len(changes)-1].I2+context)
		lines := strings.Join(a[from:to], "")
		return strings.Index(before, lines) != strings.LastIndex(before, lines)
	}
	for context < maxContext && slices.ContainsFunc(hunks(codes, context), isAmbiguous) {
		context += minContext
	}
	for _, changes := range hunks(codes, context) {
		writeHunk(&out, a, b, changes, context)
	}
	return out.String()
}

// hunks groups the changes whose context lines touch.
func hunks(codes []difflib.OpCode, context int) (out [][]difflib.OpCode) {
	for len(codes) > 0 {
		n := 1
		for n < len(codes) && codes[n].I1-codes[n-1].I2 <= 2*context {
			n++
		}
		out, codes = append(out, codes[:n]), codes[n:]
	}
	return out
}

func writeHunk(out *strings.Builder, a, b []string, changes []difflib.OpCode, context int) {
	first, last := changes[0], changes[len(changes)-1]
	above, below := min(context, first.I1), min(context, len(a)-last.I2)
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
