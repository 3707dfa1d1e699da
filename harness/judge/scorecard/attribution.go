package scorecard

import (
	"cmp"
	"math"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// A harm is what one cause did in one run.
type harm struct {
	AffectedAnswer
	cause  cause
	answer Answer
	// finding explains the harm, or is nil.
	finding *findings.Finding
	// guards holds the exceeded limits, the most important first.
	guards     []judge.GuardResult
	magnitude  float64
	assumption string
	// isMeasured is set for a cause that a run of the user's own images found.
	isMeasured bool
	// result is the answer that the harm belongs to.
	result *Result
}

// A cause is the same for harm that one edit removes, in any question and in any overlay of a manifest.
// That of a common rule has no location.
type cause struct {
	at findings.Location
	// what is a finding's cause or rule, or the ID of a guard.
	what string
}

func causeOf(f findings.Finding) cause {
	if f.Traits.IsCommon {
		return cause{what: string(f.Rule)}
	}
	if f.CauseKey == "" && f.SuggestedEdit != nil {
		return cause{locationOf(f), f.SuggestedEdit.Field}
	}
	return cause{locationOf(f), cmp.Or(f.CauseKey, string(f.Rule), f.Sentence())}
}

func locationOf(f findings.Finding) findings.Location { return cmp.Or(f.FixLocation, f.Manifest) }

func answerFor(f *findings.Finding, isKnown bool) Answer {
	switch {
	case f != nil && f.AcceptReason != "":
		return Accepted
	case isKnown:
		return Known
	case f != nil && f.IsCaution:
		return Caution
	}
	return Unsafe
}

// requestGuards measure what clients saw, and symptomGuards also those states that come with any
// lack of capacity. If another limit is exceeded in the same run, they are its consequences.
var (
	requestGuards = []string{judge.ErrorsGuard, judge.LatencyGuard}
	symptomGuards = slices.Concat(requestGuards, []string{"canary-overload", "missing", "missing-pods", "missing-percent"})
)

// harms groups the exceeded limits of a run by their cause.
func (t judgedRun) harms() []harm {
	var out []harm
	add := func(f *findings.Finding, g ...judge.GuardResult) {
		if i := slices.IndexFunc(out, func(h harm) bool { return h.finding == f }); i >= 0 {
			out[i].guards = append(out[i].guards, g...)
		} else {
			out = append(out, harm{finding: f, guards: g})
		}
	}
	var symptoms []judge.GuardResult
	consequences := symptomGuards
	if slices.ContainsFunc(t.guards(judge.StatusBroken), func(g judge.GuardResult) bool { return g.ID == outageGuard }) {
		consequences = slices.Concat(symptomGuards, []string{"to-nobody", "no-endpoints", "overload"})
	}
	for _, g := range slices.Concat(t.guards(judge.StatusBroken), t.lostRace(), t.unmeasuredLoss()) {
		if g.ID == judge.ErrorsGuard && t.hasMeasuredLoss() {
			continue
		}
		if f := t.explain(g.ID); f != nil || !containsGuard(consequences, g.ID) {
			add(f, g)
		} else {
			symptoms = append(symptoms, g)
		}
	}
	if slices.ContainsFunc(t.confirmingClaims(), func(c judge.ClaimResult) bool { return c.Status == judge.StatusHeld }) {
		add(t.Predicted)
	}
	if i := slices.IndexFunc(out, func(h harm) bool { return !h.isOnlyRequests() }); i >= 0 {
		out[i].guards = append(out[i].guards, symptoms...)
	} else if len(symptoms) > 0 {
		add(nil, symptoms...)
	}
	return lists.Map(out, t.complete)
}

// lostRace returns the error guard as the worse order of a race would have left it, if the run happened to
// take the better one. The result has no Worst, because it was not observed.
func (t judgedRun) lostRace() []judge.GuardResult {
	if !canLoseRace(t.Verdict) || !slices.ContainsFunc(slices.Concat(t.guards(judge.StatusHeld), t.guards(judge.Inconclusive)), allowsNoFailure) {
		return nil
	}
	return []judge.GuardResult{{ID: judge.ErrorsGuard, Status: judge.StatusBroken,
		Impact: "can lose requests: it stopped pods that the proxy may still use, although this run measured no such loss"}}
}

// unmeasuredLoss is like lostRace for a run without requests, if a finding reports the loss that its routes and pods allow.
func (t judgedRun) unmeasuredLoss() []judge.GuardResult {
	if r := t.Verdict.Routing; t.Verdict.Requests != nil || r == nil || r.Warning == "" || !t.counts(judge.ErrorsGuard) {
		return nil
	}
	if f := t.explain(judge.ErrorsGuard); f == nil || f.Severity == findings.SeverityInfo {
		return nil
	}
	return []judge.GuardResult{{ID: judge.ErrorsGuard, Status: judge.StatusBroken, Impact: "stopped pods that the proxy may still use"}}
}

func allowsNoFailure(g judge.GuardResult) bool { return g.ID == judge.ErrorsGuard && g.Limit == 0 }

func canLoseRace(v *judge.Verdict) bool {
	return v.Routing != nil && v.Routing.PredictedLoss != nil && v.Routing.PredictedLoss.CanLoseRace()
}

// isOnlyRequests reports whether requests failed or were slow although the pods and routes were in order.
func (h harm) isOnlyRequests() bool {
	return len(h.guards) > 0 && !slices.ContainsFunc(h.guards, func(g judge.GuardResult) bool { return !containsGuard(requestGuards, g.ID) })
}

// explain returns the finding that explains an exceeded limit, or nil.
func (t judgedRun) explain(guard string) *findings.Finding {
	var candidates []*findings.Finding
	if t.Predicted != nil {
		candidates = append(candidates, t.Predicted)
	}
	for i := range t.Findings {
		candidates = append(candidates, &t.Findings[i])
	}
	var fallback *findings.Finding
	for _, f := range candidates {
		named := judge.NonEmpty(lists.Map(f.Violations, func(v findings.Violation) string { return v.Guard })...)
		switch {
		case f.Traits.IsAboutNodes && t.isStuckOn(judge.ObstacleOther):
		case f.Traits.IsAboutNodes && t.isStuckOn(judge.ObstacleNode) && guard == stuckGuard:
			return f
		case slices.Contains(shutdownRules, f.Rule):
			if guard == judge.ErrorsGuard && !hasUnavoidableLoss(t.Verdict) {
				return f
			}
		case containsGuard(named, guard):
			return f
		case len(named) > 0, f.IsCaution && guard != stuckGuard:
		case guard != judge.ControllerPanicGuard && !containsGuard(requestGuards, guard):
			fallback = cmp.Or(fallback, f)
		}
	}
	return fallback
}

func (t judgedRun) isStuckOn(obstacle judge.Obstacle) bool {
	return slices.ContainsFunc(t.Verdict.Guards, func(g judge.GuardResult) bool { return g.Obstacle == obstacle })
}

// premiseOf returns the premise on which all of a harm rests, or nil if the harm is certain.
func (t judgedRun) premiseOf(h harm) *Premise {
	if len(h.guards) == 0 || h.finding != nil && h.finding.Severity == findings.SeverityError {
		return nil
	}
	if t.isAssumedLoss(h) {
		return &Premise{Text: t.Assumption}
	}
	causes := append(lists.Filter(h.guards[1:], func(g judge.GuardResult) bool { return !containsGuard(symptomGuards, g.ID) }), h.guards[0])
	for _, p := range t.Premises {
		isCertain := func(g judge.GuardResult) bool {
			return g.ID == judge.ControllerPanicGuard || len(p.Guards) > 0 && !containsGuard(p.Guards, g.ID)
		}
		if !slices.ContainsFunc(causes, isCertain) && !(p.IsAboutNodes && t.isStuckOn(judge.ObstacleOther)) {
			return &p
		}
	}
	return nil
}

// hasUnavoidableLoss reports whether requests fail however long deleted pods keep serving.
func hasUnavoidableLoss(v *judge.Verdict) bool {
	return v.Routing != nil && v.Routing.PredictedLoss != nil && v.Routing.PredictedLoss.Unavoidable >= 0.5
}

// isShutdownLoss reports whether the only harm is failed requests that a later stop of the pods would prevent.
func (t judgedRun) isShutdownLoss(h harm) bool {
	return h.isOnlyRequests() && h.guards[0].ID == judge.ErrorsGuard && !hasUnavoidableLoss(t.Verdict)
}

// isAssumedLoss reports whether such a loss has no finding, and rests on the run's Assumption.
func (t judgedRun) isAssumedLoss(h harm) bool {
	return h.finding == nil && t.Assumption != "" && t.isShutdownLoss(h)
}

// lossAssumption returns what a loss of requests depends on, or "". A finding knows the workload's own proxy.
func (t judgedRun) lossAssumption(h harm) string {
	switch r := t.Verdict.Routing; {
	case !t.isShutdownLoss(h):
		return ""
	case h.finding != nil && h.finding.Summary != "":
		return h.finding.Summary
	case t.Assumption == "" && r != nil && r.Warning != "":
		return text.Capitalize(r.Warning)
	}
	return t.Assumption
}

func (t judgedRun) causeOf(h harm) cause {
	switch {
	case h.finding != nil:
		return causeOf(*h.finding)
	case t.isAssumedLoss(h):
		return cause{what: judge.ErrorsGuard}
	case slices.ContainsFunc(t.Verdict.Guards, stopsHealthyVersion): // so it cannot tell a bad version either
		return cause{t.manifest, healthyStoppedGuard}
	}
	return cause{t.manifest, h.guards[0].ID}
}

// hasDuration reports whether the time above a limit is that of the harm. A total or a final state lasts until
// the recording ends.
func hasDuration(g judge.GuardResult) bool {
	return !g.ImpactIsCumulative && containsGuard(slices.Concat(noServiceGuards, overloadGuards), g.ID)
}

// complete describes a harm that has only its finding and its guards.
func (t judgedRun) complete(h harm) harm {
	h.AffectedAnswer = AffectedAnswer{Sentence: t.describe(h), Report: t.Report, Args: t.Args}
	if len(h.guards) > 0 && h.guards[0].Worst != nil {
		h.magnitude = *h.guards[0].Worst / max(h.guards[0].Limit, 1)
	}
	isPermanent := h.traits().Harm == findings.HarmNoService // the time would be that of the run
	if len(h.guards) > 0 && hasDuration(h.guards[0]) && !isPermanent {
		h.Seconds = h.guards[0].SecondsAboveLimit
	}
	if slices.ContainsFunc(h.guards, stopsHealthyVersion) { // it explains any other harm of the analysis
		h.magnitude = math.Inf(1)
	}
	h.cause, h.assumption = t.causeOf(h), t.lossAssumption(h)
	h.answer = answerFor(h.finding, t.isKnown(h))
	if p := t.premiseOf(h); p != nil {
		h.assumption = p.Text
		if h.answer == Unsafe {
			h.answer = Caution
		}
	}
	return t.notingMissingOldRun(h)
}

func (t judgedRun) notingMissingOldRun(h harm) harm {
	hasOldResult := slices.ContainsFunc(t.oldRuns, func(r Run) bool {
		return r.Verdict != nil && r.Verdict.Outcome != judge.Invalid && !r.Verdict.Application.HasNotStarted()
	})
	if (h.answer == Unsafe || h.answer == Caution) && t.OldCell != "" && !hasOldResult {
		h.Sentence += " The run before the change has no result, so this may not be new."
	}
	return h
}

const healthyStoppedGuard, stuckGuard = "healthy-stopped", "stuck"

func stopsHealthyVersion(g judge.GuardResult) bool {
	return g.ID == healthyStoppedGuard && g.Status == judge.StatusBroken
}
