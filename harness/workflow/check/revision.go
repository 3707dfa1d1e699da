package check

import (
	"cmp"
	"context"
	"fmt"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/workflow/check/rules"
	"reckon.dev/reckon/harness/workflow/check/verify"
)

// revision is one rendered state of the files.
type revision struct {
	rules.Revision
	// paths are those that were read.
	paths []string
	// emptyErr is set if the files have no workload.
	emptyErr error
	notes    []string
	// isUnreadable reports that the objects are unknown.
	isUnreadable bool
	settings     settingsfile.File
	// settingsChanges lists how the settings have changed since this revision.
	settingsChanges []string
	// verifier holds the findings of the last check.
	verifier *verify.Verifier
}

func readRevision(ctx context.Context, paths []string, o render.Options) (*revision, error) {
	o.Progress.Begin("reading files")
	o.AllowsNoWorkload = true // the other revision may have one
	source, err := render.Read(ctx, paths, o)
	if err != nil {
		return nil, err
	}
	out := &revision{paths: paths, emptyErr: source.NoWorkloadErr}
	out.Objects, out.Source = source.Objects, source
	return out, nil
}

// readOldRevision reads the older state of the requested paths. If it cannot be read, the
// revision is empty, so that a change can repair them and every error counts as new.
func (q Request) readOldRevision(ctx context.Context, dir string) (*revision, error) {
	paths, o := q.oldPaths(dir)
	file, changes, err := q.olderSettings(dir, o)
	if err != nil {
		return nil, err
	}
	old := &revision{Revision: rules.Revision{Objects: &manifest.Set{}}}
	if len(paths) > 0 {
		old, err = readWithSettings(ctx, paths, o, file)
	}
	if err != nil && ctx.Err() == nil {
		old = &revision{Revision: rules.Revision{Objects: &manifest.Set{}}, isUnreadable: true,
			notes: []string{fmt.Sprintf("all problems count as new, because %s cannot be read: %v", q.Against, err)}}
	} else if err != nil {
		return nil, err
	}
	old.settings, old.settingsChanges = *file, changes
	return old, nil
}

// check checks the revision. A report that is only compared with another needs no fixSource.
func (v *revision) check(q Request, version string, fixSource *render.Result) *findings.Report {
	selected := v.selectVersion(version)
	o := rules.Options{ArgoRolloutsVersion: selected.version, VersionSource: selected.source,
		PrometheusVersion:   q.PrometheusVersion,
		FaultSearchDuration: q.FaultSearchDuration, FailOn: q.FailOn, Strict: q.Strict,
		IsWholeRepository: q.coversRepository() && v.countExcluded() == 0, Progress: q.Render.Progress,
		AssumptionsByWorkload: v.assumptionsFor, Limits: q.Limits}
	o.Installed = rules.InstalledVersions{Kubernetes: v.settings.KubernetesVersion(),
		ArgoRollouts: cmp.Or(selected.pinned, selected.version)}
	if v.Source != nil {
		o.LocateField, o.ReferenceTo = v.Source.FieldOrigin, v.Source.ReferenceTo
		o.TraefikGroups, o.Source = v.Source.TraefikGroups, v.Source
	}
	v.verifier = verify.New(rules.Evaluate(v.Objects, o), fixSource)
	if !q.DefersFixes {
		v.verifier.OfferFixes(o.Progress)
	}
	r := v.verifier.Report()
	if len(r.Rollouts) > 0 {
		r.AddCaveats(findings.Location{}, selected.caveats...)
	}
	return r
}

func (v *revision) fileContent(file string) string {
	if v.Source == nil {
		return ""
	}
	return v.Source.FileContent(file)
}

func (v *revision) close() {
	if v.Source != nil {
		v.Source.Close()
	}
}
