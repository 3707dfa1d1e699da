package upgradenoop_test

import (
	"bytes"
	"testing"

	"reckon.dev/reckon/harness/doctored"
	"reckon.dev/reckon/scenarios/moves"
)

// The recording is of testdata/names.yaml, from v1.9.2 to v1.10.1.
func TestAVirtualServicesFullNameDegradesARollout(t *testing.T) {
	t.Parallel()
	const real = "testdata/real-names"
	doctored.Pass(t, real)
	doctored.AlterBreaks(t, "it stays Healthy", real, func(tp *doctored.Tape) {
		for i, f := range tp.Facts {
			if f.Object != nil && f.Object.Resource == moves.Rollouts && bytes.Contains(f.Object.Body, []byte(`"phase":"Degraded"`)) {
				tp.Set(i, "Healthy", "status", "phase")
			}
		}
	}, "web/long")
}
