package scorecard

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

const outageGuard = "gap"

// A harmGuards lists the guards that measure one kind of harm.
type harmGuards struct {
	harm   findings.Harm
	guards []string
}

var (
	noServiceGuards = []string{outageGuard, "to-nobody", "no-endpoints", "no-healthy-upstream", "lost-route"}
	overloadGuards  = []string{"overload", "canary-overload", "missing", "missing-pods", "missing-percent"}
	// guardsByHarm has the most important harm first.
	guardsByHarm = []harmGuards{
		{findings.HarmNoService, noServiceGuards},
		{findings.HarmNoRelease,
			[]string{stuckGuard, healthyStoppedGuard, judge.ControllerPanicGuard, "aborted-by-controller",
				"refused-pods"}},
		{findings.HarmOverload, overloadGuards},
		{findings.HarmBadRelease,
			[]string{"errors-missed", "late-errors-missed", "ignored-analysis", "wrong-version", "aborted-traffic"}},
		{findings.HarmLostRequests, requestGuards},
	}
)

// kind returns the most important kind that a harm's guards measure, or else that of its rule.
func (h harm) kind() findings.Harm {
	if h.Question == QuestionDrain || h.traits().Harm == findings.HarmBlockedDrain {
		return findings.HarmBlockedDrain
	}
	for _, of := range guardsByHarm {
		if slices.ContainsFunc(h.guards, func(g judge.GuardResult) bool { return containsGuard(of.guards, g.ID) }) {
			return of.harm
		}
	}
	return h.traits().Harm
}

// urgency orders the harms that have the same answer.
func (h harm) urgency() int {
	if h.isMinor() {
		return -1
	}
	return int(h.kind())
}

func (h harm) isMinor() bool { return h.answer == Caution && h.finding != nil && h.finding.IsMinor }

func (h harm) traits() findings.Traits {
	if h.finding == nil {
		return findings.Traits{}
	}
	return h.finding.Traits
}

// WithTraits returns the plan with the traits of its findings, which a stored plan does not have.
func (p Plan) WithTraits(traitsOf func(findings.Finding) findings.Traits) Plan {
	complete := func(f findings.Finding) findings.Finding {
		f.Traits = traitsOf(f)
		return f
	}
	completeRun := func(t PlannedRun) PlannedRun {
		t.Findings = lists.Map(t.Findings, complete)
		if t.Predicted != nil {
			t.Predicted = new(complete(*t.Predicted))
		}
		if t.Application != nil {
			t.Application = new(*t.Application)
			t.Application.Findings = lists.Map(t.Application.Findings, complete)
		}
		return t
	}
	p.Rows = lists.Map(p.Rows, func(row Row) Row {
		row.Questions = lists.Map(row.Questions, func(e PlannedQuestion) PlannedQuestion {
			e.CertainProblems = lists.Map(e.CertainProblems, complete)
			e.Runs = lists.Map(e.Runs, completeRun)
			return e
		})
		return row
	})
	return p
}

func (h harm) rule() findings.RuleID {
	if h.finding == nil {
		return ""
	}
	return h.finding.Rule
}

func (h harm) hasDiff() bool {
	return h.finding != nil && slices.ContainsFunc(h.finding.Fixes, func(f findings.Fix) bool { return f.Diff != "" })
}

// splitLesserCautions separates the cautions of one result that would only distract from its other harm.
func splitLesserCautions(all []harm) (kept, lesser []harm) {
	for _, h := range all {
		if slices.ContainsFunc(all, h.yieldsTo) {
			lesser = append(lesser, h)
		} else {
			kept = append(kept, h)
		}
	}
	return kept, lesser
}

// yieldsTo reports whether h is a caution that other makes unnecessary as a problem of its own. Most workloads
// without a readiness probe have no preStop hook either, and they get only one caution.
func (h harm) yieldsTo(other harm) bool {
	switch {
	case h.finding == nil || !h.finding.IsCaution || h.answer == Accepted:
		return false
	case other.answer == Unsafe:
		return h.traits().IsCommon || h.cause == other.cause
	}
	return h.rule() == readinessRule && other.rule() != readinessRule && other.answer == h.answer
}
