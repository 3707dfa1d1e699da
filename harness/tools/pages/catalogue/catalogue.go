// Package catalogue generates the pages that compare a controller's versions. For each cell they
// show the prediction, the recorded behavior and the reason for any difference.
package catalogue

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/plan"
)

// Catalogue is the YAML configuration of one page.
type Catalogue struct {
	// Component is the controller whose versions are compared.
	Component string `json:"component"`
	// KubernetesVersions lists the Kubernetes versions to plan. If empty, each drill uses its own.
	KubernetesVersions []string `json:"kubernetes,omitempty"`
	// Drills lists the drills to include.
	Drills []string `json:"drills"`
	// KeyClaimsByScenario lists, for each scenario, the IDs of the predictions that the page always
	// shows.
	KeyClaimsByScenario map[string][]string `json:"tells"`
	// CoverageCases lists the behaviors that the drills should cover.
	CoverageCases []CoverageCase `json:"situations"`
	// ExplainedMismatches explains each difference between a recording and its prediction.
	ExplainedMismatches []MismatchExplanation `json:"disagreements,omitempty"`

	source string
	tables []table
}

// CoverageCase is a behavior that a controller version may get wrong.
type CoverageCase struct {
	Description string `json:"what"`
	// CoveringRows lists the rows that cover the case, as "drill/row".
	CoveringRows []string `json:"rows,omitempty"`
	// NotCovered describes what the rows do not cover, if anything.
	NotCovered string `json:"lacks,omitempty"`
}

// MismatchExplanation gives the reason why some recordings differ from their prediction.
type MismatchExplanation struct {
	Drill string   `json:"drill"`
	Cells []string `json:"cells"`
	// ClaimAndGuardIDs lists the claims and guards that differ.
	ClaimAndGuardIDs []string `json:"of"`
	Reason           string   `json:"why"`
	// UpstreamSource is the upstream file, line and version that cause the difference.
	UpstreamSource string `json:"source"`
}

// Load reads a catalogue and plans its drills. Errors name the source and the line.
func Load(source string, text []byte) (*Catalogue, error) {
	doc, err := strictyaml.Parse(source, text)
	if err != nil {
		return nil, err
	}
	c := &Catalogue{source: source}
	if err := doc.Decode(c); err != nil {
		return nil, err
	}
	for i, name := range c.Drills {
		t, err := planTable(name, c.Component, c.KubernetesVersions)
		if err != nil {
			return nil, doc.Root().Find("drills").Index(i).Errorf("%v", err)
		}
		t.rows = slices.DeleteFunc(t.rows, c.has)
		c.tables = append(c.tables, t)
	}
	for i, s := range c.CoverageCases {
		if err := c.checkCase(s, doc.Root().Find("situations").Index(i)); err != nil {
			return nil, err
		}
	}
	for i, e := range c.ExplainedMismatches {
		if err := c.checkExplanation(e, doc.Root().Find("disagreements").Index(i)); err != nil {
			return nil, err
		}
	}
	return c, c.checkKeyClaims(doc.Root().Find("tells"))
}

func (c *Catalogue) checkCase(s CoverageCase, at strictyaml.Node) error {
	switch {
	case s.Description == "":
		return at.Errorf(`the field "what" is missing`)
	case len(s.CoveringRows) == 0 && s.NotCovered == "":
		return at.Errorf("rows or lacks is missing: list the covering rows, or explain why there are none")
	}
	for i, name := range s.CoveringRows {
		if _, err := c.row(name); err != nil {
			return at.Find("rows").Index(i).Errorf("%v", err)
		}
	}
	return nil
}

func (c *Catalogue) checkExplanation(e MismatchExplanation, at strictyaml.Node) error {
	if len(e.Cells) == 0 || len(e.ClaimAndGuardIDs) == 0 || e.Reason == "" || e.UpstreamSource == "" {
		return at.Errorf(`expected the fields "cells", "of", "why" and "source"`)
	}
	i := slices.IndexFunc(c.tables, func(t table) bool { return t.drill == e.Drill })
	if i < 0 {
		return at.Errorf("no drill %q%s", e.Drill, suggest.DidYouMean(e.Drill, c.Drills))
	}
	var names []string
	for _, r := range c.tables[i].rows {
		for _, cell := range r.cells {
			names = append(names, cell.Name)
		}
	}
	for j, name := range e.Cells {
		if !slices.Contains(names, name) {
			return at.Find("cells").Index(j).Errorf("the drill %s has no cell %q%s", e.Drill, name, suggest.DidYouMean(name, names))
		}
	}
	return nil
}

func (c *Catalogue) checkKeyClaims(at strictyaml.Node) error {
	var names []string
	for _, t := range c.tables {
		for _, r := range t.rows {
			names = append(names, r.scenario)
		}
	}
	for name := range c.KeyClaimsByScenario {
		if !slices.Contains(names, name) {
			return at.Find(name).Errorf("no drill of the catalogue has the scenario %s%s", name, suggest.DidYouMean(name, names))
		}
	}
	return nil
}

// row finds a row by its "drill/row" name.
func (c *Catalogue) row(name string) (row, error) {
	drill, rest, _ := strings.Cut(name, "/")
	i := slices.IndexFunc(c.tables, func(t table) bool { return t.drill == drill })
	if i < 0 {
		return row{}, fmt.Errorf("%q: no drill %q%s, expected drill/row", name, drill, suggest.DidYouMean(drill, c.Drills))
	}
	rows := c.tables[i].rows
	j := slices.IndexFunc(rows, func(r row) bool { return r.name == rest })
	if j < 0 {
		names := lists.Map(rows, func(r row) string { return r.name })
		return row{}, fmt.Errorf("the drill %s has no row %q%s", drill, rest, suggest.DidYouMean(rest, names))
	}
	return rows[j], nil
}

// table holds one drill's rows and its versions, oldest first.
type table struct {
	drill    string
	versions []string
	rows     []row
}

// row groups the cells of a drill that differ only in the component's version.
type row struct {
	name     string
	scenario string
	// cells is keyed by version.
	cells map[string]plan.Cell
}

// has reports whether an earlier drill has the same row. Some drills reuse the cells of others.
func (c *Catalogue) has(r row) bool {
	return slices.ContainsFunc(c.tables, func(t table) bool {
		return slices.ContainsFunc(t.rows, func(other row) bool { return other.name == r.name && bytes.Equal(other.params(), r.params()) })
	})
}

// params returns the parameters that all cells of the row share.
func (r row) params() []byte {
	for _, c := range r.cells {
		return c.Params
	}
	return nil
}

// planTable plans a drill and groups its cells into rows. Each upgrade cell gets its own row, with
// an empty version.
func planTable(name, component string, kubernetes []string) (table, error) {
	d, err := drills.Find(name)
	if err != nil {
		return table{}, err
	}
	if len(kubernetes) == 0 {
		kubernetes = []string{""}
	}
	var cells []plan.Cell
	for _, version := range kubernetes {
		p, err := plan.New(d, plan.Overrides{KubernetesVersion: version}, rolloutvalidation.Validator)
		if err != nil {
			return table{}, err
		}
		cells = append(cells, p.Cells...)
	}
	t := table{drill: name}
	for _, c := range cells {
		version := c.Versions[component]
		if len(c.UpgradeVersions[component]) > 0 {
			version = ""
		}
		if !slices.Contains(t.versions, version) {
			t.versions = append(t.versions, version)
		}
		r := t.at(without(c.Name, component+"="+version), c.Scenario)
		if _, twice := r.cells[version]; twice {
			return table{}, fmt.Errorf("row %s has two cells with version %s", r.name, version)
		}
		r.cells[version] = c
	}
	slices.SortFunc(t.versions, semver.Compare)
	return t, nil
}

// at returns the named row, adding it if needed.
func (t *table) at(name, scenario string) *row {
	i := slices.IndexFunc(t.rows, func(r row) bool { return r.name == name })
	if i < 0 {
		i, t.rows = len(t.rows), append(t.rows, row{name, scenario, map[string]plan.Cell{}})
	}
	return &t.rows[i]
}

// without removes one label from a cell's name.
func without(cell, label string) string {
	return strings.NewReplacer("["+label+"]", "", "["+label+",", "[", ","+label, "").Replace(cell)
}
