package plan

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/scenarios"
)

// axis is one dimension of a drill's test matrix: a parameter or component, the values to try, and the
// source location of each value.
type axis struct {
	key    string
	values []any
	at     []location
}

func cellsOf(d *drills.Drill, i int, w parsedOverrides) ([]Cell, error) {
	sc, node := d.Spec.Scenarios[i], d.ScenarioNode(i)
	s, err := scenarios.Get(sc.Name)
	if err != nil {
		return nil, err
	}
	if err := checkMatrixComponents(d, sc, node, s, w); err != nil {
		return nil, err
	}
	axes := axesOf(d, sc, node, s, w)
	var out []Cell
	for _, pick := range combinations(axes) {
		cell, err := w.cell(d, sc, node, s, axes, pick)
		if err != nil {
			return nil, err
		}
		out = append(out, cell)
	}
	return out, nil
}

// checkMatrixComponents rejects a matrix over a component that this provider does not use.
func checkMatrixComponents(d *drills.Drill, sc drills.Scenario, node strictyaml.Node, s scenario.Scenario, w parsedOverrides) error {
	here := scenario.VersionedComponents(s, w.capabilities(d))
	for _, key := range slices.Sorted(maps.Keys(sc.Matrix)) {
		if !slices.Contains(here, key) && slices.Contains(scenario.VersionedComponents(s, cluster.AllCapabilities()), key) {
			return node.Find("matrix", key).Errorf("%s is not used by scenario %s on provider %s; available components: %s",
				key, sc.Name, w.providerOf(d), strings.Join(here, ", "))
		}
	}
	return nil
}

// These limit the matrix of one scenario, and all of a drill together. More is probably a mistake.
const maxCells, maxDrillCells = 1000, 100_000

// checkCellCount rejects a drill with too many cells, before any of them is planned.
func checkCellCount(d *drills.Drill, w parsedOverrides) error {
	total := 0
	for i, sc := range d.Spec.Scenarios {
		s, _ := scenarios.Get(sc.Name) // parseOverrides has found it
		node, count := d.ScenarioNode(i), 1
		for _, a := range axesOf(d, sc, node, s, w) {
			count *= len(a.values)
			if count > maxCells {
				return node.Find("matrix").Errorf("the matrix has more than %d cells", maxCells)
			}
		}
		total += count
		if total > maxDrillCells {
			return node.Errorf("the drill has more than %d cells; split it into several", maxDrillCells)
		}
	}
	return nil
}

// axesOf returns the matrix axes: components, then parameters, each sorted by name so that plans
// are stable.
func axesOf(d *drills.Drill, sc drills.Scenario, node strictyaml.Node, s scenario.Scenario, w parsedOverrides) []axis {
	var out []axis
	add := func(key string) {
		a, list := axis{key: key, values: sc.Matrix[key]}, node.Find("matrix", key)
		if a.values == nil {
			a.values, list = d.Spec.Releases[key], d.YAMLNodeAt("spec", "releases", key)
		}
		for j := range a.values {
			a.at = append(a.at, location{node: list.Index(j)})
		}
		out = append(out, a)
	}
	versioned := scenario.VersionedComponents(s, w.capabilities(d))
	for _, component := range versioned {
		if v, ok := w.versions[component]; ok {
			out = append(out, axis{key: component, values: []any{v.version}, at: []location{{flag: v.flag}}})
		} else if sc.Matrix[component] != nil || d.Spec.Releases[component] != nil {
			add(component)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(sc.Matrix)) {
		if _, set := w.set[key]; !set && !slices.Contains(versioned, key) {
			add(key)
		}
	}
	return out
}

// combinations returns every way to pick one value from each axis, as indexes into the axes' values.
// The last axis varies fastest.
func combinations(axes []axis) [][]int {
	picks := [][]int{nil}
	for _, a := range axes {
		var longer [][]int
		for _, pick := range picks {
			for i := range a.values {
				longer = append(longer, append(slices.Clone(pick), i))
			}
		}
		picks = longer
	}
	return picks
}

// applyAxis sets the component version or parameter named key to value. It returns the text
// "key=value" for the cell's name.
func applyAxis(cell *Cell, params any, versioned []string, key string, value any, at strictyaml.Node) (string, error) {
	if slices.Contains(versioned, key) {
		version, ok := value.(string)
		if !ok {
			return "", at.Errorf("expected a version string, such as v1.8.2")
		}
		if err := drills.CheckVersion(version); err != nil {
			return "", at.Errorf("%v", err)
		}
		cell.Versions[key] = version
		return key + "=" + version, nil
	}
	if err := at.WrapInKey(key).Decode(params); err != nil {
		return "", err
	}
	text, err := json.Marshal(value)
	if err != nil {
		return "", at.Errorf("%v", err)
	}
	return key + "=" + strings.Trim(string(text), `"`), nil
}
