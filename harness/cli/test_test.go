package cli_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/testutil/plainwords"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

// smallDeployment is the cheapest workload to test: its update takes a few seconds.
const smallDeployment = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  strategy: {rollingUpdate: {maxSurge: 2, maxUnavailable: 0}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - {name: web, image: web:1, readinessProbe: {tcpSocket: {port: 80}}}
`

// The cells of two committed recordings, in which a rollback overloads a pod.
const (
	checkoutRollback = "rollback-window[argo-rollouts=v1.8.2,routing=services]"
	ordersRollback   = "rollback-window[argo-rollouts=v1.9.2,routing=services]"
)

// rollbackSheet asks one question of two workloads. Only the run of shop/checkout counts the overload.
// change may alter that run.
func rollbackSheet(change func(*scorecard.PlannedRun)) scorecard.Plan {
	row := func(name string, run scorecard.PlannedRun) scorecard.Row {
		return scorecard.Row{Workload: scorecard.Workload{WorkloadRef: findings.WorkloadRef{Name: name}, Kind: "Rollout"},
			Questions: []scorecard.PlannedQuestion{{Question: scorecard.QuestionRollback, Runs: []scorecard.PlannedRun{run}}}}
	}
	checkout := scorecard.PlannedRun{Cell: checkoutRollback, Guards: []string{"overload"}}
	if change != nil {
		change(&checkout)
	}
	return scorecard.Plan{Rows: []scorecard.Row{
		row("shop/checkout", checkout), row("shop/orders", scorecard.PlannedRun{Cell: ordersRollback, Guards: []string{"stuck"}})}}
}

// recordedTest saves a test with a committed run of each cell, and returns its results directory. With a
// shard of 1 or 2, it has only that cell.
func recordedTest(t *testing.T, planned scorecard.Plan, shard int) string {
	t.Helper()
	both := []string{checkoutRollback, ordersRollback}
	var all *plan.Plan
	results := completedCampaign(t, func(m *campaign.Manifest) {
		m.Plan.Cells = m.Plan.CellsNamed(both)
		m.Test, all = &campaign.TestSpec{Selection: []string{"."}, Scorecard: planned}, m.Plan
	})
	if shard == 0 {
		return results
	}
	m, err := campaign.Find(results, campaign.LatestAlias)
	if err != nil {
		t.Fatal(err)
	}
	dirs, err := m.RunDirsWithVerdict(results)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(string(dirs[2-shard])); err != nil { // the run of the other shard
		t.Fatal(err)
	}
	m.SelectedCells = both[shard-1 : shard]
	m.ShardInfo = &campaign.ShardInfo{Shard: plan.Shard{Number: shard, Total: 2}, AllCellNames: plan.CellNames(all.Cells)}
	text, _ := json.Marshal(m) // it was decoded from JSON
	saveFile(t, filepath.Join(m.Dir(results), campaign.ManifestFile), string(text))
	return results
}

func saveFile(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

// answersIn returns the answers of a JSON scorecard, row by row.
func answersIn(t *testing.T, text string) string {
	t.Helper()
	var card scorecard.Scorecard
	if err := json.Unmarshal([]byte(text), &card); err != nil {
		t.Fatalf("%v in %q", err, text)
	}
	var out []string
	for _, row := range card.Rows {
		for _, r := range row.Results {
			out = append(out, string(r.Answer))
		}
	}
	return strings.Join(out, " ")
}

func TestTheAnswersDecideTheExitCodeOfATest(t *testing.T) {
	t.Parallel()
	unread := rollbackSheet(func(run *scorecard.PlannedRun) { run.Guards = []string{"stuck"} })
	unread.Unread = []findings.Finding{{Summary: "charts/web cannot be rendered."}}
	caution := rollbackSheet(func(run *scorecard.PlannedRun) { run.Premises = []scorecard.Premise{{Text: "This assumes 3 nodes."}} })
	strict := caution
	strict.FailOn = scorecard.Caution
	for name, c := range map[string]struct {
		planned scorecard.Plan
		shard   int
		code    int
		answers string
	}{
		"harm": {rollbackSheet(nil), 0, exit.CodeFail, "unsafe safe"},
		"accepted harm": {rollbackSheet(func(run *scorecard.PlannedRun) {
			run.Findings = []findings.Finding{{Rule: "rollback", AcceptReason: "we roll forward"}}
		}), 0, exit.CodePass, "accepted safe"},
		"a caution":                {caution, 0, exit.CodePass, "caution safe"},
		"a caution with --fail-on": {strict, 0, exit.CodeFail, "caution safe"},
		"an unread input":          {unread, 0, exit.CodeFail, "safe safe"},
		"the shard with the harm":  {rollbackSheet(nil), 1, exit.CodeFail, "unsafe not-tested"},
		"the other shard":          {rollbackSheet(nil), 2, exit.CodePass, "not-tested safe"},
		"a shard without the old side": {rollbackSheet(func(run *scorecard.PlannedRun) { run.OldCell = ordersRollback }), 1,
			exit.CodePass, "not-tested not-tested"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := inProcess(t, "test", "--resume", "-o", "json", "--results", recordedTest(t, c.planned, c.shard))
			if got := answersIn(t, stdout); code != c.code || got != c.answers {
				t.Errorf("got %q and exit code %d, want %q and %d\n%s", got, code, c.answers, c.code, stderr)
			}
			plainwords.Check(t, stdout, stderr)
		})
	}
}

func TestAScorecardIsStoredInEveryFormat(t *testing.T) {
	t.Parallel()
	results, elsewhere := recordedTest(t, rollbackSheet(nil), 0), filepath.Join(t.TempDir(), "page.html")
	_, stdout, stderr := inProcess(t, "test", "--resume", "--results", results, "-o", "html="+elsewhere)
	plainwords.Check(t, stdout, stderr)
	files, _ := filepath.Glob(filepath.Join(results, "campaigns", "*", campaign.HTMLReportFile))
	for _, extension := range []string{"html", "json", "md", "xml"} {
		files = append(files, filepath.Join(results, "scorecard."+extension))
	}
	for _, file := range append(files, elsewhere) {
		text, err := os.ReadFile(file)
		if err != nil || !strings.Contains(string(text), "shop/checkout") {
			t.Errorf("%s does not have the scorecard: %v", file, err)
		}
		plainwords.Check(t, string(text))
		if filepath.Ext(file) != ".html" {
			continue
		}
		link := regexp.MustCompile(`href="([^"]*` + engine.HTMLFile + `)`).FindSubmatch(text)
		if link == nil {
			t.Fatalf("%s links to no run", file)
		}
		if _, err := os.Stat(filepath.Join(filepath.Dir(file), string(link[1]))); err != nil {
			t.Errorf("%s has a broken link: %v", file, err)
		}
	}
}

func TestReportFindsATestThatADrillHasFollowed(t *testing.T) {
	t.Parallel()
	results := recordedTest(t, rollbackSheet(nil), 0)
	test, _, err := campaign.FindTest(results)
	if err != nil {
		t.Fatal(err)
	}
	drill, err := campaign.CreateAndLock(results, campaign.Manifest{StartTime: test.StartTime.Add(time.Hour), Plan: test.Plan}, nil)
	if err != nil {
		t.Fatal(err)
	}
	drill.Unlock()
	_, stdout, _ := inProcess(t, "report", results, "-o", "json")
	if got := answersIn(t, stdout); got != "unsafe safe" {
		t.Errorf("answers %q, want those of the test", got)
	}
}

func TestMergeReportAndHistoryGiveTheAnswersOfATest(t *testing.T) {
	t.Parallel()
	first, second, merged := recordedTest(t, rollbackSheet(nil), 1), recordedTest(t, rollbackSheet(nil), 2), t.TempDir()
	for _, c := range []struct {
		args    []string
		code    int
		answers string
	}{
		{[]string{"merge", second, "--results", t.TempDir()}, exit.CodeInconclusive, "not-tested safe"},
		{[]string{"merge", first, second, "--results", merged}, exit.CodeFail, "unsafe safe"},
		{[]string{"report", merged}, exit.CodePass, "unsafe safe"},
	} {
		code, stdout, stderr := inProcess(t, append(c.args, "-o", "json")...)
		if got := answersIn(t, stdout); code != c.code || got != c.answers {
			t.Errorf("%v: got %q and exit code %d, want %q and %d\n%s", c.args, got, code, c.answers, c.code, stderr)
		}
	}
	summary := filepath.Join(t.TempDir(), "history.jsonl")
	inProcess(t, "history", merged, "--summary", summary)
	line, _ := os.ReadFile(summary)
	for _, want := range []string{`"drill":"test ."`, `"name":"shop/checkout rollback","result":"unsafe","failsJob":true`,
		`"name":"shop/orders rollback","result":"safe"`} {
		if !strings.Contains(string(line), want) {
			t.Errorf("the history does not have %s:\n%s", want, line)
		}
	}
	other := rollbackSheet(nil)
	other.Unread = []findings.Finding{{Summary: "charts/web cannot be rendered."}}
	code, _, stderr := inProcess(t, "merge", first, recordedTest(t, other, 2), "--results", t.TempDir())
	if code != exit.CodeInconclusive || !strings.Contains(stderr, "do not test the same") {
		t.Errorf("shards of different tests: exit code %d\n%s", code, stderr)
	}
}

// deferredTest is like recordedTest, but shop/checkout is the only row, and the other cell is its old state, which
// has not been selected or run.
func deferredTest(t *testing.T, guard string) string {
	t.Helper()
	planned := rollbackSheet(func(run *scorecard.PlannedRun) {
		run.OldCell, run.Guards = ordersRollback,
			[]string{guard}
	})
	planned.Rows = planned.Rows[:1]
	results := recordedTest(t, planned, 1)
	m, err := campaign.Find(results, campaign.LatestAlias)
	if err != nil {
		t.Fatal(err)
	}
	m.ShardInfo = &campaign.ShardInfo{Shard: plan.Shard{Number: 1, Total: 1}, AllCellNames: m.SelectedCells}
	text, _ := json.Marshal(m) // it was decoded from JSON
	saveFile(t, filepath.Join(m.Dir(results), campaign.ManifestFile), string(text))
	return results
}

func TestTheOldStateIsMissingOnlyAfterHarm(t *testing.T) {
	t.Parallel()
	for guard, want := range map[string]struct {
		answer string
		code   int
	}{"stuck": {"safe", exit.CodePass}, "overload": {"not-tested", exit.CodeInconclusive}} {
		results := deferredTest(t, guard)
		if _, stdout, _ := inProcess(t, "report", results, "-o", "json"); answersIn(t, stdout) != want.answer {
			t.Errorf("%s: report answers %q, want %q", guard, answersIn(t, stdout), want.answer)
		}
		code, stdout, stderr := inProcess(t, "merge", results, "--results", t.TempDir(), "-o", "json")
		if got := answersIn(t, stdout); got != want.answer || code != want.code {
			t.Errorf("%s: merge answers %q with exit code %d, want %v\n%s", guard, got, code, want, stderr)
		}
	}
}

func TestPrintDrillGivesADrillThatCanBePlanned(t *testing.T) {
	t.Parallel()
	file := saveFile(t, filepath.Join(t.TempDir(), "web.yaml"), smallDeployment)
	code, stdout, stderr := inProcess(t, "test", file, "--all", "--question", "update,drain", "--print-drill")
	d, err := drills.Load("printed.yaml", []byte(stdout))
	if code != exit.CodePass || err != nil {
		t.Fatalf("exit code %d, %v\n%s%s", code, err, stdout, stderr)
	}
	p, err := plan.New(d, plan.Overrides{}, rolloutvalidation.Validator)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := plan.CellNames(p.Cells), []string{"deployment[shop/web update]", "deployment[shop/web drain]"}; !slices.Equal(got, want) {
		t.Errorf("got the cells %q, want %q", got, want)
	}
}

func TestATestWithoutRuns(t *testing.T) {
	t.Parallel()
	file := saveFile(t, filepath.Join(t.TempDir(), "web.yaml"), smallDeployment)
	for args, want := range map[string]int{
		"--question abort":              exit.CodeUsage, // it does not apply to a Deployment
		"--question update --shard 3/4": exit.CodePass,  // another shard has the only run
	} {
		results := t.TempDir()
		code, stdout, stderr := inProcess(t, append([]string{"test", file, "--all", "--results", results}, strings.Fields(args)...)...)
		if code != want {
			t.Errorf("%s: exit code %d, want %d\n%s%s", args, code, want, stdout, stderr)
		}
		plainwords.Check(t, stdout, stderr)
		if code, _, stderr := inProcess(t, "report", results); code != exit.CodePass {
			t.Errorf("%s: the stored test cannot be read: %s", args, stderr)
		}
	}
}

func TestBothNamesOfAWarningFailATest(t *testing.T) {
	t.Chdir(t.TempDir())
	other := strings.ReplaceAll(smallDeployment, "web", "api")
	commitFiles(t, ".", map[string]string{"web.yaml": smallDeployment, "api.yaml": other})
	saveFile(t, "api.yaml", "# removed\n")
	for failOn, want := range map[string]int{"unsafe": exit.CodePass, "warning": exit.CodeFail,
		"caution": exit.CodeFail} {
		code, stdout, stderr := inProcess(t, "test", "--against", "HEAD", "--fail-on", failOn, "--results", t.TempDir())
		if code != want || !strings.Contains(stdout, "Reproduce: reckon test . --against HEAD --question change\n") {
			t.Errorf("--fail-on %s: exit code %d, want %d and a command\n%s%s", failOn, code, want, stdout, stderr)
		}
		plainwords.Check(t, stdout, stderr)
	}
}

func TestAScorecardIsAboutTheChange(t *testing.T) {
	t.Chdir(t.TempDir())
	remote := func(name, version string) string {
		return "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: " + name +
			", namespace: argocd}\n" +
			"spec: {destination: {namespace: shop}, source: {repoURL: 'https://charts.example.com', chart: " + name +
			", targetRevision: " + version + "}}\n"
	}
	commitFiles(t, ".", map[string]string{"web.yaml": smallDeployment, "forum.yaml": remote("forum", "1.0.0"),
		"api.yaml": strings.ReplaceAll(smallDeployment, "web", "api"), "wiki.yaml": remote("wiki", "1.0.0")})
	saveFile(t, "api.yaml", "# removed\n")
	saveFile(t, "forum.yaml", remote("forum", "2.0.0"))
	results := t.TempDir()
	_, text, _ := inProcess(t, "test", "--against", "HEAD", "--results", results)
	inOrder := regexp.MustCompile(`(?s)1 new warning.*removed: Deployment shop/api.*warning 1.*` +
		`not tested: [^*]*argocd/forum.*Not shown: 1 note about unchanged files`)
	const unrelated = "2 sources that cannot be rendered"
	for format, isListed := range map[string]bool{"text": false, "markdown": false, "html": true, "json": true} {
		_, got, _ := inProcess(t, "report", results, "-o", format)
		if strings.Contains(unwrap(got), unrelated) != isListed || !isListed && !inOrder.MatchString(unwrap(got)) {
			t.Errorf("%s: want the change first, and the other note listed: %t\n%s", format, isListed, got)
		}
	}
	if _, verbose, _ := inProcess(t, "report", results, "-v"); !strings.Contains(unwrap(verbose), unrelated) {
		t.Errorf("-v does not add the note:\n%s\nto\n%s", verbose, text)
	}
}

// An empty shard plans the whole test and runs nothing, and JUnit has the command of every answer.
func TestThePrintedCommandsSelectTheSameRuns(t *testing.T) {
	t.Chdir(t.TempDir())
	other := strings.NewReplacer("web", "api", ", namespace: shop", "", "replicas: 2", "replicas: 3")
	commitFiles(t, ".", map[string]string{"web.yaml": smallDeployment, "api.yaml": other.Replace(smallDeployment),
		"old.yaml": strings.Replace(smallDeployment, "replicas: 2", "replicas: 4", 1)})
	runsOf := func(args []string) []string {
		_, stdout, stderr := inProcess(t, append(args, "--print-drill")...)
		header, runs, found := strings.Cut(stdout, "\n    - name: ")
		if !found || !strings.Contains(header, "realTime: true") {
			t.Fatalf("%q has no run in real time:\n%s%s", args, stdout, stderr)
		}
		return strings.Split(strings.TrimSpace(runs), "\n    - name: ")
	}
	whole := strings.Fields("test . --all --question update,drain -n prod --exclude old.yaml " +
		"--guard overload=3 --real-time")
	_, stdout, _ := inProcess(t, append(whole, "--shard", "99/99", "-o", "junit", "--results", t.TempDir())...)
	var got []string
	for _, command := range regexp.MustCompile(`Reproduce: reckon ([^\]<\n]+)`).FindAllStringSubmatch(stdout, -1) {
		got = append(got, runsOf(strings.Fields(command[1]))...)
	}
	if want := runsOf(whole); len(want) != 4 || !slices.Equal(got, want) {
		t.Errorf("the commands select\n%q\nwant\n%q", got, want)
	}
}

func TestBadInputToTestGetsOneError(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	web := saveFile(t, filepath.Join(dir, "web.yaml"), smallDeployment)
	config := saveFile(t, filepath.Join(dir, "config.yaml"), "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: web}\n")
	for args, want := range map[string]string{
		dir + "/gone":                         "gone",
		config:                                "no Rollout",
		"-":                                   "cannot test standard input",
		web + " --question rolback":           `unknown question "rolback", did you mean "rollback"?`,
		web + " --question=":                  "--question: the question is missing",
		web + " --workload=":                  "--workload: the name is missing",
		web + " --workload shop/api":          "shop/api",
		web + " --all --shard 3/2":            `invalid shard "3/2"`,
		web + " --version prometheus=3":       "expected a release such as prometheus=v2.34.0",
		web + " --version v1.8.2 --to v1.9.2": "remove --version v1.8.2",
		web + " --parallel 0":                 "--parallel: invalid value 0",
		web + " --fail-on error":              "expected one of unsafe, warning",
		web + " -o pdf":                       `unknown output "pdf"`,
		web + " -o json=" + web:               "already used as an input",
		web + " --job-namespace ci":           "--job-namespace requires --on",
		web + " --print-drill -o json":        "--print-drill cannot be combined with --output",
		"--resume":                            "no tests found in",
		"--resume --question update":          "--resume cannot be combined with --question",
		"--resume a b":                        "--resume takes the ID of one test",
	} {
		results := filepath.Join(t.TempDir(), "results")
		code, stdout, stderr := inProcess(t, append([]string{"test", "--results", results}, strings.Fields(args)...)...)
		if code != exit.CodeUsage || stdout != "" || strings.Count(stderr, "\n") != 1 || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit code %d, want 2 and one line with %q\n%s%s", args, code, want, stdout, stderr)
		}
		if _, err := os.Stat(results); err == nil {
			t.Errorf("%s: it created the results directory", args)
		}
		plainwords.Check(t, stderr)
	}
}

func TestAReportReplacesNoManifest(t *testing.T) {
	t.Parallel()
	const service = `{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}}`
	for _, c := range []struct {
		name, text string
		isKept     bool
	}{
		{"web.json", service, true}, {"values.yaml", "# prod\nreplicas: 3\n", true},
		{"report.json", `{"findings": []}`, false}, {"report.yaml", `{"findings": []}`, false},
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, c.name)
		if err := os.WriteFile(file, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		code, _, stderr := inProcess(t, "check", dir, "-o", "json="+file)
		if strings.Contains(stderr, "would overwrite") != c.isKept || c.isKept && code != exit.CodeUsage {
			t.Errorf("%s: code %d, %s", c.name, code, stderr)
		}
	}
}
