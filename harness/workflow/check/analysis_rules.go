package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/yamledit"
)

// Placeholders for the moves that take an update to an analysis. A rule does not apply to a Rollout that
// has no such analysis.
const (
	failedAnalysisPlaceholder = "{failed analysis}"     // an update whose background or first analysis fails
	backgroundPlaceholder     = "{background analysis}" // an update up to a pause during its background analysis
	postPromotionPlaceholder  = "{post-promotion}"      // an update up to its post-promotion analysis
)

var analysisPlaceholders = []string{failedAnalysisPlaceholder, backgroundPlaceholder, postPromotionPlaceholder}

const inconclusiveRuleID = "analysis-inconclusive"

// analysisRules lists the rules for Rollouts with analyses. The load during an abort is left to the rule
// "abort".
var analysisRules = []rule{
	{
		ID: "analysis-retry", Subject: "a retry after a failed analysis",
		TriggerEvent: "an update is retried after a failed analysis", Scenario: "rollout",
		ParamOverrides: []string{"script=[{failed analysis}, retry]"}, IgnoredGuards: defaultGuards, HasNoEdit: true,
		FinalValues: []finalValue{{ClaimID: "abort", Value: "0", FailureText: "the old failure aborts it again, and no new analysis runs"}},
	},
	{
		ID: inconclusiveRuleID, Subject: "an inconclusive background analysis",
		TriggerEvent: "its background analysis is inconclusive during a pause", Scenario: "rollout",
		ParamOverrides: []string{"script=[{background analysis}, background analysis inconclusive]"},
		IgnoredGuards:  defaultGuards, HasNoEdit: true,
		FinalValues: []finalValue{{ClaimID: "stable", Value: "1", FailureText: "the new version is promoted without a user's decision"}},
	},
	{
		ID: "post-promotion", Subject: "a failed post-promotion analysis",
		TriggerEvent: "its post-promotion analysis fails", Scenario: "rollout",
		ParamOverrides: []string{"script=[{post-promotion}, post-promotion analysis fails]"}, HasNoEdit: true,
		FinalValues: []finalValue{{ClaimID: "active", Value: "1", FailureText: "the active Service keeps selecting the failed version"}},
	},
	{
		ID: "post-promotion-unready", Subject: "an unready pod during the post-promotion analysis",
		TriggerEvent: "a new pod becomes unready during a post-promotion analysis that would fail", Scenario: "rollout",
		ParamOverrides: []string{"script=[{post-promotion}, lose 1 canary, post-promotion analysis fails]"},
		IgnoredGuards:  defaultGuards, HasNoEdit: true,
		FinalValues: []finalValue{{ClaimID: "active", Value: "1", FailureText: "the active Service never returns to the previous version"}},
	},
}

// analysisExpansions returns the analysis placeholders that apply to the Rollout, each followed by its moves.
func (of *normalizedSpec) analysisExpansions(fullUpdate string) (pairs []string) {
	if b := of.spec.Strategy.BlueGreen; b != nil {
		if b.PostPromotionAnalysis != nil { // of two pairs for a placeholder, the first applies
			pairs = []string{postPromotionPlaceholder, fullUpdate, failedAnalysisPlaceholder, fullUpdate + ", analysis fails"}
		}
		if b.PrePromotionAnalysis != nil {
			pairs = append([]string{failedAnalysisPlaceholder, "update, analysis fails"}, pairs...)
		}
		return pairs
	}
	steps := of.steps()
	updateTo := func(step int) string { return "update" + strings.Repeat(", promote", manualPauses(steps[:step])) }
	if step, until := of.pauseDuringBackgroundAnalysis(); step >= 0 {
		moves := updateTo(step) + until
		return []string{backgroundPlaceholder, moves, failedAnalysisPlaceholder, moves + ", background analysis fails"}
	}
	if i := slices.IndexFunc(steps, func(s v1alpha1.CanaryStep) bool { return s.Analysis != nil && s.SetCanaryScale == nil }); i >= 0 {
		return []string{failedAnalysisPlaceholder, updateTo(i) + ", step analysis fails"}
	}
	return nil
}

// pauseDuringBackgroundAnalysis returns the first pause step at which a script can stop while the
// background analysis runs, or -1. For a timed pause, it also returns the move that stops there.
func (of *normalizedSpec) pauseDuringBackgroundAnalysis() (step int, until string) {
	c := of.spec.Strategy.Canary
	if c == nil || c.Analysis == nil {
		return -1, ""
	}
	highest, raised := int32(0), false
	for i, s := range c.Steps {
		switch {
		case s.Pause == nil || i < int(ptr.Deref(c.Analysis.StartingStep, 0)):
		case s.Pause.Duration == nil:
			return i, ""
		case raised:
			return i, fmt.Sprintf(", until %d", highest)
		}
		weight := ptr.Deref(s.SetWeight, 0)
		highest, raised = max(highest, weight), weight > highest
	}
	return -1, ""
}

// normalizeAnalysis keeps only the presence of an analysis.
func normalizeAnalysis(a *v1alpha1.RolloutAnalysis) *v1alpha1.RolloutAnalysis {
	if a == nil {
		return nil
	}
	return &v1alpha1.RolloutAnalysis{Templates: []v1alpha1.AnalysisTemplateRef{{TemplateName: anyName}}}
}

// normalizeExperiment keeps the fields that determine an Experiment's pods, traffic and end.
func normalizeExperiment(e *v1alpha1.RolloutExperimentStep) *v1alpha1.RolloutExperimentStep {
	out := &v1alpha1.RolloutExperimentStep{Duration: e.Duration}
	for _, t := range e.Templates {
		out.Templates = append(out.Templates, v1alpha1.RolloutExperimentTemplate{Replicas: t.Replicas, Weight: t.Weight})
	}
	for _, a := range e.Analyses {
		out.Analyses = append(out.Analyses, v1alpha1.RolloutExperimentStepAnalysisTemplateRef{RequiredForCompletion: a.RequiredForCompletion})
	}
	return out
}

// experimentFixes returns the fix that stops Experiments from getting a fixed share of the traffic.
func experimentFixes(of *normalizedSpec) []candidateFix {
	out := candidateFix{kind: "experimentWeight", proposedFix: proposedFix{description: "remove the weights of the Experiment",
		cost: "its pods get no share of the route; to keep the weights, give each template enough replicas and declare a container port"}}
	for i, step := range of.steps() {
		if step.Experiment == nil {
			continue
		}
		for j, t := range step.Experiment.Templates {
			if field := fmt.Sprintf("%s.experiment.templates[%d].weight", stepField(i), j); t.Weight != nil {
				out.edits = append(out.edits, render.Edit{Op: yamledit.Delete, Field: field})
				if len(out.edits) == 1 {
					out.Edit = editOf(field, *t.Weight, "delete it, and the weights of the other templates")
				}
			}
		}
	}
	if out.edits == nil {
		return nil
	}
	out.normalizedSpec = of.withCanary(func(c *v1alpha1.CanaryStrategy) {
		for _, step := range c.Steps {
			for j := 0; step.Experiment != nil && j < len(step.Experiment.Templates); j++ {
				step.Experiment.Templates[j].Weight = nil
			}
		}
	})
	return []candidateFix{out}
}
