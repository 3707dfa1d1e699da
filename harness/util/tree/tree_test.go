package tree

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func sample() map[string]any {
	return map[string]any{"name": "web", "unset": nil, "ports": []any{80, map[string]any{"port": 443}}}
}

func TestAtAndExistingDepth(t *testing.T) {
	for _, tc := range []struct {
		path   string
		want   any
		exists bool
		depth  int
	}{
		{"", sample(), true, 0},
		{"unset", nil, true, 1},
		{"ports 1 port", 443, true, 3},
		{"other", nil, false, 0},
		{"name first", nil, false, 1},
		{"ports 2", nil, false, 1},
		{"ports -1", nil, false, 1},
		{"ports port", nil, false, 1},
	} {
		path := strings.Fields(tc.path)
		if got, exists := At(sample(), path); !reflect.DeepEqual(got, tc.want) || exists != tc.exists {
			t.Errorf("At(%q) = %v, %t, want %v, %t", path, got, exists, tc.want, tc.exists)
		}
		if got := ExistingDepth(sample(), path); got != tc.depth {
			t.Errorf("ExistingDepth(%q) = %d, want %d", path, got, tc.depth)
		}
	}
}

func TestReplaceAt(t *testing.T) {
	for path, want := range map[string]string{
		"":             "x",
		"ports 1 port": "map[name:web ports:[80 map[port:x]] unset:<nil>]",
		"added":        "map[added:x name:web ports:[80 map[port:443]] unset:<nil>]",
		"ports 2":      fmt.Sprint(sample()),
	} {
		got := ReplaceAt(sample(), strings.Fields(path), func(any) any { return "x" })
		if fmt.Sprint(got) != want {
			t.Errorf("ReplaceAt(%q) = %v, want %s", path, got, want)
		}
	}
}

func TestLeafCount(t *testing.T) {
	for _, tc := range []struct {
		value any
		want  int
	}{{nil, 1}, {"web", 1}, {[]any{}, 1}, {[]any{map[string]any{}, 80}, 2}, {sample(), 4}} {
		if got := LeafCount(tc.value); got != tc.want {
			t.Errorf("LeafCount(%v) = %d, want %d", tc.value, got, tc.want)
		}
	}
}

func TestAllYieldsParentsFirstAndStopsOnRequest(t *testing.T) {
	value := []any{map[string]any{"a": []any{1, 2}}, 3}
	want := []string{"[map[a:[1 2]] 3]", "map[a:[1 2]]", "[1 2]", "1", "2", "3"}
	for limit := 1; limit <= len(want); limit++ {
		var got []string
		for node := range All(value) {
			got = append(got, fmt.Sprint(node))
			if len(got) == limit {
				break
			}
		}
		if !slices.Equal(got, want[:limit]) {
			t.Errorf("the first %d values are %q, want %q", limit, got, want[:limit])
		}
	}
}

func TestMergeDoesNotModifyInputs(t *testing.T) {
	t.Parallel()
	base := map[string]any{"a": map[string]any{"b": 1, "c": 2}, "d": []any{1}}
	over := map[string]any{"a": map[string]any{"b": 3}, "d": []any{2}, "e": nil}
	got := Merge(base, over)
	a := got["a"].(map[string]any)
	if a["b"] != 3 || a["c"] != 2 || got["d"].([]any)[0] != 2 {
		t.Errorf("%v", got)
	}
	if base["a"].(map[string]any)["b"] != 1 {
		t.Error("merging changed what it merged")
	}
}
