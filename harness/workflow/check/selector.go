package check

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/mod/semver"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
)

const selectorRuleID = "selector-changed"

// immutableSelectorSince is the first minor release whose Rollout CRD rejects a changed selector.
const immutableSelectorSince = "v1.9"

// addSelectorChanges adds a finding to after for each workload whose spec.selector differs between
// two revisions. before and after are the reports of the revisions.
func addSelectorChanges(old, now *revision, before, after *findings.Report) {
	pairs, previous := after.PairWorkloads(before), byReference(workloadsOf(old.objects))
	for _, o := range workloadsOf(now.objects) {
		was, existed := previous[pairs[rolloutOf(o)]]
		if !existed {
			continue
		}
		from, to := selectorOf(was), selectorOf(o)
		if from == "" || to == "" || from == to {
			continue
		}
		severity, outcome := selectorOutcome(o, after.ArgoRolloutsVersion)
		f := ruleFinding{workload: o, Finding: findings.Finding{
			Rule: selectorRuleID, TriggerEvent: "this change is applied", Severity: severity,
			Summary:    fmt.Sprintf("spec.selector changes from %q to %q, so %s.", from, to, outcome),
			Violations: []findings.Violation{{BadOutcome: outcome}},
			Fixes: []findings.Fix{
				{Description: "keep the selector, and add new labels only to the pod template", Unverified: true},
				{Description: "deploy it under a new name, and delete the old " + o.GetKind() + " afterwards",
					Cost: "both run at full size for a while", Unverified: true},
			},
		}}
		if at := now.source.FieldOrigin(o, changedSelectorField(was, o)); at.File != "" {
			f.FixLocation, f.FixLineIsShared = findings.Location{File: at.File, Line: max(at.Line, 1)}, at.SharedByReleases
		}
		f.identify()
		after.Add(f.Finding)
	}
}

// selectorOutcome returns what happens when a workload is applied with another selector.
func selectorOutcome(o manifest.Object, version string) (findings.Severity, string) {
	switch options := o.GetAnnotations()["argocd.argoproj.io/sync-options"]; {
	case strings.Contains(options, "Force=true") && strings.Contains(options, "Replace=true"):
		return findings.SeverityWarning, "Argo CD deletes the " + o.GetKind() + " and creates it again"
	case o.GetKind() == "Rollout" && semver.Compare(semver.MajorMinor(version), immutableSelectorSince) < 0:
		return findings.SeverityError, "the controller skips all steps and the old ReplicaSet keeps its pods indefinitely"
	}
	return findings.SeverityError, "the API server rejects the change: the field is immutable"
}

// selectorOf returns a workload's selector as text, or "" if it has none or an invalid one.
func selectorOf(o manifest.Object) string {
	var selector metav1.LabelSelector
	if runtime.DefaultUnstructuredConverter.FromUnstructured(manifest.MapAt(o.Object, "spec", "selector"), &selector) != nil {
		return ""
	}
	parsed, err := metav1.LabelSelectorAsSelector(&selector)
	if err != nil {
		return ""
	}
	return parsed.String()
}

// changedSelectorField returns the path of the first selector field that was added or edited.
func changedSelectorField(was, now manifest.Object) string {
	path := []string{"spec", "selector"}
	for _, change := range diffValues(path, manifest.MapAt(was.Object, path...), manifest.MapAt(now.Object, path...)) {
		if change.New != "" {
			return change.Path
		}
	}
	return "spec.selector"
}

func workloadsOf(f *manifest.Set) []manifest.Object {
	return slices.Concat(f.Rollouts, f.DuplicateRollouts, f.Workloads)
}
