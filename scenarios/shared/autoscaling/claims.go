package autoscaling

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// ClaimBuilder builds claims about a HorizontalPodAutoscaler (HPA).
type ClaimBuilder struct{ Rules hpa.ReleaseRules }

// SourceRefs returns the Kubernetes source locations of the rules.
func (k ClaimBuilder) SourceRefs(rules ...hpa.Rule) []string {
	return lists.Map(rules, k.Rules.Basis)
}

// ScalingActiveClaim claims that the HPA computes a replica count throughout the window. Without
// it, a constant size could also mean that the HPA is not working.
func (k ClaimBuilder) ScalingActiveClaim(in series.Window) judge.Claim {
	return judge.Claim{
		ID: "active", Title: "HPA ScalingActive condition",
		Sentence: "the HPA can compute a replica count from its metric throughout the update", Basis: k.SourceRefs(hpa.RuleScalingActive),
		Check: ExpectAlwaysText(seriesScalingActive, validMetricFound, in),
	}
}

// ExpectAlwaysText returns a check that a series has the given text throughout the window.
func ExpectAlwaysText(of, text string, in series.Window) judge.Check {
	return workload.ExpectAlways(workload.SeriesEqualsText(of, text), in, "always "+text, "%s")
}

// MinSyncsClaim claims that the HPA syncs at least the given number of times in the window.
func (k ClaimBuilder) MinSyncsClaim(minimum int, sentence string, in series.Window) judge.Claim {
	return judge.Claim{
		ID: "syncs", Title: "HPA syncs",
		Sentence: sentence, Basis: k.SourceRefs(hpa.RuleSyncPeriod, hpa.RuleWriteStatusOnChange),
		Check: judge.StateTransitionCheck{
			SeriesNames: []string{seriesHeartbeat}, ModelDescription: fmt.Sprintf("at least %d syncs", minimum),
			MinTransitions: minimum, Window: in,
			NewValidator:   func() judge.StateValidator { return func([]series.Value) error { return nil } },
			ExpectedValues: judge.IntsToValues(minimum),
			Unit:           judge.UnitSeconds, // the count grows with the duration of the run
			Describe: func(states [][]series.Value) (string, []series.Value) {
				return fmt.Sprintf("%d syncs", len(states)-1), judge.IntsToValues(len(states) - 1)
			},
		},
	}
}

// SteadyStateClaim claims that the replicas series stays unchanged for d while the HPA keeps
// syncing.
func (k ClaimBuilder) SteadyStateClaim(replicas string, d time.Duration, in series.Window) judge.Claim {
	return judge.Claim{
		ID: "quiet-autoscaler", Title: "HPA steady state",
		Sentence: "the replica count stays unchanged at the end of the run, while the HPA keeps syncing",
		Basis:    k.SourceRefs(hpa.RuleTolerance, hpa.RuleStabilizationWindow),
		Check: judge.NoChangeCheck{SeriesNames: []string{replicas, SeriesDesiredReplicas}, MinQuietDuration: d,
			LivenessSeries: seriesHeartbeat,
			MaxSilence:     SyncPeriod + workload.MaxReactionTime, Window: in},
	}
}
