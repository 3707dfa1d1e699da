package findings

import (
	"path"
	"slices"
	"strings"
)

// Report lists the workloads that were checked and the findings about them.
type Report struct {
	// ArgoRolloutsVersion is the Argo Rollouts version.
	ArgoRolloutsVersion string `json:"version"`
	// VersionSource is the file or flag that sets the version. It is empty for the default version.
	VersionSource string `json:"versionSource,omitempty"`
	// FailOn is the mildest severity that fails the check. Empty means SeverityError.
	FailOn Severity `json:"failOn,omitempty"`
	// Coverage tells what was checked and what was not.
	Coverage Coverage `json:"coverage"`
	// Rollouts lists all Rollouts in the manifests.
	Rollouts []WorkloadRef `json:"rollouts"`
	// Workloads lists all Deployments and StatefulSets.
	Workloads []WorkloadRef `json:"workloads,omitempty"`
	// Findings lists what fails the check, including the objects that could not be checked.
	Findings []Finding `json:"findings"`
	// AcceptedFindings lists the findings that the user has accepted.
	AcceptedFindings []Finding `json:"accepted,omitempty"`
	// Advisories lists the findings that are milder than FailOn.
	Advisories []Finding `json:"aside,omitempty"`
	// Settings is nil if no settings file was read.
	Settings *SettingsEffect `json:"settings,omitempty"`
	// SwitchedOff lists the findings of the rules that the settings turn off. A test accepts their harm.
	SwitchedOff []Finding `json:"-"`
	// SettingsNotes are the Notes about acceptances and settings that have no effect. A test repeats them.
	SettingsNotes []string `json:"-"`
	// Skipped lists the rules whose scenarios do not support some Rollouts.
	Skipped []SkippedRule `json:"unasked,omitempty"`
	// GuardDescriptions describes what each violated guard measures, by guard ID.
	GuardDescriptions map[string]string `json:"guards,omitempty"`
	// Notes are additional remarks for the reader.
	Notes []string `json:"notes,omitempty"`
	// Caveats are the notes that reduce confidence in the result, such as an unsupported controller
	// version. Output formats for CI show only these notes. Location is zero if a caveat applies to
	// the whole check.
	Caveats []Warning `json:"-"`
	// Warnings are unknown and duplicated fields. They do not fail the check.
	Warnings []Warning `json:"warnings,omitempty"`
	// Diff is the difference from another revision or version, or nil if none was compared.
	Diff *ReportDiff `json:"change,omitempty"`
	// Fixed lists the fixes that --fix applied before this check, and NotFixed those that it left out.
	Fixed    []FixOutcome `json:"fixed,omitempty"`
	NotFixed []FixOutcome `json:"notFixed,omitempty"`
	// RepositoryPath returns a file's path from the top of its Git repository, which is how code review
	// tools name files. If it is nil, files keep their names.
	RepositoryPath func(file string) string `json:"-"`
	// TestCommand is the "reckon test" command that finds the same workloads, or nil if there is none.
	TestCommand []string `json:"-"`
	// RulesURL is the address of the page that documents the rules, or empty if it is unknown.
	RulesURL string `json:"-"`
}

// Warning is a remark about one line of a file.
type Warning struct {
	Location Location `json:"place"`
	Text     string   `json:"text"`
}

// AddCaveats adds notes that reduce confidence in the result, and skips those that the report
// already has.
func (r *Report) AddCaveats(at Location, texts ...string) {
	for _, text := range texts {
		if caveat := (Warning{at, text}); !slices.Contains(r.Caveats, caveat) {
			r.Caveats, r.Notes = append(r.Caveats, caveat), append(r.Notes, text)
		}
	}
}

// WorkloadRef identifies a checked workload and its manifest.
type WorkloadRef struct {
	Name     string   `json:"name"`
	Manifest Location `json:"manifest"`
	// DeployedAs names the overlay, Application or release that deploys the workload, if any.
	DeployedAs string `json:"deployedAs,omitempty"`
}

// NamespaceAndName returns the parts of Name, which is also a stored ID: [KIND ][NAMESPACE/]NAME.
func (w WorkloadRef) NamespaceAndName() (namespace, name string) {
	name = w.Name
	if _, rest, hasKind := strings.Cut(name, " "); hasKind {
		name = rest
	}
	if namespace, name, isQualified := strings.Cut(name, "/"); isQualified {
		return namespace, name
	}
	return "", name
}

// QualifiedName returns Name without its kind.
func (w WorkloadRef) QualifiedName() string { return path.Join(w.NamespaceAndName()) }

// SkippedRule is a rule that could not be evaluated for some Rollouts.
type SkippedRule struct {
	Rule         RuleID `json:"situation"`
	TriggerEvent string `json:"when"`
	NumRollouts  int    `json:"rollouts"`
	// Reason gives the reason for one of those Rollouts.
	Reason string `json:"why"`
}

// UncheckedEvent is the TriggerEvent of such a finding.
const UncheckedEvent = "it cannot be checked"

// Add adds a finding to the list for its severity.
func (r *Report) Add(f Finding) {
	if r.Fails(f.Severity) {
		r.Findings = append(r.Findings, f)
	} else {
		r.Advisories = append(r.Advisories, f)
	}
}

// Fails reports whether findings of a severity fail the check.
func (r *Report) Fails(s Severity) bool { return s.Compare(r.FailOn) <= 0 }

// NothingChecked reports whether no workload was checked, unless the user has accepted that, or a
// comparison passes without one.
func (r *Report) NothingChecked() bool {
	if r.Diff != nil && r.Diff.NeedsNoWorkload && len(r.Diff.Added) == 0 {
		return false
	}
	sum := r.Coverage.Total()
	return sum.Checked == 0 && (sum.Total == 0 || len(r.AcceptedFindings) == 0)
}

// Workload returns the workload that the finding is about.
func (f Finding) Workload() WorkloadRef { return WorkloadRef{f.WorkloadName, f.Manifest, f.DeployedAs} }

// Accept moves each finding for which reason returns a non-empty string to r.AcceptedFindings.
func (r *Report) Accept(reason func(Finding) string) { r.Findings = r.acceptFrom(r.Findings, reason) }

// acceptFrom returns the findings of a list that are not accepted.
func (r *Report) acceptFrom(list []Finding, reason func(Finding) string) []Finding {
	return slices.DeleteFunc(list, func(f Finding) bool {
		f.AcceptReason = reason(f)
		if f.AcceptReason == "" {
			return false
		}
		r.AcceptedFindings = append(r.AcceptedFindings, f)
		return true
	})
}

// Failing returns the findings that fail the check. After Compare, only new or worse ones do.
func (r *Report) Failing() []Finding {
	if r.Diff != nil {
		return r.Diff.Added
	}
	return r.Findings
}
