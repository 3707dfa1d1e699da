package quantity_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/util/quantity"
)

func TestParse(t *testing.T) {
	t.Parallel()
	const extreme, invalid = "extreme", "invalid"
	for value, want := range map[any]string{
		"500m": "500m", int64(2): "2", 0.5: "500m", "1024Mi": "1Gi", "1E": "1E", "1e999": "1e999", "1e-0999": "1e-9",
		"1e1000": extreme, "1e-999999999": extreme, "-.5E+0001000": extreme, "e-99999999": extreme,
		"1.e4294967297":        extreme,
		json.Number("1e99999"): extreme, strings.Repeat("9", 1001) + "Ki": extreme,
		"0." + strings.Repeat("0", 1<<20): extreme,
		"":                                invalid, "much": invalid, "1e1000x": invalid, nil: invalid,
	} {
		q, err := quantity.Parse(value)
		got := q.String()
		if _, ok := errors.AsType[*quantity.ExtremeError](err); ok {
			got = extreme
		} else if err != nil {
			got = invalid
		}
		if got != want {
			t.Errorf("%.20v: got %s, want %s", value, got, want)
		}
	}
}

func TestTheTypeDecidesWhatIsAQuantity(t *testing.T) {
	t.Parallel()
	for pod, field := range map[string]string{
		"containers: [{}, {resources: {limits: {cpu: X}}}]": "containers.resources.limits.cpu",
		"volumes: [{emptyDir: {sizeLimit: X}}]":             "volumes.emptyDir.sizeLimit",
		"volumes: [{emptyDir: {SIZELIMIT: X}}]":             "volumes.emptyDir.SIZELIMIT",
		"containers: [{env: [{valueFrom: {resourceFieldRef: {divisor: X}}}]}]": "containers.env.valueFrom." +
			"resourceFieldRef.divisor",
		"containers: [{env: [{value: X}], args: [X]}], nodeSelector: {hard: X}": "",
	} {
		var object map[string]any
		text := "spec: {template: {spec: {" + strings.ReplaceAll(pod, ": X", ": ' 1e-999999999'") + "}}}"
		if err := yaml.Unmarshal([]byte(text), &object); err != nil {
			t.Fatal(err)
		}
		err := quantity.FromUnstructured(object, &appsv1.Deployment{})
		if field == "" && err != nil ||
			field != "" && (err == nil || !strings.HasPrefix(err.Error(), "spec.template.spec."+field+":")) {
			t.Errorf("%s: got %v, want an error in %q", pod, err, field)
		}
	}
}

// A value that is let through is small enough to compute with, and means what it means to Kubernetes.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{"1", "1.5Gi", "1e999", "1e-999", "1e1000", " 1e-999999999", "+.1E+00999",
		"1e4294967297", "1e1_000"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var decoded corev1.ResourceQuotaSpec
		_ = quantity.FromUnstructured(map[string]any{"hard": map[string]any{"cpu": text}}, &decoded)
		parsed, err := quantity.Parse(text)
		if err == nil && parsed.Cmp(resource.MustParse(text)) != 0 {
			t.Errorf("%q is parsed as %s", text, &parsed)
		}
		for _, q := range []resource.Quantity{parsed, decoded.Hard["cpu"]} {
			if d := q.AsDec(); d.Scale() < -2100 || d.Scale() > 2100 || d.UnscaledBig().BitLen() > 8000 {
				t.Errorf("%q has the scale %d and %d bits", text, d.Scale(), d.UnscaledBig().BitLen())
			}
		}
	})
}
