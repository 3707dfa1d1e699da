package yamledit

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// ApplyToValue returns a decoded value with the change applied. It does not modify root, but the
// result shares the unchanged parts with it.
func (c Change) ApplyToValue(root any) (any, error) {
	if len(c.Path) == 0 {
		return c.Value, nil
	}
	name, below := c.Path[0], c
	below.Path = c.Path[1:]
	last := len(below.Path) == 0
	if root == nil && name == "0" {
		root = []any{}
	} else if root == nil {
		root = map[string]any{}
	}
	var err error
	switch v := root.(type) {
	case map[string]any:
		if _, exists := v[name]; !exists && c.Op == Delete {
			return v, nil
		}
		out := make(map[string]any, len(v)+1)
		maps.Copy(out, v)
		if last && c.Op == Delete {
			delete(out, name)
		} else {
			out[name], err = below.ApplyToValue(v[name])
		}
		return out, err
	case []any:
		i, err := strconv.Atoi(name)
		if err != nil || i < 0 || i > len(v) || i == len(v) && c.Op == Delete {
			return nil, fmt.Errorf("a list of %d items has no item %s", len(v), name)
		}
		out := slices.Clone(v)
		if last && c.Op == Delete {
			return slices.Delete(out, i, i+1), nil
		}
		if last && c.Op == Insert || i == len(v) {
			out = slices.Insert(out, i, nil)
		}
		out[i], err = below.ApplyToValue(out[i])
		return out, err
	}
	return nil, fmt.Errorf("cannot change %s in a scalar", name)
}

// nest returns the value inside the maps and lists that a path names.
func nest(path []string, value any) any {
	out, _ := Change{Path: path, Value: value}.ApplyToValue(nil) // every path fits an empty value
	return out
}
