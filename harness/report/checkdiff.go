package report

import (
	"fmt"
	"strings"
)

// maxDiffLines is the number of lines to which reports shorten the diff of a fix.
const maxDiffLines = 12

// changedLines shortens a unified diff to at most limit lines that it adds or removes. It names each
// file other than known, and keeps the line above an insertion.
func changedLines(diff, known string, limit int) []string {
	var out []string
	lines := strings.Split(diff, "\n")
	for i := 0; i < len(lines); i++ {
		line, next := lines[i], ""
		if i+1 < len(lines) {
			next = lines[i+1]
		}
		switch {
		case strings.HasPrefix(line, "--- ") && strings.HasPrefix(next, "+++ "):
			if file := strings.TrimPrefix(next[len("+++ "):], "b/"); file != strings.TrimPrefix(known, "/") {
				out, known = append(out, "in "+file+":"), file
			}
			i++
		case strings.HasPrefix(line, "-"), strings.HasPrefix(line, "+"), strings.HasPrefix(line, " ") && strings.HasPrefix(next, "+"):
			out = append(out, strings.TrimSuffix(line, "\r"))
		}
	}
	if len(out) > limit {
		out = append(out[:limit-1], fmt.Sprintf("... %d more lines", len(out)-limit+1))
	}
	return out
}
