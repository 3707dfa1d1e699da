package compare

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
)

// cellRuns holds the repeated runs of one scenario with the same parameters and versions.
type cellRuns struct {
	key  string
	name CellID
	runs []JudgedRun
}

// groupSides groups the baseline runs and the candidate runs by scenario and parameters. If both
// sets contain several component versions of the same combination, the versions also become part of
// the key by which groups are paired.
func groupSides(nameA string, a []JudgedRun, nameB string, b []JudgedRun) (before, after []cellRuns, err error) {
	before, errA := group(nameA, a, unversionedName)
	after, errB := group(nameB, b, unversionedName)
	if errA == nil || errB == nil {
		return before, after, cmp.Or(errA, errB)
	}
	whole := func(h recording.Header) string { return h.Cell }
	before, errA = group(nameA, a, whole)
	after, errB = group(nameB, b, whole)
	return before, after, cmp.Or(errA, errB)
}

// group collects the runs that have the same scenario, cluster provider and parameters, in order of
// appearance. If the named function returns names that include versions, each version gets its own
// group.
func group(side string, runs []JudgedRun, named func(recording.Header) string) ([]cellRuns, error) {
	var out []cellRuns
	for _, r := range runs {
		name := nameOf(r)
		key := strings.Join([]string{name.Scenario, name.Provider, string(recording.ParamsWithoutNotes(name.Params))}, "\x00")
		name.Cell = named(r.Header)
		if name.Cell != unversionedName(r.Header) {
			key += "\x00" + name.Cell
		}
		g := find(out, key)
		if g == nil {
			out = append(out, cellRuns{key: key, name: name})
			g = &out[len(out)-1]
		}
		if len(g.runs) > 0 && versions(g.runs[0].Header) != versions(r.Header) {
			return nil, fmt.Errorf("%s has runs of %s with different versions (%s; and %s); select one with NAME@COMPONENT=VERSION",
				side, g.name.Cell, versions(g.runs[0].Header), versions(r.Header))
		}
		g.runs = append(g.runs, r)
	}
	return out, nil
}

func find(all []cellRuns, key string) *cellRuns {
	i := slices.IndexFunc(all, func(c cellRuns) bool { return c.key == key })
	if i < 0 {
		return nil
	}
	return &all[i]
}

func nameOf(r JudgedRun) CellID {
	params := r.Params
	if len(params) == 0 {
		params = r.Header.Params
	}
	return CellID{Scenario: r.Header.Scenario, Cell: unversionedName(r.Header), Provider: r.Header.Cluster.Provider,
		Params: bytes.TrimSpace(params)}
}

// unversionedName returns the name of a run's cell without component versions:
// "rollback-window[routing=subsets]".
func unversionedName(h recording.Header) string {
	name, list, ok := strings.Cut(strings.TrimSuffix(h.Cell, "]"), "[")
	if !ok {
		return h.Cell
	}
	var labels []string
	for label := range strings.SplitSeq(list, ",") {
		key, _, _ := strings.Cut(label, "=")
		if !slices.ContainsFunc(h.Components, func(c recording.Component) bool { return c.Name == key }) {
			labels = append(labels, label)
		}
	}
	if len(labels) == 0 {
		return name
	}
	return name + "[" + strings.Join(labels, ",") + "]"
}

// versions returns the versions of all components as one comparable string.
func versions(h recording.Header) string { return strings.Join(versionsOf(h), ", ") }

func versionsOf(h recording.Header) []string {
	out := recording.DescribeComponents(h.Components)
	slices.Sort(out)
	return out
}

func (c cellRuns) valid() []JudgedRun {
	return slices.DeleteFunc(slices.Clone(c.runs), func(r JudgedRun) bool {
		return r.Verdict.Outcome == judge.Invalid || r.SeriesSet == nil || r.Mesh != nil && r.Mesh.Side == nil
	})
}

func (c cellRuns) side() RunSetSummary {
	out := RunSetSummary{ValidRunCount: len(c.valid()), Outcomes: map[judge.Outcome]int{}, Versions: versionsOf(c.runs[0].Header),
		PredictionModelName: c.runs[0].Verdict.Model}
	for _, r := range c.runs {
		out.Outcomes[r.Verdict.Outcome]++
		out.RunIDs = append(out.RunIDs, r.Header.RunID)
		out.Verdicts = append(out.Verdicts, r.Verdict)
	}
	return out
}

// missing returns a message that none of the runs is valid, with the first reason that they give.
// It returns nil if there is a valid run.
func (c cellRuns) missing(side string, valid []JudgedRun) []string {
	if len(valid) > 0 {
		return nil
	}
	text := fmt.Sprintf("%s has no valid run", side)
	for _, r := range c.runs {
		if len(r.Verdict.Reasons) > 0 {
			return []string{text + " (" + r.Verdict.Reasons[0] + ")"}
		}
	}
	return []string{text}
}
