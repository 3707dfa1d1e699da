// Package redact decides which values of a user's files may leave the repository, and removes the others from
// objects, diffs and what a cluster reports. docs/values.md states the rule.
package redact

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"reckon.dev/reckon/harness/util/tree"
)

type fields = map[string]any

// NoValue stands for a value of which not even a digest is kept.
const NoValue = "redacted"

var (
	// literalLists are the lists of containers, probes, hooks and analyses whose values may be credentials.
	literalLists = []string{"env", "command", "args", "httpHeaders"}
	// headerFields hold the headers that a route, a canary step or a metric provider sets or matches.
	headerFields = []string{"headers", "withoutHeaders", "headerValue", "requestHeaderModifier",
		"request_headers_to_add"}
	// providerFields hold a metric provider's credentials, or the body of its request.
	providerFields = []string{"clientSecret", "body", "jsonBody"}
	// DataFields hold the values of a ConfigMap or Secret. A later one overrides an earlier one.
	DataFields = []string{"binaryData", "data", "stringData"}

	digestPattern = regexp.MustCompile(`^redacted-[0-9a-f]{4}$`)
	// manifestCopy matches the annotations in which kubectl, kapp, Fleet and some operators store a whole object.
	manifestCopy = regexp.MustCompile(
		`/last-applied(-configuration)?$|^kapp\.k14s\.io/original|^objectset\.rio\.cattle\.io/applied$`)
	// An analysis argument may set a metric's count, limit or interval, which the controller validates.
	countOrDuration = regexp.MustCompile(`^([0-9]{0,4}|([0-9.]{1,5}(ms|s|m|h))+)$`)
)

// Placeholder returns a short digest that takes the place of value, so that a changed value is still a change. A
// placeholder stays the same, because stored objects are decoded and redacted again.
func Placeholder(value any) string {
	if text, _ := value.(string); IsPlaceholder(text) {
		return text
	}
	return fmt.Sprintf("redacted-%.2x", sha256.Sum256([]byte(encode(value))))
}

// IsPlaceholder reports whether text is a result of Placeholder.
func IsPlaceholder(text string) bool { return digestPattern.MatchString(text) }

// FindLists visits the lists of variables, commands, arguments and probe headers below n.
func FindLists(n tree.Node, visit func(path []string, items []any)) {
	if items, isList := n.Value.([]any); isList && slices.Contains(literalLists, keyOf(n)) {
		visit(n.Path, items)
		return
	}
	for _, child := range n.Children() {
		FindLists(child, visit)
	}
}

// Items replaces the values in a list that FindLists has visited by placeholders. The analysis arguments named in
// keptArgs keep theirs.
func Items(path []string, items []any, keptArgs ...string) {
	replaceItems(path[len(path)-1], items, keptArgs, func(value any) any { return Placeholder(value) })
}

// replaceItems replaces the values in a list of strings, or of names and values.
func replaceItems(list string, items []any, keptArgs []string, replace func(any) any) {
	for i, item := range items {
		named, ok := item.(fields)
		if !ok {
			items[i] = replace(item)
			continue
		}
		value := named["value"]
		isKept := countOrDuration.MatchString(fmt.Sprint(value)) || slices.Contains(keptArgs, fmt.Sprint(named["name"]))
		if value != nil && (list != "args" || !isKept) {
			named["value"] = replace(value)
		}
	}
}

// DropManifestCopies removes the annotations that repeat an object with its values, at any depth.
func DropManifestCopies(o map[string]any) {
	for node := range tree.All(o) {
		parent, _ := node.(fields)
		maps.DeleteFunc(tree.MapAt(parent, "annotations"), func(name string, _ any) bool {
			return manifestCopy.MatchString(name)
		})
	}
}

// keyOf returns the last element of a node's path, or "" for the root.
func keyOf(n tree.Node) string {
	if len(n.Path) == 0 {
		return ""
	}
	return n.Path[len(n.Path)-1]
}

func encode(value any) string {
	raw, err := json.Marshal(value)
	if err != nil {
		panic(err) // callers pass decoded manifests
	}
	return string(raw)
}
