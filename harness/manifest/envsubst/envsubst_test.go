package envsubst

import (
	"strings"
	"testing"
)

var variables = map[string]string{"env": "prod", "host": "a.b.c", "empty": "", "large": strings.Repeat("x", 1<<20)}

func unset(name string) string { return "<" + name + ">" }

func TestExpand(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"${env}-$env-$${env} $": "prod-$env-${env} $", "${gone}": "<gone>", "${#env}": "4",
		"${gone:=2} ${empty:-3} ${env:=4}": "2 3 prod", "${gone:=${env}}": "prod",
		"${env^} ${env^^}": "Prod PROD", "${env:1} ${env:1:2} ${env:9}": "rod ro ",
		"${host#*.} ${host##*.} ${host%.*} ${host%%.*}":      "b.c c a.b a",
		"${host/./-} ${host//./-} ${host/#a/x} ${host/%c/x}": "a-b.c a-b-c x.b.c a.b.x",
	} {
		if got, err := Expand(text, variables, unset); got != want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestErrors(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"${env": "no closing brace", "${a.b}": "not a valid variable", strings.Repeat("${large}", 5): "limit of 4 MiB",
		"${large//x/${large}}": "limit of 4 MiB", strings.Repeat("${a:=", 20) + strings.Repeat("}", 20): "nested",
	} {
		if _, err := Expand(text, variables, unset); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func FuzzExpand(f *testing.F) {
	f.Add("${env:=${host%%.*}} $${env} ${host:-1:2} ${#env} ${host//./-}")
	f.Fuzz(func(t *testing.T, text string) {
		got, err := Expand(text, variables, unset)
		if len(got) > maxOutput || err == nil && !strings.Contains(text, "$") && got != text {
			t.Errorf("%q became %.100q", text, got)
		}
	})
}
