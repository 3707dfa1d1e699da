package strictyaml

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
)

// ExplainTypeError rewrites the error that encoding/json gives for a value of the wrong type, so
// that it names YAML types instead of Go types. It returns other errors unchanged.
func ExplainTypeError(err error) error {
	wrong, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return err
	}
	got, _, _ := strings.Cut(wrong.Value, " ") // a number may be followed by its text
	got = cmp.Or(map[string]string{"array": "list", "object": "mapping", "bool": "boolean"}[got], got)
	if wrong.Field == "" {
		return fmt.Errorf("expected %s, got a %s", DescribeType(wrong.Type), got)
	}
	return fmt.Errorf("%s: expected %s, got a %s", wrong.Field, DescribeType(wrong.Type), got)
}

// DescribeType names the YAML value that decodes into a Go type, such as "a list".
func DescribeType(t reflect.Type) string {
	switch kind := t.Kind(); {
	case kind == reflect.Pointer:
		return DescribeType(t.Elem())
	case kind == reflect.Struct, kind == reflect.Map:
		return "a mapping"
	case kind == reflect.Slice:
		return "a list"
	case kind == reflect.Bool:
		return "true or false"
	case kind == reflect.Float32, kind == reflect.Float64, t == reflect.TypeFor[json.Number]():
		return "a number"
	case kind == reflect.String:
		return "a string"
	}
	return "an integer"
}
