package states

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// A Guarantee is something that users rely on in every version of a controller. If only the new version breaks one in
// a step, the upgrade is less safe. Where a guard checks the same in a drill, both have one id.
type Guarantee string

// The guarantees.
const (
	NoPanic        Guarantee = "controller-panic"
	NoLoop         Guarantee = "controller-loop"
	PauseHolds     Guarantee = "skipped-pause"
	AnalysisCounts Guarantee = "ignored-analysis"
	AbortHolds     Guarantee = "ignored-abort"
	AbortRestores  Guarantee = "aborted-traffic"
	DeadlineCounts Guarantee = "missed-deadline"
	UpgradeIsQuiet Guarantee = "upgrade-redeploys"
	PartitionHolds Guarantee = "partition"
	UpdateEnds     Guarantee = "stuck"
	StaysValid     Guarantee = "rejected-spec"
	NoLastingError Guarantee = "controller-error-loop"
	ReadyPods      Guarantee = "to-nobody"
	LoadLimit      Guarantee = "overload"
	AvailablePods  Guarantee = "missing-percent"
)

// guarantees lists all, the most serious first.
var guarantees = []guaranteeDefinition{
	{NoPanic, "The controller does not panic or exit", noPanic},
	{NoLoop, "The controller becomes idle after each change", noLoop},
	{PauseHolds, "No update goes past a pause without approval", pauseHolds},
	{AnalysisCounts, "No update goes past a failed or inconclusive analysis", analysisCounts},
	{AbortHolds, "An aborted version stays aborted until a user retries it", abortHolds},
	{AbortRestores, "An abort ends with the stable version", abortRestores},
	{DeadlineCounts, "A missed progress deadline is reported, and with progressDeadlineAbort aborts the update",
		deadlineCounts},
	{UpgradeIsQuiet, "The upgrade itself deploys nothing", upgradeIsQuiet},
	{PartitionHolds, "The pods below a partition keep their version", partitionHolds},
	{UpdateEnds, "An update ends once nothing holds it", updateEnds},
	{StaysValid, "A workload that was valid stays valid", staysValid},
	{NoLastingError, "Reconciles do not keep failing", noLastingError},
	{ReadyPods, "Traffic goes only to ready pods", readyPods},
	{LoadLimit, "The load on each pod stays within its limit", loadLimit},
	{AvailablePods, "The share of unavailable pods stays within its limit", availablePods},
}

func noPanic(t transition) Breach {
	switch {
	case t.panic != "":
		return broken("the controller panics with " + t.panic)
	case t.outcome == recording.ControllerExited, t.outcome == recording.ControllerPanics:
		return broken(t.outcome)
	}
	return Breach{}
}

func noLoop(t transition) Breach {
	stalls := []string{recording.ControllerLoops, recording.ControllerHangs, recording.ControllerIgnores}
	if slices.Contains(stalls, t.outcome) {
		return broken(t.outcome)
	}
	return Breach{}
}

func pauseHolds(t transition) Breach {
	before, after := t.before, t.after
	switch {
	case !before.isDeployed() || !after.exists || t.promotesFully():
		return Breach{}
	case before.Kind == kindDeployment:
		if before.Spec.Paused && after.Spec.Paused && len(after.revisions) > len(before.revisions) {
			return broken("a paused Deployment starts an update")
		}
		return Breach{}
	case after.Status.CurrentPodHash == before.Status.StableRS:
		return Breach{}
	case after.Spec.Strategy.BlueGreen != nil:
		return blueGreenPauseHolds(t)
	}
	return canaryPauseHolds(t)
}

// blueGreenPauseHolds allows a rollback, which skips the pause on purpose. With previewReplicaCount, the pause comes
// before the scale-up of the new version, and the active Service switches later.
func blueGreenPauseHolds(t transition) Breach {
	strategy, hash := t.after.Spec.Strategy.BlueGreen, t.after.Status.CurrentPodHash
	before, after := t.before.Status.BlueGreen, t.after.Status.BlueGreen
	isManual := strategy.AutoPromotionEnabled != nil && !*strategy.AutoPromotionEnabled
	hasPause := isManual || strategy.AutoPromotionSeconds > 0
	switch {
	case !hasPause || t.before.isRollback(hash) || t.endsPause(!isManual):
	case before.ActiveSelector == "" || before.ActiveSelector == hash || before.ScaleUpPreviewCheckPoint:
	case after.ActiveSelector == hash:
		return broken("the active Service switches to the new version, although no user has promoted it")
	case after.ScaleUpPreviewCheckPoint:
		return broken("the new version is scaled up to take the traffic, although no user has promoted it")
	}
	return Breach{}
}

// canaryPauseHolds allows a rollback with a rollbackWindow, which skips all steps on purpose.
func canaryPauseHolds(t transition) Breach {
	before, after, steps := t.before.Status, t.after.Status, t.after.steps()
	if t.after.Spec.RollbackWindow != nil && t.before.isRollback(after.CurrentPodHash) {
		return Breach{}
	}
	from, to := before.CurrentStepIndex, min(after.CurrentStepIndex, len(steps))
	isSameUpdate := before.CurrentPodHash == after.CurrentPodHash && before.CurrentStepHash == after.CurrentStepHash
	if !isSameUpdate {
		from = 0
	}
	if after.StableRS == after.CurrentPodHash {
		to = len(steps)
	}
	for i := max(from, 0); i < to; i++ {
		isPause, isTimed := steps[i].pauses()
		if isPause && !(isSameUpdate && i == from && t.endsPause(isTimed)) {
			return broken(fmt.Sprintf("the update passes the pause of step %d, although no user has promoted it", i+1))
		}
	}
	return Breach{}
}

func analysisCounts(t transition) Breach {
	after := t.after
	hash := after.Status.CurrentPodHash
	if hash == t.before.Status.StableRS || after.Status.Abort || after.isPaused() || after.isInvalid() ||
		t.promotesFully() || t.isCutShort() {
		return Breach{}
	}
	for _, run := range after.analyses {
		hadEnded := slices.ContainsFunc(t.before.analyses, func(earlier *view) bool {
			return earlier.Metadata.Name == run.Metadata.Name && !earlier.isRunning()
		})
		if !hadEnded && run.templateHash() == hash && !run.isRunning() && run.Status.Phase != "Successful" {
			return broken(fmt.Sprintf("the update goes on after an %s has ended as %s", run.Kind, run.Status.Phase))
		}
	}
	return Breach{}
}

func abortHolds(t transition) Breach {
	before, after := t.before, t.after
	switch {
	case !before.isUpdating() || !after.exists || after.Status.Abort:
	case t.isOneOf(recording.MoveAbort):
		return broken("the update goes on after an abort")
	case t.isOneOf(recording.MoveUpdate, recording.MoveRollBack, recording.MoveRetry, recording.MovePromoteFull,
		recording.MovePatch, recording.MoveRevert):
	case before.Status.Abort && before.replicaSet(before.Status.CurrentPodHash).version() ==
		after.replicaSet(after.Status.CurrentPodHash).version():
		return broken("the aborted version is deployed again, although no user has retried it")
	}
	return Breach{}
}

// abortRestores applies once the stable version has all the pods that the controller has asked for.
func abortRestores(t transition) Breach {
	w := t.after
	stable := w.replicaSet(w.Status.StableRS)
	switch {
	case !w.Status.Abort || !w.isUpdating() || w.Spec.Paused || w.isInvalid() || t.isCutShort():
	case stable.Status.AvailableReplicas < stable.replicas():
	case t.abortedTraffic > 0:
		return Breach{Size: t.abortedTraffic,
			Detail: fmt.Sprintf("the aborted version keeps %.3g %% of the traffic", t.abortedTraffic)}
	case stable.replicas() < w.replicas():
		return broken(fmt.Sprintf("the stable version stays at %d of %d pods", stable.replicas(), w.replicas()))
	}
	return Breach{}
}

// deadlineCounts applies to an update that waits for a pod during the whole step.
func deadlineCounts(t transition) Breach {
	const defaultSeconds = 600
	before, after := t.before, t.after
	deadline := time.Duration(*cmp.Or(before.Spec.ProgressDeadlineSeconds, new(defaultSeconds))) * time.Second
	progress := before.condition("Progressing").LastUpdateTime
	waitsForPod := func(w workload) bool {
		return w.isUpdating() && !w.hasAllPods() && !w.isPaused() && !w.isAnalyzing() && !w.isInvalid() &&
			w.currentStep() == canaryStep{}
	}
	switch {
	case t.move.Wait == 0 || progress.IsZero() || t.at.Sub(progress)+t.move.Wait < deadline || t.isCutShort():
	case after.Status.Abort || !waitsForPod(before) || !waitsForPod(after):
	case after.Status.AvailableReplicas != before.Status.AvailableReplicas:
	case before.Spec.ProgressDeadlineAbort:
		return broken("the update is not aborted at its progress deadline, although progressDeadlineAbort is set")
	case after.condition("Progressing").Reason != "ProgressDeadlineExceeded":
		return broken("the status does not report that the progress deadline has passed")
	}
	return Breach{}
}

func upgradeIsQuiet(t transition) Breach {
	before, after := t.before, t.after
	switch {
	case !t.isOneOf(recording.MoveUpgrade) || before.isInvalid():
	case len(after.revisions) > len(before.revisions):
		return broken("the new version of the controller starts an update of an unchanged workload")
	case after.Status.CurrentStepIndex < before.Status.CurrentStepIndex && !after.Status.Abort:
		return broken("the update starts again from its first step")
	}
	return Breach{}
}

// partitionHolds does not apply to a rollback, after which the pods below the partition have the desired version.
func partitionHolds(t transition) Breach {
	desired, partition := t.after.Status.UpdateRevision, t.after.Spec.UpdateStrategy.RollingUpdate.Partition
	if t.before.exists && desired != t.before.Status.CurrentRevision &&
		t.after.podsBelow(partition, desired) > t.before.podsBelow(partition, desired) {
		return broken("a pod below the partition gets the new version")
	}
	return Breach{}
}

func updateEnds(t transition) Breach {
	w := t.after
	isUnverified := w.Status.Canary.Weights.Verified != nil && !*w.Status.Canary.Weights.Verified
	isHeld := w.isPaused() || w.Status.Abort || w.isInvalid() || w.isAnalyzing() || w.currentStep().Plugin != nil ||
		isUnverified || w.Spec.UpdateStrategy.Type == "OnDelete" || w.Spec.UpdateStrategy.RollingUpdate.Partition > 0
	hasVersion := func(revision *view) bool { return revision.version() == w.version() }
	switch {
	case !w.exists || isHeld || !w.hasAllPods() || t.isCutShort():
	case w.version() != "" && !slices.ContainsFunc(w.revisions, hasVersion):
		return broken("the update does not start")
	case w.isUpdating(), !w.isDeployed():
		return broken("the update stops, although every pod is available and nothing holds it")
	case w.Status.UpdatedReplicas < w.replicas():
		return broken(fmt.Sprintf("the workload stays at %d of %d pods", w.Status.UpdatedReplicas, w.replicas()))
	}
	return Breach{}
}

// staysValid is also broken by a move that makes a Rollout invalid, so it counts only beside a version that keeps it.
func staysValid(t transition) Breach {
	switch {
	case t.isOneOf(recording.MoveCreate) && !t.after.exists:
		return broken("the API server rejects the workload, or one of its objects")
	case t.after.isInvalid() && !t.before.isInvalid():
		return broken("the controller rejects the Rollout as invalid")
	}
	return Breach{}
}

// noLastingError allows errors that report an invalid spec, and those by which a controller waits for pods.
func noLastingError(t transition) Breach {
	if t.outcome == recording.ControllerFails && !t.after.isInvalid() && t.after.hasAllPods() {
		return broken("the controller's reconciles keep failing, although every pod is available")
	}
	return Breach{}
}

func readyPods(t transition) Breach {
	return t.measured(ReadyPods, "%.3g %% of the traffic goes to a version without a ready pod")
}

func loadLimit(t transition) Breach {
	return t.measured(LoadLimit, "a pod gets %.3g times its normal load")
}

func availablePods(t transition) Breach {
	return t.measured(AvailablePods, "%.3g %% of the desired pods are unavailable")
}
