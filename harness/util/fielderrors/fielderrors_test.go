package fielderrors

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

func TestOnlyTheErrorsOfOneMapAreSorted(t *testing.T) {
	t.Parallel()
	for given, want := range map[string]string{
		"":                                              "",
		"volumes[0].name containers[0].name":            "volumes[0].name containers[0].name",
		"metadata.name=b metadata.name=a":               "metadata.name=b metadata.name=a",
		"z a.labels=b a.labels=a a":                     "z a.labels=a a.labels=b a",
		"spec.selector=b spec.selector=a":               "spec.selector=a spec.selector=b",
		"data[b] data[1] data[a] binaryData":            "data[1] data[a] data[b] binaryData",
		"c[1][b].limits c[1][a].limits c[0]":            "c[1][a].limits c[1][b].limits c[0]",
		"c[0].resources.requests c[0].resources.limits": "c[0].resources.limits c[0].resources.requests",
		"spec.limits[0].min[a] spec.limits[0].max[b]":   "spec.limits[0].max[b] spec.limits[0].min[a]",
	} {
		var errs field.ErrorList
		for text := range strings.FieldsSeq(given) {
			path, _, _ := strings.Cut(text, "=")
			errs = append(errs, &field.Error{Type: field.ErrorTypeForbidden, Field: path, Detail: text})
		}
		Sort(errs)
		var got []string
		for _, err := range errs {
			got = append(got, err.Detail)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %s, want %s", given, got, want)
		}
	}
}
