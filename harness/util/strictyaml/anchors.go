package strictyaml

import (
	"github.com/goccy/go-yaml/ast"

	"reckon.dev/reckon/harness/util/redact"
)

// maxExpandedValues limits the number of values after alias expansion. A few nested aliases can
// produce millions.
const maxExpandedValues = MaxDocumentBytes

// anchors expands a document's aliases. Errors in an expanded value refer to the line of its
// anchor.
type anchors struct {
	doc   *Document
	named map[string]anchored
	// count is the number of values so far, which must not exceed limit.
	count, limit int
}

func newAnchors(d *Document) *anchors {
	return &anchors{doc: d, named: map[string]anchored{}, limit: maxExpandedValues}
}

type anchored struct {
	node ast.Node
	size int
}

// expand returns node with its aliases and merge keys replaced.
func (a *anchors) expand(node ast.Node) (ast.Node, error) {
	var err error
	switch node := node.(type) {
	case *ast.AnchorNode:
		before := a.count
		value, err := a.expand(node.Value)
		a.named[node.Name.GetToken().Value] = anchored{value, a.count - before}
		return value, err
	case *ast.AliasNode:
		return a.alias(node)
	case *ast.StringNode:
		return resolveExponent(node), a.add(node, 1)
	case *ast.SequenceNode:
		for i := range node.Values {
			if node.Values[i], err = a.expand(node.Values[i]); err != nil {
				return nil, err
			}
		}
	case *ast.MappingNode, *ast.MappingValueNode:
		return a.mapping(node)
	}
	return node, a.add(node, 1)
}

func (a *anchors) add(node ast.Node, size int) error {
	a.count += size + len(node.GetPath())/256 // the parser stores its whole path with each value
	if a.count > a.limit {
		return Node{doc: a.doc, node: node}.Errorf("the document is too large, expected at most %d values with any aliases expanded",
			a.limit)
	}
	return nil
}

func (a *anchors) alias(node *ast.AliasNode) (ast.Node, error) {
	name := node.Value.GetToken().Value
	found, ok := a.named[name]
	if !ok {
		name = redact.Name(name)
		return nil, Node{doc: a.doc, node: node}.Errorf("alias *%s is undefined: define the anchor &%s earlier in the file", name, name)
	}
	return found.node, a.add(node, found.size)
}

// mapping expands a mapping's entries. Its own keys take precedence over merged ones, and earlier
// merged keys over later ones (https://yaml.org/type/merge.html).
func (a *anchors) mapping(node ast.Node) (ast.Node, error) {
	var own, merged []*ast.MappingValueNode
	width := len(pairs(node))
	a.count += width * width / 2048 // the parser's time grows quadratically with the number of keys
	for _, kv := range pairs(node) {
		value, err := a.expand(kv.Value)
		if err != nil {
			return nil, err
		}
		if _, merge := kv.Key.(*ast.MergeKeyNode); !merge {
			kv.Value = value
			own = append(own, kv)
			continue
		}
		more := mergeable(value)
		if more == nil {
			return nil, Node{doc: a.doc, node: kv.Value}.Errorf("the merge key << needs a mapping or a list of mappings")
		}
		merged = append(merged, more...)
	}
	if merged == nil {
		return node, a.add(node, 1)
	}
	there := map[string]bool{}
	for _, kv := range own {
		there[keyOf(kv)] = true
	}
	for _, kv := range merged {
		if !there[keyOf(kv)] {
			there[keyOf(kv)] = true
			own = append(own, kv)
		}
	}
	return ast.Mapping(node.GetToken(), false, own...), a.add(node, 1)
}

// mergeable returns the entries of a mapping or a list of mappings, and nil for anything else.
func mergeable(node ast.Node) []*ast.MappingValueNode {
	list, ok := node.(*ast.SequenceNode)
	if !ok {
		return pairs(node)
	}
	out := []*ast.MappingValueNode{}
	for _, value := range list.Values {
		more := pairs(value)
		if more == nil {
			return nil
		}
		out = append(out, more...)
	}
	return out
}
