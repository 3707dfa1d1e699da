package autoscaling

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// ClaimBuilder builds claims about a HorizontalPodAutoscaler (HPA).
type Key struct{ Rules hpa.Rules }

// SourceRefs returns the Kubernetes source locations of the rules.
func (k Key) Basis(rules ...hpa.Rule) []string {
	var out []string
	for _, r := range rules {
		out = append(out, k.Rules.Basis(r))
	}
	return out
}

// ScalingActiveClaim claims that the HPA computes a replica count throughout the window. Without
// it, a constant size could also mean that the HPA is not working.
func (k Key) Works(in series.Window) judge.Claim {
	return judge.Claim{
		ID: "active", Sentence: "the autoscaler computes a size from the metric all the time", Basis: k.Basis(hpa.RuleActive),
		Check: Always(Active, Valid, in),
	}
}

// AlwaysEquals returns a check that a series has the given text throughout the window.
func Always(of, text string, in series.Window) judge.Check {
	return workload.Worded{
		Check: judge.Always{Cond: judge.Cond{Series: of, Op: judge.Equal, Value: series.Text(text)}, Window: in},
		Words: workload.Stays("always "+text, "%s"),
	}
}

// MinSyncsClaim claims that the HPA syncs at least the given number of times in the window.
func (k Key) Looks(least int, sentence string, in series.Window) judge.Claim {
	return judge.Claim{
		ID: "syncs", Sentence: sentence, Basis: k.Basis(hpa.RulePeriod, hpa.RuleStatus),
		Check: judge.Path{
			Of: []string{Pulse}, Rule: fmt.Sprintf("at least %d syncs", least), Least: least, Window: in,
			Begin: func() judge.Walk { return func([]series.Value) error { return nil } },
			Saw:   func(states [][]series.Value) string { return fmt.Sprintf("%d syncs", len(states)-1) },
		},
	}
}

// SteadyStateClaim claims that the replicas series stays unchanged for d while the HPA keeps
// syncing.
func (k Key) Stays(replicas string, d time.Duration, in series.Window) judge.Claim {
	return judge.Claim{
		ID: "quiet-autoscaler", Sentence: "the size does not change after the end, while the autoscaler goes on looking",
		Basis: k.Basis(hpa.RuleTolerance, hpa.RuleStabilized),
		Check: judge.Quiet{Of: []string{replicas, Desired}, For: d, Alive: Pulse, MaxSilence: SyncPeriod + workload.Reaction, Window: in},
	}
}
