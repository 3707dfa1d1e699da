package upgradeidle

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// syntheticRecording records one upgrade with three Rollouts, each with one ReplicaSet and one pod.
// Tests inject events into it.
type syntheticRecording struct {
	records []recording.Record
	now     time.Duration
	rv      uint64
}

func (tp *syntheticRecording) put(f recording.Record) {
	tp.now += time.Millisecond
	f.ReceivedNS = int64(tp.now)
	tp.records = append(tp.records, f)
}

func (tp *syntheticRecording) object(change recording.WatchEventType, resource, name, body string) {
	tp.rv++
	tp.put(recording.Record{Object: &recording.Object{Change: change, Resource: resource, Namespace: "n",
		Name: name, ResourceVersion: tp.rv, Body: json.RawMessage(body)}})
}

func (tp *syntheticRecording) rollout(name, hash string, revision, index int) {
	tp.object(recording.Modified, rolloutResource, name, fmt.Sprintf(
		`{"metadata":{"name":%q,"namespace":"n","generation":1,"annotations":{%q:"%d"}},"status":{"phase":"Healthy","currentPodHash":%q,"stableRS":%q,"currentStepIndex":%d}}`,
		name, runner.RevisionAnnotation, revision, hash, hash, index))
}

// updating records a Rollout that is paused in the middle of an update.
func (tp *syntheticRecording) updating(name string) {
	tp.object(recording.Modified, rolloutResource, name, fmt.Sprintf(
		`{"metadata":{"name":%q,"namespace":"n","generation":1,"annotations":{%q:"2"}},"status":{"phase":"Paused","currentPodHash":"b","stableRS":"a","currentStepIndex":2}}`,
		name, runner.RevisionAnnotation))
}

func (tp *syntheticRecording) set(rollout, hash string) {
	tp.object(recording.Added, setResource, rollout+"-"+hash, fmt.Sprintf(
		`{"metadata":{"name":"%s-%s","namespace":"n","generation":1,"ownerReferences":[{"kind":"Rollout","name":%q,"controller":true}]},"spec":{"replicas":1}}`,
		rollout, hash, rollout))
}

func (tp *syntheticRecording) pod(change recording.WatchEventType, rollout, hash string) {
	tp.object(change, podResource, rollout+"-"+hash+"-x", fmt.Sprintf(
		`{"metadata":{"name":"p","namespace":"n","ownerReferences":[{"kind":"ReplicaSet","name":"%s-%s","controller":true}]}}`,
		rollout, hash))
}

func (tp *syntheticRecording) step(name string, failure string, during ...func(*syntheticRecording)) {
	tp.put(recording.Record{Step: &recording.StepEvent{Name: name, Phase: "begin"}})
	for _, do := range during {
		do(tp)
	}
	tp.put(recording.Record{Step: &recording.StepEvent{Name: name, Phase: "end", Error: failure}})
}

// events holds what a test injects into a run.
type events struct {
	// update runs while the Rollouts are updated, and watch while the new controller is watched.
	update, watch func(*syntheticRecording)
	// scale runs while every Rollout gains a replica. strategy is that of the first Rollout.
	scale    func(*syntheticRecording)
	strategy string
	// redo records the redeployment that is predicted for the Rollout "redone".
	redo  func(*syntheticRecording)
	start string // the error of the new controller's start, if any
	// limits holds the limits of guards.
	limits map[string]float64
}

func redeployed(tp *syntheticRecording) {
	tp.set("redone", "b")
	tp.pod(recording.Added, "redone", "b")
	tp.rollout("redone", "b", 3, 0)
	tp.pod(recording.Deleted, "redone", "a")
}

// verdict builds a recording with the given events and judges it.
func verdict(t *testing.T, e events) judge.Verdict {
	t.Helper()
	nothing := func(*syntheticRecording) {}
	for _, f := range []*func(*syntheticRecording){&e.update, &e.watch, &e.scale} {
		if *f == nil {
			*f = nothing
		}
	}
	if e.redo == nil {
		e.redo = redeployed
	}
	tp := &syntheticRecording{}
	tp.step(upgrades.StepDeploy, "", func(tp *syntheticRecording) {
		for _, name := range []string{"idle", "other", "redone"} {
			tp.rollout(name, "a", 2, 2)
			tp.set(name, "a")
			tp.pod(recording.Added, name, "a")
		}
	})
	tp.step(stepUpdate, "", e.update)
	l := (&Params{FromVersion: "v1.8.3", ToVersion: "v1.9.2"}).upgradeSequence()[0]
	for _, step := range []string{stepStop, stepCRDs, stepAccept} {
		tp.step(l.step(step), "")
	}
	tp.step(l.step(stepStart), e.start)
	tp.step(l.step(stepWatch), "", e.redo, e.watch)
	tp.step(stepReapply, "")
	tp.step(stepScale, "", func(tp *syntheticRecording) {
		for _, name := range []string{"idle-a", "other-a", "redone-b"} {
			rollout, hash, _ := strings.Cut(name, "-")
			tp.object(recording.Added, podResource, name+"-y",
				fmt.Sprintf(`{"metadata":{"ownerReferences":[{"kind":"ReplicaSet","name":"%s-%s","controller":true}]}}`, rollout, hash))
		}
		e.scale(tp)
	})
	tp.step(stepPromote, "")
	params := Scenario.Defaults()
	params.Inventory = &Inventory{Rollouts: []InventoryEntry{
		{Namespace: "n", Name: "idle", Location: "a.yaml:1", Strategy: e.strategy,
			UpgradeTraits: rollouts.UpgradeTraits{CreatedByUpdate: true}},
		{Namespace: "n", Name: "other", Location: "a.yaml:5", UpgradeTraits: rollouts.UpgradeTraits{CreatedByUpdate: true}},
		{Namespace: "n", Name: "redone", Location: "a.yaml:9",
			UpgradeTraits: rollouts.UpgradeTraits{CreatedByUpdate: true, AntiAffinity: rollouts.AntiAffinityPreferred}},
	}}
	p, err := Scenario.Predict(params, scenario.PredictionInput{Capabilities: cluster.CapabilitiesOf(cluster.ProviderEmbedded), Guards: e.limits})
	if err != nil {
		t.Fatal(err)
	}
	set, err := series.Read(recordingtest.NewReader(t, tp.now, tp.records...), p.SeriesDefinitions)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range p.ComputeExtraSeries(set) {
		set.Add(s)
	}
	v, err := judge.Judge(recording.Header{}, p, set, judge.Gate{Claims: "fail", Guards: "report"})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// notHeld returns the status of every claim that did not hold.
func notHeld(v judge.Verdict) map[string]judge.Status {
	out := map[string]judge.Status{}
	for _, c := range v.Claims {
		if c.Status != judge.StatusHeld {
			out[c.ID] = c.Status
		}
	}
	return out
}

func TestPredictedRedeploymentPassesButIsUnsafe(t *testing.T) {
	t.Parallel()
	v := verdict(t, events{})
	if v.Outcome != judge.Pass {
		t.Fatalf("%s: %q", v.Outcome, v.Reasons)
	}
	g := v.Guards[0]
	if g.ID != guardDisruptedByUpgrade || g.Status != judge.StatusBroken || *g.Worst != 1 || *g.PredictedWorst != 1 {
		t.Errorf("guard %+v", g)
	}
}

func TestRejectedSpecsBreakAnOptionalGuard(t *testing.T) {
	t.Parallel()
	byController := func(tp *syntheticRecording) {
		tp.object(recording.Modified, rolloutResource, "idle",
			`{"metadata":{"name":"idle","namespace":"n"},"status":{"phase":"Degraded","message":"InvalidSpec: no steps"}}`)
	}
	zero := map[string]float64{GuardRejected: 0}
	for name, c := range map[string]struct {
		events events
		want   judge.Status
	}{
		"rejected":      {events{update: byController, limits: zero}, judge.StatusBroken},
		"accepted":      {events{limits: zero}, judge.StatusHeld},
		"without limit": {events{update: byController}, ""},
	} {
		var got judge.Status
		for _, g := range verdict(t, c.events).Guards {
			if g.ID == GuardRejected {
				got = g.Status
			}
		}
		if got != c.want {
			t.Errorf("%s: the guard is %q, want %q", name, got, c.want)
		}
	}
}

func TestUnpredictedChangeBreaksClaim(t *testing.T) {
	t.Parallel()
	const fleet = "fleet under v1.9.2"
	for name, c := range map[string]struct {
		events events
		broken []string
	}{
		"a pod ends": {events{watch: func(tp *syntheticRecording) { tp.pod(recording.Deleted, "idle", "a") }}, []string{"n/idle",
			fleet}},
		"a ReplicaSet": {events{watch: func(tp *syntheticRecording) { tp.set("idle", "b") }}, []string{"n/idle", fleet}},
		"a revision":   {events{watch: func(tp *syntheticRecording) { tp.rollout("idle", "a", 3, 2) }}, []string{"n/idle", fleet}},
		"a step": {events{watch: func(tp *syntheticRecording) {
			tp.rollout("idle", "a", 2, 0)
			tp.rollout("idle", "a", 2, 2)
		}}, []string{"n/idle", fleet}},
		"what was predicted does not": {events{redo: func(tp *syntheticRecording) { tp.set("redone", "b") }}, []string{"n/redone", fleet}},
		"the version does not start":  {events{start: "not reached: it ended by itself"}, []string{"starts v1.9.2"}},
		"it writes over and over": {events{watch: func(tp *syntheticRecording) {
			for range maxIdleWrites + 1 {
				tp.rollout("idle", "a", 2, 2)
			}
		}}, []string{"status writes under v1.9.2"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := verdict(t, c.events)
			got := notHeld(v)
			for _, id := range c.broken {
				if got[id] != judge.StatusBroken {
					t.Errorf("claim %s is %s, want broken (%v)", id, got[id], got)
				}
				delete(got, id)
			}
			if len(got) > 0 || v.Outcome != judge.Fail {
				t.Errorf("%s, and besides not held: %v", v.Outcome, got)
			}
		})
	}
}

// scalingDownSet records the first Rollout's old ReplicaSet within its scale-down delay.
func (tp *syntheticRecording) scalingDownSet(size int) {
	tp.object(recording.Modified, setResource, "idle-o", fmt.Sprintf(
		`{"metadata":{"name":"idle-o","namespace":"n","generation":1,"annotations":{%q:"2030-01-01T00:00:00Z"},"ownerReferences":[{"kind":"Rollout","name":"idle","controller":true}]},"spec":{"replicas":%d}}`,
		deadlineAnnotation, size))
}

func TestScaleUpCheckCountsPodsByStrategy(t *testing.T) {
	t.Parallel()
	delayed := func(tp *syntheticRecording) { tp.scalingDownSet(1) }
	another := func(tp *syntheticRecording) {
		tp.object(recording.Added, podResource, "idle-a-z",
			`{"metadata":{"ownerReferences":[{"kind":"ReplicaSet","name":"idle-a","controller":true}]}}`)
	}
	grows := func(tp *syntheticRecording) { tp.scalingDownSet(2); tp.pod(recording.Added, "idle", "o") }
	for name, c := range map[string]struct {
		events events
		want   judge.Status
	}{
		"blueGreen, the old one too":      {events{strategy: "blueGreen", update: delayed, scale: grows}, judge.StatusHeld},
		"blueGreen, the active one alone": {events{strategy: "blueGreen", update: delayed}, judge.StatusBroken},
		"blueGreen, the old one ends": {events{strategy: "blueGreen", update: delayed,
			scale: func(tp *syntheticRecording) { grows(tp); tp.scalingDownSet(0) }}, judge.StatusHeld},
		"canary, the stable one alone": {events{strategy: "canary", update: delayed}, judge.StatusHeld},
		"canary, the old one too":      {events{strategy: "canary", update: delayed, scale: grows}, judge.StatusBroken},
		"two pods for one replica":     {events{scale: another}, judge.StatusBroken},
		"in the middle of an update, any of": {events{strategy: "blueGreen", update: func(tp *syntheticRecording) { tp.updating("idle") },
			scale: another}, judge.StatusHeld},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := verdict(t, c.events)
			i := slices.IndexFunc(v.Claims, func(c judge.ClaimResult) bool { return c.ID == "scale" })
			if got := v.Claims[i]; got.Status != c.want {
				t.Errorf("%s, want %s: %s", got.Status, c.want, got.Why)
			}
		})
	}
}

func TestTheClaimNamesTheRolloutAndItsManifest(t *testing.T) {
	t.Parallel()
	v := verdict(t, events{watch: func(tp *syntheticRecording) { tp.pod(recording.Deleted, "idle", "a") }})
	for _, c := range v.Claims {
		if c.ID == "fleet under v1.9.2" && (c.Detail == nil || len(c.Detail.Rows) != 2 ||
			!strings.Contains(c.Why, "n/idle (a.yaml:1) was predicted to be untouched: 1 pod deleted")) {
			t.Errorf("%+v", c)
		}
	}
}

func TestWatchGapMakesClaimInconclusive(t *testing.T) {
	t.Parallel()
	gap := func(tp *syntheticRecording) {
		tp.put(recording.Record{Gap: &recording.Gap{Resource: podResource, FromNS: int64(tp.now - time.Millisecond),
			ToNS: int64(tp.now), Reason: "cut"}})
	}
	v := verdict(t, events{watch: gap})
	if got := notHeld(v); v.Outcome != judge.OutcomeInconclusive || got["n/idle"] != judge.Inconclusive {
		t.Errorf("%s, %v", v.Outcome, got)
	}
}

func TestUnsettledRolloutIsInconclusive(t *testing.T) {
	t.Parallel()
	v := verdict(t, events{update: func(tp *syntheticRecording) {
		tp.object(recording.Modified, rolloutResource, "idle",
			`{"metadata":{"name":"idle","namespace":"n","generation":1},"status":{"phase":"Degraded"}}`)
	}})
	if got := notHeld(v); got[stepIdle] != judge.Inconclusive {
		t.Errorf("%s, %v", v.Outcome, got)
	}
}
