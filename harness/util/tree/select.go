package tree

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Node is a value in a tree, with its path.
type Node struct {
	Path  []string
	Value any
}

// Map returns the value if it is a map, or else nil.
func (n Node) Map() map[string]any {
	out, _ := n.Value.(map[string]any)
	return out
}

// Children returns the items of a list, or the entries of a map in the order of their keys.
func (n Node) Children() []Node {
	out := n.items()
	for _, key := range slices.Sorted(maps.Keys(n.Map())) {
		out = append(out, n.child(key, n.Map()[key]))
	}
	return out
}

func (n Node) items() (out []Node) {
	items, _ := n.Value.([]any)
	for i, item := range items {
		out = append(out, n.child(strconv.Itoa(i), item))
	}
	return out
}

func (n Node) child(name string, value any) Node {
	return Node{slices.Concat(n.Path, []string{name}), value}
}

// Select returns the values other than null at patterns such as "spec.http.*.route". A * stands for
// each item of a list and each entry of a map.
func Select(m map[string]any, patterns ...string) []Node {
	return selectNodes(m, patterns, Node.Children)
}

// SelectInLists is like Select, but a * stands only for the items of a list.
func SelectInLists(m map[string]any, patterns ...string) []Node {
	return selectNodes(m, patterns, Node.items)
}

func selectNodes(m map[string]any, patterns []string, expand func(Node) []Node) (out []Node) {
	var descend func(n Node, keys []string)
	descend = func(n Node, keys []string) {
		switch {
		case n.Value == nil:
		case len(keys) == 0:
			out = append(out, n)
		case keys[0] == "*":
			for _, child := range expand(n) {
				descend(child, keys[1:])
			}
		default:
			descend(n.child(keys[0], n.Map()[keys[0]]), keys[1:])
		}
	}
	for _, pattern := range patterns {
		descend(Node{Value: m}, strings.Split(pattern, "."))
	}
	return out
}

// Names returns the values that are non-empty strings.
func Names(nodes []Node) (names []string) {
	for _, n := range nodes {
		if name, _ := n.Value.(string); name != "" {
			names = append(names, name)
		}
	}
	return names
}
