package fixer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/util/wildcard"
	"reckon.dev/reckon/harness/workflow/check/fielddiff"
	"reckon.dev/reckon/harness/workflow/check/rules"
	"reckon.dev/reckon/harness/workflow/check/verify"
)

// A Selection chooses findings and their fixes. The zero value selects the first fix of every error
// and warning.
type Selection struct {
	// Rules maps each selected rule to the number of its fix, from 1.
	Rules map[findings.RuleID]int
	// Workloads holds patterns for NAME or NAMESPACE/NAME.
	Workloads []string
}

// A candidate is a selected finding with its selected fix.
type candidate struct {
	finding rules.Finding
	kind    findingKind
	findings.FixOutcome
	edits []render.Edit
	patch render.Patch
	// isConfined and sharers are as in Trial.
	isConfined bool
	sharers    []manifest.Object
	// harm is the Obstacle, if the check of the changed files has found it.
	harm string
}

// selectWorkloads returns the workloads that the patterns match. It also returns an error if one matches none.
func (s Selection) selectWorkloads(f *manifest.Set) (_ map[findings.WorkloadRef]bool, err error) {
	all, out := rules.WorkloadsOf(f), map[findings.WorkloadRef]bool{}
	for _, pattern := range s.Workloads {
		matches, name := wildcard.Compile(pattern, wildcard.Braces), func(o manifest.Object) string { return o.GetName() }
		if strings.Contains(pattern, "/") {
			name = manifest.Object.QualifiedName
		}
		found := lists.Filter(all, func(o manifest.Object) bool { return matches(name(o)) })
		if len(found) == 0 && err == nil {
			names := lists.Unique(lists.Map(all, name))
			err = fmt.Errorf("--workload %s: no workload matches%s; the files contain %s", pattern,
				suggest.DidYouMean(pattern, names), cmp.Or(suggest.List(names, 8), "none"))
		}
		for _, o := range found {
			out[rules.RefOf(o)] = true
		}
	}
	return out, err
}

// candidates returns the selected findings that the report shows and that propose a fix, worst first.
// The report has no finding that is accepted or whose rule is off.
func (s Selection) candidates(in *checkedState) ([]*candidate, error) {
	workloads, err := s.selectWorkloads(in.Manifests)
	type key struct {
		rule     findings.RuleID
		workload findings.WorkloadRef
		sentence string
	}
	keyOf := func(f findings.Finding) key { return key{f.Rule, f.Workload(), f.Sentence()} }
	proposed := lists.IndexBy(in.Verifier().Found, func(f rules.Finding) key { return keyOf(f.Finding) })
	shown := in.shown()
	slices.SortStableFunc(shown, func(a, b findings.Finding) int {
		return cmp.Or(a.Severity.Compare(b.Severity), cmp.Compare(b.Magnitude(), a.Magnitude()))
	})
	var out []*candidate
	for _, f := range shown {
		isSelected := s.Rules[f.Rule] > 0 || len(s.Rules) == 0 && f.Severity != findings.SeverityInfo
		same := proposed[keyOf(f)]
		if !isSelected || len(s.Workloads) > 0 && !workloads[f.Workload()] || len(same) == 0 {
			continue
		}
		proposed[keyOf(f)] = same[1:]
		if one := same[0]; one.Object.Unstructured != nil && slices.ContainsFunc(one.Proposed, rules.Fix.HasEdits) {
			out = append(out, &candidate{finding: one, kind: kindOf(f),
				FixOutcome: findings.FixOutcome{Rule: f.Rule, Workload: f.Workload()}})
		}
	}
	return out, err
}

// choose verifies a finding's fixes up to the one that a report shows under a number, and stores that
// one in c. It never falls back to a later fix, because those are more drastic. After c has done harm, it
// looks for a patch that leaves other releases and overlays as they are.
func (s Selection) choose(v *verify.Verifier, c *candidate) {
	f, offered, number := c.finding, len(c.finding.Fixes), max(1, s.Rules[c.Rule])
	for _, p := range f.Proposed {
		t := v.Try(f, p, c.harm != "")
		fix, ok := t.Offer(f, p)
		if !ok {
			continue
		}
		offered++
		if offered < number {
			continue
		}
		if offered > number {
			fix = f.Fixes[number-1]
		}
		c.Description, c.Cost = fix.Description, fix.Cost
		if offered > number || fix.Unverified {
			c.Obstacle = "Reckon cannot verify it, so it must be made by hand"
			return
		}
		c.edits, c.patch, c.isConfined, c.sharers = p.Edits, t.Patch, t.IsConfined, t.Sharers
		c.Cost, c.Files, c.Edits = t.CostOf(f, p.Cost, ""), t.Patch.Files(), describeEdits(p.Edits)
		c.SharedWith = nil
		if len(t.Patch.SharedFiles) > 0 {
			c.SharedWith = lists.Map(t.Sharers, rules.RefOf)
		}
		if t.PatchErr != nil {
			c.Obstacle = cmp.Or(p.Obstacle, c.harm, t.PatchErr.Error())
		} else {
			c.Obstacle = s.objectionTo(v, f, p)
		}
		return
	}
	c.Obstacle = fmt.Sprintf("the problem has no fix %d; fixes that work: %d", number, offered)
}

// describeEdits returns the fields that edits change.
func describeEdits(edits []render.Edit) (out []findings.ObjectEdit) {
	edited, _ := render.ApplyEdits(edits) // a trial has applied them
	for _, same := range lists.GroupBy(edits, func(e render.Edit) rules.ObjectID { return rules.IDOf(e.Object) }) {
		o := same[0].Object
		fields := fielddiff.Diff("", fielddiff.Redacted(o), fielddiff.Redacted(edited.Of(o)))
		out = append(out, findings.ObjectEdit{Object: o.String(), Fields: fields})
	}
	return out
}

// explainIdleRules tells for each named rule without an outcome why it had nothing to fix.
func (s Selection) explainIdleRules(in *checkedState, outcomes []findings.FixOutcome) (notes []string) {
	for _, id := range slices.Sorted(maps.Keys(s.Rules)) {
		reason := "it has no problem"
		switch {
		case slices.ContainsFunc(outcomes, func(o findings.FixOutcome) bool { return o.Rule == id }):
			continue
		case in.Settings().Rules[string(id)] == settingsfile.LevelOff:
			reason = "it is off in " + in.Settings().Name
		case slices.ContainsFunc(in.shown(), func(f findings.Finding) bool { return f.Rule == id }):
			reason = "no selected problem has a fix that edits a file"
		case slices.ContainsFunc(in.Verifier().Found, func(f rules.Finding) bool { return f.Rule == id }):
			reason = "its problems are accepted"
		}
		notes = append(notes, fmt.Sprintf("--rule %s fixes nothing, because %s.", id, reason))
	}
	return notes
}

// objectionTo returns why a selection does not allow a fix, whatever files it changes, or "".
func (s Selection) objectionTo(v *verify.Verifier, f rules.Finding, p rules.Fix) string {
	if p.Obstacle != "" || len(s.Rules) > 0 {
		return p.Obstacle
	}
	if risk := v.RiskOf(f, p); risk != "" {
		return fmt.Sprintf("%s; --rule %s applies it anyway", risk, f.Rule)
	}
	return ""
}
