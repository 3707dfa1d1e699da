package strictyaml_test

import (
	"reflect"
	"testing"

	"reckon.dev/reckon/harness/util/strictyaml"
)

func TestExponents(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]*order{
		"count: 1e3":                       {Count: 1000},
		"share: -25E-2":                    {Share: -0.25},
		"limits: {a: &n 1e+3, b: *n}":      {Limits: map[string]float64{"a": 1000, "b": 1000}},
		"{name: 12e3, tags: [1e3, 1e999]}": {Name: "12e3", Tags: []string{"1e3", "1e999"}},
		`count: "1e3"`:                     nil,
		"count: 1e-3":                      nil,
		"share: 1e999":                     nil,
	} {
		doc, err := strictyaml.Parse("f", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		got := &order{}
		if err := doc.Decode(got); (err != nil) != (want == nil) || want != nil && !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", text, got, err)
		}
	}
}
