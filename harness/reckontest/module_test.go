package reckontest

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/testutil/await"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

// The examples run in a module of their own, which is set up as docs/go-api.md describes.
func TestExamplesInAnotherModule(t *testing.T) {
	t.Parallel()
	tier.Long.SkipUnlessEnabled(t)
	tier.BinariesDir(t)
	dir := t.TempDir()
	checkout, err := filepath.Abs("../..")
	sums, sumsErr := os.ReadFile("../../go.sum") // only saves queries to the checksum database
	err = errors.Join(err, sumsErr, os.WriteFile(filepath.Join(dir, "go.sum"), sums, 0o644), os.CopyFS(dir, os.DirFS("testdata/example")))
	if err != nil {
		t.Fatal(err)
	}
	var output []byte
	for _, args := range [][]string{
		{"mod", "init", "example.com/suite"},
		{"mod", "edit", "-require=reckon.dev/reckon@v0.0.0", "-replace=reckon.dev/reckon=" + checkout},
		{"mod", "tidy"},
		{"test", "-vet=off", "-count=1", "-timeout=30m", "-v", "."},
	} {
		cmd := exec.CommandContext(await.Context(t), "go", args...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOWORK=off")
		if output, err = cmd.CombinedOutput(); err != nil {
			t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, output)
		}
	}
	for _, want := range []string{"--- PASS: TestFeature/scenario:single-replica-restart/run/single-replica-restart", "Ran 1 of 1 Specs"} {
		if !strings.Contains(string(output), want) {
			t.Errorf("the output does not contain %q:\n%s", want, output)
		}
	}
}
