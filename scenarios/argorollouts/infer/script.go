package infer

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// ErrNoMoves is returned if no move was made on the Rollout.
var ErrNoMoves = errors.New("no update, rollback or command was observed on the Rollout")

// InferredScript holds the moves made on a Rollout, as parameters for the rollout scenario.
type InferredScript struct {
	Params *rolloutscript.Params
	Moves  []ObservedMove
	// CoveredUntil is the end of the recorded period that the inferred moves cover. StopReason explains why
	// that period ends early, if it does.
	CoveredUntil time.Duration
	StopReason   string
	// Finished is set if watching longer would add no move: the Rollout is idle with no update in
	// progress, or it changed in a way that no move describes.
	Finished bool

	// late marks the periods in which object states were received out of resourceVersion order.
	late []recording.Gap
	// podOwners lists the ReplicaSets whose pods are kept in the recording.
	podOwners []string
}

// InferScript converts the moves detected up to the time offset until into parameters for the
// rollout scenario. version is the controller release, and base is the wall-clock time at offset 0.
func (r *MoveDetector) InferScript(version string, base time.Time, until time.Duration) (*InferredScript, error) {
	out := &InferredScript{CoveredUntil: until, StopReason: r.stopReason}
	if r.stopReason != "" {
		out.CoveredUntil = r.stoppedAt - 1
	}
	if i := r.pendingIndex(); i >= 0 && r.moves[i].ObservedAt <= out.CoveredUntil {
		out.StopReason, out.CoveredUntil = "the controller had not yet reacted to a change of the spec", r.moves[i].ObservedAt-1
	}
	if len(r.moves) == 0 || r.moves[0].ObservedAt > out.CoveredUntil {
		if out.StopReason == "" {
			return nil, ErrNoMoves
		}
		return nil, fmt.Errorf("%w before observation stopped: %s", ErrNoMoves, out.StopReason)
	}
	t, err := newScriptBuilder(r.moves[0].before, r.moves[0].ObservedAt, nameVersions(r.moves[0].before, r.moves), version, base)
	if err != nil {
		return nil, err
	}
	for i, a := range r.moves {
		next := time.Duration(math.MaxInt64)
		if i+1 < len(r.moves) {
			next = r.moves[i+1].ObservedAt
		}
		if a.ObservedAt > out.CoveredUntil {
			break
		}
		out.Moves = append(out.Moves, a)
		t.addMove(a.Move)
		if l := t.firstRelevantLoss(r.losses, a.ObservedAt, min(next, out.CoveredUntil)); l != nil {
			out.StopReason, out.CoveredUntil = l.what, l.at-1
			t.addUntil(l.before, out.CoveredUntil)
			out.Finished = r.now.rollout.Status.Phase == v1alpha1.RolloutPhaseHealthy
			break
		}
		if next > out.CoveredUntil {
			out.Finished = t.addUntil(r.now, out.CoveredUntil) && r.pendingIndex() < 0 && !isUpdating(r.now.rollout) || r.stopReason != ""
			break
		}
		t.addUntil(r.moves[i+1].before, next)
		t.LiveRollout.MovesOverlap = t.LiveRollout.MovesOverlap ||
			r.moves[i+1].ResourceVersion != a.ResourceVersion && !t.now.HasStableReplicaCounts(t.rules, t.world(r.moves[i+1].before, next))
	}
	out.Params = t.Params
	out.Params.LiveRollout.StopReason = out.StopReason
	return out, nil
}

// isUpdating reports whether an update is in progress and not aborted.
func isUpdating(ro *v1alpha1.Rollout) bool {
	return ro.Status.StableRS != ro.Status.CurrentPodHash && !ro.Status.Abort
}

// scriptBuilder builds a script from observed moves.
type scriptBuilder struct {
	*rolloutscript.Params
	// now holds the parameters with the Rollout's current steps and replicas.
	now   rolloutscript.Params
	rules rollouts.ReleaseRules
	names versionNames
	base  time.Time
}

// newScriptBuilder returns a builder whose script starts from the snapshot first.
func newScriptBuilder(first snapshot, at time.Duration, names versionNames, version string, base time.Time) (*scriptBuilder, error) {
	p, err := first.params()
	if err != nil {
		return nil, err
	}
	t := &scriptBuilder{Params: p, names: names, base: base}
	t.rules, _ = rollouts.RulesFor(version)
	p.LiveRollout = &rolloutscript.LiveRollout{TemplateHashByVersion: names.involved}
	p.LiveRollout.SoleRouteName = p.PlanWithoutMoves().DefaultRouteName(first.each)
	if p.LiveRollout.SoleRouteName != "" && p.Steps.HasManagedRoute() {
		return nil,
			errors.New("cannot identify the weighted route: the Rollout lists no VirtualService routes, and its steps add managed routes")
	}
	p.LiveRollout.InitialState = t.world(first, at)
	t.now = *p
	return t, nil
}

func (t *scriptBuilder) world(o snapshot, at time.Duration) rollouts.World {
	return o.world(t.base.Add(at), t.PlanWithoutMoves(), t.names.of)
}

func (t *scriptBuilder) addMove(move rolloutscript.ScriptMove) {
	t.Script = append(t.Script, move)
	switch {
	case move.ScaleTo != nil:
		t.now.Replicas = *move.ScaleTo
	case move.Steps != nil:
		t.now.Steps = *move.Steps
	}
}

// addUntil reports whether the controller is idle in the snapshot. If it is not, addUntil appends
// "until WEIGHT" to the script, so that the simulation applies the next move at the same canary
// weight.
func (t *scriptBuilder) addUntil(o snapshot, at time.Duration) (idle bool) {
	idle, weight := t.now.IsSettled(t.rules, t.world(o, at))
	if !idle {
		t.Script = append(t.Script, rolloutscript.ScriptMove{MoveArguments: rolloutscript.MoveArguments{UntilWeight: &weight}})
	}
	return idle
}

// firstRelevantLoss returns the first time between two moves that pods became unavailable and
// either changed the controller's behavior or did not recover by the second move. It returns nil if
// there is none.
func (t *scriptBuilder) firstRelevantLoss(losses []podLoss, from, to time.Duration) *podLoss {
	for i, l := range losses {
		if l.at < from || l.at > to {
			continue
		}
		if l.recoveredAt == 0 || l.recoveredAt > to || !t.now.ReactsIdentically(t.rules, t.world(l.before, l.at), t.world(l.after, l.at)) {
			return &losses[i]
		}
		t.LiveRollout.HarmlessPodLosses = append(t.LiveRollout.HarmlessPodLosses, l.what)
	}
	return nil
}

// params returns the scenario parameters for the Rollout in the snapshot.
func (o snapshot) params() (*rolloutscript.Params, error) {
	var all []*unstructured.Unstructured
	for _, body := range append(slices.Collect(maps.Values(o.workloads)), o.body) {
		one := &unstructured.Unstructured{}
		if err := json.Unmarshal(body, &one.Object); err != nil {
			return nil, err
		}
		if one.GetKind() == "" { // the API server omits the kind in list items
			one.SetGroupVersionKind(appsv1.SchemeGroupVersion.WithKind("Deployment"))
		}
		all = append(all, one)
	}
	f, err := manifest.NewSet(all, o.rollout.Namespace)
	if err != nil {
		return nil, err
	}
	p := rolloutscript.Scenario.Defaults()
	p.Script = nil
	return p, rolloutspec.LoadFromCluster(rolloutvalidation.Validator, p, f)
}

// versionNames maps pod template hashes to version names, and the names of the versions that take
// part in the script back to their hashes.
type versionNames struct{ byHash, involved map[string]string }

func (n versionNames) of(hash string) string { return n.byHash[hash] }

// nameVersions names the involved versions v1, v2 and so on, oldest first, and the rest other-1,
// other-2 and so on. A version is involved if it has pods, or is or becomes the current or stable
// one. Without moves, all versions are involved.
func nameVersions(first snapshot, moves []ObservedMove) versionNames {
	out := versionNames{byHash: map[string]string{}, involved: map[string]string{}}
	matters := func(hash string) bool {
		if moves == nil || hash == first.rollout.Status.StableRS || hash == first.rollout.Status.CurrentPodHash {
			return true
		}
		for _, set := range first.sets {
			if hashOf(set) == hash && ptr.Deref(set.Spec.Replicas, 0) > 0 {
				return true
			}
		}
		return slices.ContainsFunc(moves, func(a ObservedMove) bool { return a.hash == hash })
	}
	add := func(hash string) {
		switch {
		case out.byHash[hash] != "" || hash == "":
		case matters(hash):
			name := fmt.Sprintf("v%d", len(out.involved)+1)
			out.byHash[hash], out.involved[name] = name, hash
		default:
			out.byHash[hash] = fmt.Sprintf("other-%d", len(out.byHash)-len(out.involved)+1)
		}
	}
	for _, set := range first.byAge() {
		add(hashOf(set))
	}
	for _, a := range moves {
		add(a.hash)
	}
	return out
}
