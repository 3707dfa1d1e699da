package repofs_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/bounded"
)

// tree creates files below a new directory. A content of "-> TARGET" creates a symbolic link, in
// which $TOP stands for that directory.
func tree(t *testing.T, files map[string]string) string {
	t.Helper()
	top := t.TempDir()
	for name, text := range files {
		path := filepath.Join(top, name)
		err := os.MkdirAll(filepath.Dir(path), 0o755)
		if target, isLink := strings.CutPrefix(text, "-> "); isLink {
			err = errors.Join(err, os.Symlink(strings.ReplaceAll(target, "$TOP", top), path))
		} else {
			err = errors.Join(err, os.WriteFile(path, []byte(text), 0o644))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return top
}

func open(t *testing.T, base, named string, allowed ...string) *repofs.FS {
	t.Helper()
	repo, err := repofs.New(base, allowed...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(repo.Close)
	repo.AllowRepository(named)
	return repo
}

// read returns a file's content or the error's text.
func read(repo *repofs.FS, name string) string {
	text, err := repo.ReadFile(name, bounded.KiB)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

const (
	outside = "leads out of the repository"
	gitDir  = "leads into .git"
)

func TestReadFileStaysInTheRepository(t *testing.T) {
	t.Parallel()
	top := tree(t, map[string]string{
		"secret": "SECRET", "repo-2/secret": "SECRET", "other/file": "other", "other/escape": "-> ../secret",
		"repo/.git/config": "SECRET", "repo/sub/.git/config": "SECRET", "repo/file": "inside", "repo/app/file": "app",
		"repo/large":    strings.Repeat("x", 1025),
		"repo/relative": "-> app/file", "repo/absolute": "-> $TOP/repo/file", "repo/out-and-back": "-> ../repo/file",
		"repo/up": "-> ../secret", "repo/up-absolute": "-> $TOP/secret", "repo/chain": "-> up", "repo/parent": "-> ..",
		"repo/dangling": "-> ../missing", "repo/loop": "-> loop", "repo/config": "-> .git/config", "repo/other": "-> ../other",
		"plain/chart/file": "chart", "plain/common/file": "common",
	})
	if err := syscall.Mkfifo(filepath.Join(top, "repo/pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ base, named, allowed, read, want string }{
		{"repo", ".", "", "file", "inside"},
		{"repo", ".", "", "relative", "app"},
		{"repo", ".", "", "absolute", "inside"},
		{"repo", ".", "", "out-and-back", "inside"},
		{"repo", "app", "", "file", "inside"},
		{"repo/app", "file", "", "../file", "inside"},
		{"repo/app", "-", "", "../file", "inside"},
		{"repo", ".", "", "../secret", outside},
		{"repo", ".", "", "../repo-2/secret", outside},
		{"repo", ".", "", "up", outside},
		{"repo", ".", "", "up-absolute", outside},
		{"repo", ".", "", "chain", outside},
		{"repo", ".", "", "parent/secret", outside},
		{"repo", ".", "", "dangling", outside},
		{".", "repo", "", "repo/up", outside},
		{"repo", ".", "", "config", gitDir},
		{"repo", ".", "", "sub/.git/config", gitDir},
		{"repo", ".", ".", "config", gitDir},
		{"repo", ".", "other", "other/file", "other"},
		{"repo", ".", "other", "other/escape", outside},
		{"repo", "../other/file", "", "../other/file", "other"},
		{"repo", "../other/file", "", "../secret", outside},
		{"repo", "../other", "", "file", outside},
		{"plain", "chart", "", "common/file", "common"},
		{"plain", "chart", "", "../secret", outside},
		{"repo", ".", "", "missing", "no such file"},
		{"repo", ".", "", "loop", "too many links"},
		{"repo", ".", "", "pipe", "not a regular file"},
		{"repo", ".", "", "large", "larger than the limit of 1 KiB"},
	} {
		var allowed []string
		if c.allowed != "" {
			allowed = append(allowed, filepath.Join(top, c.allowed))
		}
		if got := read(open(t, filepath.Join(top, c.base), c.named, allowed...), c.read); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

// A path longer than PATH_MAX cannot be resolved by name, but os.Root can still follow it.
func TestUnresolvableLinkDoesNotReachGitDirectory(t *testing.T) {
	t.Parallel()
	top := tree(t, map[string]string{".git/config": "SECRET"})
	root, err := os.OpenRoot(top)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	deep := strings.Repeat(strings.Repeat("d", 200)+"/", 12)
	if err := errors.Join(
		root.MkdirAll(deep+deep, 0o755), root.Symlink(deep, "a"), root.Symlink(deep, deep+"b"),
		root.Symlink(strings.Repeat("../", 24)+".git/config", deep+deep+"c"),
	); err != nil {
		t.Fatal(err)
	}
	if text, err := root.ReadFile("a/b/c"); string(text) != "SECRET" {
		t.Fatalf("the links do not lead to .git/config: %v", err)
	}
	if got := read(open(t, top, "."), "a/b/c"); got == "SECRET" {
		t.Error(".git/config was read")
	}
}

func TestReadDirHidesGitDirectory(t *testing.T) {
	t.Parallel()
	top := tree(t, map[string]string{"repo/.git/config": "", "repo/b": "", "repo/a": "-> .."})
	repo := open(t, filepath.Join(top, "repo"), ".")
	if entries, err := repo.ReadDir("."); err != nil || fmt.Sprint(entries) != "[L a - b]" {
		t.Errorf("got %v, %v", entries, err)
	}
	for _, name := range []string{"a", ".git"} {
		if _, err := repo.ReadDir(name); !repofs.IsOutsideAllowedDirs(err) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestEnvironment(t *testing.T) {
	top := tree(t, map[string]string{"chart/file": "", "key": "SECRET", "shared/file": "shared"})
	t.Setenv("HOME", top)
	t.Setenv(repofs.AllowedDirsEnvVar, ":"+filepath.Join(top, "shared"))
	repo := open(t, top, "chart")
	if got := read(repo, "key"); !strings.Contains(got, outside) {
		t.Errorf("the home directory counts as a repository: %q", got)
	}
	if got := read(repo, "shared/file"); got != "shared" {
		t.Errorf("the allowed directory is not read: %q", got)
	}
	if _, err := repofs.New(top, filepath.Join(top, "key")); err == nil || !strings.Contains(err.Error(), "key: not a directory") {
		t.Errorf("a file as an allowed directory: %v", err)
	}
}
