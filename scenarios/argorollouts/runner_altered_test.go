package argorollouts_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// alteration tampers with a real recording.
type alteration = func(*enginetest.Recording)

// objectSelector selects the objects of one resource that match a predicate.
type objectSelector struct {
	resource string
	match    func(*recording.Object, *series.ObjectView) bool
}

func where(resource string, match func(*series.ObjectView) bool) objectSelector {
	return objectSelector{resource, func(_ *recording.Object, v *series.ObjectView) bool { return match == nil || match(v) }}
}

var (
	rollout, sets, routes, services = where(recording.ResourceRollouts, nil), where(recording.ResourceReplicaSets,
		nil), where(recording.ResourceVirtualServices, nil), where(recording.ResourceServices, nil)

	scaler   = where(autoscaling.ResourceHPAs, nil)
	degraded = where(recording.ResourceRollouts, func(v *series.ObjectView) bool { return v.Status.Phase == "Degraded" })
	at30     = where(recording.ResourceVirtualServices, func(v *series.ObjectView) bool {
		return v.Spec.HTTP[len(v.Spec.HTTP)-1].Route[1].Weight == 30
	})
	lease = where("leases.coordination.k8s.io", func(v *series.ObjectView) bool { return v.Metadata.Name == argorollouts.LeaseName })
)

// sized selects the ReplicaSet of version while it has the given size.
func sized(version string, size int) objectSelector {
	return where(recording.ResourceReplicaSets, func(v *series.ObjectView) bool {
		return v.Spec.Template.Metadata.Labels[recording.VersionLabel] == version && *v.Spec.Replicas == size
	})
}

// setFrom sets a field in every selected object from a step onward. Without a path it drops their
// records.
func (of objectSelector) setFrom(step string, value any, path ...string) alteration {
	return func(tp *enginetest.Recording) {
		for i, begin := len(tp.Records)-1, tp.IndexOfStepStart(step); i > begin; i-- {
			switch o := tp.Records[i].Object; {
			case o == nil || o.Resource != of.resource || !tp.ObjectMatches(i, of.match):
			case path == nil:
				tp.DropRecord(i)
			default:
				tp.SetObjectField(i, value, path...)
			}
		}
	}
}

// writeAgain repeats the first selected object's record at the start of a step, and sets the field
// at path if one is given.
func (of objectSelector) writeAgain(step string, value any, path ...string) alteration {
	return func(tp *enginetest.Recording) {
		i := tp.InsertModifiedCopy(tp.IndexOfStepStart(step), tp.IndexOfObject(of.resource, 0, of.match), func(*recording.Object) {})
		tp.Records[i].ReceivedNS++ // strictly after the start of the step
		tp.SetObjectField(i, fmt.Sprint(tp.Records[i].Object.ResourceVersion), "metadata", "resourceVersion")
		if path != nil {
			tp.SetObjectField(i, value, path...)
		}
		if slices.Contains(path, "name") {
			tp.Records[i].Object.Name = value.(string)
		}
	}
}

func add(step string, f recording.Record) alteration {
	return func(tp *enginetest.Recording) {
		at := tp.IndexOfStepStart(step)
		f.ReceivedNS = tp.Records[at].ReceivedNS + 1
		tp.Records = slices.Insert(tp.Records, at+1, f)
	}
}

func addLogLine(step string, process int, message string) alteration {
	return add(step, recording.Record{Log: &recording.Log{Component: argorollouts.ComponentName, ProcessNumber: process,
		Line: `{"msg":"` + message + `"}`}})
}

func dropLogLines(text string) alteration {
	return func(tp *enginetest.Recording) {
		tp.Records = slices.DeleteFunc(tp.Records, func(f recording.Record) bool {
			return f.Log != nil && strings.Contains(f.Log.Line, text)
		})
	}
}

// setReconcileCount makes the recording show n reconciles, all within the quiet period.
func setReconcileCount(n float64) alteration {
	const count = "rollout_reconcile_count"
	return func(tp *enginetest.Recording) {
		for _, f := range tp.Records {
			if f.Sample != nil && f.Sample.Series == count {
				f.Sample.Value = n * runner.BoolToSeriesValue(f.ReceivedNS > tp.Records[tp.IndexOfStepStart(quiet)].ReceivedNS).Num
			}
		}
		add(quiet, recording.Record{Sample: &recording.Sample{Series: count, Labels: map[string]string{"name": runner.RolloutName},
			Value: n}})(tp)
	}
}

// failAtStep truncates the recording after step and marks the step as failed.
func failAtStep(step string) alteration {
	return func(tp *enginetest.Recording) {
		i := slices.IndexFunc(tp.Records, func(f recording.Record) bool {
			return f.Step != nil && f.Step.Name == step && f.Step.Phase == "end"
		})
		tp.Records[i].Step.Error, tp.Records = "a healthy controller: not reached", tp.Records[:i+1]
	}
}

// asRelease relabels the recording as one of another controller release.
func asRelease(version string) alteration {
	return func(tp *enginetest.Recording) {
		for i, component := range tp.Header.Components {
			if component.Name == argorollouts.ComponentName {
				tp.Header.Components[i].Version = version
			}
		}
	}
}

const (
	real     = "runner/testdata/real-"
	listed   = "../../results/baselines/rollouts-catalogue-b/"
	scaled   = "../../results/baselines/rollouts-catalogue-a/canary-autoscaled-"
	reported = "../../results/baselines/rollouts-reports/rollout-"
	moved    = "../../results/baselines/rollouts-moves/rollout-"
	flight   = "../../results/baselines/rollouts-mid-flight/upgrade-mid-flight-"

	update, trafficLoad, start, away, quiet = "update to v2", "the load changes", "start v1.9.2", "no controller", runner.StepQuietPeriod
)

// alterations maps real recordings to claims, and each claim to alterations that must break it.
var alterations = map[string]map[string][]alteration{
	// A reconcile that only scales keeps controllerPause set, so the preceding promote still takes
	// effect.
	real + "v1.9.2-scaled-as-promoted": nil,
	// Scaling during the scale-down delay leaves a stale annotation, so the rollback first scales v1 to 6.
	real + "v1.8.2-scaled-then-rolled-back": nil,
	// A canary is scaled to 0 while it has traffic, and the next reconcile runs before its
	// ReplicaSet status is updated.
	real + "v1.8.3-routed-before-the-status": nil,
	real + "v1.9.2-routed-before-the-status": nil,
	real + "v1.9.2-node-dies-at-25": {
		"abort":    {rollout.setFrom("5: retry", true, "status", "abort")},
		"steps":    {rollout.setFrom("5: retry", 4, "status", "currentStepIndex")},
		"final-v2": {sets.setFrom("5: retry", 1, "status", "availableReplicas")},
		"size-v1":  {sets.writeAgain("5: retry", 13, "spec", "replicas")},
	},
	reported + "3724-a-preview-loses-its-pod-argo-rollouts-v1.8.3-1": {"analysis-2": {asRelease("v1.8.4")},
		"active": {asRelease("v1.9.2")}},
	reported + "5006-ping-pong-argo-rollouts-v1.10.1-1": {"weights": {rollout.setFrom("3: promote",
		"ping", "status", "canary", "stablePingPong")}},
	// An analysis fails and is retried. After a failed preview analysis the two releases behave
	// differently.
	moved + "analysed-argo-rollouts-v1.8.2-1":              nil,
	moved + "analysed-argo-rollouts-v1.10.1-1":             nil,
	moved + "blue-green-argo-rollouts-v1.8.2-1":            {"active": {asRelease("v1.10.1")}},
	moved + "blue-green-argo-rollouts-v1.10.1-1":           {"active": {asRelease("v1.8.2")}},
	moved + "restarted-and-edited-argo-rollouts-v1.10.1-1": {"restarted-1": {dropLogLines("restarting Pod")}},
	moved + "restarted-and-edited-argo-rollouts-v1.8.2-1": {
		"restarted-1": {dropLogLines("restarting Pod")},
		"least-1":     {sets.setFrom("1: restart pods", 7, "status", "availableReplicas")},
		"desired":     {scaler.setFrom("6: load 150", 8, "status", "desiredReplicas")},
	},
	real + "v1.8.2-abort": {
		"abort-weights":  {routes.setFrom("abort", nil)},
		"abort-events":   {dropLogLines(`"RolloutAborted"`)},
		"abort-switches": {dropLogLines("SwitchService")},
		"abort-status":   {rollout.setFrom("abort delay", false, "status", "abort")},
		"abort-delay":    {sized("v2", 0).writeAgain("abort delay", nil)},
		"unwritten":      {services.writeAgain(quiet, nil), sets.writeAgain(quiet, nil)},
		"reconciles":     {setReconcileCount(100)},
		"final-phase":    {rollout.setFrom("abort", "Healthy", "status", "phase")},
	},
	real + "v1.8.2-dynamic":                  {"stable-sizes": {sized("v1", 10).setFrom("abort", 9, "spec", "replicas")}},
	real + "v1.8.2-zero-keeps-a-first-scale": {"restless": {dropLogLines("SwitchService")}, "reconciles": {setReconcileCount(0)}},
	real + "v1.8.2-one-replica": {
		"canary-sizes":    {sized("v2", 2).setFrom(update, 1, "spec", "replicas")},
		"update-to-v2-v1": {sized("v1", 1).setFrom(update, 2, "spec", "replicas")},
		"quiet":           {addLogLine(quiet, 0, "Rollout completed update to revision 2 (x): done")},
		"weights":         {routes.setFrom("promote past step 2", nil)},
	},
	real + "v1.8.2-scaling-by-subsets": {
		"exposure":    {sized("v2", 6).setFrom("v2 becomes ready after the command", 5, "status", "availableReplicas")},
		"weights":     {routes.setFrom("the command", nil)},
		"unwritten":   {where(recording.ResourceDestinationRules, nil).writeAgain(quiet, nil)},
		"final-index": {rollout.setFrom("the command", 4, "status", "currentStepIndex")},
	},
	real + "v1.8.3-deadline-abort": {
		"deadline":     {degraded.writeAgain("progress deadline", nil), rollout.setFrom("progress deadline", "Progressing", "status", "phase")},
		"abort-events": {dropLogLines("has timed out progressing")},
		"canary-sizes": {sized("v2", 0).setFrom("progress deadline", 5, "spec", "replicas")},
	},
	scaled + "at-a-pause-argo-rollouts-v1.9.2-1": {
		"early":               {at30.writeAgain("v2 becomes ready after the pause", nil)},
		"replicas":            {rollout.setFrom(trafficLoad, 10, "spec", "replicas"), rollout.setFrom(trafficLoad, 17, "spec", "replicas")},
		"the-load-changes-v1": {sized("v1", 16).setFrom(trafficLoad, 10, "spec", "replicas")},
		"the-load-changes-v2": {sized("v2", 4).setFrom(trafficLoad, 2, "spec", "replicas")},
		"desired":             {scaler.setFrom("promote past step 4", 17, "status", "desiredReplicas")},
		"active":              {scaler.setFrom(update, []obj{{"type": "ScalingActive", "status": "False"}}, "status", "conditions")},
		"syncs":               {scaler.setFrom(update, nil)},
		"quiet-autoscaler":    {rollout.writeAgain(quiet, 17, "spec", "replicas")},
	},
	scaled + "at-a-pause-by-subsets-argo-rollouts-v1.8.2-1": {"v1-becomes-ready-weights": {at30.writeAgain("11 pods of v1 are ready",
		nil)}},
	scaled + "at-a-pause-and-dynamic-argo-rollouts-v1.8.3-1": {"stable-sizes": {sized("v1", 12).setFrom(update, 13, "spec", "replicas")}},
	scaled + "issue-4847-a-canary-pod-is-adopted-argo-rollouts-v1.10.1-1": {
		"replicas": {rollout.setFrom(update, 10, "spec", "replicas")}, "desired": {scaler.setFrom(update, 10, "status", "desiredReplicas")},
	},
	flight + "1.8-to-1.9-when-paused-1": {
		"starts":        {failAtStep(start)},
		"lives":         {failAtStep(quiet)},
		"nobody-writes": {routes.writeAgain(away, nil), services.writeAgain(away, nil)},
		"goes-on":       {rollout.setFrom(start, 0, "status", "currentStepIndex")},
		"steps":         {rollout.setFrom(start, 2, "status", "currentStepIndex")},
		"canary-sizes":  {sets.setFrom(start, nil)},
		"promotion":     {dropLogLines("Completed all")},
		"revisions": {rollout.setFrom(start, "9", "metadata", "annotations", runner.RevisionAnnotation),
			rollout.setFrom(start, "5f57f8dc9b", "status", "currentPodHash"),
			sets.writeAgain(start, "another", "metadata", "name")},
	},
	flight + "1.8-to-1.9-when-scaling-1": {
		"nobody-writes": {sized("v2", 3).writeAgain(away, 4, "spec", "replicas"), rollout.writeAgain(away, nil)},
		"weights":       {routes.setFrom(start, nil)},
	},
	flight + "1.8-to-1.9-when-aborting-1":                      {"abort-status": {rollout.setFrom(start, false, "status", "abort")}},
	flight + "with-dynamicStableScale-from-v1.8.3-to-v1.9.2-1": {"weights": {routes.setFrom("the rest of v1 becomes ready", nil)}},
	flight + "elected-how-graceful-1": {
		"leaders":          {lease.setFrom("v1.9.2 leads", "another-holder", "spec", "holderIdentity"), lease.writeAgain(quiet, nil)},
		"without-a-leader": {dropLogLines("I am the new leader"), addLogLine(away, 2, "I am the new leader: x")},
		"writers":          {addLogLine("roll back to v1", 2, "Patched: "), addLogLine(quiet, 1, "Patched: ")},
	},
	listed + "blue-green-retried-argo-rollouts-v1.8.2-1":                                                 {"paused": {asRelease("v1.10.1")}},
	listed + "blue-green-3304-argo-rollouts-v1.8.2-1":                                                    {"active": {asRelease("v1.10.1")}},
	listed + "canary-superseded-third-argo-rollouts-v1.8.2-routing-subsets-1":                            {"to-nobody": {asRelease("v1.9.2")}},
	listed + "canary-superseded-third-with-a-stable-pod-missing-argo-rollouts-v1.8.2-routing-services-1": {"weights": {asRelease("v1.7.2")}},
}

func TestRealRecordingsPassUnlessAltered(t *testing.T) {
	t.Parallel()
	for dir, claims := range alterations {
		enginetest.AssertPass(t, dir)
		for claim, all := range claims {
			for _, alter := range all {
				enginetest.AssertTamperingBreaks(t, filepath.Base(dir)+" "+claim, dir, alter, claim)
			}
		}
	}
}

func TestAlteredOutcomes(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		dir   string
		alter alteration
		claim string
		want  judge.Status
	}{
		"an autoscaler that does not look after the end may want anything": {scaled + "at-a-pause-argo-rollouts-v1.9.2-1",
			scaler.setFrom(quiet, nil), "quiet-autoscaler", judge.Inconclusive},
		"a controller that does not start leaves the rest untold": {flight + "1.8-to-1.9-when-paused-1",
			failAtStep(start), "weights", judge.Inconclusive},
	} {
		tp := enginetest.Load(t, c.dir)
		c.alter(tp)
		if v := tp.Verdict(); v.Outcome == judge.Pass || !slices.ContainsFunc(v.Claims, func(r judge.ClaimResult) bool {
			return r.ID == c.claim && r.Status == c.want
		}) {
			t.Errorf("%s: %s: %q", name, v.Outcome, v.Reasons)
		}
	}
}

func TestAControllerThatDoesNotStartFailsTheRun(t *testing.T) {
	t.Parallel()
	tp := enginetest.Load(t, flight+"1.8-to-1.9-when-paused-1")
	failAtStep(start)(tp)
	if v := tp.Verdict(); v.Outcome != judge.Fail || !strings.Contains(strings.Join(v.Reasons, "\n"), "claim starts") {
		t.Errorf("%s: %q", v.Outcome, v.Reasons)
	}
}

func TestGuardsOfRealRecordings(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		dir, guard string
		want       judge.Status
	}{
		"an autoscaler at a pause": {scaled + "at-a-pause-argo-rollouts-v1.9.2-1", "excess", judge.StatusHeld},
		"a canary pod that is adopted": {scaled + "issue-4847-a-canary-pod-is-adopted-argo-rollouts-v1.10.1-1",
			"excess", judge.StatusBroken},
		"pods that end before their status says so": {real + "v1.9.2-routed-before-the-status",
			routing.GuardNoReadyPodTraffic, judge.StatusBroken},
		"terminating pods that serve until the selector changes": {real + "v1.8.3-routed-before-the-status",
			routing.GuardNoReadyPodTraffic, judge.StatusHeld},
	} {
		guards := enginetest.Load(t, c.dir).Verdict().Guards
		if !slices.ContainsFunc(guards, func(g judge.GuardResult) bool { return g.ID == c.guard && g.Status == c.want }) {
			t.Errorf("%s: %s is not %s", name, c.guard, c.want)
		}
	}
}
