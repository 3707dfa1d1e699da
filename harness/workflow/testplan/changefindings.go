package testplan

import (
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// removedServicePremises makes the lost traffic of a removed Service a caution, because its clients may move too.
func (c change) removedServicePremises() (out []scorecard.Premise) {
	for _, o := range c.old.services() {
		ref := manifest.Reference{Kind: o.GetKind(), Namespace: o.GetNamespace(), Name: o.GetName()}
		if _, exists := c.now.manifests.Neighbor(c.now.Object, ref); !exists {
			out = append(out, scorecard.Premise{Text: fmt.Sprintf("This assumes that clients still use %s, which the change removes or renames.", o),
				Guards: []string{routing.GuardOverload, routing.GuardNoReadyPodTraffic, routing.GuardMissingPods, outcome.GuardNoEndpoints}})
		}
	}
	return out
}

// removal returns the caution for a workload that the change removes, renames or gives another kind.
func removal(w check.Workload) findings.Finding {
	effect := "Nothing prunes it, so its pods keep running until you delete it."
	if policy := manifest.SyncPolicyOf(w.Object); policy.Prunes && policy.PrunesLast {
		effect = "It is pruned once all other objects are healthy."
	} else if policy.Prunes {
		effect = "It is pruned at once, so its pods stop before those of any replacement are ready."
	}
	return findings.Finding{Severity: findings.SeverityWarning, IsCaution: true, WorkloadName: w.Ref.Name, Manifest: w.Ref.Manifest,
		DeployedAs: w.Ref.DeployedAs, Summary: fmt.Sprintf("This change removes or renames %s. %s No run tests what that does to its clients.", w.Object, effect)}
}

// newFindings returns the workload's new errors, and its new warnings as cautions.
func (c change) newFindings() (out []findings.Finding) {
	for _, f := range c.now.findings {
		f.IsCaution = f.Severity == findings.SeverityWarning
		if (f.IsCaution || isError(f)) && f.Rule != findings.RuleIDUnchecked && containsFinding(c.added, f) {
			out = append(out, f)
		}
	}
	return out
}

func describeUntested(f findings.Finding) string {
	return fmt.Sprintf("not tested, but check reports a new problem for %s: %s", f.WorkloadName, f.Sentence())
}

// newObjectFindings returns the new errors and warnings about objects that are not workloads, such as Jobs and routes.
func newObjectFindings(in *check.Inspection) (out []findings.Finding) {
	workloads := sets.New(slices.Concat(in.Report.Rollouts, in.Report.Workloads)...)
	for _, f := range slices.Concat(in.Report.Diff.Added, in.Report.Diff.AddedAdvisories) {
		f.IsCaution = f.Severity == findings.SeverityWarning
		if (f.IsCaution || isError(f)) && !isAboutInput(f) && !workloads.Has(f.Workload()) {
			out = append(out, f)
		}
	}
	return out
}

// removedWorkloads returns the old workloads that have no counterpart. A Deployment that has become the
// workloadRef of a Rollout is not one of them.
func removedWorkloads(in *check.Inspection) []check.Workload {
	paired := sets.New(slices.Collect(maps.Values(in.Report.PairWorkloads(in.Old.Report)))...)
	return lists.Filter(in.Old.Workloads(), func(was check.Workload) bool {
		ref := manifest.Reference{Kind: was.GetKind(), Namespace: was.GetNamespace(), Name: was.GetName()}
		return !paired.Has(was.Ref) && !in.Hides(was.Object) &&
			len(in.Manifests.Definitions(ref)) < len(in.Old.Manifests.Definitions(ref))
	})
}
