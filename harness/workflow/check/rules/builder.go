package rules

import (
	"cmp"
	"slices"
	"sync"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios"
)

// reportBuilder turns rule results into findings.
type reportBuilder struct {
	Options
	*evaluator
	coverageGaps
	// report receives notes and caveats while rules are evaluated.
	report *findings.Report
	// indexes caches what rules derive from the whole set of manifests, on first use.
	indexes sync.Map
}

// newReportBuilder returns a builder for one set of manifests. Builders may share an evaluator.
func newReportBuilder(o Options, a *evaluator) *reportBuilder {
	return &reportBuilder{Options: o, evaluator: a, report: &findings.Report{
		ArgoRolloutsVersion: o.ArgoRolloutsVersion, VersionSource: o.VersionSource, FailOn: o.FailOn, Findings: []findings.Finding{},
		GuardDescriptions: map[string]string{}}}
}

// buildReport sorts the findings by severity and adds the coverage.
func (w *reportBuilder) buildReport(f *manifest.Set, found []Finding) *findings.Report {
	out := w.report
	used := scenario.VersionSet{}
	all := slices.Concat(f.Rollouts, f.DuplicateRollouts)
	if rollouts.StandInMatters(scenario.ModelVersion(w.ArgoRolloutsVersion), len(all) > 0, slices.ContainsFunc(all, hasBlueGreenStrategy)) {
		used.Add(scenario.ArgoRollouts, w.ArgoRolloutsVersion)
	}
	used.Add(scenario.Kubernetes, kubernetesVersion)
	out.AddCaveats(findings.Location{}, used.CoverageNotes()...)
	out.Rollouts, out.Workloads = lists.Map(all, RefOf), lists.Map(f.Workloads, RefOf)
	out.Coverage, out.Warnings = w.coverage(f, found), lists.Unique(append(w.warnings(f), out.Warnings...))
	for _, s := range out.Coverage.Unrendered {
		finding := s.Finding()
		switch {
		case s.Risk == findings.RiskBroken || s.Risk != findings.RiskNone && w.Strict:
			out.Add(finding)
		case s.Risk == findings.RiskUndeployed:
			finding.Severity = findings.SeverityWarning
			out.Add(finding)
		}
	}
	for _, one := range found {
		addFinding(out, one, w.Strict)
		describeGuards(out.GuardDescriptions, w.ArgoRolloutsVersion, one.Finding)
	}
	return out
}

func hasBlueGreenStrategy(ro manifest.Object) bool {
	return tree.MapAt(ro.Object, "spec", "strategy")["blueGreen"] != nil
}

// addFinding adds a finding to a report. An error in a workload that nothing deploys becomes a
// warning, unless strict is set.
func addFinding(r *findings.Report, f Finding, strict bool) {
	if f.Object.IsUndeployed && f.Severity == findings.SeverityError && !strict {
		f.Severity = findings.SeverityWarning
		if note := (findings.WorkloadNote{Workload: f.Workload(), Text: undeployedText}); !slices.Contains(r.Coverage.Undeployed, note) {
			r.Coverage.Undeployed = append(r.Coverage.Undeployed, note)
		}
	}
	f.IsMinor = f.IsMinor || f.Object.IsUndeployed && f.Severity == findings.SeverityWarning
	f.Question = string(questionFor(f.Finding))
	r.Add(f.Finding)
}

const undeployedText = "no Application or Flux object deploys it, so its errors are warnings; " +
	"if another tool does, name its file or subdirectory, or pass --strict"

// identify fills in what a finding's workload determines, and the severity if the rule set none.
func (f *Finding) identify() {
	if o := f.Object; o.Unstructured != nil {
		at := RefOf(o)
		f.WorkloadName, f.Manifest, f.DeployedAs = at.Name, at.Manifest, o.DeployedAs
		f.FixLocation = cmp.Or(f.FixLocation, at.Manifest)
		f.AcceptAnnotation = cmp.Or(f.AcceptAnnotation, o.GetAnnotations()[findings.AcceptAnnotation])
		if o.GetKind() != "Rollout" {
			f.Kind = o.GetKind()
		}
	}
	switch {
	case f.Severity != "":
	case f.Precondition != "":
		f.Severity = findings.SeverityInfo
	case f.Rule == findings.RuleIDUnchecked || f.SuggestedEdit != nil:
		f.Severity = findings.SeverityError
	default:
		f.Severity = findings.SeverityWarning
	}
}

// uncheckedWorkload returns the finding for a workload for which no rule could be evaluated. Use
// markPartial if some could.
func uncheckedWorkload(o manifest.Object, why string) Finding {
	return Finding{Finding: unchecked(nameOf(o), RefOf(o).Manifest, why), Object: o}
}

func unchecked(name string, at findings.Location, why string) findings.Finding {
	return findings.Finding{
		Rule: findings.RuleIDUnchecked, TriggerEvent: findings.UncheckedEvent, Severity: findings.SeverityError, Summary: why,
		WorkloadName: name, Manifest: at, FixLocation: at, Violations: []findings.Violation{{BadOutcome: why}},
	}
}

// locateFix sets the source line of a finding's edit.
func (w *reportBuilder) locateFix(f *findings.Finding, in manifest.Object) {
	w.locate(f, in, f.SuggestedEdit.OffendingPath)
}

// maxLocatedWorkloads is the number of workloads above which a routine warning in a plain manifest points
// at the start of its workload. Finding a field's line parses the document again. docs/limits.md lists it.
const maxLocatedWorkloads = 1000

// locateRoutine is like locate for a finding that most workloads can have.
func (w *reportBuilder) locateRoutine(set *manifest.Set, f *Finding, in manifest.Object, field string) {
	isPlain := in.Unstructured == f.Object.Unstructured && (in.RenderingID == "" || in.IsPlainManifest)
	if !isPlain || f.Severity == findings.SeverityError || len(set.Rollouts)+len(set.Workloads) <= maxLocatedWorkloads {
		w.locate(&f.Finding, in, field)
	}
}

// describeGuards adds a description of each of the finding's guards to known.
func describeGuards(known map[string]string, version string, f findings.Finding) {
	if !slices.ContainsFunc(f.Violations, func(h findings.Violation) bool { return h.Guard != "" && known[h.Guard] == "" }) {
		return
	}
	i := slices.IndexFunc(simulatedRules(), func(s simulatedRule) bool { return s.ID == f.Rule })
	if i < 0 {
		return
	}
	scene, err := scenarios.Get(simulatedRules()[i].Scenario)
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

// Finding is a finding whose fixes are not verified yet.
type Finding struct {
	findings.Finding
	Object manifest.Object
	// Related lists further objects that the finding or its fixes depend on.
	Related []manifest.Object
	// Proposed lists alternative fixes, the least drastic first.
	Proposed []Fix
	// HidesErrors is set if other rules cannot apply before a fix, or only at other sizes, so that the fix may
	// reveal errors.
	HidesErrors bool
	// IsRoutine is set if most workloads of a repository can have the finding, with the same fix.
	IsRoutine bool
	// isDoubtful is set if working repositories often have the finding. It is reported only if a change adds it.
	isDoubtful bool
	// edge is the one whose object is missing, if any.
	edge *manifest.Edge
}

// Fix is a change to rendered objects that should remove a finding.
type Fix struct {
	Description, Cost string
	Edits             []render.Edit
	// Risk is one that the edited workload does not show. derivedRisk finds the others.
	Risk Risk
	// obstacle, if set, is why --fix never applies the fix.
	Obstacle string
}

func (p Fix) HasEdits() bool { return len(p.Edits) > 0 }
