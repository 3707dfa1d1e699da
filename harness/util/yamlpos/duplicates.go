package yamlpos

import (
	"slices"
	"strconv"

	"go.yaml.in/yaml/v3"
)

// DuplicateKeyPaths returns the paths, relative to below, of the keys that a mapping has more than once.
// A key that repeats the same scalar is harmless and not returned.
func (t *Source) DuplicateKeyPaths(below ...string) [][]string {
	var out [][]string
	for _, node := range t.documents {
		for i := 0; i < len(below) && node != nil; i++ {
			_, node = entry(target(node), below[i], 0)
		}
		if node != nil {
			out = append(out, duplicates(node, nil)...)
		}
	}
	return out
}

// duplicates returns the paths of the repeated mapping keys below node. It does not follow aliases,
// because their anchors are visited anyway and aliases may form cycles.
func duplicates(node *yaml.Node, path []string) [][]string {
	var out [][]string
	switch node.Kind {
	case yaml.SequenceNode:
		for i, item := range node.Content {
			out = append(out, duplicates(item, append(path, strconv.Itoa(i)))...)
		}
	case yaml.MappingNode:
		last, reported := map[string]*yaml.Node{}, map[string]bool{}
		for i := len(node.Content) - 2; i >= 0; i -= 2 {
			key, value := node.Content[i], node.Content[i+1]
			switch winner := last[key.Value]; {
			case key.Tag == "!!merge" || reported[key.Value]:
			case winner == nil:
				last[key.Value] = value
				out = slices.Concat(duplicates(value, append(path, key.Value)), out)
			case winner.Kind != yaml.ScalarNode || value.Kind != yaml.ScalarNode || winner.Value != value.Value:
				reported[key.Value] = true
				out = slices.Insert(out, 0, slices.Concat(path, []string{key.Value}))
			}
		}
	}
	return out
}
