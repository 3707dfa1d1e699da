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

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// ErrNoMoves is returned if no move was made on the Rollout.
var ErrNothing = errors.New("nothing was done to the Rollout")

// InferredScript holds the moves made on a Rollout, as parameters for the rollout scenario.
type Story struct {
	Params *rollout.Params
	Acts   []Act
	// End is the end of the period that the script covers. StopReason explains why it ends early,
	// if it does.
	End time.Duration
	Cut string
	// Finished is set if watching longer would add nothing: the Rollout is idle with no update in
	// progress, or detection has stopped.
	Over bool

	// late holds gaps for states that were received in a different order than they were stored.
	late []recording.Gap
	// podOwners lists the ReplicaSets whose pods are kept in the recording.
	podOwners []string
}

// InferScript returns the script of the moves up to offset until, for the given controller release.
// base is the wall time at offset 0.
func (r *Reader) Story(version string, base time.Time, until time.Duration) (*Story, error) {
	out := &Story{End: until, Cut: r.cut}
	if r.cut != "" {
		out.End = r.cutAt - 1
	}
	if i := r.open(); i >= 0 && r.acts[i].At <= out.End {
		out.Cut, out.End = "the controller had not answered a change of the spec yet", r.acts[i].At-1
	}
	if len(r.acts) == 0 || r.acts[0].At > out.End {
		return nil, nothing(out.Cut)
	}
	t, err := newTeller(r.acts[0].before, r.acts[0].At, namesOf(r.acts[0].before, r.acts), version, base)
	if err != nil {
		return nil, err
	}
	for i, a := range r.acts {
		next := time.Duration(math.MaxInt64)
		if i+1 < len(r.acts) {
			next = r.acts[i+1].At
		}
		if a.At > out.End {
			break
		}
		out.Acts = append(out.Acts, a)
		t.did(a.Move)
		if l := t.matters(r.losses, a.At, min(next, out.End)); l != nil {
			out.Cut, out.End = l.what, l.at-1
			t.until(l.before, out.End)
			out.Over = r.now.rollout.Status.Phase == v1alpha1.RolloutPhaseHealthy
			break
		}
		if next > out.End {
			out.Over = t.until(r.now, out.End) && r.open() < 0 && !waits(r.now.rollout) || r.cut != ""
			break
		}
		t.until(r.acts[i+1].before, next)
		t.Found.Hasty = t.Found.Hasty || r.acts[i+1].RV != a.RV && !t.now.Sized(t.rules, t.world(r.acts[i+1].before, next))
	}
	out.Params = t.Params
	out.Params.Found.Cut = out.Cut
	return out, nil
}

func nothing(cut string) error {
	if cut == "" {
		return ErrNothing
	}
	return fmt.Errorf("%w that can be told: %s", ErrNothing, cut)
}

// isUpdating reports whether an update is in progress and not aborted.
func waits(ro *v1alpha1.Rollout) bool {
	return ro.Status.StableRS != ro.Status.CurrentPodHash && !ro.Status.Abort
}

// scriptBuilder builds a script from observed moves.
type teller struct {
	*rollout.Params
	// now holds the parameters with the Rollout's current steps and replicas.
	now   rollout.Params
	rules rollouts.Rules
	names names
	base  time.Time
}

// newScriptBuilder returns a builder whose script starts from the snapshot first.
func newTeller(first objects, at time.Duration, names names, version string, base time.Time) (*teller, error) {
	p, err := first.params()
	if err != nil {
		return nil, err
	}
	t := &teller{Params: p, names: names, base: base}
	t.rules, _ = rollouts.RulesFor(version)
	p.Found = &rollout.Found{Hashes: t.names.hashes()}
	p.Found.Route = p.Bare().RouteOf(first.each)
	if p.Found.Route != "" && p.Steps.Route() {
		return nil, errors.New("the Rollout does not name the route of its VirtualService, and its steps make others: the model does not know which one has the weight")
	}
	p.Found.World = t.world(first, at)
	t.now = *p
	return t, nil
}

func (t *teller) world(o objects, at time.Duration) rollouts.World {
	return o.world(t.base.Add(at), t.Bare(), t.names.of)
}

func (t *teller) did(move rollout.Move) {
	t.Script = append(t.Script, move)
	switch {
	case move.Scale != nil:
		t.now.Replicas = *move.Scale
	case move.Steps != nil:
		t.now.Steps = *move.Steps
	}
}

// addUntil appends an "until" entry if the next move came before the controller was idle. It
// reports whether the controller was idle.
func (t *teller) until(o objects, at time.Duration) (rest bool) {
	rest, weight := t.now.At(t.rules, t.world(o, at))
	if !rest {
		t.Script = append(t.Script, rollout.Move{Details: rollout.Details{Until: &weight}})
	}
	return rest
}

// firstRelevantLoss returns the first pod loss between two moves that changes the controller's
// behavior or has not recovered by the second move. It returns nil if there is none.
func (t *teller) matters(losses []loss, from, to time.Duration) *loss {
	for i, l := range losses {
		if l.at < from || l.at > to {
			continue
		}
		if l.back == 0 || l.back > to || !t.now.Same(t.rules, t.world(l.before, l.at), t.world(l.after, l.at)) {
			return &losses[i]
		}
		t.Found.Losses = append(t.Found.Losses, l.what)
	}
	return nil
}

// params returns the scenario parameters for the Rollout in the snapshot.
func (o objects) params() (*rollout.Params, error) {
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
	f, err := manifest.Of(all, o.rollout.Namespace)
	if err != nil {
		return nil, err
	}
	p := rollout.Scenario{}.Defaults().(*rollout.Params)
	p.Script = nil
	return p, rolloutspec.Take(p, f)
}

// versionNames maps pod template hashes to version names.
type names struct {
	byHash map[string]string
	// involved lists the hashes of the versions that take part in the script.
	matter []string
}

func (n names) of(hash string) string { return n.byHash[hash] }

func (n names) hashes() map[string]string {
	out := map[string]string{}
	for _, hash := range n.matter {
		out[n.byHash[hash]] = hash
	}
	return out
}

// nameVersions names the involved versions v1, v2 and so on, oldest first, and the rest other-1,
// other-2 and so on. A version is involved if it has pods, or is or becomes the current or stable
// one. Without moves, all versions are involved.
func namesOf(first objects, acts []Act) names {
	out := names{byHash: map[string]string{}, matter: []string{}}
	matters := func(hash string) bool {
		if acts == nil || hash == first.rollout.Status.StableRS || hash == first.rollout.Status.CurrentPodHash {
			return true
		}
		for _, set := range first.sets {
			if hashOf(set) == hash && set.Spec.Replicas != nil && *set.Spec.Replicas > 0 {
				return true
			}
		}
		return slices.ContainsFunc(acts, func(a Act) bool { return a.hash == hash })
	}
	others := 0
	add := func(hash string) {
		switch {
		case out.byHash[hash] != "" || hash == "":
		case matters(hash):
			out.matter = append(out.matter, hash)
			out.byHash[hash] = fmt.Sprintf("v%d", len(out.matter))
		default:
			others++
			out.byHash[hash] = fmt.Sprintf("other-%d", others)
		}
	}
	for _, set := range first.byAge() {
		add(hashOf(set))
	}
	for _, a := range acts {
		add(a.hash)
	}
	return out
}
