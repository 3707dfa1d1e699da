package argorollouts_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

type obj = map[string]any

const hashLabel = "rollouts-pod-template-hash"

func planOf(in testInput) *runner.RolloutPlan {
	return in.Params.(runner.DrillParams).Plan(runner.NewEnvironment(in.PredictionInput))
}

// syntheticRecording is the recording of a controller that behaves exactly as planned. Records are
// 10 ms apart, and each version's name is also its hash.
type syntheticRecording struct {
	*runner.RolloutPlan
	records    []recording.Record
	at         time.Duration
	reconciles float64
	stored     map[string]string
}

func (tp *syntheticRecording) add(f recording.Record) {
	tp.at += 10 * time.Millisecond
	f.ReceivedNS = int64(tp.at)
	tp.records = append(tp.records, f)
}

// object records an object if it has changed.
func (tp *syntheticRecording) object(resource, name string, body obj) {
	if text := fmt.Sprint(body); tp.stored[resource+name] != text {
		tp.stored[resource+name] = text
		rv := uint64(len(tp.records) + 1)
		body["metadata"] = obj{"name": name, "labels": obj{hashLabel: name}, "resourceVersion": fmt.Sprint(rv),
			"ownerReferences": []obj{{"kind": "Rollout", "name": runner.RolloutName, "controller": true}}}
		raw, _ := json.Marshal(body)
		tp.add(recording.Record{Object: &recording.Object{Change: recording.Modified, Resource: resource,
			Namespace: runner.RolloutName, Name: name, ResourceVersion: rv, Body: raw}})
	}
}

func (tp *syntheticRecording) event(reason, message string) {
	tp.add(recording.Record{Log: &recording.Log{Component: argorollouts.ComponentName,
		Line: fmt.Sprintf(`{"event_reason":%q,"level":"info","msg":%q}`, reason, message)}})
}

// second records one second of a running controller, with selector flaps if it is in a reconcile
// loop.
func (tp *syntheticRecording) second(restless bool) {
	for i := 0; restless && i < runner.MinSelectorFlaps; i++ {
		tp.reconciles++
		tp.event(rollouts.EventSwitchService, "Switched selector")
	}
	tp.at += time.Second
	tp.add(recording.Record{Sample: &recording.Sample{Series: "process_cpu_seconds_total", Value: tp.at.Seconds()}})
	tp.add(recording.Record{Sample: &recording.Sample{Series: "rollout_reconcile_count",
		Labels: map[string]string{"name": runner.RolloutName}, Value: tp.reconciles}})
}

func (tp *syntheticRecording) set(version string, size, available int) {
	tp.object(recording.ResourceReplicaSets, version,
		obj{"spec": obj{"replicas": size, "template": obj{"metadata": obj{"labels": selector(version, recording.VersionLabel)}}},
			"status": obj{"availableReplicas": available}})
}

// selector returns the labels of a version's pods, or of all pods if version is empty.
func selector(version string, otherKeys ...string) obj {
	out := obj{"app": runner.RolloutName}
	for _, key := range append(otherKeys, hashLabel) {
		if version != "" {
			out[key] = version
		}
	}
	return out
}

func (tp *syntheticRecording) weight(name string, weight int, header bool) {
	if tp.IsBasicCanary() || tp.Spec.BlueGreen != nil || name != runner.RolloutName && !tp.Spec.HasSecondVirtualService {
		return
	}
	stable, canary := obj{"host": runner.StableService}, obj{"host": runner.CanaryService}
	if tp.RoutesBySubsets() {
		stable, canary = obj{"host": "drill", "subset": runner.StableSubset}, obj{"host": "drill", "subset": runner.CanarySubset}
	}
	routes := []obj{{"name": runner.RouteName,
		"route": []obj{{"destination": stable, "weight": 100 - weight}, {"destination": canary, "weight": weight}}},
		{"name": runner.HeaderRouteName}}
	tp.object(recording.ResourceVirtualServices, name, obj{"spec": obj{"http": routes[:1+int(runner.BoolToSeriesValue(header).Num)]}})
}

// row records the changes of one reconcile in order: pod availability, routing objects, the
// Rollout's status, and ReplicaSet sizes.
func (tp *syntheticRecording) row(r, before rollouts.Row) {
	for _, v := range tp.Versions {
		if r.SizeByVersion.Of(v) >= before.SizeByVersion.Of(v) || r.AvailableByVersion.Of(v) > before.AvailableByVersion.Of(v) {
			tp.set(v, before.SizeByVersion.Of(v), r.AvailableByVersion.Of(v))
		}
	}
	for _, s := range [][2]string{{"preview", r.PreviewSelector}, {"active", r.ActiveSelector},
		{"stable", r.StableService}, {"canary", r.CanaryService}} {
		tp.object(recording.ResourceServices, "drill-"+s[0], obj{"spec": obj{"selector": selector(s[1])}})
	}
	if r.WeightWrittenBeforeSubsets {
		tp.weight(runner.RolloutName, r.CanaryWeight, r.HasHeaderRoute)
	}
	tp.object(recording.ResourceDestinationRules, runner.RolloutName,
		obj{"spec": obj{"host": "drill", "subsets": []obj{{"name": "stable", "labels": selector(r.Subsets.Stable)},
			{"name": "canary", "labels": selector(r.Subsets.Canary)}}}})
	tp.weight(runner.RolloutName, r.CanaryWeight, r.HasHeaderRoute)
	tp.weight("drill-second", r.SecondCanaryWeight, r.HasHeaderRoute)
	tp.object(recording.ResourceAnalysisRuns, runner.RolloutName, obj{"status": obj{"phase": map[bool]string{true: "Running"}[r.RunningAnalyses > 0]}})
	status := obj{"phase": r.Phase, "currentPodHash": r.CurrentVersion, "stableRS": r.StableVersion, "currentStepIndex": r.StepIndex,
		"abort": r.Abort, "pauseConditions": make([]obj, int(runner.BoolToSeriesValue(r.Paused).Num))}
	strategy := obj{"canary": obj{"canaryService": runner.CanaryService,
		"trafficRouting": obj{"istio": obj{"destinationRule": obj{"name": "drill", "canarySubsetName": runner.CanarySubset}}}}}
	if tp.Spec.BlueGreen != nil {
		strategy = obj{"blueGreen": obj{"activeService": "drill-active"}}
	} else if tp.IsBasicCanary() {
		strategy = nil
	}
	tp.object(recording.ResourceRollouts, runner.RolloutName, obj{"spec": obj{"replicas": r.Replicas, "strategy": strategy}, "status": status})
	for _, v := range tp.Versions {
		tp.set(v, r.SizeByVersion.Of(v), r.AvailableByVersion.Of(v))
	}
	for _, e := range r.Events {
		reason, _, _ := strings.Cut(e, ": ")
		tp.event(reason, strings.Replace(e, rollouts.EventCompleted, "Rollout completed update to revision 3 (x)", 1))
	}
}

func record(p *runner.RolloutPlan) *syntheticRecording {
	tp, before := &syntheticRecording{RolloutPlan: p, stored: map[string]string{}}, p.InitialRow
	tp.row(before, before)
	tp.event("", "Patched: ")
	tp.event("", "Rollout completed update to revision 1 (v1): Initial deploy")
	for _, phase := range append(p.Phases(), rollouts.ScriptPhase{Title: runner.StepQuietPeriod}) {
		tp.add(recording.Record{Step: &recording.StepEvent{Name: phase.Title, Phase: "begin"}})
		for _, r := range phase.Rows {
			tp.row(r, before)
			before = r
		}
		tp.second(slices.ContainsFunc(phase.MoveResults, func(s rollouts.MoveResult) bool { return s.ReconcilesForever }))
		for end := tp.at + p.QuietPeriod; phase.Title == runner.StepQuietPeriod && tp.at < end; {
			tp.second(p.IsHotLooping())
		}
		tp.add(recording.Record{Step: &recording.StepEvent{Name: phase.Title, Phase: "end"}})
	}
	return tp
}

// unsimulatedClaims lists claims about what a synthetic recording omits: durations, analyses,
// Leases and HPAs.
var unsimulatedClaims = strings.Fields("abort-delay abort-delay-again deadline nobody-writes analyses leaders without-a-leader writers desired syncs quiet-autoscaler")

func (tp *syntheticRecording) verdict(t testing.TB, key judge.Prediction) judge.Verdict {
	t.Helper()
	key.Claims = slices.DeleteFunc(slices.Clone(key.Claims), func(c judge.Claim) bool {
		return slices.Contains(unsimulatedClaims, c.ID) || c.ID == "active" && tp.Spec.BlueGreen == nil
	})
	key.Guards = slices.DeleteFunc(slices.Clone(key.Guards), func(g judge.Guard) bool {
		return outcome.Descriptions(recording.KindRollout)[g.ID] != "" // these need complete statuses
	})
	set, err := series.Read(recordingtest.NewReader(t, tp.at, tp.records...), key.SeriesDefinitions)
	if err != nil {
		t.Fatal(err)
	}
	v, err := judge.Judge(recording.Header{}, key, set, judge.Gate{Guards: "report"})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// TestSimulatedRecordingSatisfiesPrediction checks that a recording generated from the model
// passes. It also checks that the recording breaks every exact claim that differs in the previous
// release's prediction.
func TestSimulatedRecordingSatisfiesPrediction(t *testing.T) {
	eachCell(t, func(t *testing.T, s scenario.Scenario, cell string) {
		var wrong judge.Prediction
		for _, version := range versions {
			in := input(t, s, version, cell)
			key, tp := predict(t, s, in), record(planOf(in))
			v := tp.verdict(t, key)
			if v.Outcome != judge.Pass {
				t.Errorf("%s on %s: %s: %q", cell, version, v.Outcome, v.Reasons)
			}
			for _, g := range v.Guards {
				if g.Worst == nil || *g.Worst-*g.PredictedWorst > 0.001 || *g.PredictedWorst-*g.Worst > 0.001 {
					t.Errorf("%s on %s: guard %s: %s, expected %g", cell, version, g.ID, g.Why, *g.PredictedWorst)
				}
			}
			wrong.Claims = slices.DeleteFunc(wrong.Claims,
				func(c judge.Claim) bool { return !contradicts(c, key) })
			if len(wrong.Claims) > 0 {
				for _, c := range tp.verdict(t, wrong).Claims {
					if c.Status == judge.StatusHeld {
						t.Errorf("%s on %s: claim %s of the release before holds: %s", cell, version, c.ID, c.Predicted)
					}
				}
			}
			wrong = key
		}
	})
}

// contradicts reports whether key predicts a different exact value for claim c.
func contradicts(c judge.Claim, key judge.Prediction) bool {
	if count, is := c.Check.(judge.EventCountCheck); is && count.Min != count.Max {
		return false
	}
	return slices.ContainsFunc(key.Claims, func(other judge.Claim) bool {
		return other.ID == c.ID && other.Check.Predicted() != c.Check.Predicted()
	})
}
