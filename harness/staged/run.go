package staged

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"reckon.dev/reckon/harness/clientset"
	"reckon.dev/reckon/harness/engine"
	"reckon.dev/reckon/harness/record"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/trust"
	"reckon.dev/reckon/harness/witness"
	"reckon.dev/reckon/scenarios/moves"
	"reckon.dev/reckon/scenarios/rollout"
	"reckon.dev/reckon/scenarios/seen"
)

// An EndedError says what ended a drill before its last move.
type EndedError struct{ Why string }

func (e *EndedError) Error() string { return e.Why }

func ended(format string, args ...any) error { return &EndedError{fmt.Sprintf(format, args...)} }

// Play makes the moves if its plan has a hash. It puts back what it changed, however it ends;
// where that fails, the error is a LeftError.
func (d *Drill) Play(ctx context.Context, hash string) (dir engine.RunDir, out report.Run, err error) {
	if dir, err = d.Dir(); err != nil {
		return "", out, err
	}
	defer func() {
		if out.Verdict.Outcome == "" { // nothing was done that could be judged
			err = errors.Join(err, os.RemoveAll(string(dir)))
		}
	}()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	tape, err := d.Record(ctx, witness.Raw(dir), fail)
	if err != nil {
		return dir, out, err
	}
	endErr, leftErr, begun := d.play(ctx, fail, tape, filepath.Base(string(dir)), hash)
	if err := tape.Close(ctx); err != nil {
		return dir, out, errors.Join(endErr, leftErr, err)
	}
	if !begun {
		return dir, out, errors.Join(endErr, leftErr)
	}
	out, err = d.Judge(dir, tape, d.Name)
	if errors.Is(err, seen.ErrNothing) {
		err = nil
	}
	return dir, out, errors.Join(endErr, leftErr, err)
}

// play makes the moves, and then leaves the Rollout as it was. Begun: a move was made.
func (d *Drill) play(ctx context.Context, fail context.CancelCauseFunc, tape *witness.Tape, id, hash string) (endErr, leftErr error, begun bool) {
	t, err := d.target(ctx, tape)
	if err != nil {
		return err, nil, false
	}
	p, now, err := d.plan(ctx, t)
	if err != nil {
		return err, nil, false
	}
	if p.Hash() != hash {
		return trust.Refuse("the plan has the hash %s, not %s: look at `reckon plan` again", p.Hash(), hash), nil, false
	}
	if lacks, err := d.Access.Missing(ctx, Rights(d.Namespace, d.Name, d.Script)); err != nil || len(lacks) > 0 {
		return errors.Join(err, d.Access.Lacks(lacks)), nil, false
	}
	o, err := t.get(ctx)
	if err != nil {
		return err, nil, false
	}
	t.id = id
	t.journal = &Journal{
		Cluster: d.Access.UID, Context: d.Access.Context, Namespace: d.Namespace, Name: d.Name, UID: string(o.GetUID()), Version: d.Version, Hash: now.Wanted,
	}
	if err := t.journal.begin(d.Journals); err != nil {
		return trust.Refuse("%s/%s: %v", d.Namespace, d.Name, err), nil, false
	}
	defer t.journal.lock.Release()
	go d.lever(ctx, fail, tape)
	go d.pulse(ctx, fail)
	endErr = d.moves(ctx, t)
	if endErr != nil {
		tape.Fault("drill", endErr.Error())
		d.Say("ended: %v", endErr)
	}
	return endErr, d.restore(context.WithoutCancel(ctx), t), true
}

// moves makes one after the other.
func (d *Drill) moves(ctx context.Context, t *target) error {
	w := &warden{drill: d, target: t}
	for _, leg := range d.Script.Legs() {
		if leg.Move.By != "" {
			if err := w.others(ctx, leg); err != nil {
				return err
			}
		} else {
			d.Say("%s", leg.Title)
			if wait := leg.Move.Wait; wait != nil {
				if err := d.sleep(ctx, wait.Std()); err != nil {
					return err
				}
			} else if err := t.make(ctx, leg.Move); err != nil {
				return fmt.Errorf("%s: %w", leg.Title, cause(ctx, err))
			}
		}
		if leg.Hurried {
			continue
		}
		err := t.follow(ctx, func(now *seen.Standing, r *seen.Reader, calm time.Duration) (bool, error) {
			return t.settled(now, calm, leg.Until), w.look(now, r)
		})
		if err != nil {
			return err
		}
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

// A warden looks after what others do.
type warden struct {
	drill  *Drill
	target *target
	// known is how many acts were looked at.
	known int
	// awaited is what somebody else is to do, and came says that it was done.
	awaited *rollout.Move
	came    bool
}

// others waits for a move that is not ours.
func (w *warden) others(ctx context.Context, leg rollout.Leg) error {
	w.drill.Say("%s: waiting for it", leg.Title)
	wanted := leg.Move
	wanted.By = ""
	w.awaited, w.came = &wanted, false
	defer func() { w.awaited = nil }()
	return w.target.follow(ctx, func(now *seen.Standing, r *seen.Reader, _ time.Duration) (bool, error) {
		err := w.look(now, r)
		return w.came, err
	})
}

// autoscalerWrites is who scales for a HorizontalPodAutoscaler.
const autoscalerWrites = "kube-controller-manager"

// look ends the drill where somebody else writes what it holds, or where a guard breaks that is
// to end it.
func (w *warden) look(now *seen.Standing, r *seen.Reader) error {
	acts := r.Acts()
	for ; w.known < len(acts) && acts[w.known].Known(); w.known++ {
		a := acts[w.known]
		switch {
		case w.target.wrote.has(a.RV) || a.By == trust.Writer:
		case a.Move.Scale != nil && a.By == autoscalerWrites:
			w.drill.Say("%s", a)
		case w.awaited != nil && w.matches(a):
			w.drill.Say("it came: %s", a)
			w.came = true
		default:
			return fmt.Errorf("%w: %s", errInterference, a)
		}
	}
	if why := r.Cut(); why != "" {
		return fmt.Errorf("%w: %s", errInterference, why)
	}
	if !w.drill.Gate.Abort {
		return nil
	}
	for _, g := range now.Params.Now(now.Rules, w.drill.Guards) {
		if *g.Expected > g.Limit {
			return ended("guard %s is broken: %g, the limit is %g", g.ID, *g.Expected, g.Limit)
		}
	}
	return nil
}

// errInterference makes a run invalid.
var errInterference = errors.New("somebody else changed what the drill holds")

// matches says whether an act is what was awaited. Which steps or replicas come is up to
// who makes them, unless the script says so.
func (w *warden) matches(a seen.Act) bool {
	switch want := *w.awaited; {
	case want.Steps != nil || want.Word == rollout.DropWeight:
		return a.Move.Steps != nil
	case want.Scale != nil:
		return a.Move.Scale != nil && *a.Move.Scale == *want.Scale
	case want.Word == rollout.Update: // by git that may be an older template
		return a.Move.Word == rollout.Update || a.Move.Word == rollout.RollBack
	default:
		return a.Move.Word == want.Word && (want.Revision == 0 || a.Move.Revision == want.Revision)
	}
}

// lever ends the drill as soon as somebody pulls it.
func (d *Drill) lever(ctx context.Context, fail context.CancelCauseFunc, tape *witness.Tape) {
	var why string
	_, err := tape.Wait(ctx, moves.Rollouts, d.Namespace, func(s record.State) bool {
		var v struct {
			Metadata struct{ Annotations map[string]string }
		}
		if s.Name != d.Name || json.Unmarshal(s.Body, &v) != nil {
			return false
		}
		text, pulled := v.Metadata.Annotations[Lever]
		why = text
		return pulled
	})
	if err == nil {
		fail(ended("the annotation %s was set: %s", Lever, why))
	}
}

// How often the server is asked for a sign of life, and for how long there may be none.
const (
	pulse = 5 * time.Second
	lost  = 30 * time.Second
)

// pulse ends the drill where the cluster cannot be reached any more.
func (d *Drill) pulse(ctx context.Context, fail context.CancelCauseFunc) {
	kube, err := clientset.NewForConfig(d.Access.Config())
	if err != nil {
		fail(err)
		return
	}
	for last := d.Clock.Now(); d.sleep(ctx, pulse) == nil; {
		ask, cancel := context.WithTimeout(ctx, pulse)
		_, err := kube.CoreV1().RESTClient().Get().AbsPath("/version").DoRaw(ask)
		cancel()
		if err == nil {
			last = d.Clock.Now()
		} else if d.Clock.Since(last) > lost {
			fail(ended("%s does not answer any more: %v", d.Access.Context, err))
			return
		}
	}
}
