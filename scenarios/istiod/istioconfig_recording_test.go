package istiod_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/istiod/istioconfig"
	"reckon.dev/reckon/scenarios/istiod/usermesh"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// sampleRun is a recording of the sample mesh, with proxies of two versions.
const sampleRun = "istioconfig/testdata/sample"

func readSide(t testing.TB, dir string) (*xdsgate.Side, error) {
	t.Helper()
	run, err := engine.Judge(engine.RunDir(dir), engine.PredictFromHeader)
	if err != nil {
		t.Fatal(err)
	}
	return istioconfig.ReadSide(run.Header, run.SeriesSet)
}

func sideOf(t *testing.T, rec *enginetest.Recording) (*xdsgate.Side, error) {
	t.Helper()
	dir := t.TempDir()
	rec.Save(engine.RunDir(dir))
	return readSide(t, dir)
}

// loadAccepted returns the recording without istiod's one rejection, so that every guard holds.
func loadAccepted(t *testing.T) *enginetest.Recording {
	rec := enginetest.Load(t, sampleRun)
	dropXDS(rec, func(x *recording.XDS) bool { return x.Rejection != nil })
	return rec
}

func dropXDS(rec *enginetest.Recording, drop func(*recording.XDS) bool) {
	rec.KeepRecordsWhere(func(_ int, r *recording.Record) bool { return r.XDS == nil || !drop(r.XDS) })
}

// insertIntoStep adds a record to the start of a step.
func insertIntoStep(rec *enginetest.Recording, step string, r recording.Record) {
	i := rec.IndexOfStepStart(step)
	r.ReceivedNS = rec.Records[i].ReceivedNS
	rec.Records = slices.Insert(rec.Records, i+1, r)
}

func rejectInAPIServer(rec *enginetest.Recording) {
	insertIntoStep(rec, upgrades.StepDeploy, recording.Record{
		Log: &recording.Log{Component: upgrades.RejectionLogName, Line: "Sidecar shop/frontend: spec.egress: Invalid value"}})
}

func TestTamperedRecordings(t *testing.T) {
	t.Parallel()
	type results = map[string]judge.Status
	for name, c := range map[string]struct {
		tamper func(*testing.T, *enginetest.Recording)
		// want holds the claims and guards that no longer hold.
		want results
	}{
		"untouched": {func(*testing.T, *enginetest.Recording) {}, nil},
		"planning left a file out": {func(t *testing.T, rec *enginetest.Recording) {
			var p istioconfig.Params
			if err := json.Unmarshal(rec.Header.Params, &p); err != nil {
				t.Fatal(err)
			}
			p.Inventory.NotLoaded = []usermesh.Omission{{Location: "routes.yaml:3", Reason: "invalid YAML"}}
			rec.Header.Params, _ = json.Marshal(p)
		}, results{"loaded": judge.Inconclusive}},
		"the API server rejects an object": {func(_ *testing.T, rec *enginetest.Recording) { rejectInAPIServer(rec) },
			results{"loaded": judge.Inconclusive, "rejected": judge.StatusBroken}},
		"the webhook rejects an object": {func(_ *testing.T, rec *enginetest.Recording) {
			insertIntoStep(rec, "validate the resources", recording.Record{XDS: &recording.XDS{
				Rejection: &recording.XDSRejection{Source: recording.RejectedByWebhook, Kind: "Sidecar", Name: "frontend"}}})
		}, results{"rejected": judge.StatusBroken}},
		"a sidecar gets no listeners": {func(_ *testing.T, rec *enginetest.Recording) {
			dropXDS(rec, func(x *recording.XDS) bool {
				return x.Response != nil && x.Response.Proxy == "shop/search-v1" && x.Response.Type == recording.XDSListener
			})
		}, results{"configured": judge.StatusBroken}},
		"an annotation removes a cluster": {func(_ *testing.T, rec *enginetest.Recording) {
			insertIntoStep(rec, "annotate a Pod", recording.Record{XDS: &recording.XDS{Response: &recording.XDSResponse{
				Proxy: "shop/search-v1", Type: recording.XDSCluster, Removed: []string{"PassthroughCluster"}, Bytes: 20}}})
		}, results{"unchanged": judge.StatusBroken}},
		"a cluster has no name": {func(_ *testing.T, rec *enginetest.Recording) {
			for _, r := range rec.Records {
				if r.XDS != nil && r.XDS.Resource != nil && r.XDS.Resource.Name == "PassthroughCluster" {
					r.XDS.Resource.Body = append(r.XDS.Resource.Body, 0x0a, 0) // field 1 again, now empty
				}
			}
		}, results{"invalid-config": judge.StatusBroken}},
		"the last change is not handled": {func(_ *testing.T, rec *enginetest.Recording) {
			dropXDS(rec, func(x *recording.XDS) bool { return x.Synced == "annotate a Pod" })
		}, results{"unchanged": judge.Inconclusive}},
		"istiod sends nothing": {func(_ *testing.T, rec *enginetest.Recording) {
			dropXDS(rec, func(*recording.XDS) bool { return true })
		}, results{"configured": judge.Inconclusive, "unchanged": judge.Inconclusive, "rejected": judge.Inconclusive,
			"invalid-config": judge.Inconclusive}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rec := loadAccepted(t)
			c.tamper(t, rec)
			v := rec.Verdict()
			expect := func(id string, got judge.Status, why string) {
				if want, ok := c.want[id]; ok && got != want || !ok && got != judge.StatusHeld {
					t.Errorf("%s is %s: %s", id, got, why)
				}
			}
			for _, claim := range v.Claims {
				expect(claim.ID, claim.Status, claim.Why)
			}
			for _, guard := range v.Guards {
				expect(guard.ID, guard.Status, guard.Why)
			}
			if len(v.Claims) != 3 || len(v.Guards) != 2 || !strings.HasPrefix(v.Notes[0], "no Envoy ran") {
				t.Errorf("%d claims, %d guards, notes %q", len(v.Claims), len(v.Guards), v.Notes)
			}
		})
	}
}

func TestReadSide(t *testing.T) {
	t.Parallel()
	rec := loadAccepted(t)
	rejectInAPIServer(rec)
	side, err := sideOf(t, rec)
	if err != nil {
		t.Fatal(err)
	}
	if n := len(side.Proxies); n < 30 || len(side.Config) != n || len(side.OldProxyConfig) != n {
		t.Errorf("%d proxies have %d configurations, and %d in the old version", n, len(side.Config), len(side.OldProxyConfig))
	}
	if len(side.Rejections) != 1 || side.Rejections[0].Namespace != "shop" || side.Rejections[0].Name != "frontend" {
		t.Errorf("rejections: %+v", side.Rejections)
	}
	if len(side.NotLoaded) != 1 || !strings.HasPrefix(side.NotLoaded[0].Location, "sample-mesh.yaml:") {
		t.Errorf("not loaded: %+v", side.NotLoaded)
	}
	for _, push := range side.Pushes {
		want := map[string]int{"an annotation on a DestinationRule": len(side.Proxies)}[push.Change]
		if len(push.Proxies) != want {
			t.Errorf("%s was pushed to %d proxies, want %d", push.Change, len(push.Proxies), want)
		}
	}
	if len(side.Pushes) != 6 {
		t.Errorf("%d unrelated changes, want 6", len(side.Pushes))
	}

	dropXDS(rec, func(x *recording.XDS) bool { return x.Synced == "annotate a Service" })
	if _, err := sideOf(t, rec); !errors.Is(err, istioconfig.ErrIncomplete) {
		t.Errorf("without one of the changes: %v", err)
	}
}
