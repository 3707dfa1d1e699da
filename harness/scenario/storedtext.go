package scenario

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// A StoredText is a note, or the reason of a substitution, that plans and recordings hold as a sentence.
// The stored sentence is a token: it is part of a plan's hash and code decides by it, so it must not
// change. To reword the text, set Shown, which Predict puts in its place.
type StoredText struct {
	// Stored is the format of the stored sentence. %s stands for one word, and %v for any text.
	Stored string
	// Shown is the format that people see, with the same arguments. If it is empty, they see Stored.
	Shown string
	// Routine marks a reason whose substitutions cannot change the result of a run.
	Routine bool

	pattern *regexp.Regexp
}

var storedTexts []*StoredText

// RegisterText makes t known to Predict. Call it only to initialize a package-level variable.
func RegisterText(t StoredText) *StoredText {
	verbs := strings.NewReplacer("%s", `(\S+)`, "%v", "(.*)")
	t.pattern = regexp.MustCompile("(?s)^" + verbs.Replace(regexp.QuoteMeta(t.Stored)) + "$")
	storedTexts = append(storedTexts, &t)
	return &t
}

// RoutineReason registers the reason of substitutions that cannot change the result of a run, and
// returns it. Call it only to initialize a package-level variable.
func RoutineReason(reason string) string {
	return RegisterText(StoredText{Stored: reason, Routine: true}).Stored
}

func init() {
	for _, reason := range []string{judge.ReasonOwnNamespace, judge.ReasonNamespaceReference, judge.ReasonServedVersion,
		judge.ReasonAllocatedAddress, judge.ReasonVersionLabel, judge.ReasonReadinessGate, judge.ReasonRedacted, judge.ReasonPreStop} {
		RoutineReason(reason)
	}
}

// StoredTexts returns all registered texts.
func StoredTexts() []*StoredText { return slices.Clone(storedTexts) }

// With returns the stored sentence with the given arguments.
func (t *StoredText) With(args ...any) string {
	return fmt.Sprintf(t.Stored, lists.Map(args, func(arg any) any { return fmt.Sprint(arg) })...)
}

// Matches reports whether With can return sentence.
func (t *StoredText) Matches(sentence string) bool { return t.pattern.MatchString(sentence) }

// Parse returns the arguments for which With returns sentence.
func (t *StoredText) Parse(sentence string) (args []string, ok bool) {
	match := t.pattern.FindStringSubmatch(sentence)
	if match == nil {
		return nil, false
	}
	return match[1:], true
}

// shownText returns what people see in place of sentence.
func shownText(sentence string) string {
	for _, t := range storedTexts {
		if t.Shown == "" {
			continue
		}
		if args, ok := t.Parse(sentence); ok {
			return fmt.Sprintf(t.Shown, lists.Map(args, func(arg string) any { return arg })...)
		}
	}
	return sentence
}

// showStoredTexts replaces the stored sentences in p, and marks the routine substitutions. It copies
// the lists, which the parameters may share.
func showStoredTexts(p *judge.Prediction) {
	p.Notes, p.Substitutions = slices.Clone(p.Notes), slices.Clone(p.Substitutions)
	for i, note := range p.Notes {
		p.Notes[i] = shownText(note)
	}
	for i, s := range p.Substitutions {
		p.Substitutions[i].Routine = slices.ContainsFunc(storedTexts, func(t *StoredText) bool { return t.Routine && t.Matches(s.Reason) })
		p.Substitutions[i].Reason = shownText(s.Reason)
	}
}
