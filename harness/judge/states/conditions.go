package states

import (
	"slices"
	"strings"
)

// A Condition is something that holds for a workload at one moment. The trigger of a difference is described by
// conditions, and a known change requires some.
type Condition string

// The conditions that other packages name.
const (
	Promoted  Condition = "promoted"
	Updating  Condition = "updating"
	Aborted   Condition = "aborted"
	Paused    Condition = "paused"
	Analyzing Condition = "analyzing"
)

type conditionDefinition struct {
	name Condition
	// phrase completes "the workload". It is empty for a condition that would not help to describe a trigger.
	phrase string
	holds  func(workload) bool
}

var conditions = slices.Concat(situations, settings)

// situations come and go during the life of a workload.
var situations = []conditionDefinition{
	{"starting", "is being deployed for the first time", func(w workload) bool { return w.exists && !w.isDeployed() }},
	{Promoted, "has no update in progress", func(w workload) bool { return w.isDeployed() && !w.isUpdating() }},
	{Updating, "is being updated", func(w workload) bool { return w.isUpdating() && !w.Status.Abort }},
	{"rolling back", "goes back to an earlier version", func(w workload) bool {
		return w.Kind == kindRollout && w.isUpdating() && w.isRollback(w.Status.CurrentPodHash)
	}},
	{Aborted, "is aborted", func(w workload) bool { return w.Status.Abort }},
	{Paused, "is paused", workload.isPaused},
	{Analyzing, "has a running analysis or Experiment", func(w workload) bool {
		return slices.ContainsFunc(w.analyses, (*view).isRunning)
	}},
	{"pods unavailable", "has an unavailable pod", func(w workload) bool { return !w.hasAllPods() }},
	{"scale-down pending", "delays a scale-down", func(w workload) bool {
		return slices.ContainsFunc(w.revisions, func(rs *view) bool { return rs.scaleDownDeadline() != "" })
	}},
	{"timed out", "has missed its progress deadline", func(w workload) bool {
		return w.condition("Progressing").Reason == "ProgressDeadlineExceeded"
	}},
	{"invalid", "is invalid", workload.isInvalid},
	{"minimum above replicas", "", func(w workload) bool {
		return w.canary().MinPodsPerReplicaSet > w.replicas()
	}},
	{"promoting fully", "is being promoted fully", func(w workload) bool { return w.Status.PromoteFull }},
	{"restarting", "restarts its pods", func(w workload) bool { return w.Spec.RestartAt != w.Status.RestartedAt }},
	{"outdated status", "", func(w workload) bool {
		pods := 0
		for _, revision := range w.revisions {
			pods += revision.Status.Replicas
		}
		return w.Kind == kindRollout && pods != w.Status.Replicas
	}},
	{"complete", "", func(w workload) bool {
		return w.isDeployed() && w.replicaSet(w.Status.StableRS).Status.AvailableReplicas >= w.replicas()
	}},
	{"stable pods missing", "", func(w workload) bool {
		return w.Kind == kindRollout && w.replicaSet(w.Status.StableRS).Status.AvailableReplicas < w.replicas()
	}},
	{"going back to stable", "", func(w workload) bool {
		return w.Kind == kindRollout && w.isDeployed() && !w.isUpdating() &&
			w.Status.Replicas > w.Status.UpdatedReplicas
	}},
	{"no canary pod", "", func(w workload) bool {
		return w.isUpdating() && w.replicaSet(w.Status.CurrentPodHash).Status.AvailableReplicas == 0
	}},
}

// settings follow from a workload's manifest alone.
var settings = []conditionDefinition{
	{"maximum above 100", "", func(w workload) bool { return w.canary().TrafficRouting.MaxTrafficWeight > 100 }},
	{"subsets", "", func(w workload) bool { return w.canary().TrafficRouting.Istio.DestinationRule != nil }},
	{"no listed route", "", func(w workload) bool {
		return w.Kind == kindRollout && w.canary().TrafficRouting.Istio.VirtualService.Routes == nil
	}},
	{"ping-pong", "", func(w workload) bool { return w.canary().PingPong != nil }},
	{"no scale-down delay", "", func(w workload) bool {
		delay := w.strategy().ScaleDownDelaySeconds
		return delay != nil && *delay == 0
	}},
	{"preferred anti-affinity", "", func(w workload) bool {
		return w.strategy().AntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution != nil
	}},
}

func conditionsOf(w workload) (out []Condition) {
	for _, c := range conditions {
		if c.holds(w) {
			out = append(out, c.name)
		}
	}
	return out
}

// IsValid reports whether c is defined.
func (c Condition) IsValid() bool {
	return slices.ContainsFunc(conditions, func(d conditionDefinition) bool { return d.name == c })
}

// IsSetting reports whether c follows from a workload's manifest alone.
func (c Condition) IsSetting() bool {
	return slices.ContainsFunc(settings, func(d conditionDefinition) bool { return d.name == c })
}

// DescribeConditions returns a phrase such as "is being updated and is paused".
func DescribeConditions(all []Condition) string {
	var phrases []string
	for _, c := range conditions {
		if slices.Contains(all, c.name) && c.phrase != "" {
			phrases = append(phrases, c.phrase)
		}
	}
	if last := len(phrases) - 1; last > 0 {
		return strings.Join(phrases[:last], ", ") + " and " + phrases[last]
	}
	return strings.Join(phrases, "")
}
