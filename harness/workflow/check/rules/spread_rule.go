package rules

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

const spreadRuleID findings.RuleID = "drain-spread"

func init() {
	register(Rule{ID: spreadRuleID, Harm: findings.HarmBlockedDrain, ConfirmedBy: scorecard.QuestionDrain,
		checkWorkload: (*reportBuilder).checkSpread})
}

// maxSpreadPods limits the pods of a simulated drain.
const maxSpreadPods = 5000

// checkSpread reports a strict spread over nodes that leaves the replacements of evicted pods Pending,
// until the PodDisruptionBudget refuses further evictions. It is a warning, because that depends on the
// number of nodes. A spread over zones is not reported: other nodes of the zone take the replacements.
func (w *reportBuilder) checkSpread(_ *manifest.Set, o podOwner) []Finding {
	i := slices.IndexFunc(o.PodSpec.TopologySpreadConstraints, o.countsCordonedNodes)
	if i < 0 || o.ValuesByParam["limit"] == nil {
		return nil
	}
	replicas := o.intParam("replicas")
	if o.isAutoscaled {
		replicas = o.intParam("maxReplicas")
	}
	replicas = min(replicas, maxSpreadPods)
	maxSkew := int(o.PodSpec.TopologySpreadConstraints[i].MaxSkew)
	pdb := o.SourceOf("limit")
	allowed := allowedDisruptions(pdb, replicas+o.pdbPods-o.atMinimum().intParam("replicas"))
	nodes := mostBlockedNodes(replicas, maxSkew, allowed)
	if nodes == 0 {
		return nil
	}
	field := fmt.Sprintf("spec.template.spec.topologySpreadConstraints[%d]", i)
	size := plural.Count(nodes, "node")
	if nodes > 2 {
		size = "up to " + size
	}
	out := Finding{Object: o.Object, Finding: findings.Finding{
		Rule: spreadRuleID, TriggerEvent: "a node with its pods is drained", Severity: findings.SeverityWarning, Replicas: replicas,
		Summary: fmt.Sprintf("If its %d pods run on %s and no node is added, a node drain never finishes: the cordoned node still counts for "+
			"the topology spread, so replacements stay Pending and PodDisruptionBudget %s refuses further evictions.", replicas, size, pdb.GetName()),
		Violations: []findings.Violation{{BadOutcome: "replacements of evicted pods stay Pending"}},
	}}
	if o.GetKind() == "Deployment" && !o.isAutoscaled && isDrainBlocked(replicas, plan.DefaultSimulatedNodes, maxSkew, allowed) {
		out.Reproduction = w.runOf("deployment", DeploymentParam, o.Object, scriptSetting(rolloutscript.ScriptOf(moves.DrainNode)))
	}
	w.locate(&out.Finding, o.templateSource, field+".whenUnsatisfiable")
	out.Proposed = []Fix{
		{Description: "set nodeTaintsPolicy to Honor",
			Cost: "the pods gather on the other nodes, and stay there when the node returns",
			Edits: []render.Edit{{Object: o.templateSource, Field: field + ".nodeTaintsPolicy",
				Value: string(corev1.NodeInclusionPolicyHonor)}}},
		{Description: "set whenUnsatisfiable to ScheduleAnyway", Cost: "the spread is only a preference",
			Risk: weakening("the spread"),
			Edits: []render.Edit{{Object: o.templateSource, Field: field + ".whenUnsatisfiable",
				Value: string(corev1.ScheduleAnyway)}}},
	}
	return []Finding{out}
}

// countsCordonedNodes reports whether a constraint strictly spreads the workload's own pods over nodes,
// including those that a taint makes unschedulable.
func (o podOwner) countsCordonedNodes(c corev1.TopologySpreadConstraint) bool {
	selector, err := metav1.LabelSelectorAsSelector(c.LabelSelector)
	// The scheduler counts no pods for an empty selector.
	return err == nil && !selector.Empty() && selector.Matches(o.templateLabels) && c.MaxSkew > 0 &&
		c.TopologyKey == corev1.LabelHostname && c.WhenUnsatisfiable == corev1.DoNotSchedule &&
		ptr.Deref(c.NodeTaintsPolicy, corev1.NodeInclusionPolicyIgnore) == corev1.NodeInclusionPolicyIgnore
}

// allowedDisruptions returns how many of its pods a PodDisruptionBudget lets be unavailable, or 0 if it
// is not valid. The disruption controller rounds percentages up.
func allowedDisruptions(pdb manifest.Object, pods int) int {
	spec := tree.MapAt(pdb.Object, "spec")
	scaled := func(field string) (int, bool) {
		n, err := intstr.GetScaledValueFromIntOrPercent(new(intstr.Parse(fmt.Sprint(spec[field]))), pods, true)
		return n, err == nil
	}
	if n, isSet := scaled("maxUnavailable"); isSet {
		return n
	} else if n, isSet := scaled("minAvailable"); isSet {
		return pods - n
	}
	return 0
}

// mostBlockedNodes returns the largest number of nodes on which a drain is blocked, or 0. A single node
// and a budget without disruptions block it for another reason.
func mostBlockedNodes(pods, maxSkew, allowed int) int {
	for nodes := pods; nodes >= 2 && allowed > 0; nodes-- {
		if isDrainBlocked(pods, nodes, maxSkew, allowed) {
			return nodes
		}
	}
	return 0
}

// isDrainBlocked simulates the drain of the fullest node, with pods that are spread evenly. Each
// replacement goes to the emptiest other node, if that keeps the skew within maxSkew.
func isDrainBlocked(pods, nodes, maxSkew, allowed int) bool {
	left := (pods + nodes - 1) / nodes
	elsewhere, pending := pods-left, 0
	for left > 0 && pending < allowed {
		left--
		if emptiest := elsewhere / (nodes - 1); emptiest+1-min(left, emptiest) <= maxSkew {
			elsewhere++
		} else {
			pending++
		}
	}
	return left > 0
}
