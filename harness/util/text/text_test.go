package text

import "testing"

func TestFormats(t *testing.T) {
	abc := []string{"a", "b", "c"}
	for _, tc := range []struct{ name, got, want string }{
		{"whole number", Decimal(20), "20"},
		{"fraction", Decimal(-0.25), "-0.25"},
		{"large number", Decimal(1e21), "1000000000000000000000"},
		{"small number", Decimal(1e-7), "0.0000001"},
		{"empty list", JoinFirst(nil, 2, ", "), ""},
		{"list at the limit", JoinFirst(abc, 3, ", "), "a, b, c"},
		{"list above the limit", JoinFirst(abc, 2, "; "), "a; b and 1 more"},
		{"suffix for no item", AndMore(0), ""},
		{"suffix for one item", AndMore(1), ""},
		{"suffix for two items", AndMore(2), " (and 1 more)"},
		{"first of one", FirstAndMore(abc[:1]), "a"},
		{"first of three", FirstAndMore(abc), "a (and 2 more)"},
	} {
		if tc.got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.name, tc.got, tc.want)
		}
	}
}

func TestTruncate(t *testing.T) {
	t.Parallel()
	for width, want := range map[int]string{80: "0 → 100", 8: "0 → 100", 7: "0 → 1…", 1: "…"} {
		if got := Truncate("0 → 100", width); got != want {
			t.Errorf("%d columns: %q, want %q", width, got, want)
		}
	}
}
