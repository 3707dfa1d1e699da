package reckontest

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/testutil/tier"
)

func TestAKilledTestLeavesNothing(t *testing.T) {
	t.Parallel()
	const childVariable = "RECKON_TEST_CHILD"
	if os.Getenv(childVariable) != "" {
		kubeconfig, err := NewProvider().Create(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintln(os.NewFile(3, "pipe"), kubeconfig)
		_, _ = io.Copy(io.Discard, os.Stdin)
		return
	}
	tier.Long.SkipUnlessEnabled(t)
	tier.BinariesDir(t)
	// The child's own children inherit this pipe, so it closes when all of them have exited.
	pipe, inherited, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.Close()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env, child.ExtraFiles = append(os.Environ(), childVariable+"=1"), []*os.File{inherited}
	child.Stdout, child.Stderr = t.Output(), t.Output()
	if _, err := child.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	_ = inherited.Close()
	kubeconfig, err := bufio.NewReader(pipe).ReadString('\n')
	_ = child.Process.Kill()
	_ = child.Wait()
	if err != nil {
		t.Fatalf("the child created no cluster: %v", err)
	}
	_, _ = io.Copy(io.Discard, pipe)
	if dir := filepath.Dir(strings.TrimSpace(kubeconfig)); exists(dir) {
		t.Errorf("%s remains", dir)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
