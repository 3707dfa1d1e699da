package strictyaml

import (
	"reflect"
	"regexp"
	"strconv"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// exponent matches numbers such as 1e3. They are valid in JSON and YAML 1.2, but the parser only
// recognizes an exponent after a decimal point.
var exponent = regexp.MustCompile(`^[-+]?[0-9]+[eE][-+]?[0-9]+$`)

// resolveExponent returns an unquoted 1e3 as a number, and any other string unchanged.
func resolveExponent(node *ast.StringNode) ast.Node {
	if node.Token.Type != token.StringType || !exponent.MatchString(node.Value) {
		return node
	}
	value, err := strconv.ParseFloat(node.Value, 64)
	if err != nil {
		return node
	}
	number := ast.Float(node.Token)
	number.Value = value
	return number
}

// keepText turns an unquoted scalar such as 12e34 back into a string if the target type t is a
// string, because it is also a valid name or hash.
func keepText(node ast.Node, t reflect.Type) ast.Node {
	if number, ok := node.(*ast.FloatNode); ok && t.Kind() == reflect.String && exponent.MatchString(number.Token.Value) {
		return ast.String(number.Token)
	}
	return node
}
