// Package check drives "reckon check". It reads one or two revisions of a repository with their settings,
// has package rules evaluate them and package verify try the fixes, and compares the results.
package check

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/workflow/check/rules"
	"reckon.dev/reckon/harness/workflow/exit"
)

// A Request specifies the files to check and what to compare them with.
type Request struct {
	Paths  []string
	Render render.Options
	// Version is the Argo Rollouts version. Empty means the one that the files pin, or else the default.
	Version string
	// PrometheusVersion is as in Options.
	PrometheusVersion string
	// FromVersion, if set, is an older version. Only what Version adds to its findings is new.
	FromVersion string
	// FromInstalled sets FromVersion to the version that the files pin.
	FromInstalled bool
	// VersionQuery is the query, such as "latest", that Version was resolved from, if any.
	VersionQuery string
	// Against, if set, is a Git revision, a directory or a manifest file with an older state of the files.
	Against string
	// BaselineFile, if set, is a JSON report whose findings are accepted.
	BaselineFile string
	// BaselineFlag is the flag that set BaselineFile, for error messages. Empty means --known-findings.
	BaselineFlag        string
	FaultSearchDuration time.Duration
	// FailOn and Strict are as in Options.
	FailOn findings.Severity
	Strict bool
	// DefersFixes leaves the fixes unverified, and keeps the files open for the Inspection's Verifier. The caller
	// must then close the Inspection.
	DefersFixes bool
	// IncludesExcluded makes the check read the paths that flags or settings exclude.
	IncludesExcluded bool
	// SettingsFile, if set, is settingsfile.None or the file to read in place of the repository's own.
	SettingsFile string
	// Limits replaces the limits of guards, by ID, including those in the settings.
	Limits map[string]float64

	settings *settingsfile.File
}

// Repository renders and checks the requested files, accepts the known findings, and compares the
// result with the older state or version. Its errors carry an exit code.
func Repository(ctx context.Context, q Request) (*findings.Report, error) {
	in, err := Inspect(ctx, q)
	if err != nil {
		return nil, err
	}
	return in.Report, nil
}

// Inspect is like Repository, and also returns what was checked.
func Inspect(ctx context.Context, q Request) (*Inspection, error) {
	oldDir, base := q.Against, render.Base{}
	if info, err := os.Stat(oldDir); oldDir != "" && (err != nil || !info.IsDir() && !isManifestFile(oldDir)) {
		var state *render.Snapshot
		if base, err = render.FindBase(ctx, q.Render.BaseDir, q.Against); err == nil {
			state, err = render.Checkout(ctx, q.Render.BaseDir, base.Commit)
		}
		if ctx.Err() != nil && err != nil {
			return nil, exit.ErrInterrupted
		} else if err != nil {
			return nil, exit.UsageError(fmt.Errorf("--against %s: %w", q.Against, err))
		}
		defer state.Remove() // outside of the call below, which an interrupt abandons
		oldDir = state.Dir
	}
	return exit.CallInterruptibly(ctx, func() (*Inspection, error) {
		r, err := q.run(ctx, oldDir, base)
		if err != nil {
			return nil, exit.UsageError(err)
		}
		return r, nil
	})
}

// run checks the files. oldDir holds their older state, if any, and base is the commit of that state, if any.
func (q Request) run(ctx context.Context, oldDir string, base render.Base) (*Inspection, error) {
	if err := q.loadSettings(); err != nil {
		return nil, err
	}
	baseline, err := readBaseline(q.BaselineFile, cmp.Or(q.BaselineFlag, "--known-findings"))
	if err != nil {
		return nil, err
	}
	now, err := readWithSettings(ctx, q.Paths, q.Render, q.settings)
	if err != nil {
		return nil, err
	}
	if !q.DefersFixes {
		defer now.close()
	}
	var old *revision
	if oldDir != "" {
		if old, err = q.readOldRevision(ctx, oldDir); err != nil {
			return nil, fmt.Errorf("--against %s: %w", q.Against, err)
		}
		defer old.close()
		if old.Source != nil {
			old.Source.NameState(oldDir, cmp.Or(base.Commit, oldDir))
		}
	}
	// A change may remove the last workload.
	if now.emptyErr != nil && (old == nil || old.Source == nil || old.emptyErr != nil) {
		if q.DefersFixes {
			now.close()
		}
		return nil, now.emptyErr
	}

	from, err := q.selectFromVersion(now)
	if err != nil {
		return nil, err
	}
	q.FromVersion = from.version
	if q.Version, err = q.upgradeTarget(); err != nil {
		return nil, err
	}

	r := now.check(q, q.Version, now.Source)
	r.AddCaveats(findings.Location{}, from.caveats...)
	var was *findings.Report
	if old != nil {
		was = old.check(q, q.Version, nil)
		old.applyLevels(was, q.Strict)
		r.AddUncheckedEdits(was, q.Strict)
		now.FindBrokenFiles(r.ChangedSources(was))
		rules.AddChangeFindings(&old.Revision, &now.Revision, was, r, q.Strict)
		showRegressions(old, was, r)
	}
	setWrittenNames(r, now)
	q.applySettings(r, now, old)
	if baseline != nil {
		r.AcceptKnown(baseline, "it is in "+q.BaselineFile)
	}
	out := now.inspection(q, r)
	switch {
	case q.FromVersion != "":
		was = now.check(q, q.FromVersion, nil)
		now.applyLevels(was, q.Strict)
		out.Old = now.inspection(q, was)
		r.Compare(was, q.FromVersion, q.Version)
		for _, c := range was.Caveats { // the comparison is only as reliable as both versions' models
			r.AddCaveats(c.Location, c.Text)
		}
		r.Diff.UpgradeEffects = predictUpgradeEffects(now.Objects, q.FromVersion, q.Version)
	case old != nil:
		out.Old = old.inspection(q, was)
		r.Compare(was, q.Against, "here")
		r.Diff.NeedsNoWorkload = r.Diff.NeedsNoWorkload || r.Coverage.HasRemoteSources()
		if base.IsMergeBase {
			r.Diff.MergeBase = base.Commit
		}
		if base.Caveat != "" {
			r.AddCaveats(findings.Location{}, base.Caveat)
		}
		r.Diff.EditedRollouts = diffRollouts(old, now, was, r)
		describeChange(old, now, was, r)
		r.Notes = append(r.Notes, old.notes...)
		r.AddCaveats(findings.Location{}, q.nestedStateCaveats(oldDir)...)
	}
	return out, nil
}

// coversRepository reports whether a requested path is a directory that is not below the top of a Git repository.
func (q Request) coversRepository() bool {
	return slices.ContainsFunc(q.Paths, func(dir string) bool {
		if !filepath.IsAbs(dir) {
			dir = filepath.Join(q.Render.BaseDir, dir)
		}
		top, err := filepath.Abs(dir)
		if info, statErr := os.Stat(top); err != nil || statErr != nil || !info.IsDir() {
			return false
		}
		for dir = top; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			if _, err := os.Stat(filepath.Join(dir, ".git")); err == nil {
				return dir == top
			}
		}
		return true
	})
}
