package istio

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"helm.sh/helm/v4/pkg/chart/common"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/engine"
	release "helm.sh/helm/v4/pkg/release/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/component/helm"
	"reckon.dev/reckon/harness/infra/component/incluster"
)

// sources returns the source directory of each Istio version in the module cache.
func sources(t *testing.T) []string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "env", "GOMODCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	dirs, err := filepath.Glob(filepath.Join(strings.TrimSpace(string(out)), "istio.io", "istio@*"))
	if err != nil || len(dirs) == 0 {
		t.Skip("no sources of Istio here")
	}
	return dirs
}

// manifest renders a chart without a cluster.
func manifest(t *testing.T, name string, c *chart.Chart, values map[string]any) string {
	t.Helper()
	r := &release.Release{Name: name, Namespace: Namespace, Chart: c, Config: values, Version: 1, Info: &release.Info{}}
	if err := helm.Render(t.Context(), engine.Engine{}, common.DefaultCapabilities, r); err != nil {
		t.Fatal(err)
	}
	return r.Manifest
}

// rendered returns the objects rendered for a configuration.
func rendered(t *testing.T, assets string, c Config) []*unstructured.Unstructured {
	t.Helper()
	all, err := loadCharts(assets)
	if err != nil {
		t.Fatal(err)
	}
	objects, err := incluster.DecodeManifests(strings.NewReader(manifest(t, releaseIstiod, all.istiod, c.complete().values())))
	if err != nil {
		t.Fatal(err)
	}
	return objects
}

// fullConfig returns a Config with every chart option set.
func fullConfig() Config {
	return Config{
		Image: "localhost/reckon/istiod:x", Replicas: 3, MaxConnectionAge: time.Minute, Args: []string{"--shutdownDuration=1s"},
		Env:       map[string]string{"PILOT_MAX_REQUESTS_PER_SECOND": "1000", "INJECT_ENABLED": "true"},
		Resources: corev1.ResourceRequirements{Limits: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("600m")}},
		HelmValues: map[string]any{"global": map[string]any{"logging": map[string]any{"level": "default:warn"}},
			"rollingMaxSurge": 2, "rollingMaxUnavailable": 0},
	}
}

// TestManifestsMatchHelm compares the manifests with stored digests of Helm's output for the same
// charts and values (action.Install of v4.3.2, client-side dry run).
func TestManifestsMatchHelm(t *testing.T) {
	t.Parallel()
	helms, err := os.ReadFile("testdata/manifests.sha256")
	if err != nil {
		t.Fatal(err)
	}
	compared := 0
	for _, dir := range sources(t) {
		version := filepath.Base(dir)
		if !strings.Contains(string(helms), version) {
			continue // no stored digest for this version
		}
		compared++
		all, err := loadCharts(dir)
		if err != nil {
			t.Fatal(err)
		}
		for of, text := range map[string]string{
			"base":  manifest(t, releaseBase, all.base, baseValues()),
			"plain": manifest(t, releaseIstiod, all.istiod, Config{Image: "localhost/reckon/istiod:x"}.complete().values()),
			"rich":  manifest(t, releaseIstiod, all.istiod, fullConfig().complete().values()),
		} {
			if line := fmt.Sprintf("%x  %s %s\n", sha256.Sum256([]byte(text)), version, of); !strings.Contains(string(helms), line) {
				t.Errorf("not what Helm makes: %s", line)
			}
		}
	}
	if compared == 0 {
		t.Skip("no sources of a version that Helm's action was asked about")
	}
}

func TestChartValuesTakeEffect(t *testing.T) {
	t.Parallel()
	for _, dir := range sources(t) {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			t.Parallel()
			objects := rendered(t, dir, fullConfig())
			kinds := map[string]int{}
			var d appsv1.Deployment
			for _, o := range objects {
				kinds[o.GetKind()]++
				if o.GetKind() == "Deployment" {
					if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &d); err != nil {
						t.Fatal(err)
					}
				}
				if mesh, ok, _ := unstructured.NestedString(o.Object, "data", "mesh"); ok &&
					!strings.Contains(mesh, `ingressControllerMode: "OFF"`) {
					t.Errorf("mesh configuration %s", mesh)
				}
			}
			for _, none := range []string{"MutatingWebhookConfiguration", "ValidatingWebhookConfiguration",
				"HorizontalPodAutoscaler", "Telemetry", "EnvoyFilter"} {
				if kinds[none] > 0 {
					t.Errorf("%d of %s", kinds[none], none)
				}
			}
			if kinds["PodDisruptionBudget"] != 1 || kinds["Service"] != 1 {
				t.Errorf("kinds %v", kinds)
			}
			checkIstiod(t, &d)
		})
	}
}

func checkIstiod(t *testing.T, d *appsv1.Deployment) {
	t.Helper()
	if d.Name != deployment || d.Spec.Replicas == nil || *d.Spec.Replicas != 3 || d.Spec.Template.Labels["app"] != "istiod" {
		t.Errorf("deployment %s, replicas %v, labels %v", d.Name, d.Spec.Replicas, d.Spec.Template.Labels)
	}
	c := d.Spec.Template.Spec.Containers[0]
	if c.Name != "discovery" || c.Image != "localhost/reckon/istiod:x" || c.ImagePullPolicy != corev1.PullNever {
		t.Errorf("container %s, image %s, pulled %s", c.Name, c.Image, c.ImagePullPolicy)
	}
	args := strings.Join(c.Args, " ")
	for _, want := range []string{"--keepaliveMaxServerConnectionAge 1m0s", "--shutdownDuration=1s", "--log_output_level=default:warn"} {
		if !strings.Contains(args, want) {
			t.Errorf("args %s, want %s", args, want)
		}
	}
	env := map[string]string{}
	for _, e := range c.Env {
		env[e.Name] = e.Value
	}
	if env["PILOT_MAX_REQUESTS_PER_SECOND"] != "1000" || env["INJECT_ENABLED"] != "true" || env["PILOT_ENABLE_GATEWAY_API"] != "false" {
		t.Errorf("env %v", env)
	}
	if got := c.Resources.Limits.Cpu().String() + " " + c.Resources.Requests.Cpu().String() + " " +
		c.Resources.Requests.Memory().String(); got != "600m 10m 64Mi" {
		t.Errorf("resources %s", got)
	}
}

func TestUpstreamDefaultsAreKept(t *testing.T) {
	t.Parallel()
	for _, dir := range sources(t)[:1] {
		for _, o := range rendered(t, dir, Config{Image: "localhost/reckon/istiod:x"}) {
			if o.GetKind() == "PodDisruptionBudget" {
				t.Error("a budget for one replica keeps its node from being drained") // the chart's own behaviour
			}
			if o.GetKind() != "Deployment" {
				continue
			}
			raw, _ := o.MarshalJSON()
			if !strings.Contains(string(raw), `"30m"`) {
				t.Errorf("connection age: %s", raw)
			}
		}
	}
}

func TestAssetsWithoutChartsAreNamed(t *testing.T) {
	t.Parallel()
	_, err := Install(t.Context(), Config{REST: &rest.Config{Host: "http://127.0.0.1:1"}, ChartsDir: t.TempDir(), Image: "a/b:c"})
	if err == nil || !strings.Contains(err.Error(), "rebuild the component") || strings.Contains(err.Error(), "\n") {
		t.Errorf("error %v", err)
	}
}

// The fake API server never responds.
func TestCancelStopsHelmOperation(t *testing.T) {
	t.Parallel()
	hang := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-hang:
		case <-r.Context().Done():
		}
	}))
	t.Cleanup(func() { close(hang); server.Close() })
	why := errors.New("the user pressed ctrl-c")
	ctx, cancel := context.WithCancelCause(t.Context())
	time.AfterFunc(200*time.Millisecond, func() { cancel(why) })
	_, err := Install(ctx, Config{REST: &rest.Config{Host: server.URL}, ChartsDir: sources(t)[0], Image: "a/b:c"})
	if !errors.Is(err, why) {
		t.Error(err)
	}
}
