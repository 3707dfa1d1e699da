package render

import (
	"bytes"
	"regexp"

	"reckon.dev/reckon/harness/util/unidiff"
)

// A document that matches both patterns may hold a Secret, also in a List or a template.
var (
	secretKind   = regexp.MustCompile(`kind["']?\s*:\s*["']?Secret\b`)
	secretValues = regexp.MustCompile(`\b(data|stringData)["']?\s*:`)
)

// FileDiff returns a unified diff whose context ends at Secrets. It reports whether the diff must show a
// line of a document with a Secret nevertheless.
func FileDiff(name string, before, after []byte) (diff string, showsSecret bool) {
	hidden, line := map[int]bool{}, 0
	for document := range bytes.SplitSeq(before, []byte("\n---")) {
		isSecret := bytes.Contains(document, []byte("Secret")) && secretKind.Match(document) && secretValues.Match(document)
		for text := range bytes.SplitSeq(document, []byte("\n")) {
			if isSecret && len(bytes.TrimSpace(text)) > 0 { // the separator's line is empty here
				hidden[line] = true
			}
			line++
		}
	}
	return unidiff.DiffHiding(name, string(before), string(after), hidden)
}

// ReportedDiff returns the diff, or "" if it would show a Secret. Reports end up in CI logs.
func (p Patch) ReportedDiff() string {
	if p.showsSecret {
		return ""
	}
	return p.Diff
}
