package check

import (
	"fmt"

	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/yamledit"
)

// remedy is a possible fix for a workload: param names the field to edit, do is the instruction for
// the user, and set holds the scenario parameters that simulate the edit.
type remedy struct {
	param, do string
	set       settings
	// propose returns the same change as edits of the rendered objects.
	propose func(podOwner) []proposedFix
}

func (o podOwner) surgeFixes() []proposedFix {
	fix := proposedFix{description: "set maxUnavailable to 0", cost: "old and new pods run together during an update",
		edits: []render.Edit{{Object: o.Object, Field: o.FieldOf("maxUnavailable"), Value: int64(0)}}}
	if o.hasNoSurge() {
		fix.description += " and maxSurge to 1"
		fix.edits = append(fix.edits, render.Edit{Object: o.Object, Field: o.FieldOf("maxSurge"), Value: int64(1)})
	}
	return []proposedFix{fix}
}

func (o podOwner) secondReplicaFixes() []proposedFix {
	return []proposedFix{{description: "run 2 replicas", cost: "one more pod, and the application must support that",
		edits: []render.Edit{{Object: o.SourceOf("replicas"), Field: o.FieldOf("replicas"), Value: int64(2)}}}}
}

func (o podOwner) allowEvictionFixes() []proposedFix {
	pdb := o.SourceOf("limit")
	fix := proposedFix{description: "give PodDisruptionBudget " + pdb.GetName() + " maxUnavailable: 1",
		risk:  weakening("the PodDisruptionBudget"),
		cost:  fmt.Sprintf("a drain leaves %d of %s running until the replacement is ready", o.pdbPods-1, plural.Count(o.pdbPods, "pod")),
		edits: []render.Edit{{Object: pdb, Field: "spec.maxUnavailable", Value: int64(1)}}}
	if o.FormatValue("budget") == "minAvailable" {
		fix.edits = append(fix.edits, render.Edit{Object: pdb, Op: yamledit.Delete, Field: "spec.minAvailable"})
	}
	return []proposedFix{fix}
}

func (o podOwner) singleBudgetFixes() []proposedFix {
	return []proposedFix{{description: "select the pods with only one PodDisruptionBudget", cost: "the other budget no longer protects them"}}
}

const deleteReplicasCost = "the first apply without spec.replicas scales to 1 pod, so do it when traffic is low, or as the rule " +
	string(replicasRemovedRuleID) + " describes"

// keepReplicasFixes prefers the setting of Argo CD or Flux, which does not scale the workload down once.
func (o podOwner) keepReplicasFixes() (out []proposedFix) {
	if canIgnoreReplicas(o.Object) {
		out = append(out, ignoreReplicasFix(o.Object))
	}
	autoscaler := o.SourceOf("maxReplicas")
	return append(out, proposedFix{description: "remove spec.replicas", cost: deleteReplicasCost,
		edits: []render.Edit{{Object: o.Object, Op: yamledit.Delete, Field: "spec.replicas", Because: &autoscaler}}})
}
