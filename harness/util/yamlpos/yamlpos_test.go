package yamlpos_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/util/yamlpos"
)

func TestSplitAndJoinPath(t *testing.T) {
	t.Parallel()
	for written, want := range map[string][]string{
		"":                      nil,
		"spec":                  {"spec"},
		"spec.steps[2].weight":  {"spec", "steps", "2", "weight"},
		"a[0][1]":               {"a", "0", "1"},
		"[3]":                   {"3"},
		"meta[example.com/x].y": {"meta", "example.com/x", "y"},
	} {
		got := yamlpos.SplitPath(written)
		if !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", written, got, want)
		}
		if back := yamlpos.JoinPath(got); back != written {
			t.Errorf("%q becomes %q again", written, back)
		}
	}
}

const rollout = `# a comment
kind: Rollout
metadata: {name: cart, annotations: {example.com/owner: me}}
spec:
  replicas: 2
  strategy:
    canary:
      steps:
      - setWeight: 5
      - pause:
          duration: 10s

      -
        setWeight: 100
  replicas: 3
`

func TestFieldsHaveTheirLines(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		text, path string
		line       int
		depth      int
		final      bool
	}{
		"a mapping":                 {rollout, "spec.strategy.canary", 7, 3, false},
		"a list":                    {rollout, "spec.strategy.canary.steps", 8, 4, true},
		"an item":                   {rollout, "spec.strategy.canary.steps[1]", 10, 5, false},
		"a field of an item":        {rollout, "spec.strategy.canary.steps[2].setWeight", 14, 6, true},
		"a field that is not set":   {rollout, "spec.strategy.canary.minPodsPerReplicaSet", 7, 3, false},
		"an item that is not there": {rollout, "spec.strategy.canary.steps[7].setWeight", 8, 4, true},
		"one there twice":           {rollout, "spec.replicas", 15, 2, true},
		"a name with dots":          {rollout, "metadata.annotations[example.com/owner]", 3, 3, true},
		"nothing of it":             {rollout, "status.phase", 2, 0, false},
		"an empty text":             {"# nothing\n", "spec", 0, 0, false},
		"JSON":                      {"{\n\t\"a\": [\n\t\t{\"n\": \"\\ud83d\\ude80\"},\n\t\t{\n\t\t\t\"b\": 1}]}", "a[1].b", 5, 3, true},
		"an alias":                  {"x: &x\n  y: 1\nz: *x\n", "z.y", 2, 2, true},
		"what stands for it":        {"x: &x\n  y: 1\nz: *x\n", "z", 3, 1, false},
		"a merged mapping":          {"x: &x\n  y: 1\n  w: 1\nz:\n  <<: *x\n  w: 2\n", "z.y", 2, 2, true},
		"one's own before it":       {"x: &x\n  y: 1\n  w: 1\nz:\n  <<: *x\n  w: 2\n", "z.w", 6, 2, true},
		"the first of a list":       {"x: &x {y: 1}\nv: &v\n  y: 2\n  u: 2\nz:\n  <<: [*x, *v]\n", "z.u", 4, 2, true},
		"the last of documents":     {"a: 1\n---\na: 2\n---\nb: 1\n", "a", 3, 1, true},
		"an empty last document":    {"a: 1\n---\n", "a", 1, 1, true},
		"null decides":              {"a:\n  b:\n", "a.b.c", 2, 2, true},
		"a mapping in itself":       {"a: &a\n  <<: *a\n  b: 1\n", "a.c", 1, 1, false},
		"before what is broken":     {"a: 1\n---\na: [\n", "a", 1, 1, true},
	} {
		text, _ := yamlpos.Parse([]byte(c.text), 1)
		if got, want := text.Find(yamlpos.SplitPath(c.path)...),
			(yamlpos.Position{Line: c.line, MatchedDepth: c.depth, IsLeaf: c.final}); got != want {
			t.Errorf("%s: %+v, want %+v", name, got, want)
		}
	}
}

func TestBlockScalar(t *testing.T) {
	t.Parallel()
	text, err := yamlpos.Parse([]byte("a: |-\n  b: 1\nc: \"b: 1\"\n"), 1)
	if err != nil || !text.Find("a").IsBlockScalar || text.Find("c").IsBlockScalar {
		t.Errorf("%+v, %+v, %v", text.Find("a"), text.Find("c"), err)
	}
}

func TestLineOffset(t *testing.T) {
	t.Parallel()
	text, err := yamlpos.Parse([]byte("a: 1\nb: 2\n"), 40)
	if got := text.Find("b"); err != nil || got.Line != 41 {
		t.Errorf("%+v, %v", got, err)
	}
}

// Find returns the line of every field in randomly nested mappings.
func TestEveryFieldIsFound(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		var text strings.Builder
		type field struct {
			path []string
			line int
		}
		var fields []field
		line := 0
		write := func(s string) { text.WriteString(s + "\n"); line++ }
		var mapping func(path []string, indent string)
		mapping = func(path []string, indent string) {
			for i := range rapid.IntRange(1, 4).Draw(t, "fields") {
				if rapid.Bool().Draw(t, "comment") {
					write(strings.Repeat(" ", rapid.IntRange(0, 9).Draw(t, "indent")) + "# - f0: 1")
				}
				name := []string{"f0", "f 1", "f.2", "3"}[i]
				at := append(slices.Clone(path), name)
				fields = append(fields, field{at, line + 1})
				switch kind := rapid.IntRange(0, 3).Draw(t, "kind"); {
				case len(path) > 4 || kind == 0:
					write(indent + name + ": 1")
				case kind == 1:
					write(indent + name + ": |-")
					write(indent + "  f0: 1")
				case kind == 2:
					write(indent + name + ":")
					mapping(at, indent+"  ")
				default:
					write(indent + name + ":")
					write(indent + "-")
					mapping(append(at, "0"), indent+"  ")
				}
			}
		}
		mapping(nil, "")
		parsed, err := yamlpos.Parse([]byte(text.String()), 1)
		if err != nil {
			t.Fatalf("%v:\n%s", err, text.String())
		}
		for _, f := range fields {
			if got := parsed.Find(f.path...); got.Line != f.line || got.MatchedDepth != len(f.path) {
				t.Fatalf("%q: %+v, want line %d of\n%s", f.path, got, f.line, text.String())
			}
		}
	})
}

// FuzzFind checks that Find returns a line within the text for any text and path.
func FuzzFind(f *testing.F) {
	for _, text := range []string{rollout, "a: &a [*a]\n", "a: &a\n  <<: [*a, *a]\n", "{\"a\": [1, {}]}",
		"? [a]\n: b\n", "- - - a\n", "a: b: c", "\xff", "a: !!binary x\n", "%YAML 9\n---\n", "---"} {
		f.Add([]byte(text), "spec.strategy.canary.steps[1].pause")
		f.Add([]byte(text), "a.b.c")
	}
	f.Fuzz(func(t *testing.T, text []byte, field string) {
		path := yamlpos.SplitPath(field)
		parsed, _ := yamlpos.Parse(text, 1)
		got := parsed.Find(path...)
		// YAML has additional line break characters (https://yaml.org/spec/1.1/#b-break).
		breaks := 1 + bytes.Count(text, []byte("\n")) + bytes.Count(text, []byte("\r")) + bytes.Count(text, []byte("\u0085")) +
			bytes.Count(text, []byte("\u2028")) + bytes.Count(text, []byte("\u2029"))
		if got.MatchedDepth > len(path) || got.Line < 0 ||
			!bytes.HasPrefix(text, []byte("\xff")) && !bytes.HasPrefix(text, []byte("\xfe")) && got.Line > breaks {
			t.Errorf("%+v in a text of %d lines for %q", got, breaks, path)
		}
	})
}
