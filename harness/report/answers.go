package report

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
)

// Answers are those to the two questions that a run is asked: did the controller do what
// the model says, and was that safe? Each has a word and a colour of its own, since no
// word for both could say "as predicted, unsafe".
type Answers struct{ Predicted, Safe string }

// The answers, beside those that are outcomes: invalid and inconclusive. Safe is "" where
// nothing is said about safety.
const (
	predicted   = "as predicted"
	unpredicted = "not as predicted"
	stopped     = "stopped"
	safe        = "safe"
	unsafe      = "unsafe"
)

// severity has the answers to the first question, the worst first.
func severity() []string {
	return []string{unpredicted, string(judge.Invalid), stopped, string(judge.Undecided), predicted}
}

// AnswersOf a run: claims give the first one, guards the second. A run that is invalid
// or inconclusive says so in place of the first one. The former tells nothing else, the
// latter may have seen enough to call it unsafe, and never to call it safe. The same holds
// for a stopped run. A guard that broke although it was predicted safe is a wrong prediction.
func AnswersOf(v judge.Verdict) Answers {
	claims, guards := tallyClaims(v), tallyGuards(v)
	out := Answers{Predicted: predicted}
	switch {
	case v.Stopped:
		out.Predicted = stopped
	case v.Outcome == judge.Invalid:
		return Answers{Predicted: string(judge.Invalid)}
	case v.Outcome == judge.Undecided:
		out.Predicted = string(judge.Undecided)
	case claims.broken > 0, slices.ContainsFunc(v.Guards, brokeUnexpectedly), v.Outcome == judge.Fail && guards.broken == 0:
		out.Predicted = unpredicted
	case claims.unclear > 0:
		out.Predicted = string(judge.Undecided)
	}
	switch {
	case guards.broken > 0:
		out.Safe = unsafe
	case guards.all > 0 && guards.unclear == 0 && v.Outcome != judge.Undecided && !v.Stopped:
		out.Safe = safe
	}
	return out
}

// brokeUnexpectedly reports whether g broke although the model predicted a value within its limit.
func brokeUnexpectedly(g judge.GuardResult) bool {
	return g.Status == judge.Broken && g.Expected != nil && *g.Expected <= g.Limit
}

// String is "AS PREDICTED, UNSAFE".
func (a Answers) String() string { return strings.ToUpper(a.Plain()) }

// Plain is the same within a sentence.
func (a Answers) Plain() string { return strings.Join(a.words(), ", ") }

// words are one or two.
func (a Answers) words() []string {
	if a.Safe == "" {
		return []string{a.Predicted}
	}
	return []string{a.Predicted, a.Safe}
}

// together are the answers of several runs: the worst of each. They are safe if all are.
func together(of []Answers) Answers {
	if len(of) == 0 {
		return Answers{Predicted: string(judge.Undecided)}
	}
	out := of[0]
	for _, a := range of[1:] {
		if slices.Index(severity(), a.Predicted) < slices.Index(severity(), out.Predicted) {
			out.Predicted = a.Predicted
		}
		if a.Safe == unsafe || out.Safe == safe {
			out.Safe = a.Safe
		}
	}
	return out
}

func answersOf(vs []judge.Verdict) []Answers {
	out := make([]Answers, len(vs))
	for i, v := range vs {
		out[i] = AnswersOf(v)
	}
	return out
}

// Totals count the answers of runs: "3 runs as predicted, 2 of them unsafe".
func Totals(vs []judge.Verdict) string {
	first, second := totals("run", answersOf(vs))
	return first + second
}

// totals are the counts of the first answer, and those of the second one behind them.
func totals(noun string, of []Answers) (first, second string) {
	var parts []string
	for _, word := range severity() {
		if n := counted(of, func(a Answers) bool { return a.Predicted == word }); n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, word))
		}
	}
	all := count(len(of), noun)
	if len(parts) == 1 {
		return all + " " + of[0].Predicted, safety(of, ", ", "them")
	}
	return all + ": " + strings.Join(parts, ", "), safety(of, "; ", fmt.Sprintf("the %d", len(of)))
}

// safety counts the second answer. Where some are safe and of others nothing is known,
// both are said: the others might be anything.
func safety(of []Answers, lead, them string) string {
	is := func(word string) int { return counted(of, func(a Answers) bool { return a.Safe == word }) }
	switch bad, good := is(unsafe), is(safe); {
	case len(of) == 0, bad+good == 0:
		return ""
	case len(of) == 1:
		return lead + of[0].Safe
	case bad == len(of) || good == len(of):
		return lead + "all " + of[0].Safe
	case bad > 0:
		return fmt.Sprintf("%s%d of %s unsafe", lead, bad, them)
	default:
		return fmt.Sprintf("%s%d of %s safe, %d not told", lead, good, them, len(of)-good)
	}
}

func counted(of []Answers, is func(Answers) bool) (n int) {
	for _, a := range of {
		if is(a) {
			n++
		}
	}
	return n
}
