package livedrill

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// restoreTimeout limits a restore. After that, the user must run `reckon clean`.
const backLimit = 15 * time.Minute

// restoreProgress is the interval of progress lines while a restore waits for the controller.
const restoreProgress = 10 * time.Second

// restore undoes the drill's changes, waits for steady state, and describes the Rollout as it then
// reads it from the server. It keeps later changes by other clients. The error is a LeftError.
func (d *Drill) restore(ctx context.Context, t *target) (string, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, backLimit, fmt.Errorf("it did not come to rest within %s", backLimit))
	defer cancel()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	go d.pulse(ctx, fail)
	final, err := d.back(ctx, t)
	if err == nil {
		err = t.journal.end()
	}
	if err == nil {
		return describeRestore(t.journal, t.original, final), nil
	}
	return "", &cluster.LeftError{
		What: fmt.Sprintf("what a drill changed of %s/%s", d.Namespace, d.Name), Remedy: cluster.Clean + " --context " + d.Access.Context, Err: cause(ctx, err),
	}
}

// restoreFields restores one field at a time, in the order that the model finds safest, and returns
// the Rollout's final state.
func (d *Drill) back(ctx context.Context, t *target) (*unstructured.Unstructured, error) {
	readOnly := len(writesOf(d.Namespace, d.Name, d.Script)) == 0
	for range mostSteps {
		o, err := t.get(ctx)
		if err != nil || readOnly || string(o.GetUID()) != t.journal.UID {
			return o, err
		}
		now, _, err := t.standing()
		if err != nil {
			return nil, err
		}
		next := wayOut(now, d, t.journal, t.journal.fieldsOwnedBy(ours, o))
		if next == nil {
			return o, nil
		}
		d.Say("restoring: %s", next.move)
		if err := next.make(ctx, t); err != nil {
			return nil, err
		}
		reported := d.Clock.Now()
		if err := t.follow(ctx, func(now *infer.Standing, _ *infer.Reader, steady time.Duration) (bool, error) {
			if d.Clock.Since(reported) >= restoreProgress {
				reported = d.Clock.Now()
				d.Say("restoring: %s", describeWait(now))
			}
			return next.hurried || t.settled(now, steady, nil), nil
		}); err != nil {
			return nil, err
		}
	}
	return nil, errors.New("its controller does not come back to what was found")
}

// describeWait states what a Rollout that is not in steady state is waiting for.
func describeWait(now *infer.Standing) string {
	if now.Stable == now.Wanted {
		return fmt.Sprintf("version %s has all traffic; waiting for the ReplicaSets to finish scaling", now.Stable)
	}
	return fmt.Sprintf("version %s has reached %d %% of the traffic; waiting for its pods and pauses", now.Wanted, now.Weight)
}

// describeRestore states what was restored and what still differs. Original may be nil.
func describeRestore(j *Journal, original, final *unstructured.Unstructured) string {
	name := j.Namespace + "/" + j.Name
	if string(final.GetUID()) != j.UID {
		return name + " was deleted and created again, so nothing was restored."
	}
	var differing []string
	for _, f := range j.fieldsOwnedBy(theirs, final) {
		differing = append(differing, strings.Join(f.Path, "."))
	}
	if original != nil {
		differing = specDifferences(original, final)
	}
	var text string
	switch {
	case len(differing) > 0:
		text = fmt.Sprintf("No change by Reckon is left in the spec of %s. Another client changed %s, which Reckon did not revert.", name, strings.Join(differing, " and "))
	case original != nil:
		text = fmt.Sprintf("Restored %s: the spec is the same as before the drill.", name)
	default:
		text = fmt.Sprintf("Restored %s: every field that the drill changed has its original value.", name)
	}
	if phase, _, _ := unstructured.NestedString(final.Object, "status", "phase"); phase != "" {
		text += " The Rollout is " + phase + "."
	}
	return text
}

// specDifferences names the fields in which the specs of two Rollouts differ.
func specDifferences(a, b *unstructured.Unstructured) []string {
	a, b = a.DeepCopy(), b.DeepCopy()
	var out []string
	for _, path := range [][]string{templateField, stepsField, replicasField, {"spec"}} {
		x, _, _ := unstructured.NestedFieldNoCopy(a.Object, path...)
		y, _, _ := unstructured.NestedFieldNoCopy(b.Object, path...)
		if !reflect.DeepEqual(x, y) {
			out = append(out, strings.Join(path, "."))
		}
		unstructured.RemoveNestedField(a.Object, path...)
		unstructured.RemoveNestedField(b.Object, path...)
	}
	return out
}

// maxRestoreSteps exceeds what any restore needs: three fields, each followed by a promotion.
const mostSteps = 10

// restoreStep restores one field or sends one command.
type step struct {
	move    rollout.Move
	field   *Field
	hurried bool
}

func (s step) make(ctx context.Context, t *target) error {
	if s.field == nil {
		return t.make(ctx, s.move)
	}
	return t.change(ctx, s.field.Path, func(*unstructured.Unstructured) (any, error) {
		var found any
		return found, json.Unmarshal(s.field.Found, &found)
	})
}

// nextRestoreStep returns the first step of the restore order that the model finds safest, or nil
// if nothing remains.
func wayOut(now *infer.Standing, d *Drill, j *Journal, todo []Field) *step {
	var steps []step
	// On a tie, prefer the order that restores the pod template first.
	todo = slices.SortedStableFunc(slices.Values(todo), func(a, b Field) int { return cmp.Compare(rank(a), rank(b)) })
	for i := range todo {
		steps = append(steps, step{move: moveOf(now.Params, j, todo[i]), field: &todo[i]})
	}
	// Never promote another client's update.
	mine := now.Wanted == j.Hash || slices.ContainsFunc(todo, func(f Field) bool { return slices.Equal(f.Path, templateField) })
	all := ways(steps, mine)
	best := slices.MinFunc(all, func(a, b []step) int { return d.cost(now.Params, a).compare(d.cost(now.Params, b)) })
	if len(best) == 0 {
		return nil
	}
	return &best[0]
}

func rank(f Field) int {
	if slices.Equal(f.Path, templateField) {
		return 0
	}
	return 1
}

// moveOf returns the model's move that corresponds to restoring field f.
func moveOf(p *rollout.Params, j *Journal, f Field) rollout.Move {
	switch {
	case slices.Equal(f.Path, stepsField):
		steps := rolloutspec.Steps{}
		_ = json.Unmarshal(f.Found, &steps) // parsed when the drill started
		return rollout.Move{Details: rollout.Details{Steps: &steps}}
	case slices.Equal(f.Path, replicasField):
		replicas := 1
		_ = json.Unmarshal(f.Found, &replicas) // null keeps the default
		return rollout.Move{Details: rollout.Details{Scale: &replicas}}
	}
	for _, rs := range p.Found.World.Sets {
		if p.Found.Hashes[rs.Version] == j.Hash {
			return rollout.Move{Word: rollout.RollBack, Revision: rs.Revision}
		}
	}
	return rollout.Move{Word: rollout.Update} // its ReplicaSet is gone
}

// restoreOrders returns every order of the steps. If promote is true, it adds variants with a full
// promotion at the end or right after the pod template is restored.
func ways(steps []step, promote bool) [][]step {
	full := step{move: rollout.Move{Word: rollout.PromoteFull}}
	if len(steps) == 0 && promote {
		return [][]step{nil, {full}}
	}
	if len(steps) == 0 {
		return [][]step{nil}
	}
	var out [][]step
	for i, first := range steps {
		rest := slices.Concat(steps[:i], steps[i+1:])
		for _, way := range ways(rest, promote) {
			out = append(out, append([]step{first}, way...))
			if first.field != nil && slices.Equal(first.field.Path, templateField) && !slices.ContainsFunc(way, func(s step) bool { return s.field == nil }) {
				hurried, at := first, full
				hurried.hurried, at.move.AtOnce = true, true
				out = append(out, append([]step{hurried, at}, way...))
			}
		}
	}
	return out
}

// cost ranks a restore order by the model's prediction: whether it needs manual promotion (waits),
// by how much it exceeds guards (harm), and its number of steps.
type cost struct {
	waits, steps int
	harm         float64
}

func (c cost) compare(other cost) int {
	return cmp.Or(cmp.Compare(c.waits, other.waits), cmp.Compare(c.harm, other.harm), cmp.Compare(c.steps, other.steps))
}

func (d *Drill) cost(p *rollout.Params, way []step) cost {
	out := cost{steps: len(way)}
	if len(way) == 0 {
		if left := p.Found.World.Status; left.Current != left.Stable {
			out.waits = 1
		}
		return out
	}
	var script rollout.Script
	for _, s := range way {
		script = append(script, s.move)
	}
	on := p.On(script)
	guards, err := on.Worst(d.Version, d.Guards)
	if err != nil {
		return cost{waits: 2} // the model cannot simulate this order
	}
	for _, g := range guards {
		out.harm += max(0, *g.Expected-g.Limit)
	}
	lefts := on.Lefts(d.Version, d.Guards)
	if last := lefts[len(lefts)-1]; last.Stable != last.Wanted {
		out.waits = 1
	}
	return out
}

// Clean undoes the changes of unfinished drills. open returns a Drill with access to a journal's
// Rollout, or an error if access is denied.
func Clean(ctx context.Context, journals []*Journal, open func(*Journal) (*Drill, error)) error {
	var errs []error
	for _, j := range journals {
		errs = append(errs, clean(ctx, j, open))
	}
	return errors.Join(errs...)
}

func clean(ctx context.Context, j *Journal, open func(*Journal) (*Drill, error)) error {
	if err := j.hold(); err != nil {
		return trust.Refuse("%s/%s: %v", j.Namespace, j.Name, err)
	}
	defer j.lock.Release()
	d, err := open(j)
	if err != nil {
		return err
	}
	d.Script = rollout.Script{{Word: rollout.Update}} // an update allows every write that a restore needs
	tape, err := d.Record(ctx, os.DevNull, func(error) {})
	if err != nil {
		return err
	}
	t, err := d.target(tape, writesOf(d.Namespace, d.Name, d.Script))
	if err != nil {
		return errors.Join(err, tape.Close(ctx))
	}
	t.journal = j
	d.Say("undoing an unfinished drill on %s/%s", j.Namespace, j.Name)
	restored, err := d.restore(ctx, t)
	if err == nil {
		d.Say("%s", restored)
	}
	return errors.Join(err, tape.Close(ctx))
}
