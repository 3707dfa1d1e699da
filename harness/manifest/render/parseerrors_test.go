package render

import (
	"strings"
	"testing"
)

func TestMalformedSourcesGetOneLocatedError(t *testing.T) {
	t.Parallel()
	kustomization := func(text string) map[string]string {
		return map[string]string{"k/kustomization.yaml": "namespace: shop\n" + text + "\n", "k/web.yaml": plain("web")}
	}
	values := func(text string) map[string]string { return map[string]string{"base/values-prod.yaml": text} }
	for name, c := range map[string]struct {
		files          map[string]string
		location, want string
	}{
		"a string for a list": {kustomization("resources: web.yaml"), "k/kustomization.yaml:2", "resources: expected a list, got a string"},
		"a misspelled field":  {kustomization("resource: [web.yaml]"), "k/kustomization.yaml:2", `did you mean "resources"`},
		"a tab":               {kustomization("resources:\n\t- web.yaml"), "k/kustomization.yaml:3", "indented by a tab"},
		"an empty resource":   {kustomization("resources:\n- web.yaml\n- ''"), "k/kustomization.yaml:4", "an item of resources is empty"},
		"a cycle":             {kustomization("resources: [web.yaml, .]"), "k/kustomization.yaml:1", "includes this kustomization"},
		"an empty target": {kustomization("resources: [web.yaml]\nreplacements: [{source: {kind: Rollout}, targets: [null]}]"),
			"k/kustomization.yaml:1", "look for an empty list item"},
		"a resource without a name": {mergeFiles(kustomization("resources: [web.yaml]"),
			map[string]string{"k/web.yaml": "apiVersion: apps/v1\nkind: Deployment\n"}), "k/web.yaml:1", "ends before its metadata"},
		"two kustomization files": {mergeFiles(kustomization("resources: [web.yaml]"),
			map[string]string{"k/kustomization.yml": "resources: [web.yaml]\n"}), "k/kustomization.yaml:1", "also has kustomization.yml"},
		"documents in UTF-16": {mergeFiles(kustomization("resources: [web.yaml]"),
			map[string]string{"k/web.yaml": inUTF16(plain("web") + "---\n" + plain("api"))}), "k/kustomization.yaml:2", "as UTF-8"},
		"values in UTF-16":    {values(inUTF16("a: b\r\n")), "base/values-prod.yaml", "as UTF-8"},
		"values with a tab":   {values("a:\n\tb: 1\n"), "base/values-prod.yaml", "line 2: found character"},
		"a list for values":   {values("- a\n"), "base/values-prod.yaml", "expected a mapping of values"},
		"a number for a path": {map[string]string{"flux.yaml": kustomizationObject("apps", "path: 3")}, "flux.yaml", "path: expected a string"},
		"a list for Helm options": {map[string]string{"app.yaml": app("web", "path: base\nhelm: []")}, "app.yaml",
			"helm: expected a mapping, got a list"},
		"valuesFrom without a name": {map[string]string{"flux.yaml": releaseObject("", "valuesFrom: [{kind: ConfigMap}]")}, "flux.yaml",
			"needs a kind and a name"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := broken(readFiles(t, mergeFiles(base, c.files)))
			if len(got) != 1 || !strings.HasPrefix(got[0], c.location) || !strings.Contains(got[0], c.want) {
				t.Errorf("got %q, want one error at %s with %q", got, c.location, c.want)
			}
		})
	}
}

func TestColonInDirectoryName(t *testing.T) {
	t.Parallel()
	s := readFiles(t, map[string]string{"eu:prod/kustomization.yaml": "resources: [web.yaml]\n", "eu:prod/web.yaml": plain("web")})
	if len(s.Objects.Rollouts) != 1 || len(s.Objects.Unrendered) != 0 {
		t.Errorf("got Rollouts %q and unrendered sources %q", deployments(s), gaps(s))
	}
}

func TestReferenceToBrokenSource(t *testing.T) {
	t.Parallel()
	dir := write(t, map[string]string{"kustomization.yaml": "resources: [web.yaml]\npatchs: []\n", "web.yaml": plain("web")})
	if _, err := (WorkloadReference{Paths: []string{dir}}).Render(); err == nil || !strings.Contains(err.Error(), "patchs") {
		t.Errorf("a broken kustomization: got the error %v, want one that names the field", err)
	}
	dir = write(t, map[string]string{"app.yaml": app("web", "path: .\nkustomize: 3"), "web.yaml": plain("web")})
	if set, err := (WorkloadReference{Paths: []string{dir}}).Render(); err != nil || set == nil || len(UnrenderedNotes(set, workloadsOf(set)[0])) != 1 {
		t.Errorf("a broken Application: got %v, %v; want a set with a note", set, err)
	}
}

// inUTF16 encodes ASCII text as PowerShell does.
func inUTF16(text string) string {
	return "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00"
}
