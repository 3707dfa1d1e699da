package check_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/check"
)

// overloadedOverlays returns two overlays of a Rollout whose rollback overloads its pods.
func overloadedOverlays(t *testing.T) fileTree {
	return fileTree{"base/kustomization.yaml": "resources: [rollout.yaml]\n", "base/rollout.yaml": releasedFile(t, "ledger/base/rollout.yaml"),
		"prod/kustomization.yaml": "resources: [../base]\n", "stage/kustomization.yaml": "resources: [../base]\n"}
}

func rollbackErrors(all []findings.Finding) string {
	return rulesAndPlaces(lists.Filter(all, func(f findings.Finding) bool { return f.Rule == "rollback" }))
}

func TestSettingsChangeTheResult(t *testing.T) {
	t.Parallel()
	const both = "rollback prod, rollback stage"
	for name, c := range map[string]struct {
		settings              string
		request               check.Request
		errors, effect, notes string
	}{
		"empty":             {errors: both, effect: "nothing is switched off"},
		"off":               {settings: "rules: {rollback: off}", effect: "2 problems switched off"},
		"no file":           {settings: "rules: {rollback: off}", request: check.Request{SettingsFile: "none"}, errors: both},
		"warning":           {settings: "rules: {rollback: warning}", effect: "2 problems lowered"},
		"limit":             {settings: "limits: {overload: 100}", effect: "limit of overload is 100"},
		"limit from a flag": {settings: "limits: {overload: 100}", request: check.Request{Limits: map[string]float64{"overload": 2}}, errors: both, effect: "is 2"},
		"excluded overlay":  {settings: "exclude: [stage]", errors: "rollback prod", effect: "1 path excluded"},
		"unused exclusion": {settings: "exclude:\n- stage\n- legacy", errors: "rollback prod", effect: "1 path",
			notes: ".reckon.yaml:3: the exclusion of legacy matches nothing"},
		"unused flag": {request: check.Request{Render: render.Options{Exclude: []string{"legacy"}}}, errors: both, effect: "nothing",
			notes: "--exclude legacy matches nothing"},
		"excluded base":       {settings: "exclude: [base]", errors: both, effect: "1 path excluded"},
		"excluded but named":  {settings: "exclude: [stage]", request: check.Request{Paths: []string{"stage"}}, errors: "rollback stage", effect: "nothing"},
		"excluded by a flag":  {settings: "exclude: [stage]", request: check.Request{Render: render.Options{Exclude: []string{"pro*"}}}, errors: "rollback stage", effect: "1 path"},
		"values and no chart": {settings: "values: [base/rollout.yaml]", errors: both, effect: "nothing"},
		"accepted": {settings: "accept: [{rule: rollback, paths: [stage], reason: x}]",
			errors: "rollback prod", effect: "1 problem accepted"},
		"expired": {settings: "accept: [{rule: rollback, reason: x, expires: 2020-01-01}]", errors: both, effect: "nothing",
			notes: ".reckon.yaml:1: the acceptance of rollback expired on 2020-01-01"},
		"unused": {settings: "accept:\n- {rule: rollback, workloads: [other], reason: x}", errors: both, effect: "nothing",
			notes: ".reckon.yaml:2: the acceptance of rollback matches no problem"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			overloadedOverlays(t).with(fileTree{".reckon.yaml": c.settings}).replace(t, dir)
			r := checkRepository(t, dir, c.request)
			if got := rollbackErrors(r.Findings); got != c.errors {
				t.Errorf("errors %q, want %q", got, c.errors)
			}
			if (r.Settings == nil) != (c.effect == "") || r.Settings != nil && !strings.Contains(r.Settings.String(), c.effect) {
				t.Errorf("effect %v, want %q", r.Settings, c.effect)
			}
			if notes := strings.Join(r.Notes, "\n"); !strings.Contains(notes, c.notes) || c.notes == "" && strings.Contains(notes, ".reckon.yaml") {
				t.Errorf("notes %q, want %q", notes, c.notes)
			}
			for _, f := range r.Findings {
				if f.Rule == "rollback" && c.request.Limits != nil && !slices.Contains(f.ReproduceArgs, "overload=2") {
					t.Errorf("the run has another limit: %s", f.Command())
				}
			}
		})
	}
}

func TestAChangeOfTheSettingsIsReported(t *testing.T) {
	t.Parallel()
	files := overloadedOverlays(t)
	dir := files.with(fileTree{".reckon.yaml": "exclude: [stage]\n"}).commit(t)
	for settings, want := range map[string]string{
		"# a comment\nexclude:\n- stage\n":         "",
		"exclude: [stage]\nrules: {rollback: off}": "adds rules.rollback: off",
		"": `removes exclude: "stage"`,
	} {
		now := files
		if settings != "" {
			now = files.with(fileTree{".reckon.yaml": settings})
		}
		now.replace(t, dir)
		r := checkRepository(t, dir, check.Request{Against: "HEAD"})
		caveats := lists.Filter(r.Caveats, func(c findings.Warning) bool { return c.Location.File == ".reckon.yaml" })
		if got := cmp.Or(caveats...).Text; (got == "") != (want == "") || !strings.HasSuffix(got, want) {
			t.Errorf("%q: caveat %q, want %q", settings, got, want)
		}
		if len(r.Diff.Added)+len(r.Diff.Resolved) > 0 {
			t.Errorf("%q: the two states are judged differently: %+v", settings, r.Diff)
		}
	}
}

func TestCommentsWithoutEffectGetANote(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	overloadedOverlays(t).with(fileTree{
		"stage/kustomization.yaml": "# reckon.dev/accept: rollback: only stage; dran: x\nresources: [../base]\n", "stage/.reckon.yaml": "",
	}).replace(t, dir)
	got := strings.Join(checkRepository(t, dir, check.Request{}).SettingsNotes, "\n")
	for _, want := range []string{"stage/kustomization.yaml: reckon.dev/accept of rollback matches no problem",
		`unknown rule "dran", did you mean "drain"?`, "stage/.reckon.yaml is not read"} {
		if !strings.Contains(got, want) {
			t.Errorf("notes %q, want %q", got, want)
		}
	}
}
