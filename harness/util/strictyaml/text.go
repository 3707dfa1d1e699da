package strictyaml

import (
	"bytes"
	"errors"
	"strconv"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ToUTF8 removes a byte order mark and converts UTF-16 to UTF-8. Windows editors and shells write
// both.
func ToUTF8(text []byte) ([]byte, error) {
	out, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), text)
	return out, err
}

// decoded returns UTF-8 with LF line ends. The lexer counts a CRLF after a comment as two lines.
func decoded(text []byte) ([]byte, error) {
	out, err := ToUTF8(text)
	if err != nil {
		return nil, err
	}
	if bytes.IndexByte(out, 0) >= 0 {
		return nil, errors.New("the file is not UTF-8 text: expected YAML or JSON")
	}
	out = bytes.ReplaceAll(out, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(out, []byte("\r"), []byte("\n")), nil
}

// maxOpen limits nesting before parsing, because the parser needs gigabytes for tens of thousands
// of open brackets.
const maxOpen = 1000

// maxOpenBrackets returns the deepest nesting of brackets, or of lists that start on one line. It
// also counts those inside strings.
func maxOpenBrackets(text []byte) int {
	now, peak, dashes := 0, 0, 0
	for _, c := range text {
		switch {
		case c == '[' || c == '{':
			now++
		case c == ']' || c == '}':
			now = max(now-1, 0)
		case c == '-' || c == '?' || c == ':':
			dashes++
		case c != ' ':
			dashes = 0
		}
		peak = max(peak, now, dashes)
	}
	return peak
}

// wrapInKey returns a YAML document with value under key. A multi-line list stays a block. Plain
// text is quoted where needed, so that " #" does not start a comment nor "*" an alias.
func wrapInKey(key, value string) string {
	start := strings.TrimSpace(value)
	switch {
	case strings.HasPrefix(start, "- "):
		return key + ":\n " + strings.ReplaceAll(restoreListIndent(value), "\n", "\n ")
	case strings.IndexAny(start, "*&!%@`") == 0, strings.Contains(start, " #") && !strings.ContainsAny(start[:1], "[{\"'"):
		return key + ": " + strconv.Quote(value)
	}
	return key + ": " + value
}

// restoreListIndent re-indents the first line of a list that was copied starting at its first dash,
// to match the list's other items.
func restoreListIndent(value string) string {
	first, rest, _ := strings.Cut(value, "\n")
	minIndent, others, next := len(value), false, 0
	for line := range strings.Lines(rest) {
		text := strings.TrimLeft(line, " ")
		indent := len(line) - len(text)
		if strings.TrimSpace(text) == "" {
			continue
		}
		if next == 0 {
			next = indent
		}
		if dash := strings.HasPrefix(text, "- "); indent < minIndent {
			minIndent, others = indent, dash
		} else if indent == minIndent {
			others = others && dash
		}
	}
	below := strings.HasSuffix(strings.TrimSpace(first), ":") && next == minIndent // a list nested in the first item
	if !strings.HasPrefix(first, "- ") || !others || below {
		return value
	}
	return strings.Repeat(" ", minIndent) + value
}

// SyntaxHint describes an easily overlooked mistake on a line, such as a tab or a no-break space.
// It returns a suffix for an error message, or "".
func SyntaxHint(text []byte, line int) string {
	lines := strings.Split(string(text), "\n")
	if line < 1 || line > len(lines) {
		return ""
	}
	switch got := lines[line-1]; {
	case strings.Contains(got, "\u00a0"):
		return "; the line has a no-break space, expected a plain one"
	case strings.Contains(got[:len(got)-len(strings.TrimLeft(got, " \t"))], "\t"):
		return "; the line is indented by a tab, expected spaces"
	case strings.HasPrefix(strings.TrimSpace(got), "//"):
		return "; a comment begins with #"
	case strings.HasPrefix(got, "```"):
		return "; remove this Markdown code fence, which is not YAML"
	}
	return ""
}
