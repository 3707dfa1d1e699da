package revisions

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// fullWindow is the part of a run from the Deployment's creation to the end of the quiet period.
var fullWindow = series.Window{FirstStep: workload.StepDeploy, LastStep: workload.StepQuietPeriod}

// claimBuilder builds the claims of the revisions scenario.
type claimBuilder struct {
	workload.ClaimBuilder
	p *Params
}

// predict derives the claims from the revision history model or from the ownership rules.
func (p *Params) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k := claimBuilder{workload.NewClaimBuilder(p.DeploymentParams, in, p.versions()...), p}
	k.NoPods = p.Replicas == 0
	out := k.BasePrediction()
	out.SeriesDefinitions = append(out.SeriesDefinitions, definitions(p.versions())...)
	switch p.Action {
	case ActionAdopt:
		out.Event = "the adoption and release of pods"
		k.addAdoptionClaims(&out)
	case ActionDelete:
		out.Event = "a deletion with " + p.DeletionPropagation + " propagation"
		k.addDeletionClaims(&out)
	default:
		out.Event = "a rollback with kubectl rollout undo"
		k.addUndoClaims(&out)
	}
	out.Claims = append(out.Claims, k.SteadyStateClaim(p.QuietPeriod.AsTimeDuration()))
	return out, nil
}

// claim returns a claim that cites the given locations in the Kubernetes source.
func (k claimBuilder) claim(id, title, sentence string, check judge.Check, of ...source) judge.Claim {
	return judge.Claim{ID: id, Title: title, Sentence: sentence, Basis: k.sources(of...), Check: check}
}

// sources formats the source locations for the modelled Kubernetes version.
func (k claimBuilder) sources(of ...source) []string { return sources(k.Rules.Group, of...) }

// addUndoClaims claims the revision numbers, the remaining ReplicaSets and kubectl's message.
func (k claimBuilder) addUndoClaims(out *judge.Prediction) {
	h := k.p.history()
	out.Claims = append(out.Claims, judge.Claim{
		ID: "answer", Title: "Output of kubectl rollout undo",
		Sentence: "kubectl rollout undo prints this message", Basis: []string{refRollback, refSelectRevision, refSkipRollback},
		Check: workload.ExpectTexts(seriesKubectlOutput, workload.StepWindow(StepUndo), h.kubectlOutput),
	})
	out.Claims = append(out.Claims, k.revisionClaims(h)...)
	out.Claims = append(out.Claims, k.cleanupClaims(h)...)
	out.Claims = append(out.Claims, k.ScalingStepsClaim(workload.UpdateWindow, 1))
	current := h.current()
	out.Claims = append(out.Claims, k.FinalStateClaims(current.Template, k.p.Replicas, current.Number, workload.UpdateWindow)...)
	out.Tables = append(out.Tables, table(h))
}

// revisionClaims claims that a reused template gets the next revision number and loses its old one.
func (k claimBuilder) revisionClaims(h history) (out []judge.Claim) {
	for _, v := range k.TemplateVersions {
		out = append(out, k.NewClaim("revisions-"+v, "Revisions of "+v,
			"the ReplicaSet of "+v+" has these revision numbers, in order (0 means that it does not exist)",
			workload.ExpectValues(workload.RevisionSeries(v), fullWindow, h.numbers(v)...),
			deployment.RuleNextRevisionNumber, deployment.RuleRevisionHistoryLimit))
	}
	out = append(out, k.NewClaim("revisions", "Deployment revisions",
		"the Deployment has these revision numbers, in order",
		workload.ExpectTexts(workload.SeriesRevision, fullWindow, toStrings(h.deploymentRevisions())...),
		deployment.RuleNextRevisionNumber))
	for _, r := range h.end.Revisions() {
		if len(r.PreviousNumbers) > 0 {
			numbers := strings.Join(toStrings(r.PreviousNumbers), ",")
			out = append(out, k.claim("past-"+r.Template, "Revision history of "+r.Template,
				"the ReplicaSet of "+r.Template+" lists its earlier revision numbers in its revision-history annotation",
				workload.ExpectFinalText(revisionHistorySeries(r.Template), fullWindow, numbers), past))
		}
	}
	return out
}

func toStrings(numbers []int) []string {
	return lists.Map(numbers, strconv.Itoa)
}

// cleanupClaims claims which ReplicaSets remain, how many exist at once, and that the current one
// is never deleted.
func (k claimBuilder) cleanupClaims(h history) []judge.Claim {
	cleanup := append(k.SourceRefs(deployment.RuleRevisionHistoryLimit), k.sources(byRevision, afterRollout)...)
	var out []judge.Claim
	for _, v := range k.TemplateVersions {
		count := min(1, h.rows[len(h.rows)-1].number(v))
		out = append(out, judge.Claim{
			ID: "kept-" + v, Title: "Cleanup of " + v,
			Basis: cleanup,
			Sentence: fmt.Sprintf("the ReplicaSet of %s is kept or removed according to revisionHistoryLimit %d", v,
				k.p.RevisionHistoryLimit),
			Check: workload.FormattedCheck{Check: workload.ExpectFinalValue(workload.ReplicaSetCountSeries(v), fullWindow, count),
				Format: workload.FormatBool("removed", "kept")},
		})
	}
	peak := workload.ExpectPeakPods(seriesReplicaSetCount, fullWindow, h.maxReplicaSets(), h.maxReplicaSets())
	peak.Unit = "ReplicaSets"
	return append(out, judge.Claim{ID: "most-kept", Title: "Maximum ReplicaSets",
		Basis: cleanup, Check: peak,
		Sentence: "at most revisionHistoryLimit + 2 ReplicaSets exist at once, because cleanup waits for the rollout",
	}, k.currentReplicaSetClaim())
}

// currentReplicaSetClaim claims that a ReplicaSet is not deleted while it matches the Deployment's
// template.
func (k claimBuilder) currentReplicaSetClaim() judge.Claim {
	of := []string{workload.SeriesTemplateVersion}
	for _, v := range k.TemplateVersions {
		of = append(of, workload.ReplicaSetCountSeries(v))
	}
	return judge.Claim{
		ID: "current-stays", Title: "Current ReplicaSet kept",
		Sentence: "the Deployment's current ReplicaSet is never deleted, regardless of revisionHistoryLimit",
		Basis:    append(k.sources(oldOnly), k.SourceRefs(deployment.RuleRevisionHistoryLimit)...),
		Check: judge.StateTransitionCheck{
			SeriesNames: of, ModelDescription: "current ReplicaSet always kept", MinTransitions: len(k.TemplateVersions),
			Window:       fullWindow,
			NewValidator: func() judge.StateValidator { return (&currentReplicaSetChecker{versions: k.TemplateVersions}).next },
			Describe:     formatTemplates,
		},
	}
}

// currentReplicaSetChecker checks that the current template's ReplicaSet never disappears.
type currentReplicaSetChecker struct {
	versions []string
	template string
	seen     bool
}

func (c *currentReplicaSetChecker) next(state []series.Value) error {
	if state[0].Text != c.template {
		c.template, c.seen = state[0].Text, false
	}
	i := slices.Index(c.versions, c.template)
	if i < 0 {
		return fmt.Errorf("the Deployment has template version %s, which this scenario never applied", c.template)
	}
	there := state[1+i].Num > 0
	if c.seen && !there {
		return fmt.Errorf("the ReplicaSet of %s was deleted while it was the Deployment's current ReplicaSet", c.template)
	}
	c.seen = there
	return nil
}

// formatTemplates lists the Deployment's successive template versions.
func formatTemplates(states [][]series.Value) (string, []series.Value) {
	var of []string
	for _, s := range states {
		of = append(of, s[0].Text)
	}
	of = slices.Compact(of)
	return strings.Join(of, ", ") + ": each kept while current", judge.TextValues(of...)
}

// table shows the list of revisions after each event.
func table(h history) judge.Table {
	t := judge.Table{Title: "Revisions after each event (* marks the current one)", Head: []string{"event", "revisions", "removed"}}
	for _, r := range h.rows {
		var removed []string
		for _, one := range r.removed {
			removed = append(removed, fmt.Sprintf("%d %s", one.Number, one.Template))
		}
		t.Rows = append(t.Rows, []string{r.event, r.String(), strings.Join(removed, ", ")})
	}
	return t
}
