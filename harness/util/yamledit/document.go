package yamledit

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// maxDocumentSize limits the text that is parsed. The parser needs up to 100 times a text's size.
const maxDocumentSize = 1 << 20

// document is one parsed YAML document. Offsets refer to the whole text.
type document struct {
	text []byte
	// lines has the offset of each line of the document, and end is the offset after the last.
	lines []int
	end   int
	// firstLine is the number of lines[0] in the text, from 1.
	firstLine int
	// root is nil if the document is empty.
	root *yaml.Node
}

// documentAt parses the document that contains a line. The other documents may be invalid.
func documentAt(text []byte, line int) (*document, error) {
	from, to, first := DocumentBounds(text, line)
	return parse(text, from, to, first)
}

// DocumentBounds returns the offsets and the first line of the document that contains a line.
func DocumentBounds(text []byte, line int) (from, to, firstLine int) {
	from = len(text) - len(bytes.TrimPrefix(text, []byte("\ufeff")))
	at, first := from, 1
	for now := 1; at < len(text); now++ {
		next := nextLine(text, at)
		if marker := text[at:next]; (bytes.HasPrefix(marker, []byte("---")) || bytes.HasPrefix(marker, []byte("..."))) &&
			(len(marker) == 3 || isSpace(marker[3])) {
			if now > line {
				break
			}
			from, first = at, now
			if marker[0] == '.' {
				from, first = next, now+1
			}
		}
		at = next
	}
	return from, at, first
}

// parse parses text[from:to], which starts at the beginning of the line with the number first.
func parse(text []byte, from, to, first int) (*document, error) {
	part := text[from:to]
	switch {
	case len(part) > maxDocumentSize:
		return nil, fmt.Errorf("the document is larger than the limit of %d MiB", maxDocumentSize>>20)
	case !utf8.Valid(part):
		return nil, errors.New("the text is not UTF-8")
	case bytes.Count(part, []byte("\r")) != bytes.Count(part, []byte("\r\n")) || bytes.ContainsAny(part, "\u0085\u2028\u2029\ufeff"):
		return nil, errors.New("the text has line breaks other than LF and CRLF")
	}
	d := &document{text: text, end: to, firstLine: first}
	for at := from; at < to; at = nextLine(text, at) {
		d.lines = append(d.lines, at)
	}
	var top yaml.Node
	if err := yaml.Unmarshal(part, &top); err != nil {
		return nil, err
	}
	if len(top.Content) > 0 && !isImplicitNull(top.Content[0]) {
		d.root = top.Content[0]
	}
	return d, nil
}

// entry is a field of a mapping or an item of a list.
type entry struct {
	*document
	parent *yaml.Node
	// key is nil for a list item.
	key, value *yaml.Node
}

// entries returns the fields or items of a node.
func (d *document) entries(parent *yaml.Node) []entry {
	var out []entry
	for i, node := range parent.Content {
		if parent.Kind == yaml.SequenceNode {
			out = append(out, entry{d, parent, nil, node})
		} else if i%2 == 1 {
			out = append(out, entry{d, parent, parent.Content[i-1], node})
		}
	}
	return out
}

// indexOf returns the index of the entry that a path element names, or -1. The last duplicate key
// wins.
func indexOf(entries []entry, name string) int {
	for i, e := range slices.Backward(entries) {
		if e.name(i) == name {
			return i
		}
	}
	return -1
}

// name returns the path element of the entry, which has the index i.
func (e entry) name(i int) string {
	if e.key == nil {
		return strconv.Itoa(i)
	}
	return e.key.Value
}

// line returns the number of the line with the entry's key, or with its value if it is an item.
func (e entry) line() int {
	if e.key != nil {
		return e.firstLine + e.key.Line - 1
	}
	return e.firstLine + e.value.Line - 1
}

// embedded parses the YAML in a literal block scalar. It returns nil for any other value.
func (e entry) embedded() *document {
	if e.value.Style&yaml.LiteralStyle == 0 {
		return nil
	}
	from := nextLine(e.text, e.offset(e.value))
	d, err := parse(e.text, from, max(from, nextLine(e.text, e.stop())), e.firstLine+e.value.Line)
	if err != nil || d.root == nil || !isCollection(d.root) {
		return nil
	}
	return d
}

func isCollection(n *yaml.Node) bool {
	return n.Kind == yaml.MappingNode || n.Kind == yaml.SequenceNode
}

func isFlow(n *yaml.Node) bool { return n.Style&yaml.FlowStyle != 0 }

// isImplicitNull reports whether a node has no text, like the value in "key:".
func isImplicitNull(n *yaml.Node) bool {
	return n.Kind == yaml.ScalarNode && n.Value == "" && n.Style == 0
}

// target returns the node that an alias refers to, or else the node itself.
func target(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode && n.Alias != nil {
		return n.Alias
	}
	return n
}
