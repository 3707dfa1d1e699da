package yamledit

import (
	"encoding/json"
	"strings"

	"go.yaml.in/yaml/v3"
)

// formatBlock returns a value in block style. All lines but the first are indented.
func formatBlock(value any, indent int) string {
	var out strings.Builder
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	_ = encoder.Encode(value) // Apply compares the result with the value
	return strings.ReplaceAll(strings.TrimSuffix(out.String(), "\n"), "\n", "\n"+strings.Repeat(" ", indent))
}

// formatInline returns a value on one line, for a place in parent.
func formatInline(value any, parent *yaml.Node) string {
	var list yaml.Node
	_ = list.Encode([]any{value})
	if isJSON(parent) {
		text, _ := json.Marshal(value)
		return string(text)
	}
	text, isText := value.(string)
	if isText && !isFlow(parent) && !strings.Contains(text, "\n") {
		return formatBlock(value, 0)
	}
	list.Style = yaml.FlowStyle
	return strings.TrimSuffix(strings.TrimPrefix(formatBlock(&list, 0), "["), "]")
}

// formatLike returns a value on one line, with the quotes of the entry's current value.
func (e entry) formatLike(value any) string {
	quotes := e.value.Style & (yaml.SingleQuotedStyle | yaml.DoubleQuotedStyle)
	if text, ok := value.(string); ok && quotes != 0 && !strings.Contains(text, "\n") {
		return formatBlock(&yaml.Node{Kind: yaml.ScalarNode, Style: quotes, Value: text}, 0)
	}
	return formatInline(value, e.parent)
}

// isJSON reports whether a collection is written as JSON, judging by its first key.
func isJSON(n *yaml.Node) bool {
	for isFlow(n) && len(n.Content) > 0 {
		if n.Kind == yaml.MappingNode {
			return n.Content[0].Style&yaml.DoubleQuotedStyle != 0
		}
		n = n.Content[0]
	}
	return false
}

// formatEntry returns a field or an item for the collection that contains e.
func (e entry) formatEntry(name string, value any) string {
	switch {
	case isFlow(e.parent) && e.key == nil:
		return formatInline(value, e.parent)
	case isFlow(e.parent):
		return formatInline(name, e.parent) + ": " + formatInline(value, e.parent)
	case e.key == nil && isFlow(e.value):
		return "- " + formatInline(value, e.value)
	case e.key == nil:
		return formatBlock([]any{value}, e.indent())
	}
	return formatBlock(map[string]any{name: value}, e.indent())
}

// hasEntries reports whether a value is a map or a list that is not empty.
func hasEntries(value any) bool {
	fields, _ := value.(map[string]any)
	items, _ := value.([]any)
	return len(fields)+len(items) > 0
}
