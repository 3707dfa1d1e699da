package report

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
)

// lead returns the overall result. It says SAFE only if every question that applies is safe.
func (v scorecardView) lead() lead {
	none, all := "no "+v.ifNew("problem"), count(v.workloads(), "workload")
	unsafe, warnings := v.countOpen(scorecard.Unsafe), v.countOpen(scorecard.Caution)
	harmed := fmt.Sprintf(" in %d of %s", v.workloadsWith(v.hasOpenProblem), all)
	problems, warned := count(unsafe+warnings, v.ifNew("problem"))+harmed, count(warnings, v.ifNew("warning"))+harmed
	out := lead{Tone: WordInconclusive}
	switch invalid, undecided := v.countShown(scorecard.Invalid), v.countShown(scorecard.Inconclusive); {
	case unsafe > 0:
		out = lead{Label: string(WordUnsafe), Tone: WordUnsafe, Sentence: problems}
		if warnings > 0 {
			out.Sentence += fmt.Sprintf(": %d unsafe, %s", unsafe, count(warnings, "warning"))
		}
	case len(v.Unread) > 0:
		out = lead{Label: "INCOMPLETE", Tone: WordUnsafe,
			Sentence: count(len(v.Unread), "input") + " could not be read, which fails the test"}
	case v.Fails():
		out = lead{Label: "WARNING", Tone: WordUnsafe, Sentence: warned + "; --fail-on warning fails the test"}
	case v.exit.Interrupted:
		out.Label, out.Sentence = string(WordStopped), "the test was interrupted; it found nothing unsafe until then"
	case v.missingRealAnswer() != "":
		out.Label, out.Sentence = "NOT TESTED", v.missingRealAnswer()
	case invalid > 0:
		out = lead{Label: string(WordInvalid), Tone: WordInvalid,
			Sentence: "the test itself failed for " + count(invalid, "question")}
	case undecided > 0:
		out.Label = string(WordInconclusive)
		out.Sentence = "too little was observed to answer " + count(undecided, "question")
	case len(v.Rows) == 0 && v.Against == "" && v.From != "":
		out = lead{Label: "UP TO DATE", Tone: WordSafe,
			Sentence: "the old and the new version of Argo Rollouts are both " + v.From}
	case len(v.Rows) == 0 && v.Against != "":
		out = lead{Label: "UNCHANGED", Tone: WordSafe,
			Sentence: "no workload to test has changed since " + v.baseline()}
		if len(v.Unchecked) > 0 {
			out = v.passedLead(out.Sentence)
		}
	case !v.HasAnswer():
		out.Label, out.Sentence = "NOT TESTED", "no question got an answer"
	case v.isUnfinished():
		out.Label = string(WordInconclusive)
		out.Sentence = "the test did not finish; its runs so far found nothing unsafe"
	case warnings > 0:
		out = v.passedLead("nothing unsafe, but " + warned)
	case len(v.Problems) > 0:
		out = v.passedLead(none + " to fix in " + all)
	case len(v.gaps()) > 0:
		out = v.passedLead(none + " in " + all)
	default:
		out = lead{Label: string(WordSafe), Tone: WordSafe, Sentence: none + " in " + all}
	}
	return out
}

// passedLead is the result of a test that neither fails nor is safe throughout.
func (v scorecardView) passedLead(sentence string) lead {
	return lead{Label: "PASSED", Tone: WordCompleted,
		Sentence: strings.Join(judge.NonEmpty(sentence, strings.Join(v.gaps(), ", ")), "; ")}
}

// isUnfinished reports whether the test is inconclusive only because runs are missing, as after a kill.
func (v scorecardView) isUnfinished() bool {
	return v.exit.Code == ExitInconclusive && v.Count(scorecard.Inconclusive) == 0
}

// ifNew puts "new" before a noun if the test compares two states.
func (v scorecardView) ifNew(noun string) string {
	if v.baseline() != "" {
		return "new " + noun
	}
	return noun
}

// isOpen reports whether a problem needs attention. The others are only counted, unless all details are shown.
func (v scorecardView) isOpen(p scorecard.Problem) bool {
	return v.FailsOn(p.Answer) || p.Answer == scorecard.Caution && !p.IsMinor
}

func (v scorecardView) hasOpenProblem(r scorecard.Result) bool {
	return slices.ContainsFunc(r.Problems, func(number int) bool { return v.isOpen(v.Problems[number-1]) })
}

func (v scorecardView) countOpen(a scorecard.Answer) int {
	return lists.Count(v.Problems, func(p scorecard.Problem) bool { return p.Answer == a && v.isOpen(p) })
}

// countShown returns how often the table has an answer, or one that reads the same.
func (v scorecardView) countShown(a scorecard.Answer) (n int) {
	for _, row := range v.Rows {
		n += lists.Count(v.columnsOf(row), func(r scorecard.Result) bool { return r.Answer.Words() == a.Words() })
	}
	return n
}

// gaps counts the questions and the files that have no clear answer.
func (v scorecardView) gaps() (out []string) {
	add := func(n int, noun, state string) {
		if n > 0 {
			out = append(out, count(n, noun)+" "+state)
		}
	}
	for _, a := range unclearAnswers {
		if n := v.countShown(a); n > 0 && len(out) > 0 {
			out = append(out, groupThousands(int64(n))+" "+a.Words())
		} else {
			add(n, "question", a.Words())
		}
	}
	add(len(v.Unread), "input", "not read")
	add(len(v.Unchecked), "changed source", "not tested")
	return out
}

// unclearAnswers are explained by notes, in this order.
var unclearAnswers = []scorecard.Answer{scorecard.Invalid, scorecard.Inconclusive, scorecard.NotReproduced,
	scorecard.NotTested}

// exitLine returns the last line, which counts the same problems as the lead.
func (v scorecardView) exitLine() string {
	totals := []string{count(v.countOpen(scorecard.Unsafe), v.ifNew("unsafe problem"))}
	if n := v.countOpen(scorecard.Caution); n > 0 {
		totals = append(totals, count(n, v.ifNew("warning")))
	}
	return v.exit.Line(strings.Join(append(totals, v.gaps()...), ", "))
}

// background counts what needs no attention: "2 existing problems and 1 accepted problem", or "".
func (v scorecardView) background() string {
	var out []string
	rest := lists.Filter(v.Problems, func(p scorecard.Problem) bool { return !v.isOpen(p) })
	for _, same := range lists.GroupBy(rest, func(p scorecard.Problem) scorecard.Answer { return p.Answer }) {
		if same[0].Answer != scorecard.Caution {
			out = append(out, count(len(same), same[0].Answer.Words()+" problem"))
			continue
		}
		rules := lists.Map(same, func(p scorecard.Problem) string { return string(p.Rule) })
		out = append(out, withNote(count(len(same), "minor warning"), strings.Join(lists.Unique(rules), ", ")))
	}
	if n := len(v.unrelatedNotes()); n > 0 {
		out = append(out, count(n, "note")+" about unchanged files")
	}
	return joinWithAnd(out)
}
