package manifest

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// A fieldPattern selects fields, as a JSON pointer or a jq path expression does. Reckon does not run
// jq, because an expression from a pull request could take any amount of time and memory.
type fieldPattern []patternStep

// A patternStep descends into a key, a list index or EveryItem, unless it has a condition.
type patternStep struct {
	key string
	// condition tells whether the pattern applies to the current value.
	condition func(value any) Ignoring
}

// unknownStep stands for jq syntax that may select anything below the current value.
var unknownStep = patternStep{condition: func(any) Ignoring { return MaybeIgnored }}

// covers tells whether the pattern selects a field of value, or one of its ancestors.
func (p fieldPattern) covers(value any, field []string) Ignoring {
	out := Ignored
	for _, step := range p {
		switch {
		case step.condition != nil:
			out = min(out, step.condition(value))
		case len(field) == 0 || step.key != field[0] && step.key != EveryItem:
			return NotIgnored
		default:
			value, field = tree.Get(value, field[0]), field[1:]
		}
	}
	return out
}

// plainPath returns the keys of a pattern, and whether it has no conditions.
func (p fieldPattern) plainPath() ([]string, bool) {
	return lists.Map(p, func(s patternStep) string { return s.key }),
		!slices.ContainsFunc(p, func(s patternStep) bool { return s.condition != nil })
}

var pointerEscapes = strings.NewReplacer("~1", "/", "~0", "~")

func parseJSONPointer(pointer string) fieldPattern {
	if pointer == "" {
		return nil
	}
	return lists.Map(strings.Split(strings.TrimPrefix(strings.TrimSpace(pointer), "/"), "/"),
		func(key string) patternStep { return patternStep{key: pointerEscapes.Replace(key)} })
}

// maxJQAlternatives limits the patterns that the commas of one expression produce.
const maxJQAlternatives = 64

// parseJQPath returns the patterns of a jq expression that consists of paths, pipes, commas and calls
// of select. A pattern ends in unknownStep where the expression has other syntax.
func parseJQPath(expression string) []fieldPattern {
	var ended []fieldPattern
	open := []fieldPattern{nil}
	for _, stage := range splitJQ(expression, '|') {
		terms := splitJQ(stage, ',')
		if len(ended)+len(open)*len(terms) > maxJQAlternatives {
			return []fieldPattern{{unknownStep}}
		}
		var next []fieldPattern
		for _, term := range terms {
			steps, known := parseJQTerm(term)
			for _, start := range open {
				if known {
					next = append(next, slices.Concat(start, steps))
				} else {
					ended = append(ended, slices.Concat(start, fieldPattern{unknownStep}))
				}
			}
		}
		open = next
	}
	return append(ended, open...)
}

// splitJQ splits an expression at a separator outside of strings and brackets.
func splitJQ(expression string, separator byte) (parts []string) {
	start, depth, inString := 0, 0, false
	for i := 0; i < len(expression); i++ {
		switch c := expression[i]; {
		case inString && c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == separator && depth == 0:
			parts, start = append(parts, expression[start:i]), i+1
		case c == '(' || c == '[' || c == '{':
			depth++
		case c == ')' || c == ']' || c == '}':
			depth--
		}
	}
	return append(parts, expression[start:])
}

var (
	// jqKey matches .name, ."name", ["name"], [0] and [], each with an optional question mark.
	jqKey = regexp.MustCompile(`^(?:\.([\w-]+)|\."([^"\\]+)"|\.?\[\s*(?:"([^"\\]+)"|(\d*))\s*\])\??`)
	// jqComparison matches the comparison of a path with a string.
	jqComparison = regexp.MustCompile(`^\s*(\S+?)\s*([=!]=)\s*"([^"\\]*)"\s*$`)
)

// parseJQTerm parses a path that may start with a call of select.
func parseJQTerm(term string) (steps fieldPattern, known bool) {
	term = strings.TrimSpace(term)
	if arguments, isSelect := strings.CutPrefix(term, "select("); isSelect {
		condition := splitJQ(arguments, ')')[0]
		steps = fieldPattern{parseJQCondition(condition)}
		term = strings.TrimPrefix(arguments[len(condition):], ")")
	}
	keys, known := parseJQKeys(term)
	return append(steps, lists.Map(keys, func(key string) patternStep { return patternStep{key: key} })...), known
}

func parseJQKeys(text string) (keys []string, known bool) {
	for text != "" && text != "." {
		m := jqKey.FindStringSubmatch(text)
		if m == nil {
			return nil, false
		}
		keys, text = append(keys, cmp.Or(m[1], m[2], m[3], m[4], EveryItem)), text[len(m[0]):]
	}
	return keys, true
}

// parseJQCondition returns the step for the argument of select. A label or annotation that the
// manifest does not have leaves the result open, because a controller may add it.
func parseJQCondition(condition string) patternStep {
	m := jqComparison.FindStringSubmatch(condition)
	if m == nil {
		return unknownStep
	}
	keys, known := parseJQKeys(m[1])
	if !known || slices.Contains(keys, EveryItem) {
		return unknownStep
	}
	return patternStep{condition: func(value any) Ignoring {
		value = tree.Get(value, keys...)
		if value == nil && slices.Contains(keys, "metadata") {
			return MaybeIgnored
		} else if (value == m[3]) == (m[2] == "==") {
			return Ignored
		}
		return NotIgnored
	}}
}
