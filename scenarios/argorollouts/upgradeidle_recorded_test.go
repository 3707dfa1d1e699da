package argorollouts_test

import (
	"bytes"
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
)

// The recording shows an upgrade from v1.9.2 to v1.10.1 with upgradeidle/testdata/names.yaml.
func TestAVirtualServicesFullNameDegradesARollout(t *testing.T) {
	t.Parallel()
	const real = "upgradeidle/testdata/real-names"
	enginetest.AssertPass(t, real)
	enginetest.AssertTamperingBreaks(t, "it stays Healthy", real, func(tp *enginetest.Recording) {
		for i, f := range tp.Records {
			if f.Object != nil && f.Object.Resource == recording.ResourceRollouts &&
				bytes.Contains(f.Object.Body, []byte(`"phase":"Degraded"`)) {
				tp.SetObjectField(i, "Healthy", "status", "phase")
			}
		}
	}, "web/long")
}
