package shared_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
)

const virtualServices = "virtualservices.networking.istio.io"

// replace changes the text of all objects of a resource.
func replace(resource, old, replacement string) func(*enginetest.Recording) {
	return func(rec *enginetest.Recording) {
		for _, f := range rec.Records {
			if o := f.Object; o != nil && o.Resource == resource {
				o.Body = bytes.ReplaceAll(o.Body, []byte(old), []byte(replacement))
			}
		}
	}
}

func TestTamperingBreaksEachGuard(t *testing.T) {
	t.Parallel()
	const dir = "../../results/baselines/rollouts-moves/rollout-analysed-argo-rollouts-v1.8.2-1"
	const traffic = "canary-overload missing overload overload/drill-canary to-nobody to-nobody/drill-canary"
	for _, c := range []struct {
		name   string
		alter  func(*enginetest.Recording)
		broken string
	}{
		{"nothing", func(*enginetest.Recording) {}, ""},
		{"route to an unknown host", replace(virtualServices, `"host":"drill-stable"`, `"host":"typo"`), "missing overload to-nobody"},
		{"route to the canary", func(rec *enginetest.Recording) {
			replace(virtualServices, `"host":"drill-stable"`, `"host":"swapped"`)(rec)
			replace(virtualServices, `"host":"drill-canary"`, `"host":"drill-stable"`)(rec)
			replace(virtualServices, `"host":"swapped"`, `"host":"drill-canary"`)(rec)
		}, traffic},
		{"selector", func(rec *enginetest.Recording) {
			replace("services", `"app":"drill"`, `"app":"typo"`)(rec)
			rec.Records = slices.DeleteFunc(rec.Records, func(f recording.Record) bool { // they would take precedence
				return f.Object != nil && f.Object.Resource == series.EndpointSlices
			})
		}, traffic},
		{"EndpointSlice", replace(series.EndpointSlices, `"ready":true`, `"ready":false`), traffic},
		{"pods", (*enginetest.Recording).MakeAllPodsUnready, strings.Replace(traffic, "missing", "missing missing-percent", 1)},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			rec := enginetest.Load(t, dir)
			rec.Header.Guards = map[string]float64{"canary-overload": 1.5, "missing-percent": 25,
				"overload/drill-canary": 1.5, "to-nobody/drill-canary": 0}
			c.alter(rec)
			var broken []string
			for _, g := range rec.Verdict().Guards {
				if g.Status == judge.StatusBroken {
					broken = append(broken, g.ID)
				}
			}
			slices.Sort(broken)
			if strings.Join(broken, " ") != c.broken {
				t.Errorf("broken guards: got %q, want %q", broken, c.broken)
			}
		})
	}
}
