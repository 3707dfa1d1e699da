package cli_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

// completedCampaign creates a finished campaign of rollback-versions from the committed baselines.
// It returns the results directory.
func completedCampaign(t *testing.T, change func(m *campaign.Manifest)) string {
	t.Helper()
	const drill = "rollback-versions"
	d, err := drills.Find(drill)
	if err != nil {
		t.Fatal(err)
	}
	// The baselines were recorded when this was the default version. Resuming must keep it.
	p, err := plan.New(d, plan.Overrides{DefaultKubernetes: "v1.37.2"}, rolloutvalidation.Validator)
	if err != nil {
		t.Fatal(err)
	}
	m := campaign.Manifest{StartTime: time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC), ReckonVersion: "another", Drill: drill, Plan: p}
	if change != nil {
		change(&m)
	}
	return campaignFromBaselines(t, m)
}

// campaignFromBaselines saves a campaign and copies in the committed baseline run of each cell.
func campaignFromBaselines(t *testing.T, m campaign.Manifest) string {
	t.Helper()
	results := t.TempDir()
	c, err := campaign.CreateAndLock(results, m, m.Plan.Cells)
	if err != nil {
		t.Fatal(err)
	}
	c.Unlock()
	for _, cell := range m.Plan.Cells {
		of := engine.RunPlan{CampaignID: c.ID, Repetition: 1, Cell: cell}
		dir, err := engine.NewRunDir(results, of, m.StartTime)
		if err != nil {
			t.Fatal(err)
		}
		_, name, _ := strings.Cut(filepath.Base(string(dir)), "-"+cell.Drill+"-")
		for _, file := range []string{engine.RecordingFile, engine.VerdictFile} {
			text, err := os.ReadFile(filepath.Join(defaultBaselines, cell.Drill, name, file))
			if err := errors.Join(err, os.WriteFile(dir.FilePath(file), text, 0o644)); err != nil {
				t.Fatal(err)
			}
		}
	}
	return results
}

func TestResumeCompletedCampaign(t *testing.T) {
	t.Parallel()
	results := completedCampaign(t, nil)
	for _, name := range []string{"--resume", "--resume=latest", "--resume=20261130T120000Z-rollback-versions",
		"--resume rollback-versions"} {
		args := append([]string{"run", "-o", "json", "--results", results}, strings.Fields(name)...)
		code, stdout, stderr := inProcess(t, args...)
		var out struct {
			Outcome string
			Runs    []struct{ Cell string }
		}
		if err := json.Unmarshal([]byte(stdout), &out); err != nil {
			t.Fatalf("%v in %s%s", err, stdout, stderr)
		}
		if code != exit.CodePass || out.Outcome != "pass" || len(out.Runs) != 10 ||
			out.Runs[0].Cell != "rollback-window[argo-rollouts=v1.7.2,routing=services]" {
			t.Errorf("%s: code %d, %s, %d runs\n%s", name, code, out.Outcome, len(out.Runs), stderr)
		}
		for _, want := range []string{"10 of 10 runs are done", "started by reckon another"} {
			if !strings.Contains(stderr, want) {
				t.Errorf("%s: no %q in %s", name, want, stderr)
			}
		}
	}
}

// A command that is killed writes nothing at its end, so the page must exist from the start.
func TestCampaignHasAPageBeforeItReports(t *testing.T) {
	t.Parallel()
	const id = "20261130T120000Z-rollback-versions"
	results := completedCampaign(t, nil)
	page := filepath.Join(results, "campaigns", id, campaign.HTMLReportFile)
	if html, _ := os.ReadFile(page); !bytes.Contains(html, []byte("<title>INCOMPLETE")) || !bytes.Contains(html, []byte("--resume "+id)) {
		t.Errorf("the first page is missing or does not name the command that resumes the campaign:\n%s", html)
	}
	_, _, stderr := inProcess(t, "run", "--resume", "-o", "json", "--results", results)
	if html, _ := os.ReadFile(page); bytes.Contains(html, []byte("INCOMPLETE")) || !strings.Contains(stderr, "all runs: "+page) {
		t.Errorf("the page was not replaced, or its path was not printed:\n%s", stderr)
	}
}

func TestResumeErrorsAreOneLine(t *testing.T) {
	t.Parallel()
	whole := completedCampaign(t, nil)
	held := completedCampaign(t, nil)
	c, err := campaign.Resume(held, campaign.LatestAlias)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Unlock)
	gone := filepath.Join(t.TempDir(), "gone.yaml")
	for name, c := range map[string]struct {
		results string
		args    string
		code    int
		want    string
	}{
		"no campaign at all":      {t.TempDir(), "--resume", 2, "no campaigns found in "},
		"no campaign of the name": {whole, "--resume rollback-version", 2, `no campaign "rollback-version" in `},
		"two campaigns":           {whole, "--resume=a b", 2, "--resume takes one campaign, got a and b"},
		"an empty name":           {whole, "--resume=", 2, "--resume: the campaign is missing"},
		"another parameter":       {whole, "--resume --set replicas=3", 2, "--resume cannot be combined with --set: it reuses the saved plan"},
		"another --fail-on": {completedCampaign(t, nil), "--resume --fail-on unsafe", 2,
			"campaign 20261130T120000Z-rollback-versions was not started with --fail-on unsafe"},
		"requests": {whole, "--resume --requests", 2,
			"campaign 20261130T120000Z-rollback-versions was not started with --requests"},
		"real images": {whole, "--resume --real-images", 2,
			"campaign 20261130T120000Z-rollback-versions was not started with --real-images"},
		"another filter":       {whole, "--resume --label-filter x", 2, "--resume cannot be combined with --label-filter: it reuses the saved plan"},
		"a campaign under way": {held, "--resume", 6, "campaign 20261130T120000Z-rollback-versions is being run by process "},
		// The flag is accepted, so the comparison with the saved plan, which sends no requests, is reached.
		"requests again": {completedCampaign(t, func(m *campaign.Manifest) { m.Overrides.SendRequests() }),
			"--resume --requests", 6, "cannot resume campaign 20261130T120000Z-rollback-versions, so start a new one: "},
		"a drill that is gone": {completedCampaign(t, func(m *campaign.Manifest) { m.Drill = gone }), "--resume",
			6, "cannot resume campaign 20261130T120000Z-rollback-versions, so start a new one: reading the drill: open " + gone},
		"a drill that has changed": {completedCampaign(t, func(m *campaign.Manifest) { m.Overrides.Repetitions = 2 }),
			"--resume", 6, "cannot resume campaign 20261130T120000Z-rollback-versions, so start a new one: cell rollback-window[argo-rollouts=v1.7.2,routing=services]: repetitions was 1 and is now 2 (and 9 more)"},
		"a verdict that has changed": {withChangedVerdict(t, completedCampaign(t, nil)), "--resume", 6,
			"cannot resume campaign 20261130T120000Z-rollback-versions, so start a new one: the current models change the verdict of "},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := inProcess(t, append([]string{"run", "--quiet", "--results", c.results}, strings.Fields(c.args)...)...)
			if code != c.code || stdout != "" || !strings.HasPrefix(stderr, "reckon: "+c.want) || strings.Count(stderr, "\n") != 1 {
				t.Errorf("code %d, want %d; stdout %q, stderr\n got %swant reckon: %s", code, c.code, stdout, stderr, c.want)
			}
		})
	}
}

// withChangedVerdict changes one stored verdict, as if another model had produced it.
func withChangedVerdict(t *testing.T, results string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(results, "runs", "*", engine.VerdictFile))
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	text, err := os.ReadFile(files[0])
	if err := errors.Join(err, os.WriteFile(files[0], bytes.Replace(text, []byte(`"pass"`), []byte(`"fail"`), 1), 0o644)); err != nil {
		t.Fatal(err)
	}
	return results
}

func TestCampaignsListsRemainingRuns(t *testing.T) {
	t.Parallel()
	if code, stdout, _ := inProcess(t, "campaigns", "--results", "no/such"); code != exit.CodePass ||
		stdout != "No campaigns in no/such. Start one with reckon run.\n" {
		t.Errorf("code %d, %s", code, stdout)
	}
	results := completedCampaign(t, nil)
	list := func(want string) {
		t.Helper()
		code, stdout, stderr := inProcess(t, "campaigns", "--results", results)
		if code != exit.CodePass || !regexp.MustCompile(want).MatchString(stdout) {
			t.Errorf("code %d, %s%s, want %s", code, stdout, stderr, want)
		}
	}
	list(`(?m)^20261130T120000Z-rollback-versions +10 of 10 +10 runs: [0-9]+ unsafe; all as predicted +complete$`)
	verdicts, err := filepath.Glob(filepath.Join(results, "runs", "*", engine.VerdictFile))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(verdicts[0]); err != nil {
		t.Fatal(err)
	}
	list(`(?m)^20261130T120000Z-rollback-versions +9 of 10 +9 runs: [0-9]+ unsafe; all as predicted +incomplete, 1 to run$`)
	c, err := campaign.Resume(results, campaign.LatestAlias)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Unlock()
	list(`(?m)^20261130T120000Z-rollback-versions +9 of 10 +9 runs: [0-9]+ unsafe; all as predicted +running \(process [0-9]+\)$`)
}
