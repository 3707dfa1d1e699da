package cli_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/testutil/plainwords"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
)

// editTest changes the manifest of the latest test in a results directory, and returns that directory.
func editTest(t *testing.T, results string, change func(*campaign.Manifest)) string {
	t.Helper()
	m, err := campaign.Find(results, campaign.LatestAlias)
	if err != nil {
		t.Fatal(err)
	}
	change(m)
	text, _ := json.Marshal(m) // it was decoded from JSON
	saveFile(t, filepath.Join(m.Dir(results), campaign.ManifestFile), string(text))
	return results
}

// testOfNight returns the results of a finished test with some rows of rollbackSheet, on a day in March.
func testOfNight(t *testing.T, day int, scope scorecard.Scope, rows ...int) string {
	t.Helper()
	planned := scorecard.Plan{Scope: scope}
	for _, i := range rows {
		planned.Rows = append(planned.Rows, rollbackSheet(nil).Rows[i])
	}
	results := recordedTest(t, planned, 0)
	inProcess(t, "test", "--resume", "--results", results)
	return editTest(t, results, func(m *campaign.Manifest) { m.StartTime = time.Date(2026, 3, day, 2, 0, 0, 0, time.UTC) })
}

// markup matches what a page does not show as text.
var markup = regexp.MustCompile(`(?s)<script.*?</script>|<style.*?</style>|<[^>]*>`)

func TestHistoryOfTestsOverNights(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	const unsafe, safe = 0, 1
	upgrade, upToDate := scorecard.Scope{From: "v1.8.3", Version: "v1.9.2"}, scorecard.Scope{From: "v1.9.2", Version: "v1.9.2"}
	against := scorecard.Scope{Against: "main"}
	for name, c := range map[string]struct {
		first, second         scorecard.Scope
		firstRows, secondRows []int
		want                  []string
	}{
		"no newer release": {upgrade, upToDate, []int{unsafe, safe}, nil, []string{"NO CHANGE", "there is no newer release to test"}},
		"a new release":    {upToDate, upgrade, nil, []int{unsafe}, []string{"CHANGED", "1 new failure", "1 question failed the job"}},
		"another release": {upgrade, scorecard.Scope{From: "v1.8.3", Version: "v1.10.1"}, []int{safe}, []int{safe},
			[]string{"CHANGED", "argo-rollouts v1.9.2 → v1.10.1"}},
		"no changed workload":      {against, against, []int{safe}, nil, []string{"NO CHANGE", "no workload has changed"}},
		"another changed workload": {against, against, []int{unsafe}, []int{safe}, []string{"NO CHANGE"}},
		"new harm in a change":     {against, against, []int{safe}, []int{unsafe}, []string{"CHANGED", "1 new failure"}},
		"a deleted workload": {scorecard.Scope{}, scorecard.Scope{}, []int{unsafe, safe}, []int{safe},
			[]string{"CHANGED", "is no longer part of the test"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			summary, markdown, page := filepath.Join(dir, "summary.jsonl"), filepath.Join(dir, "h.md"), filepath.Join(dir, "h.html")
			inProcess(t, "history", testOfNight(t, 1, c.first, c.firstRows...), "--summary", summary)
			inProcess(t, "history", testOfNight(t, 2, c.second, c.secondRows...), "--summary", summary)
			_, stdout, stderr := inProcess(t, "history", summary, "-o", "markdown="+markdown, "-o", "html="+page)
			table, _ := os.ReadFile(markdown)
			html, _ := os.ReadFile(page)
			for _, want := range c.want {
				if !strings.Contains(string(table), want) {
					t.Errorf("want %q in\n%s%s", want, table, stderr)
				}
			}
			plainwords.Check(t, stdout, stderr, string(table), markup.ReplaceAllString(string(html), " "))
		})
	}
}

func TestHistoryShowsThatHarmIsAccepted(t *testing.T) {
	t.Parallel()
	results := recordedTest(t, rollbackSheet(func(run *scorecard.PlannedRun) {
		run.Findings = []findings.Finding{{Rule: "rollback", AcceptReason: "we roll forward"}}
	}), 0)
	inProcess(t, "test", "--resume", "--results", results)
	editTest(t, results, func(m *campaign.Manifest) { m.Test.Selection = strings.Fields(". --workload checkout --from --to") })
	for format, want := range map[string]string{
		"markdown": "| test . (upgrade): shop/checkout rollback | unsafe, accepted |",
		"html":     `data-result="unsafe, accepted" data-drill="test . (upgrade)"`,
		"json":     `"drill": "test . --workload checkout --from --to"`,
	} {
		if _, stdout, _ := inProcess(t, "history", results, "-o", format); !strings.Contains(stdout, want) {
			t.Errorf("want %s in\n%s", want, stdout)
		}
	}
}

func TestHistoryDoesNotTakeAnotherTestForTheMergeOfAShard(t *testing.T) {
	t.Parallel()
	shard := recordedTest(t, rollbackSheet(nil), 1)
	other := editTest(t, recordedTest(t, rollbackSheet(nil), 0), func(m *campaign.Manifest) {
		m.Test.Selection, m.StartTime = []string{"apps"}, m.StartTime.Add(time.Hour)
	})
	if _, _, stderr := inProcess(t, "history", shard, other); !strings.Contains(stderr, "it is a shard") {
		t.Errorf("the shard was dropped without a warning: %q", stderr)
	}
}

func TestMergeExplainsWhyTestsDoNotBelongTogether(t *testing.T) {
	t.Parallel()
	shard := func(number int, hash, version string) string {
		return editTest(t, recordedTest(t, rollbackSheet(nil), number), func(m *campaign.Manifest) {
			m.PlanHash, m.Test.Scorecard.Version = hash, version
		})
	}
	first := shard(1, "a", "v1.9.2")
	for want, second := range map[string]string{
		"both contain the run":             shard(1, "a", "v1.9.2"),
		"tests Argo Rollouts v1.9.2, but":  shard(2, "b", "v1.10.1"),
		"started with different manifests": shard(2, "b", "v1.9.2"),
		"no results found in":              t.TempDir(),
	} {
		code, _, stderr := inProcess(t, "merge", first, second, "--results", t.TempDir())
		if code == exit.CodePass || !strings.Contains(stderr, want) {
			t.Errorf("exit code %d, want %q in %s", code, want, stderr)
		}
		plainwords.Check(t, strings.ReplaceAll(stderr, "/campaigns/", "/"))
	}
}

func TestATestOfAnUpgradeCanRunAsAJob(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	web := saveFile(t, filepath.Join(dir, "web.yaml"), strings.NewReplacer("apps/v1", "argoproj.io/v1alpha1", "Deployment", "Rollout",
		"rollingUpdate", "canary").Replace(smallDeployment))
	noClusters := saveFile(t, filepath.Join(dir, "kubeconfig"), "apiVersion: v1\nkind: Config\n")
	for image, want := range map[string]string{
		"":         "--print-drill | reckon build --for -",
		"reckon:1": "no-such-context", // every run was accepted
	} {
		code, _, stderr := inProcess(t, "test", web, "--question", "update", "--from", "v1.8.3", "--to", "v1.9.2", "--results", t.TempDir(),
			"--on", "no-such-context", "--kubeconfig", noClusters, "--trust", filepath.Join(dir, "trust.yaml"), "--shards", "2", "--image="+image)
		if code == exit.CodePass || !strings.Contains(stderr, want) {
			t.Errorf("exit code %d, want %q in %s", code, want, stderr)
		}
		plainwords.Check(t, stderr)
	}
}
