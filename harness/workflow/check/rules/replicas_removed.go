package rules

import (
	"fmt"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/tree"
)

const replicasRemovedRuleID findings.RuleID = "replicas-removed"

func init() { register(Rule{ID: replicasRemovedRuleID, checkChange: removedReplicasFinding}) }

// removedReplicasFinding reports a workload that falls to the default of one replica, because an apply
// removes the spec.replicas that the previous apply set.
func removedReplicasFinding(c workloadChange) []Finding {
	pods := c.podsBeforeRemoval()
	if pods <= 1 || manifest.SyncKeepsReplicas(c.now) || c.nowRevision.Objects.IsManagedByFlagger(c.now) {
		return nil
	}
	o, policy := c.now, manifest.SyncPolicyOf(c.now)
	from, until := fmt.Sprint(pods), "and it stays there, because it has no autoscaler"
	if c.wasRevision.Objects.AutoscalerFor(c.was) != nil {
		from = "up to " + from
	}
	isAutoscaled := c.nowRevision.Objects.AutoscalerFor(o) != nil
	if isAutoscaled {
		until = "until the autoscaler reacts"
	}
	outcome := fmt.Sprintf("the %s falls from %s pods to 1", o.GetKind(), from)
	out := Finding{Object: o, Finding: findings.Finding{
		Rule: replicasRemovedRuleID, TriggerEvent: changeAppliedEvent, Severity: findings.SeverityError,
		Summary:    fmt.Sprintf("spec.replicas is removed, so %s (%dx the load per pod) %s.", outcome, pods, until),
		Violations: []findings.Violation{{BadOutcome: outcome}},
	}}
	if !isAutoscaled {
		out.Fixes = []findings.Fix{{Description: "keep spec.replicas, or set it to 1 if that is intended", Unverified: true}}
		return []Finding{out}
	}
	// Server-side apply removes a field only if no other client has written it since.
	isServerSide := policy.AppliesServerSide && !policy.Replaces && canIgnoreReplicas(o)
	if isServerSide && c.wasRevision.Objects.AutoscalerFor(c.was) != nil {
		out.Severity = findings.SeverityWarning
		out.Summary += " With server-side apply, that happens only if the autoscaler has not changed the count since the last sync."
	}
	if doubt := ignoredReplicasDoubt(o); doubt != "" {
		out.Severity, out.Summary = findings.SeverityWarning, out.Summary+" "+doubt
	}
	out.Summary += argoCDSettingsNote(o)
	out.Fixes = c.safeRemovals(isServerSide)
	c.locate(&out, "spec.replicas")
	return []Finding{out}
}

// podsBeforeRemoval returns the most pods that a workload may have when its spec.replicas is removed. It
// returns 0 if the field is not removed, or if every apply already scaled the workload to one pod.
func (c workloadChange) podsBeforeRemoval() int {
	replicas, _ := tree.MapAt(c.was.Object, "spec")["replicas"].(int64)
	isRemoved := replicas > 0 && tree.MapAt(c.now.Object, "spec")["replicas"] == nil && c.now.InvalidReason == ""
	// An export has spec.replicas even if no manifest set it.
	if !isRemoved || c.was.ExportedFromCluster || replicas == 1 && !manifest.SyncKeepsReplicas(c.was) {
		return 0
	}
	if by := c.wasRevision.Objects.AutoscalerFor(c.was); by != nil {
		return max(int(replicas), by.MaxReplicas)
	}
	return int(replicas)
}

// safeRemovals returns the ways to hand spec.replicas over to an autoscaler without losing pods.
func (c workloadChange) safeRemovals(isServerSide bool) (out []findings.Fix) {
	o := c.now
	if canIgnoreReplicas(o) {
		proposed := ignoreReplicasFix(o)
		patch, err := c.nowRevision.Source.TryEdits(proposed.Edits)
		if err != nil {
			patch.Objects, err = render.ApplyEdits(proposed.Edits)
		}
		if err == nil && manifest.SyncKeepsReplicas(patch.Objects.Of(o)) {
			out = append(out,
				findings.Fix{Description: proposed.Description, Cost: proposed.Cost, Diff: patch.ReportedDiff()})
		}
	}
	first := fmt.Sprintf("delete spec.replicas with kubectl apply edit-last-applied -n %s %s/%s", o.GetNamespace(), o.GetKind(), o.GetName())
	if isServerSide {
		first = "apply only spec.replicas with kubectl apply --server-side and another --field-manager"
	}
	const accept = ", and accept this problem"
	// Helm compares with its own record of the release, and a replace compares with nothing.
	if isServerSide || o.Flux == nil && !manifest.SyncPolicyOf(o).Replaces {
		out = append(out, findings.Fix{Description: "just before this change is applied, " + first + accept, Unverified: true})
	}
	return append(out, findings.Fix{Description: "apply this change when one pod can take the load" + accept, Unverified: true})
}
