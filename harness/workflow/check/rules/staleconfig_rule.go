package rules

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/podspec"
)

const staleConfigRuleID findings.RuleID = "stale-config"

func init() {
	register(Rule{ID: staleConfigRuleID, Decides: onlyChange, WarnsOnAssumption: true, checkChange: staleConfigFinding})
}

// staleConfigFinding reports an edit of a ConfigMap or Secret that running pods never see, because they read it only
// when they start and the change starts no update.
func staleConfigFinding(c workloadChange) []Finding {
	old, now := c.wasRevision.Objects, c.nowRevision.Objects
	pods := now.Graph().PodsOf(c.now)
	if !old.Graph().PodsOf(c.was).HaveSameTemplate(pods) {
		return nil
	}
	for _, r := range pods.References() {
		place := "in their environment"
		switch {
		case r.Use == podspec.UseSubPath && r.IsConfig():
			place = "in the files that they mount with subPath"
		case r.Use != podspec.UseAllVariables && (r.Use != podspec.UseVariable || r.Key == ""),
			strings.HasPrefix(r.Field, "initContainers"):
			continue
		}
		ref := manifest.Reference{Kind: r.Kind, Namespace: c.now.GetNamespace(), Name: r.Name}
		was, existed := old.Neighbor(c.was, ref)
		config, exists := now.Neighbor(c.now, ref)
		if !existed || !exists || isReloadedFor(pods, config.Object) ||
			maps.Equal(valuesOf(was.Object, pods, r), valuesOf(config.Object, pods, r)) {
			continue
		}
		return []Finding{{Object: c.now, Finding: findings.Finding{
			Rule: staleConfigRuleID, TriggerEvent: changeAppliedEvent, Severity: findings.SeverityWarning,
			FixLocation: findings.Location{File: config.File, Line: config.Line},
			Summary: fmt.Sprintf("This change edits %s %s but starts no update, so running pods keep the old "+
				"values %s. "+
				"The new values take effect whenever a pod restarts. This assumes that nothing else restarts the pods.",
				r.Kind, r.Name, place),
			Violations: []findings.Violation{{BadOutcome: "pods keep the old configuration"}},
		}}}
	}
	return nil
}

// isReloadedFor reports whether Reloader or Wave restarts pods when a ConfigMap or Secret changes. Reloader reads the
// pod template's annotations if the workload has none of its own (pkg/common/common.go:238, v1.4).
func isReloadedFor(pods *manifest.Pods, config manifest.Object) bool {
	const prefix = "reloader.stakater.com/"
	own, ofConfig := pods.Owner.GetAnnotations(), config.GetAnnotations()
	if own["wave.pusher.com/update-on-config-change"] == "true" {
		return true
	}
	forKind := strings.ToLower(config.GetKind()) + "." + prefix
	keys := []string{prefix + "auto", forKind + "auto", prefix + "search", forKind + "reload"}
	if !slices.ContainsFunc(keys, func(key string) bool { return own[key] != "" }) {
		own = pods.Typed().Annotations
	}
	isOn := func(value string) bool { return strings.EqualFold(value, "true") }
	isListed := slices.ContainsFunc(strings.Split(own[forKind+"reload"], ","), func(pattern string) bool {
		// an invalid one matches nothing
		matches, _ := regexp.MatchString("^"+strings.TrimSpace(pattern)+"$", config.GetName())
		return matches
	})
	return !isOn(ofConfig[prefix+"ignore"]) && (isListed || isOn(own[prefix+"auto"]) || isOn(own[forKind+"auto"]) ||
		isOn(own[prefix+"search"]) && isOn(ofConfig[prefix+"match"]))
}

// valuesOf returns the values of a ConfigMap or Secret that pods get through a reference.
func valuesOf(config manifest.Object, pods *manifest.Pods, r podspec.Reference) map[string]podspec.Entry {
	whole, _ := config.Whole() // an unreadable one has its own finding
	out := podspec.Data(config.GetKind(), whole.Object)
	var subPaths []string
	for _, c := range podspec.RunningContainers(&pods.Typed().Spec) {
		for _, mount := range c.VolumeMounts {
			if mount.Name == r.Volume {
				subPaths = append(subPaths, mount.SubPath)
			}
		}
	}
	maps.DeleteFunc(out, func(key string, entry podspec.Entry) bool {
		if r.Key != "" {
			return key != r.Key
		} else if r.Use == podspec.UseSubPath {
			return !slices.Contains(subPaths, key)
		}
		return entry.IsBinary
	})
	return out
}
