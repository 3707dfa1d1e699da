package manifest

import (
	"slices"
	"strings"
	"testing"
)

const (
	hpa          = "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {name: cart, namespace: shop}\nspec:\n  scaleTargetRef: {kind: Rollout, name: cart}\n  maxReplicas: 20\n"
	scaledByKeda = "apiVersion: keda.sh/v1alpha1\nkind: ScaledObject\nmetadata: {name: cart, namespace: shop}\nspec:\n  scaleTargetRef: {kind: Rollout, name: cart}\n  maxReplicaCount: 20\n"
)

func TestFieldWarnings(t *testing.T) {
	t.Parallel()
	const (
		cart  = "Rollout shop/cart: "
		twice = " is set twice; only the last value counts"
	)
	for name, c := range map[string]struct {
		text string
		want []string
	}{
		"valid": {rollout + "---\n" + hpa + "---\n" + scaledByKeda, nil},
		"misspelt": {rollout + "  replica: 20\n",
			[]string{"f:8: " + cart + `unknown field spec.replica is ignored, did you mean "replicas"?`}},
		"wrong case in a list": {
			strings.Replace(rollout, "pause: {}", "pause: {Duration: 1}", 1),
			[]string{"f:6: " + cart + `unknown field spec.strategy.canary.steps[1].pause.Duration is ignored, did you mean "duration"?`},
		},
		"KEDA": {
			strings.Replace(scaledByKeda, "maxReplicaCount", "maxReplicas", 1),
			[]string{`f:6: ScaledObject shop/cart: unknown field spec.maxReplicas is ignored, did you mean "maxReplicaCount"?`},
		},
		"duplicate": {rollout + "  replicas: 20\n  replicas: 1\n", []string{"f:9: " + cart + "field spec.replicas" + twice}},
		"duplicate in JSON": {strings.Replace(asJSON("cart"), `"spec":{`, `"spec":{"replicas":20,"replicas":1,`, 1),
			[]string{"f:1: " + cart + "field spec.replicas" + twice}},
		"duplicate in a List": {
			"apiVersion: v1\nkind: List\nitems:\n- " + asJSON("till") + "\n- " +
				strings.ReplaceAll(rollout+"  replicas: 20\n  replicas: 1", "\n", "\n  "),
			[]string{"f:13: " + cart + "field spec.replicas" + twice},
		},
		"same value twice":     {rollout + "  replicas: 2\n  replicas: 2\n", nil},
		"overridden merge key": {rollout + "  <<: {replicas: 1}\n  replicas: 2\n", nil},
		"patch directive":      {rollout + "  $patch: replace\n", nil},
	} {
		found := Parse("f", []byte(c.text))
		if got := FormatFieldWarnings(found.Objects...); !slices.Equal(got, c.want) || len(found.Problems) > 0 {
			t.Errorf("%s: got %q, want %q; problems %q", name, got, c.want, found.Problems)
		}
	}
}

func TestReview(t *testing.T) {
	t.Parallel()
	padding := strings.Repeat("x", int(maxDocumentSize))
	for name, c := range map[string]struct{ neighbour, note, err string }{
		"valid":           {neighbour: hpa},
		"not a manifest":  {neighbour: "replicas: 3\n"},
		"large lock file": {neighbour: "packages: " + padding + "\n"},
		"kustomization":   {neighbour: "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nresources: [a.yaml]\n", note: "b.yaml:1: this is a kustomization"},
		"two autoscalers": {neighbour: hpa + "---\n" + hpa,
			note: "b.yaml:8: HorizontalPodAutoscaler shop/cart is skipped: it is already defined at b.yaml:1"},
		"syntax error":   {neighbour: hpa + "\tminReplicas: 2\n", err: "b.yaml:7: yaml: "},
		"no kind":        {neighbour: strings.Replace(hpa, "kind: Hor", "knid: Hor", 1), err: `b.yaml:1: unknown field "knid", did you mean "kind"?`},
		"no kind at all": {neighbour: strings.Replace(hpa, "kind: Hor", "# Hor", 1), err: "b.yaml:1: the object has metadata and a spec, but"},
		"misspelt kind": {neighbour: strings.Replace(hpa, "Autoscaler", "AutoScaler", 1),
			err: `b.yaml:2: unknown kind "HorizontalPodAutoScaler"`},
		"misspelt group":       {neighbour: strings.Replace(hpa, "autoscaling", "autoscalling", 1), err: "expected the group autoscaling"},
		"another kind of KEDA": {neighbour: strings.Replace(scaledByKeda, "ScaledObject", "ScaledJob", 1)},
		"quoted number": {neighbour: strings.Replace(scaledByKeda, "20", `"20"`, 1),
			err: `b.yaml:6: ScaledObject shop/cart: spec.maxReplicaCount is "20", expected an integer`},
		"large document": {neighbour: hpa + "  x: " + padding + "\n", err: "b.yaml:1: the document is larger than the limit of 4 MiB"},
		"error in a large List": {
			neighbour: "apiVersion: v1\nkind: List\nitems:\n- a: " + padding[:len(padding)/2] + "\n- a: " +
				padding[:len(padding)/2] + "\n- a: 1\n  b: c: d\n",
			err: "b.yaml:7: yaml: mapping values",
		},
	} {
		f, err := read(t, map[string]string{"a.yaml": rollout, "b.yaml": c.neighbour})
		if err != nil {
			t.Fatal(err)
		}
		notes, err := TriageProblems(f.Problems)
		if (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: got error %v, want %q", name, err, c.err)
		}
		if got := strings.Join(notes, "\n"); (got == "") != (c.note == "") || !strings.HasPrefix(got, c.note) {
			t.Errorf("%s: got notes %q, want %q", name, got, c.note)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{rollout + "  replicas: 1\n  replicas: 2\n", hpa, scaledByKeda, asJSON("cart"),
		"kind: List\nitems:\n- " + asJSON("cart"), "items:\n- a\nkind: List\nitems:\nb: c"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		found := Parse("f", []byte(text))
		for _, note := range append(FormatFieldWarnings(found.Objects...), texts(Remarks(found.Problems))...) {
			if !strings.HasPrefix(note, "f:") {
				t.Errorf("%q does not name the file", note)
			}
		}
	})
}
