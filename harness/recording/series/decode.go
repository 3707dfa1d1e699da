package series

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"strings"

	"reckon.dev/reckon/harness/recording/jsonscan"
)

// decoder is a faster equivalent of json.Unmarshal for ObjectView; json.Unmarshal would dominate
// evaluation time. It skips the members that ObjectView has no field for and interns plain strings.
// The input must be valid JSON, which recording.Reader guarantees.
type decoder struct {
	scanner  jsonscan.Scanner
	name     []byte
	interned map[string]string
}

// Limits on the number and the length of interned strings.
const (
	maxInterned       = 1000
	maxInternedLength = 100
)

func (d *decoder) decode(text []byte, into *ObjectView) error {
	d.scanner = *jsonscan.New(text)
	if err := d.value(reflect.ValueOf(into).Elem()); err == nil && d.scanner.Err() == nil {
		return nil
	}
	*into = ObjectView{}
	return json.Unmarshal(text, into)
}

// viewFields maps each struct type within ObjectView to the indexes of its fields, by lowercase
// JSON name.
var viewFields = fieldsOf(reflect.TypeFor[ObjectView](), map[reflect.Type]map[string]int{})

func fieldsOf(t reflect.Type, known map[reflect.Type]map[string]int) map[reflect.Type]map[string]int {
	switch t.Kind() {
	case reflect.Slice:
		return fieldsOf(t.Elem(), known)
	case reflect.Struct:
		names := map[string]int{}
		for i := range t.NumField() {
			f := t.Field(i)
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			if name == "" {
				name = f.Name
			}
			names[strings.ToLower(name)] = i
			fieldsOf(f.Type, known)
		}
		known[t] = names
	}
	return known
}

// value decodes the next value, using encoding/json for rare types. After an error the caller must
// decode the whole text with encoding/json.
func (d *decoder) value(v reflect.Value) error {
	first := d.scanner.Peek()
	switch kind := v.Kind(); {
	case first == '{' && kind == reflect.Struct:
		return d.object(v)
	case first == '{' && kind == reflect.Map && v.IsNil():
		return d.labels(v)
	case first == '[' && kind == reflect.Slice && viewFields[v.Type().Elem()] != nil && v.IsNil():
		return d.array(v)
	}
	text := d.scanner.Value()
	switch {
	case first == '"' && v.Kind() == reflect.String && text != nil && isPlainASCII(text):
		v.SetString(d.str(text))
	case v.Kind() == reflect.Int && isSmallUint(text):
		n := 0
		for _, c := range text {
			n = 10*n + int(c-'0')
		}
		v.SetInt(int64(n))
	default:
		return json.Unmarshal(text, v.Addr().Interface())
	}
	return nil
}

// labels decodes a JSON object of strings into v. All maps within ObjectView are of type
// map[string]string.
func (d *decoder) labels(v reflect.Value) error {
	labels := map[string]string{}
	v.Set(reflect.ValueOf(labels))
	for key := range d.scanner.Items {
		value := d.scanner.Value()
		if !isPlainASCII(key) || !isPlainASCII(value) || !bytes.HasPrefix(value, []byte(`"`)) {
			return errUnusual
		}
		labels[d.str(key)] = d.str(value)
	}
	return nil
}

func (d *decoder) object(v reflect.Value) error {
	fields := viewFields[v.Type()]
	for key := range d.scanner.Items {
		if !isPlainASCII(key) {
			return errUnusual
		}
		d.name = append(d.name[:0], key[1:len(key)-1]...)
		for i, c := range d.name { // encoding/json matches keys case-insensitively
			if 'A' <= c && c <= 'Z' {
				d.name[i] += 'a' - 'A'
			}
		}
		if i, ok := fields[string(d.name)]; ok {
			if err := d.value(v.Field(i)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *decoder) array(v reflect.Value) error {
	v.Set(reflect.MakeSlice(v.Type(), 0, 1))
	for range d.scanner.Items {
		n := v.Len()
		v.Grow(1)
		v.SetLen(n + 1)
		if err := d.value(v.Index(n)); err != nil {
			return err
		}
	}
	return nil
}

// errUnusual reports JSON that the fast decoder does not handle, so that decode falls back to
// encoding/json.
var errUnusual = errors.New("unusual JSON")

// str unquotes and interns a plain string.
func (d *decoder) str(quoted []byte) string {
	text := quoted[1 : len(quoted)-1]
	if len(text) > maxInternedLength {
		return string(text)
	}
	if s, ok := d.interned[string(text)]; ok {
		return s
	}
	if d.interned == nil || len(d.interned) == maxInterned {
		d.interned = map[string]string{}
	}
	s := string(text)
	d.interned[s] = s
	return s
}

// isSmallUint reports whether text consists of one to nine decimal digits.
func isSmallUint(text []byte) bool {
	for _, c := range text {
		if c < '0' || c > '9' {
			return false
		}
	}
	return 0 < len(text) && len(text) < 10
}

// isPlainASCII reports whether a JSON string is ASCII without escapes.
func isPlainASCII(quoted []byte) bool {
	for _, c := range quoted {
		if c == '\\' || c >= 0x80 {
			return false
		}
	}
	return true
}
