package campaign_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
)

func TestShardsOfALargePlanStoreItPackedAndShareIt(t *testing.T) {
	t.Parallel()
	p, dir := &plan.Plan{Drill: "test"}, t.TempDir()
	for i := range 10 {
		params := json.RawMessage(`"` + strings.Repeat("x", 500_000) + `"`)
		p.Cells = append(p.Cells, plan.Cell{Name: fmt.Sprint("cell ", i), Params: params, Repetitions: 1})
	}
	test, file := &campaign.TestSpec{Selection: []string{"."}}, ""
	for n := 1; n <= 2; n++ {
		results := filepath.Join(dir, fmt.Sprint(n))
		c, err := campaign.CreateAndLock(results, campaign.Manifest{StartTime: began, Plan: p, Test: test,
			ShardInfo: &campaign.ShardInfo{Shard: plan.Shard{Number: n, Total: 3}, AllCellNames: plan.CellNames(p.Cells)}}, p.Cells[n:n+1])
		if err != nil {
			t.Fatal(err)
		}
		c.Unlock()
		file = filepath.Join(c.Dir(results), campaign.ManifestFile)
	}
	inputs, err := campaign.FindMergeInputs([]string{dir})
	if err != nil {
		t.Fatal(err)
	}
	if m := inputs[0]; !reflect.DeepEqual(m.Plan, p) || !reflect.DeepEqual(m.Test, test) || m.Plan != inputs[1].Plan {
		t.Error("the shards do not share the plan and the test that were stored")
	}
	if missing, err := campaign.FindMissingShardsOrCells(inputs); err != nil || fmt.Sprint(missing) != "[shard 3/3]" {
		t.Errorf("missing: %v, %v; want the third shard", missing, err)
	}
	text, err := os.ReadFile(file)
	if err != nil || len(text) > 100_000 {
		t.Fatalf("%s has %d bytes: %v", file, len(text), err)
	}
	if err := os.WriteFile(file, []byte(strings.Replace(string(text), `"packed": "K`, `"packed": "A`, 1)), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := campaign.FindMergeInputs([]string{dir}); err == nil || !strings.Contains(err.Error(), file+": packed: ") {
		t.Errorf("a damaged plan gives the error %v", err)
	}
}

func TestGitIgnoresOnlyANewResultsDirectory(t *testing.T) {
	t.Parallel()
	existing := t.TempDir()
	for results, want := range map[string]bool{existing: false, filepath.Join(existing, "new", "results"): true} {
		if _, err := campaign.MakeDir(results, began, "drill"); err != nil {
			t.Fatal(err)
		}
		text, _ := os.ReadFile(filepath.Join(results, ".gitignore"))
		if got := strings.HasSuffix(string(text), "\n*\n"); got != want {
			t.Errorf("%s has the .gitignore %q", results, text)
		}
	}
}
