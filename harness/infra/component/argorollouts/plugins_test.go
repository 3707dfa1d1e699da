//go:build linux

package argorollouts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/util/testutil/await"
)

func writeScript(t *testing.T, body string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "my plugin")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+body+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestProbePlugin(t *testing.T) {
	for body, want := range map[string]string{
		`[ "$ARGO_ROLLOUTS_RPC_PLUGIN" = trafficrouter ] && touch "$TMPDIR/s" && echo '1|1|unix|s|netrpc|' && sleep 600`: "",
		`echo 'panic: no config' >&2; echo stack >&2; exit 2`:                                                            `exit status 2 and the output "panic: no config"`,
		`echo usage`: `exit status 0 and the output "usage"`,
	} {
		path, temp := writeScript(t, body), t.TempDir()
		t.Setenv("TMPDIR", temp)
		err := ProbePlugin(await.Context(t), path)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", body, err, want)
		}
		if left, _ := os.ReadDir(temp); len(left) > 0 {
			t.Errorf("%s: left %v behind", body, left)
		}
	}
}

// The script stands for the controller, and its child for a plugin.
func TestNothingOutlivesAKilledParent(t *testing.T) {
	const variable = "RECKON_TEST_PROBED_PROGRAM"
	if path := os.Getenv(variable); path != "" {
		t.Fatal(ProbePlugin(t.Context(), path)) // it returns only if the kill does not come
	}
	pidFile, temp := filepath.Join(t.TempDir(), "pid"), t.TempDir()
	parent := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	parent.Env = append(os.Environ(), "TMPDIR="+temp, variable+"="+writeScript(t, "sleep 600 & echo $! >'"+pidFile+"'; wait"))
	if err := parent.Start(); err != nil {
		t.Fatal(err)
	}
	var pid int
	await.Until(t, "the child's start", func() bool {
		text, _ := os.ReadFile(pidFile)
		_, err := fmt.Sscanln(string(text), &pid)
		return err == nil
	})
	child, err := process.IdentityOf(pid)
	if err != nil {
		t.Fatal(err)
	}
	_ = parent.Process.Kill()
	_ = parent.Wait()
	await.Until(t, "the end of the child and its directory", func() bool {
		left, _ := os.ReadDir(temp)
		return !child.Alive() && len(left) == 0
	})
}

func TestPluginFailure(t *testing.T) {
	for line, want := range map[string]string{
		`{"msg":"err: unable to start plugin system: unable to initialize plugin via rpc (a/b): no CRD","rollout":"web"}`: "unable to initialize plugin via rpc (a/b): no CRD",
		`{"msg":"err: unable to start plugin system: could not ping plugin will cleanup process"}`:                        "<nil>",
		`{"msg":"Reconciliation completed"}`: "<nil>",
	} {
		if got := fmt.Sprint(PluginFailure(line)); got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}
