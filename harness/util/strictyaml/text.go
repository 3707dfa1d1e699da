package strictyaml

import (
	"bytes"
	"errors"
	"strconv"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// UTF8 is a text without a byte order mark, which editors and shells on Windows put before
// it, also before UTF-16.
func UTF8(text []byte) ([]byte, error) {
	out, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), text)
	return out, err
}

func decoded(text []byte) ([]byte, error) {
	out, err := UTF8(text)
	if err != nil {
		return nil, err
	}
	if bytes.IndexByte(out, 0) >= 0 {
		return nil, errors.New("this is no text: expected YAML or JSON in UTF-8")
	}
	return out, nil
}

// maxOpen bounds what is open at a time before the parser sees it: it takes gigabytes
// for some ten thousand brackets.
const maxOpen = 1000

// open is how many brackets, or lists that begin on one line, are open at a time at most.
// Those in texts count too.
func open(text []byte) int {
	now, most, dashes := 0, 0, 0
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
		most = max(most, now, dashes)
	}
	return most
}

// under is a document with a value under one key. A list of several lines stays a block, and
// text is taken as it is given: " #" begins no comment in a flag, and "*" no alias.
func under(key, value string) string {
	start := strings.TrimSpace(value)
	switch {
	case strings.HasPrefix(start, "- "):
		return key + ":\n " + strings.ReplaceAll(wholeList(value), "\n", "\n ")
	case strings.IndexAny(start, "*&!%@`") == 0, strings.Contains(start, " #") && !strings.ContainsAny(start[:1], "[{\"'"):
		return key + ": " + strconv.Quote(value)
	}
	return key + ": " + value
}

// wholeList gives a list back the indentation of its first line, which is lost where it
// is copied from the first dash on: then the lines that are indented least are its others.
func wholeList(value string) string {
	first, rest, _ := strings.Cut(value, "\n")
	least, others, next := len(value), false, 0
	for line := range strings.Lines(rest) {
		text := strings.TrimLeft(line, " ")
		indent := len(line) - len(text)
		if strings.TrimSpace(text) == "" {
			continue
		}
		if next == 0 {
			next = indent
		}
		if dash := strings.HasPrefix(text, "- "); indent < least {
			least, others = indent, dash
		} else if indent == least {
			others = others && dash
		}
	}
	below := strings.HasSuffix(strings.TrimSpace(first), ":") && next == least // a list in the first element
	if !strings.HasPrefix(first, "- ") || !others || below {
		return value
	}
	return strings.Repeat(" ", least) + value
}

// Unseen names what is wrong with a line and does not show.
func Unseen(text []byte, line int) string {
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
		return "; the line belongs to a Markdown page, not to the file"
	}
	return ""
}
