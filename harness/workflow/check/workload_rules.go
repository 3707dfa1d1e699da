package check

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// workloadRule is a rule about the built-in Kubernetes controllers. Its scenario also verifies
// whether a remedy works.
type workloadRule struct {
	rule
	// applies reports whether the rule applies to a workload, and returns the settings that scale
	// the workload to a size that the scenario supports.
	applies  func(podOwner) (sets []string, is bool)
	remedies []remedy
}

// remedy is a possible fix for a workload: param names the field to edit, do is the instruction for
// the user, and set holds the scenario parameters that simulate the edit.
type remedy struct {
	param, do string
	set       []string
}

var workloadRules = []workloadRule{
	{
		rule{ID: "restart", TriggerEvent: "it is restarted or updated", Scenario: "single-replica-restart",
			ExtraGuards: []string{workload.OutageGuard}},
		podOwner.restartParams,
		[]remedy{{"maxUnavailable", "make it 0, with a maxSurge of 1", []string{"maxUnavailable=0", "maxSurge=1"}}},
	},
	{
		rule{
			ID: "drain", TriggerEvent: "a node with its pods is drained", Scenario: "eviction", ParamOverrides: []string{"evictions=1"},
			FinalValues: []finalValue{{ClaimID: "answers", Value: "201", FailureText: "no pod is ever evicted"}},
		}, podOwner.drainParams,
		[]remedy{
			{"replicas", "make it 2", []string{"replicas=2"}},
			{"limit", "replace it with maxUnavailable: 1", []string{"budget=maxUnavailable", "limit=1"}},
			{"budgets", "select the pods with only one PodDisruptionBudget", []string{"budgets=1"}},
		},
	},
	{
		rule{ID: "apply", TriggerEvent: "it is applied while its autoscaler is at maxReplicas", Scenario: "autoscaled-apply"},
		podOwner.applyParams,
		[]remedy{{"replicas", "delete it, when traffic is low: the first apply without it scales to 1 replica", []string{"field=absent"}}},
	},
}

// restartParams returns the scenario parameters for the restart rule, and whether the rule applies.
// It applies to a Deployment that has one replica or allows all pods to be unavailable, which
// behaves like a single replica.
func (o podOwner) restartParams() ([]string, bool) {
	if o.GetKind() != "Deployment" || o.intParam("replicas") == 1 {
		return nil, o.GetKind() == "Deployment"
	}
	d := workload.DefaultDeployment(1)
	_, err := o.FillParams(&d, func(string) bool { return false })
	lower, _ := d.PodBounds()
	return []string{"replicas=1", "maxUnavailable=1"}, err == nil && lower <= 0
}

// drainParams returns the scenario parameters for the node drain rule, and whether the workload has
// a PodDisruptionBudget. The PDB's pod count is capped at 100, above which percentages round in the
// same way.
func (o podOwner) drainParams() ([]string, bool) {
	beyond := max(0, o.pdbPods-100)
	sets := []string{fmt.Sprint("replicas=", o.pdbPods-beyond), fmt.Sprint("budgets=", min(2, o.intParam("budgets")))}
	if lower := o.intParam("limit"); lower > 0 && o.FormatValue("budget") == "minAvailable" {
		sets = append(sets, fmt.Sprint("limit=", max(0, lower-beyond)))
	}
	return sets, o.ValuesByParam["limit"] != nil
}

// applyParams returns the scenario parameters for the kubectl apply rule, and whether the workload
// both has an HPA and sets spec.replicas. Only the fraction of pods that remains matters, so large
// counts are scaled down.
func (o podOwner) applyParams() (sets []string, is bool) {
	const takes = 500
	upper := max(takes, o.intParam("maxReplicas"), o.intParam("replicas"))
	for _, param := range []string{"replicas", "minReplicas", "maxReplicas"} {
		sets = append(sets, fmt.Sprintf("%s=%d", param, max(1, o.intParam(param)*takes/upper)))
	}
	return sets, o.ValuesByParam["maxReplicas"] != nil && o.ValuesByParam["field"] == nil
}

const stopRuleID = "stop"

// sleepCommand matches a sleep in a shell command.
var sleepCommand = regexp.MustCompile(`\bsleep +([\d.]+)([smh]?)\b`)

// checkPreStop reports a preStop hook that sleeps for the whole grace period. The period starts
// before the hook, and after it the kubelet gives the process only 2 s
// (minimumGracePeriodInSeconds). This is the only rule without a scenario.
func checkPreStop(pod corev1.PodSpec) (findings.Finding, bool) {
	grace := ptr.Deref(pod.TerminationGracePeriodSeconds, corev1.DefaultTerminationGracePeriodSeconds)
	for i, c := range pod.Containers {
		seconds := sleepOf(ptr.Deref(ptr.Deref(c.Lifecycle, corev1.Lifecycle{}).PreStop, corev1.LifecycleHandler{}))
		if seconds == 0 || seconds < grace {
			continue
		}
		field := fmt.Sprintf("spec.template.spec.containers[%d].lifecycle.preStop", i)
		return findings.Finding{
			Rule: stopRuleID, TriggerEvent: "a pod is stopped",
			Violations: []findings.Violation{{BadOutcome: fmt.Sprintf(
				"the preStop hook uses the whole grace period of %d s, so the process is killed 2 s after SIGTERM",
				grace)}},
			SuggestedEdit: &findings.Edit{Field: field, OffendingPath: field, CurrentValue: fmt.Sprintf("a sleep of %d s", seconds),
				Instruction: fmt.Sprintf(
					"raise terminationGracePeriodSeconds, to %d plus the time that the process needs to exit", seconds)},
		}, true
	}
	return findings.Finding{}, false
}

func sleepOf(hook corev1.LifecycleHandler) (seconds int64) {
	if hook.Sleep != nil {
		return hook.Sleep.Seconds
	}
	for _, m := range sleepCommand.FindAllStringSubmatch(strings.Join(ptr.Deref(hook.Exec, corev1.ExecAction{}).Command, " "), -1) {
		d, _ := time.ParseDuration(m[1] + cmp.Or(m[2], "s"))
		seconds += int64(d.Seconds())
	}
	return seconds
}
