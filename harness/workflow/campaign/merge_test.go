package campaign_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// shardedCells is the total number of cells across all shards in these tests.
const shardedCells = 4

// shard creates a finished shard below dir from baseline recordings and returns its results
// directory.
func shard(t *testing.T, dir string, number, of int, o plan.Overrides) (results string) {
	t.Helper()
	results = filepath.Join(dir, plan.Shard{Number: number, Total: of}.String(), "results")
	p := planOf(t, o)
	parts, err := plan.SplitIntoShards(p.Cells[:shardedCells], of)
	if err != nil {
		t.Fatal(err)
	}
	part := &campaign.ShardInfo{Shard: plan.Shard{Number: number, Total: of}}
	for _, c := range p.Cells[:shardedCells] {
		part.AllCellNames = append(part.AllCellNames, c.Name)
	}
	c, err := campaign.CreateAndLock(results,
		campaign.Manifest{StartTime: began, ReckonVersion: "test", Drill: drill, Plan: p, ShardInfo: part},
		parts[number-1])
	if err != nil {
		t.Fatal(err)
	}
	defer c.Unlock()
	for _, cell := range parts[number-1] {
		from := engine.RunDir(filepath.Join("../../../results/baselines", drill, cell.Slug()+"-1"))
		to, err := engine.CopyRun(t.Context(), from, results, engine.RunPlan{CampaignID: c.ID, Repetition: 1, Cell: cell}, began)
		if err != nil {
			t.Fatal(err)
		}
		verdict, err := os.ReadFile(from.FilePath(engine.VerdictFile))
		if err := errors.Join(err, os.WriteFile(to.FilePath(engine.VerdictFile), verdict, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return results
}

func TestShardsBecomeOneCampaign(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		shards      []int
		change      func(t *testing.T, second string)
		done        int
		lacks, lost string
	}{
		"all":              {shards: []int{1, 2, 3}, done: shardedCells},
		"in any order":     {shards: []int{3, 1, 2}, done: shardedCells},
		"one is not there": {shards: []int{1, 3}, done: -1, lacks: "shard 2/3"},
		"a cut recording": {shards: []int{1, 2, 3}, done: shardedCells - 1, lost: "cannot be judged",
			change: func(t *testing.T, second string) {
				rewrite(t, firstRun(t, second), engine.RecordingFile, func(text []byte) []byte { return text[:len(text)/2] })
			}},
		"a missing recording": {shards: []int{1, 2, 3}, done: shardedCells - 1, lost: "no recording in",
			change: func(t *testing.T, second string) {
				if err := os.Remove(firstRun(t, second).FilePath(engine.RecordingFile)); err != nil {
					t.Fatal(err)
				}
			}},
		"an oversized recording": {shards: []int{1, 2, 3}, done: shardedCells - 1, lost: "limit of 1 GiB",
			change: func(t *testing.T, second string) {
				if err := os.Truncate(firstRun(t, second).FilePath(engine.RecordingFile), int64(engine.MaxFileSize)+1); err != nil {
					t.Fatal(err)
				}
			}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, whole := t.TempDir(), t.TempDir()
			have := 0
			for _, n := range c.shards {
				results := shard(t, dir, n, 3, plan.Overrides{})
				if n == 2 && c.change != nil {
					c.change(t, results)
				}
				runs, _ := os.ReadDir(filepath.Join(results, engine.RunsDir))
				have += len(runs)
			}
			inputs, err := campaign.FindMergeInputs([]string{dir})
			if err != nil || len(inputs) != len(c.shards) {
				t.Fatalf("%d pieces, %v", len(inputs), err)
			}
			missing, err := campaign.FindMissingShardsOrCells(inputs)
			if err != nil || strings.Join(missing, " ") != c.lacks {
				t.Fatalf("%q lack, %v, want %q", missing, err, c.lacks)
			}
			merged, done, lost, err := campaign.Merge(t.Context(), whole, inputs, began, "test")
			if err != nil {
				t.Fatal(err)
			}
			defer merged.Unlock()
			if c.done < 0 {
				c.done = have
			}
			if len(done) != c.done || merged.RunCount() != shardedCells || !strings.Contains(strings.Join(lost, "\n"), c.lost) ||
				(c.lost == "") != (lost == nil) {
				t.Fatalf("%d of %d runs, lost %q", len(done), merged.RunCount(), lost)
			}
			again, left, err := merged.PartitionRuns(whole)
			if err != nil || len(again) != c.done || len(left) != shardedCells-c.done {
				t.Errorf("%d are done and %d are left of what was merged, %v", len(again), len(left), err)
			}
		})
	}
}

func TestIncompatibleShardsAreReported(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		second func(t *testing.T, dir string) string
		want   string
	}{
		"another plan": {func(t *testing.T, dir string) string {
			return shard(t, dir, 2, 2, plan.Overrides{ParamAssignments: []string{"replicas=7"}})
		}, " has plan hash "},
		"another deal": {func(t *testing.T, dir string) string { return shard(t, dir, 2, 4, plan.Overrides{}) }, "were sharded differently"},
		"the same one": {func(t *testing.T, dir string) string {
			return shard(t, filepath.Join(dir, "again"), 1, 2, plan.Overrides{})
		}, " both contain cell "},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			inputs, err := campaign.FindMergeInputs([]string{shard(t, dir, 1, 2, plan.Overrides{}), c.second(t, dir)})
			if err != nil {
				t.Fatal(err)
			}
			_, err = campaign.FindMissingShardsOrCells(inputs)
			if _, ok := errors.AsType[*campaign.MergeError](err); !ok || !strings.Contains(err.Error(), c.want) ||
				!strings.Contains(err.Error(), "shard 1/2 (") {
				t.Errorf("%v, want one with %q", err, c.want)
			}
		})
	}
}

func TestShardsWithDifferentLatestReleasesAreReported(t *testing.T) {
	t.Parallel()
	var inputs []campaign.MergeInput
	for _, release := range []string{"v1.9.2", "v1.10.1"} {
		p := &plan.Plan{Resolved: []plan.Resolution{{Component: "argo-rollouts", Query: "latest", Version: release}}}
		inputs = append(inputs, campaign.MergeInput{Manifest: &campaign.Manifest{Plan: p, PlanHash: p.Hash()}})
	}
	_, err := campaign.FindMissingShardsOrCells(inputs)
	for _, want := range []string{"argo-rollouts latest is v1.9.2 in ", ", but v1.10.1 in ", "reckon plan -o env"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func firstRun(t *testing.T, results string) engine.RunDir {
	t.Helper()
	runs, err := filepath.Glob(filepath.Join(results, engine.RunsDir, "*"))
	if err != nil || len(runs) == 0 {
		t.Fatal(runs, err)
	}
	return engine.RunDir(runs[0])
}

// cancelOnceCopied is a context that ends when it is checked after a run appeared in results.
type cancelOnceCopied struct {
	context.Context
	cancel  context.CancelFunc
	results string
}

func (c cancelOnceCopied) Err() error {
	if runs, _ := os.ReadDir(filepath.Join(c.results, engine.RunsDir)); len(runs) > 0 {
		c.cancel()
	}
	return c.Context.Err()
}

func TestInterruptedMergeLeavesNothing(t *testing.T) {
	t.Parallel()
	inputs, err := campaign.FindMergeInputs([]string{shard(t, t.TempDir(), 1, 1, plan.Overrides{})})
	if err != nil {
		t.Fatal(err)
	}
	for _, early := range []bool{true, false} {
		whole := t.TempDir()
		ctx, cancel := context.WithCancel(t.Context())
		if early {
			cancel()
		}
		_, _, _, err := campaign.Merge(cancelOnceCopied{ctx, cancel, whole}, whole, inputs, began, "test")
		cancel()
		if left, _ := filepath.Glob(filepath.Join(whole, "*", "*")); !errors.Is(err, context.Canceled) || len(left) > 0 {
			t.Errorf("early=%t: got %v, and %q is left", early, err, left)
		}
	}
}

func TestMergeDoesNotFollowLinksInLogs(t *testing.T) {
	t.Parallel()
	from, outside := firstRun(t, shard(t, t.TempDir(), 1, shardedCells, plan.Overrides{})), t.TempDir()
	logs := from.FilePath(engine.LogDir)
	copied := func() string {
		to, err := engine.CopyRun(t.Context(), from, t.TempDir(), engine.RunPlan{}, began)
		if err != nil {
			t.Fatal(err)
		}
		names, _ := fs.Glob(os.DirFS(to.FilePath(engine.LogDir)), "*")
		return fmt.Sprint(names)
	}
	secret := filepath.Join(outside, "secret")
	if err := errors.Join(os.WriteFile(secret, nil, 0o644), os.WriteFile(filepath.Join(logs, "a.log"), nil, 0o644),
		os.Symlink(secret, filepath.Join(logs, "b.log"))); err != nil {
		t.Fatal(err)
	}
	if got := copied(); got != "[a.log]" {
		t.Errorf("a link to a file: copied %s", got)
	}
	if err := errors.Join(os.RemoveAll(logs), os.Symlink(outside, logs)); err != nil {
		t.Fatal(err)
	}
	if got := copied(); got != "[]" {
		t.Errorf("a link to a directory: copied %s", got)
	}
}

func TestEditedCampaignIsRejected(t *testing.T) {
	t.Parallel()
	results := shard(t, t.TempDir(), 1, shardedCells, plan.Overrides{})
	for want, edit := range map[string]func(*campaign.Manifest){
		`plan.drill is "x/../../../y"`:    func(m *campaign.Manifest) { m.Plan.Drill = "x/../../../y" },
		`plan.cells[1].drill is "x/../y"`: func(m *campaign.Manifest) { m.Plan.Cells[1].Drill = "x/../y" },
		`id is "../y"`:                    func(m *campaign.Manifest) { m.ID = "../y" },
		"plan.cells[0].repeat is":         func(m *campaign.Manifest) { m.Plan.Cells[0].Repetitions = 1 << 30 },
		"part.shard is 1/1000000000":      func(m *campaign.Manifest) { m.ShardInfo.Shard.Total = 1e9 },
	} {
		m, err := campaign.Find(results, campaign.LatestAlias)
		if err != nil {
			t.Fatal(err)
		}
		edited := t.TempDir()
		dir := m.Dir(edited)
		edit(m)
		raw, err := json.Marshal(m)
		if err := errors.Join(err, os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "campaign.json"), raw, 0o644)); err != nil {
			t.Fatal(err)
		}
		_, ofResults := campaign.FindMergeInputs([]string{edited})
		_, ofDir := campaign.FindMergeInputs([]string{dir})
		_, ofResume := campaign.Resume(edited, campaign.LatestAlias)
		for _, err := range []error{ofResults, ofDir, ofResume} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	}
}

func TestRunDirectoryStaysBelowResults(t *testing.T) {
	t.Parallel()
	results := t.TempDir()
	dir, err := engine.NewRunDir(results, engine.RunPlan{Cell: plan.Cell{Name: "../a", Drill: "x/../../b"}}, began)
	if err != nil || filepath.Dir(string(dir)) != filepath.Join(results, engine.RunsDir) {
		t.Errorf("got %s, %v", dir, err)
	}
}
