package userobjects

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"regexp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/prestop"
	"reckon.dev/reckon/harness/model/podstop"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// literalLists are the fields of containers, probes, hooks and analyses whose values may be credentials.
var literalLists = []string{"env", "command", "args", "httpHeaders"}

var (
	digestPattern = regexp.MustCompile(`^redacted-[0-9a-f]{4}$`)
	// manifestCopy matches the annotations in which kubectl, kapp, Fleet and some operators store a whole object.
	manifestCopy = regexp.MustCompile(`/last-applied(-configuration)?$|^kapp\.k14s\.io/original|^objectset\.rio\.cattle\.io/applied$`)
	// An analysis argument may set a metric's count, limit or interval, which the controller validates.
	countOrDuration = regexp.MustCompile(`^([0-9]{0,4}|([0-9.]{1,5}(ms|s|m|h))+)$`)
)

// RedactLiterals replaces the literal values that may be credentials in an object or a patch, in
// place. A short digest takes their place, so that a changed value still changes the pod template.
func RedactLiterals(o map[string]any) {
	dropManifestCopies(o)
	if value := preStopAnnotation(o); value != "" {
		setValue(o, preStopPath, value)
	}
	findLiteralLists(tree.Node{Value: o["spec"]}, func(path []string, items []any) { redactItems(path[len(path)-1], items, nil) })
}

// redactLiterals is like RedactLiterals, and lists the changes.
func (s *Set) redactLiterals(o *unstructured.Unstructured, keptArgs []string) {
	written := fields{}
	findContainerLists(o, func(key string, items []any) { written[key] = items })
	s.withhold(Title(o), written)
	if value := preStopAnnotation(o.Object); value != "" {
		s.Replace(o, yamlpos.JoinPath(preStopPath), value, judge.ReasonPreStop)
	}
	findLiteralLists(tree.Node{Path: []string{"spec"}, Value: o.Object["spec"]}, func(path []string, items []any) {
		items = toUnstructured(items).([]any)
		redactItems(path[len(path)-1], items, keptArgs)
		s.Redact(o, yamlpos.JoinPath(path), items, judge.ReasonRedacted)
	})
}

// HasRedactedValues reports whether RedactLiterals has replaced a value of a container in an object or a patch.
func HasRedactedValues(o map[string]any) (found bool) {
	findLiteralLists(tree.Node{Value: tree.Field(o, "spec", "template")}, func(_ []string, items []any) {
		found = found || !restoreItems(items, nil, nil)
	})
	return found
}

// dropManifestCopies removes the annotations that repeat an object with its literal values, at any depth.
func dropManifestCopies(o map[string]any) {
	for node := range tree.All(o) {
		parent, _ := node.(fields)
		maps.DeleteFunc(tree.MapAt(parent, "annotations"), func(name string, _ any) bool { return manifestCopy.MatchString(name) })
	}
}

var preStopPath = []string{"spec", "template", "metadata", "annotations", podstop.PreStopAnnotation}

// preStopAnnotation returns the annotation that preserves the preStop time of a pod template, whose
// commands are about to be redacted. It returns "" if the template needs none or already has it.
func preStopAnnotation(o map[string]any) string {
	var pod corev1.PodSpec
	spec := tree.MapAt(o, "spec", "template", "spec")
	if spec == nil || tree.Field(o, preStopPath...) != nil || manifest.ConvertUnstructured(spec, &pod) != nil {
		return "" // the API server reports an invalid pod spec
	}
	return podstop.FormatPreStop(prestop.Delay(&pod))
}

func findLiteralLists(n tree.Node, visit func(path []string, items []any)) {
	if items, isList := n.Value.([]any); isList && len(n.Path) > 0 && slices.Contains(literalLists, n.Path[len(n.Path)-1]) {
		visit(n.Path, items)
		return
	}
	for _, child := range n.Children() {
		findLiteralLists(child, visit)
	}
}

// redactItems redacts a list of strings, or of names and values.
func redactItems(list string, items []any, keptArgs []string) {
	for i, item := range items {
		named, ok := item.(fields)
		if !ok {
			items[i] = Placeholder(item)
			continue
		}
		value := named["value"]
		isKept := list == "args" && (countOrDuration.MatchString(fmt.Sprint(value)) || slices.Contains(keptArgs, fmt.Sprint(named["name"])))
		if value != nil && !isKept {
			named["value"] = Placeholder(value)
		}
	}
}

// Placeholder returns a placeholder for value. A placeholder stays the same, because stored patches are
// decoded again.
func Placeholder(value any) string {
	if text, _ := value.(string); digestPattern.MatchString(text) {
		return text
	}
	return fmt.Sprintf("redacted-%.2x", sha256.Sum256([]byte(encode(value))))
}
