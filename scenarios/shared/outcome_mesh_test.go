package shared_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// dropDeliveries returns a change that removes all weights that some proxies receive.
func dropDeliveries(proxyPrefix string) func(*enginetest.Recording) {
	return func(rec *enginetest.Recording) {
		rec.KeepRecordsWhere(func(_ int, r *recording.Record) bool {
			return r.Sample == nil || r.Sample.Series != recording.DeliveredWeightMetric ||
				!strings.HasPrefix(r.Sample.Labels["proxy"], proxyPrefix)
		})
	}
}

// dropLastDelivery removes the last push to one proxy, which has a sample for each of two targets.
func dropLastDelivery(rec *enginetest.Recording) {
	for i, left := len(rec.Records)-1, 2; left > 0; i-- {
		if s := rec.Records[i].Sample; s != nil && s.Series == recording.DeliveredWeightMetric && s.Labels["proxy"] == "proxy-00003" {
			rec.DropRecord(i)
			left--
		}
	}
}

func renameWebhook(rec *enginetest.Recording) {
	for _, r := range rec.Records {
		if r.Object != nil {
			r.Object.Body = bytes.ReplaceAll(r.Object.Body, []byte(outcome.WebhookName), []byte("other.example.com"))
		}
	}
}

func TestGuardsOfMeshFaults(t *testing.T) {
	t.Parallel()
	const skipped, held, broken = "", judge.StatusHeld, judge.StatusBroken
	unchanged := func(*enginetest.Recording) {}
	for _, c := range []struct {
		name, dir, guard string
		change           func(*enginetest.Recording)
		want             judge.Status
	}{
		{"weights arrive late", "mass-eviction", outcome.GuardWeightDelay, unchanged, held},
		{"a lower limit", "mass-eviction", outcome.GuardWeightDelay,
			func(rec *enginetest.Recording) { rec.Header.Guards = map[string]float64{outcome.GuardWeightDelay: 5} }, broken},
		{"the last weight is lost", "mass-eviction", outcome.GuardWeightDelay, dropLastDelivery, broken},
		{"one proxy never gets a route", "mass-eviction", outcome.GuardWeightDelay, dropDeliveries("proxy-00003"), broken},
		{"no proxy receives the route", "mass-eviction", outcome.GuardWeightDelay, dropDeliveries(""), skipped},
		{"a StatefulSet's pod is refused", "webhook-statefulset", outcome.GuardRefusedPods, unchanged, broken},
		{"the StatefulSet recovers", "webhook-statefulset", outcome.GuardStuck, unchanged, held},
		{"a ReplicaSet's pods are refused", "webhook-stays-down", outcome.GuardRefusedPods, unchanged, broken},
		{"the outage explains the wait", "webhook-stays-down", outcome.GuardStuck, unchanged, skipped},
		{"another webhook is not the outage", "webhook-stays-down", outcome.GuardRefusedPods, renameWebhook, held},
		{"another webhook explains nothing", "webhook-stays-down", outcome.GuardStuck, renameWebhook, broken},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			rec := enginetest.Load(t, "outcome/testdata/"+c.dir)
			c.change(rec)
			v := rec.Verdict()
			var got judge.GuardResult
			if i := slices.IndexFunc(v.Guards, func(g judge.GuardResult) bool { return g.ID == c.guard }); i >= 0 {
				got = v.Guards[i]
			} else if !slices.ContainsFunc(v.SkippedGuards, func(g judge.SkippedGuard) bool { return g.ID == c.guard }) {
				t.Fatalf("the verdict does not list %s", c.guard)
			}
			if got.Status != c.want {
				t.Errorf("got %+v, want %q", got, c.want)
			}
		})
	}
}
