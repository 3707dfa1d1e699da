package cli_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/exit"
)

func TestOversizedInputIsRejected(t *testing.T) {
	t.Parallel()
	sparse := func(name string, size int64) string {
		path := filepath.Join(t.TempDir(), name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, nil, 0o644), os.Truncate(path, size)); err != nil {
			t.Fatal(err)
		}
		return path
	}
	list := func(item string, n int) string { return "[" + strings.Repeat(item+",", n-1) + item + "]" }
	huge, large := sparse("huge", 8<<30), sparse("large", 400<<20)
	for want, args := range map[string][]string{
		"huge is larger than the limit of 512 MiB":                 {"import", huge},
		"limit of 1 GiB for all files together":                    {"import", large, large, large},
		"campaign.json is larger than the limit of 256 MiB":        {"merge", filepath.Dir(sparse("campaign.json", 8<<30))},
		"script: the script has 201 actions, but the limit is 200": {"predict", "rollout", "--set", "script=" + list("update", 201)},
		"steps: 501 steps exceed the limit of 500":                 {"predict", "rollback-window", "--set", "steps=" + list("5", 501)},
		"script[0].steps: 501 steps exceed the limit":              {"predict", "rollout", "--set", "script=[{steps: " + list("5", 501) + "}]"},
	} {
		if code, _, stderr := inProcess(t, args...); code != exit.CodeUsage || !strings.Contains(stderr, want) {
			t.Errorf("got code %d and %.300s, want %q", code, stderr, want)
		}
	}
}

func TestImportedNamesStayText(t *testing.T) {
	t.Parallel()
	active := regexp.MustCompile(`(?m)^\s*::\w|##\w*\[`)
	log := filepath.Join(t.TempDir(), "log")
	entry := `{"time":"2026-03-01T14:00:00Z","msg":"Rollout updated to revision 3","namespace":"shop","rollout":"a\n::error::b ##[error]c @team"}`
	if err := os.WriteFile(log, []byte(entry), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, flag := range []string{"--output=text", "--output=markdown", "--name=other"} {
		_, stdout, stderr := inProcess(t, "import", log, "--results", t.TempDir(), flag)
		if all := stdout + stderr; !strings.Contains(all, "error::b") || active.MatchString(all) ||
			flag == "--output=markdown" && strings.Contains(all, "@team") {
			t.Errorf("%s:\n%s", flag, all)
		}
	}
}
