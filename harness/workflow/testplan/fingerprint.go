package testplan

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// fingerprint is equal for workloads whose runs would be the same apart from names. No two applications are. It
// covers the workload, the objects that are deployed with it, and its findings.
func (w *testedWorkload) fingerprint() [sha256.Size]byte {
	if w.runsRealImages || w.Problem != "" {
		return sha256.Sum256(fmt.Append(nil, w.Ref))
	}
	deployed := w.manifests.ObjectsDeployedWith(w.Object)
	hasPodSecurity := slices.ContainsFunc(deployed, func(o manifest.Object) bool { return o.GetKind() == "Namespace" })
	parts := []any{w.PartialReason, w.graphFacts()}
	for _, o := range append(deployed, w.Object) {
		if !isMutableConfig(o) {
			parts = append(parts, relevantContent(o, hasPodSecurity))
		}
	}
	for _, f := range w.findings {
		parts = append(parts, f.Rule, f.Severity, f.AcceptReason)
		if isError(f) { // each line that needs a fix is reported
			parts = append(parts, f.FixLocation)
		}
	}
	text, _ := json.Marshal(parts) // they were decoded from JSON
	text = replaceWord(text, w.GetName(), "\x00name")
	return sha256.Sum256(replaceWord(text, w.GetNamespace(), "\x00namespace"))
}

// isMutableConfig reports whether o affects a run only by having the keys that the pods need.
func isMutableConfig(o manifest.Object) bool {
	return (o.GetKind() == "Secret" || o.GetKind() == "ConfigMap") && o.Object["immutable"] != true
}

// unmetNeeds counts, by kind, the objects and the keys that the pods need and the files do not contain.
func (w *testedWorkload) unmetNeeds() map[string]int {
	out := map[string]int{}
	for _, need := range w.manifests.PodNeeds(w.Object) {
		o, exists := w.manifests.Neighbor(w.Object, need.Reference)
		if !exists && need.Key == "" {
			out[need.Kind]++
		} else if exists && need.Key != "" {
			if keys, _ := o.Keys(); !keys.Has(need.Key) {
				out[need.Kind+" key"]++
			}
		}
	}
	return out
}

// replaceWord replaces a name wherever it is not part of a longer word.
func replaceWord(text []byte, word, with string) []byte {
	pattern, err := regexp.Compile(`\b` + regexp.QuoteMeta(word) + `\b`)
	if err != nil || word == "" {
		return text
	}
	return pattern.ReplaceAllLiteral(text, []byte(with))
}

var (
	// ignoredFields of a pod or a container cannot affect a run, because its pods are simulated.
	ignoredFields = []string{"imagePullSecrets", "image", "imagePullPolicy", "command", "args", "env", "envFrom", "volumeMounts"}
	// plainVolumes are allowed at every Pod Security level.
	plainVolumes = []string{"configMap", "secret", "projected", "emptyDir", "downwardAPI"}
)

// relevantContent returns a copy of an object without the fields that cannot affect a run.
func relevantContent(o manifest.Object, hasPodSecurity bool) map[string]any {
	out := o.DeepCopy().Object
	delete(out, "status")
	pod := tree.MapAt(out, "spec", "template", "spec")
	if pod == nil {
		return out
	}
	pod["volumes"] = lists.Filter(tree.MapsAt(pod, "volumes"), func(volume map[string]any) bool {
		isPlain := slices.ContainsFunc(plainVolumes, func(source string) bool { return volume[source] != nil })
		return volume["persistentVolumeClaim"] != nil || hasPodSecurity && !isPlain
	})
	for _, fields := range slices.Concat(tree.MapsAt(pod, "containers"), tree.MapsAt(pod, "initContainers"), []map[string]any{pod}) {
		maps.DeleteFunc(fields, func(field string, _ any) bool {
			return slices.Contains(ignoredFields, field) || field == "securityContext" && !hasPodSecurity
		})
	}
	return out
}
