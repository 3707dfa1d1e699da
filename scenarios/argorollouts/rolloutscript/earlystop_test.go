package rolloutscript_test

import (
	"strings"
	"testing"
)

func TestEarlyStopsArePredicted(t *testing.T) {
	t.Parallel()
	for params, want := range map[string]string{
		`{dynamicStableScale: true, script: [update]}`:                                    "deleted as soon as traffic shifts",
		`{dynamicStableScale: true, preStop: 5s, script: [update]}`:                       "",
		`{dynamicStableScale: true, script: [scale 4, restart pods]}`:                     "",
		`{script: [update, promote]}`:                                                     "",
		`{proxyDelay: 8s, scaleDownDelaySeconds: 3, script: [update, promote, wait 10s]}`: "deleted 3 s after traffic shifts",
		`{proxyDelay: 8s, scaleDownDelaySeconds: 9, script: [update, promote, wait 10s]}`: "",
		`{proxyDelay: 8s, routing: none, script: [update, promote]}`:                      "",
	} {
		got := strings.Join(predict(t, params, "v1.10.1").Warnings, "\n")
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", params, got, want)
		}
	}
}
