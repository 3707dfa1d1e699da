package hpa

import (
	_ "embed"

	"reckon.dev/reckon/harness/model/k8sversion"
	"reckon.dev/reckon/harness/model/sourceref"
)

// Rule identifies one piece of controller logic, independent of its line number in a release.
type Rule string

// The HPA controller rules that the model implements.
const (
	RuleStartFromSpecReplicas   Rule = "base"       // a sync starts from spec.replicas, not status.replicas
	RuleScalingActive           Rule = "active"     // a size could be computed from the metric
	RuleIgnoreDeletedPods       Rule = "ignored"    // pods that are being deleted do not count
	RuleUnreadyPodsCount        Rule = "ready"      // for memory, unready pods count too
	RuleTolerance               Rule = "tolerance"  // a ratio near 1 changes nothing
	RuleUsageRatioTimesPodCount Rule = "multiple"   // outside the tolerance, the usage ratio is multiplied by the existing pods
	RuleKeepScaleDirection      Rule = "direction"  // assumed metrics must not reverse the direction
	RuleStabilizationWindow     Rule = "stabilized" // the highest recommendation of the last five minutes wins
	RuleReplicaLimits           Rule = "bounds"     // maxReplicas, and not more than twice the size
	RuleWriteStatusOnChange     Rule = "status"     // the status is written when it differs
	RuleSyncPeriod              Rule = "period"     // each sync schedules the next, one period later
	RuleStartFromStatusReplicas Rule = "statusSize" // an external AverageValue metric starts from status.replicas
	RuleExternalMetricReplicas  Rule = "external"   // outside the tolerance, the size is total / target
	RuleHighestMetricWins       Rule = "highest"    // with several metrics, the highest recommendation wins

	RuleValueTimesReadyPods         Rule = "value"    // for a Value target, the ratio is multiplied by the ready pods
	RuleObjectMetricReplicas        Rule = "object"   // for an Object metric with an AverageValue target, the size is total / target
	RuleCPUOfUnreadyPods            Rule = "cpu"      // the CPU usage of unready pods is discarded
	RuleUtilizationNeedsRequests    Rule = "requests" // a Utilization target fails unless every container has a request
	RuleFailedMetricBlocksScaleDown Rule = "failed"   // while a metric fails, the others can only scale up
	RuleBehaviorWindow              Rule = "window"   // the stabilization windows of spec.behavior
	RuleBehaviorPolicies            Rule = "policies" // the rate limits of spec.behavior
	RuleDisabledAtZero              Rule = "zero"     // a workload with 0 replicas is not scaled
	RuleOutsideBounds               Rule = "outside"  // a size outside the bounds is corrected without reading metrics
)

// tags holds the Kubernetes releases that the line numbers in ruleSources refer to. groupStarts
// holds the first release of every group but the oldest.
var (
	tags        = []string{"v1.32.3", "v1.33.4", "v1.34.2", "v1.35.4", "v1.36.3", "v1.37.2"}
	groupStarts = []string{"v1.33.0", "v1.34.0", "v1.35.0", "v1.36.0", "v1.37.0"}
)

//go:embed sources.tsv
var sourcesTSV string

// ruleSources holds each rule's upstream file, and its line number in each release in tags.
var ruleSources = sourceref.MustParse[Rule](sourcesTSV)

// ReleaseRules selects the behaviour of the HPA controller in one Kubernetes release.
type ReleaseRules struct{ at int }

// RulesFor returns the rules of a release such as "v1.37.2". For an unreviewed release or a
// non-release, it returns the nearest rules and known is false.
func RulesFor(version string) (rules ReleaseRules, known bool) {
	at, known := k8sversion.FindReleaseGroup(version, groupStarts...)
	return ReleaseRules{at}, known
}

// ReleaseTag returns the release that the rules' line numbers refer to.
func (r ReleaseRules) ReleaseTag() string { return tags[r.at] }

// Basis returns the upstream source location of rule, or "" for an unknown rule.
func (r ReleaseRules) Basis(rule Rule) string {
	return ruleSources[rule][r.ReleaseTag()].String()
}
