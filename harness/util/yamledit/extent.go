package yamledit

import (
	"bytes"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// The parser reports only where a node starts. This file finds where it ends.

func isSpace(c byte) bool { return c == ' ' || c == '\t' || c == '\r' || c == '\n' }

// nextLine returns the offset after the line that contains at.
func nextLine(text []byte, at int) int {
	if i := bytes.IndexByte(text[at:], '\n'); i >= 0 {
		return at + i + 1
	}
	return len(text)
}

// lineStart returns the offset of the line that contains at.
func (d *document) lineStart(at int) int {
	return max(d.lines[0], bytes.LastIndexByte(d.text[:at], '\n')+1)
}

// lineEnd returns the offset of the line break after at.
func (d *document) lineEnd(at int) int {
	return at + len(bytes.TrimRight(d.text[at:nextLine(d.text, at)], "\r\n"))
}

// startsLine reports whether only indentation precedes at on its line.
func (d *document) startsLine(at int) bool {
	return len(bytes.TrimSpace(d.text[d.lineStart(at):at])) == 0
}

// offset returns where a node starts, including its anchor and tag.
func (d *document) offset(n *yaml.Node) int {
	if n.Line > len(d.lines) {
		return d.end
	}
	at := d.lines[n.Line-1]
	for range n.Column - 1 {
		_, size := utf8.DecodeRune(d.text[at:d.end])
		at += size
	}
	return at
}

// contentOffset returns where a node starts, after its anchor and tag.
func (d *document) contentOffset(n *yaml.Node) int {
	at := d.offset(n)
	for at < d.end && (d.text[at] == '&' || d.text[at] == '!') {
		for at < d.end && !isSpace(d.text[at]) {
			at++
		}
		for at < d.end && isSpace(d.text[at]) {
			at++
		}
	}
	return at
}

// start returns the offset of an entry's key, or of the dash before an item of a block list.
func (e entry) start() int {
	if e.key != nil {
		return e.offset(e.key)
	}
	at := e.offset(e.value)
	if isFlow(e.parent) {
		return at
	}
	return max(e.lines[0], bytes.LastIndexByte(e.text[:at], '-'))
}

// indent returns the column of an entry, from 0.
func (e entry) indent() int { return e.start() - e.lineStart(e.start()) }

// stop returns the offset after an entry. In block style, that is the end of its last line.
func (e entry) stop() int {
	if isFlow(e.parent) {
		return e.inlineEnd(e.value, true)
	}
	end, indent := e.lineEnd(e.start()), e.indent()
	if isFlow(e.value) { // the closing bracket may be indented like the key
		end = e.lineEnd(e.inlineEnd(e.value, false))
	}
	for at := nextLine(e.text, end); at < e.end; at = nextLine(e.text, at) {
		line := e.text[at:e.lineEnd(at)]
		content := bytes.TrimLeft(line, " \t")
		switch depth := len(line) - len(content); {
		case len(content) == 0 || content[0] == '#' && depth <= indent:
		case depth > indent, depth == indent && e.key != nil && content[0] == '-' && e.value.Kind == yaml.SequenceNode:
			end = at + len(line)
		default:
			return end
		}
	}
	return end
}

// inlineEnd returns the offset after a flow collection, a quoted scalar, or the first line of a
// plain scalar.
func (d *document) inlineEnd(n *yaml.Node, inFlow bool) int {
	at := d.contentOffset(n)
	switch {
	case isCollection(n):
		return d.flowEnd(n, at)
	case n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0:
		return d.quoteEnd(at)
	}
	end := at
	for ; at < d.end; at++ {
		c := d.text[at]
		if c == '\n' || c == '#' && end < at || inFlow && (c == ',' || c == ']' || c == '}') {
			break
		}
		if !isSpace(c) {
			end = at + 1
		}
	}
	return end
}

// flowEnd returns the offset after the closing bracket of the collection that starts at the given
// offset.
func (d *document) flowEnd(n *yaml.Node, at int) int {
	if len(n.Content) > 0 {
		last := d.inlineEnd(n.Content[len(n.Content)-1], true)
		if at == d.offset(n.Content[0]) { // a pair without braces, as in [a: 1]
			return last
		}
		at = last
	}
	for ; at < d.end; at++ {
		switch d.text[at] {
		case '#':
			at = nextLine(d.text, at) - 1
		case ']', '}':
			return at + 1
		}
	}
	return d.end
}

// quoteEnd returns the offset after the quoted scalar that starts at the given offset.
func (d *document) quoteEnd(start int) int {
	for at := start + 1; at < d.end; at++ {
		switch c, quote := d.text[at], d.text[start]; {
		case quote == '"' && c == '\\', quote == '\'' && bytes.HasPrefix(d.text[at:], []byte("''")):
			at++
		case c == quote:
			return at + 1
		}
	}
	return d.end
}
