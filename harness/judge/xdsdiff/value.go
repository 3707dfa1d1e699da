package xdsdiff

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// fieldsOf returns the fields of a message or object, and nil for any other value.
func fieldsOf(v decodedValue) object {
	if m, ok := v.(*message); ok {
		return m.fields()
	}
	fields, _ := v.(object)
	return fields
}

// get returns a nested field, or nil.
func get(v decodedValue, path ...string) decodedValue {
	for _, name := range path {
		v = fieldsOf(v)[name]
	}
	return v
}

func itemsOf(v decodedValue) []decodedValue {
	items, _ := v.([]any)
	return items
}

// expand decodes the value of a field completely, and sorts the lists whose order does not matter.
func expand(parent, field string, v decodedValue) expandedValue {
	if fields := fieldsOf(v); fields != nil {
		out := make(object, len(fields))
		for name, child := range fields {
			out[name] = expand(field, name, child)
		}
		return out
	}
	items, ok := v.([]any)
	if !ok {
		return v
	}
	out := make([]any, len(items))
	for i, item := range items {
		out[i] = expand(parent, field, item)
	}
	if listRuleFor(parent, field).unordered {
		slices.SortFunc(out, func(a, b expandedValue) int { return strings.Compare(text(a), text(b)) })
	}
	return out
}

// toJSON encodes an expanded value. It returns nil for an unset value.
func toJSON(v expandedValue) json.RawMessage {
	if v == nil {
		return nil
	}
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(v); err != nil {
		panic(err) // decoded values have only types that JSON supports
	}
	return bytes.TrimSpace(out.Bytes())
}

// text returns a string as it is, an unset value as "", and any other expanded value as JSON.
func text(v expandedValue) string {
	switch v := v.(type) {
	case string:
		return v
	case json.Number:
		return string(v)
	}
	return string(toJSON(v))
}

// visit calls do for each field at any depth of v, and for each item of a field that is a list.
func visit(v decodedValue, do func(field string, value decodedValue)) {
	fields := fieldsOf(v)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		values, isList := fields[name].([]any)
		if !isList {
			values = []any{fields[name]}
		}
		for _, value := range values {
			do(name, value)
			visit(value, do)
		}
	}
}

// inline formats an expanded value for a sentence or a location, as in "prefix=/ headers=(name=x)".
func inline(v expandedValue) string {
	var parts []string
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			parts = append(parts, inline(item))
		}
		return strings.Join(parts, ", ")
	case object:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			value := inline(v[name])
			if name == typeKey {
				continue
			} else if fieldsOf(v[name]) != nil || strings.Contains(value, " ") {
				value = "(" + value + ")"
			}
			parts = append(parts, name+"="+value)
		}
		return strings.Join(parts, " ")
	}
	return text(v)
}

// difference returns the items of a that b does not have.
func difference(a, b []expandedValue) []expandedValue {
	counts := map[string]int{}
	for _, item := range b {
		counts[text(item)]++
	}
	var out []any
	for _, item := range a {
		key := text(item)
		counts[key]--
		if counts[key] < 0 {
			out = append(out, item)
		}
	}
	return out
}

// parseJSON returns an expanded value, or nil if data is not valid.
func parseJSON(data []byte) expandedValue {
	var v any
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	if decoder.Decode(&v) != nil {
		return nil
	}
	return v
}

// firstSet returns a, or b if a is unset.
func firstSet(a, b decodedValue) decodedValue {
	if a != nil {
		return a
	}
	return b
}
