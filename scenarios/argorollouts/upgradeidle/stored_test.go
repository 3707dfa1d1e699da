package upgradeidle

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestARunUsesTheManifestsOfItsPlan(t *testing.T) {
	t.Parallel()
	const text = `apiVersion: v1
kind: Service
metadata: {name: web, namespace: shop}
spec: {selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  strategy: {blueGreen: {activeService: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "web:1"}]}
`
	for selector, isStored := range map[string]bool{"#shop/web": true, "": false} {
		file := filepath.Join(t.TempDir(), "web.yaml")
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		planned, resumed := plannedParams(t, func(p *Params) { p.ManifestPath = file + selector }), &Params{}
		want, err := planned.read()
		if err != nil {
			t.Fatal(err)
		}
		want = adapted(want)
		raw, _ := json.Marshal(planned)
		if err := json.Unmarshal(raw, resumed); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(strings.Replace(text, "replicas: 2", "replicas: 3", 1)), 0o644); err != nil {
			t.Fatal(err)
		}
		got, err := resumed.plannedManifests()
		if (err == nil) != isStored {
			t.Fatalf("selector %q: after an edit, the error is %v", selector, err)
		}
		if !isStored {
			continue
		}
		objects := slices.Concat(got.Dependencies, got.Rollouts)
		if len(objects) != 2 {
			t.Fatalf("got %v, want the Service and the Rollout", objects)
		}
		for i, o := range slices.Concat(want.Dependencies, want.Rollouts) {
			if !reflect.DeepEqual(objects[i].Object, o.Object) || objects[i].Location() != o.Location() {
				t.Errorf("got %s %v\nwant %s %v", objects[i].Location(), objects[i].Object, o.Location(), o.Object)
			}
		}
	}
}
