package drills_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
)

const small = `{"apiVersion": "reckon/v1", "kind": "Drill", "metadata": {"name": "mine"}, "spec": {"scenarios": [{"name": "scaling"}]}}`

// Find resolves names of files in the working directory.
func TestFindInThisFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"d.json", "d.txt", "d.yaml", "default", "scaling", "drill"} {
		if err := os.WriteFile(name, []byte(small), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for arg, want := range map[string]string{
		"d.json": "mine", "d.txt": "mine", "d.yaml": "mine", "drill": "mine", "./default": "mine",
		"default": "default", "scaling": "scaling", // built-in names take precedence over files
	} {
		d, err := drills.Find(arg)
		if err != nil || d.Metadata.Name != want {
			t.Errorf("%s: %v, want the drill %s", arg, err, want)
		}
	}
}

// Find reads a drill from standard input or from a /dev/fd path.
func TestFindInStreams(t *testing.T) {
	stdin := os.Stdin
	t.Cleanup(func() { os.Stdin = stdin })
	for name, c := range map[string]struct{ text, err string }{
		"a drill":         {text: small},
		"nothing":         {err: "the document is empty, expected YAML or JSON"},
		"too much":        {text: strings.Repeat("# more\n", 100000), err: "the document is too long"},
		"something else":  {text: "apiVersion: apps/v1\nkind: Deployment\n", err: "this file is a Deployment (apps/v1), expected a drill"},
		"a Helm template": {text: "metadata: {name: {{ .Values.name }}\n", err: "the file looks like a template, so render it first"},
	} {
		for _, arg := range []string{drills.StdinName, ""} {
			from, to, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			os.Stdin = from
			if arg == "" {
				arg = fmt.Sprintf("/dev/fd/%d", from.Fd())
			}
			go func() {
				_, _ = to.WriteString(c.text) // the reader stops at the size limit
				_ = to.Close()
			}()
			d, err := drills.Find(arg)
			_ = from.Close()
			if c.err == "" && (err != nil || d.Metadata.Name != "mine") || c.err != "" && !strings.Contains(fmt.Sprint(err), c.err) {
				t.Errorf("%s by %s: error %v, want %q", name, arg, err, c.err)
			}
		}
	}
}
