package report

import (
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// maxDiffLines is the number of lines to which reports shorten the diff of a fix.
const maxDiffLines = 14

// diffGap stands for the lines that a shortened diff leaves out.
const diffGap = "..."

// changedLines shortens a unified diff to at most limit lines that it adds or removes. It names each
// file other than known, keeps the line above an insertion, and separates lines that are not adjacent.
func changedLines(diff, known string, limit int) []string {
	var out []string
	inFile, skipped := false, false // whether a line of this file is shown, and one was left out since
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
			i, inFile = i+1, false
		case strings.HasPrefix(line, "-"), strings.HasPrefix(line, "+"), strings.HasPrefix(line, " ") && strings.HasPrefix(next, "+"):
			if inFile && skipped {
				out = append(out, diffGap)
			}
			out, inFile, skipped = append(out, strings.TrimSuffix(line, "\r")), true, false
		case !strings.HasPrefix(line, `\`): // "\ No newline at end of file" is not a line of the file
			skipped = true
		}
	}
	if len(out) > limit {
		shown := limit - 1
		if out[shown-1] == diffGap {
			shown--
		}
		left := lists.Count(out[shown:], func(line string) bool { return line != diffGap })
		out = append(out[:shown], diffGap+" "+count(left, "more line"))
	}
	return out
}
