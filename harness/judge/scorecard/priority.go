package scorecard

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
)

// A harmKind orders the problems with the same answer. An owner fixes the lower one first.
type harmKind int

const (
	noService harmKind = iota
	noRelease
	overload
	badRelease
	lostRequests
	blockedDrain
	otherHarm
)

const outageGuard, readinessRule = "gap", findings.RuleID("readiness-probe")

// harmKinds lists the guards that measure each kind of harm, and the rules that report it without a run.
var harmKinds = [otherHarm]struct {
	guards []string
	rules  []findings.RuleID
}{
	noService: {
		[]string{outageGuard, "to-nobody", "no-endpoints", "no-healthy-upstream", "lost-route"},
		[]findings.RuleID{"service-selector", "port-name", "lost-label", "zero-weight", "unweighted-route", "target-registration",
			"object-removed", "missing-config", "stale-hash", "dropped-containers"},
	},
	noRelease: {
		[]string{stuckGuard, healthyStoppedGuard, judge.ControllerPanicGuard, "aborted-by-controller", "refused-pods"},
		[]findings.RuleID{findings.RuleIDInvalidSpec, "broken-reference", "controller-panic", "immutable-field", "update", "size",
			"surge-quota", "surge-nodes", "surge-volume", "pruned-config", "analysis-query", "analysis-condition",
			"traefik-api-group",
			"slow-start"},
	},
	overload: {[]string{"overload", "canary-overload", "missing", "missing-pods", "missing-percent"}, []findings.RuleID{"apply"}},
	badRelease: {
		[]string{"errors-missed", "ignored-analysis", "wrong-version"},
		[]findings.RuleID{"analysis-never-fails", "analysis-diluted", "analysis-no-canary", "self-heal", "mesh-bypass"},
	},
	lostRequests: {requestGuards, append([]findings.RuleID{"stop"}, shutdownRules...)},
	blockedDrain: {nil, []findings.RuleID{"drain", "drain-spread"}},
}

// kind returns the most important kind that a harm's guards measure, or else that of its rule.
func (h harm) kind() harmKind {
	if h.Question == QuestionDrain || slices.Contains(harmKinds[blockedDrain].rules, h.rule()) {
		return blockedDrain
	}
	for kind, of := range harmKinds {
		if slices.ContainsFunc(h.guards, func(g judge.GuardResult) bool { return containsGuard(of.guards, g.ID) }) {
			return harmKind(kind)
		}
	}
	for kind, of := range harmKinds {
		if slices.Contains(of.rules, h.rule()) {
			return harmKind(kind)
		}
	}
	return otherHarm
}

var (
	// shutdownRules explain requests that fail because pods stop before the proxy has caught up.
	shutdownRules = []findings.RuleID{findings.RuleIDShutdownDelay, findings.RuleIDEarlyStop}
	// commonRules report what most workloads of a repository can have. Each is one problem for all of them.
	commonRules = append([]findings.RuleID{readinessRule, "apply", "stop"}, shutdownRules...)
)

func (h harm) rule() findings.RuleID {
	if h.finding == nil {
		return ""
	}
	return h.finding.Rule
}

func (h harm) isCommon() bool { return slices.Contains(commonRules, h.rule()) }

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
		return h.isCommon() || h.cause == other.cause
	}
	return h.rule() == readinessRule && other.rule() != readinessRule && other.answer == h.answer
}
