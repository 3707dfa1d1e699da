package render

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"helm.sh/helm/v4/pkg/chart/common"

	"reckon.dev/reckon/harness/util/text"
)

// cloneValue returns a deep copy of a value.
func cloneValue(value any) any {
	switch v := value.(type) {
	case common.Values:
		return cloneValue(map[string]any(v))
	case map[string]any:
		out := make(map[string]any, len(v))
		for name, below := range v {
			out[name] = cloneValue(below)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, item := range v {
			out[i] = cloneValue(item)
		}
		return out
	}
	return value
}

// perturb returns a different value of the same type. It keeps the format of versions, durations
// and quantities.
func perturb(value any) any {
	switch v := value.(type) {
	case map[string]any:
		for name, below := range v {
			v[name] = perturb(below)
		}
		if len(v) == 0 {
			v["reckon"] = "x"
		}
	case []any:
		for i, item := range v {
			v[i] = perturb(item)
		}
		if len(v) == 0 {
			return []any{"x"}
		}
	case bool:
		return !v
	case float64:
		return v + 1
	case int64:
		return v + 1
	case string:
		if i := strings.LastIndexAny(v, "0123456789"); i >= 0 {
			return v[:i] + string('0'+(v[i]-'0'+1)%10) + v[i+1:]
		}
		return v + "x"
	case nil:
		return "x"
	}
	return value
}

// isFalsy reports whether a template's "if" treats a value as false, or the value is the text "0".
func isFalsy(value any) bool {
	truth, _ := template.IsTrue(value)
	return !truth || scalarText(value) == "0"
}

// equal reports whether a rendered field equals a value. A number equals its string form.
func equal(a, b any) bool {
	switch a := a.(type) {
	case map[string]any:
		b, ok := b.(map[string]any)
		return ok && maps.EqualFunc(a, b, equal)
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, equal)
	}
	switch b.(type) {
	case map[string]any, []any:
		return false
	}
	return scalarText(a) == scalarText(b)
}

// scalarText formats a scalar. Numbers get no exponent.
func scalarText(value any) string {
	if f, ok := value.(float64); ok {
		return text.Decimal(f)
	}
	return fmt.Sprint(value)
}

// commonSuffixLength returns how many trailing elements two paths share.
func commonSuffixLength(a, b []string) int {
	n := 0
	for n < min(len(a), len(b)) && a[len(a)-1-n] == b[len(b)-1-n] {
		n++
	}
	return n
}

func endsWithIndex(path []string) bool {
	if len(path) == 0 {
		return false
	}
	_, err := strconv.Atoi(path[len(path)-1])
	return err == nil
}

// jsonText encodes a value that was decoded from JSON or YAML.
func jsonText(value any) string {
	text, _ := json.Marshal(value)
	return string(text)
}

// These replacers encode and decode an element of a JSON pointer (RFC 6901).
var (
	pointerEscaper   = strings.NewReplacer("~", "~0", "/", "~1")
	pointerUnescaper = strings.NewReplacer("~1", "/", "~0", "~")
)
