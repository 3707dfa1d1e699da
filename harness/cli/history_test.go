package cli_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestHistoryWritesEveryFormat(t *testing.T) {
	t.Parallel()
	const first = `{"format":"reckon/history-record/v1","id":"a","began":"2026-03-01T02:00:00Z","drill":"d","setups":[{}],` +
		`"cells":[{"name":"c","result":"safe"}]}` + "\n"
	dir, formats := t.TempDir(), []string{"text", "json", "markdown", "html"}
	summary, args := filepath.Join(dir, "history.jsonl"), []string{"history"}
	if err := os.WriteFile(summary, []byte(first+strings.NewReplacer("03-01", "03-02", "safe", "unsafe").Replace(first)), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, format := range formats {
		args = append(args, "-o", format+"="+filepath.Join(dir, format))
	}
	code, stdout, stderr := inProcess(t, append(args, "--summary", summary)...)
	if code != 0 || !strings.HasPrefix(stdout, "CHANGED  2026-03-02: 1 new failure\n") {
		t.Fatalf("code %d, stderr %s\n%s", code, stderr, stdout)
	}
	for _, format := range formats {
		if text, err := os.ReadFile(filepath.Join(dir, format)); !strings.Contains(string(text), "was safe, now unsafe (nothing recorded differs)") {
			t.Errorf("%s does not name the change: %v\n%s", format, err, text)
		}
	}
	link, linkedDir := filepath.Join(dir, "link"), filepath.Join(dir, "linked")
	if err := errors.Join(os.Symlink(summary, link), os.Symlink(dir, linkedDir)); err != nil {
		t.Fatal(err)
	}
	for input, output := range map[string]string{
		summary: summary, link: summary, filepath.Join(linkedDir, "new.jsonl"): filepath.Join(dir, "new.jsonl"),
	} {
		code, _, stderr := inProcess(t, "history", "--summary", input, "-o", "json="+output)
		if code != 2 || !strings.Contains(stderr, "already used") {
			t.Errorf("overwriting %s as %s: code %d, stderr %s", input, output, code, stderr)
		}
	}
}
