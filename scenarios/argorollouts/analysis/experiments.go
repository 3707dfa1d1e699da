package analysis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// optionalAnalysisOf returns the name of the analysis that a run belongs to, if an Experiment has it
// without requiredForCompletion, or "". An Experiment that ends ignores such a run unless it has already
// seen it fail (experiments/experiment.go, calculateStatus, v1.8.2).
func (p *Params) optionalAnalysisOf(run *v1alpha1.AnalysisRun) string {
	owner, canary := metav1.GetControllerOf(run), p.rollout().Spec.Strategy.Canary
	if owner == nil || owner.Kind != "Experiment" || canary == nil {
		return ""
	}
	for _, step := range canary.Steps {
		if step.Experiment == nil {
			continue
		}
		for _, a := range step.Experiment.Analyses {
			if !a.RequiredForCompletion && strings.TrimPrefix(run.Name, owner.Name+"-") == a.Name {
				return a.Name
			}
		}
	}
	return ""
}

// whyPromotedWithErrors is like whyPromoted, but also knows that an Experiment can end too early.
func (p *Params) whyPromotedWithErrors(u *recordedUpdate) string {
	for _, run := range u.runs {
		name := p.optionalAnalysisOf(run)
		isOutrun := slices.ContainsFunc(recordedMetrics(run), func(m recordedMetric) bool {
			return !m.DryRun && (m.Phase == v1alpha1.AnalysisPhaseFailed || run.Spec.Terminate && (m.Failed > 0 || m.Count == 0))
		})
		if name != "" && isOutrun {
			return fmt.Sprintf("the Experiment ends before its analysis %s has failed; "+
				"set requiredForCompletion and a count, or a longer duration", name)
		}
	}
	if p.scriptedOutcomeOf(CaseErrors) == measurementsFail {
		return u.whyPromoted(symptomScripted, 0)
	}
	return u.whyPromoted(symptomErrors, p.ErrorPercent)
}
