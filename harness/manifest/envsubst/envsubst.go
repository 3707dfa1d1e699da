// Package envsubst expands ${variable} expressions as the post-build step of a Flux Kustomization
// does (https://fluxcd.io/flux/components/kustomize/kustomizations/#post-build-variable-substitution).
package envsubst

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Limits of one expansion. docs/limits.md lists them.
const (
	maxOutput = 4 << 20
	maxDepth  = 10
	// maxWork limits the bytes of values and patterns that all expressions together process.
	maxWork = 64 << 20
)

var errTooLarge = errors.New("the result of the variable substitution is larger than the limit of 4 MiB")

// Expand replaces each ${name} in text, with the string operators of Bash. It leaves $name
// unchanged, and turns $$ into $. unset gives the value of a variable that is not in variables and
// has no default.
func Expand(text string, variables map[string]string, unset func(name string) string) (string, error) {
	e := &expander{variables: variables, unset: unset}
	return e.expand(text, 0)
}

type expander struct {
	variables map[string]string
	unset     func(name string) string
	work      int
}

func (e *expander) expand(text string, depth int) (string, error) {
	if depth > maxDepth {
		return "", fmt.Errorf("variables are nested more than %d levels deep", maxDepth)
	}
	var out strings.Builder
	for {
		before, rest, found := strings.Cut(text, "$")
		out.WriteString(before)
		switch {
		case out.Len() > maxOutput:
			return "", errTooLarge
		case !found:
			return out.String(), nil
		case !strings.HasPrefix(rest, "{"):
			out.WriteByte('$')
			text = strings.TrimPrefix(rest, "$")
			continue
		}
		end := closingBrace(rest)
		if end < 0 {
			return "", errors.New("a variable has no closing brace; write $${ for a literal ${")
		}
		value, err := e.evaluate(rest[1:end], depth)
		if err != nil {
			return "", err
		}
		out.WriteString(value)
		text = rest[end+1:]
	}
}

// closingBrace returns the index of the brace that closes the expression at the start of text, or -1.
func closingBrace(text string) int {
	open := 1
	for i := 1; i < len(text); i++ {
		if text[i] == '{' && text[i-1] == '$' {
			open++
		} else if text[i] == '}' {
			open--
			if open == 0 {
				return i
			}
		}
	}
	return -1
}

// expression captures the length sign, the name, the operator and its argument.
var expression = regexp.MustCompile(`(?s)^(#?)(\w+)(?:(:[-=?+]|[=:]|\^\^?|,,?|##?|%%?|/[/#%]?)(.*))?$`)

func (e *expander) evaluate(text string, depth int) (string, error) {
	m := expression.FindStringSubmatch(text)
	if m == nil {
		return "", fmt.Errorf("${%.40s} is not a valid variable; write $${ for a literal ${", text)
	}
	name, operator := m[2], m[3]
	argument, err := e.expand(m[4], depth+1)
	if err != nil {
		return "", err
	}
	value, isSet := e.variables[name]
	switch operator {
	case ":-", ":=", ":?", ":+", "=": // Flux treats all of these as a default
		if value == "" {
			return argument, nil
		}
		return value, nil
	}
	if !isSet {
		value = e.unset(name)
	}
	e.work += (1 + len(value)) * (1 + len(argument))
	if e.work > maxWork {
		return "", errTooLarge
	}
	if m[1] != "" {
		return strconv.Itoa(len(value)), nil
	}
	return apply(value, operator, argument), nil
}

// apply applies a string operator to a value.
func apply(value, operator, argument string) string {
	first := min(1, len(value))
	old, replacement, _ := strings.Cut(argument, "/")
	switch operator {
	case "^":
		return strings.ToUpper(value[:first]) + value[first:]
	case "^^":
		return strings.ToUpper(value)
	case ",":
		return strings.ToLower(value[:first]) + value[first:]
	case ",,":
		return strings.ToLower(value)
	case ":":
		return substring(value, argument)
	case "#", "##", "%", "%%":
		return trim(value, operator, argument)
	case "/":
		return strings.Replace(value, old, replacement, 1)
	case "//":
		return strings.ReplaceAll(value, old, replacement)
	case "/#":
		if rest, ok := strings.CutPrefix(value, old); ok {
			return replacement + rest
		}
	case "/%":
		if rest, ok := strings.CutSuffix(value, old); ok {
			return rest + replacement
		}
	}
	return value
}

// substring evaluates the argument "position" or "position:length".
func substring(value, argument string) string {
	position, length, _ := strings.Cut(argument, ":")
	from, err := strconv.Atoi(strings.TrimSpace(position))
	if err != nil {
		return value
	}
	if from < 0 {
		from = max(0, len(value)+from)
	}
	value = value[min(from, len(value)):]
	if n, err := strconv.Atoi(length); err == nil && n >= 0 {
		return value[:min(n, len(value))]
	}
	return value
}

// trim removes the shortest or longest prefix or suffix that matches a pattern with * and ?.
func trim(value, operator, pattern string) string {
	star := map[bool]string{true: ".*?", false: ".*"}[operator == "#"]
	pattern = strings.NewReplacer(`\*`, star, `\?`, ".").Replace(regexp.QuoteMeta(pattern))
	form := map[string]string{"#": "%s(.*)", "##": "%s(.*)", "%": "(.*)%s", "%%": "(.*?)%s"}[operator]
	matcher, err := regexp.Compile("(?s)^" + fmt.Sprintf(form, pattern) + "$")
	if err != nil {
		return value
	}
	return matcher.ReplaceAllString(value, "$1")
}
