package check

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
)

const targetField = "spec.scaleTargetRef"

// missedTarget is a workload that an autoscaler is meant for, but does not scale.
type missedTarget struct {
	workload manifest.Object
	// field is the wrong field of scaleTargetRef, and reason says what the autoscaler targets instead.
	field, reason string
	certain       bool
}

// autoscalerFindings reports the autoscalers that miss the workload beside them.
func (w *reportBuilder) autoscalerFindings(f *manifest.Set) (out []ruleFinding) {
	open := map[*unstructured.Unstructured]bool{}
	for _, o := range slices.Concat(f.Rollouts, f.DuplicateRollouts, f.Workloads) {
		open[o.Unstructured] = o.InvalidReason == ""
	}
	for _, o := range f.AutoscalersAndPDBs {
		s, is := manifest.AsAutoscaler(o)
		if !is || s.Target.Name == "" || manifest.HasPlaceholder(manifest.MapAt(o.Object, "spec", "scaleTargetRef")) {
			continue
		}
		if missed, ok := findMissedTarget(f, s); ok && open[missed.workload.Unstructured] {
			open[missed.workload.Unstructured] = false
			out = append(out, w.autoscalerFinding(s, missed))
		}
	}
	return out
}

func findMissedTarget(f *manifest.Set, s manifest.Autoscaler) (missedTarget, bool) {
	if !slices.Contains(workloadKinds, s.Target.Kind) {
		return missedTarget{}, false
	}
	isUnscaled := func(o manifest.Object) bool { return o.GetNamespace() == s.GetNamespace() && f.AutoscalerFor(o) == nil }
	targets := lists.Filter(f.Named(s.Target.Kind, s.Target.Name), func(o manifest.Object) bool {
		return s.Scales(o) || o.IsDeployedWith(s.Object) && (o.GetNamespace() == "default" || s.GetNamespace() == "default")
	})
	if i := slices.IndexFunc(targets, s.IsDeployedWith); i >= 0 {
		return findMisdirection(f, s, targets[i], isUnscaled)
	}
	var candidates []manifest.Object
	for _, kind := range workloadKinds {
		candidates = append(candidates, lists.Filter(f.DeployedWith(s.Object, kind), isUnscaled)...)
	}
	missed := missedTarget{field: "kind", certain: len(targets) == 0 && s.PartialReason == "",
		reason: fmt.Sprintf("targets %s %s, which is not deployed with it", s.Target.Kind, s.Target.Name)}
	name := s.Target.Name
	if !slices.ContainsFunc(candidates, func(o manifest.Object) bool { return o.GetName() == name }) {
		missed.field, name = "name", rolloutvalidation.NearestName(name, candidates, func(manifest.Object) bool { return true })
		if len(targets) > 0 && s.RenderingID == "" {
			return missedTarget{}, false
		}
	}
	i := slices.IndexFunc(candidates, func(o manifest.Object) bool { return o.GetName() == name })
	if i < 0 && len(candidates) == 1 && len(targets) == 0 {
		i, missed.certain = 0, false
	}
	if i < 0 {
		return missedTarget{}, false
	}
	missed.workload = candidates[i]
	return missed, true
}

// findMisdirection examines an autoscaler whose target exists.
func findMisdirection(
	f *manifest.Set, s manifest.Autoscaler, target manifest.Object, isUnscaled func(manifest.Object) bool,
) (missedTarget, bool) {
	if target.GetKind() == "Rollout" {
		// Both kinds of autoscaler look the target up by its API group. KEDA defaults it to apps.
		apiVersion := manifest.StringAt(s.Object.Object, "spec", "scaleTargetRef", "apiVersion")
		return missedTarget{workload: target, field: "apiVersion", certain: apiVersion != "",
			reason: fmt.Sprintf("looks for it in apiVersion %q", apiVersion)}, !strings.HasPrefix(apiVersion, "argoproj.io/")
	}
	for _, ro := range f.DeployedWith(s.Object, "Rollout") {
		ref := manifest.MapAt(ro.Object, "spec", "workloadRef")
		if ref["name"] == target.GetName() && ref["kind"] == target.GetKind() && isUnscaled(ro) {
			// This is deliberate while both run, during a migration.
			return missedTarget{workload: ro, field: "kind", reason: "targets the Deployment of its workloadRef"}, true
		}
	}
	return missedTarget{}, false
}

func (w *reportBuilder) autoscalerFinding(s manifest.Autoscaler, missed missedTarget) ruleFinding {
	o := missed.workload
	replicas, isSet := manifest.MapAt(o.Object, "spec")["replicas"].(int64)
	if !isSet {
		replicas = 1
	}
	outcome := fmt.Sprintf("%s %s %s", s.GetKind(), s.GetName(), missed.reason)
	out := ruleFinding{workload: o, Finding: findings.Finding{
		Rule: autoscalerTargetRuleID, TriggerEvent: "its load changes", Severity: findings.SeverityWarning,
		Summary: fmt.Sprintf("This %s stays at %s instead of scaling from %d to %d: %s.", o.GetKind(), plural.Count(int(replicas), "pod"),
			s.MinReplicas, s.MaxReplicas, outcome),
		Violations:       []findings.Violation{{BadOutcome: outcome}},
		AcceptAnnotation: s.GetAnnotations()[findings.AcceptAnnotation],
	}}
	if missed.certain {
		out.Severity = findings.SeverityError
	}
	w.locate(&out.Finding, s.Object, targetField+"."+missed.field)
	fix := proposedFix{description: fmt.Sprintf("point scaleTargetRef at %s %s", o.GetKind(), o.GetName()),
		cost: fmt.Sprintf("it then runs %d to %d pods", s.MinReplicas, s.MaxReplicas)}
	for _, want := range [][2]string{{"apiVersion", o.GetAPIVersion()}, {"kind", o.GetKind()}, {"name", o.GetName()}} {
		if manifest.StringAt(s.Object.Object, "spec", "scaleTargetRef", want[0]) != want[1] {
			fix.edits = append(fix.edits, render.Edit{Object: s.Object, Field: targetField + "." + want[0], Value: want[1]})
		}
	}
	if isSet && !manifest.SyncKeepsReplicas(o) {
		fix.description += ", and remove spec.replicas"
		fix.cost += "; " + deleteReplicasCost
		fix.edits = append(fix.edits, render.Edit{Object: o, Op: render.EditDelete, Field: "spec.replicas"})
	}
	out.proposed = []proposedFix{fix}
	return out
}
