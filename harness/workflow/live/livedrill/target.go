package livedrill

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/live/livewatch"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// target is the user's Rollout that a drill modifies.
type target struct {
	livewatch.Run
	name     string
	client   client.Client
	recorder *livewatch.NamespaceRecorder
	live     *infer.LiveTracker
	journal  *Journal
	// original is the Rollout before the drill. It is nil when restoring from a journal alone.
	original *unstructured.Unstructured
	// wrote holds the resourceVersions that the drill's writes produced.
	wrote *writtenVersions
	// id and the counter n form the annotation value that makes each pod template written by this
	// drill unique.
	id string
	n  int
	// evicted counts the evictions of all moves so far.
	evicted evictionCounts
}

// writesTo returns the list of allowed writes for patching the named object through each of the given
// resources. It ignores duplicate and empty resource names.
func writesTo(namespace, name string, resources ...string) []trust.AllowedWrite {
	var out []trust.AllowedWrite
	for _, r := range slices.Compact(slices.Sorted(slices.Values(resources))) {
		if r != "" {
			out = append(out, trust.AllowedWrite{Verb: "patch", Resource: r, Name: namespace + "/" + name})
		}
	}
	return out
}

// writtenVersions is a set of resourceVersions that is safe for concurrent use.
type writtenVersions struct {
	mu  sync.Mutex
	all []uint64
}

func (v *writtenVersions) has(rv uint64) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.Contains(v.all, rv)
}

// last returns the highest version, or 0 if there is none.
func (v *writtenVersions) last() uint64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.Max(append([]uint64{0}, v.all...))
}

// versionTransport collects the resourceVersion of every successful patch.
type versionTransport struct {
	http.RoundTripper
	*writtenVersions
}

func (n versionTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := n.RoundTripper.RoundTrip(req)
	if err != nil || req.Method != http.MethodPatch || resp.StatusCode != http.StatusOK {
		return resp, err
	}
	body, err := io.ReadAll(resp.Body)
	err = errors.Join(err, resp.Body.Close())
	resp.Body = io.NopCloser(bytes.NewReader(body))
	var o metav1.PartialObjectMetadata
	if err == nil && json.Unmarshal(body, &o) == nil {
		if rv, err := strconv.ParseUint(o.ResourceVersion, 10, 64); err == nil {
			n.mu.Lock()
			n.all = append(n.all, rv)
			n.mu.Unlock()
		}
	}
	return resp, err
}

// newClient returns a client that allows only the given writes and records them.
func newClient(site livewatch.Site, rec *livewatch.NamespaceRecorder, wrote *writtenVersions,
	writes []trust.AllowedWrite) (client.Client, error) {
	config := site.Access.RESTConfig(writes...)
	config.Wrap(rec.RecordCalls)
	config.Wrap(func(base http.RoundTripper) http.RoundTripper { return versionTransport{base, wrote} })
	return engine.NewScriptClient(config)
}

// get reads the complete Rollout from the server.
func (t *target) get(ctx context.Context) (*unstructured.Unstructured, error) {
	o := &unstructured.Unstructured{}
	o.SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind("Rollout"))
	err := t.client.Get(ctx, client.ObjectKey{Namespace: t.Namespace, Name: t.name}, o)
	return o, err
}

// isIdle reports whether the server shows no update in progress.
func (t *target) isIdle(ctx context.Context) (bool, error) {
	ro := &v1alpha1.Rollout{}
	err := t.client.Get(ctx, client.ObjectKey{Namespace: t.Namespace, Name: t.name}, ro)
	return ro.Status.StableRS == ro.Status.CurrentPodHash, err
}

// make applies a move and returns once the API server has accepted it.
func (t *target) make(ctx context.Context, m rolloutscript.ScriptMove) error {
	r, err := scopeOf(m)
	switch {
	case err != nil || r.resource == "":
		return err
	case r.field == nil:
		return t.command(ctx, m)
	}
	return t.change(ctx, r.field, func(o *unstructured.Unstructured) (any, error) { return t.value(ctx, m, o) })
}

// value returns the value that a move writes to its field.
func (t *target) value(ctx context.Context, m rolloutscript.ScriptMove, o *unstructured.Unstructured) (any, error) {
	template, _, _ := unstructured.NestedMap(o.Object, templateField...)
	switch {
	case m.Keyword == moves.Update:
		t.n++
		return updated(template, t.id+"-"+strconv.Itoa(t.n)), nil
	case m.Keyword == moves.RollBack:
		return t.revision(ctx, o, m.RollbackRevision)
	case m.ScaleTo != nil:
		return int64(*m.ScaleTo), nil
	}
	steps, _, _ := unstructured.NestedSlice(o.Object, stepsField...)
	return stepsAfter(m, steps)
}

// revision returns the pod template of a revision, where 0 means the previous one. For the original
// version it returns the journal's copy, so that the spec is restored exactly.
func (t *target) revision(ctx context.Context, o *unstructured.Unstructured, revision int) (any, error) {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: "ReplicaSetList"})
	if err := t.client.List(ctx, list, client.InNamespace(t.Namespace)); err != nil {
		return nil, err
	}
	number := func(u unstructured.Unstructured) int {
		n, _ := strconv.Atoi(u.GetAnnotations()[runner.RevisionAnnotation]) // a missing revision counts as the oldest
		return n
	}
	sets := slices.DeleteFunc(list.Items, func(u unstructured.Unstructured) bool {
		return !slices.ContainsFunc(u.GetOwnerReferences(), func(ref metav1.OwnerReference) bool { return ref.UID == o.GetUID() })
	})
	slices.SortFunc(sets, func(a, b unstructured.Unstructured) int { return cmp.Compare(number(b), number(a)) })
	i := 1
	if revision > 0 {
		i = slices.IndexFunc(sets, func(u unstructured.Unstructured) bool { return number(u) == revision })
	}
	if i < 0 || i >= len(sets) {
		return nil, errors.New("the revision to roll back to does not exist")
	}
	template, _, _ := unstructured.NestedMap(sets[i].Object, templateField...)
	if known := t.journal.template(sets[i].GetLabels()[v1alpha1.DefaultRolloutUniqueLabelKey]); known != nil {
		return known, nil
	}
	return undone(template), nil
}

// maxWriteAttempts limits the retries of a write that races with another client.
const maxWriteAttempts = 5

// change saves a spec field's new value to the undo journal and then patches the Rollout. The patch
// tests metadata.generation, and is retried if another client changed the spec in the meantime.
func (t *target) change(ctx context.Context, field []string, value func(*unstructured.Unstructured) (any, error)) error {
	var rejection error
	var testedGeneration int64
	for try := 1; ; try++ {
		o, err := t.get(ctx)
		if err != nil {
			return err
		}
		// The API server answers 422 Invalid both to a failed test and to a value that validation
		// rejects. If the generation is unchanged, the test passed and a retry cannot succeed.
		if rejection != nil && o.GetGeneration() == testedGeneration {
			return rejection
		}
		now := tree.Field(o.Object, field...)
		if i := t.journal.field(field); i >= 0 && t.journal.ChangedFields[i].ownerOf(now) == ownerOther {
			return fmt.Errorf("%s was changed by another client", pointer(field))
		}
		next, err := value(o)
		if err != nil {
			return err
		}
		if err := t.journal.recordWrite(field, now, next); err != nil {
			return err
		}
		err = t.patch(ctx, o, field, next)
		if !apierrors.IsInvalid(err) || try == maxWriteAttempts {
			return err
		}
		rejection, testedGeneration = err, o.GetGeneration()
	}
}

func (t *target) patch(ctx context.Context, o *unstructured.Unstructured, field []string, value any) error {
	type op struct {
		Op    string `json:"op"`
		Path  string `json:"path"`
		Value any    `json:"value,omitempty"`
	}
	// In JSON Patch, "add" also replaces an existing value.
	ops := []op{{"test", "/metadata/generation", o.GetGeneration()}, {"add", pointer(field), value}}
	if value == nil {
		ops[1] = op{Op: "remove", Path: pointer(field)}
	}
	body, err := json.Marshal(ops)
	if err != nil {
		return err
	}
	return t.client.Patch(ctx, o.DeepCopy(), client.RawPatch(types.JSONPatchType, body))
}

// command sends the equivalent of a `kubectl argo rollouts` command.
func (t *target) command(ctx context.Context, m rolloutscript.ScriptMove) error {
	ro := &v1alpha1.Rollout{}
	if err := t.client.Get(ctx, client.ObjectKey{Namespace: t.Namespace, Name: t.name}, ro); err != nil {
		return err
	}
	return runner.SendCommand(ctx, argorollouts.NewCommands(t.client, t.ArgoRolloutsVersion), m.Action(), ro)
}

// currentState returns the Rollout's state as inferred from the recording so far.
func (t *target) currentState() (*infer.RolloutState, *infer.MoveDetector, error) {
	r, err := t.live.Replay()
	if err != nil {
		return nil, nil, err
	}
	s, err := r.StateAt(t.ArgoRolloutsVersion, t.recorder.StartTime(), t.recorder.Elapsed())
	return s, r, err
}

// The Rollout's state is checked every pollInterval. It counts as idle once it has been unchanged for
// settleTime.
const (
	pollInterval = 250 * time.Millisecond
	settleTime   = 1500 * time.Millisecond
)

// follow polls the Rollout and calls each until it returns true or an error.
func (t *target) follow(ctx context.Context, each func(now *infer.RolloutState, r *infer.MoveDetector,
	unchangedFor time.Duration) (done bool, err error)) error {
	tick := t.Clock.NewTicker(pollInterval)
	defer tick.Stop()
	states, since := -1, t.recorder.Elapsed()
	for {
		if n := t.live.Len(); n != states {
			states, since = n, t.recorder.Elapsed()
		}
		now, r, err := t.currentState()
		if err != nil {
			return err
		}
		if done, err := each(now, r, t.recorder.Elapsed()-since); done || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C():
		}
	}
}

// settled reports whether the drill can go on to its next step. The watch must have delivered the
// drill's last write. The Rollout must also be idle or, if until is set, have reached that canary
// weight.
func (t *target) settled(now *infer.RolloutState, unchangedFor time.Duration, until *int) bool {
	return now.ResourceVersion >= t.wrote.last() && (now.Idle && unchangedFor >= settleTime ||
		until != nil && now.SpecObserved && now.CanaryWeight >= *until)
}
