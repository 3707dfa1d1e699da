package campaignhistory_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/judge/history"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/campaignhistory"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

var keepNights = flag.String("nights", "", "write the 30 nights to this directory, and keep them")

var firstNight = time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// Committed recordings, with a placeholder for the version of Argo Rollouts.
const (
	rollback  = "rollback-versions/rollback-window-argo-rollouts-%s-routing-services-1"                // always unsafe
	noWindow  = "rollback-controls/rollback-window-no-window-argo-rollouts-%s-1"                       // always safe
	abort     = "rollouts-catalogue-a/canary-abort-issue-4898-dynamic-with-a-delay-argo-rollouts-%s-1" // unsafe from v1.9
	promotion = "rollouts-catalogue-a/canary-promote-while-it-scales-by-subsets-argo-rollouts-%s-1"    // unsafe on v1.8.3
)

func baseline(pattern, version string) engine.RunDir {
	return engine.RunDir(filepath.Join("../../../results/baselines", fmt.Sprintf(pattern, version)))
}

// run is a cell and the recording that is its result. An empty recording means that it did not run.
type run struct {
	cell      plan.Cell
	recording engine.RunDir
}

func recorded(pattern, version string) run {
	dir := baseline(pattern, version)
	h := must(engine.ReadHeader(dir))
	return run{plan.Cell{Name: h.Cell, Drill: "nightly", Scenario: h.Scenario, Params: h.Params, Provider: h.Cluster.Provider,
		Versions: map[string]string{"argo-rollouts": version, "kubernetes": "v1.34.3"}, Repetitions: 1}, dir}
}

// writeCampaign stores a campaign as a run of the given night would, and returns its directory.
func writeCampaign(t *testing.T, results string, night int, m campaign.Manifest, runs ...run) string {
	t.Helper()
	m.Format, m.ReckonVersion, m.StartTime = campaign.ManifestFormat, "v1.0.0", firstNight.AddDate(0, 0, night-1)
	m.Plan = &plan.Plan{Drill: "nightly", Cells: lists.Map(runs, func(r run) plan.Cell { return r.cell })}
	dir := must(campaign.MakeDir(results, m.StartTime, m.Plan.Drill))
	m.ID, m.SelectedCells = filepath.Base(dir), plan.CellNames(m.Plan.Cells)
	if err := atomicfile.WriteJSON(filepath.Join(dir, "campaign.json"), m); err != nil {
		t.Fatal(err)
	}
	for _, r := range runs {
		if r.recording != "" {
			addRun(t, results, m.ID, r)
		}
	}
	return dir
}

func addRun(t *testing.T, results, id string, r run) {
	t.Helper()
	began := must(time.Parse(engine.DirTimestampFormat, strings.Split(id, "-")[0]))
	dir := must(engine.NewRunDir(results, engine.RunPlan{CampaignID: id, Repetition: 1, Cell: r.cell}, began))
	for _, name := range []string{engine.RecordingFile, engine.VerdictFile} {
		if err := os.WriteFile(dir.FilePath(name), must(os.ReadFile(r.recording.FilePath(name))), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func load(t *testing.T, summary string, paths ...string) *history.History {
	t.Helper()
	h, err := campaignhistory.Load(t.Context(), paths, summary, func(text string) { t.Errorf("unexpected warning: %s", text) })
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func toJSON(t *testing.T, h *history.History) string {
	t.Helper()
	var out bytes.Buffer
	if err := report.WriteHistoryJSON(&out, h); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func wantCells(t *testing.T, h *history.History, want ...string) {
	t.Helper()
	got := lists.Map(h.Cells, func(c history.Cell) string { return fmt.Sprintf("%s: %s: %s", c.Name, c.Status, c.Explanation) })
	if !slices.Equal(got, want) {
		t.Errorf("got cells\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// The controller is upgraded on night 21, which makes an abort unsafe. No committed cell is flaky, so a
// cell that stays on v1.8.2 gets the unsafe recording of v1.8.3 on five nights.
func TestThirtyNights(t *testing.T) {
	t.Parallel()
	results, summary := cmp.Or(*keepNights, t.TempDir()), filepath.Join(t.TempDir(), "new", "history.jsonl")
	var notified []int
	for night := 1; night <= 30; night++ {
		version := "v1.8.3"
		if night >= 21 {
			version = "v1.9.2"
		}
		flaky, safe := recorded(promotion, "v1.8.2"), recorded(noWindow, version)
		if slices.Contains([]int{4, 11, 12, 19, 27}, night) {
			flaky.recording = baseline(promotion, "v1.8.3")
		}
		if night == 15 {
			safe.recording = ""
		}
		dir := writeCampaign(t, results, night, campaign.Manifest{}, recorded(rollback, version), safe, recorded(abort, version), flaky)
		if load(t, summary, dir).HasChanged() {
			notified = append(notified, night)
		}
	}
	// The flaky cell notifies when it first fails and when it recovers. Night 15 has a missing run.
	if want := []int{4, 5, 15, 21}; !slices.Equal(notified, want) {
		t.Errorf("nights %v notified, want %v", notified, want)
	}
	h := load(t, "", results)
	wantCells(t, h,
		"rollback-window[routing=services]: steady: the same result in 30 nights",
		"rollback-window[no window]: steady: the same result in 29 nights",
		"canary-abort[issue 4898 dynamic with a delay]: regression: unsafe since 2026-03-21, safe before (argo-rollouts v1.8.3 → v1.9.2)",
		"canary-promote[while it scales by subsets]: flaky: unsafe in 5 of 30 recent nights; no changed input explains it")
	for _, other := range []*history.History{load(t, "", summary), load(t, summary, results, results, summary)} {
		if got, want := toJSON(t, other), toJSON(t, h); got != want {
			t.Errorf("with the summary file, got\n%s\nwant\n%s", got, want)
		}
	}
	if lines := bytes.Count(must(os.ReadFile(summary)), []byte("\n")); lines != 30 {
		t.Errorf("the summary file has %d lines, want 30", lines)
	}
}

func TestResumedAndExpiredCampaign(t *testing.T) {
	t.Parallel()
	results, summary := t.TempDir(), filepath.Join(t.TempDir(), "history.jsonl")
	r := recorded(noWindow, "v1.8.3")
	dir := writeCampaign(t, results, 1, campaign.Manifest{}, run{cell: r.cell})
	wantCells(t, load(t, summary, results), "rollback-window[no window]: no result: not run")
	const safe = "rollback-window[no window]: steady: the same result in 1 night"
	addRun(t, results, filepath.Base(dir), r)
	wantCells(t, load(t, summary, results), safe)
	if err := os.RemoveAll(filepath.Join(results, engine.RunsDir)); err != nil {
		t.Fatal(err)
	}
	wantCells(t, load(t, summary, results), safe)
}

func TestHeadlineKeepsNamingACellWithoutResults(t *testing.T) {
	t.Parallel()
	results, r := t.TempDir(), recorded(noWindow, "v1.8.3")
	for i, night := range []run{r, {cell: r.cell}, {cell: r.cell}} {
		writeCampaign(t, results, i+1, campaign.Manifest{}, night)
	}
	if _, got := report.HistoryHeadline(load(t, "", results)); got != "2026-03-03: nothing is new, but 1 cell had no result in the last run" {
		t.Errorf("got %q", got)
	}
}

func TestChangedInputsAreNamed(t *testing.T) {
	t.Parallel()
	const before = `{"replicas": 4, "subject": {"place": "a.yaml:1", "notes": ["x"], "rollout": {"image": "1"}}}`
	for after, want := range map[string]string{
		strings.NewReplacer("yaml:1", "yaml:2", `"x"`, `"y"`).Replace(before): "",
		strings.Replace(before, "{", `{"routing": "services", `, 1):           "", // a default
		strings.Replace(before, `"1"`, `"2"`, 1):                              "manifests",
		strings.Replace(before, "4", "5", 1):                                  "parameters",
	} {
		results, r := t.TempDir(), recorded(noWindow, "v1.8.3")
		for i, params := range []string{before, after} {
			r.cell.Params = json.RawMessage(params)
			writeCampaign(t, results, i+1, campaign.Manifest{}, r)
		}
		h := load(t, "", results)
		got := strings.Join(lists.Map(h.Changes, func(c history.Change) string { return strings.Fields(c.Description)[0] }), " ")
		if got != want || len(h.Cells) != 1 || h.HasChanged() {
			t.Errorf("%s: got changes %v in %d cells, want %q", after, h.Changes, len(h.Cells), want)
		}
	}
}

func TestEditedFieldOfAManifestIsNamed(t *testing.T) {
	t.Parallel()
	results, r := t.TempDir(), recorded(noWindow, "v1.8.3")
	for i, window := range []int{0, 3} {
		r.cell.Params = fmt.Appendf(nil, `{"rollbackWindow": %d, "subject": {"fields": {"rollbackWindow": "spec.rollbackWindow"}}}`, window)
		writeCampaign(t, results, i+1, campaign.Manifest{}, r)
	}
	if h := load(t, "", results); len(h.Changes) != 1 || h.Changes[0].Description != "rollbackWindow 0 → 3" {
		t.Errorf("got the changes %v", h.Changes)
	}
}

func TestDifferentManifestsAreDifferentDrills(t *testing.T) {
	t.Parallel()
	results := t.TempDir()
	for _, path := range []string{"a.yaml", "b.yaml"} {
		writeCampaign(t, results, 1, campaign.Manifest{Overrides: plan.Overrides{RolloutPath: path}}, recorded(noWindow, "v1.8.3"))
	}
	if h := load(t, "", results); len(h.Nights) != 1 || len(h.Cells) != 2 || h.Cells[1].Drill != "nightly --rollout b.yaml" {
		t.Errorf("got %s", toJSON(t, h))
	}
}

// writeGate stores a gate from v1.8.2 to the latest version, and its decision if hasDecision is set.
func writeGate(t *testing.T, results string, night int, version string, hasDecision bool) {
	t.Helper()
	runs := []run{recorded(abort, "v1.8.2"), recorded(abort, version)}
	spec := &campaign.GateSpec{Component: "argo-rollouts", OldVersion: "v1.8.2", NewVersion: version, NewQuery: "latest"}
	dir := writeCampaign(t, results, night, campaign.Manifest{Gate: spec}, runs...)
	if !hasDecision {
		return
	}
	sides := lists.Map(runs, func(r run) compare.JudgedRun {
		return must(engine.ToComparableRun(must(engine.Judge(r.recording, engine.PredictFromHeader))))
	})
	d := gate.Decide(spec.Component, spec.OldVersion, version, must(compare.Runs("old", sides[:1], "new", sides[1:], compare.Options{})), nil)
	var text bytes.Buffer
	err := report.WriteGateJSON(&text, report.GateResult{Decision: d})
	if err := errors.Join(err, os.WriteFile(filepath.Join(dir, campaign.GateFile), text.Bytes(), 0o644)); err != nil {
		t.Fatal(err)
	}
}

func TestGate(t *testing.T) {
	t.Parallel()
	results := t.TempDir()
	writeGate(t, results, 1, "v1.8.3", false) // earlier releases store no decision
	const cell = "canary-abort[issue 4898 dynamic with a delay]: "
	wantCells(t, load(t, "", results), "decision: no result: inconclusive: the campaign has no stored decision",
		cell+"steady: the same result in 1 night")
	for i, version := range []string{"v1.8.3", "v1.9.2", "v1.9.2"} {
		writeGate(t, results, i+2, version, true)
	}
	h := load(t, "", results)
	wantCells(t, h, "decision: regression: failed since 2026-03-03, passed before (argo-rollouts v1.8.3 → v1.9.2)",
		cell+"regression: unsafe, gate: unexpected change since 2026-03-03, safe before (argo-rollouts v1.8.3 → v1.9.2)")
	if got := h.Cells[0].Drill; got != "gate argo-rollouts to latest" {
		t.Errorf("the gate is named %q", got)
	}
}

func TestGateOnOneVersionShowsOnlyTheNewSide(t *testing.T) {
	t.Parallel()
	results, old, new := t.TempDir(), recorded(noWindow, "v1.8.3"), recorded(noWindow, "v1.8.3")
	old.recording, new.cell.Name = "", new.cell.Name+"#2"
	spec := &campaign.GateSpec{Component: "argo-rollouts", OldVersion: "v1.8.3", NewVersion: "v1.8.3"}
	writeCampaign(t, results, 1, campaign.Manifest{Gate: spec}, old, new)
	if h := load(t, "", results); len(h.Cells) != 2 || h.Cells[1].Name != "rollback-window[no window]" || h.Cells[1].Latest != "safe" {
		t.Errorf("got %s", toJSON(t, h))
	}
}

func TestChaosSweep(t *testing.T) {
	t.Parallel()
	for result, want := range map[string]history.Result{
		"": history.NotRun, `{"outcome": "pass", "counts": {"passed": 3}}`: history.Passed,
		`{"outcome": "pass", "counts": {"passed": 3, "not-run": 1}}`:                                 history.Incomplete,
		`{"result": "incomplete", "outcome": "inconclusive", "counts": {"passed": 3, "not-run": 1}}`: history.Incomplete,
		`{"outcome": "fail"}`: history.Failed,
	} {
		results := t.TempDir()
		dir := writeCampaign(t, results, 1, campaign.Manifest{Chaos: &campaign.ChaosSpec{ChaosOptions: campaign.ChaosOptions{Budget: time.Minute}},
			Predictions: map[string]campaign.PredictionSummary{}},
			recorded(noWindow, "v1.8.3"))
		if result != "" {
			if err := os.WriteFile(filepath.Join(dir, campaign.ChaosFile), []byte(result), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		h := load(t, "", results)
		if len(h.Cells) != 1 || h.Cells[0].Latest != string(want) ||
			want == history.Incomplete && h.Cells[0].Explanation != "only 3 of 4 cases ran" {
			t.Errorf("%s: got %s, want %s", result, toJSON(t, h), want)
		}
	}
}

func TestShardsCountOnlyWhenMerged(t *testing.T) {
	t.Parallel()
	shards, merged, r := t.TempDir(), t.TempDir(), recorded(noWindow, "v1.8.3")
	info := &campaign.ShardInfo{Shard: plan.Shard{Number: 1, Total: 1}, AllCellNames: []string{r.cell.Name}}
	writeCampaign(t, shards, 1, campaign.Manifest{ShardInfo: info}, r)
	var warning string
	if _, err := campaignhistory.Load(t.Context(), []string{shards}, "", func(text string) { warning = text }); err == nil || !strings.Contains(warning, "reckon merge") {
		t.Errorf("got the error %v and the warning %q", err, warning)
	}
	writeCampaign(t, merged, 2, campaign.Manifest{}, r)
	wantCells(t, load(t, "", shards, merged), "rollback-window[no window]: steady: the same result in 1 night")
}

func TestConcurrentAppendsAfterATornLine(t *testing.T) {
	t.Parallel()
	results, summary := t.TempDir(), filepath.Join(t.TempDir(), "history.jsonl")
	if err := os.WriteFile(summary, []byte(`{"format":"reckon/hist`), 0o644); err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	for night := range 4 {
		dir := writeCampaign(t, results, night+1, campaign.Manifest{}, recorded(noWindow, "v1.8.3"))
		for range 2 {
			wg.Go(func() {
				if _, err := campaignhistory.Load(t.Context(), []string{dir}, summary, func(string) {}); err != nil {
					t.Error(err)
				}
			})
		}
	}
	wg.Wait()
	if records, skipped, err := history.ParseSummary(must(os.ReadFile(summary))); len(records) != 4 || len(skipped) != 1 || err != nil {
		t.Errorf("got %d records, skipped %v, error %v", len(records), skipped, err)
	}
}

func TestDamagedResultsDirectory(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ file, content, want string }{
		{file: "../.DS_Store", content: "x"},
		{file: campaign.ManifestFile, want: "was skipped: campaign.json is missing"},
		{file: campaign.ManifestFile, content: "{", want: "restore the file that reckon wrote, or delete its directory"},
	} {
		results := t.TempDir()
		first := writeCampaign(t, results, 1, campaign.Manifest{}, recorded(noWindow, "v1.8.3"))
		path := filepath.Join(writeCampaign(t, results, 2, campaign.Manifest{}, recorded(noWindow, "v1.8.3")), c.file)
		err := os.WriteFile(path, []byte(c.content), 0o644)
		if c.content == "" {
			err = os.Remove(path)
		}
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if h, err := campaignhistory.Load(t.Context(), []string{results}, "", func(string) {}); err != nil {
			got = err.Error()
		} else if len(h.Skipped) > 0 {
			got = h.Skipped[0].String()
		}
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s holds %q: got %q, want %q", c.file, c.content, got, c.want)
		}
		load(t, "", first) // has no warning about its neighbor
	}
}

func TestDamagedVerdictIsNamed(t *testing.T) {
	t.Parallel()
	for content, want := range map[string]string{
		`{"outcome": "pa`:     "it is truncated",
		`{"outcome": "fine"}`: `its outcome is "fine", expected pass, fail, inconclusive or invalid`,
	} {
		results := t.TempDir()
		writeCampaign(t, results, 1, campaign.Manifest{}, recorded(noWindow, "v1.8.3"))
		path := must(filepath.Glob(filepath.Join(results, engine.RunsDir, "*", engine.VerdictFile)))[0]
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
		expectDamage(t, results, path, want)
	}
}

// expectDamage checks that a warning and the first point of the history name a damaged file. It returns the points.
func expectDamage(t *testing.T, results, path, reason string) []history.Point {
	t.Helper()
	var warnings string
	warn := func(text string) { warnings += text }
	points := must(campaignhistory.Load(t.Context(), []string{results}, "", warn)).Cells[0].Points
	name := "cannot read " + filepath.Base(path) + " of run " + filepath.Base(filepath.Dir(path))
	if !strings.Contains(warnings, name) || !strings.Contains(warnings, reason) {
		t.Errorf("%q lacks %q or %q", warnings, name, reason)
	}
	if points[0].Result != history.Inconclusive || !strings.Contains(points[0].Reason, name) {
		t.Errorf("got %+v, want an inconclusive result with %q", points[0].CellRecord, name)
	}
	return points
}

func TestDamagedPlanIsNamed(t *testing.T) {
	t.Parallel()
	for content, reason := range map[string]string{
		`{"campaign": "20`: "it is truncated",
		`{}`:               "the name of the run is missing",
		"":                 "no such file", // the file is deleted
	} {
		results, damaged := t.TempDir(), recorded(noWindow, "v1.8.3")
		writeCampaign(t, results, 1, campaign.Manifest{}, damaged)
		later := writeCampaign(t, results, 2, campaign.Manifest{}, run{cell: damaged.cell})
		path := must(filepath.Glob(filepath.Join(results, engine.RunsDir, "*", engine.PlanFile)))[0]
		err := os.WriteFile(path, []byte(content), 0o644)
		if content == "" {
			err = os.Remove(path)
		}
		if err != nil {
			t.Fatal(err)
		}
		points := expectDamage(t, results, path, reason)
		if points[1].Result != history.NotRun || points[1].Reason != "" {
			t.Errorf("got %+v, and %+v for %s, which has no run", points[0].CellRecord, points[1].CellRecord, later)
		}
	}
}

func TestBadInputIsRefused(t *testing.T) {
	t.Parallel()
	results, other := t.TempDir(), filepath.Join(t.TempDir(), "drill.yaml")
	writeCampaign(t, results, 1, campaign.Manifest{}, recorded(noWindow, "v1.8.3"))
	const content = "kind: Drill\n"
	empty := filepath.Join(t.TempDir(), "empty.jsonl")
	if err := errors.Join(os.WriteFile(other, []byte(content), 0o644), os.WriteFile(empty, nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	for want, c := range map[string]struct{ path, summary string }{
		"no such file": {path: other + ".missing"}, "no results found in": {path: t.TempDir()}, "not a summary file": {results, other},
		"empty.jsonl: no usable line": {path: empty},
	} {
		if _, err := campaignhistory.Load(t.Context(), []string{c.path}, c.summary, func(string) {}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if got := string(must(os.ReadFile(other))); got != content {
		t.Errorf("the file was changed to %q", got)
	}
}

func TestPageLinksToTheWorstRunIfItsReportExists(t *testing.T) {
	t.Parallel()
	root := must(campaignhistory.RealPath(t.TempDir()))
	results, summary := filepath.Join(root, "night #1"), filepath.Join(root, "history.jsonl")
	writeCampaign(t, results, 1, campaign.Manifest{}, recorded(noWindow, "v1.8.3")) // has no report
	safe := recorded(noWindow, "v1.8.3")
	safe.cell.Repetitions = 2
	id := filepath.Base(writeCampaign(t, results, 2, campaign.Manifest{}, safe))
	worst := must(engine.NewRunDir(results, engine.RunPlan{CampaignID: id, Repetition: 2, Cell: safe.cell}, firstNight.AddDate(0, 0, 1)))
	err := os.WriteFile(worst.FilePath(engine.VerdictFile), must(os.ReadFile(baseline(rollback, "v1.8.3").FilePath(engine.VerdictFile))), 0o644)
	for _, dir := range must(filepath.Glob(filepath.Join(results, "runs", "20260302*"))) {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, engine.HTMLFile), nil, 0o644))
	}
	load(t, summary, results) // the links must survive if the summary file has the same campaigns
	var page strings.Builder
	if err := errors.Join(err, report.WriteHistoryHTML(&page, load(t, summary, results), filepath.Join(root, "site"))); err != nil {
		t.Fatal(err)
	}
	want := `"reports":{"1":"../night%20%231/runs/` + filepath.Base(string(worst)) + `/report.html"}`
	if _, data, _ := strings.Cut(page.String(), `id="data"`); !strings.Contains(data, want) {
		t.Errorf("no %s in %.1000s", want, data)
	}
}

func TestARepeatedRunIsShown(t *testing.T) {
	t.Parallel()
	results, summary := t.TempDir(), filepath.Join(t.TempDir(), "history.jsonl")
	writeCampaign(t, results, 1, campaign.Manifest{}, recorded(noWindow, "v1.8.3"))
	file := must(filepath.Glob(filepath.Join(results, "runs", "2026*", engine.VerdictFile)))[0]
	repeated := bytes.Replace(must(os.ReadFile(file)), []byte("{"), []byte(`{"repeatReason": "the set-up timed out",`), 1)
	if err := os.WriteFile(file, repeated, 0o644); err != nil {
		t.Fatal(err)
	}
	load(t, summary, results)
	h := load(t, summary) // the summary file keeps the reason
	var page strings.Builder
	if err := report.WriteHistoryHTML(&page, h, results); err != nil {
		t.Fatal(err)
	}
	if got := h.Cells[0].Explanation; !strings.Contains(got, "repeated alone") || !strings.Contains(page.String(), "because the set-up timed out") {
		t.Errorf("the explanation (%s) or the page hides the repeat", got)
	}
}

// BenchmarkYear loads, analyzes and renders 365 nights of 500 cells. One cell in 20 is flaky.
func BenchmarkYear(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 2))
	var records []*history.Record
	for night := range 365 {
		record := &history.Record{Format: history.RecordFormat, ID: fmt.Sprint(night), Began: firstNight.AddDate(0, 0, night), Drill: "year",
			Setups: []history.Setup{{Versions: map[string]string{"argo-rollouts": fmt.Sprint("v1.", night/60), "kubernetes": "v1.34.3"}}}}
		for i := range 8 {
			record.Measures = append(record.Measures, history.Measure{Kind: history.Guard, ID: fmt.Sprint("guard-", i), Title: "Guard", Limit: 1.5})
			if i >= 5 {
				record.Measures[i] = history.Measure{Kind: history.Reconvergence, ID: fmt.Sprint(i), Title: "Time", Unit: judge.UnitSeconds}
			}
		}
		for i := range 500 {
			seconds := func() float64 { return float64(2000+r.IntN(900)) / 1000 }
			c := history.CellRecord{Name: fmt.Sprintf("rollback-window[replicas=%d]", i), Variant: "argo-rollouts=latest", Result: history.Safe,
				Params: "0123abcd", Measures: []int{0, 1, 2, 3, 4, 5, 6, 7}, Values: []float64{1, 0, 0, 0, 0, seconds(), seconds(), seconds()}}
			if i%20 == 0 && r.IntN(4) == 0 || i%100 == 1 && night > 300 {
				c.Result, c.Values[0] = history.Unsafe, 20
			}
			record.Cells = append(record.Cells, c)
		}
		records = append(records, record)
	}
	summary, text := filepath.Join(b.TempDir(), "history.jsonl"), must(history.FormatSummary(records))
	if err := os.WriteFile(summary, text, 0o644); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		h := must(campaignhistory.Load(b.Context(), nil, summary, func(text string) { b.Error(text) }))
		if err := errors.Join(report.WriteHistoryJSON(io.Discard, h), report.WriteHistoryMarkdown(io.Discard, h),
			report.WriteHistoryHTML(io.Discard, h, "/")); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(len(text))/1e6, "MB/file")
}
