package usermesh

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/scenarios/istiod/usermesh/usermeshtest"
)

// Each of Istio's sample files loads, and every resource in it is either in the inventory or listed.
func TestIstioSamplesLoad(t *testing.T) {
	t.Parallel()
	root, client := usermeshtest.SamplesDir(t), filepath.Join(t.TempDir(), "client.yaml")
	if err := os.WriteFile(client, []byte(app("clients", "client")), 0o644); err != nil {
		t.Fatal(err)
	}
	var files, resources int
	err := filepath.WalkDir(root, func(file string, _ os.DirEntry, err error) error {
		if err != nil || filepath.Ext(file) != ".yaml" || strings.Contains(file, "ambient-argo") || strings.Contains(file, "addons") {
			return err
		}
		found, err := render.ReadMesh(t.Context(), []string{file, client}, render.Options{})
		if err != nil {
			return err
		}
		inv, err := build(t.Context(), found, Options{})
		if err != nil {
			t.Errorf("%s: %v", file, err)
			return nil
		}
		accounted := map[string]bool{}
		for _, o := range inv.Objects {
			accounted[o.Location] = true
		}
		for _, o := range inv.NotLoaded {
			accounted[o.Location] = true
			if !strings.Contains(o.Reason, "no Service of that namespace") &&
				!strings.Contains(o.Reason, "gRPC") {
				t.Errorf("not loaded: %s", o)
			}
		}
		for _, o := range found.Objects {
			if k := kindOf(o.Unstructured); configKinds[k.Group] != nil || k == kindService {
				resources++
				if !accounted[o.Location()] {
					t.Errorf("%s: %s is neither loaded nor listed", o.Location(), o)
				}
			}
		}
		files++
		return nil
	})
	t.Logf("%d resources in %d files", resources, files)
	if err != nil || files < 100 {
		t.Errorf("error: %v", err)
	}
}

func TestBookinfoProxies(t *testing.T) {
	t.Parallel()
	inv, err := Load(t.Context(), []string{usermeshtest.Sample(t, "bookinfo")}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"sidecar default/details-v1", "sidecar default/productpage-v1", "sidecar default/ratings-v1",
		"sidecar default/reviews-v1",
		"sidecar default/reviews-v2", "sidecar default/reviews-v3", "router istio-system/istio-ingressgateway"}
	if diff := cmp.Diff(want, proxyNames(inv)); diff != "" || len(inv.NotLoaded) > 0 {
		t.Errorf("%s, not loaded: %v", diff, inv.NotLoaded)
	}
}
