package kustomize

import (
	"reflect"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestAnnotateChangesOnlyAnnotations(t *testing.T) {
	for name, document := range map[string]string{
		"block":         "kind: A\nmetadata:\n  name: a\nspec: {size: '1'}\n",
		"JSON":          `{"kind": "A", "metadata": {"name": "a"}}`,
		"anchor":        "kind: A\nmetadata:\n  name: a\n  labels: &all {a: b}\nspec: {labels: *all}\n",
		"folded scalar": "# A query.\nkind: A\nmetadata:\n  name: a\nspec:\n  query: >\n    sum(\n      up\n    )\n",
	} {
		t.Run(name, func(t *testing.T) {
			var want, got map[string]any
			if err := yaml.Unmarshal([]byte(document), &want); err != nil {
				t.Fatal(err)
			}
			want["metadata"].(map[string]any)["annotations"] = map[string]any{fileAnnotation: "/a.yaml"}
			if err := yaml.Unmarshal([]byte(annotate(document, "/a.yaml", false)), &got); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("got %v, %v; want %v", got, err, want)
			}
		})
	}
}
