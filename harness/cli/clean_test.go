package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/exit"
)

// clustersWith returns a directory for --clusters that holds the files, by relative path.
func clustersWith(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	if err := writeTree(root, files); err != nil {
		t.Fatal(err)
	}
	return root
}

func TestCleanKeepsFilesThatAreNotItsOwn(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"prod/cluster.json":   `{"name": "prod", "region": "west"}`,
		"backup/cluster.json": `{"name": "dead", "phase": "ready"}`,
		".reckon-notes/today": "notes",
		".reckon-gone-1":      "a file, not a directory",
	}
	root := clustersWith(t, files)
	if code, _, stderr := inProcess(t, "clean", "--clusters", root, "--cache", t.TempDir()); code != exit.CodePass {
		t.Errorf("exit code %d: %s", code, stderr)
	}
	for name := range files {
		if _, err := os.Stat(filepath.Join(root, name)); err != nil {
			t.Error(err)
		}
	}
}

func TestADamagedClusterDoesNotBlockTheRemovalOfAnother(t *testing.T) {
	t.Parallel()
	root := clustersWith(t, map[string]string{"damaged/cluster.json": `{"name": "dam`, "dead/cluster.json": `{"name": "dead", "phase": "ready"}`})
	code, _, stderr := inProcess(t, "cluster", "down", "dead", "--clusters", root)
	if _, err := os.Stat(filepath.Join(root, "dead")); code != exit.CodePass || err == nil {
		t.Errorf("the cluster was not removed; exit code %d: %s", code, stderr)
	}
	code, _, stderr = inProcess(t, "cluster", "down", "damaged", "--clusters", root)
	if code != exit.CodeUsage || !strings.Contains(stderr, "delete that directory") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}
