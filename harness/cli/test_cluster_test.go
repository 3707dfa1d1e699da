//go:build linux

package cli_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/exit"
)

// The manifest is removed before the test resumes, which must need only the results directory.
func TestAnInterruptedTestResumesToAScorecard(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	p := newSandbox(t)
	file := saveFile(t, filepath.Join(t.TempDir(), "web.yaml"), smallDeployment)
	first := p.start("test", file, "--all", "--question", "update", "--results", p.results, "-o", "json", "-v")
	first.await("starting a cluster")
	first.signal(syscall.SIGINT)
	first.expectExit(exit.CodeAborted)
	if got := answersIn(t, first.stdout.String()); got != "not-tested" {
		t.Errorf("the interrupted test answers %q", got)
	}
	p.expectNoLeaks(nil)
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}

	second := p.start("test", "--resume", "--results", p.results, "-o", "json")
	second.await("SAFE  shop/web update")
	second.expectExit(exit.CodePass)
	if got := answersIn(t, second.stdout.String()); got != "safe" {
		t.Errorf("the resumed test answers %q", got)
	}
	expectPlainWords(t, first.stderrText(), second.stderrText())
	p.expectNoLeaks(nil)
}
