package findings

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// Compare computes the difference between an older report and this one, and stores it in this
// report. An error is new unless the same workload had the same finding, at least as large.
func (r *Report) Compare(old *Report, from, to string) {
	r.Diff = &ReportDiff{From: from, To: to, Added: []Finding{}, Resolved: []Finding{},
		NeedsNoWorkload: old.Coverage.Total().Checked > 0}
	pairs := r.PairWorkloads(old)
	known, sources := newKnownFindings(old, pairs), newKnownSources(old.Coverage.Hiding(), r.Coverage.Hiding())
	// Another version can offer a fix for the same harm, which turns a warning into an error.
	known.ignoreSeverity, known.countsStakes = old.ArgoRolloutsVersion != r.ArgoRolloutsVersion, true
	isNew := func(f Finding) bool {
		if f.Source != nil {
			return !sources.take(*f.Source)
		}
		return !known.take(f)
	}
	for _, f := range r.Findings {
		if isNew(f) {
			r.Diff.Added = append(r.Diff.Added, f)
		}
	}
	for _, f := range r.Advisories {
		if isNew(f) {
			r.Diff.AddedAdvisories = append(r.Diff.AddedAdvisories, f)
		}
	}

	// A finding that is gone may be in the source that has just become unreadable.
	if slices.ContainsFunc(r.Diff.Added, func(f Finding) bool { return f.Source != nil && f.Source.Risk == RiskBroken }) {
		return
	}
	reversed := map[WorkloadRef]WorkloadRef{}
	for now, was := range pairs {
		reversed[was] = now
	}
	left, sources := newKnownFindings(r, reversed), newKnownSources(r.Coverage.Hiding(), old.Coverage.Hiding())
	left.ignoreSeverity, left.ignoreMagnitude = true, true // a finding that only became milder is not resolved
	for _, f := range slices.Concat(old.Findings, old.AcceptedFindings) {
		if f.Source != nil && !sources.take(*f.Source) && !sources.hasFile(f.Manifest.File) || f.Source == nil && !left.take(f) {
			r.Diff.Resolved = append(r.Diff.Resolved, f)
		}
	}
}

// ChangedSources returns the unrendered sources that another report does not have with the same content.
func (r *Report) ChangedSources(other *Report) []UnrenderedSource {
	shared := newKnownSources(other.Coverage.Unrendered, r.Coverage.Unrendered)
	return lists.Filter(r.Coverage.Unrendered, func(s UnrenderedSource) bool { return !shared.take(s) })
}

// AddUncheckedEdits adds a warning, or with strict an error, for each source that differs from the old
// report, is not rendered, and has no finding yet.
func (r *Report) AddUncheckedEdits(old *Report, strict bool) {
	for _, s := range r.ChangedSources(old) {
		needsFinding := s.IsAddOn || s.MayHideOtherKinds || s.Risk == RiskExternal && !strict
		if !needsFinding {
			continue
		}
		f := s.Finding()
		f.Summary = "This change edits a source that Reckon cannot render, so it was not checked. " + f.Summary
		if !strict {
			f.Severity = SeverityWarning
		}
		r.Add(f)
	}
}

// MayHideObjectsOf reports whether r has an unrendered source that other lacks, so that objects of other
// may only seem to be missing from r.
func (r *Report) MayHideObjectsOf(other *Report) bool {
	return slices.ContainsFunc(r.ChangedSources(other), func(s UnrenderedSource) bool { return s.Risk != RiskNone })
}

// AcceptKnown accepts each error that a baseline already has, at least as large.
func (r *Report) AcceptKnown(baseline *Report, reason string) {
	known := newKnownFindings(baseline, r.PairWorkloads(baseline))
	unrated := !slices.ContainsFunc(baseline.all(), func(f Finding) bool { return f.Severity != "" })
	known.ignoreSeverity = unrated || baseline.ArgoRolloutsVersion != r.ArgoRolloutsVersion
	var broken []UnrenderedSource
	for _, f := range baseline.all() {
		if f.Source != nil {
			broken = append(broken, *f.Source)
		} else if f.WorkloadName == "" {
			broken = append(broken, UnrenderedSource{Location: f.Manifest})
		}
	}
	sources := newKnownSources(broken, r.Coverage.Hiding())
	r.Accept(func(f Finding) string {
		if f.Source != nil && (sources.take(*f.Source) || sources.hasFile(f.Manifest.File)) ||
			f.Source == nil && (known.take(f) || unrated && known.hasAsWritten(f)) {
			return reason
		}
		return ""
	})
}

// knownFindings holds the findings of another report, by the workload that they are about.
type knownFindings struct {
	// pairs maps a workload to the same workload in the other report.
	pairs map[WorkloadRef]WorkloadRef
	// unused holds the findings that take has not matched yet. byFile holds all, without line numbers.
	unused, byFile                  map[WorkloadRef][]Finding
	ignoreSeverity, ignoreMagnitude bool
	// countsStakes makes a warning new if it is no longer minor, as when its workload gets outside traffic.
	countsStakes bool
}

func newKnownFindings(r *Report, pairs map[WorkloadRef]WorkloadRef) *knownFindings {
	k := &knownFindings{pairs: pairs, unused: map[WorkloadRef][]Finding{}, byFile: map[WorkloadRef][]Finding{}}
	for _, f := range r.all() {
		if f.Source != nil {
			continue
		}
		at, file := f.Workload(), f.Workload().withoutLine()
		if f.WorkloadName == "" {
			at = file
		}
		k.unused[at], k.byFile[file] = append(k.unused[at], f), append(k.byFile[file], f)
	}
	return k
}

func (w WorkloadRef) withoutLine() WorkloadRef {
	w.Manifest.Line = 0
	return w
}

// take reports whether a known finding covers f. Each one covers only one finding, so that a
// second fault of the same kind is new.
func (k *knownFindings) take(f Finding) bool {
	at := k.pairs[f.Workload()]
	if f.WorkloadName == "" {
		at = f.Workload().withoutLine()
	}
	i := slices.IndexFunc(k.unused[at], func(known Finding) bool { return k.covers(known, f) })
	if i >= 0 {
		k.unused[at] = slices.Delete(k.unused[at], i, i+1)
	}
	return i >= 0
}

// hasAsWritten reports whether a known finding covers f under the name and file that the workload
// is written with. Baselines without severities list a Kustomize base in place of its overlays.
func (k *knownFindings) hasAsWritten(f Finding) bool {
	return f.WrittenAs.Name != "" &&
		slices.ContainsFunc(k.byFile[f.WrittenAs.withoutLine()], func(known Finding) bool { return k.covers(known, f) })
}

// covers reports whether f adds nothing to a known finding about the same workload. It compares no
// messages, because those change between releases.
func (k *knownFindings) covers(known, f Finding) bool {
	switch {
	case known.Rule == RuleIDUnchecked && known.Severity == "" && f.Rule == RuleIDInvalidSpec:
		return true // baselines without severities list a rejected spec as unchecked
	case known.Rule != f.Rule || differ(known.subject(), f.subject()):
		return false
	case k.ignoreMagnitude:
		return true
	case k.countsStakes && known.IsMinor && !f.IsMinor && known.Severity == f.Severity:
		return false
	case k.ignoreSeverity || known.Severity.Compare(f.Severity) <= 0:
		return f.Magnitude() <= known.Magnitude()
	}
	return f.Magnitude() < known.Magnitude() // a warning became an error
}

func differ(a, b string) bool { return a != "" && b != "" && a != b }

// subject distinguishes the findings of one rule about one workload, such as two missing Services.
// It is empty for a simulated harm, which a rule reports once, and if it is unknown.
func (f Finding) subject() string {
	switch {
	case slices.ContainsFunc(f.Violations, func(v Violation) bool { return v.Guard != "" || v.OutcomeClaim != "" }):
		return ""
	case f.Rule != RuleIDUnchecked:
		return f.CauseKey
	case len(f.Violations) > 0 && strings.HasPrefix(f.Violations[0].BadOutcome, "spec."):
		field, _, _ := strings.Cut(f.Violations[0].BadOutcome, ": ")
		return field
	}
	return ""
}

// knownSources holds the unrendered sources of another report.
type knownSources struct {
	// inPlace counts the sources that both reports have in the same file, and moved the others.
	inPlace map[[2]string]int
	moved   map[string]int
	files   map[string]bool
}

// newKnownSources returns the known sources, ready to be matched with those in current.
func newKnownSources(known, current []UnrenderedSource) knownSources {
	k, present := knownSources{map[[2]string]int{}, map[string]int{}, map[string]bool{}}, map[[2]string]int{}
	for _, s := range current {
		present[[2]string{s.identity(), s.Location.File}]++
	}
	for _, s := range known {
		if at := [2]string{s.identity(), s.Location.File}; k.inPlace[at] < present[at] {
			k.inPlace[at]++
		} else {
			k.moved[s.identity()]++
		}
		k.files[s.Location.File] = true
	}
	return k
}

// identity is the same for a source that is unchanged or was only moved.
func (s UnrenderedSource) identity() string {
	if s.Digest != "" {
		return s.Digest
	}
	return s.Location.File + "\n" + s.Name + "\n" + s.Cause
}

// take reports whether s is known. Each known source matches once, so that a copy is new.
func (k knownSources) take(s UnrenderedSource) bool {
	if at := [2]string{s.identity(), s.Location.File}; k.inPlace[at] > 0 {
		k.inPlace[at]--
		return true
	}
	k.moved[s.identity()]--
	return k.moved[s.identity()] >= 0
}

func (k knownSources) hasFile(name string) bool { return k.files[name] }
