package metriceval

import (
	"slices"
	"strings"

	"github.com/antonmedv/expr/ast"
	"github.com/antonmedv/expr/parser"
	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
)

// A Shape is the type of the results that a provider returns.
type Shape int

const (
	// AnyShape is any JSON value, so the conditions show its type.
	AnyShape Shape = iota
	// NumberShape is one number, and ListShape is a list of numbers.
	NumberShape
	ListShape
)

// Examples holds JSON values for which a metric's conditions give each phase.
type Examples struct {
	ByPhase map[v1alpha1.AnalysisPhase]any
	// IsThorough is true if a phase without an example cannot occur, as far as values from 0 upwards
	// around each threshold show that.
	IsThorough bool
}

// Bounds of the search for examples.
const (
	maxTries     = 1024
	maxFields    = 16
	maxListIndex = 64
)

// FindExamples searches for results that a metric's conditions accept and reject. It tries values around
// the literals that each field of the result is compared with.
func FindExamples(m v1alpha1.Metric, shape Shape) Examples {
	out := Examples{ByPhase: map[v1alpha1.AnalysisPhase]any{}}
	r, tries := &fieldReader{isPlain: true}, maxTries
	for _, text := range []string{m.SuccessCondition, m.FailureCondition} {
		if text == "" || len(text) > maxHarmlessLength {
			r.isPlain = r.isPlain && text == ""
			continue
		}
		parsed, err := parser.Parse(text)
		if err != nil { // a later version of expr may accept it, so only the controller can tell
			return out
		}
		if !isHarmless(text) {
			tries = maxTries / 16 // each starts a process
		}
		r.read(parsed.Node, nil, nil)
	}
	fields := r.leaves(shape)
	var e Evaluator
	for i := 0; i < tries && len(fields) <= maxFields && e.Exceeded == nil; i++ {
		result, ok := nthResult(fields, i)
		if !ok {
			out.IsThorough = r.isPlain && len(fields) == 1 && (shape != AnyShape || out.ByPhase[v1alpha1.AnalysisPhaseError] == nil)
			break
		}
		if phase := e.Phase(result, m); out.ByPhase[phase] == nil {
			out.ByPhase[phase] = result
		}
		if out.ByPhase[v1alpha1.AnalysisPhaseSuccessful] != nil && out.ByPhase[v1alpha1.AnalysisPhaseFailed] != nil {
			break
		}
	}
	return out
}

// A field is a part of the result, with the values to try for it. Its path holds keys and list indexes.
type field struct {
	path   []any
	values []any
}

// nthResult returns one combination of the fields' values, or false if there are no more.
func nthResult(fields []field, n int) (result any, ok bool) {
	for _, f := range fields {
		result = withValue(result, f.path, f.values[n%len(f.values)])
		n /= len(f.values)
	}
	return result, n == 0
}

func withValue(parent any, path []any, value any) any {
	if len(path) == 0 {
		return value
	}
	if key, ok := path[0].(string); ok {
		object, _ := parent.(map[string]any)
		if object == nil {
			object = map[string]any{}
		}
		object[key] = withValue(object[key], path[1:], value)
		return object
	}
	list, _ := parent.([]any)
	index := path[0].(int)
	for len(list) <= index {
		list = append(list, withValue(nil, path[1:], value))
	}
	list[index] = withValue(list[index], path[1:], value)
	return list
}

// A fieldReader collects the fields that conditions read.
type fieldReader struct {
	fields []field
	// isPlain is false if a condition does more than compare fields with literals.
	isPlain bool
}

var (
	logicalOperators    = []string{"&&", "||", "and", "or"}
	comparisonOperators = []string{"==", "!=", "<", "<=", ">", ">="}
	// conversions return their first argument, for the purpose of a comparison.
	conversions = []string{"asInt", "asFloat", "default", "int", "float"}
)

// read collects the fields below a node. element is the path of # in a predicate, and values are those
// to try for the node's own value.
func (r *fieldReader) read(node ast.Node, element, values []any) {
	if path, ok := pathOf(node, element); ok {
		r.add(path, values)
		return
	}
	switch n := node.(type) {
	case *ast.BinaryNode:
		left, right := valuesAround(n.Right), valuesAround(n.Left)
		if slices.Contains(logicalOperators, n.Operator) {
			left, right = []any{true, false}, []any{true, false}
		} else if !slices.Contains(comparisonOperators, n.Operator) || left == nil && right == nil {
			r.isPlain = false
			left, right = slices.Concat(left, values, []any{1.0, 2.0}), slices.Concat(right, values, []any{1.0, 2.0})
		}
		r.read(n.Left, element, left)
		r.read(n.Right, element, right)
	case *ast.UnaryNode:
		r.isPlain = r.isPlain && n.Operator != "-"
		r.read(n.Node, element, values)
	case *ast.ClosureNode:
		r.read(n.Node, element, nil)
	case *ast.ConditionalNode:
		r.read(n.Cond, element, nil)
		r.read(n.Exp1, element, values)
		r.read(n.Exp2, element, values)
	case *ast.CallNode:
		r.readCall(n.Callee.String(), n.Arguments, element, values)
	case *ast.BuiltinNode:
		r.readCall(n.Name, n.Arguments, element, values)
	default:
		r.isPlain = r.isPlain && valuesAround(node) != nil
	}
}

func (r *fieldReader) readCall(name string, args []ast.Node, element, values []any) {
	if len(args) == 0 {
		r.isPlain = false
		return
	}
	list, isField := pathOf(args[0], element)
	switch {
	case slices.Contains(loopNames, name) && isField && len(args) == 2:
		r.read(args[1], append(slices.Clip(list), 0), nil)
	case name == "len" && isField:
		r.add(list, []any{[]any{}, []any{1.0}})
		r.isPlain = r.isPlain && len(values) > 0 && values[0] == 0.0 // no longer list is tried
	case strings.HasPrefix(name, "is"): // isNaN, isInf and isNil
		r.read(args[0], element, []any{1.0})
	default:
		r.isPlain = r.isPlain && slices.Contains(conversions, name)
		r.read(args[0], element, values)
	}
}

func (r *fieldReader) add(path, values []any) {
	i := slices.IndexFunc(r.fields, func(f field) bool { return slices.Equal(f.path, path) })
	if i < 0 {
		i = len(r.fields)
		r.fields = append(r.fields, field{path: path})
	}
	r.fields[i].values = append(r.fields[i].values, values...)
}

// leaves returns the fields that contain no other one. A fixed shape has only one.
func (r *fieldReader) leaves(shape Shape) (out []field) {
	if shape != AnyShape {
		only := field{values: []any{0.0, 1.0}}
		if shape == ListShape {
			only.path = []any{0}
		}
		for _, f := range r.fields {
			numbers := slices.DeleteFunc(slices.Clone(f.values), func(v any) bool { _, ok := v.(float64); return !ok })
			only.values = append(numbers, only.values...)
			r.isPlain = r.isPlain && (shape == NumberShape || len(f.path) == 0 || f.path[0] == 0)
		}
		return []field{only}
	}
	for _, f := range r.fields {
		isParent := slices.ContainsFunc(r.fields, func(other field) bool {
			return len(other.path) > len(f.path) && slices.Equal(other.path[:len(f.path)], f.path)
		})
		if len(f.values) == 0 {
			f.values = []any{true, false}
		}
		if !isParent {
			out = append(out, f)
		}
	}
	if len(out) == 0 {
		return []field{{values: []any{1.0}}}
	}
	return out
}

// pathOf returns the path of an expression such as result.items[0].rate.
func pathOf(node ast.Node, element []any) (path []any, ok bool) {
	switch n := node.(type) {
	case *ast.IdentifierNode:
		return nil, n.Value == "result"
	case *ast.PointerNode:
		return element, element != nil
	case *ast.ChainNode:
		return pathOf(n.Node, element)
	case *ast.MemberNode:
		path, ok = pathOf(n.Node, element)
		switch key := n.Property.(type) {
		case *ast.StringNode:
			return append(slices.Clip(path), key.Value), ok
		case *ast.IntegerNode:
			return append(slices.Clip(path), key.Value), ok && key.Value <= maxListIndex
		}
	}
	return nil, false
}

// valuesAround returns values that equal a literal and that lie on each side of it, or nil for another node.
func valuesAround(node ast.Node) []any {
	around := func(n float64) []any { return []any{n, n / 2, n * 2, n * 1.001, 0.0, n + 1, 1e9} }
	switch n := node.(type) {
	case *ast.IntegerNode:
		return around(float64(n.Value))
	case *ast.FloatNode:
		return around(n.Value)
	case *ast.UnaryNode:
		if positive := valuesAround(n.Node); n.Operator == "-" && len(positive) > 0 {
			value, _ := positive[0].(float64)
			return around(-value)
		}
	case *ast.StringNode:
		return []any{n.Value, "other", ""}
	case *ast.BoolNode:
		return []any{true, false}
	case *ast.ArrayNode:
		var out []any
		for _, item := range n.Nodes {
			out = append(out, valuesAround(item)...)
		}
		return out
	}
	return nil
}

// IsMalformed reports whether a condition is short enough to parse safely, and has a syntax error.
func IsMalformed(text string) bool {
	if len(text) > maxHarmlessLength {
		return false
	}
	_, err := parser.Parse(text)
	return err != nil
}
