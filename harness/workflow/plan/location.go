package plan

import (
	"errors"
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/strictyaml"
)

// location is the source of a value: a flag or a node of the drill file. It is empty for a drill
// without a file.
type location struct {
	flag string
	node strictyaml.Node
}

// wrap prefixes err with the location.
func (p location) wrap(err error) error {
	if p.flag != "" {
		return fmt.Errorf("%s: %w", p.flag, err)
	}
	return atNode(p.node, "%v", err)
}

// paramOrigins maps each parameter to the YAML mapping that sets it.
type paramOrigins map[string]strictyaml.Node

func (o paramOrigins) add(key string, mapping, value strictyaml.Node) {
	if !value.IsZero() {
		o[key] = mapping
	}
}

// atNode returns an error located at node, or a plain error if the drill has no file.
func atNode(node strictyaml.Node, format string, args ...any) error {
	if node.IsZero() {
		return fmt.Errorf(format, args...)
	}
	return node.Errorf(format, args...)
}

// A locatedError has the text of an error with a location, and keeps the type of its cause.
type locatedError struct {
	error
	cause error
}

func (e locatedError) Unwrap() []error { return []error{e.error, e.cause} }

// locateError adds the location of the invalid parameter to err.
func locateError(err error, s scenario.Scenario, node strictyaml.Node, from paramOrigins) error {
	if field, ok := errors.AsType[*scenario.FieldError](err); ok {
		param, _, _ := strings.Cut(strings.ReplaceAll(field.Field, "[", "."), ".")
		at := func(n strictyaml.Node) error {
			return locatedError{fmt.Errorf("%w%s", n.Errorf("%s", field.Msg), field.DetailText()), err}
		}
		if mapping, ok := from[param]; ok {
			return at(mapping.FieldAt(field.Field))
		}
		if !node.IsZero() {
			return at(node.FieldAt("params." + field.Field))
		}
	}
	return fmt.Errorf("scenario %s: %w", s.Name, err)
}
