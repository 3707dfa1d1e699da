package campaign_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// began is the start time of all test campaigns.
var began = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

const (
	drill = "rollback-versions"
	cell  = "rollback-window[argo-rollouts=v1.8.2,routing=services]"
	// baseline is a real recording of that cell.
	baseline = "../../../results/baselines/rollback-versions/rollback-window-argo-rollouts-v1.8.2-routing-services-1"
)

func planOf(t *testing.T, o plan.Overrides) *plan.Plan {
	t.Helper()
	d, err := drills.Find(drill)
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.New(d, o, rolloutproblem.Validator{})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// begin creates a campaign with one cell of the drill.
func begin(t *testing.T, results string) *campaign.Campaign {
	t.Helper()
	p := planOf(t, plan.Overrides{})
	i := slices.IndexFunc(p.Cells, func(c plan.Cell) bool { return c.Name == cell })
	if i < 0 {
		t.Fatalf("the drill %s has no cell %s", drill, cell)
	}
	c, err := campaign.CreateAndLock(results, campaign.Manifest{StartTime: began, ReckonVersion: "test", Drill: drill, Plan: p},
		p.Cells[i:i+1])
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// add creates a run directory for the campaign and copies the given baseline files into it.
func add(t *testing.T, results string, c *campaign.Campaign, name string, files ...string) engine.RunDir {
	t.Helper()
	dir := engine.RunDir(filepath.Join(results, engine.RunsDir, name))
	raw, err := json.Marshal(engine.RunPlan{CampaignID: c.ID, Repetition: 1, Cell: c.Cells()[0]})
	if err := errors.Join(err, os.MkdirAll(string(dir), 0o755), os.WriteFile(dir.FilePath(engine.PlanFile), raw, 0o644)); err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		text, err := os.ReadFile(filepath.Join(baseline, file))
		if err := errors.Join(err, os.WriteFile(dir.FilePath(file), text, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// rewrite changes a file of a run.
func rewrite(t *testing.T, dir engine.RunDir, file string, change func([]byte) []byte) {
	t.Helper()
	text, err := os.ReadFile(dir.FilePath(file))
	if err == nil {
		err = os.WriteFile(dir.FilePath(file), change(text), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestProgressFindsPendingRuns(t *testing.T) {
	t.Parallel()
	all := []string{engine.RecordingFile, engine.VerdictFile}
	half := func(text []byte) []byte { return text[:len(text)/2] }
	outcome := func(o string) func([]byte) []byte {
		return func(text []byte) []byte {
			return bytes.Replace(text, []byte(`"outcome": "pass"`), []byte(`"outcome": "`+o+`", "reasons": ["etcd ended"]`), 1)
		}
	}
	for name, c := range map[string]struct {
		runs func(t *testing.T, results string, c *campaign.Campaign)
		done bool
		// again is the expected reason for a rerun, and differs the expected mismatch error.
		again, differs string
	}{
		"what never began": {runs: func(*testing.T, string, *campaign.Campaign) {}},
		"not what passed": {done: true, runs: func(t *testing.T, results string, c *campaign.Campaign) {
			add(t, results, c, "1", all...)
		}},
		"what was interrupted": {again: "it was interrupted", runs: func(t *testing.T, results string, c *campaign.Campaign) {
			add(t, results, c, "1", engine.RecordingFile)
		}},
		"not what was interrupted first and passed then": {done: true, runs: func(t *testing.T, results string, c *campaign.Campaign) {
			add(t, results, c, "1", engine.RecordingFile)
			add(t, results, c, "2", all...)
		}},
		"not a run that passed before a later attempt failed": {done: true,
			runs: func(t *testing.T, results string, c *campaign.Campaign) {
				add(t, results, c, "1", all...)
				add(t, results, c, "2", engine.RecordingFile)
			}},
		"what the environment made invalid": {again: "it was invalid: etcd ended",
			runs: func(t *testing.T, results string, c *campaign.Campaign) {
				rewrite(t, add(t, results, c, "1", all...), engine.VerdictFile, outcome("invalid"))
			}},
		"a run with an unknown outcome": {again: `its verdict cannot be read: its outcome is "fine"`,
			runs: func(t *testing.T, results string, c *campaign.Campaign) {
				rewrite(t, add(t, results, c, "1", all...), engine.VerdictFile, outcome("fine"))
			}},
		"what has half a verdict": {again: "its verdict cannot be read: ", runs: func(t *testing.T, results string, c *campaign.Campaign) {
			rewrite(t, add(t, results, c, "1", all...), engine.VerdictFile, half)
		}},
		"what has half a recording": {again: "its recording cannot be judged: ",
			runs: func(t *testing.T, results string, c *campaign.Campaign) {
				rewrite(t, add(t, results, c, "1", all...), engine.RecordingFile, half)
			}},
		"what has no recording": {again: "its recording cannot be judged: no recording in ",
			runs: func(t *testing.T, results string, c *campaign.Campaign) {
				add(t, results, c, "1", engine.VerdictFile)
			}},
		"what another campaign did": {runs: func(t *testing.T, results string, c *campaign.Campaign) {
			rewrite(t, add(t, results, c, "1", all...), engine.PlanFile, func(text []byte) []byte {
				return bytes.Replace(text, []byte(c.ID), []byte(c.ID+".2"), 1)
			})
		}},
		"what was killed before it said what it is": {runs: func(t *testing.T, results string, c *campaign.Campaign) {
			rewrite(t, add(t, results, c, "1", all...), engine.PlanFile, half)
		}},
		"nothing, where models judge otherwise today": {differs: "the current models change the verdict of ",
			runs: func(t *testing.T, results string, c *campaign.Campaign) {
				rewrite(t, add(t, results, c, "1", all...), engine.VerdictFile, outcome("fail"))
			}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			results := t.TempDir()
			held := begin(t, results)
			c.runs(t, results, held)
			done, left, err := held.PartitionRuns(results)
			if c.differs != "" {
				if _, ok := errors.AsType[*campaign.MismatchError](err); !ok || !strings.Contains(err.Error(), c.differs) {
					t.Errorf("error %v, want %s", err, c.differs)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if c.done {
				if len(done) != 1 || len(left) != 0 || done[0].Repetition != 1 || done[0].Report.Verdict.Cell != cell {
					t.Fatalf("done %v, left %v", done, left)
				}
				for _, file := range []string{engine.HTMLFile, engine.JUnitFile} { // missing from the baseline
					if _, err := os.Stat(done[0].Dir.FilePath(file)); err != nil {
						t.Error(err)
					}
				}
				return
			}
			if len(done) != 0 || len(left) != 1 || left[0].Repetition != 1 || !strings.HasPrefix(left[0].RetryReason, c.again) ||
				(c.again == "") != (left[0].RetryReason == "") {
				t.Errorf("done %v, left %v", done, left)
			}
		})
	}
}

func TestStoredVerdictsCountCompletedRuns(t *testing.T) {
	t.Parallel()
	results := t.TempDir()
	c := begin(t, results)
	for want, files := range [][]string{{engine.RecordingFile}, {engine.RecordingFile, engine.VerdictFile}} {
		add(t, results, c, "1", files...)
		verdicts, err := c.StoredVerdicts(results)
		if outcomes := campaign.CountOutcomes(verdicts); err != nil || outcomes.FinalCount() != want {
			t.Errorf("%v, %v, want %d done", outcomes, err, want)
		}
	}
}

func TestCampaignLockIsExclusive(t *testing.T) {
	t.Parallel()
	results := t.TempDir()
	c := begin(t, results)
	_, err := campaign.Resume(results, campaign.LatestAlias)
	held, ok := errors.AsType[*campaign.LockedError](err)
	if !ok || held.Holder.PID != os.Getpid() || held.ID != c.ID {
		t.Errorf("a campaign under way was resumed: %v", err)
	}
	if by, running := campaign.RunningProcess(results, c.ID); !running || by.PID != os.Getpid() {
		t.Errorf("run by %v, %v", by, running)
	}
	c.Unlock()
	if by, running := campaign.RunningProcess(results, c.ID); running {
		t.Errorf("run by %v after its end", by)
	}
	again, err := campaign.Resume(results, campaign.LatestAlias)
	if err != nil {
		t.Fatal(err)
	}
	again.Unlock()
}

// A lock file that names a dead process does not block resuming.
func TestStaleLockIsIgnored(t *testing.T) {
	t.Parallel()
	results := t.TempDir()
	c := begin(t, results)
	c.Unlock()
	self, err := process.CurrentIdentity()
	if err != nil {
		t.Skip(err)
	}
	self.StartTicks++ // another process with the same PID
	if err := os.WriteFile(filepath.Join(results, "campaigns", c.ID, "lock"), []byte(self.String()+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if by, running := campaign.RunningProcess(results, c.ID); running {
		t.Errorf("%v is dead, and said to run the campaign", by)
	}
	again, err := campaign.Resume(results, c.ID)
	if err != nil {
		t.Fatal(err)
	}
	again.Unlock()
}

func TestACampaignIsFound(t *testing.T) {
	t.Parallel()
	results := t.TempDir()
	if _, err := campaign.Resume(results, campaign.LatestAlias); err == nil || err.Error() != "no campaigns found in "+results {
		t.Errorf("error %v", err)
	}
	first, second := begin(t, results), begin(t, results)
	first.Unlock()
	second.Unlock()
	if first.ID != "20261130T120000Z-rollback-versions" || second.ID != first.ID+".2" {
		t.Errorf("ids %s and %s", first.ID, second.ID)
	}
	if err := os.Mkdir(filepath.Join(results, "campaigns", "20991231T235959Z-killed-as-it-began"), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{campaign.LatestAlias: second.ID, drill: second.ID, first.ID: first.ID, second.ID: second.ID} {
		c, err := campaign.Resume(results, name)
		if err != nil {
			t.Fatal(err)
		}
		c.Unlock()
		if c.ID != want {
			t.Errorf("%s is %s, want %s", name, c.ID, want)
		}
	}
	const want = `no campaign "rollback-version" in `
	if _, err := campaign.Resume(results, "rollback-version"); err == nil || !strings.HasPrefix(err.Error(), want) ||
		!strings.Contains(err.Error(), `did you mean "rollback-versions"?`) {
		t.Errorf("error %v", err)
	}
}

func TestAnEditedManifestIsRefused(t *testing.T) {
	t.Parallel()
	for want, edit := range map[string]func(*campaign.Manifest){
		`has the format "reckon/campaign/v9", expected reckon/campaign/v1`: func(m *campaign.Manifest) { m.Format = "reckon/campaign/v9" },

		`chosen[0] is "typo"`:         func(m *campaign.Manifest) { m.SelectedCells[0] = "typo" },
		`chosen lacks "` + cell + `"`: func(m *campaign.Manifest) { m.SelectedCells = nil },
	} {
		results := t.TempDir()
		c := begin(t, results)
		c.Unlock()
		edit(&c.Manifest)
		if err := atomicfile.WriteJSON(filepath.Join(c.Dir(results), campaign.ManifestFile), c.Manifest); err != nil {
			t.Fatal(err)
		}
		if _, err := campaign.Resume(results, campaign.LatestAlias); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %s", err, want)
		}
	}
}

func TestRewordedVerdictIsKept(t *testing.T) {
	t.Parallel()
	results := t.TempDir()
	held := begin(t, results)
	rewrite(t, add(t, results, held, "1", engine.VerdictFile, engine.RecordingFile), engine.VerdictFile, func(text []byte) []byte {
		return bytes.ReplaceAll(text, []byte(" → "), []byte(", then "))
	})
	if done, _, err := held.PartitionRuns(results); err != nil || len(done) != 1 {
		t.Errorf("%d runs are done: %v", len(done), err)
	}
}
