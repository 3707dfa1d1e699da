package statefulsetpartition

import (
	"fmt"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/statefulset"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// UnreadyGuard names the guard, and its series, on pods that are unready at the same time.
const UnreadyGuard = "unready"

// guardDescriptions describes the guard on unready pods.
var guardDescriptions = map[string]string{
	UnreadyGuard: "StatefulSet pods that are missing or unready at the same time (default limit: 1)",
}

func (k claimBuilder) guard(limits map[string]float64) judge.Guard {
	g := judge.Guard{
		ID: UnreadyGuard, Title: "Unready pods", Impact: k.unreadyImpact,
		Sentence: guardDescriptions[UnreadyGuard], Series: UnreadyGuard,
		Limit: judge.GuardLimit(limits, UnreadyGuard, 1), Window: workload.UpdateWindow,
		Basis: k.basis(append(k.updateRules(), statefulset.RuleWaitWhileUnavailable, statefulset.RuleMaxUnavailable)...),
	}
	// With a short startup time, one pod may be back before the next is deleted.
	if worst := k.Replicas - k.sim.trace.MinReady(); worst <= 1 || k.PodStartupTime.AsTimeDuration() >= minOverlapStartup {
		g.PredictedWorst = new(float64(worst))
	}
	return g
}

func (p *Params) unreadyImpact(peak judge.Peak) judge.Impact {
	return judge.Impact{Verb: judge.VerbLeave,
		Object: fmt.Sprintf("%g of %s unready", peak.Value, workload.FormatCount(p.Replicas, "pods"))}
}
