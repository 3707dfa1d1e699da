package rolloutscript

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/moves"
)

func (c *Simulation) scale(move ScriptMove) {
	replicas := move.Replicas(c.Machine().Spec().Replicas)
	if !c.rejectIf(replicas > moves.MaxReplicas, "%d replicas is out of range, expected 0 to %d", replicas, moves.MaxReplicas) {
		c.do(rollouts.Scale(replicas))
	}
}

func (c *Simulation) wait(move ScriptMove) {
	c.advanceClock(move.Wait.AsTimeDuration())
}

// advanceClock lets d pass, rounded up to whole seconds.
func (c *Simulation) advanceClock(d time.Duration) {
	c.do(rollouts.AdvanceClock(int((d + time.Second - 1) / time.Second)))
}

func (c *Simulation) pause(ScriptMove) {
	err := c.Machine().ValidatePauseIsModelled()
	c.endPredictionIf(err != nil, "%v", err)
	c.note("while spec.paused is set, the controller resizes no ReplicaSet, even if spec.replicas changes")
}

func (c *Simulation) resume(ScriptMove) {
	if !c.Machine().IsSpecPaused() {
		c.noteNoOp("spec.paused is not set, so nothing happens; use promote to end a pause step")
	}
}

func (c *Simulation) setFields(move ScriptMove) {
	spec := move.SetFields.applyTo(c.Machine().Spec())
	c.fieldsEdited = true
	c.rejectIf((spec.DynamicStableScale || move.SetFields.MinPodsPerReplicaSet != nil) &&
		(spec.Routing == rollouts.RoutingNone || spec.BlueGreen != nil),
		"dynamicStableScale and minPodsPerReplicaSet need a canary with traffic routing")
	c.do(rollouts.RolloutMove{Kind: rollouts.MoveEditSpec, Spec: spec})
}

// supportsEdits reports whether the controller accepts the settings that need traffic routing.
func supportsEdits(spec *rollouts.Spec) bool {
	return !spec.DynamicStableScale && spec.MinPodsPerReplicaSet == 0 || spec.Routing != rollouts.RoutingNone && spec.BlueGreen == nil
}

func sameSpec(a, b rollouts.Spec) bool { return reflect.DeepEqual(a, b) }

func (c *Simulation) editSteps(steps rolloutspec.Steps) {
	mv := rollouts.RolloutMove{Kind: rollouts.MoveEditSteps, Steps: steps.ModelSteps()}
	c.steps = steps
	if c.analyses != nil {
		mv.Steps = c.analyses.ModelSteps(steps)
	} else if c.scriptEndsAnalyses {
		mv.Steps, _ = steps.ModelStepsWithAnalyses()
	}
	c.do(mv)
}

// restartPods simulates spec.restartAt. The controller evicts the first pods, and then all
// replacements become ready.
func (c *Simulation) restartPods(ScriptMove) {
	w := c.Machine().World()
	rs, _ := c.Machine().ReplicaSet(w.TemplateVersion)
	other := func(o rollouts.ReplicaSet) bool { return o.SpecReplicas > 0 && o.Version != rs.Version }
	if c.endPredictionIf(c.Machine().IsControllerDown(),
		"the model covers a pod restart only while the controller runs") ||
		c.endPredictionIf(rs.SpecReplicas == 0, "the Rollout has no pods to restart") ||
		c.endPredictionIf(c.currentPhase.SkipWait,
			"the model covers a pod restart only if it finishes before the next move") ||
		c.endPredictionIf(!w.Status.FullyPromoted() || rs.Available < rs.SpecReplicas || slices.ContainsFunc(w.ReplicaSets, other),
			"the model covers a pod restart only while one version runs and all its pods are ready") {
		return
	}
	c.do(rollouts.AdvanceClock(rollouts.CreationGapSeconds)) // a pod created in the same second does not count as older than restartAt
	c.do(rollouts.MoveOfKind(rollouts.MoveRestartPods))
	c.do(rollouts.AllowReadyPods(rs.Version, rs.SpecReplicas))
}

func (c *Simulation) update(move ScriptMove) {
	c.endPredictionIf(move.UpdateAndScaleTo != nil && c.manifestSpec.TemplateFromWorkloadRef,
		"with workloadRef, the template and the replicas are in different objects, so the order of the reconciles is open")
	c.updated = fmt.Sprintf("v%d", len(c.versions)+1)
	c.deploy(c.updated, move.UpdateAndScaleTo)
}

// badUpdate ends the prediction, and adds the version so that the results show its pods.
func (c *Simulation) badUpdate(move ScriptMove) {
	c.endPredictionIf(true, uncoveredMove)
	c.update(move)
}

func (c *Simulation) dropLastWeight(ScriptMove) {
	for i, step := range slices.Backward(c.steps) {
		if step.SetWeight != nil {
			c.editSteps(slices.Concat(c.steps[:i], c.steps[i+1:]))
			return
		}
	}
	c.noteNoOp("the Rollout has no setWeight step, so this script action has no effect")
}

func (c *Simulation) rollBack(move ScriptMove) {
	if version, ok := rollouts.UndoTarget(c.Machine().World().ReplicaSets, move.RollbackRevision); ok {
		c.templatePatched = c.templatePatched || c.templateEdited // the template may no longer be the manifest's
		c.deploy(version, nil)
	} else {
		c.noteNoOp("there is no revision to roll back to, so this script action has no effect")
	}
}

// expectUpdate warns the script's author if a move that needs an update in progress comes when there
// is none.
func (c *Simulation) expectUpdate(ScriptMove) {
	if c.Machine().Status().FullyPromoted() {
		c.noteNoOp("no update is in progress at this point, so this script action has no effect%s", c.finishedUpdateHint())
	}
}

// finishedUpdateHint suggests "until" for a move that came after the update had finished. An update
// without an indefinite pause runs to completion before the next move.
func (c *Simulation) finishedUpdateHint() string {
	first := slices.IndexFunc(c.steps, func(s rolloutspec.Step) bool { return s.SetWeight != nil })
	if first < 0 || c.manifestSpec.BlueGreen != nil || len(c.versions) == 1 || !c.Machine().Status().FullyPromoted() {
		return ""
	}
	return fmt.Sprintf(
		"; the update has already finished. To act during it, write `update, until %d`, which continues at that canary weight",
		*c.steps[first].SetWeight)
}

// deploy sets the pod template to version. If replicas is not nil, the same write sets spec.replicas.
func (c *Simulation) deploy(version string, replicas *int) {
	c.addVersion(version)
	c.do(rollouts.RolloutMove{Kind: rollouts.MoveDeploy, Version: version, Replicas: replicas})
}

// addVersion lists a version if it is new, and lets enough time pass to order its ReplicaSet.
func (c *Simulation) addVersion(version string) {
	if !slices.Contains(c.versions, version) {
		c.versions = append(c.versions, version)
		if sets := c.Machine().World().ReplicaSets; sets[len(sets)-1].CreatedAtSeconds+
			rollouts.CreationGapSeconds > c.Machine().World().NowSeconds {
			c.do(rollouts.AdvanceClock(rollouts.CreationGapSeconds))
		}
	}
}

// reapplyFieldByField restores every field in which the Rollout differs from the manifest. It is how
// runs without Params.ReappliesInOneWrite performed "apply again".
func (c *Simulation) reapplyFieldByField() {
	spec, made := c.Machine().Spec(), c.modelMoves
	if spec.Replicas != c.manifestSpec.Replicas {
		c.do(rollouts.Scale(c.manifestSpec.Replicas))
	}
	if spec.StepsString() != c.manifestSpec.StepsString() {
		c.steps = c.initialSteps
		c.do(rollouts.RolloutMove{Kind: rollouts.MoveEditSteps, Steps: c.manifestSpec.Steps})
	}
	spec.Replicas, spec.Steps = c.manifestSpec.Replicas, c.manifestSpec.Steps
	if !reflect.DeepEqual(spec, *c.manifestSpec) {
		c.do(rollouts.RolloutMove{Kind: rollouts.MoveEditSpec, Spec: c.manifestSpec})
	}
	if c.Machine().World().TemplateVersion != c.updated {
		c.deploy(c.updated, nil)
	}
	switch c.modelMoves - made {
	case 0:
		c.noteNoOp("the Rollout already matches the manifest, so this script action has no effect")
	case 1:
	default:
		c.note("the Rollout differs from the manifest in several fields; Reckon restores them one at a time, not in one apply")
	}
}

// versionInRole returns the stable or canary version, or "" if no version has that role.
func (c *Simulation) versionInRole(role string) string {
	status := c.Machine().Status()
	switch {
	case role == moves.RoleStable:
		return status.StableVersion
	case status.CurrentVersion != status.StableVersion:
		return status.CurrentVersion
	}
	return ""
}

func (c *Simulation) lose(pods moves.PodSelection) {
	rs, ok := c.Machine().ReplicaSet(c.versionInRole(pods.Role))
	if !ok || rs.Available == 0 {
		c.noteNoOp("no %s pod is ready at this point, so this script action has no effect%s", pods.Role, c.finishedUpdateHint())
		return
	}
	n := pods.OutOf(rs.Available)
	if n < pods.Count {
		c.note("the script makes more pods unready than are ready at this point (%d), so all of them become unready", n)
	}
	// Remove pods one at a time. No API call removes several atomically, so the controller could
	// see any intermediate count. Showing it every count keeps the run deterministic.
	for ; n > 0 && rs.Available > 0; n-- {
		c.setLost(rs.Version, c.lost[rs.Version]+1)
		c.do(rollouts.AllowReadyPods(rs.Version, rs.Available-1))
		rs, _ = c.Machine().ReplicaSet(rs.Version)
	}
}

func (c *Simulation) regain(pods moves.PodSelection) {
	version := c.versionInRole(pods.Role)
	switch {
	case c.lost[version] == 0:
		c.noteNoOp("the script has made no %s pod unready at this point, so this script action has no effect", pods.Role)
	default:
		c.setLost(version, c.lost[version]-pods.OutOf(c.lost[version]))
	}
}
