package scenario

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"reckon.dev/reckon/harness/util/suggest"
)

// Param describes one parameter of a scenario.
type Param struct {
	Name    string
	Type    string
	Default string
	Bounds  string
	Doc     string
}

// DescribeParams lists the parameters of a defaults struct in field order. It omits fields tagged
// "derived", which Definition.LoadParamFiles fills in and users cannot set.
func DescribeParams(defaults any) []Param {
	var out []Param
	value := reflect.Indirect(reflect.ValueOf(defaults))
	for _, f := range fields(value.Type()) {
		if f.Tag.Get("derived") != "" {
			continue
		}
		def, err := json.Marshal(value.FieldByIndex(f.Index).Interface())
		if err != nil {
			def = []byte("?")
		}
		doc := f.Tag.Get("doc")
		if values, ok := value.FieldByIndex(f.Index).Interface().(interface{ ValueHelp() string }); ok {
			doc += ": " + values.ValueHelp()
		}
		out = append(out, Param{
			Name: fieldName(f), Type: typeName(f.Type), Default: string(def), Bounds: bounds(f), Doc: doc,
		})
	}
	return out
}

// ParamNames lists the parameter names of a defaults struct.
func ParamNames(defaults any) []string {
	var out []string
	for _, p := range DescribeParams(defaults) {
		out = append(out, p.Name)
	}
	return out
}

// ChangedParams returns NAME=VALUE for each parameter that differs from its default, in field order
// and in the syntax of drill files and --set.
func ChangedParams(defaults, params any) []string {
	from := DescribeParams(defaults)
	var out []string
	for i, p := range DescribeParams(params) {
		if p.Default != from[i].Default {
			out = append(out, p.Name+"="+unquoteWord(p.Default))
		}
	}
	return out
}

// unquoteWord removes the quotes from a JSON string that is a single word. It returns other values
// unchanged.
func unquoteWord(value string) string {
	var text string
	if json.Unmarshal([]byte(value), &text) != nil || text == "" || strings.ContainsFunc(text, func(r rune) bool {
		return unicode.IsSpace(r) || r == '"' || r == '\\'
	}) {
		return value
	}
	return text
}

// WithParam returns a copy of params in which the named parameter is set to the JSON value.
func WithParam(params any, name string, value []byte) (any, error) {
	old := reflect.Indirect(reflect.ValueOf(params))
	for _, f := range fields(old.Type()) {
		if fieldName(f) != name {
			continue
		}
		of := reflect.New(f.Type)
		if err := json.Unmarshal(value, of.Interface()); err != nil {
			return nil, NewFieldError(name, "%v", err)
		}
		out := reflect.New(old.Type())
		out.Elem().Set(old)
		out.Elem().FieldByIndex(f.Index).Set(of.Elem())
		return out.Interface(), nil
	}
	return nil, NewFieldError(name, "unknown parameter")
}

// CheckBounds validates every field of params against its min, max and enum tags.
func CheckBounds(params any) error { return checkFields(params, true) }

// CheckRecordedBounds is like CheckBounds but skips durations and rates, which may be out of bounds
// in existing recordings. If a recorded duration is too short to prove anything, the claims report
// that.
func CheckRecordedBounds(params any) error { return checkFields(params, false) }

func checkFields(params any, all bool) error {
	value := reflect.Indirect(reflect.ValueOf(params))
	for _, f := range fields(value.Type()) {
		if !all && (isDuration(f.Type) || f.Type.Kind() == reflect.Float64) {
			continue
		}
		if err := checkField(f, value.FieldByIndex(f.Index)); err != nil {
			return err
		}
	}
	return nil
}

// FieldError reports an invalid parameter value.
type FieldError struct {
	Field string
	Msg   string
}

func (e *FieldError) Error() string { return e.Field + ": " + e.Msg }

// NewFieldError returns a FieldError for field with a formatted message.
func NewFieldError(field, format string, args ...any) error {
	return &FieldError{Field: field, Msg: fmt.Sprintf(format, args...)}
}

func checkField(f reflect.StructField, v reflect.Value) error {
	name := fieldName(f)
	small, large := "small", "large"
	if isDuration(f.Type) {
		small, large = "short", "long"
	}
	if v.CanInt() || v.CanFloat() {
		n := v.Convert(reflect.TypeFor[float64]()).Float()
		if low, ok := limit(f, "min"); ok && n < float64(low) {
			return NewFieldError(name, "%v is too %s, expected %s", v, small, bounds(f))
		}
		if high, ok := limit(f, "max"); ok && n > float64(high) {
			return NewFieldError(name, "%v is too %s, expected %s", v, large, bounds(f))
		}
	}
	if enum := f.Tag.Get("enum"); enum != "" && !slices.Contains(strings.Split(enum, ","), v.String()) {
		return NewFieldError(name, "unknown value %q, expected %s%s", v.String(), bounds(f),
			suggest.DidYouMean(v.String(), strings.Split(enum, ",")))
	}
	return nil
}

func fields(t reflect.Type) []reflect.StructField {
	var out []reflect.StructField
	for _, f := range reflect.VisibleFields(t) {
		if !f.Anonymous && f.IsExported() {
			out = append(out, f)
		}
	}
	return out
}

func fieldName(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return name
}

func isDuration(t reflect.Type) bool { return t == reflect.TypeFor[Duration]() }

// limit parses a field's min or max tag. It returns durations in nanoseconds.
func limit(f reflect.StructField, key string) (int64, bool) {
	if isDuration(f.Type) {
		d, err := time.ParseDuration(f.Tag.Get(key))
		return int64(d), err == nil
	}
	n, err := strconv.ParseInt(f.Tag.Get(key), 10, 64)
	return n, err == nil
}

func bounds(f reflect.StructField) string {
	switch low, high, enum := f.Tag.Get("min"), f.Tag.Get("max"), f.Tag.Get("enum"); {
	case enum != "":
		return strings.ReplaceAll(enum, ",", " | ")
	case low != "" && high != "":
		return low + " to " + high
	case low != "":
		return "at least " + low
	case high != "":
		return "at most " + high
	}
	return ""
}

// ParamTypeNamer is implemented by parameter types with their own syntax. ParamType returns the
// type name shown to users, such as "number or %".
type ParamTypeNamer interface{ ParamType() string }

func typeName(t reflect.Type) string {
	if named, ok := reflect.Zero(t).Interface().(ParamTypeNamer); ok {
		return named.ParamType()
	}
	switch {
	case isDuration(t):
		return "duration"
	case t.Kind() == reflect.Pointer:
		return typeName(t.Elem())
	case t.Kind() == reflect.Slice:
		return "list"
	case t.Kind() == reflect.Struct:
		return "object"
	case t.Kind() == reflect.Int:
		return "integer"
	}
	return t.Kind().String()
}
