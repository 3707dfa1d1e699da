package render

import (
	"maps"
	"strings"
	"testing"

	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"
	"pgregory.net/rapid"
)

func TestSeparateDocuments(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"---kind: A\nb: 1":              "kind: A\nb: 1",
		"kind: A\n---kind: B\n":         "kind: A\n---\nkind: B\n",
		"kind: A\n--- kind: B\nc: 1\n":  "kind: A\n---\nkind: B\nc: 1\n",
		"\n---\nkind: A\n---\n\n---\nb": "\n\nkind: A\n---\n\n\nb",
		"a: |\n  ---b\n":                "a: |\n  ---b\n",
		" \n---\n":                      "",
	} {
		if got := separateDocuments(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestSeparatingKeepsHelmsDocuments(t *testing.T) {
	t.Parallel()
	parts := rapid.SampledFrom([]string{"\n---", "\n--- ", "\n", "\r\n", " ", "a: 1", "# b"})
	rapid.Check(t, func(t *rapid.T) {
		text := strings.Join(rapid.SliceOf(parts).Draw(t, "parts"), "")
		if got := separateDocuments(text); !maps.Equal(releaseutil.SplitManifests(got),
			releaseutil.SplitManifests(text)) {
			t.Fatalf("%q became %q", text, got)
		}
	})
}
