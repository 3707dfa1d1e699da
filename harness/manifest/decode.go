package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"unicode/utf8"

	"go.yaml.in/yaml/v2"

	"reckon.dev/reckon/harness/util/bounded"
)

// maxDocumentSize is the size limit of one YAML document, or of one item of a List. The parser
// needs up to 100 times a text's size, and an API server accepts no object above 3 MiB.
const maxDocumentSize = 4 * bounded.MiB

var errDocumentTooLarge = fmt.Errorf("the document is larger than the limit of %s", maxDocumentSize)

// decode reads a YAML text as k8s.io/apimachinery/pkg/util/yaml does, in half the time: it does
// not write JSON in between. If uniqueKeys is true, no mapping in the text has a key twice.
func decode(text []byte) (value any, uniqueKeys bool, err error) {
	if bounded.Size(len(text)) > maxDocumentSize {
		return nil, false, errDocumentTooLarge
	}
	uniqueKeys = yaml.UnmarshalStrict(text, &value) == nil
	if !uniqueKeys {
		value = nil
		if err := yaml.Unmarshal(text, &value); err != nil {
			return nil, false, err
		}
	}
	value, err = toJSONValue(value)
	return value, uniqueKeys, err
}

// toJSONValue converts a decoded YAML value to the types of unstructured objects, in which numbers
// are int64 or float64.
func toJSONValue(value any) (any, error) {
	var err error
	switch v := value.(type) {
	case map[any]any:
		return toJSONObject(v)
	case []any:
		for i := range v {
			if v[i], err = toJSONValue(v[i]); err != nil {
				return nil, err
			}
		}
	case string:
		if !utf8.ValidString(v) { // !!binary data may not be UTF-8
			return string([]rune(v)), nil
		}
	case int:
		return int64(v), nil
	case uint64:
		return float64(v), nil
	case float64:
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return nil, errors.New("a number is not finite")
		}
		if v == math.Trunc(v) && math.Abs(v) < 1e18 {
			return int64(v), nil
		}
	}
	return value, nil
}

// toJSONObject converts a mapping. Sorting every mapping would be slow, so it compares texts to choose among several
// errors, and among the values of keys that become equal, such as 1 and "1".
func toJSONObject(mapping map[any]any) (any, error) {
	out := make(map[string]any, len(mapping))
	var first error
	for key, below := range mapping {
		name, ok := keyText(key)
		value, err := toJSONValue(below)
		if !ok {
			err = fmt.Errorf("a mapping key is not a string: %v", key)
		}
		if err != nil && (first == nil || err.Error() < first.Error()) {
			first = err
		}
		if other, exists := out[name]; !exists || fmt.Sprintf("%#v", value) < fmt.Sprintf("%#v", other) {
			out[name] = value
		}
	}
	if first != nil {
		return nil, first
	}
	return out, nil
}

func keyText(key any) (string, bool) {
	switch key := key.(type) {
	case string:
		return key, true
	case int, int64, bool:
		return fmt.Sprint(key), true
	case float64:
		text := strconv.FormatFloat(key, 'g', -1, 32)
		return cmp.Or(map[string]string{"+Inf": ".inf", "-Inf": "-.inf", "NaN": ".nan"}[text], text), true
	}
	return "", false
}
