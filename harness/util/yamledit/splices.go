package yamledit

import (
	"bytes"
	"strings"

	"go.yaml.in/yaml/v3"
)

// replace returns the splice that gives an entry a new value.
func (e entry) replace(value any) splice {
	old := e.value
	isOneLine := old.Style&(yaml.LiteralStyle|yaml.FoldedStyle) == 0 && e.lineEnd(e.offset(old)) == e.stop()
	switch {
	case isImplicitNull(old):
	case isFlow(e.parent), isFlow(old) && len(old.Content) > 0, !hasEntries(value) && isOneLine && (isFlow(old) || !isCollection(old)):
		return splice{e.contentOffset(old), e.inlineEnd(old, isFlow(e.parent)), e.formatLike(value)}
	}
	if e.key == nil {
		return splice{e.start(), e.stop(), formatBlock([]any{value}, e.indent())}
	}
	text, to := e.formatEntry(e.key.Value, value), e.stop()
	if from, end := e.comment(); from < end {
		first, _, _ := strings.Cut(text, "\n")
		text = first + " " + string(e.text[from:end]) + text[len(first):]
	}
	if !isFlow(e.parent) && isImplicitNull(old) { // keep the comments below it
		to = e.lineEnd(e.start())
	} else if !isFlow(e.parent) && isFlow(old) {
		to = e.lineEnd(e.inlineEnd(old, false))
	}
	return splice{e.start(), to, text}
}

// comment returns the range of the comment on the first line of a field in block style. It may be empty.
func (e entry) comment() (from, to int) {
	if e.key == nil || isFlow(e.parent) {
		return 0, 0
	}
	from, to = e.start()+len(e.key.Value), e.lineEnd(e.start())
	if !isImplicitNull(e.value) && e.value.Line == e.key.Line {
		from = e.inlineEnd(e.value, false)
	}
	if i := bytes.IndexByte(e.text[min(from, to):to], '#'); i >= 0 {
		return from + i, to
	}
	return 0, 0
}

// replaceRoot returns the splice that fills a document without fields.
func (d *document) replaceRoot(value any) splice {
	text := formatBlock(value, 0)
	if d.root != nil {
		return splice{d.offset(d.root), d.inlineEnd(d.root, false), text}
	}
	if len(d.lines) > 0 && d.text[d.end-1] != '\n' {
		text = "\n" + text
	}
	return splice{d.end, d.end, text + "\n"}
}

// separator returns the text between an entry and a new one beside it.
func (e entry) separator() string {
	newLine := "\n" + strings.Repeat(" ", e.indent())
	switch {
	case !isFlow(e.parent):
		return newLine
	case e.startsLine(e.start()):
		return ",\n" + string(e.text[e.lineStart(e.start()):e.start()])
	}
	return ", "
}

// addAfter returns the splice that adds a field or an item after an entry.
func (e entry) addAfter(name string, value any) splice {
	return splice{e.stop(), e.stop(), e.separator() + e.formatEntry(name, value)}
}

// remove returns the splice that removes entries[i].
func remove(entries []entry, i int) splice {
	e := entries[i]
	from, to := e.start(), e.stop()
	rest := bytes.TrimSpace(e.text[to:e.lineEnd(to)])
	hasNext := i+1 < len(entries)
	switch comment, end := e.comment(); {
	case comment < end && end == to && e.startsLine(from): // the comment stays as a line of its own
		to = comment
	case e.startsLine(from) && (!isFlow(e.parent) || string(rest) == ","):
		from, to = e.lineStart(from), nextLine(e.text, to)
	case hasNext: // in block style, the next field moves up behind the dash
		to = entries[i+1].start()
	case i > 0:
		from = entries[i-1].stop()
	}
	return splice{from: from, to: to}
}
