package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writeOutputs(t *testing.T, outputs map[command]string) string {
	t.Helper()
	dir, index := t.TempDir(), ""
	for c, text := range outputs {
		index += string(c) + "\n"
		if err := os.WriteFile(filepath.Join(dir, c.fileName()), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, indexFile), []byte(index), 0o644); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestCompare(t *testing.T) {
	type outputs = map[command]string
	long := strings.Repeat("x", 500)
	for name, c := range map[string]struct {
		before, after outputs
		want          string
	}{
		"equal": {outputs{"a": "1\n"}, outputs{"a": "1\n"}, "EQUAL  all 1 outputs"},
		"one change in two outputs": {outputs{"a b/c": "1\nold\n", "d": "2\n\nold\n3\n"}, outputs{"a b/c": "1\nnew\n", "d": "2\n\nnew\n3\n"},
			"reckon a b/c (and 1 more)\n  - old\n  + new\n\nDIFFERENT  2 of 2 outputs, in 1 ways"},
		"a removed command": {outputs{"a": "1\n", "b": "2\n"}, outputs{"a": "1\n"}, "reckon b\n  - 2\n"},
		"a long line":       {outputs{"a": long + "old" + long + "\n"}, outputs{"a": long + "new" + long + "\n"}, "xnewx"},
	} {
		var out strings.Builder
		err := compare(&out, writeOutputs(t, c.before), writeOutputs(t, c.after))
		if errors.Is(err, errDiffers) == (name == "equal") || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: error %v, output:\n%s", name, err, &out)
		}
	}
}
