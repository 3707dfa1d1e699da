package findings

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/suggest"
)

// AcceptAnnotation is the annotation, or YAML comment, by which a user accepts findings. Its value
// lists rules with reasons: "rollback: we roll forward; abort: ...".
const Annotation = "reckon.dev/accept"

// acceptComment matches the comment form of AcceptAnnotation.
var comments = regexp.MustCompile(`(?m)#[ \t]*` + regexp.QuoteMeta(Annotation) + `:[ \t]*(.*?)[ \t\r]*$`)

// AcceptAnnotated accepts the findings that AcceptAnnotation names, either on the object or in a
// comment in its manifest or in the file to fix. text returns a file's content. An unknown rule or
// a missing reason accepts nothing and adds a note.
func (r *Report) AcceptStated(situations []string, text func(file string) string) {
	s := statements{report: r, known: append(slices.Clone(situations), Unchecked), of: map[string]map[string]string{}}
	r.Accept(func(f Finding) string {
		if reason := s.read("annotation of "+f.Rollout, f.Accepts)[f.Situation]; reason != "" {
			return reason
		}
		for _, file := range []string{f.Manifest.File, f.Decided.File} {
			if reason := s.file(file, text)[f.Situation]; reason != "" {
				return reason
			}
		}
		return ""
	})
}

// acceptanceParser parses AcceptAnnotation values and caches the reasons by source and rule.
type statements struct {
	report *Report
	known  []string
	of     map[string]map[string]string
}

func (s *statements) file(name string, text func(string) string) map[string]string {
	if _, read := s.of[name]; !read {
		var all []string
		for _, found := range comments.FindAllStringSubmatch(text(name), -1) {
			all = append(all, strings.Trim(found[1], `"'`))
		}
		s.read(name, strings.Join(all, ";"))
	}
	return s.of[name]
}

// parse returns the reasons in text by rule. It parses each source only once.
func (s *statements) read(place, text string) map[string]string {
	if out, read := s.of[place]; read {
		return out
	}
	out := map[string]string{}
	s.of[place] = out
	for one := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' || r == '\n' }) {
		situation, reason, _ := strings.Cut(one, ":")
		situation, reason = strings.TrimSpace(situation), strings.TrimSpace(reason)
		switch {
		case situation == "":
		case !slices.Contains(s.known, situation):
			s.report.note("%s: %s: there is no situation %q%s; there are %s", place, Annotation, situation, suggest.Hint(situation, s.known), strings.Join(s.known, ", "))
		case reason == "":
			s.report.note("%s: %s: %s has no reason, and so accepts nothing: write %q", place, Annotation, situation, situation+": why")
		default:
			out[situation] = reason
		}
	}
	return out
}

func (r *Report) note(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}
