package render

import (
	"os"
	"path/filepath"
	"testing"
)

func TestADirectoryWithoutGitRendersTheSameFromOutside(t *testing.T) {
	top := t.TempDir()
	for name, text := range map[string]string{
		"repo/apps/web.yaml": `{apiVersion: argoproj.io/v1alpha1, kind: Application, metadata: {name: web},
  spec: {source: {repoURL: "https://git.example/repo", path: k8s}, destination: {namespace: shop}}}`,
		"repo/k8s/rollout.yaml": `{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: web},
  spec: {selector: {matchLabels: {app: web}}, strategy: {canary: {}}}}`,
		"elsewhere/README": "",
	} {
		name = filepath.Join(top, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte("# a manifest\n"+text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for base, path := range map[string]string{"repo": ".", ".": "repo", "elsewhere": "../repo"} {
		result, err := Read(t.Context(), []string{path}, Options{BaseDir: filepath.Join(top, base)})
		if err != nil {
			t.Fatal(err)
		}
		if all := result.Objects.Rollouts; len(all) != 1 || all[0].GetNamespace() != "shop" {
			t.Errorf("%s from %s: got %v, expected shop/web", path, base, all)
		}
		result.Close()
	}
}
