package routing

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
)

var obstacleAdvice = map[obstacle]string{
	notEvicted: "Kubernetes did not evict the lost pods. Check their tolerationSeconds for node.kubernetes.io/unreachable; " +
		"it also stops evicting when too many nodes are down.",
	keepsItsName: "A StatefulSet replaces a pod only once it is gone. Delete the lost node, or taint it node.kubernetes.io/out-of-service.",
	unschedulable: "The replacement pods could not be scheduled. A strict topologySpreadConstraint still counts the lost nodes: " +
		"set nodeTaintsPolicy: Honor or whenUnsatisfiable: ScheduleAnyway. Required anti-affinity needs spare nodes.",
}

// describeNodeLoss returns the report on a lost node or zone.
func (o Options) describeNodeLoss(e *nodeLoss, set *series.Set) judge.NodeLoss {
	out := judge.NodeLoss{Fault: e.Name, DeadTrafficPercent: tenths(e.deadPercent), NoticedSec: seconds(e.noticed),
		RecoveredSec: seconds(e.recovered), NeededNodes: e.recovered != nil && e.missing > 0}
	for _, name := range slices.Sorted(maps.Keys(e.versions)) {
		v := e.versions[name]
		out.Versions = append(out.Versions, v)
		switch {
		case v.Lost == 1 && v.Ready == 1:
			out.Advice = append(out.Advice, name+" had a single ready pod. Give every version that gets traffic at least 2, in different zones.")
		case v.Lost == v.Ready:
			out.Advice = append(out.Advice, "All ready pods of "+name+" were on the lost nodes. Spread each version with "+
				"topologySpreadConstraints, and list the label of its template hash in matchLabelKeys.")
		}
	}
	if load := o.overloadDuring(e, set); load > 0 {
		out.Advice = append(out.Advice, fmt.Sprintf("The remaining pods carried up to %gx their normal load. Spread each version evenly "+
			"with topologySpreadConstraints, use a multiple of the number of zones, or keep that much spare capacity.", tenths(load)))
	}
	if advice := obstacleAdvice[e.obstacle]; advice != "" && e.unreplaced() > 0 {
		out.Advice = append(out.Advice, advice)
	}
	return out
}

// overloadDuring returns the highest load per pod until the recovery if it is above the limit, and otherwise 0.
func (o Options) overloadDuring(e *nodeLoss, set *series.Set) float64 {
	i := slices.IndexFunc(o.Guards, func(g GuardAlias) bool { return g.Metric == GuardOverload })
	if i < 0 || e.noticed == nil {
		return 0
	}
	id := o.Guards[i].Name
	in := series.Interval{From: e.Begin + *e.noticed, To: e.Begin + ptr.Deref(e.recovered, set.End-e.Begin)}
	states, _ := set.Join(in, id) // none for an unknown series
	if _, load, _ := extremes(states); judge.Exceeds(load, judge.GuardLimit(o.Limits, id, OverloadLimit)) {
		return load
	}
	return 0
}

func seconds(d *time.Duration) *float64 {
	if d == nil {
		return nil
	}
	return new(judge.RoundSeconds(*d))
}
