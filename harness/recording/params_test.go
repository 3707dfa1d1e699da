package recording_test

import (
	"testing"

	"reckon.dev/reckon/harness/recording"
)

func TestParamsWithoutNotes(t *testing.T) {
	t.Parallel()
	for params, want := range map[string]string{
		``:                     ``,
		`{"replicas":3,"a":1}`: `{"replicas":3,"a":1}`,
		`{"replicas":3,"subject":{"name":"shop/pay","notes":["a"],"replaced":["b"]}}`: `{"replicas":3,"subject":{"name":"shop/pay"}}`,
	} {
		if got := string(recording.ParamsWithoutNotes([]byte(params))); got != want {
			t.Errorf("%s: got %s, want %s", params, got, want)
		}
	}
}
