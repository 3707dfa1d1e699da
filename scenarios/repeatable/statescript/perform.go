package statescript

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/mergepatch"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// secretName names the Secret that every run has, for the arguments of analyses. Its key is "token".
const secretName = "scripted"

// setUp creates the objects that are not recorded, and that no checkpoint therefore has.
func (s *session) setUp(ctx context.Context) error {
	for _, m := range lists.Filter(s.params.Objects, Manifest.isSetUp) {
		if err := s.createObject(ctx, m); err != nil {
			return err
		}
	}
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.Namespace, Name: secretName},
		StringData: map[string]string{"token": "scripted-token"}}
	return s.Client.Create(ctx, secret)
}

// create creates the objects that the controller acts on last, so that it finds all that they refer to.
func (s *session) create(ctx context.Context, _ Move) error {
	workload := s.params.Workload()
	others := lists.Filter(s.params.Objects, func(m Manifest) bool { return m.ID() != workload.ID() && !m.isSetUp() })
	isReconciled := func(m Manifest) bool { return m.Kind() == kindExperiment || m.Kind() == kindAnalysisRun }
	if err := s.createAll(ctx, slices.DeleteFunc(slices.Clone(others), isReconciled)); err != nil {
		return err
	}
	if err := s.createAll(ctx, lists.Filter(others, isReconciled)); err != nil {
		return err
	}
	s.idleness.awaitsFirst = true
	if err := s.createAll(ctx, []Manifest{workload}); err != nil {
		return err
	}
	isInvalid := func(c v1alpha1.RolloutCondition) bool { return c.Type == v1alpha1.InvalidSpec }
	if ro := s.rollout(); ro != nil && s.idleness.keepsFailing &&
		slices.ContainsFunc(ro.Status.Conditions, isInvalid) {
		return observation(recording.RolloutRefused) // every further move would wait for the controller's backoff
	}
	// The API server tracks no field managers from here on, which saves it work on each write.
	return s.mergePatch(ctx, workload.Kind(), workload.Name(),
		nested([]any{map[string]any{}}, "metadata", "managedFields"), false)
}

// createAll creates objects, and waits until the controller is idle.
func (s *session) createAll(ctx context.Context, objects []Manifest) error {
	if len(objects) == 0 {
		return nil
	}
	for _, m := range objects {
		if err := s.createObject(ctx, m); err != nil {
			return err
		}
	}
	return s.awaitIdle(ctx)
}

// nextMove returns what the workload waits for, or the move proceed if it waits for nothing.
func (s *session) nextMove() Move {
	ro := s.rollout()
	switch {
	case len(s.newPods()) > 0:
		return readyOne
	case !s.params.HasRollout() && len(s.unavailablePods()) > 0 && s.Waits < maxWaits:
		return waitAnHour
	case ro == nil || ro.Spec.Paused || ro.Status.Abort: // only another move can continue it
	case len(ro.Status.PauseConditions) > 0 && !hasTimedPause(ro):
		return Move{Keyword: movePromote}
	case s.Waits >= maxWaits && stepOf(ro) == s.WaitingStep: // waiting does not help
	case len(ro.Status.PauseConditions) > 0 || s.hasRunningTimer(ro):
		return waitAnHour
	}
	return Move{Keyword: moveProceed}
}

var waitAnHour = Move{Arguments: moves.Arguments{Wait: new(scenario.Duration(time.Hour))}}

// maxWaits is how often the move proceed waits for one step to end.
const maxWaits = 4

func (s *session) countWait(m Move) {
	if step := stepOf(s.rollout()); m.Wait == nil || step != s.WaitingStep {
		s.Waits, s.WaitingStep = 0, step
	}
	if m.Wait != nil {
		s.Waits++
	}
}

func stepOf(ro *v1alpha1.Rollout) int32 {
	if ro == nil {
		return 0
	}
	return ptr.Deref(ro.Status.CurrentStepIndex, 0)
}

func hasTimedPause(ro *v1alpha1.Rollout) bool {
	blueGreen, canary := ro.Spec.Strategy.BlueGreen, ro.Spec.Strategy.Canary
	step := int(stepOf(ro))
	switch reason := ro.Status.PauseConditions[0].Reason; {
	case reason == v1alpha1.PauseReasonBlueGreenPause && blueGreen != nil:
		return blueGreen.AutoPromotionSeconds > 0 && ptr.Deref(blueGreen.AutoPromotionEnabled, true)
	case reason == v1alpha1.PauseReasonCanaryPauseStep && canary != nil && step < len(canary.Steps):
		return canary.Steps[step].Pause != nil && canary.Steps[step].Pause.Duration != nil
	}
	return false
}

// nested returns a patch that sets one field.
func nested(value any, path ...string) Manifest {
	out := Manifest{}
	_ = unstructured.SetNestedField(out, value, path...) // the map is empty
	return out
}

func (s *session) patchWorkload(ctx context.Context, patch Manifest) error {
	before := s.workload()
	if before == nil {
		return errSkipped
	}
	if err := s.mergePatch(ctx, s.params.Workload().Kind(), before.Name, patch, false); err != nil {
		return err
	}
	return s.skipIfUnchanged(before.ResourceVersion)
}

// skipIfUnchanged returns errSkipped if the workload still has a resource version.
func (s *session) skipIfUnchanged(version string) error {
	if now := s.workload(); now != nil && now.ResourceVersion == version {
		return errSkipped
	}
	return nil
}

func (s *session) update(ctx context.Context, _ Move) error {
	return s.deploy(ctx, slices.Max(s.Deployed)+1)
}

func (s *session) rollBack(ctx context.Context, m Move) error {
	version := cmp.Or(m.RollbackRevision, s.Deployed[max(len(s.Deployed)-2, 0)])
	if version == s.Deployed[len(s.Deployed)-1] || !slices.Contains(s.Deployed, version) {
		return errSkipped
	}
	return s.deploy(ctx, version)
}

// deploy changes the version label of the pod template, which is the Deployment's with workloadRef.
func (s *session) deploy(ctx context.Context, version int) error {
	s.Deployed = append(s.Deployed, version)
	patch := nested(fmt.Sprint("v", version), "spec", "template", "metadata", "labels", recording.VersionLabel)
	if name := tree.StringAt(s.params.find(KindRollout), "spec", "workloadRef", "name"); name != "" {
		return s.mergePatch(ctx, KindDeployment, name, patch, false)
	}
	return s.patchWorkload(ctx, patch)
}

func (s *session) scale(ctx context.Context, m Move) error {
	w := s.workload()
	if w == nil {
		return errSkipped
	}
	return s.patchWorkload(ctx, nested(int64(m.Replicas(int(ptr.Deref(w.Spec.Replicas, 1)))), "spec", "replicas"))
}

func (s *session) setPaused(ctx context.Context, m Move) error {
	return s.patchWorkload(ctx, nested(m.Keyword == moves.Pause, "spec", "paused"))
}

func (s *session) resync(ctx context.Context, _ Move) error {
	return s.patchWorkload(ctx, s.resyncPatch())
}

// resyncPatch returns a patch whose only effect is a reconcile.
func (s *session) resyncPatch() Manifest {
	s.Resyncs++
	return nested(strconv.Itoa(s.Resyncs), "metadata", "labels", "reckon.dev/resync")
}

// restartPods waits for a new second, because the controller restarts only the pods of earlier ones.
func (s *session) restartPods(ctx context.Context, _ Move) error {
	if !s.params.HasRollout() { // as kubectl does, but with a value that every run has
		s.Restarts++
		return s.patchWorkload(ctx, nested(strconv.Itoa(s.Restarts), "spec", "template", "metadata", "annotations",
			"kubectl.kubernetes.io/restartedAt"))
	}
	if err := s.awaitNextSecond(ctx, recording.ResourcePods); err != nil {
		return err
	}
	return s.patchWorkload(ctx, nested(s.Clock.Now().UTC().Format(time.RFC3339), "spec", "restartAt"))
}

// command returns a move that sends a command of the kubectl plugin. Both versions of a gate get the
// same requests, so it is always that of the newest release.
func command(send func(argorollouts.Commands, context.Context, *v1alpha1.Rollout) error) performFunc {
	return func(s *session, ctx context.Context, _ Move) error {
		before := s.rollout()
		if before == nil {
			return errSkipped
		}
		commands := argorollouts.Commands{Client: s.Client, UnpauseOnFullPromotion: true}
		if err := send(commands, ctx, before.DeepCopy()); err != nil {
			return err
		}
		if err := s.Recorder.Sync(ctx, recording.ResourceRollouts); err != nil {
			return err
		}
		return s.skipIfUnchanged(before.ResourceVersion)
	}
}

func (s *session) patch(ctx context.Context, m Move) error {
	workload := s.params.Workload()
	kind := cmp.Or(Manifest(m.Patch).Kind(), workload.Kind())
	name := cmp.Or(Manifest(m.Patch).Name(), workload.Name())
	changes := mergepatch.Apply(m.Patch, map[string]any{"kind": nil})
	live := s.reference(kind, name)
	if err := s.Client.Get(ctx, client.ObjectKeyFromObject(live), live); err != nil {
		s.Undo = append(s.Undo, undo{})
		return err
	}
	s.Undo = append(s.Undo, undo{kind, name, inverse(changes, live.Object)})
	return s.patchObject(ctx, kind, name, changes)
}

func (s *session) patchObject(ctx context.Context, kind, name string, patch Manifest) error {
	if kind == s.params.Workload().Kind() {
		return s.patchWorkload(ctx, patch)
	}
	return s.mergePatch(ctx, kind, name, patch, false)
}

// inverse returns the merge patch that restores the fields of old that patch changes.
func inverse(patch, old map[string]any) map[string]any {
	out := map[string]any{}
	for key, value := range patch {
		changes, changesMap := value.(map[string]any)
		oldMap, wasMap := old[key].(map[string]any)
		out[key] = old[key]
		if changesMap && wasMap {
			out[key] = inverse(changes, oldMap)
		}
	}
	return out
}

func (s *session) delete(ctx context.Context, m Move) error {
	return s.deleteDeclared(ctx, s.params.declared(m.Operand))
}

func (s *session) orphan(ctx context.Context, _ Move) error {
	return s.deleteDeclared(ctx, s.params.Workload(), client.PropagationPolicy(metav1.DeletePropagationOrphan))
}

func (s *session) deleteDeclared(ctx context.Context, declared Manifest, options ...client.DeleteOption) error {
	s.Undo = append(s.Undo, undo{Kind: declared.Kind(), Name: declared.Name()})
	if err := s.Client.Delete(ctx, s.reference(declared.Kind(), declared.Name()), options...); err != nil {
		return err
	}
	return s.Recorder.Sync(ctx)
}

func (s *session) dropReplicaSet(ctx context.Context, _ Move) error {
	version := fmt.Sprint("v", s.Deployed[len(s.Deployed)-1])
	for _, rs := range slices.Backward(inStableOrder[appsv1.ReplicaSet](s, recording.ResourceReplicaSets)) {
		if rs.Spec.Template.Labels[recording.VersionLabel] == version {
			return cmp.Or(s.Client.Delete(ctx, s.reference(kindReplicaSet, rs.Name)), s.Recorder.Sync(ctx))
		}
	}
	return errSkipped
}

func (s *session) revert(ctx context.Context, _ Move) error {
	if len(s.Undo) == 0 {
		return errSkipped
	}
	u := s.Undo[len(s.Undo)-1]
	s.Undo = s.Undo[:len(s.Undo)-1]
	switch {
	case u.Kind == "":
		return errSkipped
	case u.Patch != nil:
		return s.patchObject(ctx, u.Kind, u.Name, u.Patch)
	case u.Kind == s.params.Workload().Kind():
		s.Deployed = append(s.Deployed, 1)
	}
	return client.IgnoreAlreadyExists(s.createObject(ctx, s.params.declared(u.Kind+"/"+u.Name)))
}

func (s *session) setResult(_ context.Context, m Move) error {
	_, calls := s.endpoint.state()
	s.endpoint.setState(m.Operand, calls)
	return nil
}

// terminate terminates the objects one by one, so that their effects on the Rollout have an order.
func (s *session) terminate(ctx context.Context, _ Move) error {
	var result error = errSkipped
	for _, t := range s.timedObjects() {
		if t.kind != kindAnalysisRun && t.kind != kindExperiment {
			continue
		}
		err := s.mergePatch(ctx, t.kind, t.name, nested(true, "spec", "terminate"), false)
		if client.IgnoreNotFound(err) != nil {
			return err
		}
		if err := s.settle(ctx); err != nil {
			return err
		}
		result = nil
	}
	return result
}

// nothingMore performs a move that consists of the hand-over with which its step begins.
func (s *session) nothingMore(context.Context, Move) error { return nil }
