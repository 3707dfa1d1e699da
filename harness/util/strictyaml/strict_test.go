package strictyaml_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/strictyaml"
)

// order has a field of every supported kind.
type order struct {
	Name   string             `json:"name"`
	Count  int                `json:"count"`
	Share  float64            `json:"share"`
	Ready  bool               `json:"ready"`
	Ramp   scenario.Duration  `json:"ramp"`
	Tags   []string           `json:"tags"`
	Inner  inner              `json:"inner"`
	Items  []inner            `json:"items"`
	Limits map[string]float64 `json:"limits"`
	Any    map[string]any     `json:"any"`
	Forms  []form             `json:"forms"`
	Ptr    *inner             `json:"ptr"`
	Hidden string             `json:"-"`
	embedded
}

type embedded struct {
	Extra int `json:"extra"`
}

type inner struct {
	Weight int    `json:"weight"`
	Label  string `json:"label"`
}

// form implements HasMappingForm and accepts only a mapping.
type form struct{ inner }

func (form) MappingForm() any { return inner{} }

func (f *form) UnmarshalJSON(text []byte) error {
	if len(text) > 0 && text[0] == '{' {
		return nil
	}
	return errors.New("bad form: expected a mapping")
}

const fields = "name, count, share, ready, ramp, tags, inner, items, limits, any, forms, ptr, extra"

func TestErrorsHaveLocation(t *testing.T) {
	t.Parallel()
	bomb := "any:\n  a: &a [" + strings.Repeat("1, ", 10) + "]\n"
	for _, name := range []string{"ab", "bc", "cd", "de"} {
		bomb += fmt.Sprintf("  %c: &%c [%s]\n", name[1], name[1], strings.Repeat("*"+name[:1]+", ", 10))
	}
	for name, c := range map[string]struct{ text, want string }{
		"unknown field":                   {"name: a\ncuont: 1\n", `f:2: cuont: unknown field, did you mean "count"?; expected one of ` + fields},
		"unknown field with nothing near": {"zzzzzzzzzz: 1\n", `f:1: zzzzzzzzzz: unknown field; expected one of ` + fields},
		"unknown nested field": {"inner:\n  weight: 1\n  lable: x\n",
			`f:3: inner.lable: unknown field, did you mean "label"?; expected one of weight, label`},
		"unknown field in a list": {"items:\n- weight: 1\n- {wieght: 2}\n",
			`f:3: items[1].wieght: unknown field, did you mean "weight"?; expected one of weight, label`},
		"unknown field of a short form": {"forms: [{weihgt: 1}]\n",
			`f:1: forms[0].weihgt: unknown field, did you mean "weight"?; expected one of weight, label`},
		"field that no file may set":     {"Hidden: x\n", `f:1: Hidden: unknown field; expected one of ` + fields},
		"field in another case":          {"Name: x\n", `f:1: Name: unknown field, did you mean "name"?; expected one of ` + fields},
		"name that would break the line": {"\"a\\nb\": 1\n", `f:1: "a\nb": unknown field, did you mean "any"?; expected one of ` + fields},
		"field given twice":              {"name: a\ncount: 1\nname: b\n", `f:3: name: duplicate field, first set on line 1`},
		"nested field given twice":       {"inner: {weight: 1, weight: 2}\n", `f:1: inner.weight: duplicate field, first set on line 1`},
		"key of a map given twice":       {"any:\n  a: 1\n  a: 1\n", `f:3: any.a: duplicate field, first set on line 2`},
		"text for a number":              {"count: many\n", `f:1: count: expected a whole number, got "many"`},
		"quoted number for a number":     {"count: \"5\"\n", `f:1: count: expected a whole number, got "5"`},
		"fraction for a whole number":    {"count: 1.5\n", `f:1: count: expected a whole number, got 1.5`},
		"number that is too large":       {"count: 99999999999999999999\n", `f:1: count: expected a whole number, got "99999999999999999999"`},
		"number for text":                {"name: 5\n", `f:1: name: expected text, got 5`},
		"text for a truth value":         {"ready: yes\n", `f:1: ready: expected true or false, got "yes"`},
		"text for a number in a map":     {"limits: {a: high}\n", `f:1: limits.a: expected a number, got "high"`},
		"number for text in a list":      {"tags: [a, 5]\n", `f:1: tags[1]: expected text, got 5`},
		"mapping for a list":             {"tags: {a: b}\n", `f:1: tags: expected a list, got a mapping`},
		"text for a list":                {"items: x\n", `f:1: items: expected a list, got "x"`},
		"list for a mapping":             {"inner: [1]\n", `f:1: inner: expected a mapping with fields weight, label, got a list`},
		"list for a map":                 {"limits: [1]\n", `f:1: limits: expected a mapping, got a list`},
		"mapping for a number":           {"count:\n  a: 1\n", `f:2: count: expected a whole number, got a mapping`},
		"long text for a number":         {"count: " + strings.Repeat("x", 200) + "\n", `f:1: count: expected a whole number, got a long value`},
		"text through a pointer":         {"ptr: {weight: x}\n", `f:1: ptr.weight: expected a whole number, got "x"`},
		"short form that is none":        {"forms: [5]\n", `f:1: forms[0]: bad form: expected a mapping`},
		"duration without a unit":        {"ramp: 1\n", `f:1: ramp: a duration must be a string with a unit, such as "1s" or "500ms", got 1`},
		"duration with a bad unit":       {"ramp: 1x\n", `f:1: ramp: invalid duration "1x", expected a number with a unit, such as "1s" or "500ms"`},
		"duration below zero":            {"ramp: -1s\n", `f:1: ramp: the duration "-1s" is negative`},
		"duration over two lines": {"ramp: |\n  1s\n  2s\n",
			`f:1: ramp: invalid duration "1s\n2s\n", expected a number with a unit, such as "1s" or "500ms"`},
		"null":                         {"name: a\ncount: null\n", `f:2: count: the value is missing: set one, or remove the field`},
		"no value":                     {"name:\ncount: 1\n", `f:1: name: the value is missing: set one, or remove the field`},
		"null in a list":               {"items: [~]\n", `f:1: items[0]: the value is missing: set one, or remove the field`},
		"null in a free map":           {"any: {a: {b: null}}\n", `f:1: any.a.b: the value is missing: set one, or remove the field`},
		"not a number":                 {"share: .nan\n", `f:1: share: .nan is not a finite number`},
		"infinity":                     {"limits:\n  a: -.inf\n", `f:2: limits.a: -.inf is not a finite number`},
		"alias of nothing":             {"name: a\nptr: *i\n", `f:2: alias *i is undefined: define the anchor &i earlier in the file`},
		"alias of what it is in":       {"any: &i {a: *i}\n", `f:1: alias *i is undefined: define the anchor &i earlier in the file`},
		"aliases of aliases":           {bomb, `f:6: the document is too large, expected at most 65536 values with any aliases expanded`},
		"merge of a text":              {"inner:\n  <<: a\n", `f:2: the merge key << needs a mapping or a list of mappings`},
		"merged field of another type": {"inner: &i\n  label: 5\nptr: {<<: *i}\n", `f:2: inner.label: expected text, got 5`},
		"tag":                          {"count: !!int \"5\"\n", `f:1: count: YAML tags are not supported`},
		"bad syntax":                   {"name: a\ntags: [\n", `f:2: invalid YAML: sequence end token ']' not found`},
		"tab": {"inner:\n\tweight: 1\n",
			"f:2: invalid YAML: found character '\t' that cannot start any token; the line is indented by a tab, expected spaces"},
		"indentation":          {"tags:\n  - b\n count: 1\n", `f:3: invalid YAML: value is not allowed in this context`},
		"list for a key":       {"? [a, b]\n: 1\n", `f:2: invalid YAML: found an invalid key for this map`},
		"null for a key":       {"inner:\n  ~: 1\n", `f:2: inner: ~ is not a valid field name`},
		"empty file":           {"", `f: the document is empty, expected YAML or JSON`},
		"only a comment":       {"# nothing\n", `f: the document is empty, expected YAML or JSON`},
		"JavaScript's comment": {"// nothing\nname: a\n", `f:1: invalid YAML: unexpected key name; a comment begins with #`},
		"a no-break space": {"name:\u00a0a\nready: true\n",
			`f:1: invalid YAML: unexpected key name; the line has a no-break space, expected a plain one`},
		"two documents":   {"name: a\n---\nname: b\n", `f: expected one YAML document, found 2`},
		"a word":          {"hello\n", `f:1: expected a mapping with fields ` + fields + `, got "hello"`},
		"a null document": {"null\n", `f:1: expected a mapping with fields ` + fields + `, got null`},
		"a list":          {"[]\n", `f:1: expected a mapping with fields ` + fields + `, got a list`},
		"nested too deep": {"any: {a: " + strings.Repeat("[", 70) + strings.Repeat("]", 70) + "}\n",
			`f:1: any.a` + strings.Repeat("[0]", 63) + `: nested deeper than 64 levels`},
		"too large": {strings.Repeat("#", 70000), `f: the document is too long, expected at most 65536 bytes`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			err := decode(c.text, &order{})
			if err == nil {
				t.Fatalf("accepted %q", c.text)
			}
			if err.Error() != c.want {
				t.Errorf("error\n got %s\nwant %s", err, c.want)
			}
			if _, ok := errors.AsType[*strictyaml.Error](err); !ok {
				t.Errorf("error is %T", err)
			}
		})
	}
}

func decode(text string, v any) error {
	doc, err := strictyaml.Parse("f", []byte(text))
	if err != nil {
		return err
	}
	return doc.Decode(v)
}

func TestGoodDocumentsAreDecoded(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		text string
		want order
	}{
		"every kind of field": {
			"name: a\ncount: 0x10\nshare: 1\nready: true\nramp: 1m0.5s\ntags: [x, \"5\"]\ninner: {weight: 1}\nlimits: {a: 1.5}\nextra: 3\nptr:\n  label: p\n",
			order{Name: "a", Count: 16, Share: 1, Ready: true, Ramp: scenario.Duration(time.Minute + time.Second/2),
				Tags:  []string{"x", "5"},
				Inner: inner{Weight: 1}, Limits: map[string]float64{"a": 1.5}, embedded: embedded{3}, Ptr: &inner{Label: "p"}},
		},
		"quoted keys":       {"\"name\": a\n", order{Name: "a"}},
		"one entry":         {"name: a", order{Name: "a"}},
		"text over lines":   {"name: |\n  a\n  b\n", order{Name: "a\nb\n"}},
		"empty mapping":     {"{}", order{}},
		"free values":       {"any: {a: [1, {b: c}], 5: x}\n", order{Any: map[string]any{"a": []any{1.0, map[string]any{"b": "c"}}, "5": "x"}}},
		"document with ---": {"---\nname: a\n", order{Name: "a"}},
		"an anchor":         {"inner: &i {weight: 1, label: x}\nptr: *i\n", order{Inner: inner{1, "x"}, Ptr: &inner{1, "x"}}},
		"merged fields": {
			"any: {a: &a {weight: 1}, b: &b {weight: 2, label: b}}\ninner:\n  <<: *b\n  weight: 3\nptr: {<<: [*a, *b]}\n",
			order{Any: map[string]any{"a": map[string]any{"weight": 1.0}, "b": map[string]any{"weight": 2.0, "label": "b"}},
				Inner: inner{3, "b"}, Ptr: &inner{1, "b"}},
		},
		"empty lists": {"tags: []\nitems: []\n", order{Tags: []string{}, Items: []inner{}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got order
			if err := decode(c.text, &got); err != nil {
				t.Fatal(err)
			}
			if !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestFieldsThatAreNotNamedKeepTheirValue(t *testing.T) {
	t.Parallel()
	got := order{Name: "default", Inner: inner{Weight: 7, Label: "kept"}}
	if err := decode("inner: {weight: 1}\n", &got); err != nil {
		t.Fatal(err)
	}
	if want := (inner{Weight: 1, Label: "kept"}); got.Name != "default" || got.Inner != want {
		t.Errorf("got %+v", got)
	}
}

func TestNodeLocations(t *testing.T) {
	t.Parallel()
	doc, err := strictyaml.Parse("f", []byte("a:\n  b:\n  - c: 1\n    d: x\n  - short\n"))
	if err != nil {
		t.Fatal(err)
	}
	root := doc.Root()
	for name, c := range map[string]struct {
		at   strictyaml.Node
		want string
	}{
		"a key":                        {root.Find("a", "b"), "f:3: a.b: !"},
		"an element":                   {root.Find("a", "b").Index(0), "f:3: a.b[0]: !"},
		"a field of an element":        {root.Find("a", "b").Index(0).Find("d"), "f:4: a.b[0].d: !"},
		"a path":                       {root.FieldAt("a.b[0].d"), "f:4: a.b[0].d: !"},
		"a path below a node":          {root.Find("a").FieldAt("b[1]"), "f:5: a.b[1]: !"},
		"a path deeper than the file":  {root.FieldAt("a.b[1].pause.duration"), "f:5: a.b[1].pause.duration: !"},
		"a path beside the file":       {root.FieldAt("x.y"), "f:1: x.y: !"},
		"a path of a value on its own": {root.Find("a", "b").WrapInKey("steps").FieldAt("steps[0].d"), "f:4: a.b[0].d: !"},
		"a value on its own":           {root.Find("a", "b").WrapInKey("steps").FieldAt("steps"), "f:3: a.b: !"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if c.at.IsZero() {
				t.Fatal("no such node")
			}
			if got := c.at.Errorf("!").Error(); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
	for name, n := range map[string]strictyaml.Node{
		"unknown key": root.Find("b"), "key of a text": root.Find("a", "b", "c"),
		"element beyond the end": root.Find("a", "b").Index(2), "element of a mapping": root.Index(0),
	} {
		if !n.IsZero() || n.Line() != 0 {
			t.Errorf("%s: found something", name)
		}
		if err := n.Decode(&order{}); err != nil {
			t.Errorf("%s: a part that is not there decodes to nothing, got %v", name, err)
		}
	}
}

func TestWrapInKey(t *testing.T) {
	t.Parallel()
	doc, err := strictyaml.Parse("f", []byte("matrix:\n  count:\n  - 5\n  - x\n"))
	if err != nil {
		t.Fatal(err)
	}
	list := doc.Root().Find("matrix", "count")
	var got order
	if err := list.Index(0).WrapInKey("count").Decode(&got); err != nil || got.Count != 5 {
		t.Errorf("count %d, error %v", got.Count, err)
	}
	err = list.Index(1).WrapInKey("count").Decode(&got)
	if want := `f:4: matrix.count[1]: expected a whole number, got "x"`; fmt.Sprint(err) != want {
		t.Errorf("error %v, want %s", err, want)
	}
	if n := (strictyaml.Node{}).WrapInKey("count"); !n.IsZero() {
		t.Error("a part that is not there stays so")
	}
}

// ParseValue accepts values as users type or paste them.
func TestParseValueAsGiven(t *testing.T) {
	t.Parallel()
	list := []inner{{Weight: 5}, {Weight: 10}}
	for name, c := range map[string]struct {
		key, value string
		want       order
	}{
		"a number sign":                     {"name", "my #1", order{Name: "my #1"}},
		"a pattern":                         {"name", "*.yaml", order{Name: "*.yaml"}},
		"a number sign and quotes":          {"name", `it's "#1" #2`, order{Name: `it's "#1" #2`}},
		"a number sign in a quoted text":    {"name", `"my #1"`, order{Name: "my #1"}},
		"a comment after a list":            {"tags", "[a, b] # both", order{Tags: []string{"a", "b"}}},
		"a list":                            {"items", "- weight: 5\n- weight: 10\n", order{Items: list}},
		"a list of one":                     {"items", "- weight: 5", order{Items: list[:1]}},
		"a list below its key":              {"items", "\n- weight: 5\n- weight: 10", order{Items: list}},
		"a list with its indentation":       {"items", "    - weight: 5\n    - weight: 10", order{Items: list}},
		"a list that lost that of its head": {"items", "- weight: 5\n    - weight: 10", order{Items: list}},
		"a list over several lines":         {"items", "[{weight: 5},\n{weight: 10}]", order{Items: list}},
		"a list with Windows' line ends":    {"items", "- weight: 5\r\n- weight: 10\r\n", order{Items: list}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got order
			doc, err := strictyaml.ParseValue("--set", c.key, c.value)
			if err == nil {
				err = doc.Decode(&got)
			}
			if err != nil || !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %+v, error %v", got, err)
			}
		})
	}
}

// Parse accepts the encodings that editors and shells write.
func TestEncodings(t *testing.T) {
	t.Parallel()
	encoded := func(order binary.AppendByteOrder, text string) []byte {
		var out []byte
		for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
			out = order.AppendUint16(out, unit)
		}
		return out
	}
	for name, c := range map[string]struct {
		text []byte
		err  string
	}{
		"UTF-8 with a byte order mark": {text: []byte("\ufeffname: ä 🚀\n")},
		"UTF-16, the low byte first":   {text: encoded(binary.LittleEndian, "name: ä 🚀\r\n")},
		"UTF-16, the high byte first":  {text: encoded(binary.BigEndian, "name: ä 🚀\n")},
		"JSON":                         {text: []byte(`{"name": "\u00e4 \ud83d\ude80"}`)},
		"no text at all":               {text: []byte("\x7fELF\x02\x01\x00\x00"), err: "f: the file is not UTF-8 text: expected YAML or JSON"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got order
			doc, err := strictyaml.Parse("f", c.text)
			if c.err != "" {
				if fmt.Sprint(err) != c.err {
					t.Errorf("error %v", err)
				}
				return
			}
			if err == nil {
				err = doc.Decode(&got)
			}
			if err != nil || got.Name != "ä 🚀" {
				t.Errorf("name %q, error %v", got.Name, err)
			}
		})
	}
}

// Input that would cost the parser gigabytes is rejected before parsing. The test is not parallel,
// because the count of allocated bytes is that of the whole process.
func TestDeepNestingIsRejectedCheaply(t *testing.T) {
	const tooDeep = "f: nested deeper than 64 levels" // an error of the parser would have a line
	for _, c := range []struct {
		part, want string
		maxMiB     uint64
	}{
		{"[", tooDeep, 1},
		{"{a: ", tooDeep, 1},
		{"- ", tooDeep, 1},
		{"? ", tooDeep, 1},
		{"[{", tooDeep, 1},
		{"!!a ", "f:1: YAML tags are not supported", 64}, // tags do not nest, so the parser sees them
	} {
		text := []byte(strings.Repeat(c.part, 60000/len(c.part)))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := strictyaml.Parse("f", text)
		runtime.ReadMemStats(&after)
		if fmt.Sprint(err) != c.want {
			t.Errorf("%q, repeated: got %.200v, want %s", c.part, err, c.want)
		}
		if took := (after.TotalAlloc - before.TotalAlloc) >> 20; took >= c.maxMiB {
			t.Errorf("%q, repeated: allocated %d MiB, want less than %d", c.part, took, c.maxMiB)
		}
	}
}

func TestParseValue(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ value, want string }{
		"a number":             {"5", ""},
		"wrong type":           {"x", `--set: count: expected a whole number, got "x"`},
		"no value":             {"", `--set: count: the value is missing: set one, or remove the field`},
		"a second field":       {"5\nname: x", `--set: "5\nname: x" is not a valid YAML value`},
		"a second document":    {"5\n---\n6", `--set: expected one YAML document, found 2`},
		"bad syntax":           {"[", `--set: invalid YAML: sequence end token ']' not found`},
		"a value with a colon": {"a: b", `--set: invalid YAML: mapping value is not allowed in this context`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got order
			doc, err := strictyaml.ParseValue("--set", "count", c.value)
			if err == nil {
				err = doc.Decode(&got)
			}
			if c.want == "" && (err != nil || got.Count != 5) {
				t.Errorf("count %d, error %v", got.Count, err)
			}
			if c.want != "" && fmt.Sprint(err) != c.want {
				t.Errorf("error %v, want %s", err, c.want)
			}
		})
	}
}
