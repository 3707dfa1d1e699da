package findings

import (
	"cmp"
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

// AcceptanceSources are the places that may hold AcceptAnnotation, apart from those that findings name.
type AcceptanceSources struct {
	// Text returns a file's content, and is called concurrently.
	Text        func(file string) string
	Files       []string
	Annotations []Annotation
	// WasEvaluated reports whether the check could have had findings of a rule.
	WasEvaluated func(RuleID) bool
}

// An Annotation is the value of AcceptAnnotation on a workload.
type Annotation struct {
	Workload WorkloadRef
	Value    string
}

// AcceptAnnotated accepts the findings that AcceptAnnotation names, either on the object or in a
// comment in its manifest or in the file to fix. An unknown rule, a missing reason and an acceptance
// that matches no finding each add a note.
func (r *Report) AcceptAnnotated(in AcceptanceSources) {
	s := acceptanceParser{report: r, known: lists.Strings(RuleIDs()), byOrigin: map[acceptanceOrigin]*acceptanceList{}}
	comments := r.acceptComments(in)
	accepted := func(f Finding) (reason string) {
		for _, list := range []*acceptanceList{s.parseAnnotation(Annotation{f.Workload(), f.AcceptAnnotation}),
			s.parseComment(f.Manifest.File, comments), s.parseComment(f.FixLocation.File, comments)} {
			reason = cmp.Or(reason, list.use(f.Rule))
		}
		return reason
	}
	r.Findings, r.Advisories = r.acceptFrom(r.Findings, accepted), r.acceptFrom(r.Advisories, accepted)
	for _, a := range in.Annotations {
		s.parseAnnotation(a)
	}
	for _, file := range slices.Sorted(maps.Keys(comments)) {
		s.parseComment(file, comments)
	}
	for _, list := range s.all {
		if unused := lists.Filter(slices.Sorted(maps.Keys(list.reasons)), func(id RuleID) bool { return !list.used[id] && in.WasEvaluated(id) }); len(unused) > 0 {
			r.NoteSetting("%s: %s of %s matches no problem; remove it, or move it to the workload's manifest",
				list.source, AcceptAnnotation,
				strings.Join(lists.Strings(unused), ", "))
		}
	}
}

// AcceptMatching accepts the findings that match, whatever their severity, and returns their number.
func (r *Report) AcceptMatching(matches func(Finding) bool, reason string) int {
	accepted := func(f Finding) string {
		if matches(f) {
			return reason
		}
		return ""
	}
	before := len(r.AcceptedFindings)
	r.Findings, r.Advisories = r.acceptFrom(r.Findings, accepted), r.acceptFrom(r.Advisories, accepted)
	return len(r.AcceptedFindings) - before
}

// acceptComments returns the joined values of the comments in each file that has any.
func (r *Report) acceptComments(in AcceptanceSources) map[string]string {
	files := slices.Clone(in.Files)
	for _, list := range [][]Finding{r.Findings, r.Advisories} {
		for i := range list {
			files = append(files, list[i].Manifest.File, list[i].FixLocation.File)
		}
	}
	slices.Sort(files)
	files = slices.Compact(files)
	values := make([][]string, len(files))
	parallel.For(len(files), func(i int) {
		if text := in.Text(files[i]); strings.Contains(text, AcceptAnnotation) {
			for _, found := range acceptComment.FindAllStringSubmatch(text, -1) {
				values[i] = append(values[i], strings.Trim(found[1], `"'`))
			}
		}
	})
	out := map[string]string{}
	for i, file := range files {
		if len(values[i]) > 0 {
			out[file] = strings.Join(values[i], ";")
		}
	}
	return out
}

// acceptanceParser parses each value of AcceptAnnotation once.
type acceptanceParser struct {
	report   *Report
	known    []string
	byOrigin map[acceptanceOrigin]*acceptanceList
	all      []*acceptanceList
}

// acceptanceOrigin is equal for the annotations that several overlays or releases get from one file.
type acceptanceOrigin struct{ file, text string }

// acceptanceList holds the valid acceptances of one annotation, or of the comments in one file.
type acceptanceList struct {
	source  string
	reasons map[RuleID]string
	used    map[RuleID]bool
}

// use returns the reason for accepting a rule, or "". The list may be nil.
func (l *acceptanceList) use(rule RuleID) string {
	if l == nil {
		return ""
	}
	l.used[rule] = true
	return l.reasons[rule]
}

func (s *acceptanceParser) parseAnnotation(a Annotation) *acceptanceList {
	return s.parse("annotation of "+a.Workload.Name, acceptanceOrigin{a.Workload.Manifest.File, a.Value})
}

func (s *acceptanceParser) parseComment(file string, comments map[string]string) *acceptanceList {
	return s.parse(file, acceptanceOrigin{file, comments[file]})
}

// parse returns the acceptances in a text, or nil if it is empty. source names the text in notes.
func (s *acceptanceParser) parse(source string, origin acceptanceOrigin) *acceptanceList {
	if out := s.byOrigin[origin]; out != nil || origin.text == "" {
		return out
	}
	out := &acceptanceList{source: source, reasons: map[RuleID]string{}, used: map[RuleID]bool{}}
	s.byOrigin[origin], s.all = out, append(s.all, out)
	for rule, reason := range Acceptances(origin.text) {
		switch {
		case !slices.Contains(s.known, rule):
			s.report.NoteSetting("%s: %s: unknown rule %q%s; see: reckon check --explain all", source, AcceptAnnotation, rule,
				suggest.DidYouMean(rule, s.known))
		case reason == "":
			s.report.NoteSetting("%s: %s: %s is ignored because it gives no reason: write %q", source, AcceptAnnotation, rule, rule+": REASON")
		default:
			out.reasons[RuleID(rule)] = reason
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

// MatchAcceptances returns the reason for each of the ids that is accepted, and a note for each acceptance
// that has no effect. bySource maps a flag or a file to its text.
func MatchAcceptances(bySource map[string]string, ids []string) (reasons map[string]string, notes []string) {
	reasons = map[string]string{}
	for _, source := range slices.Sorted(maps.Keys(bySource)) {
		for id, reason := range Acceptances(bySource[source]) {
			switch {
			case !slices.Contains(ids, id):
				notes = append(notes, fmt.Sprintf("%s: the acceptance of %q matches no problem%s",
					source, id, suggest.DidYouMean(id, ids)))
			case reason == "":
				notes = append(notes, fmt.Sprintf("%s: %s is not accepted because it gives no reason: write %q",
					source, id, id+": REASON"))
			default:
				reasons[id] = reason
			}
		}
	}
	return reasons, notes
}

// NoteSetting adds a note about an acceptance or a setting that has no effect.
func (r *Report) NoteSetting(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	r.Notes, r.SettingsNotes = append(r.Notes, text), append(r.SettingsNotes, text)
}
