// Package yamlpos finds the line on which a field of a YAML or JSON text stands.
package yamlpos

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Path is a path as people write it, field by field: "spec.strategy.canary.steps[2].setWeight",
// "metadata.annotations[example.com/owner]".
func Path(field string) []string {
	var out []string
	for field != "" {
		end := strings.IndexAny(field, ".[")
		switch {
		case end < 0:
			return append(out, field)
		case field[end] == '.':
			if end > 0 {
				out = append(out, field[:end])
			}
			field = field[end+1:]
			continue
		case end > 0:
			out = append(out, field[:end])
		}
		within, rest, _ := strings.Cut(field[end+1:], "]")
		out, field = append(out, within), rest
	}
	return out
}

// Join is the reverse of Path.
func Join(path []string) string {
	var out strings.Builder
	for _, field := range path {
		_, notIndex := strconv.Atoi(field)
		switch {
		case notIndex == nil || field == "" || strings.ContainsAny(field, ".["):
			out.WriteString("[" + field + "]")
		case out.Len() > 0:
			out.WriteString("." + field)
		default:
			out.WriteString(field)
		}
	}
	return out.String()
}

// Text is a parsed text.
type Text struct {
	documents []*yaml.Node
	before    int
}

// escaped finds the halves of characters as JSON writes them, which YAML does not know.
var escaped = regexp.MustCompile(`\\u[dD][89a-fA-F][0-9a-fA-F]{2}`)

// Parse reads a text that begins on a line of its file, from 1. In place of what cannot be
// read it knows the documents before it.
func Parse(text []byte, first int) (*Text, error) {
	if bytes.Contains(text, []byte(`\u`)) {
		text = escaped.ReplaceAll(text, []byte(`\u0020`))
	}
	out := &Text{before: first - 1}
	for d := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var root yaml.Node
		if err := d.Decode(&root); errors.Is(err, io.EOF) {
			return out, nil
		} else if err != nil {
			return out, err
		}
		out.documents = append(out.documents, root.Content...)
	}
}

// Place is where a text follows a path to.
type Place struct {
	// Line is that of the last field of the path that is there, from 1; 0 for an empty text.
	Line int
	// Depth is how many fields of the path are there.
	Depth int
	// Final: the last of them holds no fields, so that it decides the rest of the path too.
	Final bool
	// Block: it is a text with lines of its own, of which the first is the next one.
	Block bool
}

// Find follows a path as far as the text goes. Of several documents, as values files may have
// them, the last counts that decides the path.
func (t *Text) Find(path ...string) Place {
	var best Place
	for _, root := range slices.Backward(t.documents) {
		found := follow(root, path)
		found.Line += t.before
		if found.Depth == len(path) || found.Final {
			return found
		}
		if best.Line == 0 || found.Depth > best.Depth {
			best = found
		}
	}
	return best
}

func follow(node *yaml.Node, path []string) Place {
	at := Place{Line: node.Line}
	for node = target(node); at.Depth < len(path); at.Depth++ {
		line, value := entry(node, path[at.Depth], 0)
		if value == nil {
			break
		}
		at.Line, node = line, target(value)
	}
	at.Final = node.Kind != yaml.MappingNode
	at.Block = node.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0
	return at
}

// target is the value that an alias stands for.
func target(node *yaml.Node) *yaml.Node {
	if node.Kind == yaml.AliasNode && node.Alias != nil {
		return node.Alias
	}
	return node
}

// maxMerged bounds how deep mappings are merged into others: one may hold itself.
const maxMerged = 20

// entry is a field of a mapping or an item of a list, nil if it has none. Of a field that is
// there twice the last counts, and one that is merged gives way to the mapping's own
// (https://yaml.org/type/merge.html).
func entry(node *yaml.Node, name string, merged int) (int, *yaml.Node) {
	switch node.Kind {
	case yaml.SequenceNode:
		if i, err := strconv.Atoi(name); err == nil && i >= 0 && i < len(node.Content) {
			return node.Content[i].Line, node.Content[i]
		}
	case yaml.MappingNode:
		for i := len(node.Content) - 2; i >= 0; i -= 2 {
			if key := node.Content[i]; key.Value == name && key.Kind == yaml.ScalarNode {
				return key.Line, node.Content[i+1]
			}
		}
		for i := 0; i+1 < len(node.Content) && merged < maxMerged; i += 2 {
			if node.Content[i].Tag != "!!merge" {
				continue
			}
			for _, other := range mappings(node.Content[i+1]) {
				if line, value := entry(other, name, merged+1); value != nil {
					return line, value
				}
			}
		}
	}
	return 0, nil
}

// mappings are those that a merge key names, one or a list of them.
func mappings(node *yaml.Node) []*yaml.Node {
	node = target(node)
	if node.Kind != yaml.SequenceNode {
		return []*yaml.Node{node}
	}
	var out []*yaml.Node
	for _, one := range node.Content {
		if one = target(one); one.Kind == yaml.MappingNode {
			out = append(out, one)
		}
	}
	return out
}
