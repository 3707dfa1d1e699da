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
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/live/livewatch"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// A target is a Rollout of somebody's that we write to.
type target struct {
	livewatch.Run
	name    string
	client  client.Client
	tape    *livewatch.Tape
	live    *infer.Live
	journal *Journal
	// original is the Rollout before the drill. It is nil when restoring from a journal alone.
	original *unstructured.Unstructured
	// wrote are the versions of the Rollout that we made.
	wrote *versions
	// id makes templates of this drill unlike any other.
	id string
	n  int
}

// writesTo are the only two that there are, as far as moves need them.
func writesTo(namespace, name string, resources ...string) []trust.Write {
	var out []trust.Write
	for _, r := range slices.Compact(slices.Sorted(slices.Values(resources))) {
		if r != "" {
			out = append(out, trust.Write{Verb: "patch", Resource: r, Name: namespace + "/" + name})
		}
	}
	return out
}

// versions are those of objects that our writes made.
type versions struct {
	mu  sync.Mutex
	all []uint64
}

func (v *versions) has(rv uint64) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.Contains(v.all, rv)
}

// last is the newest, 0 before the first.
func (v *versions) last() uint64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.Max(append([]uint64{0}, v.all...))
}

// noting takes the versions from answers to writes.
type noting struct {
	http.RoundTripper
	*versions
}

func (n noting) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := n.RoundTripper.RoundTrip(req)
	if err != nil || req.Method != http.MethodPatch || resp.StatusCode != http.StatusOK {
		return resp, err
	}
	body, err := io.ReadAll(resp.Body)
	err = errors.Join(err, resp.Body.Close())
	resp.Body = io.NopCloser(bytes.NewReader(body))
	var o struct {
		Metadata struct{ ResourceVersion string }
	}
	if err == nil && json.Unmarshal(body, &o) == nil {
		if rv, err := strconv.ParseUint(o.Metadata.ResourceVersion, 10, 64); err == nil {
			n.mu.Lock()
			n.all = append(n.all, rv)
			n.mu.Unlock()
		}
	}
	return resp, err
}

// newClient is for the writes that a plan names, which are recorded.
func newClient(site livewatch.Site, tape *livewatch.Tape, wrote *versions, writes []trust.Write) (client.Client, error) {
	config := site.Access.Config(writes...)
	config.Wrap(tape.RecordCalls)
	config.Wrap(func(base http.RoundTripper) http.RoundTripper { return noting{base, wrote} })
	return engine.NewClient(config)
}

// get reads the Rollout as it is, whole.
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

// make makes a move, and returns when the API server has taken it.
func (t *target) make(ctx context.Context, m rollout.Move) error {
	r, err := reachOf(m)
	switch {
	case err != nil || r.resource == "":
		return err
	case r.field == nil:
		return t.command(ctx, m.Word)
	}
	return t.change(ctx, r.field, func(o *unstructured.Unstructured) (any, error) { return t.value(ctx, m, o) })
}

// value is what a move puts into its field.
func (t *target) value(ctx context.Context, m rollout.Move, o *unstructured.Unstructured) (any, error) {
	template, _, _ := unstructured.NestedMap(o.Object, templateField...)
	switch {
	case m.Word == rollout.Update:
		t.n++
		return updated(template, t.id+"-"+strconv.Itoa(t.n)), nil
	case m.Word == rollout.RollBack:
		return t.revision(ctx, o, m.Revision)
	case m.Scale != nil:
		return int64(*m.Scale), nil
	}
	steps, _, _ := unstructured.NestedSlice(o.Object, stepsField...)
	return stepsAfter(m, steps)
}

// revision is the template of one, 0: of that before the present one. Templates that the
// drill has seen are applied as they were, so that the spec ends as it began.
func (t *target) revision(ctx context.Context, o *unstructured.Unstructured, revision int) (any, error) {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: "ReplicaSetList"})
	if err := t.client.List(ctx, list, client.InNamespace(t.Namespace)); err != nil {
		return nil, err
	}
	number := func(u unstructured.Unstructured) int {
		n, _ := strconv.Atoi(u.GetAnnotations()[runner.RevisionAnnotation]) // 0 is before all others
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
		return nil, errors.New("there is no such version to go back to")
	}
	template, _, _ := unstructured.NestedMap(sets[i].Object, templateField...)
	if known := t.journal.template(sets[i].GetLabels()[v1alpha1.DefaultRolloutUniqueLabelKey]); known != nil {
		return known, nil
	}
	return undone(template), nil
}

// errForeign is a value that somebody else has put where the drill has its own.
type errForeign struct{ what string }

func (e *errForeign) Error() string { return e.what }

// tries is how often a write is made again that met another one.
const tries = 5

// change writes a field of the spec, if nobody else has since we looked: every change of a spec
// makes a new generation.
func (t *target) change(ctx context.Context, field []string, value func(*unstructured.Unstructured) (any, error)) error {
	for try := 1; ; try++ {
		o, err := t.get(ctx)
		if err != nil {
			return err
		}
		now, _, _ := unstructured.NestedFieldNoCopy(o.Object, field...)
		if i := t.journal.field(field); i >= 0 && t.journal.Fields[i].whose(now) == theirs {
			return &errForeign{fmt.Sprintf("%s was changed by somebody else", pointer(field))}
		}
		next, err := value(o)
		if err != nil {
			return err
		}
		if err := t.journal.note(field, now, next); err != nil {
			return err
		}
		if err = t.patch(ctx, o, field, next); !apierrors.IsInvalid(err) || try == tries {
			return err
		}
	}
}

func (t *target) patch(ctx context.Context, o *unstructured.Unstructured, field []string, value any) error {
	type op struct {
		Op    string `json:"op"`
		Path  string `json:"path"`
		Value any    `json:"value,omitempty"`
	}
	ops := []op{{"test", "/metadata/generation", o.GetGeneration()}, {"add", pointer(field), value}} // which replaces what is there
	if value == nil {
		ops[1] = op{Op: "remove", Path: pointer(field)}
	}
	body, err := json.Marshal(ops)
	if err != nil {
		return err
	}
	return t.client.Patch(ctx, o.DeepCopy(), client.RawPatch(types.JSONPatchType, body))
}

// command sends one of `kubectl argo rollouts`.
func (t *target) command(ctx context.Context, word string) error {
	ro := &v1alpha1.Rollout{}
	if err := t.client.Get(ctx, client.ObjectKey{Namespace: t.Namespace, Name: t.name}, ro); err != nil {
		return err
	}
	c := argorollouts.CommandsOf(t.client, t.Version)
	return map[string]func(context.Context, *v1alpha1.Rollout) error{
		rollout.Promote: c.Promote, rollout.PromoteFull: c.PromoteFull, rollout.SkipStep: c.SkipStep, rollout.SkipAll: c.SkipAllSteps,
		rollout.Abort: c.Abort, rollout.Retry: c.Retry,
	}[word](ctx, ro)
}

// standing is how the Rollout stands now.
func (t *target) standing() (*infer.Standing, *infer.Reader, error) {
	r, err := t.live.Reader()
	if err != nil {
		return nil, nil, err
	}
	s, err := r.Standing(t.Version, t.tape.Base(), t.tape.Now())
	return s, r, err
}

// Looks at the Rollout follow each other so fast while something is awaited, and it must have
// been still so long to be at rest.
const (
	look  = 250 * time.Millisecond
	still = 1500 * time.Millisecond
)

// follow looks at the Rollout until a look ends it. Calm is how long nothing has changed.
func (t *target) follow(ctx context.Context, each func(now *infer.Standing, r *infer.Reader, calm time.Duration) (done bool, err error)) error {
	tick := t.Clock.NewTicker(look)
	defer tick.Stop()
	states, since := -1, t.tape.Now()
	for {
		if n := t.live.Len(); n != states {
			states, since = n, t.tape.Now()
		}
		now, r, err := t.standing()
		if err != nil {
			return err
		}
		if done, err := each(now, r, t.tape.Now()-since); done || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C():
		}
	}
}

// settled says whether the controller has come to rest after our last write, or the canary
// to a weight.
func (t *target) settled(now *infer.Standing, calm time.Duration, until *int) bool {
	return now.RV >= t.wrote.last() && (now.Rest && calm >= still || until != nil && now.Answered && now.Weight >= *until)
}
