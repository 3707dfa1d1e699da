// Package yamlpos finds the line number of a field in YAML or JSON text.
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

// SplitPath splits a field path such as "spec.strategy.canary.steps[2].setWeight" or
// "metadata.annotations[example.com/owner]" into its elements.
func SplitPath(field string) []string {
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

// JoinPath formats path elements as a field path, such as "spec.steps[2].setWeight". It is the
// inverse of SplitPath.
func JoinPath(path []string) string {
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

// Source is parsed YAML or JSON text with line numbers.
type Source struct {
	documents []*yaml.Node
	before    int
}

// surrogateEscape matches JSON's UTF-16 surrogate escapes, which YAML rejects.
var surrogateEscape = regexp.MustCompile(`\\u[dD][89a-fA-F][0-9a-fA-F]{2}`)

// Parse parses text that starts on line first (from 1) of its file. On a syntax error it also
// returns the documents before the error.
func Parse(text []byte, first int) (*Source, error) {
	if bytes.Contains(text, []byte(`\u`)) {
		text = surrogateEscape.ReplaceAll(text, []byte(`\u0020`))
	}
	out := &Source{before: first - 1}
	for d := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var root yaml.Node
		if err := d.Decode(&root); errors.Is(err, io.EOF) {
			return out, nil
		} else if err != nil {
			return out, err
		}
		// An empty document, as after a final "---", sets nothing, and its line is not in the text.
		isEmpty := func(node *yaml.Node) bool { return node.Tag == "!!null" }
		out.documents = append(out.documents, slices.DeleteFunc(root.Content, isEmpty)...)
	}
}

// Position is the result of looking up a field path.
type Position struct {
	// Line is the line (from 1) of the deepest existing field of the path. It is 0 for empty text.
	Line int
	// MatchedDepth is the number of path elements that exist.
	MatchedDepth int
	// IsLeaf is true if that field is not a mapping, so it overrides everything below it.
	IsLeaf bool
	// IsBlockScalar is true if the value is a block scalar, whose content starts on the next line.
	IsBlockScalar bool
}

// Find follows path as far as it exists. If there are several documents, as in Helm values files,
// the last one that sets the path wins.
func (t *Source) Find(path ...string) Position {
	var best Position
	for _, root := range slices.Backward(t.documents) {
		found := follow(root, path)
		found.Line += t.before
		if found.MatchedDepth == len(path) || found.IsLeaf {
			return found
		}
		if best.Line == 0 || found.MatchedDepth > best.MatchedDepth {
			best = found
		}
	}
	return best
}

func follow(node *yaml.Node, path []string) Position {
	at := Position{Line: node.Line}
	for node = target(node); at.MatchedDepth < len(path); at.MatchedDepth++ {
		line, value := entry(node, path[at.MatchedDepth], 0)
		if value == nil {
			break
		}
		at.Line, node = line, target(value)
	}
	at.IsLeaf = node.Kind != yaml.MappingNode
	at.IsBlockScalar = node.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0
	return at
}

// target returns the node that a YAML alias refers to, or the node itself if it is not an alias.
func target(node *yaml.Node) *yaml.Node {
	if node.Kind == yaml.AliasNode && node.Alias != nil {
		return node.Alias
	}
	return node
}

// maxMergeDepth limits nested merge keys, because a mapping can merge itself.
const maxMergeDepth = 20

// entry returns the line and value of a mapping field or list item, or a nil node if it is missing.
// The last duplicate key wins, and a mapping's own keys take precedence over merged ones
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
		for i := 0; i+1 < len(node.Content) && merged < maxMergeDepth; i += 2 {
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

// mappings returns the mappings that a merge key refers to.
func mappings(node *yaml.Node) []*yaml.Node {
	node = target(node)
	if node.Kind != yaml.SequenceNode {
		return []*yaml.Node{node}
	}
	var out []*yaml.Node
	for _, one := range node.Content {
		one = target(one)
		if one.Kind == yaml.MappingNode {
			out = append(out, one)
		}
	}
	return out
}
