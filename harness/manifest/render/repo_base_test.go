package render

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func gitOutput(t *testing.T, dir, args string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "git", strings.Fields("-c user.name=x -c user.email=x@example.com "+args)...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_SYSTEM=/dev/null")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("git %s: %v: %s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func TestFindBase(t *testing.T) {
	t.Parallel()
	origin := t.TempDir()
	gitOutput(t, origin, "init -q -b main")
	tree, ids := gitOutput(t, origin, "write-tree"), map[string]string{}
	// Each line has a branch and its parents.
	for _, line := range []string{"root", "fork root", "main fork", "topic fork", "merged main topic", "unrelated"} {
		names := strings.Fields(line)
		args := "commit-tree " + tree + " -m " + names[0]
		for _, parent := range names[1:] {
			args += " -p " + parent
		}
		ids[names[0]] = gitOutput(t, origin, args)
		gitOutput(t, origin, "update-ref refs/heads/"+names[0]+" "+ids[names[0]])
	}
	gitOutput(t, origin, "tag -a -m release v1 main")
	for name, c := range map[string]struct {
		head, revision, clone, then string
		// want is a branch. text is a part of the caveat, or of the error if want is empty.
		want, text  string
		isMergeBase bool
	}{
		"a branch that is behind": {head: "topic", revision: "origin/main", want: "fork", isMergeBase: true},
		"a tag":                   {head: "topic", revision: "v1", want: "fork", isMergeBase: true},
		"three dots":              {head: "topic", revision: "origin/main...HEAD", want: "fork", isMergeBase: true},
		"three dots and a branch": {head: "topic", revision: "v1...topic", want: "fork", isMergeBase: true},
		"two dots":                {head: "topic", revision: "origin/main..", want: "main"},
		"another end":             {head: "topic", revision: "v1...origin/fork", text: "the range must end at HEAD"},
		"a missing directory":     {head: "topic", revision: "../before", text: "commit ../before is not in this"},
		"HEAD":                    {head: "topic", revision: "HEAD", want: "topic"},
		"an ancestor":             {head: "topic", revision: "origin/root", want: "root"},
		"a descendant": {head: "fork", revision: "v1", want: "fork", isMergeBase: true,
			text: "only uncommitted"},
		"a merge commit":       {head: "merged", revision: "origin/main", want: "main"},
		"an uncommitted merge": {head: "topic", then: "merge --no-commit v1", revision: "v1", want: "main"},
		"unrelated histories":  {head: "unrelated", revision: "v1", want: "main", text: "shares no commit"},
		"no commit yet": {head: "topic", then: "checkout --orphan new", revision: "v1", want: "main",
			text: "shares no"},
		"a shallow branch": {head: "topic", clone: "--depth=1", revision: "origin/main", want: "main",
			text: "fetch-depth"},
		"a shallow merge commit": {head: "merged", clone: "--depth=1", revision: "origin/main", want: "main"},
		"a clone of enough depth": {head: "topic", clone: "--depth=2", revision: "origin/main", want: "fork",
			isMergeBase: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(t.TempDir(), "clone")
			gitOutput(t, origin, fmt.Sprintf("clone -q --no-single-branch -b %s %s file://%s %s", c.head, c.clone,
				origin, dir))
			if c.then != "" {
				gitOutput(t, dir, c.then)
			}
			got, err := FindBase(t.Context(), dir, c.revision)
			text := got.Caveat
			if err != nil {
				text = err.Error()
			}
			if got.Commit != ids[c.want] || got.IsMergeBase != c.isMergeBase || !strings.Contains(text, c.text) ||
				c.text == "" && text != "" {
				t.Errorf("got %+v and the error %v, want %+v", got, err, c)
			}
		})
	}
}
