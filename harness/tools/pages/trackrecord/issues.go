// Package trackrecord generates the page that compares public bug reports with recordings of real
// controllers. Each entry shows the prediction, the observation and a command to reproduce it.
package trackrecord

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/workflow/plan"
)

// Issue is one public bug report.
type Issue struct {
	// URL links to the report, and Summary describes it in one sentence.
	URL     string `json:"url"`
	Summary string `json:"about"`
	// AffectedVersion and UnaffectedVersion are the affected and unaffected versions according to the report.
	AffectedVersion   string `json:"bad"`
	UnaffectedVersion string `json:"good"`
	// ContradictingSource cites the controller's source code (file, line and version) if it contradicts the
	// report.
	ContradictingSource string `json:"source,omitempty"`
	// ReproducingCells lists the cells that reproduce the issue, if any.
	ReproducingCells []IssueCell `json:"runs,omitempty"`
}

// IssueCell names a cell that reproduces an issue, and its relevant claims and guards.
type IssueCell struct {
	Drill string `json:"drill"`
	// KubernetesVersion overrides the drill's version, which then appears in the cell's name.
	KubernetesVersion string `json:"kubernetes,omitempty"`
	Cell              string `json:"cell"`
	// ClaimAndGuardIDs lists the IDs of the claims and guards to display.
	ClaimAndGuardIDs []string `json:"shows"`
	// IsFeatured puts the issue and this cell's command at the top of the page.
	IsFeatured bool `json:"featured,omitempty"`

	// cell is the planned cell that Drill and Cell name. LoadIssues sets it.
	cell plan.Cell
}

// LoadIssues reads the list of issues. Errors name the source and the line.
func LoadIssues(source string, text []byte) ([]Issue, error) {
	doc, err := strictyaml.Parse(source, text)
	if err != nil {
		return nil, err
	}
	var list struct {
		Issues []Issue `json:"issues"`
	}
	if err := doc.Decode(&list); err != nil {
		return nil, err
	}
	plans := planCache{}
	for i, issue := range list.Issues {
		at := doc.Root().Find("issues").Index(i)
		for field, value := range map[string]string{"url": issue.URL, "about": issue.Summary, "bad": issue.AffectedVersion,
			"good": issue.UnaffectedVersion} {
			if value == "" {
				return nil, at.Errorf("%s is missing", field)
			}
		}
		for j := range issue.ReproducingCells {
			run := &issue.ReproducingCells[j]
			if run.cell, err = plans.cell(*run); err != nil {
				return nil, at.Find("runs").Index(j).Errorf("%v", err)
			}
			if len(run.ClaimAndGuardIDs) == 0 {
				return nil, at.Find("runs").Index(j).Errorf("shows is missing: list the claims and guards that demonstrate the issue")
			}
		}
	}
	return list.Issues, nil
}

// planCache caches plans by drill and Kubernetes version, because some drills have hundreds of
// cells.
type planCache map[[2]string]*plan.Plan

// cell finds r in its drill's current plan.
func (p planCache) cell(r IssueCell) (plan.Cell, error) {
	of := [2]string{r.Drill, r.KubernetesVersion}
	if p[of] == nil {
		d, err := drills.Find(r.Drill)
		if err != nil {
			return plan.Cell{}, err
		}
		if p[of], err = plan.New(d, plan.Overrides{KubernetesVersion: r.KubernetesVersion}, rolloutvalidation.Validator); err != nil {
			return plan.Cell{}, err
		}
	}
	cells := p[of].Cells
	i := slices.IndexFunc(cells, func(c plan.Cell) bool { return c.Name == r.Cell })
	if i < 0 {
		return plan.Cell{}, fmt.Errorf("the drill %s has no cell %s", r.Drill, r.Cell)
	}
	return cells[i], nil
}
