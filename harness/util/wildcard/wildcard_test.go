package wildcard

import "testing"

func TestCompile(t *testing.T) {
	for _, c := range []struct {
		pattern, name string
		mode          Mode
		want          bool
	}{
		{"*.yaml", "a.yaml", 0, true},
		{"*.yaml", "x/a.yaml", 0, false},
		{"*.yaml", "x/a.yaml", CrossSlashes, true},
		{"x/**/a", "x/a", 0, true},
		{"x/**/a", "x/a", CrossSlashes, false},
		{"x/**/a", "x/y/z/a", CrossSlashes, true},
		{"{a,b*}.json", "bc.json", Braces, true},
		{"{a,b}", "a", 0, false},
		{"v-[a-c]?", "v-bü", 0, true},
		{"v-[!a]", "v-a", 0, false},
		{`ü\*`, "ü*", 0, true},
		{"[", "[", 0, true},
		{"", "a", 0, false},
	} {
		if got := Compile(c.pattern, c.mode)(c.name); got != c.want {
			t.Errorf("pattern %q in mode %d matches %q: %t, want %t", c.pattern, c.mode, c.name, got, c.want)
		}
	}
}

func FuzzCompile(f *testing.F) {
	f.Add(`{a,[!b]\*}/**/?`, "a/c")
	f.Fuzz(func(_ *testing.T, pattern, name string) { Compile(pattern, Braces)(name) })
}
