package infer

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// ObservedMove is a move that a user or another client made on the Rollout.
type ObservedMove struct {
	Move rolloutscript.ScriptMove
	// ObservedAt is when the move was first observed. ResourceVersion is the Rollout's resourceVersion
	// after it.
	ObservedAt      time.Duration
	ResourceVersion uint64
	// FieldManager is the field manager that made the change, or "" if managedFields do not show it.
	FieldManager string

	before snapshot
	// hash is the applied pod template's hash. It is "" for other moves, and until the controller
	// reports it.
	hash    string
	pending bool
}

// IsResolved reports whether Move is known. A template change is identified only once the
// controller has reacted to it.
func (a ObservedMove) IsResolved() bool { return !a.pending }

func (a ObservedMove) String() string {
	text := a.Move.String()
	if a.hash != "" {
		text += ", to pod template hash " + a.hash
	}
	return text + by(a.FieldManager)
}

// MoveDetector detects the moves made on one Rollout. It must receive object states in
// resourceVersion order.
type MoveDetector struct {
	Namespace, Name string

	now snapshot
	// before is the snapshot at the last write to the Rollout.
	before snapshot
	moves  []ObservedMove
	// begun is set once the state before the first move is completely known.
	begun  bool
	losses []podLoss
	// stopReason explains why detection has stopped, and stoppedAt is when.
	stopReason string
	stoppedAt  time.Duration
}

// podLoss records that available pods of a ReplicaSet became unavailable.
type podLoss struct {
	at            time.Duration
	what          string
	set           string
	had           int32
	before, after snapshot
	// recoveredAt is when the pods were available again or no longer desired. It is 0 until then.
	recoveredAt time.Duration
}

// NewMoveDetector returns a detector for the named Rollout.
func NewMoveDetector(namespace, name string) *MoveDetector {
	return &MoveDetector{Namespace: namespace, Name: name, now: snapshot{
		sets: map[string]*appsv1.ReplicaSet{}, routes: map[string]*series.ObjectView{}, workloads: map[string]json.RawMessage{},
	}}
}

// isRelevant reports whether o is the Rollout, is owned by it, or may be referenced by it.
func (r *MoveDetector) isRelevant(o recording.Object) bool {
	switch {
	case o.Resource == recording.ResourceRollouts:
		return o.Namespace == r.Namespace && o.Name == r.Name
	case o.Resource == recording.ResourceReplicaSets || o.Resource == recording.ResourceAnalysisRuns:
		return o.Namespace == r.Namespace && owner(o.Body, "Rollout") == r.Name
	}
	return o.Namespace == r.Namespace && (o.Resource == workloads || slices.Contains(routingResources, o.Resource))
}

func owner(body json.RawMessage, kind string) string {
	var v struct {
		Metadata struct {
			OwnerReferences []series.Owner `json:"ownerReferences"`
		} `json:"metadata"`
	}
	_ = json.Unmarshal(body, &v) // invalid JSON has no owner
	return runner.ControllerOwnerName(v.Metadata.OwnerReferences, kind)
}

// Moves returns the moves detected so far. The last one may be unresolved if the controller has not
// reacted yet.
func (r *MoveDetector) Moves() []ObservedMove { return r.moves }

// StopReason returns why detection has stopped, or "" if it continues.
func (r *MoveDetector) StopReason() string { return r.stopReason }

// Observe processes one object state. It ignores objects that are unrelated to the Rollout.
func (r *MoveDetector) Observe(at time.Duration, o recording.Object) error {
	if !r.isRelevant(o) || r.stopReason != "" {
		return nil
	}
	if o.Resource == recording.ResourceRollouts {
		return r.observeRollout(at, o)
	}
	if why := r.unsupportedChange(o); why != "" && len(r.moves) > 0 {
		r.stop(at, "%s", why)
		return nil
	}
	before := r.now
	if o.Resource == recording.ResourceReplicaSets {
		before = r.now.clone()
	}
	if err := r.now.put(o); err != nil || o.Resource != recording.ResourceReplicaSets {
		return err
	}
	r.trackPodLoss(at, o.Name, before)
	return nil
}

// trackPodLoss records when a ReplicaSet loses available pods without being scaled down, and when
// they recover.
func (r *MoveDetector) trackPodLoss(at time.Duration, name string, before snapshot) {
	was, now := before.sets[name], r.now.sets[name]
	for i := range r.losses {
		if l := &r.losses[i]; l.set == name && l.recoveredAt == 0 &&
			(now == nil || now.Status.AvailableReplicas >= min(l.had, sizeOf(now))) {
			l.recoveredAt = at
		}
	}
	if was == nil || now == nil || len(r.moves) == 0 || sizeOf(now) < sizeOf(was) {
		return
	}
	if had, has := was.Status.AvailableReplicas, now.Status.AvailableReplicas; has < had && has < sizeOf(now) {
		what := fmt.Sprintf("ReplicaSet %s lost pods: %d of %d are available, down from %d", name, has, sizeOf(now), had)
		r.losses = append(r.losses, podLoss{at: at, what: what, set: name, had: had, before: before, after: r.now.clone()})
	}
}

// stop ends detection with the given reason.
func (r *MoveDetector) stop(at time.Duration, format string, args ...any) {
	r.stopReason, r.stoppedAt = fmt.Sprintf(format, args...), at
}

// unsupportedChange describes a change in o that no move can express, or returns "".
func (r *MoveDetector) unsupportedChange(o recording.Object) string {
	var v series.ObjectView
	if json.Unmarshal(o.Body, &v) != nil {
		return ""
	}
	switch o.Resource {
	case recording.ResourceAnalysisRuns:
		if slices.Contains([]string{"Failed", "Error", "Inconclusive"}, v.Status.Phase) {
			return fmt.Sprintf("AnalysisRun %s ended with phase %s", o.Name, v.Status.Phase)
		}
	case recording.ResourceVirtualServices, recording.ResourceDestinationRules, recording.ResourceServices:
		was := r.now.routes[o.Resource+"/"+o.Name]
		who := lastWriter(o.Body, "spec")
		if was != nil && !reflect.DeepEqual(was.Spec, v.Spec) && who != "" && r.now.rollout != nil && who != controllerManager(r.now.body) {
			return fmt.Sprintf("%s %s was changed%s", o.Resource, o.Name, by(who))
		}
	}
	return ""
}

func (r *MoveDetector) observeRollout(at time.Duration, o recording.Object) error {
	if o.Change == recording.Deleted {
		r.stop(at, "the Rollout was deleted")
		return nil
	}
	next := &v1alpha1.Rollout{}
	if err := json.Unmarshal(o.Body, next); err != nil {
		return fmt.Errorf("decoding Rollout %s: %w", o.Name, err)
	}
	was := r.now.rollout
	if r.begun {
		r.detectMoves(at, o, was, next)
	}
	if r.stopReason != "" {
		return nil
	}
	r.now.rollout, r.now.body, r.now.rv = next, o.Body, o.ResourceVersion
	there := o.Change == recording.ChangeListed && was == nil
	r.begun = r.begun || next.Status.StableRS != "" &&
		(there || next.Status.StableRS == next.Status.CurrentPodHash && next.Status.Phase == v1alpha1.RolloutPhaseHealthy)
	r.before = r.now.clone()
	return nil
}

// detectMoves records the moves that explain the change between two states of the Rollout.
func (r *MoveDetector) detectMoves(at time.Duration, o recording.Object, was, next *v1alpha1.Rollout) {
	observed := ObservedMove{ObservedAt: at, ResourceVersion: o.ResourceVersion, before: r.now.clone()}
	add := func(move rolloutscript.ScriptMove, path ...string) {
		one := observed
		one.Move, one.FieldManager = move, lastWriter(o.Body, path...)
		r.moves = append(r.moves, one)
	}
	if next.Generation != was.Generation {
		r.detectSpecChanges(observed, o, was, next, add)
	} else if move, path, ok := detectCommand(was, next, o.Body); ok {
		add(move, path...)
	} else if next.Status.Abort && !was.Status.Abort {
		r.stop(at, "the controller aborted the update: %s", next.Status.Message)
		return
	}
	r.resolvePending(observed, was, next)
}

// detectSpecChanges records the moves that changed the spec. A template change stays pending until
// the controller reports its hash.
func (r *MoveDetector) detectSpecChanges(observed ObservedMove, o recording.Object, was, next *v1alpha1.Rollout,
	add func(rolloutscript.ScriptMove, ...string)) {
	a, b := was.Spec.DeepCopy(), next.Spec.DeepCopy()
	if n := b.Replicas; n != nil && (a.Replicas == nil || *a.Replicas != *n) {
		add(rolloutscript.MoveWith(moves.Arguments{ScaleTo: new(int(*n))}), "spec", "replicas")
	}
	if x, y := a.Strategy.Canary, b.Strategy.Canary; x != nil && y != nil && !equality.Semantic.DeepEqual(x.Steps, y.Steps) {
		if steps, err := stepsOf(y.Steps); err == nil {
			add(rolloutscript.ScriptMove{MoveArguments: rolloutscript.MoveArguments{Steps: &steps}}, "spec", "strategy", "canary", "steps")
		} else {
			r.stop(observed.ObservedAt, "the Rollout's steps were changed to steps that Reckon cannot simulate: %v", err)
		}
		x.Steps, y.Steps = nil, nil
	}
	template := !equality.Semantic.DeepEqual(a.Template, b.Template)
	a.Replicas, b.Replicas, a.Template = nil, nil, b.Template
	if !equality.Semantic.DeepEqual(a, b) {
		r.stop(observed.ObservedAt, "a field of the Rollout's spec other than replicas, steps or template was changed%s",
			by(changedBy(r.now.body, o.Body, "spec")))
		return
	}
	// If no other move explains the new generation, assume that the pod template changed in a field
	// that the recording omits.
	if !template && len(r.moves) > 0 && r.moves[len(r.moves)-1].ResourceVersion == o.ResourceVersion {
		return
	}
	observed.pending, observed.FieldManager = true, changedBy(r.now.body, o.Body, "spec", "template")
	if i := r.pendingIndex(); i >= 0 { // the controller never saw the previous template
		observed.before = r.moves[i].before
		r.moves = slices.Delete(r.moves, i, i+1)
	}
	r.moves = append(r.moves, observed)
}

// pendingIndex returns the index of the template change that the controller has not reacted to yet,
// or -1.
func (r *MoveDetector) pendingIndex() int {
	return slices.IndexFunc(r.moves, func(a ObservedMove) bool { return a.pending })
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

// resolvePending classifies a pod template change as an update or a rollback once the controller has
// reported the new hash. It discards the change if the hash stayed the same.
func (r *MoveDetector) resolvePending(observed ObservedMove, was, next *v1alpha1.Rollout) {
	i := r.pendingIndex()
	if hash := next.Status.CurrentPodHash; hash != was.Status.CurrentPodHash {
		if i < 0 { // the template changed in the workloadRef object
			observed.before = r.before
			r.moves = append(r.moves, observed)
			i = len(r.moves) - 1
		}
		a := &r.moves[i]
		a.hash, a.pending = hash, false
		a.Move = a.deployMove()
	} else if i >= 0 && r.moves[i].ResourceVersion != observed.ResourceVersion && hasReconciledSpec(was, next) {
		r.moves = slices.Delete(r.moves, i, i+1)
	}
}

// hasReconciledSpec reports whether the controller has fully reconciled the spec.
// observedGeneration alone is not proof, because the controller writes it earlier, together with
// the conditions (rollout/sync.go:487, v1.8.2).
func hasReconciledSpec(was, next *v1alpha1.Rollout) bool {
	a, b := was.Status.DeepCopy(), next.Status.DeepCopy()
	for _, s := range []*v1alpha1.RolloutStatus{a, b} {
		s.Conditions, s.ObservedGeneration, s.Phase, s.Message = nil, "", "", ""
	}
	return next.Status.ObservedGeneration == strconv.FormatInt(next.Generation, 10) && !equality.Semantic.DeepEqual(a, b)
}

// deployMove returns the move that applied the template: an update if it is new, and otherwise a
// rollback.
func (a *ObservedMove) deployMove() rolloutscript.ScriptMove {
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
		return rolloutscript.ScriptMove{Keyword: moves.Update}
	case to == previous:
		return rolloutscript.ScriptMove{Keyword: moves.RollBack}
	}
	return rolloutscript.ScriptMove{Keyword: moves.RollBack, RollbackRevision: to}
}
