package atomicfile_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/atomicfile"
)

func TestReplaceAllWritesAllFilesOrNone(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lastMode      os.FileMode
		lastText      string
		isInterrupted bool
		wantErr       string
	}{
		"writable":    {lastMode: 0o600, lastText: "old"},
		"read-only":   {lastMode: 0o444, lastText: "old", wantErr: "read-only"},
		"changed":     {lastMode: 0o600, lastText: "other", wantErr: "changed the file"},
		"interrupted": {lastMode: 0o600, lastText: "old", isInterrupted: true, wantErr: "canceled"},
	} {
		dir, _ := filepath.EvalSymlinks(t.TempDir())
		first, last := filepath.Join(dir, "first"), filepath.Join(dir, "last")
		if os.WriteFile(first, []byte("old"), 0o600) != nil || os.WriteFile(last, []byte(c.lastText), c.lastMode) != nil {
			t.Fatal("cannot write the files")
		}
		ctx, cancel := context.WithCancel(t.Context())
		if c.isInterrupted {
			cancel()
		}
		err := atomicfile.ReplaceAll(ctx, []atomicfile.Replacement{
			{Path: first, Old: []byte("old"), New: []byte("new")}, {Path: last, Old: []byte("old"), New: []byte("new")}})
		cancel()
		want := "new new"
		if c.wantErr != "" {
			want = "old " + c.lastText
		}
		a, _ := os.ReadFile(first)
		b, _ := os.ReadFile(last)
		entries, _ := os.ReadDir(dir)
		if got := string(a) + " " + string(b); got != want || len(entries) != 2 || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: got %q in %d files, want %q: %v", name, got, len(entries), want, err)
		}
	}
}
