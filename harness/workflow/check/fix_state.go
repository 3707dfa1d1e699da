package check

import (
	"context"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
)

// checkedState is the check of the files with some edits in memory. It must be closed.
type checkedState struct {
	*Inspection
	proposals
	files render.EditedFiles
	// counts has the number of findings of each kind that the report shows.
	counts map[findingKind]int
}

// findingKind identifies a workload's findings of one rule and severity, even if their lines move.
type findingKind struct {
	rule     findings.RuleID
	severity findings.Severity
	workload findings.WorkloadRef
}

func kindOf(f findings.Finding) findingKind {
	f.Manifest.Line = 0
	return findingKind{f.Rule, f.Severity, f.Workload()}
}

func (q Request) checkEdited(ctx context.Context, files render.EditedFiles) (*checkedState, error) {
	s := &checkedState{files: files, counts: map[findingKind]int{}}
	q.Render.Edited, q.proposals = files, &s.proposals
	var err error
	if s.Inspection, err = Inspect(ctx, q); err != nil {
		return nil, err
	}
	for _, f := range s.shown() {
		s.counts[kindOf(f)]++
	}
	return s, nil
}

func (s *checkedState) close() { s.source.Close() }

// shown returns the findings of all severities that are not accepted.
func (s *checkedState) shown() []findings.Finding {
	return slices.Concat(s.Report.Findings, s.Report.Advisories)
}

// regression describes an error that is new or worse after a change, or returns "".
func regression(before, after *findings.Report) string {
	// Compare would also count a source that was not rendered before, if the change edits one of its files.
	type failure struct{ file, name, cause string }
	failureOf := func(s findings.UnrenderedSource) failure { return failure{s.Location.File, s.Name, s.Cause} }
	known := lists.IndexBy(before.Coverage.Hiding(), failureOf)
	for _, s := range after.Coverage.Hiding() {
		if known[failureOf(s)] == nil {
			return "with it, " + s.Location.File + " cannot be rendered"
		}
	}
	compared := *after
	compared.Compare(before, "", "")
	for _, f := range compared.Diff.Added {
		switch {
		case f.Source != nil || f.Severity != findings.SeverityError:
		case f.DeployedAs != "":
			return fmt.Sprintf("it adds the error %s to %s (%s)", f.Rule, f.WorkloadName, f.DeployedAs)
		default:
			return fmt.Sprintf("it adds the error %s to %s", f.Rule, f.WorkloadName)
		}
	}
	if after.Coverage.Total().Checked < before.Coverage.Total().Checked {
		return "with it, a workload can no longer be checked"
	}
	return ""
}
