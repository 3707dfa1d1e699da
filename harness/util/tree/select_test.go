package tree

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestSelect(t *testing.T) {
	t.Parallel()
	root := map[string]any{"list": []any{map[string]any{"k": "x"}, nil, "y"}, "map": map[string]any{"b": "z", "a": 1, "c": nil}}
	paths := func(nodes []Node) (out []string) {
		for _, n := range nodes {
			out = append(out, strings.Join(n.Path, "."))
		}
		return out
	}
	for _, c := range []struct{ pattern, anywhere, inLists string }{
		{"list.*", "list.0 list.2", "list.0 list.2"},
		{"list.*.k", "list.0.k", "list.0.k"},
		{"map.*", "map.a map.b", ""},
		{"list.0", "", ""},
		{"map.b.below", "", ""},
	} {
		if got := paths(Select(root, c.pattern)); !slices.Equal(got, strings.Fields(c.anywhere)) {
			t.Errorf("Select(%s) = %q, want %q", c.pattern, got, c.anywhere)
		}
		if got := paths(SelectInLists(root, c.pattern)); !slices.Equal(got, strings.Fields(c.inLists)) {
			t.Errorf("SelectInLists(%s) = %q, want %q", c.pattern, got, c.inLists)
		}
	}
}

func TestAccessorsTreatAWrongTypeAsAbsent(t *testing.T) {
	t.Parallel()
	item := map[string]any{"k": "x"}
	root := map[string]any{"list": []any{item, nil, "y"}}
	for name, c := range map[string]struct{ got, want any }{
		"Get follows an index":   {Get(root, "list", "0", "k"), "x"},
		"a negative index":       {Get(root, "list", "-1"), nil},
		"Field follows no index": {Field(root, "list", "0"), nil},
		"StringAt":               {StringAt(root, "list"), ""},
		"MapAt":                  {MapAt(root, "list"), map[string]any(nil)},
		"StringsAt":              {StringsAt(root, "list"), []string{"y"}},
		"MapsAt":                 {MapsAt(root, "list"), []map[string]any{item}},
	} {
		if !reflect.DeepEqual(c.got, c.want) {
			t.Errorf("%s: got %#v, want %#v", name, c.got, c.want)
		}
	}
}
