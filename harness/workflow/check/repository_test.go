package check_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/exit"
)

// fileTree maps file names to their content.
type fileTree map[string]string

func (files fileTree) with(more fileTree) fileTree {
	out := maps.Clone(files)
	maps.Copy(out, more)
	return out
}

// replace makes files the only content of dir, apart from the Git directory.
func (files fileTree) replace(t *testing.T, dir string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if e.Name() != ".git" {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
	for name, text := range files {
		name = filepath.Join(dir, name)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// commit returns a new repository in which files are committed.
func (files fileTree) commit(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	files.replace(t, dir)
	for _, args := range []string{"init -q", "add -A", "-c user.name=x -c user.email=x@example.com commit -qm x"} {
		cmd := exec.CommandContext(t.Context(), "git", strings.Fields(args)...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_SYSTEM=/dev/null")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v: %s", args, err, out)
		}
	}
	return dir
}

// releasedFile returns a file of the repository for which the first release wrote its outputs.
func releasedFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/released/repo/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func checkRepository(t *testing.T, dir string, q check.Request) *findings.Report {
	t.Helper()
	q.Render.BaseDir = dir
	if q.Paths == nil {
		q.Paths = []string{"."}
	}
	r, err := check.Repository(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// rulesAndPlaces returns "RULE OVERLAY" or "RULE FILE" for each finding.
func rulesAndPlaces(all []findings.Finding) string {
	var out []string
	for _, f := range all {
		place := f.DeployedAs
		if place == "" {
			place = f.Manifest.File
		}
		out = append(out, string(f.Rule)+" "+place)
	}
	slices.Sort(out)
	return strings.Join(out, ", ")
}

const externalApplication = `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: forum, namespace: argocd}
spec:
  destination: {namespace: forum}
  source: {repoURL: "https://charts.example.com", chart: forum, targetRevision: 1.0.0}
`

func TestOnlyNewErrorsFailAChange(t *testing.T) {
	t.Parallel()
	unsafe := releasedFile(t, "ledger/base/rollout.yaml")
	safe := strings.Replace(unsafe, "  rollbackWindow: {revisions: 3}\n", "", 1)
	relabelled := strings.Replace(safe, "abels: {app: ledger}", "abels: {app: ledger, team: books}", 2)
	const plain = "resources: [../base]\n"
	const patched = plain + `patches:
- target: {kind: Rollout}
  patch: '- {op: add, path: /spec/rollbackWindow, value: {revisions: 3}}'
`
	const labelled = plain + `patches:
- target: {kind: Rollout}
  patch: |
    - {op: add, path: /spec/selector/matchLabels/env, value: prod}
    - {op: add, path: /spec/template/metadata/labels/env, value: prod}
`
	base := fileTree{"base/kustomization.yaml": "resources: [rollout.yaml]\n", "base/rollout.yaml": safe}
	overlays := func(stage, prod string) fileTree {
		return base.with(fileTree{"stage/kustomization.yaml": stage, "prod/kustomization.yaml": prod})
	}
	torn, large := releasedFile(t, "plain/torn.yaml"), unsafe+strings.Repeat("# "+strings.Repeat("x", 1000)+"\n", 9000)
	for name, c := range map[string]struct {
		before, after fileTree
		paths         []string
		want          string
		// needsOldFiles is set if a baseline has too little information for the case.
		needsOldFiles bool
	}{
		"a moved file":   {before: fileTree{"a.yaml": unsafe}, after: fileTree{"shop/b.yaml": unsafe}},
		"a copied file":  {before: fileTree{"b.yaml": unsafe}, after: fileTree{"a.yaml": unsafe, "b.yaml": unsafe}, want: "rollback a.yaml"},
		"a file of 9 MB": {before: fileTree{"a.yaml": large}, after: fileTree{"a.yaml": large}},
		"a moved file that gets worse": {before: fileTree{"a.yaml": unsafe},
			after: fileTree{"b.yaml": strings.Replace(unsafe, "replicas: 8", "replicas: 9", 1)}, want: "rollback b.yaml"},
		"a new directory": {before: fileTree{"a.yaml": unsafe}, after: fileTree{"a.yaml": unsafe, "new/a.yaml": unsafe},
			paths: []string{"new"}, want: "rollback new/a.yaml", needsOldFiles: true},
		"the first workload": {before: fileTree{"README": ""}, after: fileTree{"a.yaml": unsafe}, want: "rollback a.yaml", needsOldFiles: true},
		"the last workload":  {before: fileTree{"a.yaml": unsafe}, after: fileTree{"README": ""}, needsOldFiles: true},
		"moved environments": {before: fileTree{"prod/a.yaml": unsafe, "dev/a.yaml": safe},
			after: fileTree{"env/prod/a.yaml": unsafe, "env/dev/a.yaml": safe}},
		"moved environments that swap a fault": {before: fileTree{"prod/a.yaml": safe, "dev/a.yaml": unsafe},
			after: fileTree{"env/prod/a.yaml": unsafe, "env/dev/a.yaml": safe}, want: "rollback env/prod/a.yaml"},

		"a patch in one overlay":      {before: overlays(plain, plain), after: overlays(plain, patched), want: "rollback prod"},
		"a patch in a second overlay": {before: overlays(patched, plain), after: overlays(patched, patched), want: "rollback prod"},
		"overlays that swap a patch":  {before: overlays(patched, plain), after: overlays(plain, patched), want: "rollback prod"},
		"a renamed overlay": {before: overlays(plain, patched),
			after: base.with(fileTree{"stage/kustomization.yaml": plain, "live/kustomization.yaml": patched})},

		"a changed selector": {before: fileTree{"a.yaml": safe}, after: fileTree{"a.yaml": relabelled},
			want: "selector-changed a.yaml", needsOldFiles: true},
		"a selector that an overlay changes": {before: overlays(plain, plain), after: overlays(plain, labelled),
			want: "selector-changed prod", needsOldFiles: true},
		"environments with different selectors": {before: fileTree{"a.yaml": safe}, after: fileTree{"0.yaml": relabelled, "a.yaml": safe}},

		"a moved broken file": {before: fileTree{"a.yaml": safe, "b.yaml": torn}, after: fileTree{"a.yaml": safe, "c.yaml": torn}},
		"a copied broken file": {before: fileTree{"a.yaml": safe, "c.yaml": torn}, after: fileTree{"a.yaml": safe, "b.yaml": torn, "c.yaml": torn},
			want: "unchecked b.yaml"},
		"an edited broken file": {before: fileTree{"a.yaml": safe, "b.yaml": torn}, after: fileTree{"a.yaml": safe, "b.yaml": torn + "spec: {\n"},
			want: "unchecked b.yaml", needsOldFiles: true},
		"a moved external source": {before: fileTree{"a.yaml": safe, "b.yaml": externalApplication},
			after: fileTree{"a.yaml": safe, "c.yaml": externalApplication}},
		"an edited external source": {before: fileTree{"a.yaml": safe, "b.yaml": externalApplication},
			after: fileTree{"a.yaml": safe, "b.yaml": strings.Replace(externalApplication, "1.0.0", "2.0.0", 1)}},
	} {
		t.Run(name, func(t *testing.T) {
			tier.SkipUnlessSampled(t)
			t.Parallel()
			dir := c.before.commit(t)
			requests := map[string]check.Request{"--against": {Paths: c.paths, Against: "HEAD"}}
			if !c.needsOldFiles {
				var text bytes.Buffer
				baseline := filepath.Join(t.TempDir(), "baseline.json")
				err := report.WriteCheckJSON(&text, checkRepository(t, dir, check.Request{}), exit.CodeFail)
				if err := errors.Join(err, os.WriteFile(baseline, text.Bytes(), 0o600)); err != nil {
					t.Fatal(err)
				}
				requests["--baseline"] = check.Request{BaselineFile: baseline}
			}
			c.after.replace(t, dir)
			for flag, q := range requests {
				r := checkRepository(t, dir, q)
				if got := rulesAndPlaces(r.Failing()); got != c.want {
					t.Errorf("%s fails on %q, want %q", flag, got, c.want)
				}
				if strings.Contains(name, "moved") && c.want == "" && r.Diff != nil && len(r.Diff.Resolved)+len(r.Diff.EditedRollouts) > 0 {
					t.Errorf("a move resolves %v and edits %v", r.Diff.Resolved, r.Diff.EditedRollouts)
				}
			}
		})
	}
}

func TestChangedSelectorByVersion(t *testing.T) {
	t.Parallel()
	before := releasedFile(t, "plain/till.yaml")
	dir := fileTree{"a.yaml": before}.commit(t)
	fileTree{"a.yaml": strings.Replace(before, "abels: {app: till}", "abels: {app: till, team: cash}", 2)}.replace(t, dir)
	for version, want := range map[string]string{"v1.8.3": "skips all steps", "v1.9.2": "the API server rejects"} {
		added := checkRepository(t, dir, check.Request{Against: "HEAD", Version: version}).Failing()
		if len(added) != 1 || !strings.Contains(added[0].Summary, want) || added[0].FixLocation.Line != 10 {
			t.Errorf("%s: got %+v, want %q in line 10", version, added, want)
		}
	}
}

func TestInterruptRemovesTheOldRevision(t *testing.T) {
	dir, temp := fileTree{"a.yaml": releasedFile(t, "plain/shrinking.yaml")}.commit(t), t.TempDir()
	t.Setenv("TMPDIR", temp)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
			if files, _ := filepath.Glob(temp + "/reckon-state-*/a.yaml"); len(files) > 0 {
				cancel()
			}
		}
	}()
	_, err := check.Repository(ctx, check.Request{Paths: []string{"."}, Render: render.Options{BaseDir: dir}, Against: "HEAD",
		FaultSearchDuration: time.Second})
	if left, _ := os.ReadDir(temp); !errors.Is(err, exit.ErrInterrupted) || len(left) > 0 {
		t.Errorf("error %v; left %v", err, left)
	}
}

// copyReleasedRepository returns a copy of the test repository outside of any Git repository.
func copyReleasedRepository(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/released/repo")); err != nil {
		t.Fatal(err)
	}
	return dir
}

// The first release wrote testdata/released/baseline.json and alerts.sarif. Never regenerate them.
func TestReleasedBaselineMatches(t *testing.T) {
	t.Parallel()
	dir, q := copyReleasedRepository(t), check.Request{BaselineFile: "testdata/released/baseline.json"}
	if r := checkRepository(t, dir, q); len(r.Findings) > 0 || len(r.AcceptedFindings) < 15 {
		t.Errorf("%d accepted; not accepted: %s", len(r.AcceptedFindings), rulesAndPlaces(r.Findings))
	}
	larger := releasedFile(t, "ledger/overlays/prod/kustomization.yaml") +
		"patches: [{target: {kind: Rollout}, patch: '- {op: replace, path: /spec/replicas, value: 30}'}]\n"
	if err := os.WriteFile(filepath.Join(dir, "ledger/overlays/prod/kustomization.yaml"), []byte(larger), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, want := rulesAndPlaces(checkRepository(t, dir, q).Findings), "rollback ledger/overlays/prod"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReleasedFingerprintsMatch(t *testing.T) {
	t.Parallel()
	alerts := func(text []byte) map[string]string {
		var log struct {
			Runs []struct {
				Results []struct {
					RuleID              string
					PartialFingerprints map[string]string
					Locations           []struct {
						PhysicalLocation struct{ ArtifactLocation struct{ URI string } }
					}
				}
			}
		}
		if err := json.Unmarshal(text, &log); err != nil {
			t.Fatal(err)
		}
		out := map[string]string{}
		for _, r := range log.Runs[0].Results {
			out[r.PartialFingerprints["reckon/v1"]] = r.RuleID + " " + r.Locations[0].PhysicalLocation.ArtifactLocation.URI
		}
		return out
	}
	var now bytes.Buffer
	released, err := os.ReadFile("testdata/released/alerts.sarif")
	if err := errors.Join(err, report.WriteCheckSARIF(&now, checkRepository(t, copyReleasedRepository(t), check.Request{}))); err != nil {
		t.Fatal(err)
	}
	got := alerts(now.Bytes())
	for fingerprint, want := range alerts(released) {
		// Overlays are now rendered, and a rejected spec has its own rule.
		closed := strings.HasSuffix(want, "/kustomization.yaml") || want == "unchecked plain/heavy.yaml"
		if !closed && got[fingerprint] != want {
			t.Errorf("the alert %q has another fingerprint; got %v", want, slices.Sorted(maps.Values(got)))
		}
	}
}
