package livedrill

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// restoreTimeout limits how long Reckon tries to undo a drill's changes. After that, the user must run
// `reckon clean`.
const restoreTimeout = 15 * time.Minute

// restoreProgress is the interval of progress lines while a restore waits for the controller.
const restoreProgress = 10 * time.Second

// restore undoes the drill's changes and waits until the Rollout is idle. It keeps changes that other
// clients made later. It returns a description of the final state for the user, or a
// *cluster.CleanupError.
func (d *Drill) restore(ctx context.Context, t *target) (string, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, restoreTimeout,
		fmt.Errorf("the Rollout did not reach a steady state within %s", restoreTimeout))
	defer cancel()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	go d.monitorConnection(ctx, fail)
	final, err := d.restoreFields(ctx, t)
	if err == nil {
		err = t.journal.end()
	}
	if err == nil {
		return describeRestore(t.journal, t.original, final) + t.evicted.describe(), nil
	}
	return "", &cluster.CleanupError{
		Resources:      fmt.Sprintf("the drill's changes to %s/%s", d.Namespace, d.Name),
		CleanupCommand: cluster.CleanCommand + " --context " + d.Access.Context, Err: cause(ctx, err),
	}
}

// restoreFields restores one field at a time, in the order that the model finds safest, and returns
// the Rollout's final state.
func (d *Drill) restoreFields(ctx context.Context, t *target) (*unstructured.Unstructured, error) {
	readOnly := len(writesOf(d.Namespace, d.Name, d.Script)) == 0
	for range maxRestoreSteps {
		o, err := t.get(ctx)
		if err != nil || readOnly || string(o.GetUID()) != t.journal.RolloutUID {
			return o, err
		}
		now, _, err := t.currentState()
		if err != nil {
			return nil, err
		}
		next := nextRestoreStep(now, d, t.journal, t.journal.fieldsOwnedBy(ownerReckon, o))
		if next == nil {
			return o, nil
		}
		d.Logf("restoring: %s", next.move)
		if err := next.make(ctx, t); err != nil {
			return nil, err
		}
		reported := d.Clock.Now()
		if err := t.follow(ctx, func(now *infer.RolloutState, _ *infer.MoveDetector, steady time.Duration) (bool, error) {
			if d.Clock.Since(reported) >= restoreProgress {
				reported = d.Clock.Now()
				d.Logf("restoring: %s", describeWait(now))
			}
			return next.hurried || t.settled(now, steady, nil), nil
		}); err != nil {
			return nil, err
		}
	}
	return nil, errors.New("the controller did not return the Rollout to its original state")
}

// describeWait states what a Rollout that is not in steady state is waiting for.
func describeWait(now *infer.RolloutState) string {
	if now.StableHash == now.DesiredHash {
		return fmt.Sprintf("version %s has all traffic; waiting for the ReplicaSets to finish scaling", now.StableHash)
	}
	return fmt.Sprintf("version %s has reached %d %% of the traffic; waiting for its pods and pauses", now.DesiredHash, now.CanaryWeight)
}

// describeRestore states what was restored and what still differs. Original may be nil.
func describeRestore(j *Journal, original, final *unstructured.Unstructured) string {
	name := j.Namespace + "/" + j.RolloutName
	if string(final.GetUID()) != j.RolloutUID {
		return name + " was deleted and created again, so nothing was restored."
	}
	var differing []string
	for _, f := range j.fieldsOwnedBy(ownerOther, final) {
		differing = append(differing, strings.Join(f.Path, "."))
	}
	if original != nil {
		differing = specDifferences(original, final)
	}
	var text string
	switch {
	case len(differing) > 0:
		text = fmt.Sprintf("No change by Reckon is left in the spec of %s. Another client changed %s, which Reckon did not revert.",
			name, strings.Join(differing, " and "))
	case original != nil:
		text = fmt.Sprintf("Restored %s: the spec is the same as before the drill.", name)
	default:
		text = fmt.Sprintf("Restored %s: every field that the drill changed has its original value.", name)
	}
	if phase := tree.StringAt(final.Object, "status", "phase"); phase != "" {
		text += " The Rollout is " + phase + "."
	}
	return text
}

// specDifferences names the fields in which the specs of two Rollouts differ.
func specDifferences(a, b *unstructured.Unstructured) []string {
	a, b = a.DeepCopy(), b.DeepCopy()
	var out []string
	for _, path := range [][]string{templateField, stepsField, replicasField, {"spec"}} {
		if !reflect.DeepEqual(tree.Field(a.Object, path...), tree.Field(b.Object, path...)) {
			out = append(out, strings.Join(path, "."))
		}
		unstructured.RemoveNestedField(a.Object, path...)
		unstructured.RemoveNestedField(b.Object, path...)
	}
	return out
}

// maxRestoreSteps limits the steps for undoing a drill. At most six are needed: three fields, each
// followed by a promotion.
const maxRestoreSteps = 10

// restoreStep is one action in undoing a drill: it resets one spec field or, if field is nil, promotes
// the Rollout. If hurried is set, the next step follows without waiting for the controller.
type restoreStep struct {
	move    rolloutscript.ScriptMove
	field   *JournalField
	hurried bool
}

func (s restoreStep) make(ctx context.Context, t *target) error {
	if s.field == nil {
		return t.make(ctx, s.move)
	}
	return t.change(ctx, s.field.Path, func(*unstructured.Unstructured) (any, error) {
		var found any
		return found, json.Unmarshal(s.field.OriginalValue, &found)
	})
}

// nextRestoreStep returns the next action for undoing a drill, or nil if nothing remains. It simulates
// every order of restoring the fields in todo, and returns the first step of the safest order.
func nextRestoreStep(now *infer.RolloutState, d *Drill, j *Journal, todo []JournalField) *restoreStep {
	var steps []restoreStep
	restoresTemplate := false
	for i, f := range todo {
		step := restoreStep{move: moveOf(now.Params, j, f), field: &todo[i]}
		if slices.Equal(f.Path, templateField) {
			// Put the pod template first, so that this order wins if several are equally safe.
			steps, restoresTemplate = slices.Insert(steps, 0, step), true
		} else {
			steps = append(steps, step)
		}
	}
	// Never promote another client's update.
	all := restoreOrders(steps, now.DesiredHash == j.OriginalTemplateHash || restoresTemplate)
	best := slices.MinFunc(all, func(a, b []restoreStep) int { return d.cost(now.Params, a).compare(d.cost(now.Params, b)) })
	if len(best) == 0 {
		return nil
	}
	return &best[0]
}

// moveOf returns the model's move that corresponds to restoring field f.
func moveOf(p *rolloutscript.Params, j *Journal, f JournalField) rolloutscript.ScriptMove {
	switch {
	case slices.Equal(f.Path, stepsField):
		steps := rolloutspec.Steps{}
		_ = json.Unmarshal(f.OriginalValue, &steps) // These steps were already parsed when the drill started.
		return rolloutscript.ScriptMove{MoveArguments: rolloutscript.MoveArguments{Steps: &steps}}
	case slices.Equal(f.Path, replicasField):
		replicas := 1
		_ = json.Unmarshal(f.OriginalValue, &replicas) // null keeps the default
		return rolloutscript.MoveWith(moves.Arguments{ScaleTo: &replicas})
	}
	for _, rs := range p.LiveRollout.InitialState.ReplicaSets {
		if p.LiveRollout.TemplateHashByVersion[rs.Version] == j.OriginalTemplateHash {
			return rolloutscript.ScriptMove{Keyword: moves.RollBack, RollbackRevision: rs.Revision}
		}
	}
	// The original ReplicaSet was deleted, so restoring its template is a new update.
	return rolloutscript.ScriptMove{Keyword: moves.Update}
}

// restoreOrders returns every order of the steps. If promote is true, it adds variants with a full
// promotion at the end or right after the pod template is restored.
func restoreOrders(steps []restoreStep, promote bool) [][]restoreStep {
	full := restoreStep{move: rolloutscript.ScriptMove{Keyword: rolloutscript.MovePromoteFull}}
	if len(steps) == 0 && promote {
		return [][]restoreStep{nil, {full}}
	}
	if len(steps) == 0 {
		return [][]restoreStep{nil}
	}
	var out [][]restoreStep
	for i, first := range steps {
		rest := slices.Concat(steps[:i], steps[i+1:])
		for _, way := range restoreOrders(rest, promote) {
			out = append(out, append([]restoreStep{first}, way...))
			if first.field != nil && slices.Equal(first.field.Path, templateField) &&
				!slices.ContainsFunc(way, func(s restoreStep) bool { return s.field == nil }) {
				hurried, at := first, full
				hurried.hurried, at.move.WithoutWaiting = true, true
				out = append(out, append([]restoreStep{hurried, at}, way...))
			}
		}
	}
	return out
}

// cost is the predicted cost of one order of undoing a drill's changes. Orders are compared by waits
// (above 0 if the Rollout would not end fully promoted), then by harm (the total amount by which
// guards exceed their limits), then by the number of steps.
type cost struct {
	waits, steps int
	harm         float64
}

func (c cost) compare(other cost) int {
	return cmp.Or(cmp.Compare(c.waits, other.waits), cmp.Compare(c.harm, other.harm), cmp.Compare(c.steps, other.steps))
}

func (d *Drill) cost(p *rolloutscript.Params, way []restoreStep) cost {
	out := cost{steps: len(way)}
	if len(way) == 0 {
		if left := p.LiveRollout.InitialState.Status; left.CurrentVersion != left.StableVersion {
			out.waits = 1
		}
		return out
	}
	var script rolloutscript.Script
	for _, s := range way {
		script = append(script, s.move)
	}
	on := p.WithScript(script)
	prediction, err := on.PredictScript(d.ArgoRolloutsVersion, d.GuardLimits)
	if err != nil {
		return cost{waits: 2} // the model cannot simulate this order
	}
	for _, g := range prediction.Guards {
		out.harm += max(0, *g.PredictedWorst-g.Limit)
	}
	lefts := on.InterruptedStates(d.ArgoRolloutsVersion, d.GuardLimits)
	if last := lefts[len(lefts)-1]; last.StableVersion != last.DesiredVersion {
		out.waits = 1
	}
	return out
}

// UndoUnfinishedDrills undoes the changes of unfinished drills. open returns a Drill with access to a journal's
// Rollout, or an error if access is denied.
func UndoUnfinishedDrills(ctx context.Context, journals []*Journal, open func(*Journal) (*Drill, error)) error {
	var errs []error
	for _, j := range journals {
		errs = append(errs, clean(ctx, j, open))
	}
	return errors.Join(errs...)
}

func clean(ctx context.Context, j *Journal, open func(*Journal) (*Drill, error)) error {
	if err := j.acquireLock(); err != nil {
		return trust.Refuse("%s/%s: %v", j.Namespace, j.RolloutName, err)
	}
	defer j.lock.Release()
	d, err := open(j)
	if err != nil {
		return err
	}
	d.Script = rolloutscript.Script{{Keyword: moves.Update}} // an update allows every write that a restore needs
	return d.withTarget(ctx, writesOf(d.Namespace, d.Name, d.Script), func(t *target) error {
		t.journal = j
		d.Logf("undoing an unfinished drill on %s/%s", j.Namespace, j.RolloutName)
		restored, err := d.restore(ctx, t)
		if err == nil {
			d.Logf("%s", restored)
		}
		return err
	})
}
