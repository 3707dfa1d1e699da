package states

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// A sketch is a Rollout with two replicas. Its pods are written as "v1 2/2, v2 0/1": available of desired.
type sketch struct{ spec, status, pods, analysis string }

func (s sketch) workload(t *testing.T) workload {
	t.Helper()
	snapshot := Snapshot{}
	add := func(resource, name, text string) {
		body, err := yaml.YAMLToJSON([]byte(text))
		if err != nil || !json.Valid(body) {
			t.Fatalf("%s: %v", text, err)
		}
		snapshot[resource+name] = &Object{Object: &recording.Object{Resource: resource, Name: name, Body: body}}
	}
	add(recording.ResourceRollouts, "app", fmt.Sprintf(
		"{kind: Rollout, spec: {replicas: 2, %s}, status: {updatedReplicas: 2, %s}}", s.spec, s.status))
	const owned = `{kind: %s, metadata: {name: %[2]s, creationTimestamp: "2026-01-01T00:00:0%[3]sZ", ownerReferences:
		[{kind: Rollout, controller: true}],
		labels: {rollouts-pod-template-hash: %[2]s, reckon.dev/version: %[4]s}}, %s}`
	for set := range strings.SplitSeq(s.pods, ", ") {
		var hash string
		var available, desired int
		_, _ = fmt.Sscanf(set, "%s %d/%d", &hash, &available, &desired)
		add(recording.ResourceReplicaSets, hash, fmt.Sprintf(strings.ReplaceAll(owned, "\t", " "), kindReplicaSet, hash,
			hash[1:2], hash[:2],
			fmt.Sprintf("spec: {replicas: %d}, status: {availableReplicas: %d}", desired, available)))
	}
	if s.analysis != "" {
		add(recording.ResourceAnalysisRuns, "run",
			fmt.Sprintf(strings.ReplaceAll(owned, "\t", " "), kindAnalysisRun, "v2",
				"2", "v2", "status: {phase: "+s.analysis+"}"))
	}
	return (&Replay{hasRollouts: true}).workloadOf(snapshot)
}

func TestGuarantees(t *testing.T) {
	t.Parallel()
	const (
		steps    = "strategy: {canary: {steps: [{setWeight: 50}, {pause: {}}, {setWeight: 80}, {pause: {}}]}}"
		manual   = "strategy: {blueGreen: {autoPromotionEnabled: false}}"
		deadline = "progressDeadlineSeconds: 3600, progressDeadlineAbort: true, strategy: {canary: {}}"
		updating = "stableRS: v1, currentPodHash: v2, "
		paused   = updating + "pauseConditions: [{}], "
		waiting  = updating + `conditions: [{type: Progressing, lastUpdateTime: "2026-01-01T00:00:00Z"}]`
		both     = "v1 2/2, v2 2/2"
	)
	starting := sketch{steps, updating, "v1 2/2, v2 0/1", ""}
	atPause := sketch{steps, paused + "currentStepIndex: 1", both, ""}
	atSecondPause := sketch{steps, paused + "currentStepIndex: 3", both, ""}
	aborted := sketch{steps, updating + "abort: true", "v1 2/2, v2 0/0", ""}
	done := sketch{steps, "stableRS: v2, currentPodHash: v2, currentStepIndex: 4", "v1 0/0, v2 2/2", ""}
	preview := sketch{manual, updating + "blueGreen: {activeSelector: v1}", "v1 2/2, v2 1/2", ""}
	active := sketch{manual, "stableRS: v2, currentPodHash: v2, blueGreen: {activeSelector: v2}", both, ""}
	scalingUp := preview
	scalingUp.status = updating + "blueGreen: {activeSelector: v1, scaleUpPreviewCheckPoint: true}"
	late := sketch{deadline, waiting, "v1 2/2, v2 0/1", ""}
	analysis := func(status, phase string) sketch { return sketch{steps, status, "v1 2/2, v2 1/2", phase} }
	for _, c := range []struct {
		name          string
		move          recording.MoveKind
		before, after sketch
		more          transition
		want          Guarantee
	}{
		{name: "an update pauses", before: starting, after: atPause},
		{name: "it passes a pause", before: starting, after: atSecondPause, want: PauseHolds},
		{name: "a promotion ends one", move: recording.MovePromote, before: atPause, after: atSecondPause},
		{name: "but not two", move: recording.MovePromote, before: atPause, after: done, want: PauseHolds},
		{name: "a full promotion does", move: recording.MovePromoteFull, before: atPause, after: done},
		{name: "waiting does not", move: recording.MoveWait, before: atPause, after: atSecondPause, want: PauseHolds},
		{name: "blue-green switches by itself", before: preview, after: active, want: PauseHolds},
		{name: "blue-green is promoted", move: recording.MovePromote, before: preview, after: active},
		{name: "a preview scales up by itself", before: preview, after: scalingUp, want: PauseHolds},
		{name: "it switches after its promotion", before: scalingUp, after: active},
		{name: "a failed analysis aborts", before: analysis(updating, "Running"),
			after: analysis(updating+"abort: true", "Failed")},
		{name: "it is ignored", before: analysis(updating, "Running"), after: analysis(updating, "Failed"),
			want: AnalysisCounts},
		{name: "an abort", move: recording.MoveAbort, before: atPause, after: aborted},
		{name: "it is ignored", move: recording.MoveAbort, before: atPause, after: atPause, want: AbortHolds},
		{name: "a retry", move: recording.MoveRetry, before: aborted, after: starting},
		{name: "the upgrade retries", move: recording.MoveUpgrade, before: aborted, after: starting, want: AbortHolds},
		{name: "traffic stays", before: aborted, after: aborted, more: transition{abortedTraffic: 50},
			want: AbortRestores},
		{name: "pods stay away", before: aborted, after: sketch{steps, aborted.status, "v1 1/1, v2 0/0", ""},
			want: AbortRestores},
		{name: "a deadline aborts", move: recording.MoveWait, before: late, after: aborted},
		{name: "it does not", move: recording.MoveWait, before: late, after: late, want: DeadlineCounts},
		{name: "it has not passed", before: late, after: late},
		{name: "the upgrade restarts the steps", move: recording.MoveUpgrade, before: atSecondPause, after: atPause,
			want: UpgradeIsQuiet},
		{name: "it deploys", move: recording.MoveUpgrade, before: done,
			after: sketch{steps, "stableRS: v2, currentPodHash: v2b", "v1 0/0, v2 2/2, v2b 0/1", ""},
			want:  UpgradeIsQuiet},
		{name: "an update stops", before: starting, after: sketch{steps, updating, both, ""}, want: UpdateEnds},
		{name: "a Rollout is rejected", before: done, want: StaysValid,
			after: sketch{steps, done.status + `, conditions: [{type: InvalidSpec, status: "True"}]`, done.pods, ""}},
		{name: "reconciles fail", before: done, after: done, more: transition{outcome: recording.ControllerFails},
			want: NoLastingError},
		{name: "they wait for a pod", before: starting, after: starting,
			more: transition{outcome: recording.ControllerFails}},
		{name: "a panic", before: done, after: done, more: transition{panic: "nil map"}, want: NoPanic},
		{name: "a loop", before: done, after: done, more: transition{outcome: recording.ControllerLoops}, want: NoLoop},
		{name: "it does not hide an ignored abort", move: recording.MoveAbort, before: atPause, after: atPause,
			more: transition{outcome: recording.ControllerLoops}, want: NoLoop + ", " + AbortHolds},
		{name: "an outage", before: sketch{steps, done.status + ", availableReplicas: 2", done.pods, ""}, after: done,
			more: transition{exceeded: map[Guarantee]float64{ReadyPods: 100}}, want: ReadyPods},
	} {
		step := c.more
		step.move.Kind, step.at = c.move, time.Date(2026, 1, 1, 0, 0, 9, 0, time.UTC)
		step.before, step.after = c.before.workload(t), c.after.workload(t)
		if c.move == recording.MoveWait {
			step.move.Wait = time.Hour
		}
		got := lists.Map(step.breaches(), func(b Breach) string { return string(b.Guarantee) })
		if strings.Join(got, ", ") != string(c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestTheManualListsEveryGuarantee(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/versions.md")
	for _, g := range guarantees {
		if row := fmt.Sprintf("| `%s` | %s |", g.id, g.promise); !strings.Contains(string(page), row) {
			t.Errorf("the manual does not have the row %s: %v", row, err)
		}
	}
}

func TestAPartitionHoldsItsPods(t *testing.T) {
	t.Parallel()
	// Each letter is the revision of a pod. The partition is 1, and "a" the current revision.
	statefulSet := func(desired, pods string) workload {
		w := workload{view: &view{Status: status{CurrentRevision: "a", UpdateRevision: desired}}, exists: true}
		w.Metadata.Name, w.Spec.UpdateStrategy.RollingUpdate.Partition = "db", 1
		for i, revision := range strings.Split(pods, "") {
			pod := &view{}
			pod.Metadata.Name = fmt.Sprint("db-", i)
			pod.Metadata.Labels = map[string]string{"controller-revision-hash": revision}
			w.pods = append(w.pods, pod)
		}
		return w
	}
	for _, c := range []struct {
		desired, before, after string
		isBroken               bool
	}{{"b", "aab", "abb", false}, {"b", "abb", "bbb", true}, {"a", "aba", "aaa", false}, {"b", "bb", "bbb", false}} {
		step := transition{before: statefulSet(c.desired, c.before), after: statefulSet(c.desired, c.after)}
		if got := partitionHolds(step); (got.Size > 0) != c.isBroken {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
