package findings

import (
	"fmt"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/parallel"
	"reckon.dev/reckon/harness/util/suggest"
)

// AcceptAnnotation is the annotation, or YAML comment, by which a user accepts findings. Its value
// lists rules with reasons: "rollback: we roll forward; abort, undo: ...".
const AcceptAnnotation = "reckon.dev/accept"

// acceptComment matches the comment form of AcceptAnnotation.
var acceptComment = regexp.MustCompile(`(?m)#[ \t]*` + regexp.QuoteMeta(AcceptAnnotation) + `:[ \t]*(.*?)[ \t\r]*$`)

// AcceptAnnotated accepts the findings that AcceptAnnotation names, either on the object or in a
// comment in its manifest or in the file to fix. text returns a file's content, and is called
// concurrently. An unknown rule or a missing reason accepts nothing and adds a note.
func (r *Report) AcceptAnnotated(text func(file string) string) {
	s := acceptanceParser{report: r, known: lists.Strings(RuleIDs()), bySource: map[string]map[string]string{}}
	comments := r.acceptComments(text)
	accepted := func(f Finding) string {
		if reason := s.parse("annotation of "+f.WorkloadName, f.AcceptAnnotation)[string(f.Rule)]; reason != "" {
			return reason
		}
		for _, file := range []string{f.Manifest.File, f.FixLocation.File} {
			if reason := s.parse(file, comments[file])[string(f.Rule)]; reason != "" {
				return reason
			}
		}
		return ""
	}
	r.Findings, r.Advisories = r.acceptFrom(r.Findings, accepted), r.acceptFrom(r.Advisories, accepted)
}

// acceptComments returns the joined values of the comments in each file that a finding names.
func (r *Report) acceptComments(text func(file string) string) map[string]string {
	out := map[string]string{}
	for _, list := range [][]Finding{r.Findings, r.Advisories} {
		for i := range list {
			out[list[i].Manifest.File], out[list[i].FixLocation.File] = "", ""
		}
	}
	files := slices.Collect(maps.Keys(out))
	values := make([][]string, len(files))
	parallel.For(len(files), func(i int) {
		for _, found := range acceptComment.FindAllStringSubmatch(text(files[i]), -1) {
			values[i] = append(values[i], strings.Trim(found[1], `"'`))
		}
	})
	for i, file := range files {
		out[file] = strings.Join(values[i], ";")
	}
	return out
}

// acceptanceParser parses AcceptAnnotation values and caches the reasons by source and rule.
type acceptanceParser struct {
	report   *Report
	known    []string
	bySource map[string]map[string]string
}

// parse maps each rule that text accepts to the user's reason. It parses each source only once.
func (s *acceptanceParser) parse(source, text string) map[string]string {
	if out, read := s.bySource[source]; read {
		return out
	}
	out := map[string]string{}
	s.bySource[source] = out
	for rule, reason := range Acceptances(text) {
		switch {
		case !slices.Contains(s.known, rule):
			s.report.note("%s: %s: unknown rule %q%s; see: reckon check --explain all", source, AcceptAnnotation, rule,
				suggest.DidYouMean(rule, s.known))
		case reason == "":
			s.report.note("%s: %s: %s is ignored because it gives no reason: write %q", source, AcceptAnnotation, rule, rule+": REASON")
		default:
			out[rule] = reason
		}
	}
	return out
}

// Acceptances yields each id in a value of AcceptAnnotation with its reason, which may be empty.
func Acceptances(text string) iter.Seq2[string, string] {
	return func(yield func(id, reason string) bool) {
		for one := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' || r == '\n' }) {
			ids, reason, _ := strings.Cut(one, ":")
			for id := range strings.SplitSeq(ids, ",") {
				id = strings.TrimSpace(id)
				if id != "" && !yield(id, strings.TrimSpace(reason)) {
					return
				}
			}
		}
	}
}

func (r *Report) note(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}
