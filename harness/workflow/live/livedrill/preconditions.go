package livedrill

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// checkPreconditions returns an error if the drill must not run on the Rollout in its current
// state.
func (d *Drill) checkPreconditions(o *unstructured.Unstructured, now *infer.RolloutState) error {
	name := d.Namespace + "/" + d.Name
	if why, annotated := o.GetAnnotations()[StopAnnotation]; annotated {
		return trust.Refuse("%s has the annotation %s=%q, which blocks drills; remove it to run one", name, StopAnnotation, why)
	}
	paused, _, _ := unstructured.NestedBool(o.Object, "spec", "paused")
	switch {
	case paused:
		return trust.Refuse("%s is paused (spec.paused); resume it before running a drill", name)
	case now.Updating || now.Aborted || !now.Idle:
		return trust.Refuse("%s has an update that is in progress or aborted; a drill needs a fully promoted, idle Rollout", name)
	case now.Params.Replicas == 0:
		return trust.Refuse("%s has 0 replicas; scale it up before running a drill", name)
	}
	for i, m := range d.Script {
		r, _ := scopeOf(m) // RequiredTier has already rejected unsupported moves.
		_, refers, _ := unstructured.NestedMap(o.Object, "spec", "workloadRef")
		switch {
		case r.field == nil:
		case refers && slices.Equal(r.field, templateField):
			return trust.Refuse("%s gets its pod template from workloadRef, which a drill never changes; "+
				"write script[%d] as %q and make the change yourself",
				name, i, m.String()+" by you")
		case gitOpsOwner(o) != nil && !d.AllowDrift:
			tool := gitOpsOwner(o)
			return trust.Refuse("%s is managed by %s, and %q would make it differ from Git. %s. "+
				"Use the drill staged-rollback-gitops, or write script[%d] as %q and commit the change yourself. "+
				"If no sync will run during the drill, pass --allow-drift", name, tool, m, tool.reverts, i, m.String()+" by git")
		}
	}
	return nil
}

// A gitOpsTool keeps objects in sync with Git.
type gitOpsTool struct {
	name string
	// marker is the label or annotation that the tool puts on its objects.
	marker string
	// managers are the tool's field managers.
	managers []string
	// reverts is a sentence for the user that explains when the tool undoes a change that is not in
	// Git.
	reverts string
}

var gitOpsTools = []gitOpsTool{
	{
		"Argo CD", "argocd.argoproj.io/tracking-id", []string{"argocd-controller", "argocd-application-controller"},
		"Argo CD reverts that within seconds if selfHeal is on, and otherwise at the next sync",
	},
	{
		"a Flux Kustomization", "kustomize.toolkit.fluxcd.io/name", []string{"kustomize-controller"},
		"Flux reverts that at its next reconciliation, unless the Kustomization is suspended",
	},
	{
		"a Flux HelmRelease", "helm.toolkit.fluxcd.io/name", []string{"helm-controller"},
		"Flux reverts that at its next reconciliation if drift detection is on, and otherwise at the next upgrade",
	},
}

// A gitOpsMatch is the tool that manages an object, with the evidence for it.
type gitOpsMatch struct {
	gitOpsTool
	evidence string
}

func (m *gitOpsMatch) String() string { return m.name + " (" + m.evidence + ")" }

// gitOpsOwner returns the tool that manages o, or nil if none does.
func gitOpsOwner(o *unstructured.Unstructured) *gitOpsMatch {
	for _, tool := range gitOpsTools {
		if value := cmp.Or(o.GetAnnotations()[tool.marker], o.GetLabels()[tool.marker]); value != "" {
			return &gitOpsMatch{tool, tool.marker + ": " + value}
		}
		for _, manager := range managers(o) {
			if slices.Contains(tool.managers, manager) {
				return &gitOpsMatch{tool, "field manager " + manager}
			}
		}
	}
	return nil
}

// managers returns the object's field managers other than Reckon.
func managers(o *unstructured.Unstructured) []string {
	out := []string{}
	for _, f := range o.GetManagedFields() {
		if f.Manager != trust.FieldManager {
			out = append(out, f.Manager)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// rollbackCaveats returns warnings for the plan if the script rolls back but the Rollout's settings,
// such as a single replica, make that rollback unrepresentative of production.
func rollbackCaveats(p *rolloutscript.Params) []string {
	if !slices.ContainsFunc(p.Script, func(m rolloutscript.ScriptMove) bool { return m.Keyword == moves.RollBack }) {
		return nil
	}
	var out []string
	addCaveat := func(text string) { out = append(out, "a rollback will reveal little here: "+text) }
	if p.Replicas < 2 {
		addCaveat("with one replica, a version is never partly ready")
	}
	if p.RollbackWindow == 0 && p.UserRollout.RolloutObject().Spec.Strategy.BlueGreen == nil {
		addCaveat("without rollbackWindow, a rollback runs all steps like any other update")
	}
	if newer := newerReplicaSets(p.LiveRollout.InitialState); p.RollbackWindow > 0 && newer >= p.RollbackWindow {
		addCaveat(fmt.Sprintf("%d ReplicaSets are newer than the current one, which puts it outside the rollbackWindow of %d. "+
			"Deploy a new version first", newer, p.RollbackWindow))
	}
	if routing := rollouts.Routing(p.Routing); routing == rollouts.RoutingNone {
		addCaveat("without traffic routing, traffic follows the number of ready pods")
	}
	if p.ScaleDownDelay > maxScaleDownWait {
		addCaveat(fmt.Sprintf("the old version keeps its pods for %d s, which is longer than the drill waits", p.ScaleDownDelay))
	}
	return out
}

// newerReplicaSets counts the Rollout's ReplicaSets that were created after the current one. Argo
// Rollouts measures rollbackWindow by creation time, so ReplicaSets left by earlier drills count too.
func newerReplicaSets(w rollouts.World) (n int) {
	i := slices.IndexFunc(w.ReplicaSets, func(rs rollouts.ReplicaSet) bool { return rs.Version == w.Status.CurrentVersion })
	for _, rs := range w.ReplicaSets {
		if i >= 0 && rs.CreatedAtSeconds > w.ReplicaSets[i].CreatedAtSeconds {
			n++
		}
	}
	return n
}

// maxScaleDownWait is the longest time, in seconds, that a drill waits for the old ReplicaSet to scale
// down. The README of the rollout scenario has the details.
const maxScaleDownWait = 60
