package scenario

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
)

// Param describes one parameter of a scenario.
type Param struct {
	Name    string
	Type    string
	Default string
	// Bounds describes Min, Max and Enum for people, as in "0 to 200".
	Bounds string
	Doc    string
	// Min and Max are inclusive, and nil if there is no such bound. Durations are in nanoseconds.
	Min, Max *int64
	// Enum lists the valid values. It is nil if the parameter is not an enumeration.
	Enum []string
	// Moves is set if the parameter is a script. Doc then ends with an example of each move, and
	// ShortDoc is Doc without them.
	Moves    []MoveHelp
	ShortDoc string
}

// MoveHelp describes one move of a script.
type MoveHelp struct {
	Group   string `json:"group"`
	Example string `json:"example"`
	Doc     string `json:"meaning"`
}

// A script is the type of a parameter that lists moves.
type script interface {
	ValueHelp() string
	MoveHelp() []MoveHelp
}

func (p Param) isBounded() bool { return p.Min != nil || p.Max != nil || p.Enum != nil }

// DescribeParams lists the parameters of a defaults struct in field order. It omits fields tagged
// "derived", which Definition.LoadParamFiles fills in and users cannot set.
func DescribeParams(defaults any) []Param {
	var out []Param
	value := reflect.Indirect(reflect.ValueOf(defaults))
	for _, f := range typeOf(value).fields {
		if f.derived {
			continue
		}
		p, of := f.Param, value.FieldByIndex(f.Index).Interface()
		def, err := json.Marshal(of)
		if err != nil {
			def = []byte("?")
		}
		if s, ok := of.(script); ok {
			p.ShortDoc, p.Moves = p.Doc, s.MoveHelp()
			p.Doc += ": " + s.ValueHelp()
		}
		p.Default = string(def)
		out = append(out, p)
	}
	return out
}

// DeclaredParams is a faster form of DescribeParams that omits what depends on values, such as the
// defaults. The caller must not modify the result.
func DeclaredParams(params any) []Param {
	return typeOf(reflect.Indirect(reflect.ValueOf(params))).declared
}

// ParamNames lists the parameter names of a defaults struct.
func ParamNames(defaults any) []string {
	return lists.Map(DescribeParams(defaults), func(p Param) string { return p.Name })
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

// ManifestReader is implemented by parameters that can take their values from a user's manifest.
type ManifestReader interface{ IsFromManifest(param string) bool }

// A MoveList is a script parameter. Reports show its moves instead of its JSON form.
type MoveList interface{ Phrases() []string }

// ChosenParams is like ChangedParams, but for reports: it shows a script as moves, and omits the values
// that only repeat the user's manifest.
func ChosenParams(defaults, params any) []string {
	reader, ok := params.(ManifestReader)
	value := reflect.Indirect(reflect.ValueOf(params))
	var out []string
	for _, set := range ChangedParams(defaults, params) {
		name, _, _ := strings.Cut(set, "=")
		if script, isScript := value.FieldByIndex(typeOf(value).byName[name].Index).Interface().(MoveList); isScript {
			set = name + "=[" + strings.Join(script.Phrases(), ", ") + "]"
		}
		if !ok || !reader.IsFromManifest(name) {
			out = append(out, set)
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
	f := typeOf(old).byName[name]
	if f == nil {
		return nil, NewFieldError(name, "unknown parameter")
	}
	of := reflect.New(f.StructField.Type)
	if err := json.Unmarshal(value, of.Interface()); err != nil {
		return nil, NewFieldError(name, "%v", err)
	}
	out := CopyParams(params)
	reflect.ValueOf(out).Elem().FieldByIndex(f.Index).Set(of.Elem())
	return out, nil
}

// CopyParams returns a pointer to a shallow copy of params.
func CopyParams(params any) any {
	old := reflect.Indirect(reflect.ValueOf(params))
	out := reflect.New(old.Type())
	out.Elem().Set(old)
	return out.Interface()
}

// ParamValue returns the value of a parameter, which must exist.
func ParamValue(params any, name string) any {
	value := reflect.Indirect(reflect.ValueOf(params))
	return value.FieldByIndex(typeOf(value).byName[name].Index).Interface()
}

// AssignParam sets a parameter to a value of exactly its type, and reports whether it did. It
// copies a list, but not what the elements point to.
func AssignParam(params any, name string, value any) bool {
	to, from := reflect.ValueOf(params).Elem(), reflect.ValueOf(value)
	f := typeOf(to).byName[name]
	if f == nil || f.StructField.Type != reflect.TypeOf(value) {
		return false
	}
	if from.Kind() == reflect.Slice && from.Len() > 0 {
		from = reflect.AppendSlice(reflect.Zero(from.Type()), from)
	}
	to.FieldByIndex(f.Index).Set(from)
	return true
}

// CheckBounds validates every field of params against its min, max and enum tags.
func CheckBounds(params any) error { return checkFields(params, true) }

// CheckRecordedBounds is like CheckBounds but skips durations and rates, which may be out of bounds
// in existing recordings. If a recorded duration is too short to prove anything, the claims report
// that.
func CheckRecordedBounds(params any) error { return checkFields(params, false) }

// DurationChecker is implemented by parameter types that contain durations, such as scripts.
// CheckDurations returns a FieldError for the first one that is out of bounds.
type DurationChecker interface{ CheckDurations() error }

func checkFields(params any, all bool) error {
	value := reflect.Indirect(reflect.ValueOf(params))
	for _, f := range typeOf(value).fields {
		if all && f.containsDurations {
			if err := value.FieldByIndex(f.Index).Interface().(DurationChecker).CheckDurations(); err != nil {
				return err
			}
		}
		if t := f.StructField.Type; !f.isBounded() || !all && (isDuration(t) || t.Kind() == reflect.Float64) {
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
	// Details holds further lines, such as a list of causes and a remedy.
	Details []string
}

func (e *FieldError) Error() string { return e.Field + ": " + e.Msg + e.DetailText() }

// DetailText returns each of the Details on an indented line, after a line break.
func (e *FieldError) DetailText() (out string) {
	for _, line := range e.Details {
		out += "\n  " + strings.Join(strings.Fields(line), " ")
	}
	return out
}

// NewFieldError returns a FieldError for field with a formatted message.
func NewFieldError(field, format string, args ...any) error {
	return &FieldError{Field: field, Msg: fmt.Sprintf(format, args...)}
}

func checkField(f *paramField, v reflect.Value) error {
	if v.IsZero() && (v.Kind() == reflect.Pointer || f.Enum != nil && strings.HasSuffix(f.Tag.Get("json"), ",omitempty")) {
		return nil // an optional parameter that is not set
	}
	v = reflect.Indirect(v)
	name := f.Param.Name
	small, large := "small", "large"
	if isDuration(v.Type()) {
		small, large = "short", "long"
	}
	var n float64
	if v.CanInt() {
		n = float64(v.Int())
	} else if v.CanFloat() {
		n = v.Float()
	}
	switch number := v.CanInt() || v.CanFloat(); {
	case number && f.Min != nil && n < float64(*f.Min):
		return NewFieldError(name, "%v is too %s, expected %s", v, small, f.Bounds)
	case number && f.Max != nil && n > float64(*f.Max):
		return NewFieldError(name, "%v is too %s, expected %s", v, large, f.Bounds)
	case f.Enum != nil && !slices.Contains(f.Enum, v.String()):
		return NewFieldError(name, "unknown value %q, expected %s%s", v.String(), f.Bounds, suggest.DidYouMean(v.String(), f.Enum))
	}
	return nil
}

// paramType holds the parsed field tags of a parameter struct.
type paramType struct {
	fields   []*paramField
	byName   map[string]*paramField
	declared []Param
}

type paramField struct {
	reflect.StructField
	Param
	derived bool
	// containsDurations is set if the type implements DurationChecker.
	containsDurations bool
}

// paramTypes caches a *paramType for each reflect.Type.
var paramTypes sync.Map

func typeOf(params reflect.Value) *paramType {
	if known, ok := paramTypes.Load(params.Type()); ok {
		return known.(*paramType)
	}
	out := &paramType{byName: map[string]*paramField{}}
	for _, f := range fields(params.Type()) {
		one := &paramField{StructField: f, derived: f.Tag.Get("derived") != "",
			Param: Param{Name: fieldName(f), Type: typeName(f.Type), Bounds: bounds(f), Doc: f.Tag.Get("doc")}}
		one.containsDurations = f.Type.Implements(reflect.TypeFor[DurationChecker]())
		if n, ok := limit(f, "min"); ok {
			one.Min = &n
		}
		if n, ok := limit(f, "max"); ok {
			one.Max = &n
		}
		if enum := f.Tag.Get("enum"); enum != "" {
			one.Enum = strings.Split(enum, ",")
		}
		out.fields, out.byName[fieldName(f)] = append(out.fields, one), cmp.Or(out.byName[fieldName(f)], one)
		if !one.derived {
			out.declared = append(out.declared, one.Param)
		}
	}
	paramTypes.Store(params.Type(), out)
	return out
}

func fields(t reflect.Type) []reflect.StructField {
	return lists.Filter(reflect.VisibleFields(t), func(f reflect.StructField) bool { return !f.Anonymous && f.IsExported() })
}

func fieldName(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return name
}

func isDuration(t reflect.Type) bool {
	return t == reflect.TypeFor[Duration]() || t == reflect.TypeFor[*Duration]()
}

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
