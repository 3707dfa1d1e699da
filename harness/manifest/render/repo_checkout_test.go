package render

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/tree"
)

// commit commits everything in dir, creating the repository if needed, and returns the commit id.
func commit(t *testing.T, dir string) string {
	t.Helper()
	var out []byte
	for _, args := range [][]string{
		{"init", "-q"}, {"add", "-A"}, {"-c", "user.name=x", "-c", "user.email=x@example.com", "commit", "-q", "-m", "x"},
		{"rev-parse", "HEAD"},
	} {
		cmd := exec.CommandContext(t.Context(), "git", args...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_SYSTEM=/dev/null")
		var err error
		if out, err = cmd.CombinedOutput(); err != nil {
			t.Fatalf("git %q: %v: %s", args, err, out)
		}
	}
	return strings.TrimSpace(string(out))
}

// A commit and the working tree render with the same file names, each with its own values.
func TestTwoStatesOfARepository(t *testing.T) {
	t.Parallel()
	dir := write(t, mergeFiles(base, map[string]string{
		"deploy/argocd/cart.yaml": app("cart", "path: base\nhelm: {valueFiles: [/deploy/cart.yaml]}"),
		"deploy/cart.yaml":        "replicas: 3\n", "deploy/ü \"x\".yaml": plain("till"),
		".gitattributes": "* export-ignore\n",
	}))
	if err := os.Symlink("../base", filepath.Join(dir, "deploy/linked")); err != nil {
		t.Fatal(err)
	}
	before := commit(t, dir)
	if err := os.WriteFile(filepath.Join(dir, "deploy/cart.yaml"), []byte("\nreplicas: 5\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	here := filepath.Join(dir, "deploy")
	state, err := Checkout(t.Context(), here, before[:10])
	if err != nil {
		t.Fatal(err)
	}
	var got [][]string
	for _, from := range []string{state.Dir, here} {
		s, err := Read(t.Context(), []string{"."}, Options{BaseDir: from})
		if err != nil {
			t.Fatal(err)
		}
		cart := rollout(t, s.Objects, "cart")
		replicas, _ := tree.At(cart.Object, []string{"spec", "replicas"})
		got = append(got, append(names(s.Objects), describeOrigin(t, from, s.FieldOrigin(cart, "spec.replicas"))))
		if want := map[string]int64{state.Dir: 3, here: 5}[from]; replicas != want || len(s.Objects.Unrendered) > 0 {
			t.Errorf("%v replicas, want %d; problems %q", replicas, want, s.Objects.Unrendered)
		}
	}
	if last := len(got[0]) - 1; !slices.Equal(got[0][:last], got[1][:last]) || got[0][last] != "cart.yaml: replicas: 3 (replicas)" ||
		got[1][last] != "cart.yaml: replicas: 5 (replicas)" {
		t.Errorf("%q, %q", got[0], got[1])
	}
	if err := state.Remove(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(state.top); !os.IsNotExist(err) {
		t.Errorf("%s is left", state.top)
	}
}

// Links of a commit lead to that commit's files, and to the same files outside the repository.
func TestCheckoutRelocatesLinks(t *testing.T) {
	t.Parallel()
	top, err := filepath.EvalSymlinks(write(t, map[string]string{"repo/file": "old", "outside": "outside"}))
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(top, "repo")
	if err := errors.Join(os.Symlink(filepath.Join(dir, "file"), filepath.Join(dir, "absolute")),
		os.Symlink("../outside", filepath.Join(dir, "up"))); err != nil {
		t.Fatal(err)
	}
	state, err := Checkout(t.Context(), dir, commit(t, dir))
	if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "file"), []byte("new"), 0o600)); err != nil {
		t.Fatal(err)
	}
	defer state.Remove()
	for link, want := range map[string]string{"absolute": "old", "up": "outside"} {
		if got, err := os.ReadFile(filepath.Join(state.Dir, link)); string(got) != want {
			t.Errorf("%s: got %q, %v, want %q", link, got, err, want)
		}
	}
}

func TestCheckoutOfUnknownCommit(t *testing.T) {
	t.Parallel()
	dir := write(t, base)
	if _, err := Checkout(t.Context(), dir, "main"); err == nil || !strings.Contains(err.Error(), "not a git repository") {
		t.Error(err)
	}
	commit(t, dir)
	for _, name := range []string{"gone", "--all", "HEAD:base"} {
		if _, err := Checkout(t.Context(), dir, name); err == nil ||
			err.Error() != "commit "+name+" is not in this repository; check the name, or fetch it first" {
			t.Errorf("%s: %v", name, err)
		}
	}
}
