package render

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/manifest"
)

const (
	plainDeployment = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec: {selector: {}, template: {}}\n"
	plainService    = "apiVersion: v1\nkind: Service\nmetadata: {name: web}\nspec: {}\n"
	appOfDirectory  = "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: web}\n" +
		"spec: {source: {repoURL: 'https://example.invalid/a.git', path: app}, destination: {namespace: shop}}\n"
)

func readDeployedDirectory(t *testing.T, more map[string]string, paths ...string) *manifest.Set {
	t.Helper()
	files := mergeFiles(map[string]string{"argocd/app.yaml": appOfDirectory, "app/web.yaml": plainDeployment}, more)
	s, err := Read(t.Context(), paths, Options{BaseDir: write(t, files)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s.Objects
}

func TestDamagedFilesAreNamed(t *testing.T) {
	t.Parallel()
	const chart = "apiVersion: v2\nname: db\nversion: 1.0.0\n"
	risks := map[manifest.Risk]string{manifest.RiskBroken: "broken", manifest.RiskUndeployed: "undeployed", manifest.RiskNone: "note"}
	for name, c := range map[string]struct{ file, text, want string }{
		"separated":            {"app/a.yaml", plainService + "---\n" + plainService, ""},
		"not separated":        {"app/a.yaml", plainService + plainService, "broken app/a.yaml:5"},
		"joined exports":       {"a.yaml", strings.Repeat(strings.Replace(plainService, "web}", "web, uid: a}", 1), 2), ""},
		"a Git LFS pointer":    {"b/a.yaml", "version https://git-lfs.github.com/spec/v1\noid sha256:0\nsize 1\n", "note b/a.yaml:1"},
		"a failed download":    {"b/a.yaml", "404: Not Found\n", "note b/a.yaml:1"},
		"other text, deployed": {"app/a.yaml", "message: denied\n", "note app/a.yaml:1"},
		"other text elsewhere": {"b/a.yaml", "message: denied\n", ""},
		"a full-width kind":    {"app/a.yaml", strings.Replace(plainService, "Service", "Ｓｅｒｖｉｃｅ", 1), "broken app/a.yaml:2"},
		"a template of NULs":   {"db/templates/a.yaml", "\x00\x00\x00", "undeployed db/templates/a.yaml"},
	} {
		set := readDeployedDirectory(t, map[string]string{c.file: c.text, "db/Chart.yaml": chart}, ".")
		var got []string
		for _, u := range slices.Concat(set.Unrendered, set.Suspects) {
			got = append(got, fmt.Sprint(risks[u.Risk], " ", u.Location))
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAVariantAtTheTopIsDeployedOnlyIfItIsNamed(t *testing.T) {
	t.Parallel()
	for paths, want := range map[string]bool{".": true, "old.yaml .": false} {
		set := readDeployedDirectory(t, map[string]string{"old.yaml": plainDeployment}, strings.Fields(paths)...)
		i := slices.IndexFunc(set.Workloads, func(o manifest.Object) bool { return o.File == "old.yaml" })
		if i < 0 || set.Workloads[i].IsUndeployed != want {
			t.Errorf("%s: expected old.yaml with IsUndeployed %v", paths, want)
		}
	}
}
