package render

import (
	"strings"
	"testing"
	"text/template"

	"pgregory.net/rapid"
)

// A marked template has the same output once the marks are removed.
func TestMarksChangeNothing(t *testing.T) {
	t.Parallel()
	pieces := []string{
		"\n", "  ", "a: 1\n", "- b:\n", "text", "{{ . }}", "{{- . }}", "{{ . -}}", "{{- . -}}", "{{- /* a: range */ -}}",
		"{{ `range }}` }}", "{{/* c */}}",
		"{{ range list }}", "{{- range list }}", "{{ range list -}}", "{{- range list -}}", "{{ if . }}",
		"{{- if . -}}", "{{ with . -}}", "{{ else }}", "{{- else -}}", "{{ end }}", "{{- end }}", "{{ end -}}", "{{- end -}}",
	}
	run := func(text string) string {
		parsed, err := template.New("x").Funcs(template.FuncMap{"list": func() []int { return []int{1, 2} }}).Parse(text)
		if err != nil {
			return ""
		}
		var out strings.Builder
		if err := parsed.Execute(&out, "v"); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	marked := 0
	rapid.Check(t, func(t *rapid.T) {
		text := strings.Join(rapid.SliceOfN(rapid.SampledFrom(pieces), 1, 12).Draw(t, "pieces"), "")
		// Close exactly the open blocks.
		open := strings.Count(text, "range list") + strings.Count(text, "if .") +
			strings.Count(text, "with .") - strings.Count(text, "end ")
		text += strings.Repeat("{{ end }}", max(0, open))
		if _, err := template.New("x").Funcs(template.FuncMap{"list": func() []int { return nil }}).Parse(text); err != nil {
			return
		}
		want, withMarks := run(text), string(markKeys([]byte(text), 1))
		got := run(withMarks)
		if mark.ReplaceAllString(got, "") != want {
			t.Fatalf("%q marked as %q is %q, want %q", text, withMarks, got, want)
		}
		if got != want {
			marked++
		}
	})
	if marked == 0 {
		t.Error("no output had a mark")
	}
}
