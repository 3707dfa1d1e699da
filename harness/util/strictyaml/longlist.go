package strictyaml

import (
	"bytes"
	"fmt"

	"github.com/goccy/go-yaml/ast"
)

// MaxLongListBytes is the size limit of a document that ParseLongList reads, in bytes.
const MaxLongListBytes = 32 << 20

// bytesPerValue is the text that a long list needs for each value beyond maxExpandedValues. Lists with
// real content have twice as much, and denser ones are refused before they use much memory.
const bytesPerValue = 8

// ParseLongList is like Parse, but the block list at a path of keys may make the document longer than
// MaxDocumentBytes. That limit then applies to each item, which is parsed on its own, and to the rest.
func ParseLongList(source string, text []byte, keys ...string) (*Document, error) {
	if len(text) <= MaxDocumentBytes {
		return Parse(source, text)
	}
	key := keys[len(keys)-1]
	tooLong := &Error{Source: source, Msg: fmt.Sprintf("the document is too long, expected at most %d bytes, or %d MiB if the rest is "+
		"a list of %s with each \"-\" on a new line", MaxDocumentBytes, MaxLongListBytes>>20, key)}
	if len(text) > MaxLongListBytes {
		return nil, tooLong
	}
	text, err := decoded(text)
	if err != nil {
		return nil, &Error{Source: source, Msg: err.Error()}
	}
	starts := itemOffsets(text, key)
	if len(starts) < 2 {
		return nil, tooLong
	}
	head, others, tail := text[:starts[1]], text[starts[1]:starts[len(starts)-1]], text[starts[len(starts)-1]:]
	if len(head)+len(tail) > MaxDocumentBytes {
		return nil, tooLong
	}
	d, line := &Document{Source: source}, countLines(head)
	a := newAnchors(d)
	if d.root, err = a.parse(excerpt{whole: text, text: append(bytes.Clone(head), tail...), gapAfter: line, gap: countLines(others)}); err != nil {
		return nil, err
	}
	list, ok := d.Root().Find(keys...).node.(*ast.SequenceNode)
	if !ok || len(list.Values) != 1 {
		return nil, tooLong
	}
	for i := 2; i < len(starts); i++ {
		item := text[starts[i-1]:starts[i]]
		if len(item) > MaxDocumentBytes {
			return nil, &Error{Source: source, Line: line + 1, Msg: fmt.Sprintf("the item is too long, expected at most %d bytes", MaxDocumentBytes)}
		}
		a.limit += len(item) / bytesPerValue
		node, err := a.parse(excerpt{whole: text, text: item, gap: line})
		if err != nil {
			return nil, err
		}
		parsed, ok := node.(*ast.SequenceNode)
		if !ok {
			return nil, &Error{Source: source, Line: line + 1, Msg: "invalid YAML: expected an item of a list"}
		}
		list.Values, line = append(list.Values, parsed.Values...), line+countLines(item)
	}
	return d, d.Root().checkSupported(0)
}

func countLines(text []byte) int { return bytes.Count(text, []byte("\n")) }

// itemOffsets returns where each item of the first block list under key starts, followed by where the list ends.
func itemOffsets(text []byte, key string) (out []int) {
	offset, listIndent, inList := 0, 0, false
	for line := range bytes.Lines(text) {
		indent := len(line) - len(bytes.TrimLeft(line, " "))
		content, _, _ := bytes.Cut(line, []byte("#"))
		content = bytes.TrimSpace(content)
		isItem := string(content) == "-" || bytes.HasPrefix(content, []byte("- "))
		switch {
		case !inList:
			inList = string(content) == key+":"
		case isItem && (out == nil || indent == listIndent):
			out, listIndent = append(out, offset), indent
		case len(content) > 0 && (out == nil || indent <= listIndent):
			return append(out, offset)
		}
		offset += len(line)
	}
	return append(out, offset)
}
