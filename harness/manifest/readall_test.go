package manifest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadAllRejectsValuesThatItCannotRead(t *testing.T) {
	for body, want := range map[string]string{
		"stringData: {a: b}":       "",
		"stringData:\n  a: *pass":  "unknown anchor",
		"stringData: {port: 5432}": "cannot read the values",
		"data: {a: not-base64}":    "cannot read the values",
	} {
		path := filepath.Join(t.TempDir(), "secret.yaml")
		if err := os.WriteFile(path, []byte("apiVersion: v1\nkind: Secret\nmetadata:\n  name: login\n"+body+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadAll(path); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", body, err, want)
		}
	}
}
