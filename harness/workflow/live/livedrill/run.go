package livedrill

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/live/livewatch"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// EndedEarlyError explains why a drill ended before its last move.
type EndedEarlyError struct {
	Reason string
	// Deliberate reports that the user, or a guard that the user set, stopped the drill.
	Deliberate bool
}

func (e *EndedEarlyError) Error() string { return e.Reason }

func stopped(format string, args ...any) error {
	return &EndedEarlyError{Reason: fmt.Sprintf(format, args...), Deliberate: true}
}

func stoppedByAnnotation(why string) error {
	return stopped("the annotation %s was set: %s", StopAnnotation, why)
}

// IsDeliberateStop reports whether err includes a deliberate stop.
func IsDeliberateStop(err error) bool {
	ended, ok := errors.AsType[*EndedEarlyError](err)
	return ok && ended.Deliberate
}

// Result holds the verdict of a drill on the user's cluster, and the state in which the Rollout was
// left.
type Result struct {
	Dir engine.RunDir
	// JudgedRun holds the judged run. It has no outcome if the drill ended before anything happened to
	// the Rollout.
	JudgedRun report.RunData
	// RestoredState describes the state in which the Rollout was left. It is empty if the drill did not
	// start or the restore failed.
	RestoredState string
}

// Execute runs the drill if its plan has the given hash. It always tries to undo its changes. If
// that fails, the error is a CleanupError.
func (d *Drill) Execute(ctx context.Context, hash string) (out Result, err error) {
	if out.Dir, err = d.CreateRunDir(); err != nil {
		return out, err
	}
	defer func() {
		if out.JudgedRun.Verdict.Outcome == "" { // The drill produced no verdict, so its directory is not kept.
			err = errors.Join(err, os.RemoveAll(string(out.Dir)))
		}
	}()
	drillCtx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	rec, err := d.StartRecording(drillCtx, livewatch.RawRecordingPath(out.Dir), fail)
	if err != nil {
		return out, err
	}
	t, p, err := d.prepare(drillCtx, rec, filepath.Base(string(out.Dir)), hash)
	if err != nil {
		return out, errors.Join(err, rec.Close(ctx))
	}
	defer t.journal.lock.Release()
	go d.watchStopAnnotation(drillCtx, fail, rec)
	go d.monitorConnection(drillCtx, fail)
	endErr := d.moves(drillCtx, t, p)
	if ctx.Err() != nil && errors.Is(endErr, context.Cause(ctx)) {
		endErr = stopped("%v", context.Cause(ctx))
	}
	switch {
	case IsDeliberateStop(endErr):
		rec.RecordFault(recording.FaultStop, endErr.Error())
		d.Logf("stopping: %v", endErr)
	case endErr != nil:
		rec.RecordFault("drill", endErr.Error())
		d.Logf("the drill ended early: %v", endErr)
	}
	var leftErr error
	out.RestoredState, leftErr = d.restore(context.WithoutCancel(ctx), t)
	if err := rec.Close(ctx); err != nil {
		return out, errors.Join(endErr, leftErr, err)
	}
	out.JudgedRun, err = d.Judge(out.Dir, rec, d.Name)
	if errors.Is(err, infer.ErrNoMoves) {
		err = nil
	}
	return out, errors.Join(endErr, leftErr, err)
}

// prepare verifies the plan's hash, the share of evicted pods and the RBAC permissions, and locks the
// undo journal. The caller must release the lock.
func (d *Drill) prepare(ctx context.Context, rec *livewatch.NamespaceRecorder, id, hash string) (*target, *Plan, error) {
	t, err := d.target(rec, writesOf(d.Namespace, d.Name, d.Script))
	if err != nil {
		return nil, nil, err
	}
	p, now, err := d.plan(ctx, t)
	if err != nil {
		return nil, nil, err
	}
	if p.Hash() != hash {
		return nil, nil, trust.Refuse("the plan has changed: its hash is %s, not %s; review it again with `reckon plan`", p.Hash(), hash)
	}
	if err := d.checkEvictedShare(p); err != nil {
		return nil, nil, err
	}
	missing, err := d.Access.MissingPermissions(ctx, RequiredPermissions(d.Namespace, d.Name, d.Script))
	if err != nil {
		return nil, nil, err
	}
	if len(missing) > 0 {
		return nil, nil, d.Access.PermissionError(missing)
	}
	if t.original, err = t.get(ctx); err != nil {
		return nil, nil, err
	}
	t.id = id
	t.journal = &Journal{
		ClusterUID: d.Access.KubeSystemUID, KubeContext: d.Access.Context, Namespace: d.Namespace, RolloutName: d.Name,
		RolloutUID: string(t.original.GetUID()), ArgoRolloutsVersion: d.ArgoRolloutsVersion, OriginalTemplateHash: now.DesiredHash,
	}
	if err := t.journal.begin(d.JournalDir); err != nil {
		return nil, nil, trust.Refuse("%s/%s: %v", d.Namespace, d.Name, err)
	}
	return t, p, nil
}

// moves runs the steps of the plan in order.
func (d *Drill) moves(ctx context.Context, t *target, p *Plan) error {
	d.Logf("running plan %s: about %s, plus pod start-up", p.Hash(), p.PredictedDuration())
	w := &supervisor{drill: d, target: t}
	for i, phase := range d.Script.Phases(nil) { // the plan holds the weights to wait for
		if err := d.startStep(ctx, w, phase.Move, p.Steps[i].Title(i), p.Steps[i]); err != nil {
			return err
		}
		if phase.SkipWait {
			continue
		}
		err := t.follow(ctx, func(now *infer.RolloutState, r *infer.MoveDetector, steady time.Duration) (bool, error) {
			return t.settled(now, steady, p.Steps[i].UntilCanaryWeight), w.check(now, r)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// startStep announces a move and makes it, or waits until the user has made it.
func (d *Drill) startStep(ctx context.Context, w *supervisor, m rolloutscript.ScriptMove, title string, step PlanStep) error {
	if m.PerformedBy != "" {
		d.Logf("%s: waiting for you to %s", title, instruction(m))
		return w.awaitExternalMove(ctx, m)
	}
	if skippedWhenIdle(m) {
		idle, err := w.target.isIdle(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", title, cause(ctx, err))
		}
		if idle {
			d.Logf("%s (skipped: no update is in progress)", title)
			return nil
		}
	}
	d.Logf("%s (about %s)", title, max(step.PredictedDuration(), time.Second))
	if m.Wait != nil {
		return d.sleep(ctx, m.Wait.AsTimeDuration())
	}
	var err error
	if m.Evict != nil {
		err = w.target.evict(ctx, m, step.EvictedPods)
	} else {
		err = w.target.make(ctx, m)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", title, cause(ctx, err))
	}
	return nil
}

func cause(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

func (d *Drill) sleep(ctx context.Context, long time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-d.Clock.After(long):
		return nil
	}
}

// supervisor checks a running drill for reasons to stop it: another client changed the Rollout, or a
// guard exceeded its limit.
type supervisor struct {
	drill  *Drill
	target *target
	// known is the number of observed changes to the Rollout that have already been checked.
	known int
	// awaited is the move that the user must make, and arrived is true once it was observed.
	awaited *rolloutscript.ScriptMove
	arrived bool
}

// awaitExternalMove waits until the user or Git makes the move.
func (w *supervisor) awaitExternalMove(ctx context.Context, m rolloutscript.ScriptMove) error {
	m.PerformedBy = ""
	w.awaited, w.arrived = &m, false
	defer func() { w.awaited = nil }()
	return w.target.follow(ctx, func(now *infer.RolloutState, r *infer.MoveDetector, _ time.Duration) (bool, error) {
		err := w.check(now, r)
		return w.arrived, err
	})
}

// hpaFieldManager is the field manager of a HorizontalPodAutoscaler's writes.
const hpaFieldManager = "kube-controller-manager"

// check returns an error if another client changed the Rollout unexpectedly, or if a guard is
// exceeded and the gate is set to abort.
func (w *supervisor) check(now *infer.RolloutState, r *infer.MoveDetector) error {
	acts := r.Moves()
	for ; w.known < len(acts) && acts[w.known].IsResolved(); w.known++ {
		a := acts[w.known]
		switch {
		case w.target.wrote.has(a.ResourceVersion) || a.FieldManager == trust.FieldManager:
		case a.Move.ScaleTo != nil && a.FieldManager == hpaFieldManager:
			w.drill.Logf("%s", a)
		case w.awaited != nil && w.matches(a):
			w.drill.Logf("observed: %s", a)
			w.arrived = true
		default:
			return fmt.Errorf("%w: %s", errInterference, a)
		}
	}
	if why := r.StopReason(); why != "" {
		return fmt.Errorf("%w: %s", errInterference, why)
	}
	if !w.drill.Gate.AbortOnBrokenGuard {
		return nil
	}
	for _, g := range now.Params.GuardsBeforeFirstMove(now.Rules, w.drill.GuardLimits) {
		if g.IsPredictedUnsafe() {
			return stopped("guard %s exceeded its limit: %g, limit %g", g.ID, *g.PredictedWorst, g.Limit)
		}
	}
	return nil
}

// errInterference makes a run invalid.
var errInterference = errors.New("another client changed the Rollout during the drill")

// matches reports whether an observed move is the one that the drill is waiting for. Any change of
// the canary steps matches, but a replica count or revision that the drill specifies must be equal.
func (w *supervisor) matches(a infer.ObservedMove) bool {
	switch want := *w.awaited; {
	case want.Steps != nil || want.Keyword == rolloutscript.MoveDropLastWeight:
		return a.Move.Steps != nil
	case want.ScaleTo != nil:
		return a.Move.ScaleTo != nil && *a.Move.ScaleTo == *want.ScaleTo
	case want.Keyword == moves.Update: // A Git sync may apply an older template, which is detected as a rollback.
		return a.Move.Keyword == moves.Update || a.Move.Keyword == moves.RollBack
	default:
		return a.Move.Keyword == want.Keyword && (want.RollbackRevision == 0 || a.Move.RollbackRevision == want.RollbackRevision)
	}
}

// watchStopAnnotation cancels the drill as soon as the Rollout gets the annotation reckon.dev/stop.
func (d *Drill) watchStopAnnotation(ctx context.Context, fail context.CancelCauseFunc, rec *livewatch.NamespaceRecorder) {
	var why string
	_, err := rec.WaitForObject(ctx, recording.ResourceRollouts, d.Namespace, func(s recorder.ObjectState) bool {
		var v struct {
			Metadata struct{ Annotations map[string]string }
		}
		if s.Name != d.Name || json.Unmarshal(s.Body, &v) != nil {
			return false
		}
		text, annotated := v.Metadata.Annotations[StopAnnotation]
		why = text
		return annotated
	})
	if err == nil {
		fail(stoppedByAnnotation(why))
	}
}

// During a drill, the API server is probed every heartbeatInterval. The drill ends if it is
// unreachable for heartbeatTimeout.
const (
	heartbeatInterval = 5 * time.Second
	heartbeatTimeout  = 30 * time.Second
)

// monitorConnection ends the drill if the cluster becomes unreachable.
func (d *Drill) monitorConnection(ctx context.Context, fail context.CancelCauseFunc) {
	kube, err := clientset.NewForConfig(trust.WithResponseTimeout(d.Access.RESTConfig(), heartbeatInterval))
	if err != nil {
		fail(err)
		return
	}
	for last := d.Clock.Now(); d.sleep(ctx, heartbeatInterval) == nil; {
		_, err := kube.CoreV1().RESTClient().Get().AbsPath("/version").DoRaw(ctx)
		if err == nil {
			last = d.Clock.Now()
		} else if d.Clock.Since(last) > heartbeatTimeout {
			fail(&EndedEarlyError{Reason: fmt.Sprintf("the cluster %s stopped responding: %v", d.Access.Context, err)})
			return
		}
	}
}
