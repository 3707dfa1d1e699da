package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

type fields = map[string]any

// ApplyMove applies one simulated move to the cluster. It does not wait for the controller to
// react.
func (s *Executor) ApplyMove(ctx context.Context, stop rollouts.MoveResult) error {
	defer func() { s.previousRow, s.lastMoveAt = stop.Row, s.Stage.Clock.Now() }()
	if err := s.updateReadiness(ctx, stop.Move); err != nil {
		return err
	}
	if s.SendOverride != nil {
		return s.SendOverride(ctx, stop)
	}
	return s.Send(ctx, stop.Move)
}

// updateReadiness tells the simulated pods how many of them may be ready after mv.
func (s *Executor) updateReadiness(ctx context.Context, mv rollouts.RolloutMove) error {
	pods := s.Stage.Readiness
	if pods == nil || mv.Act == rollouts.ActElapse || mv.Act == rollouts.ActNone {
		return nil
	}
	for _, v := range s.Versions {
		if mv.Act == rollouts.ActRestart || s.Ramp > 0 && (mv.Act != rollouts.ActReady || v != mv.Version) {
			pods.Freeze(v)
		}
	}
	if mv.Act != rollouts.ActReady {
		return nil
	}
	defer pods.KeepReady(mv.Version, mv.Count)
	if left := s.Ramp - s.Stage.Clock.Since(s.lastMoveAt); left > 0 && mv.Count == s.previousRow.Available[mv.Version]+1 {
		return s.Stage.Sleep(ctx, left)
	}
	return nil
}

// SendFunc performs a move on a cluster. Only the namespace and name of ro are set.
type SendFunc func(s *Executor, ctx context.Context, ro *v1alpha1.Rollout) error

// Send applies mv to the cluster or to the controller process. Moves that only change pod readiness
// or let time pass need no action here.
func (s *Executor) Send(ctx context.Context, mv rollouts.RolloutMove) error {
	ro := &v1alpha1.Rollout{ObjectMeta: metav1.ObjectMeta{Namespace: s.Stage.Namespace, Name: s.names().rollout}}
	if send := s.SendFuncs[mv.Act]; send != nil {
		return send(s, ctx, ro)
	}
	switch mv.Act {
	case rollouts.ActNone, rollouts.ActReady, rollouts.ActElapse:
		return nil
	case rollouts.ActDeploy:
		return s.deploy(ctx, ro, mv.Version)
	case rollouts.ActSteps:
		return s.PatchSpec(ctx, ro, fields{"strategy": fields{"canary": fields{"steps": ToCanarySteps(mv.Steps)}}})
	case rollouts.ActReplicas:
		return s.PatchSpec(ctx, ro, fields{"replicas": mv.Count})
	case rollouts.ActWeight:
		return s.editWeight(ctx, mv.Count)
	case rollouts.ActPass:
		return s.endAnalyses(ctx, `{"spec":{"terminate":true}}`) // a terminated AnalysisRun without measurements counts as successful
	case rollouts.ActFail:
		return s.endAnalyses(ctx, `{"status":{"phase":"Failed","message":"the script says so"}}`)
	case rollouts.ActRestart:
		return s.PatchSpec(ctx, ro, fields{"restartAt": metav1.NewTime(s.Stage.Clock.Now())})
	case rollouts.ActStop:
		return s.Stage.Controller.Stop(ctx)
	case rollouts.ActKill:
		return s.Stage.Controller.Kill(ctx)
	case rollouts.ActController:
		if err := s.Stage.Controller.Stop(ctx); err != nil {
			return err
		}
		s.controllerVersion = cmp.Or(mv.Version, s.controllerVersion)
		return s.Stage.Controller.Start(ctx, s.controllerVersion)
	}
	return s.runCommand(ctx, ro, mv)
}

// runCommand fetches the Rollout and applies a spec edit or a kubectl plugin command to it.
func (s *Executor) runCommand(ctx context.Context, ro *v1alpha1.Rollout, mv rollouts.RolloutMove) error {
	if err := s.Stage.Client.Get(ctx, client.ObjectKeyFromObject(ro), ro); err != nil {
		return fmt.Errorf("the Rollout is not there: %w", err)
	}
	if mv.Act == rollouts.ActEdit {
		before := ro.DeepCopy()
		applySpec(&ro.Spec, *mv.Spec)
		return s.Stage.Client.Patch(ctx, ro, client.MergeFrom(before))
	}
	return SendCommand(ctx, argorollouts.NewCommands(s.Stage.Client, scenario.ModelVersion(s.controllerVersion)), mv.Act, ro)
}

// SendCommand sends the kubectl plugin command that corresponds to act.
func SendCommand(ctx context.Context, c argorollouts.Commands, act rollouts.MoveKind, ro *v1alpha1.Rollout) error {
	return map[rollouts.MoveKind]func(context.Context, *v1alpha1.Rollout) error{
		rollouts.ActPromote: c.Promote, rollouts.ActPromoteFull: c.PromoteFull, rollouts.ActSkipStep: c.SkipStep,
		rollouts.ActSkipAll: c.SkipAllSteps, rollouts.ActAbort: c.Abort, rollouts.ActRetry: c.Retry,
	}[act](ctx, ro)
}

func (s *Executor) deploy(ctx context.Context, o client.Object, version string) error {
	if s.UserRollout != nil && s.UserRollout.Workload != nil {
		o = s.UserRollout.Deployment()
	}
	if s.created {
		return s.PatchSpec(ctx, o, fields{"template": fields{"metadata": fields{"labels": fields{driver.VersionLabel: version}}}})
	}
	newest := s.controllerVersion
	for _, stop := range s.Stops { // install the CRDs of later releases before creating any object
		if mv := stop.Move; mv.Act == rollouts.ActController && scenario.IsNewerRelease(mv.Version, newest) {
			newest = mv.Version
			if err := s.Stage.Install(ctx, newest); err != nil {
				return err
			}
		}
	}
	s.created = true
	return s.create(ctx, s.Stage)
}

// PatchSpec merges the given fields into the spec of o.
func (s *Executor) PatchSpec(ctx context.Context, o client.Object, spec fields) error {
	body, err := json.Marshal(fields{"spec": spec})
	if err != nil {
		return err
	}
	o.SetNamespace(s.Stage.Namespace)
	if err := s.Stage.Client.Patch(ctx, o, client.RawPatch(types.MergePatchType, body)); err != nil {
		return fmt.Errorf("patching %s with %s: %w", o.GetName(), body, err)
	}
	return nil
}

// editWeight overwrites the VirtualService weights from manifests/rollback/services.yaml, as a
// client other than the controller would.
func (s *Executor) editWeight(ctx context.Context, weight int) error {
	const set = `{"op":"add","path":"/spec/http/1/route/%d/weight","value":%d}`
	vs := newIstioObject("VirtualService", RolloutName, nil)
	vs.SetNamespace(s.Stage.Namespace)
	return s.Stage.Client.Patch(ctx, vs,
		client.RawPatch(types.JSONPatchType, fmt.Appendf(nil, "["+set+","+set+"]", 0, 100-weight, 1, weight)))
}

// UnpinStable removes the pod template hash from the selector of the stable or active Service. That
// change does not trigger a reconcile (service/service.go:169, v1.8.2), so it waits for the
// controller's watch to catch up and then annotates the Rollout to trigger one.
func (s *Executor) UnpinStable(ctx context.Context, ro *v1alpha1.Rollout) error {
	name := cmp.Or(s.names().active, s.names().stable)
	if now := s.observe(); pingIsStable(&now.rollout) {
		name = s.names().canary
	}
	err := s.PatchSpec(ctx, &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: name}}, fields{"selector": fields{hashLabel: nil}})
	if err := cmp.Or(err, s.Stage.WaitUnchanged(ctx, Rollouts, settlePeriod, idleLimit)); err != nil {
		return err
	}
	return s.Stage.Client.Patch(ctx, ro,
		client.RawPatch(types.MergePatchType,
			fmt.Appendf(nil, `{"metadata":{"annotations":{"reckon.dev/woken":"%d"}}}`, s.Stage.Clock.Now().Unix())))
}

// endAnalyses applies patch to every AnalysisRun that has not completed.
func (s *Executor) endAnalyses(ctx context.Context, patch string) error {
	runs := &v1alpha1.AnalysisRunList{}
	if err := s.Stage.Client.List(ctx, runs, client.InNamespace(s.Stage.Namespace)); err != nil {
		return fmt.Errorf("listing the analyses: %w", err)
	}
	for _, run := range runs.Items {
		if run.Status.Phase.Completed() {
			continue
		}
		if err := s.Stage.Client.Patch(ctx, &run, client.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
			return fmt.Errorf("ending analysis %s: %w", run.Name, err)
		}
	}
	return nil
}
