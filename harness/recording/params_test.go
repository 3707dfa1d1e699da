package recording_test

import (
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/redact"
)

func TestParamsWithoutNotes(t *testing.T) {
	t.Parallel()
	for params, want := range map[string]string{
		``:                     ``,
		`{"replicas":3,"a":1}`: `{"replicas":3,"a":1}`,
		`{"replicas":3,"subject":{"name":"shop/pay","notes":["a"],"replaced":["b"]}}`: `{"replicas":3,"subject":{"name":"shop/pay"}}`,
		`{"pod":{"spec":{"lifecycle":1}},"list":[{"field":"a"}]}`:                     `{"list":[{"field":"a"}],"pod":{"spec":{"lifecycle":1}}}`,
		`{"pod":{"metadata":{"annotations":{"reckon.dev/pre-stop":"5s"}},"spec":{"lifecycle":1}},` +
			`"list":[{"field":"annotations[reckon.dev/pre-stop]"},{"field":"a"}]}`: `{"list":[{"field":"a"}],"pod":{"spec":{"lifecycle":1}}}`,
		`{"headers":{"a":"b"},"headersFrom":"c","list":[{"field":"spec.headers"}]}`: `{"headers":{"a":"` +
			redact.Placeholder("b") + `"},"list":[]}`,
	} {
		if got := string(recording.ParamsWithoutNotes([]byte(params))); got != want {
			t.Errorf("%s: got %s, want %s", params, got, want)
		}
	}
}
