// Package quantity parses Kubernetes quantities. Upstream computes every digit of a value such as
// 1e-999999999, which takes hours, so all other packages parse and decode quantities through this one.
package quantity

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/runtime"

	"reckon.dev/reckon/harness/util/tree"
)

// Expected describes the limits, for messages.
const Expected = "a quantity with an exponent between -999 and 999, and at most 1000 digits"

const maxDigits = 1000

var number = regexp.MustCompile(`^[+-]?([0-9]*)\.?([0-9]*)([eE][+-]?0*[1-9][0-9]{3,}$)?`)

// IsExtreme reports whether a decoded value would be beyond the limits as a quantity.
func IsExtreme(value any) bool {
	text, _ := value.(string)
	if n, ok := value.(json.Number); ok {
		text = n.String()
	}
	text = strings.TrimSpace(text)
	if text == "" || !strings.Contains("+-.0123456789eE", text[:1]) { // most strings, and faster than the expression
		return false
	}
	parts := number.FindStringSubmatch(text)
	return len(parts[1])+len(parts[2]) > maxDigits || parts[3] != ""
}

// An ExtremeError reports a quantity beyond the limits.
type ExtremeError struct {
	// Field is a path without list indexes. It is empty for a single value.
	Field string
	// Text is the start of the value.
	Text string
}

func (e *ExtremeError) Error() string {
	return strings.TrimPrefix(fmt.Sprintf("%s: the value is %s, expected %s", e.Field, e.Text, Expected), ": ")
}

func newExtremeError(path []string, value any) *ExtremeError {
	return &ExtremeError{Field: strings.Join(path, "."), Text: fmt.Sprintf("%.40s", value)}
}

// Parse returns the quantity in a string or a number.
func Parse(value any) (resource.Quantity, error) {
	text := fmt.Sprint(value)
	if IsExtreme(text) {
		return resource.Quantity{}, newExtremeError(nil, text)
	}
	return resource.ParseQuantity(text)
}

// FromUnstructured converts an object to its API type, unless Check fails.
func FromUnstructured(object map[string]any, into any) error {
	if err := Check(object, into); err != nil {
		return err
	}
	return runtime.DefaultUnstructuredConverter.FromUnstructured(object, into)
}

// Check returns an *ExtremeError if decoding value into the type of any of the examples would parse an extreme
// quantity. The type decides, because elsewhere 1e2345 may be a commit hash.
func Check(value any, examples ...any) error {
	for node := range tree.All(value) {
		if !IsExtreme(node) {
			continue
		}
		for _, example := range examples {
			if err := find(value, reflect.TypeOf(example), nil); err != nil {
				return err
			}
		}
		break
	}
	return nil
}

func find(value any, t reflect.Type, path []string) error {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t == reflect.TypeFor[resource.Quantity]() && IsExtreme(value) {
		return newExtremeError(path, value)
	}
	switch value := value.(type) {
	case []any:
		for i := 0; i < len(value) && t.Kind() == reflect.Slice; i++ {
			if err := find(value[i], t.Elem(), path); err != nil {
				return err
			}
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			for _, below := range typesAt(t, key) {
				if err := find(value[key], below, append(path, key)); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// typesAt returns the types into which a key of a map or a struct may be decoded. Like encoding/json, it
// ignores case.
func typesAt(t reflect.Type, key string) (out []reflect.Type) {
	switch t.Kind() {
	case reflect.Map:
		return []reflect.Type{t.Elem()}
	case reflect.Struct:
		for field := range t.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if name == "" && field.Anonymous {
				out = append(out, typesAt(field.Type, key)...)
			} else if strings.EqualFold(cmp.Or(name, field.Name), key) {
				out = append(out, field.Type)
			}
		}
	case reflect.Pointer:
		return typesAt(t.Elem(), key)
	}
	return out
}
