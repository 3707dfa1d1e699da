package check

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/parallel"
	"reckon.dev/reckon/scenarios"
)

// reportBuilder turns rule results into findings.
type reportBuilder struct {
	Options
	*evaluator
}

// buildReport collects the findings for all workloads.
func buildReport(f *manifest.Set, o Options, a *evaluator, groups []*specGroup) *findings.Report {
	out := &findings.Report{ArgoRolloutsVersion: o.ArgoRolloutsVersion, Findings: []findings.Finding{},
		GuardDescriptions: map[string]string{}}
	used := scenario.VersionSet{}
	used.Add(scenario.ArgoRollouts, o.ArgoRolloutsVersion)
	used.Add(scenario.Kubernetes, kubernetesVersion)
	out.AddCaveats(findings.Location{}, used.CoverageNotes()...)
	for _, p := range f.Problems {
		if p.MayHideWorkload() { // the unreadable document may have been a Rollout
			out.Findings = append(out.Findings, unchecked("", parseLocation(p.Location), p.Text))
		}
	}
	var members []rolloutEntry
	var of []*specGroup
	for _, k := range groups {
		for _, m := range k.members {
			members, of = append(members, m), append(of, k)
		}
	}
	w := &reportBuilder{o, a}
	found := make([][]findings.Finding, len(members))
	parallel.For(len(members), func(i int) { found[i] = w.rolloutFindings(members[i], of[i]) })
	for i, m := range members {
		out.Rollouts = append(out.Rollouts, rolloutOf(m.Object))
		for _, one := range found[i] {
			w.addFinding(out, one)
		}
	}
	if w.addWorkloadFindings(f, out); o.FaultSearchDuration > 0 {
		w.addSearchFindings(groups, out)
	}
	for _, r := range f.UnavailableSources {
		out.Notes = append(out.Notes, "not checked: "+r.String())
	}
	out.Skipped, out.Warnings = skippedRules(groups), w.warnings(f)
	return out
}

// addFinding adds f to the report. It becomes an advisory, which does not fail the check, if it is
// hypothetical or has no known fix.
func (w *reportBuilder) addFinding(to *findings.Report, f findings.Finding) {
	if f.Rule == findings.RuleIDUnchecked || f.Precondition == "" && f.SuggestedEdit != nil {
		to.Findings = append(to.Findings, f)
	} else {
		to.Advisories = append(to.Advisories, f)
	}
	describeGuards(to.GuardDescriptions, w.ArgoRolloutsVersion, f)
}

func parseLocation(text string) findings.Location {
	if i := strings.LastIndexByte(text, ':'); i > 0 {
		if line, err := strconv.Atoi(text[i+1:]); err == nil {
			return findings.Location{File: text[:i], Line: line}
		}
	}
	return findings.Location{File: text, Line: 1}
}

func nameOf(ro manifest.Object) string { return strings.TrimPrefix(ro.String(), "Rollout ") }

func unchecked(name string, at findings.Location, why string) findings.Finding {
	return findings.Finding{
		Rule: findings.RuleIDUnchecked, TriggerEvent: "it cannot be checked", WorkloadName: name, Manifest: at, FixLocation: at,
		Violations: []findings.Violation{{BadOutcome: why}},
	}
}

// skippedRules returns the rules whose scenarios reject some Rollouts.
func skippedRules(groups []*specGroup) []findings.SkippedRule {
	var out []findings.SkippedRule
	for i, s := range rolloutRules {
		one := findings.SkippedRule{Rule: s.ID, TriggerEvent: s.TriggerEvent}
		for _, k := range groups {
			for _, m := range k.members {
				if why := cmp.Or(k.results[i].unsupported[m.maxReplicas], k.results[i].unsupported[m.minReplicas]); why != nil {
					one.NumRollouts++
					one.Reason = cmp.Or(one.Reason, nameOf(m.Object)+": "+why.Error())
				}
			}
		}
		if one.NumRollouts > 0 && s.Precondition == "" {
			out = append(out, one)
		}
	}
	return out
}

// rolloutFindings returns the findings for one Rollout.
func (w *reportBuilder) rolloutFindings(m rolloutEntry, k *specGroup) []findings.Finding {
	if problem := cmp.Or(m.problem, k.validationProblem(), k.unsupportedReason(m.maxReplicas)); problem != "" {
		return []findings.Finding{unchecked(nameOf(m.Object), rolloutOf(m.Object).Manifest, problem)}
	}
	var out []findings.Finding
	for _, s := range k.results {
		if f, violated := w.finding(m, s); violated {
			out = append(out, f)
		}
	}
	return out
}

// finding returns a rule's finding for a Rollout at its maximum replica count, or else at its
// minimum.
func (w *reportBuilder) finding(m rolloutEntry, s ruleResult) (out findings.Finding, violated bool) {
	at := m.maxReplicas
	if len(s.violations[at]) == 0 {
		at = m.minReplicas
	}
	if len(s.violations[at]) == 0 {
		return out, false
	}
	out = m.finding(s.rule)
	out.Violations, out.Replicas, out.MaxSafeReplicas, out.ReproduceArgs = s.violations[at], s.evaluated[at], s.maxSafeReplicas,
		w.reproduceArgs(s.rule, m, at)
	if e := s.fixes[at]; e != nil {
		out.SuggestedEdit = &e.Edit
		w.locateFix(&out, m.Object)
	}
	return out, true
}

// finding returns a finding that identifies the Rollout and the rule. The caller fills in the
// violations.
func (m rolloutEntry) finding(s *rule) findings.Finding {
	at := rolloutOf(m.Object)
	return findings.Finding{
		Rule: s.ID, TriggerEvent: s.TriggerEvent, Precondition: s.Precondition, WorkloadName: at.Name, Manifest: at.Manifest,
		FixLocation: at.Manifest, AcceptAnnotation: m.GetAnnotations()[findings.AcceptAnnotation],
	}
}

// locateFix sets the source line of a finding's edit.
func (w *reportBuilder) locateFix(f *findings.Finding, in manifest.Object) {
	if from := w.LocateField(in, f.SuggestedEdit.OffendingPath); from.File != "" {
		f.FixLocation, f.FixLineIsShared = findings.Location{File: from.File, Line: max(from.Line, 1)}, from.SharedByReleases
	}
}

// describeGuards adds a description of each of the finding's guards to known.
func describeGuards(known map[string]string, version string, f findings.Finding) {
	if !slices.ContainsFunc(f.Violations, func(h findings.Violation) bool { return h.Guard != "" && known[h.Guard] == "" }) {
		return
	}
	i := slices.IndexFunc(allRules(), func(s rule) bool { return s.ID == f.Rule })
	scene, err := scenarios.Get(allRules()[i].Scenario)
	if err != nil {
		return
	}
	p, err := scene.Predict(scene.Defaults(), input(version))
	if err != nil {
		return
	}
	for _, h := range f.Violations {
		if at := slices.IndexFunc(p.Guards, func(g judge.Guard) bool { return g.ID == h.Guard }); at >= 0 {
			known[h.Guard] = cmp.Or(known[h.Guard], p.SeriesDescription(p.Guards[at].Series), p.Guards[at].Sentence)
		}
	}
}
