package helm

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	chartcommon "helm.sh/helm/v4/pkg/chart/common"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	release "helm.sh/helm/v4/pkg/release/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

// demo returns a chart with one ConfigMap per name. The one named "kept" has the keep resource
// policy.
func demo(names ...string) *chart.Chart {
	c := &chart.Chart{Metadata: &chart.Metadata{APIVersion: "v2", Name: "demo", Version: "1.2.3"}, Values: map[string]any{"size": 1}}
	for _, name := range names {
		policy := "none"
		if name == "kept" {
			policy = "keep"
		}
		c.Templates = append(c.Templates, &chartcommon.File{Name: "templates/" + name + ".yaml", Data: fmt.Appendf(nil, `
apiVersion: v1
kind: ConfigMap
metadata: {name: %s, namespace: drill, annotations: {helm.sh/resource-policy: %s}}
data: {size: {{ quote .Values.size }}, revision: {{ quote .Release.Revision }}, cluster: {{ .Capabilities.KubeVersion.Version }}}
`, name, policy)})
	}
	return c
}

// states returns the status of each revision of a release, oldest first.
func states(t *testing.T, h *Releases, name string) []string {
	t.Helper()
	all, err := h.history(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, r := range all {
		out = append(out, fmt.Sprint(r.Version, " ", r.Info.Status))
	}
	return out
}

func want[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s, wanted (-) and got (+):\n%s", what, diff)
	}
}

func TestAReleaseFromInstallToUninstall(t *testing.T) {
	t.Parallel()
	s := &server{}
	h := s.releases(t)
	if err := h.Install(t.Context(), "demo", demo("a", "b", "kept"), map[string]any{"size": 2}); err != nil {
		t.Fatal(err)
	}
	want(t, "after the installation", s.names("configmaps"), []string{"a", "b", "kept"})
	want(t, "revisions", states(t, h, "demo"), []string{"1 deployed"})
	a := s.objects["/api/v1/namespaces/drill/configmaps/a"]
	data, _, _ := unstructured.NestedStringMap(a.Object, "data")
	want(t, "what the template asked for", data, map[string]string{"size": "2", "revision": "1", "cluster": "v1.37.2"})
	want(t, "labels", a.GetLabels(), map[string]string{"app.kubernetes.io/managed-by": "Helm"})
	want(t, "annotations", a.GetAnnotations(), map[string]string{
		"meta.helm.sh/release-name": "demo", "meta.helm.sh/release-namespace": "drill", "helm.sh/resource-policy": "none",
	})
	if err := h.CheckNamesUnused(t.Context(), "other", "demo"); err == nil ||
		!strings.Contains(err.Error(), "already has a Helm release demo (deployed)") {
		t.Errorf("error %v", err)
	}

	if err := h.Upgrade(t.Context(), "demo", demo("b", "c"), nil); err != nil {
		t.Fatal(err)
	}
	want(t, "after the upgrade", s.names("configmaps"), []string{"b", "c", "kept"})
	want(t, "revisions", states(t, h, "demo"), []string{"1 superseded", "2 deployed"})

	if err := h.Uninstall(t.Context(), "demo"); err != nil {
		t.Fatal(err)
	}
	want(t, "after the end", append(s.names("configmaps"), s.names("secrets")...), []string{"kept"})
	if err := h.Uninstall(t.Context(), "demo"); err != nil {
		t.Errorf("a release that is not there: %v", err)
	}
	if err := h.CheckNamesUnused(t.Context(), "demo"); err != nil {
		t.Error(err)
	}
}

func TestUpgradeRecoversFailedRelease(t *testing.T) {
	t.Parallel()
	s := &server{}
	h := s.releases(t)
	if err := h.Install(t.Context(), "demo", demo("a"), nil); err != nil {
		t.Fatal(err)
	}
	s.refuse = "/api/v1/namespaces/drill/configmaps/b"
	err := h.Upgrade(t.Context(), "demo", demo("b"), nil)
	if err == nil || !strings.Contains(err.Error(), "release demo: applying ConfigMap drill/b") || strings.Contains(err.Error(), "\n") {
		t.Errorf("error %v", err)
	}
	want(t, "revisions", states(t, h, "demo"), []string{"1 deployed", "2 failed"})
	s.refuse = ""
	if err := h.Upgrade(t.Context(), "demo", demo("b"), nil); err != nil {
		t.Fatal(err)
	}
	want(t, "revisions", states(t, h, "demo"), []string{"1 superseded", "2 failed", "3 deployed"})
	want(t, "what is left", s.names("configmaps"), []string{"b"})
}

func TestInvalidReleasesAreRejected(t *testing.T) {
	t.Parallel()
	hooked := demo("a")
	hooked.Templates[0].Data = []byte("kind: Job\nmetadata: {name: a, annotations: {helm.sh/hook: pre-install}}\n")
	newer := demo("a")
	newer.Metadata.KubeVersion = ">=1.99"
	broken := demo("a")
	broken.Templates[0].Data = []byte("{{ fail \"two\\nlines\" }}")
	for _, c := range []struct {
		name  string
		chart *chart.Chart
		want  string
	}{
		{"hooks", hooked, "has Helm hooks, which Reckon does not run: demo/templates/a.yaml"},
		{"a newer Kubernetes", newer, "requires Kubernetes >=1.99, but the cluster runs v1.37.2"},
		{"a template that fails", broken, "two lines"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := &server{}
			h := s.releases(t)
			err := h.Install(t.Context(), "demo", c.chart, nil)
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
				t.Errorf("error %v, want %q", err, c.want)
			}
			want(t, "what was written", len(s.objects), 0)
		})
	}
	if err := (&server{}).releases(t).Upgrade(t.Context(), "demo", demo("a"), nil); err == nil ||
		!strings.Contains(err.Error(), "no Helm release demo") {
		t.Errorf("error %v", err)
	}
}

// TestReleaseSecretMatchesHelm round-trips a Secret written by Helm v4.3.2.
func TestReleaseSecretMatchesHelm(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/secret.json")
	if err != nil {
		t.Fatal(err)
	}
	var helms corev1.Secret
	if err := json.Unmarshal(text, &helms); err != nil {
		t.Fatal(err)
	}
	s := &server{}
	h := s.releases(t)
	o, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&helms)
	if err != nil {
		t.Fatal(err)
	}
	s.objects["/api/v1/namespaces/drill/secrets/"+helms.Name] = &unstructured.Unstructured{Object: o}
	all, err := h.history(t.Context(), "demo")
	if err != nil || len(all) != 1 {
		t.Fatalf("%d revisions, %v", len(all), err)
	}
	ours, err := secret(all[0], "createdAt")
	if err != nil {
		t.Fatal(err)
	}
	ours.Labels["createdAt"] = helms.Labels["createdAt"]
	want(t, "release", plain(t, ours), plain(t, &helms))
	ours.Data, helms.Data = nil, nil
	want(t, "secret", *ours, helms)

	if err := h.Upgrade(t.Context(), "demo", demo("a"), nil); err != nil {
		t.Fatal(err)
	}
	want(t, "revisions", states(t, h, "demo"), []string{"3 superseded", "4 deployed"})
	if all, err = h.history(t.Context(), "demo"); err != nil || !slices.ContainsFunc(all, func(r *release.Release) bool {
		return r.Version == 4 && r.Labels["team"] == "sail"
	}) {
		t.Errorf("a user's label is lost, %v", err)
	}
}

// plain returns the release in a Secret as untyped JSON.
func plain(t *testing.T, s *corev1.Secret) map[string]any {
	t.Helper()
	text, err := unpack(s.Data[secretKey])
	if err != nil {
		t.Fatal(err)
	}
	var out map[string]any
	if err := json.NewDecoder(text).Decode(&out); err != nil {
		t.Fatal(err)
	}
	return out
}
