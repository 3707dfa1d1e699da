package report

import (
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

var (
	// lineCommand matches a GitHub Actions command such as ::error::. The runner only obeys it at
	// the start of a line, but wrapping can move any word there.
	lineCommand = regexp.MustCompile(`(^|[\s\p{Z}\p{Cf}])(::[A-Za-z])`)
	// inlineCommand matches commands that CI systems obey anywhere in a line: ##[error],
	// ##vso[task.complete] and ##teamcity[message].
	inlineCommand = regexp.MustCompile(`(##[A-Za-z]*)\[`)
	// mention matches the start of @user or @org/team, but not an address such as a@b.
	mention = regexp.MustCompile(`(^|[^A-Za-z0-9])(@+)`)
)

// Sanitize escapes text from users, files or controllers, so that it cannot control a terminal,
// break a table or form a command in a CI log.
func Sanitize(s string) string {
	s = escapeControls(s)
	if strings.Contains(s, "::") {
		s = lineCommand.ReplaceAllString(s, `$1\$2`)
	}
	if strings.Contains(s, "##") {
		s = inlineCommand.ReplaceAllString(s, `$1\[`)
	}
	return s
}

func escapeControls(s string) string {
	isControl := func(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) }
	if !strings.ContainsFunc(s, isControl) {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		switch {
		case !isControl(r):
			b.WriteRune(r)
		case r == '\n' || r == '\t':
			b.WriteByte(' ')
		default:
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		}
	}
	return b.String()
}

// escapeMentions puts a zero-width space after each @ that would notify a user or a team. A
// backslash does not help, because mentions are found after the Markdown is rendered.
func escapeMentions(markdown string) string {
	if !strings.Contains(markdown, "@") {
		return markdown
	}
	return mention.ReplaceAllString(markdown, "$1$2&#8203;")
}
