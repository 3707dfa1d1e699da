package infer

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/apimachinery/pkg/api/equality"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// ObservedMove is a move that a user or another client made on the Rollout.
type Act struct {
	Move rollout.Move
	// At is when the move was first observed. RV is the Rollout's resourceVersion after it.
	At time.Duration
	RV uint64
	// By is the field manager that made the change, or "" if managedFields do not show it.
	By string

	before objects
	// hash is the applied pod template's hash. It is "" for other moves, and until the controller
	// reports it.
	hash string
	open bool
}

// IsResolved reports whether Move is known. A template change is identified only once the
// controller has reacted to it.
func (a Act) Known() bool { return !a.open }

func (a Act) String() string {
	text := a.Move.String()
	if a.hash != "" {
		text += ", to template " + a.hash
	}
	return text + by(a.By)
}

// MoveDetector detects the moves made on one Rollout. It must receive object states in
// resourceVersion order.
type Reader struct {
	Namespace, Name string

	now objects
	// before is the snapshot at the last write to the Rollout.
	before objects
	acts   []Act
	// begun is set once the state before the first move is completely known.
	begun  bool
	losses []loss
	// stopReason explains why detection has stopped, and stoppedAt is when.
	cut   string
	cutAt time.Duration
}

// podLoss records that available pods of a ReplicaSet became unavailable.
type loss struct {
	at            time.Duration
	what          string
	set           string
	had           int32
	before, after objects
	// recoveredAt is when the pods were available again or no longer desired. It is 0 until then.
	back time.Duration
}

// NewMoveDetector returns a detector for the named Rollout.
func NewReader(namespace, name string) *Reader {
	return &Reader{Namespace: namespace, Name: name, now: noObjects()}
}

// IsRelevant reports whether o is the Rollout, is owned by it, or may be referenced by it.
func (r *Reader) Mine(o recording.Object) bool {
	switch {
	case o.Resource == runner.Rollouts:
		return o.Namespace == r.Namespace && o.Name == r.Name
	case o.Resource == runner.ReplicaSets || o.Resource == analysisRuns:
		return o.Namespace == r.Namespace && owner(o.Body, "Rollout") == r.Name
	}
	return o.Namespace == r.Namespace && (o.Resource == workloads || slices.Contains(routing, o.Resource))
}

const analysisRuns = "analysisruns.argoproj.io"

func owner(body json.RawMessage, kind string) string {
	var v struct {
		Metadata struct {
			OwnerReferences []series.Owner `json:"ownerReferences"`
		} `json:"metadata"`
	}
	_ = json.Unmarshal(body, &v) // invalid JSON has no owner
	for _, o := range v.Metadata.OwnerReferences {
		if o.Kind == kind && o.Controller {
			return o.Name
		}
	}
	return ""
}

// Moves returns the moves detected so far. The last one may be unresolved if the controller has not
// reacted yet.
func (r *Reader) Acts() []Act { return r.acts }

// StopReason returns why detection has stopped, or "" if it continues.
func (r *Reader) Cut() string { return r.cut }

// Observe processes one object state. It ignores objects that are unrelated to the Rollout.
func (r *Reader) See(at time.Duration, o recording.Object) error {
	if !r.Mine(o) || r.cut != "" {
		return nil
	}
	if o.Resource == runner.Rollouts {
		return r.rollout(at, o)
	}
	if why := r.disturbed(o); why != "" && len(r.acts) > 0 {
		r.end(at, "%s", why)
		return nil
	}
	before := r.now
	if o.Resource == runner.ReplicaSets {
		before = r.now.copy()
	}
	if err := r.now.put(o); err != nil || o.Resource != runner.ReplicaSets {
		return err
	}
	r.lose(at, o.Name, before)
	return nil
}

// trackPodLoss records when a ReplicaSet loses available pods without being scaled down, and when
// they recover.
func (r *Reader) lose(at time.Duration, name string, before objects) {
	was, now := before.sets[name], r.now.sets[name]
	for i := range r.losses {
		if l := &r.losses[i]; l.set == name && l.back == 0 && (now == nil || now.Status.AvailableReplicas >= min(l.had, sizeOf(now))) {
			l.back = at
		}
	}
	if was == nil || now == nil || len(r.acts) == 0 || sizeOf(now) < sizeOf(was) {
		return
	}
	if had, has := was.Status.AvailableReplicas, now.Status.AvailableReplicas; has < had && has < sizeOf(now) {
		what := fmt.Sprintf("ReplicaSet %s lost pods: %d of %d are available, %d were", name, has, sizeOf(now), had)
		r.losses = append(r.losses, loss{at: at, what: what, set: name, had: had, before: before, after: r.now.copy()})
	}
}

// stop ends detection with the given reason.
func (r *Reader) end(at time.Duration, format string, args ...any) {
	r.cut, r.cutAt = fmt.Sprintf(format, args...), at
}

// unsupportedChange describes a change in o that no move can express, or returns "".
func (r *Reader) disturbed(o recording.Object) string {
	var v series.View
	if json.Unmarshal(o.Body, &v) != nil {
		return ""
	}
	switch o.Resource {
	case analysisRuns:
		if slices.Contains([]string{"Failed", "Error", "Inconclusive"}, v.Status.Phase) {
			return fmt.Sprintf("analysis %s ended as %s", o.Name, v.Status.Phase)
		}
	case runner.VirtualServices, runner.DestinationRules, runner.Services:
		was := r.now.routes[o.Resource+"/"+o.Name]
		who := writerOf(o.Body, "spec")
		if was != nil && !reflect.DeepEqual(was.Spec, v.Spec) && who != "" && r.now.rollout != nil && who != controllerOf(r.now.body) {
			return fmt.Sprintf("%s %s was changed%s", o.Resource, o.Name, by(who))
		}
	}
	return ""
}

func (r *Reader) rollout(at time.Duration, o recording.Object) error {
	if o.Change == recording.Deleted {
		r.end(at, "the Rollout was deleted")
		return nil
	}
	next := &v1alpha1.Rollout{}
	if err := json.Unmarshal(o.Body, next); err != nil {
		return fmt.Errorf("the Rollout %s: %w", o.Name, err)
	}
	was := r.now.rollout
	if r.begun {
		r.compare(at, o, was, next)
	}
	if r.cut != "" {
		return nil
	}
	r.now.rollout, r.now.body, r.now.rv = next, o.Body, o.RV
	there := o.Change == recording.Listed && was == nil
	r.begun = r.begun || next.Status.StableRS != "" && (there || next.Status.StableRS == next.Status.CurrentPodHash && next.Status.Phase == v1alpha1.RolloutPhaseHealthy)
	r.before = r.now.copy()
	return nil
}

// detectMoves records the moves that explain the change between two states of the Rollout.
func (r *Reader) compare(at time.Duration, o recording.Object, was, next *v1alpha1.Rollout) {
	act := Act{At: at, RV: o.RV, before: r.now.copy()}
	add := func(move rollout.Move, path ...string) {
		one := act
		one.Move, one.By = move, writerOf(o.Body, path...)
		r.acts = append(r.acts, one)
	}
	if next.Generation != was.Generation {
		r.spec(act, o, was, next, add)
	} else if move, path, ok := command(was, next, o.Body); ok {
		add(move, path...)
	} else if next.Status.Abort && !was.Status.Abort {
		r.end(at, "the controller aborted the update: %s", next.Status.Message)
		return
	}
	r.settle(act, was, next)
}

// detectSpecChanges records the moves that changed the spec. A template change stays pending until
// the controller reports its hash.
func (r *Reader) spec(act Act, o recording.Object, was, next *v1alpha1.Rollout, add func(rollout.Move, ...string)) {
	a, b := was.Spec.DeepCopy(), next.Spec.DeepCopy()
	if n := b.Replicas; n != nil && (a.Replicas == nil || *a.Replicas != *n) {
		add(rollout.Move{Details: rollout.Details{Scale: new(int(*n))}}, "spec", "replicas")
	}
	if x, y := a.Strategy.Canary, b.Strategy.Canary; x != nil && y != nil && !equality.Semantic.DeepEqual(x.Steps, y.Steps) {
		if steps, err := stepsOf(y.Steps); err == nil {
			add(rollout.Move{Details: rollout.Details{Steps: &steps}}, "spec", "strategy", "canary", "steps")
		} else {
			r.end(act.At, "its steps were changed to some that the model does not know: %v", err)
		}
		x.Steps, y.Steps = nil, nil
	}
	template := !equality.Semantic.DeepEqual(a.Template, b.Template)
	a.Replicas, b.Replicas, a.Template = nil, nil, b.Template
	if !equality.Semantic.DeepEqual(a, b) {
		r.end(act.At, "its spec was changed in other fields than replicas, steps and template%s", by(changedBy(r.now.body, o.Body, "spec")))
		return
	}
	// otherwise the change may be in template fields that the recording omits
	if !template && len(r.acts) > 0 && r.acts[len(r.acts)-1].RV == o.RV {
		return
	}
	act.open, act.By = true, changedBy(r.now.body, o.Body, "spec", "template")
	if i := r.open(); i >= 0 { // the controller never saw the previous template
		act.before = r.acts[i].before
		r.acts = slices.Delete(r.acts, i, i+1)
	}
	r.acts = append(r.acts, act)
}

// pendingIndex returns the index of the template change that the controller has not reacted to yet,
// or -1.
func (r *Reader) open() int {
	return slices.IndexFunc(r.acts, func(a Act) bool { return a.open })
}

func by(manager string) string {
	if manager == "" {
		return ""
	}
	return " by " + manager
}

func stepsOf(steps []v1alpha1.CanaryStep) (rolloutspec.Steps, error) {
	raw, err := json.Marshal(steps)
	if err != nil {
		return nil, err
	}
	out := rolloutspec.Steps{}
	return out, json.Unmarshal(raw, &out)
}

// resolvePending identifies the pending template change once the controller has reacted, or drops
// it if the template hash did not change.
func (r *Reader) settle(act Act, was, next *v1alpha1.Rollout) {
	i := r.open()
	if hash := next.Status.CurrentPodHash; hash != was.Status.CurrentPodHash {
		if i < 0 { // the template changed in the workloadRef object
			act.before = r.before
			r.acts = append(r.acts, act)
			i = len(r.acts) - 1
		}
		a := &r.acts[i]
		a.hash, a.open = hash, false
		a.Move = a.deployed()
	} else if i >= 0 && r.acts[i].RV != act.RV && answered(was, next) {
		r.acts = slices.Delete(r.acts, i, i+1)
	}
}

// hasReconciledSpec reports whether the controller has fully reconciled the spec.
// observedGeneration alone is not proof, because the controller writes it earlier, together with
// the conditions (rollout/sync.go:487, v1.8.2).
func answered(was, next *v1alpha1.Rollout) bool {
	a, b := was.Status.DeepCopy(), next.Status.DeepCopy()
	for _, s := range []*v1alpha1.RolloutStatus{a, b} {
		s.Conditions, s.ObservedGeneration, s.Phase, s.Message = nil, "", "", ""
	}
	return next.Status.ObservedGeneration == strconv.FormatInt(next.Generation, 10) && !equality.Semantic.DeepEqual(a, b)
}

// deployMove returns the move that applied the template: an update if it is new, and otherwise a
// rollback.
func (a *Act) deployed() rollout.Move {
	latest, previous, to := -1, -1, -1
	for _, set := range a.before.sets {
		n := revisionOf(set)
		if hashOf(set) == a.hash {
			to = n
		}
		if n > latest {
			latest, previous = n, latest
		} else if n > previous {
			previous = n
		}
	}
	switch {
	case to < 0:
		return rollout.Move{Word: rollout.Update}
	case to == previous:
		return rollout.Move{Word: rollout.RollBack}
	}
	return rollout.Move{Word: rollout.RollBack, Revision: to}
}
