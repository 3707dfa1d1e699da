package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
	"reckon.dev/reckon/harness/util/tree"
)

func settingsSource(path, file string, o render.Options) settingsfile.Source {
	return settingsfile.Source{BaseDir: o.BaseDir, Path: path, File: file, AllowDirs: o.AllowDirs, Rules: lists.Strings(findings.RuleIDs())}
}

// loadSettings reads the settings file, and applies those settings that are the same for every revision.
func (q *Request) loadSettings() (err error) {
	if q.settings, err = settingsfile.Load(settingsSource(q.Paths[0], q.SettingsFile, q.Render)); err != nil {
		return err
	}
	if q.includesExcluded {
		q.Render.Exclude, q.settings.Exclude = nil, nil
	}
	q.PrometheusVersion = cmp.Or(q.PrometheusVersion, drills.CanonicalVersion(q.settings.Versions[scenario.Prometheus]))
	limits := map[string]float64{}
	maps.Copy(limits, q.settings.Limits)
	maps.Copy(limits, q.Limits)
	q.Limits = limits
	return nil
}

// olderSettings returns the settings for the older state in dir, which is read with o, and the changes of the
// file since then. There are none if that state does not include the place of the file.
func (q Request) olderSettings(dir string, o render.Options) (_ *settingsfile.File, changes []string, _ error) {
	root, isCommit := q.settings.Root(), dir != q.Against
	switch isCopyOfBase := o.BaseDir == dir; {
	case q.SettingsFile == settingsfile.None:
		return q.settings, nil, nil
	case isCopyOfBase && (isCommit || filepath.IsLocal(root)) && (q.SettingsFile == "" || filepath.IsLocal(q.SettingsFile)):
		return q.settings.ForOlderState(settingsSource(root, q.SettingsFile, o))
	case !isCopyOfBase && q.SettingsFile == "" && root == q.checkedDir() && !isManifestFile(dir):
		return q.settings.ForOlderState(settingsSource(dir, "", o))
	case isCopyOfBase: // the values files must be inside that copy too
		older, _, err := q.settings.ForOlderState(settingsSource(root, "", o))
		return older, nil, err
	}
	return q.settings, nil, nil
}

// readWithSettings reads a revision with the exclusions and values files that no flag overrides.
func readWithSettings(ctx context.Context, paths []string, o render.Options, file *settingsfile.File) (*revision, error) {
	if len(o.Exclude) == 0 {
		o.Exclude = file.Exclusions()
	}
	withValues, usesValues := o, len(o.ValuesFiles) == 0 && len(file.Values) > 0
	if usesValues {
		withValues.ValuesFiles = file.ValuesFiles()
	}
	v, err := readRevision(ctx, paths, withValues)
	switch {
	case usesValues && errors.Is(err, render.ErrNoChart): // they are for another part of the repository
		v, err = readRevision(ctx, paths, o)
	case usesValues && err != nil:
		err = fmt.Errorf("with the values of %s: %w", file.Name, err)
	}
	if err != nil {
		return nil, err
	}
	if v.emptyErr != nil && len(o.Exclude) > 0 {
		v.emptyErr = fmt.Errorf("%w; excluded: %s", v.emptyErr, strings.Join(o.Exclude, ", "))
	}
	v.settings = *file
	return v, nil
}

// filesOf returns the files that the paths of a selector can match for a workload.
func (v *revision) filesOf(o manifest.Object) []string {
	return append(v.source.RootFilesOf(o), o.File)
}

func (v *revision) assumptionsFor(o manifest.Object) settingsfile.Assumptions {
	if len(v.settings.Assume) == 0 {
		return settingsfile.Assumptions{}
	}
	return v.settings.AssumptionsFor(o.QualifiedName(), v.filesOf(o)...)
}

func (v *revision) countExcluded() int {
	return lists.Count(v.objects.Inputs, func(in manifest.Input) bool { return in.IsExcluded })
}

// applyLevels gives the findings of a report about the revision the levels that the settings specify.
func (v *revision) applyLevels(r *findings.Report, strict bool) {
	if v.settings.Name == "" {
		return
	}
	r.Settings = &findings.SettingsEffect{File: v.settings.Name, ExcludedPaths: v.countExcluded()}
	if len(v.settings.Rules) == 0 {
		return
	}
	workloads := byReference(workloadsOf(v.objects))
	r.SetSeverities(r.Settings, func(f findings.Finding) findings.Severity {
		level := v.settings.Rules[string(f.Rule)]
		switch severity := findings.Severity(level); {
		case level == settingsfile.LevelOff:
			return ""
		case level == "" || f.Precondition != "": // the latter does not affect the workload yet
			return f.Severity
		case severity == findings.SeverityError && workloads[f.Workload()].IsUndeployed && !strict:
			return findings.SeverityWarning
		default:
			return severity
		}
	})
}

// applySettings applies the levels and all acceptances to the report about the current revision, and records the
// effect of the settings. old may be nil.
func (q Request) applySettings(r *findings.Report, now, old *revision) {
	now.applyLevels(r, q.Strict)
	r.AcceptAnnotated(findings.AcceptanceSources{Text: now.fileContent, Files: now.filesInUse(), Annotations: now.acceptAnnotations(),
		WasEvaluated: q.evaluates})
	if r.Settings != nil {
		q.acceptListed(r, now, time.Now())
		r.Settings.Limits = q.Limits
		r.Settings.WorkloadsWithAssumptions = lists.Count(workloadsOf(now.objects), func(o manifest.Object) bool {
			return now.assumptionsFor(o) != settingsfile.Assumptions{}
		})
		q.noteUnusedAssumptions(r, now)
	}
	q.noteUnusedExclusions(r, now)
	if old != nil && len(old.settingsChanges) > 0 {
		at := findings.Location{File: old.settings.Name, Line: 1}
		if r.Settings != nil {
			at.File, r.Settings.Changes = r.Settings.File, old.settingsChanges
		}
		r.AddCaveats(at, fmt.Sprintf("this change edits %s, and is checked with its own settings: it %s", at.File,
			text.JoinFirst(old.settingsChanges, maxChangesShown, "; ")))
	}
	for _, in := range now.objects.Inputs {
		if q.SettingsFile == "" && manifest.ResemblesSettingsFile(in.File) && !q.settings.IsAt(in.File) {
			r.NoteSetting("%s is not read, because the settings are in %s at the root of the repository; move it, or pass --settings-file",
				in.File, manifest.SettingsFileName)
		}
	}
}

// maxChangesShown limits the changes of the settings file that a caveat lists. JSON has all.
const maxChangesShown = 10

// acceptListed accepts the findings that the settings file lists, and reports the entries without effect.
func (q Request) acceptListed(r *findings.Report, v *revision, now time.Time) {
	workloads := byReference(workloadsOf(v.objects))
	for i, a := range q.settings.Accept {
		at := findings.Location{File: q.settings.Name, Line: q.settings.Line(fmt.Sprintf("accept[%d]", i))}
		matches := func(f findings.Finding) bool {
			if string(f.Rule) != a.Rule {
				return false
			}
			if o, ok := workloads[f.Workload()]; ok {
				return q.settings.Selects(a.Selector, o.QualifiedName(), v.filesOf(o)...)
			}
			name := f.WorkloadName[strings.LastIndexByte(f.WorkloadName, ' ')+1:] // without the kind
			return q.settings.Selects(a.Selector, name, f.Manifest.File)
		}
		if a.HasExpired(now) {
			r.AddCaveats(at, fmt.Sprintf("%s: the acceptance of %s expired on %s, and no longer applies; remove or renew it", at, a.Rule, a.Expires))
			continue
		}
		r.Settings.Accepted += r.AcceptMatching(matches, a.Reason)
		if !slices.ContainsFunc(r.AcceptedFindings, matches) && q.evaluates(findings.RuleID(a.Rule)) && q.coversRepository() {
			r.NoteSetting("%s: the acceptance of %s matches no finding; remove or correct it", at, a.Rule)
		}
	}
}

func (q Request) noteUnusedAssumptions(r *findings.Report, now *revision) {
	workloads := workloadsOf(now.objects)
	for i, a := range q.settings.Assume {
		matches := func(o manifest.Object) bool {
			return q.settings.Selects(a.Selector, o.QualifiedName(), now.filesOf(o)...)
		}
		if !slices.ContainsFunc(workloads, matches) && q.coversRepository() {
			r.NoteSetting("%s:%d: the assumption matches no workload; remove or correct it", q.settings.Name, q.settings.Line(fmt.Sprintf("assume[%d]", i)))
		}
	}
}

func (q Request) noteUnusedExclusions(r *findings.Report, now *revision) {
	base, _ := filepath.Abs(q.Render.BaseDir) // the files were read from there
	isUnused := func(pattern string) bool {
		matches := manifest.CompilePaths([]string{manifest.ResolveRelativePath(manifest.QuotePattern(base), pattern)})
		return now.source != nil && !slices.ContainsFunc(now.objects.Inputs, func(in manifest.Input) bool {
			return matches(manifest.ResolveRelativePath(base, in.File))
		})
	}
	for _, pattern := range lists.Filter(q.Render.Exclude, isUnused) {
		r.NoteSetting("--exclude %s matches nothing that would be checked; remove or correct it", pattern)
	}
	for i, pattern := range q.settings.Exclusions() {
		if len(q.Render.Exclude) == 0 && q.coversRepository() && isUnused(pattern) {
			r.NoteSetting("%s:%d: the exclusion of %s matches nothing that would be checked; remove or correct it", q.settings.Name,
				q.settings.Line(fmt.Sprintf("exclude[%d]", i)), q.settings.Exclude[i])
		}
	}
}

// SettingsFile returns the path of the file that the Assumptions come from, or "".
func (w Workload) SettingsFile() string { return w.revision.settings.Name }

// AcceptReason returns why the workload's annotation or the settings file accepts a rule's findings, or "".
func (w Workload) AcceptReason(rule findings.RuleID) string {
	for id, reason := range findings.Acceptances(w.GetAnnotations()[findings.AcceptAnnotation]) {
		if id == string(rule) && reason != "" {
			return reason
		}
	}
	for _, a := range w.revision.settings.Accept {
		if a.Rule == string(rule) && !a.HasExpired(time.Now()) &&
			w.revision.settings.Selects(a.Selector, w.QualifiedName(), w.revision.filesOf(w.Object)...) {
			return a.Reason
		}
	}
	return ""
}

// evaluates reports whether this check can have findings of a rule.
func (q Request) evaluates(id findings.RuleID) bool {
	switch {
	case q.settings.Rules[string(id)] == settingsfile.LevelOff:
		return false
	case strings.HasPrefix(string(id), searchRulePrefix):
		return q.FaultSearchDuration > 0
	}
	rule := RuleOf(findings.Finding{Rule: id})
	return q.Against != "" || rule.checkChange == nil && rule.checkObjectChange == nil
}

// filesInUse returns the files that contribute to the revision's objects.
func (v *revision) filesInUse() (out []string) {
	for _, in := range v.objects.Inputs {
		if in.State == manifest.InputUsed {
			out = append(out, in.File)
		}
	}
	return slices.Compact(out)
}

func (v *revision) acceptAnnotations() (out []findings.Annotation) {
	for _, o := range workloadsOf(v.objects) {
		if value := tree.StringAt(o.Object, "metadata", "annotations", findings.AcceptAnnotation); value != "" {
			out = append(out, findings.Annotation{Workload: rolloutOf(o), Value: value})
		}
	}
	return out
}
