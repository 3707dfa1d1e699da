package plan

import (
	"errors"
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/strictyaml"
)

// place is where a value comes from: a flag, a node of the drill's file, or,
// for a drill without a file, nowhere.
type place struct {
	flag string
	node strictyaml.Node
}

// blame says where a mistake is.
func (p place) blame(err error) error {
	if p.flag != "" {
		return fmt.Errorf("%s: %w", p.flag, err)
	}
	return atNode(p.node, "%v", err)
}

// origins says where each parameter's value comes from: the mapping that has
// the parameter as a key.
type origins map[string]strictyaml.Node

func (o origins) add(key string, mapping, value strictyaml.Node) {
	if !value.IsZero() {
		o[key] = mapping
	}
}

// atNode places an error at a drill file's node, where there is a file.
func atNode(node strictyaml.Node, format string, args ...any) error {
	if node.IsZero() {
		return fmt.Errorf(format, args...)
	}
	return node.Errorf(format, args...)
}

// blame says where the parameter stands that cannot be used.
func blame(err error, s scenario.Scenario, node strictyaml.Node, from origins) error {
	field, ok := errors.AsType[*scenario.FieldError](err)
	if !ok {
		return fmt.Errorf("scenario %s: %w", s.Name(), err)
	}
	if mapping, ok := from[topField(field.Field)]; ok {
		return mapping.At(field.Field).Errorf("%s", field.Msg)
	}
	if !node.IsZero() {
		return node.At("params."+field.Field).Errorf("%s", field.Msg)
	}
	return fmt.Errorf("scenario %s: %w", s.Name(), err)
}

func topField(path string) string {
	if i := strings.IndexAny(path, ".["); i >= 0 {
		return path[:i]
	}
	return path
}
