package manifest_test

import (
	"os"
	"path/filepath"
	"testing"

	"reckon.dev/reckon/harness/manifest"
)

func TestTheDuplicateNextToARolloutIsLoaded(t *testing.T) {
	t.Parallel()
	const service = "{apiVersion: v1, kind: Service, metadata: {name: cart}}\n"
	const rollout = "{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: cart}}\n"
	dir := t.TempDir()
	for name, text := range map[string]string{"a/service.yaml": service, "b/service.yaml": service, "b/rollout.yaml": rollout, "c/service.yaml": service} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	set, err := manifest.Read(dir, "shop")
	if err != nil {
		t.Fatal(err)
	}
	if got := set.Dependencies; len(got) != 1 || filepath.Base(filepath.Dir(got[0].File)) != "b" {
		t.Errorf("got %v, want the Service in b", got)
	}
}
