package report

import (
	"regexp"
	"strings"
	"testing"
)

func TestTextCannotFormCICommands(t *testing.T) {
	t.Parallel()
	command := regexp.MustCompile(`(?m)^[\s\p{Z}]*::\w|##\w*\[`)
	for _, name := range []string{
		"::error::x", "a ::stop-commands::x", "a\n::warning file=b::c", "\u00a0::error::x", "abcdefghijkl::error::x",
		"a##[error]b", "##vso[task.complete]", "###[error]", "##teamcity[message]",
	} {
		for width := range 30 {
			var out strings.Builder
			page := NewPrinter(&out, width)
			page.PrintParagraph("  ", name)
			page.PrintColumns([]string{name, name})
			if command.MatchString(out.String() + md(name)) {
				t.Errorf("%q at width %d:\n%s%s", name, width, out.String(), md(name))
			}
		}
	}
}

func TestEscapingLeavesOrdinaryText(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"fe80::abcd", "[::1]:80", "arn:aws:s3:::bucket", "a.yaml#shop/b", "../fork@v1.9.2", "a@example.com"} {
		if Sanitize(text) != text || strings.Contains(md(text), "&#") {
			t.Errorf("%q became %q and %q", text, Sanitize(text), md(text))
		}
	}
}

func TestMarkdownHasNoMentions(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{"@team": "@&#8203;team", "a (@org/b) @c": "a (@&#8203;org/b) @&#8203;c",
		"@@a": "@@&#8203;a"} {
		if got := md(text); got != want {
			t.Errorf("md(%q) = %q, want %q", text, got, want)
		}
	}
}
