package yamledit_test

import (
	"reflect"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/yamledit"
	"reckon.dev/reckon/harness/util/yamlpos"
)

const (
	set    = yamledit.Set
	remove = yamledit.Delete
	insert = yamledit.Insert
)

type fields = map[string]any

var changes = map[string]struct {
	text  string
	line  int
	op    yamledit.Op
	path  string
	value any
	want  string // empty if the change is refused
}{
	"scalar with a comment":  {"a: 1  # why\nb: 2\n", 1, set, "a", 5, "a: 5  # why\nb: 2\n"},
	"quotes stay":            {"a: 'it''s' # c\n", 1, set, "a", "x", "a: 'x' # c\n"},
	"text like a number":     {"a: x\n", 1, set, "a", "5", "a: \"5\"\n"},
	"anchor stays":           {"a: {c: &n 1}\nb: *n\n", 1, set, "a.c", 2, "a: {c: &n 2}\nb: *n\n"},
	"after non-ASCII text":   {"a: {ä: ö, b: 1}\n", 1, set, "a.b", 2, "a: {ä: ö, b: 2}\n"},
	"new field":              {"a:\n    b: 1\n# next\nc: 2\n", 1, set, "a.d.e", true, "a:\n    b: 1\n    d:\n      e: true\n# next\nc: 2\n"},
	"below null":             {"a:\nc: 2\n", 1, set, "a.b", 1, "a:\n  b: 1\nc: 2\n"},
	"below an empty map":     {"a: {}\n", 1, set, "a.b", 1, "a:\n  b: 1\n"},
	"null with comments":     {"a: # c\n  # d\n", 1, set, "a.b", 1, "a: # c\n  b: 1\n  # d\n"},
	"empty with comments":    {"a: {} # c\n  # d\n", 1, set, "a.b", 1, "a: # c\n  b: 1\n  # d\n"},
	"tilde with a comment":   {"a: ~ # c\n", 1, set, "a.b", 1, "a: # c\n  b: 1\n"},
	"comment outlives field": {"a: '#' # c\nb: 1\n", 1, remove, "a", nil, "# c\nb: 1\n"},
	"LF after CRLF":          {"a: 1\r\nb: 2\n", 1, set, "c", 3, "a: 1\r\nb: 2\nc: 3\n"},
	"CRLF after LF":          {"a: 1\nb: 2\r\n", 1, set, "c", 3, "a: 1\nb: 2\r\nc: 3\r\n"},
	"empty file":             {"# values", 1, set, "a.b", 1, "# values\na:\n  b: 1"},
	"empty root":             {"{}\n", 1, set, "a", nil, "a: null\n"},
	"replace a block":        {"a:\n- 1\n- 2\nb: 1\n", 1, set, "a", 3, "a: 3\nb: 1\n"},
	"new flow field":         {"a: {b: 1} # c\n", 1, set, "a.c", fields{"d": "x,y"}, "a: {b: 1, c: {d: 'x,y'}} # c\n"},
	"new JSON field":         {"{\n\t\"a\": 1\n}\n", 1, set, "b", fields{"c": "x"}, "{\n\t\"a\": 1,\n\t\"b\": {\"c\":\"x\"}\n}\n"},
	"CRLF and BOM":           {"\ufeffa: 1\r\nb: 2\r\n", 1, set, "c.d", 1, "\ufeffa: 1\r\nb: 2\r\nc:\r\n  d: 1\r\n"},
	"first line after BOM":   {"\ufeffa: 1\r\nb: 2\r\n", 1, remove, "a", nil, "\ufeffb: 2\r\n"},
	"second document":        {"a: [\n---\na: 1\n---\na: 1\n", 3, set, "a", 2, "a: [\n---\na: 2\n---\na: 1\n"},
	"embedded":               {"v: |\n  a:\n    b: 1\n    c: 2\nw: 1\n", 1, remove, "v.a.b", nil, "v: |\n  a:\n    c: 2\nw: 1\n"},
	"only embedded field":    {"v: |\n  a: 1\nw: 1\n", 1, remove, "v.a", nil, "v: |\nw: 1\n"},
	"delete a block":         {"a:\n  b:\n  - 1\n  # c\n  - 2\n\n  # d\n  d: 1\n", 1, remove, "a.b", nil, "a:\n\n  # d\n  d: 1\n"},
	"delete the only field":  {"a:\n  b: 1\nc: 1\n", 1, remove, "a.b", nil, "a: {}\nc: 1\n"},
	"delete the only item":   {"a:\n- b\nc: 1\n", 1, remove, "a[0]", nil, "a: []\nc: 1\n"},
	"delete an item":         {"- a: 1\n- b:\n    c: 1\n- d\n", 1, remove, "[1]", nil, "- a: 1\n- d\n"},
	"delete behind a dash":   {"- a: 1\n  b: 2\n", 1, remove, "[0].a", nil, "- b: 2\n"},
	"delete first in flow":   {"a: [{b: ']'}, 2]\n", 1, remove, "a[0]", nil, "a: [2]\n"},
	"delete last in flow":    {"a: [1, {b: {}}]\n", 1, remove, "a[1]", nil, "a: [1]\n"},
	"delete a pair in flow":  {"a: [b: 1, c: 2]\n", 1, remove, "a[1]", nil, "a: [b: 1]\n"},
	"delete a long flow":     {"a: [\n  1,\n]\nb: 1\n", 1, remove, "a", nil, "b: 1\n"},
	"delete last in JSON":    {"{\n \"a\": 1,\n \"b\": [1]\n}", 1, remove, "b", nil, "{\n \"a\": 1\n}"},
	"insert":                 {"a:\n  - x\n", 1, insert, "a[0]", fields{"b": 1, "c": 2}, "a:\n  - b: 1\n    c: 2\n  - x\n"},
	"append":                 {"a:\n- {b: 1}", 1, insert, "a[1]", fields{"b": 2}, "a:\n- {b: 1}\n- {b: 2}"},
	"insert in flow":         {"a: [1, 3]\n", 1, insert, "a[1]", 2, "a: [1, 2, 3]\n"},
	"delete a merged field":  {"x: &x {b: 1}\na: {<<: *x, b: 2}\n", 1, remove, "a.b", nil, ""},
	"missing field":          {"a: 1\n", 1, remove, "b", nil, ""},
	"missing item":           {"a: [1]\n", 1, set, "a[3]", 1, ""},
	"invalid text":           {"a: [\n", 1, set, "a", 1, ""},
}

func TestApply(t *testing.T) {
	t.Parallel()
	for name, c := range changes {
		got, err := yamledit.Apply([]byte(c.text), yamledit.Change{Line: c.line, Path: yamlpos.SplitPath(c.path), Op: c.op, Value: c.value})
		if string(got) != c.want {
			t.Errorf("%s: got %q (%v), want %q", name, got, err, c.want)
		}
	}
}

func TestFieldsAt(t *testing.T) {
	t.Parallel()
	got := yamledit.FieldsAt([]byte("a: 1\n---\nvalues: |\n  steps:\n  - weight: 5\nb: 2\n"), 5)
	want := []yamledit.Field{
		{Path: strings.Fields("values steps 0"), Value: fields{"weight": 5}},
		{Path: strings.Fields("values steps 0 weight"), Value: 5},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// FuzzApply checks that no text or path causes a panic.
func FuzzApply(f *testing.F) {
	for _, c := range changes {
		f.Add([]byte(c.text), c.line, uint8(c.op), c.path)
	}
	f.Fuzz(func(_ *testing.T, text []byte, line int, op uint8, path string) {
		yamledit.FieldsAt(text, line)
		_, _ = yamledit.Apply(text, yamledit.Change{Line: line, Path: yamlpos.SplitPath(path), Op: yamledit.Op(op % 3), Value: fields{"a": 1}})
	})
}
