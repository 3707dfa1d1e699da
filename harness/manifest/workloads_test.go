package manifest_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/manifest"
)

func TestWorkloadsAreReadInTheOrderInWhichTheyAreMade(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "all.yaml")
	text := `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec: {scaleTargetRef: {kind: Deployment, name: web}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: cart}
spec: {scaleTargetRef: {kind: Rollout, name: cart}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web-1, ownerReferences: [{kind: Deployment, name: web, controller: true}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, resourceVersion: "7"}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
---
apiVersion: v1
kind: Secret
metadata: {name: token}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop}
`
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	got, err := manifest.ReadWorkloads(file, "shop")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, o := range got.Objects {
		names = append(names, o.String())
	}
	if want := []string{"Namespace shop", "Deployment shop/web", "HorizontalPodAutoscaler shop/web"}; !slices.Equal(names, want) {
		t.Errorf("%q, want %q", names, want)
	}
	if len(got.SkippedObjects) != 3 || len(got.Problems) != 1 ||
		!strings.Contains(got.Problems[0].Text, "already defined at all.yaml:15") {
		t.Errorf("left out %q, problems %q", got.SkippedObjects, got.Problems)
	}
}

func TestAFileWithoutWorkloadsSaysSo(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "none.yaml")
	for _, kind := range []string{"Secret", "Service"} {
		if err := os.WriteFile(file, []byte("kind: "+kind+"\napiVersion: v1\nmetadata: {name: a}\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		if _, err := manifest.ReadWorkloads(file, ""); err == nil || !strings.Contains(err.Error(), "the manifests contain no Deployment") {
			t.Errorf("of a %s: error %v", kind, err)
		}
	}
}
