// Package yamledit changes one field of a YAML or JSON text, and keeps the rest as it is: comments,
// indentation, quotes, line endings and other documents.
package yamledit

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Op is the operation of a Change.
type Op int

const (
	// Set sets a field, and creates missing parents.
	Set Op = iota
	// Delete removes a field or a list item.
	Delete
	// Insert adds a list item before the one that the path names, or at the end.
	Insert
)

// A Change modifies one field.
type Change struct {
	// Line is any line of the document to change, from 1.
	Line int
	// Path names the field. It may continue into YAML that a literal block scalar holds.
	Path []string
	Op   Op
	// Value is the new value, in the types of decoded JSON.
	Value any
}

// A Field is a field or list item that was found in a text.
type Field struct {
	Path []string
	// Value is nil if it cannot be decoded.
	Value any
}

// FieldsAt returns the fields and items that start on a line, outer ones first.
func FieldsAt(text []byte, line int) []Field {
	d, err := documentAt(text, line)
	if err != nil || d.root == nil {
		return nil
	}
	return d.fieldsAt(d.root, nil, line)
}

func (d *document) fieldsAt(parent *yaml.Node, above []string, line int) []Field {
	var out []Field
	entries := d.entries(parent)
	for i, e := range entries {
		if e.line() > line || i+1 < len(entries) && entries[i+1].line() < line {
			continue
		}
		path := slices.Concat(above, []string{e.name(i)})
		if e.line() == line {
			value, _ := decode(e.value)
			out = append(out, Field{path, value})
		}
		if inner := e.embedded(); inner != nil {
			out = append(out, inner.fieldsAt(inner.root, path, line)...)
		} else {
			out = append(out, d.fieldsAt(e.value, path, line)...)
		}
	}
	return out
}

// ValueAt returns the value at a path in the document that contains a line, or nil if there is none.
func ValueAt(text []byte, line int, path []string) any {
	if d, err := documentAt(text, line); err == nil {
		if value, depth, _ := d.valueAt(path); depth == len(path) {
			return value
		}
	}
	return nil
}

// Apply returns the text with a change applied.
func Apply(text []byte, c Change) ([]byte, error) { return ApplyMasked(text, text, c) }

// ApplyMasked is like Apply for a text that is only partly YAML, such as a template. masked has the
// same length and line breaks, but everything that is not YAML is overwritten.
func ApplyMasked(text, masked []byte, c Change) ([]byte, error) {
	if len(c.Path) == 0 || len(text) != len(masked) {
		return nil, errors.New("the change needs a path, and the mask the length of the text")
	}
	d, err := documentAt(masked, c.Line)
	if err != nil {
		return nil, err
	}
	s, err := d.change(entry{}, d.root, c)
	if err != nil {
		return nil, err
	}
	if s.from > s.to {
		return nil, errUnsupported
	}
	// New lines end like the edited one, or like the one before it if it has no line break.
	if end := bytes.LastIndexByte(text[:nextLine(text, s.from)], '\n'); end > 0 && text[end-1] == '\r' {
		s.text = strings.ReplaceAll(s.text, "\n", "\r\n")
	}
	if err := d.verify(s.applyTo(masked), c); err != nil {
		return nil, err
	}
	edited := s.applyTo(text)
	if len(text) > 0 && !bytes.HasSuffix(text, []byte("\n")) {
		return withoutFinalNewline(edited), nil
	}
	return edited, nil
}

// withoutFinalNewline removes the last line break, unless it is a part of a block scalar's value.
func withoutFinalNewline(text []byte) []byte {
	trimmed := bytes.TrimSuffix(bytes.TrimSuffix(text, []byte("\n")), []byte("\r"))
	if reflect.DeepEqual(ValueAt(text, math.MaxInt, nil), ValueAt(trimmed, math.MaxInt, nil)) {
		return trimmed
	}
	return text
}

var errUnsupported = errors.New("the field is written in a form that cannot be edited")

// verify checks that the parent of the changed field has the desired value in the edited text.
func (d *document) verify(edited []byte, c Change) error {
	after, err := documentAt(edited, d.firstLine)
	if err != nil {
		return errUnsupported
	}
	was, depth, err := d.valueAt(c.Path[:len(c.Path)-1])
	if err != nil {
		return err
	}
	got, _, err := after.valueAt(c.Path[:depth])
	if err != nil {
		return errUnsupported
	}
	c.Path = c.Path[depth:]
	want, err := c.ApplyToValue(was)
	if err != nil {
		return err
	}
	if c.Op == Delete && !hasEntries(want) && !hasEntries(got) && (got == nil || got == "") { // an emptied document
		return nil
	}
	a, _ := json.Marshal(want)
	if b, err := json.Marshal(got); err != nil || !bytes.Equal(a, b) {
		return errUnsupported
	}
	return nil
}

// valueAt decodes the value at the longest existing prefix of a path, and returns that prefix's
// length.
func (d *document) valueAt(path []string) (value any, depth int, err error) {
	node := d.root
	for ; node != nil && depth < len(path); depth++ {
		entries := d.entries(node)
		i := indexOf(entries, path[depth])
		if i < 0 {
			break
		}
		node = target(entries[i].value)
		if entries[i].embedded() != nil {
			d = entries[i].embedded()
			node = d.root
		}
	}
	value, err = decode(node)
	return value, depth, err
}

func decode(n *yaml.Node) (value any, err error) {
	if n != nil {
		dropDuplicateKeys(n)
		err = n.Decode(&value)
	}
	return value, err
}

// dropDuplicateKeys keeps the last of equal keys, as Kubernetes does. The decoder rejects them.
func dropDuplicateKeys(n *yaml.Node) {
	if n.Kind == yaml.MappingNode {
		seen := map[string]bool{}
		for i := len(n.Content) - 2; i >= 0; i -= 2 {
			name := n.Content[i].Value
			if seen[name] {
				n.Content = slices.Delete(n.Content, i, i+2)
			}
			seen[name] = true
		}
	}
	for _, below := range n.Content {
		dropDuplicateKeys(below)
	}
}

// splice replaces a range of a text.
type splice struct {
	from, to int
	text     string
}

func (s splice) applyTo(text []byte) []byte {
	return slices.Concat(text[:s.from], []byte(s.text), text[s.to:])
}

// change returns the splice for a change whose path starts at node. owner is the entry that has
// node as its value, or the zero entry at the root of a document.
func (d *document) change(owner entry, node *yaml.Node, c Change) (splice, error) {
	var entries []entry
	if node != nil {
		entries = d.entries(node)
	}
	name, rest := c.Path[0], c.Path[1:]
	i := indexOf(entries, name)
	switch {
	case i < 0 && c.Op == Delete:
		return splice{}, fmt.Errorf("%s is not set", name)
	case len(entries) == 0 && owner.document != nil:
		return owner.replace(nest(c.Path, c.Value)), nil
	case len(entries) == 0:
		return d.replaceRoot(nest(c.Path, c.Value)), nil
	case i < 0 && node.Kind == yaml.SequenceNode && name != strconv.Itoa(len(entries)):
		return splice{}, fmt.Errorf("a list of %d items has no item %s", len(entries), name)
	case i < 0:
		return entries[len(entries)-1].addAfter(name, nest(rest, c.Value)), nil
	}
	e := entries[i]
	c.Path = rest
	switch {
	case len(rest) > 0:
		if inner := e.embedded(); inner != nil {
			return inner.change(entry{}, inner.root, c)
		}
		return d.change(e, target(e.value), c)
	case c.Op == Delete && len(entries) == 1 && owner.document != nil && node.Kind == yaml.SequenceNode:
		return owner.replace([]any{}), nil
	case c.Op == Delete && len(entries) == 1 && owner.document != nil:
		return owner.replace(map[string]any{}), nil
	case c.Op == Delete:
		return remove(entries, i), nil
	case c.Op == Insert && e.key == nil:
		return splice{e.start(), e.start(), e.formatEntry(name, c.Value) + e.separator()}, nil
	}
	return e.replace(c.Value), nil
}
