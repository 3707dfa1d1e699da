package trackrecord

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
)

const indexHead = `# Recordings of real controllers

This directory has one folder per drill and, inside it, one directory per run. Each run has a recording and the verdict that Reckon
computes from it. ` + "`make track-record`" + ` generates this page.

You can read, re-evaluate and compare the recordings without a cluster:

` + "```sh" + `
reckon report results/baselines/rollback-versions/rollback-window-argo-rollouts-v1.8.2-routing-services-1
reckon judge results/baselines/rollback-versions/*
reckon compare results/baselines/rollback-versions@argo-rollouts=v1.8.2 results/baselines/rollback-versions@argo-rollouts=v1.8.3
` + "```" + `

`

const indexTail = `
## Which runs are committed

The repository keeps a run of each cell that a test or a page uses, such as the [catalogue](../catalogue.md) and the
[track record](../track-record.md). Every later version of Reckon must be able to open and evaluate these recordings.
The quick tests evaluate an eighth of them, the long tier a quarter, and ` + "`make test-wide`" + ` all.

## Update the recordings

| Task | Command |
| --- | --- |
| Record all drills again, on an idle machine | ` + "`make baselines`" + ` |
| Record one group of drills | ` + "`make baselines-rollouts`" + `, or another ` + "`baselines-*`" + ` target |
| Record one drill | ` + "`reckon run DRILL --results bin/baselines && go run ./harness/tools/renew bin/baselines && make track-record`" + ` |
| Update the verdicts after a change to a model, then review their diff | ` + "`make expected-results`" + ` |

A new run replaces a committed one only if its cell, controller version, predictions or results differ. That is why most recordings
are from Kubernetes v1.37.2, although the drills run on the default version.

When you remove a drill or a cell, delete its recordings too. A test reports any that remain.
`

// WriteRecordingIndex writes a Markdown index of the recordings. It fails if a recording's cell is no longer
// in its drill.
func WriteRecordingIndex(w io.Writer, recorded []Baseline) error {
	var b strings.Builder
	b.WriteString(indexHead)
	WriteTableHeader(&b, "Drill", "Description", "Recordings", "Matched the prediction")
	plans := planCache{}
	byDrill := map[string][]Baseline{}
	for _, r := range recorded {
		byDrill[r.Verdict.Drill] = append(byDrill[r.Verdict.Drill], r)
	}
	for _, drill := range slices.Sorted(maps.Keys(byDrill)) {
		d, err := drills.LoadBuiltIn(drill)
		if err != nil {
			return err
		}
		for _, r := range byDrill[drill] {
			if _, err := plans.cell(IssueCell{Drill: drill, KubernetesVersion: chosenKubernetes(r.Verdict),
				Cell: r.Verdict.Cell}); err != nil {
				return fmt.Errorf("%s: %w", r.Dir, err)
			}
		}
		held := lists.Count(byDrill[drill], func(r Baseline) bool { return r.Verdict.Outcome == judge.Pass })
		WriteTableRow(&b, fmt.Sprintf("[%s](%s)", drill, drill), EscapeTableCell(d.Metadata.Summary),
			fmt.Sprint(len(byDrill[drill])), fmt.Sprint(held))
	}
	b.WriteString(indexTail)
	_, err := io.WriteString(w, b.String())
	return err
}

// chosenKubernetes returns the Kubernetes version in the cell's name, or "" if the run used the
// drill's version.
func chosenKubernetes(v judge.Verdict) string {
	for _, c := range v.Components {
		if c.Name == scenario.Kubernetes && strings.Contains(v.Cell, c.Name+"="+c.Version) {
			return c.Version
		}
	}
	return ""
}
