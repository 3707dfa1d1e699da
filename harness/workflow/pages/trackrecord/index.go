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

A folder for each drill, and in it a directory for each run, by the names of its cell: the recording, and the verdict that today's models
give. This page is made by ` + "`make track-record`" + `.

` + "```sh" + `
reckon report results/baselines/rollback-versions/rollback-window-argo-rollouts-v1.8.2-routing-services-1
reckon judge results/baselines/rollback-versions/*
reckon compare results/baselines/rollback-versions@argo-rollouts=v1.8.2 results/baselines/rollback-versions@argo-rollouts=v1.8.3
` + "```" + `

`

const indexTail = `
## What is committed, and how it is renewed

- A run of each cell that a page tells of or a test reads. The [catalogue](../catalogue.md) and the [track record](../track-record.md) are made of
  verdicts, gates and bisections of recordings.
- Recordings are for ever: every later version opens and judges them. Tests judge a fourth of them, ` + "`make test-wide`" + ` all.
- ` + "`make baselines`" + ` runs the drills again, on a machine that does nothing else; ` + "`make baselines-rollouts`" +
	` and others do a part. A run that
  has the same cell, controller version, predictions and results as the committed one does not replace it. So most recordings are
  from Kubernetes v1.37.2, although the drills run on the default version.
- One drill: ` + "`reckon run DRILL --results bin/baselines`" + `, then ` + "`go run ./results/renew bin/baselines`" +
	` and ` + "`make track-record`" + `.
- After a change of a model: ` + "`go test ./scenarios -run TestBaselines -update`" +
	` writes the verdicts anew, and their diff says what changed.
- A recording whose drill or cell is gone is to be deleted: a test names it.
`

// WriteRecordingIndex writes a Markdown index of the recordings. It fails if a recording's cell is no longer
// in its drill.
func WriteRecordingIndex(w io.Writer, recorded []Baseline) error {
	var b strings.Builder
	b.WriteString(indexHead)
	WriteTableHeader(&b, "Folder", "Drill", "Recordings", "As predicted")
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
