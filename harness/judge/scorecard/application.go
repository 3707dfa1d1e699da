package scorecard

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

const readinessRule findings.RuleID = "readiness-probe"

// shutdownRules explain requests that fail because pods stop before the proxy has caught up.
var shutdownRules = []findings.RuleID{findings.RuleIDShutdownDelay, findings.RuleIDEarlyStop}

// MeasuredRules assume what a run of the user's own images measures.
var MeasuredRules = append([]findings.RuleID{readinessRule}, shutdownRules...)

// measured returns the result of a valid run in which the user's application started, or nil.
func (r Run) measured() *judge.ApplicationResult {
	if v := r.Verdict; v != nil && !v.Application.HasNotStarted() && (v.Outcome != judge.Invalid || v.StoppedDeliberately) {
		return v.Application
	}
	return nil
}

// onlyOldSideStarted reports whether the application did not start in a run, and did in that of the old state.
func (t judgedRun) onlyOldSideStarted() bool {
	return t.hasNotStarted() && slices.ContainsFunc(t.oldRuns, func(old Run) bool { return old.measured() != nil })
}

// exposure returns for how many seconds the workload's own proxy may send requests to a pod that has stopped.
// ok is false if the run does not tell.
func (t judgedRun) exposure(a *judge.ApplicationResult) (sec float64, ok bool) {
	if a.ServedSec == nil {
		return 0, false
	}
	sec = t.Application.ProxyDelaySec - *a.ServedSec
	if t.column.Question != QuestionDrain {
		sec -= t.Application.ShiftGapSec
	}
	return sec, sec <= 0 || !a.IsStillServing
}

// replacedRules returns the rules whose assumptions the run has replaced with measurements.
func (t judgedRun) replacedRules() (out []findings.RuleID) {
	a := t.measured()
	if a == nil || t.Application == nil {
		return nil
	}
	if a.AnsweredSec != nil || slices.ContainsFunc(a.Causes, func(c judge.ApplicationCause) bool { return c.Kind == judge.CauseReadyEarly }) {
		out = append(out, readinessRule)
	}
	if _, ok := t.exposure(a); ok {
		out = append(out, shutdownRules...)
	}
	return out
}

// without returns the run without the findings and warnings that rest on the assumptions of some rules.
func (t judgedRun) without(rules []findings.RuleID) judgedRun {
	t.Findings = lists.Filter(t.Findings, func(f findings.Finding) bool { return !slices.Contains(rules, f.Rule) })
	if t.Verdict != nil && t.Verdict.Routing != nil && slices.Contains(rules, findings.RuleIDEarlyStop) {
		t.Verdict = new(*t.Verdict)
		t.Verdict.Routing = new(*t.Verdict.Routing)
		t.Verdict.Routing.Warning = ""
	}
	return t
}

// causesIn returns the causes of a run. The workload's own proxy decides whether pods stop too early, although
// only kube-proxy ran.
func (t judgedRun) causesIn(a *judge.ApplicationResult) []judge.ApplicationCause {
	out := lists.Filter(a.Causes, func(c judge.ApplicationCause) bool { return c.Kind != judge.CauseStoppedEarly || c.Failed > 0 })
	if !t.isExposed(a) {
		return out
	}
	p := t.Application
	delay := time.Duration(p.ProxyDelaySec * float64(time.Second))
	needs := fmt.Sprintf("%s needs up to %g s to notice", p.Proxy, p.ProxyDelaySec)
	if p.IsProxyDelayStated {
		needs += ", as the settings state"
	}
	i := slices.IndexFunc(out, func(c judge.ApplicationCause) bool {
		return c.Field == judge.FieldPreStop && c.Container == a.Container
	})
	if i < 0 {
		return append(out, judge.ApplicationCause{Kind: judge.CauseStoppedEarly, Container: a.Container, Field: judge.FieldPreStop,
			Sentence: fmt.Sprintf("Pods stopped accepting requests %s after their deletion, and %s.", judge.FormatMeasured(*a.ServedSec), needs),
			Fix:      judge.SleepFix(a.Container, delay)})
	}
	if p.IsProxyDelayStated || delay > time.Second { // otherwise the cause and its fix fit already
		out[i].Sentence += fmt.Sprintf(" A deleted pod served for %s, and %s.", judge.FormatMeasured(*a.ServedSec), needs)
		out[i].Fix = judge.SleepFix(a.Container, delay)
	}
	return out
}

func (t judgedRun) isExposed(a *judge.ApplicationResult) bool {
	sec, ok := t.exposure(a)
	return ok && sec > 0
}

// racesAnyProxy reports whether pods stop sooner than even kube-proxy is sure to notice. The answer must not depend on
// who won in one run.
func (t judgedRun) racesAnyProxy(a *judge.ApplicationResult) bool {
	const kubeProxySec = 1 // its default minSyncPeriod
	sec, _ := t.exposure(a)
	return sec-t.Application.ProxyDelaySec+kubeProxySec > 0
}

// measuredHarms returns one harm for each cause that a run of the user's own images found.
func (t judgedRun) measuredHarms() (out []harm) {
	a := t.measured()
	if a == nil || t.Application == nil {
		return nil
	}
	errors, _ := lists.Find(t.Verdict.Guards, func(g judge.GuardResult) bool { return g.ID == judge.ErrorsGuard })
	isLossAllowed := errors.Limit > 0 && errors.Status != judge.StatusBroken
	for _, c := range t.causesIn(a) {
		isOnlyLoss := c.Kind == judge.CauseUnknown || c.Kind == judge.CauseNoReadyPod
		if isLossAllowed && isOnlyLoss || errors.Limit >= 100 && c.Kind == judge.CauseStoppedEarly { // as with the strategy Recreate
			continue
		}
		f := t.findingFor(c)
		h := harm{finding: &f, cause: cause{f.FixLocation, string(c.Kind) + " " + c.Container}, isMeasured: true,
			guards: []judge.GuardResult{{ID: judge.ErrorsGuard}}, AffectedAnswer: AffectedAnswer{Sentence: c.Sentence, Report: t.Report, Args: t.Args}}
		if c.Failed > 0 && t.Verdict.Requests != nil {
			h.Sentence = text.Capitalize(fmt.Sprintf("%s lost %d of %d requests. %s",
				cmp.Or(t.column.Event, "the run"), c.Failed, t.Verdict.Requests.Sent, c.Sentence))
		}
		isAboutStop := c.Field == judge.FieldPreStop && c.Container == a.Container && t.isExposed(a)
		isStated, isRace := isAboutStop && t.Application.IsProxyDelayStated, isAboutStop && !isLossAllowed && t.racesAnyProxy(a)
		if isRace && c.Failed == 0 {
			h.Sentence += " No request failed in this run, but that depends on a race."
		}
		h.answer = answerFor(&f, t.hasOldCause(c))
		if c.Failed > 0 && !isLossAllowed || isStated || isRace {
			h.magnitude = float64(1 + c.Failed)
		} else if h.answer == Unsafe {
			h.answer = Caution
		}
		out = append(out, t.notingMissingOldRun(h))
	}
	return out
}

// hasMeasuredLoss reports whether measuredHarms accounts for the run's failed requests.
func (t judgedRun) hasMeasuredLoss() bool {
	a := t.measured()
	return a != nil && t.Application != nil && slices.ContainsFunc(a.Causes, func(c judge.ApplicationCause) bool { return c.Failed > 0 })
}

// hasOldCause reports whether the old side has the same cause. Whether that loses requests is partly chance.
func (t judgedRun) hasOldCause(c judge.ApplicationCause) bool {
	return slices.ContainsFunc(t.oldRuns, func(old Run) bool {
		return old.measured() != nil && slices.ContainsFunc(t.causesIn(old.measured()), func(o judge.ApplicationCause) bool {
			return o.Kind == c.Kind && o.Container == c.Container
		})
	})
}

// findingFor returns the line and the fix of a cause. If check predicts the cause, it has the rule and the
// acceptance of that finding, and its verified fixes if they remove what was measured.
func (t judgedRun) findingFor(c judge.ApplicationCause) findings.Finding {
	out := findings.Finding{FixLocation: cmp.Or(t.Application.Containers[c.Container][c.Field], t.Application.Strategy, t.manifest),
		Fixes: []findings.Fix{{Description: c.Fix}}}
	f, ok := lists.Find(t.Application.Findings, func(f findings.Finding) bool {
		return c.Field == judge.FieldPreStop && c.Container == t.measured().Container && slices.Contains(shutdownRules, f.Rule) ||
			c.Field == judge.FieldReadinessProbe && f.Rule == readinessRule
	})
	if !ok {
		return out
	}
	out.Rule, out.AcceptReason = f.Rule, f.AcceptReason
	isSameFix := c.Kind == judge.CauseStoppedEarly && f.Rule == findings.RuleIDShutdownDelay ||
		f.Rule == readinessRule && c.Status == 0 // its TCP probe passes while a pod returns errors
	if isSameFix && (harm{finding: &f}).hasDiff() {
		out.Fixes = f.Fixes
	}
	return out
}

// addMeasurements copies the result of a row's most telling run. That of a change mixes two versions, so it
// comes last and gives no settings.
func (s *Scores) addMeasurements(runs []judgedRun) {
	runs = lists.Filter(runs, func(t judgedRun) bool { return t.measured() != nil })
	ordinary := lists.Filter(runs, func(t judgedRun) bool { return t.column.Question != QuestionChange })
	complete := lists.Filter(ordinary, func(t judgedRun) bool { return t.measured().ExitCode != nil && t.measured().AnsweredSec != nil })
	if all := slices.Concat(complete, ordinary, runs); len(all) > 0 {
		s.Application = all[0].measured()
		if len(ordinary) > 0 {
			s.Assume = assumeEntry(all[0].Application, s.Application)
		}
	}
}

// assumeEntry returns the item of "assume" in the settings file that states what was measured, or "". It
// rounds to the cautious side, apart from the error of the measurement.
func assumeEntry(p *PlannedApplication, a *judge.ApplicationResult) (out string) {
	const errorSec, maxSec = 0.25, 600
	if a.Shutdown != "" {
		out += ", shutdown: " + a.Shutdown
	}
	if a.ServedAfterSignalSec != nil {
		out += fmt.Sprintf(", shutdownDelay: %gs", min(math.Floor(*a.ServedAfterSignalSec+errorSec), maxSec))
	}
	if a.AnsweredSec != nil {
		out += fmt.Sprintf(", startupTime: %gs", min(math.Ceil(max(0, *a.AnsweredSec-errorSec)), maxSec))
	}
	if out == "" {
		return ""
	}
	if p.Path != "" {
		out = fmt.Sprintf(", paths: [%q]%s", p.Path, out)
	}
	return fmt.Sprintf("{workloads: [%q]%s}", p.Name, out)
}
