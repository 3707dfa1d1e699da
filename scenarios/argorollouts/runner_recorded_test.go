package argorollouts_test

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// baselines returns the directories of the real recordings of the drill rollouts-catalogue-b.
func baselines(t testing.TB) []string {
	t.Helper()
	found, err := filepath.Glob("../../results/baselines/rollouts-catalogue-b/*/" + engine.RecordingFile)
	if err != nil || len(found) == 0 {
		t.Fatalf("no baselines: %v", err)
	}
	for i := range found {
		found[i] = filepath.Dir(found[i])
	}
	return found
}

// tamperedRecording adds methods that alter a recording to break specific claims.
type tamperedRecording struct{ *enginetest.Recording }

// begin returns the index of the first record that is strictly later than the start of the first
// move. Records at the same time count as initial state.
func (tp tamperedRecording) begin() int {
	at := slices.IndexFunc(tp.Records, func(f recording.Record) bool {
		return f.Step != nil && f.Step.Phase == "begin" && strings.HasPrefix(f.Step.Name, "1: ")
	})
	return at + slices.IndexFunc(tp.Records[at:], func(f recording.Record) bool { return f.ReceivedNS > tp.Records[at].ReceivedNS })
}

// last returns the index of the last record of a matching object that precedes index before, or -1.
func (tp tamperedRecording) last(before int, resource string, match func(body obj) bool) int {
	for i := before - 1; i >= 0; i-- {
		if o := tp.Records[i].Object; o != nil && o.Resource == resource && o.Change != recording.Deleted && match(tp.body(i)) {
			return i
		}
	}
	return -1
}

func (tp tamperedRecording) body(i int) obj {
	var out obj
	if err := json.Unmarshal(tp.Records[i].Object.Body, &out); err != nil {
		panic(err)
	}
	return out
}

// changeBriefly inserts a change to an object right after record at, followed by its reversal.
func (tp tamperedRecording) changeBriefly(t testing.TB, at int, resource string, match func(obj) bool, change func(obj)) {
	t.Helper()
	i := tp.last(at, resource, match)
	if i < 0 {
		t.Fatalf("the recording has no such object of %s", resource)
	}
	body := tp.body(i)
	change(body)
	raw, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	was := slices.Clone(tp.Records[i].Object.Body)
	at = tp.InsertModifiedCopy(at, i, func(o *recording.Object) { o.Body = raw })
	tp.InsertModifiedCopy(at, i, func(o *recording.Object) { o.Body = was })
}

// in returns the nested mapping at path, and creates it if needed.
func in(body obj, path ...string) obj {
	for _, key := range path {
		next, ok := body[key].(obj)
		if !ok {
			next = obj{}
			body[key] = next
		}
		body = next
	}
	return body
}

func named(name string) func(obj) bool {
	return func(body obj) bool { return in(body, "metadata")["name"] == name }
}

func ofVersion(version string) func(obj) bool {
	return func(body obj) bool {
		return in(body, "spec", "template", "metadata", "labels")[recording.VersionLabel] == version
	}
}

func anything(obj) bool { return true }

// status briefly sets a field of the Rollout's status.
func (tp tamperedRecording) status(t testing.TB, field string, value any) {
	tp.changeBriefly(t, tp.begin(), "rollouts.argoproj.io", anything, func(body obj) { in(body, "status")[field] = value })
}

// breakSelector briefly points a Service at an unknown pod template hash.
func (tp tamperedRecording) breakSelector(t testing.TB, service string) {
	tp.changeBriefly(t, tp.begin(), "services", named(service), func(body obj) {
		in(body, "spec", "selector")[v1alpha1.DefaultRolloutUniqueLabelKey] = "unknown-hash"
	})
}

// breakSubset briefly points a DestinationRule subset at an unknown pod template hash.
func (tp tamperedRecording) breakSubset(t testing.TB, name string) {
	tp.changeBriefly(t, tp.begin(), "destinationrules.networking.istio.io", anything, func(body obj) {
		for _, s := range in(body, "spec")["subsets"].([]any) {
			if s := s.(obj); s["name"] == name {
				in(s, "labels")[v1alpha1.DefaultRolloutUniqueLabelKey] = "unknown-hash"
			}
		}
	})
}

// route briefly edits the routes of a VirtualService.
func (tp tamperedRecording) route(t testing.TB, service string, edit func(routes []any) []any) {
	tp.changeBriefly(t, tp.begin(), "virtualservices.networking.istio.io", named(service), func(body obj) {
		spec := in(body, "spec")
		spec["http"] = edit(spec["http"].([]any))
	})
}

// changeWeights sets all weights of the primary route to an unpredicted value.
func changeWeights(routes []any) []any {
	for _, r := range routes {
		if r := r.(obj); r["name"] == "primary" {
			for _, to := range r["route"].([]any) {
				to.(obj)["weight"] = 33
			}
		}
	}
	return routes
}

// sized briefly changes a version's ReplicaSet. If the version has none yet, it derives one from
// that of v1.
func (tp tamperedRecording) sized(t testing.TB, at int, version string, change func(obj)) {
	if tp.last(at, "replicasets.apps", ofVersion(version)) >= 0 {
		tp.changeBriefly(t, at, "replicasets.apps", ofVersion(version), change)
		return
	}
	tp.changeBriefly(t, at, "replicasets.apps", ofVersion(rollouts.V1), func(body obj) {
		in(body, "metadata")["name"] = "drill-" + version
		in(body, "spec", "template", "metadata", "labels")[recording.VersionLabel] = version
		change(body)
	})
}

// alter tampers with the recording to break the claim with the given ID. It returns false for an
// unknown ID.
func (tp tamperedRecording) alter(t testing.TB, claim string) bool {
	begin := tp.begin()
	more := func(body obj) { in(body, "spec")["replicas"] = 99 }
	switch kind, version, _ := strings.Cut(claim, "-v"); kind {
	case "size":
		tp.sized(t, begin, "v"+version, more)
	case "final":
		end := tp.IndexOfStepStart(runner.StepQuietPeriod)
		tp.SetObjectField(tp.last(end, "replicasets.apps", ofVersion("v"+version)), 77, "status", "availableReplicas")
	case "most-pods":
		tp.sized(t, begin, rollouts.V1, more)
	case "to-nobody":
		tp.MakeAllPodsUnready()
	case "active", "preview", "canary-to", "stable-to":
		return tp.breakTarget(t, kind)
	case "paused":
		tp.status(t, "pauseConditions", []obj{{"reason": "unknown reason"}})
	case "abort":
		tp.status(t, "abort", true)
	case "stable":
		tp.status(t, "stableRS", "unknown-hash")
	case "steps":
		tp.status(t, "currentStepIndex", 77)
	case "weights":
		tp.route(t, "drill", changeWeights)
	case "weights-second":
		tp.route(t, "drill-second", changeWeights)
	case "header":
		tp.route(t, "drill", func(routes []any) []any { return append(routes, obj{"name": runner.HeaderRouteName}) })
	case "header-at-pause":
		tp.toggleHeaderRoute(t)
	case "promotions":
		addLogLine(runner.StepWaitUntilIdle, 0, "Rollout completed update to revision 9 (abc): Unexpected reason")(tp.Recording)
	case "quiet":
		tp.sized(t, tp.IndexOfStepStart(runner.StepQuietPeriod)+1, rollouts.V1, more)
	case "calm":
		for range 30 {
			addLogLine(quiet, 0, "Reconciliation completed")(tp.Recording)
		}
	default:
		return false
	}
	return true
}

// toggleHeaderRoute adds or removes the managed route just before the first promotion.
func (tp tamperedRecording) toggleHeaderRoute(t testing.TB) {
	at := slices.IndexFunc(tp.Records, func(f recording.Record) bool {
		return f.Step != nil && f.Step.Phase == "begin" && strings.HasSuffix(f.Step.Name, ": promote")
	})
	i := tp.last(at, "virtualservices.networking.istio.io", named("drill"))
	if i < 0 {
		t.Fatal("the recording has no VirtualService")
	}
	body := tp.body(i)
	routes := in(body, "spec")["http"].([]any)
	without := slices.DeleteFunc(slices.Clone(routes), func(r any) bool { return r.(obj)["name"] == runner.HeaderRouteName })
	if len(without) == len(routes) {
		without = append(without, obj{"name": runner.HeaderRouteName})
	}
	tp.SetObjectField(i, without, "spec", "http")
}

func (tp tamperedRecording) breakTarget(t testing.TB, claim string) bool {
	subset, _, _ := strings.Cut(claim, "-")
	if tp.last(len(tp.Records), "destinationrules.networking.istio.io", anything) >= 0 {
		tp.breakSubset(t, subset)
		return true
	}
	tp.breakSelector(t, "drill-"+subset)
	return true
}

// TestAlteredRecordingsBreakTheirClaims checks that every claim of each recording can be broken by
// a matching alteration. A claim that cannot break proves nothing.
func TestAlteredRecordingsBreakTheirClaims(t *testing.T) {
	t.Parallel()
	for _, dir := range enginetest.SampleRecordings(baselines(t)) {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			tier.SkipUnlessSampled(t)
			t.Parallel()
			// Most alterations affect separate series and can share a recording. These two need
			// their own: the first depends on several series, and a later alteration undoes the
			// second.
			alone := []string{"to-nobody", "header"}
			tp := tamperedRecording{enginetest.Load(t, dir)}
			for _, c := range tp.Verdict().Claims {
				if c.Status != judge.StatusHeld {
					t.Errorf("claim %s is %s as it is: %s", c.ID, c.Status, c.Why)
				}
				switch {
				case c.Predicted == allTrafficLost: // the value cannot rise above 100 %
				case slices.Contains(alone, c.ID):
					one := tamperedRecording{enginetest.Load(t, dir)}
					one.alter(t, c.ID)
					one.AssertBreaks(c.ID)
				case !tp.alter(t, c.ID):
					t.Errorf("no alteration is about the claim %s", c.ID)
				}
			}
			for _, c := range tp.Verdict().Claims {
				if !slices.Contains(alone, c.ID) && c.Status != judge.StatusBroken {
					t.Errorf("claim %s is %s: predicted %s, observed %s", c.ID, c.Status, c.Predicted, c.Observed)
				}
			}
		})
	}
}

// allTrafficLost is the predicted value of the claim "to-nobody" if no traffic reaches a ready pod.
const allTrafficLost = "highest exactly 100 %"
