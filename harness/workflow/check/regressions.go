package check

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/check/rules"
)

// showRegressions shows in full the minor warnings that a change adds. A missing readiness probe or shutdown delay
// is so common that it stays minor, unless the change has removed the probe or the preStop hook.
func showRegressions(old *revision, before, after *findings.Report) {
	pairs, previous := after.PairWorkloads(before), rules.ByReference(rules.WorkloadsOf(old.Objects))
	had := lists.IndexBy(slices.Concat(before.Findings, before.Advisories), findings.Finding.Workload)
	for i, f := range after.Advisories {
		from := pairs[f.Workload()]
		isSame := func(other findings.Finding) bool { return other.Rule == f.Rule }
		if !f.IsMinor || slices.ContainsFunc(had[from], isSame) {
			continue
		}
		was, existed := previous[from]
		hadSafeguard := func(c corev1.Container) bool {
			if f.Rule == rules.RuleReadinessProbe {
				return c.ReadinessProbe != nil || c.StartupProbe != nil
			}
			return c.Lifecycle != nil && c.Lifecycle.PreStop != nil
		}
		isRemoved := existed &&
			slices.ContainsFunc(old.Objects.Graph().PodsOf(was).Typed().Spec.Containers, hadSafeguard)
		after.Advisories[i].IsMinor = rules.RuleOf(f).NeedsService && !isRemoved
	}
}
