package fixer

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/check/rules"
)

// checkedState is the check of the files with some edits in memory. It must be closed.
type checkedState struct {
	*check.Inspection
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

func checkEdited(ctx context.Context, q check.Request, files render.EditedFiles) (*checkedState, error) {
	s := &checkedState{files: files, counts: map[findingKind]int{}}
	q.Render.Edited = files
	q.DefersFixes = true
	var err error
	if s.Inspection, err = check.Inspect(ctx, q); err != nil {
		return nil, err
	}
	for _, f := range s.shown() {
		s.counts[kindOf(f)]++
	}
	return s, nil
}

func (s *checkedState) close() {
	if s != nil {
		s.Close()
	}
}

// shown returns the findings of all severities that are not accepted.
func (s *checkedState) shown() []findings.Finding {
	return slices.Concat(s.Report.Findings, s.Report.Advisories)
}

// A workloadHarm is an error with the reasons that forbid a change, for each workload that has one.
type workloadHarm struct {
	error
	reasons map[findings.WorkloadRef]string
}

// regression returns the harm of the step from was to now, or nil.
func (s Selection) regression(was, now *checkedState, step []*candidate) error {
	before, after := was.Report, now.Report
	// Compare would also count a source that was not rendered before, if the change edits one of its files.
	type failure struct{ file, name, cause string }
	failureOf := func(s findings.UnrenderedSource) failure { return failure{s.Location.File, s.Name, s.Cause} }
	known := lists.IndexBy(before.Coverage.Hiding(), failureOf)
	for _, s := range after.Coverage.Hiding() {
		if known[failureOf(s)] == nil {
			return fmt.Errorf("with it, %s cannot be rendered", s.Location.File)
		}
	}
	compared := *after
	compared.Compare(before, "", "")
	added := slices.Concat(compared.Diff.Added, compared.Diff.AddedAdvisories)
	for _, f := range now.FindingsSince(was.Inspection) {
		if now.Settings().Rules[string(f.Rule)] != settingsfile.LevelOff {
			added = append(added, f.Finding)
		}
	}
	if reason := s.objection(added); reason != "" {
		harm := workloadHarm{errors.New(reason), map[findings.WorkloadRef]string{}}
		for workload, same := range lists.IndexBy(added, func(f findings.Finding) findings.WorkloadRef { return kindOf(f).workload }) {
			harm.reasons[workload] = s.objection(same)
		}
		return harm
	}
	if after.Coverage.Total().Checked < before.Coverage.Total().Checked {
		return errors.New("with it, a workload can no longer be checked")
	}
	if err := unknownSpillover(now.Manifests, step); err != nil {
		return err
	}
	return s.spillover(was, now, step)
}

// objection describes a new or worse finding that forbids a fix, or returns "". Naming the rules allows warnings.
func (s Selection) objection(added []findings.Finding) (reason string) {
	for _, f := range added {
		switch name := rules.NameWithSource(f.WorkloadName, f.DeployedAs); {
		case f.Source != nil:
		case f.Severity == findings.SeverityError:
			return fmt.Sprintf("it adds the error %s to %s", f.Rule, name)
		case rules.RuleOf(f).NeedsService: // a repaired Service only reveals these
		case f.Severity == findings.SeverityWarning && len(s.Rules) == 0 && reason == "":
			reason = fmt.Sprintf("it adds or worsens the warning %s of %s; select the fix with --rule to apply it "+
				"anyway", f.Rule, name)
		}
	}
	return reason
}
