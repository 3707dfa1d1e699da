package gate

import (
	"cmp"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/util/lists"
)

// A WorkloadResult is what an upgrade changes for one of the user's workloads.
type WorkloadResult struct {
	Name string `json:"name"`
	// Case is the number of the case that ran the workload, or one like it.
	Case int `json:"case,omitempty"`
	// Changes lists the IDs of the changes that this case shows. MayAffect lists those that only other cases
	// show, with fields that the workload has.
	Changes   []string `json:"changes,omitempty"`
	MayAffect []string `json:"mayAffect,omitempty"`
	// Gap gives the reason if some moves of the script were not compared.
	Gap string `json:"gap,omitempty"`
	// Replaced lists the workload's fields that could not run.
	Replaced []string `json:"replaced,omitempty"`
}

// AddWorkloads adds the result of each of the user's workloads. Call it after AddCases. A workload that cannot
// run, or of whose moves too few were compared, leaves the gate undecided. So does each of the unread sources.
func (d *Decision) AddWorkloads(workloads []changes.Workload, unread []string, cases []CaseResult) {
	missing := slices.Clone(unread)
	for _, w := range workloads {
		c, hasCase := lists.Find(cases, func(c CaseResult) bool { return c.Number == w.Case })
		out := WorkloadResult{Name: w.Name, Case: w.Case, Gap: c.gap(), Replaced: w.Replaced}
		if !hasCase {
			out.Gap = cmp.Or(w.NotRun, "another shard runs it")
		}
		for _, e := range d.Changes {
			if slices.Contains(e.Workloads, w.Name) {
				out.Changes = append(out.Changes, e.ID)
			} else if slices.Contains(e.MayAffect, w.Name) {
				out.MayAffect = append(out.MayAffect, e.ID)
			}
		}
		d.Workloads = append(d.Workloads, out)
		switch {
		case c.isRepaired():
		case w.NotRun != "" || c.IsEndingShared || c.HasNoPods:
			missing = append(missing, w.Name+" cannot run: "+out.Gap)
		case c.IsComplete && c.hasTooFewMoves():
			missing = append(missing, w.Name+": "+out.Gap)
		}
	}
	if len(missing) > 0 {
		d.Add(CellResult{CellID: compare.CellID{Cell: "your manifests"}, Class: Inconclusive, Reasons: missing,
			PairIndex: -1})
	}
}

// gap returns why some moves of a case were not compared, or "".
func (c CaseResult) gap() string {
	switch {
	case c.IsEndingShared:
		return "on both versions, " + c.FirstEnding
	case c.isRepaired():
		return "on the old version, " + c.FirstEnding + ", so no later move has a state to start from"
	case !c.IsComplete:
		return cmp.Or(c.Failure, "it has no complete run on each version")
	case c.HasNoPods:
		return "it gets no pod on either version, as when the API server rejects one of its objects"
	case c.MissingMoves > 0:
		return fmt.Sprintf("the new version has not made %d of the %d moves", c.MissingMoves, c.Moves+c.MissingMoves)
	}
	return ""
}
