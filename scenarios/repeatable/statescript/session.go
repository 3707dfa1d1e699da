package statescript

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// A session is one run of a script.
type session struct {
	*driver.Driver
	params   *Params
	endpoint *endpoint
	idleness idleness
	log      reconcileLog
	decoded  map[decodedKey]decodedObject
	// deployed lists the numbers of the versions in the order of their deployment.
	deployed []int
	// undo holds a function for each patch and deletion that has not been reverted.
	undo              []func(context.Context) error
	resyncs, restarts int
	// awaitedKinds lists the kinds of which a timer has expired in real time.
	awaitedKinds []string
	// waits counts the latest moves that were all waits at the step waitingStep.
	waits       int
	waitingStep int32
}

// An observation is the error of a move that is recorded and compared. It does not invalidate the run.
type observation string

func (o observation) Error() string { return string(o) }

const errSkipped = observation(recording.MoveSkipped)

func (p *Params) run(ctx context.Context, d *driver.Driver) error {
	e, err := startEndpoint(d.Recorder.LogLineRecorder(recording.EndpointComponent))
	if err != nil {
		return err
	}
	defer e.close()
	s := &session{Driver: d, params: p, endpoint: e, deployed: []int{1}, decoded: map[decodedKey]decodedObject{}}
	d.Recorder.ObserveLogLines(func(line string) { s.log.add(line, d.Recorder.Elapsed()) })
	for i, m := range p.Script {
		err := s.runMove(ctx, i+1, m)
		observed, isObserved := errors.AsType[observation](err)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil && !isObserved:
			return fmt.Errorf("move %d (%s): %w", i+1, m, err)
		case recording.EndsScript(string(observed)):
			return nil
		}
	}
	return s.recordRequests(ctx)
}

// runMove makes a move and waits until the controller is idle, as one step of the recording.
func (s *session) runMove(ctx context.Context, number int, m Move) (err error) {
	step := fmt.Sprintf("%d: %s", number, m)
	if m.Keyword == moveProceed {
		m = s.nextMove()
		if m.Keyword != moveProceed {
			step += " (" + m.String() + ")"
		}
	}
	s.Recorder.RecordStepStart(step)
	defer func() { s.Recorder.RecordStepEnd(step, err) }()
	if m.Keyword == moveProceed {
		return errSkipped
	}
	s.ReportProgress(step)
	s.countWait(m)
	err = s.awaitNextSecond(ctx, recording.ResourceReplicaSets, recording.ResourceAnalysisRuns,
		recording.ResourceExperiments)
	if err != nil {
		return err
	}
	s.idleness.beginMove()
	s.idleness.earlierFailures = s.log.read().failures
	err = m.definition().perform(s, ctx, m)
	if apierrors.IsInvalid(err) || apierrors.IsNotFound(err) { // what the CRD accepts can differ between versions
		err = observation("the API server refuses the move: " + string(apierrors.ReasonForError(err)))
	}
	if err != nil {
		return err
	}
	if err := s.settle(ctx); err != nil {
		return err
	}
	if s.rollout() != nil && s.idleness.keepsFailing {
		return observation(recording.ControllerFails)
	}
	return nil
}

// Resolved returns the move that a step of a recording has made for m. They differ only for the move proceed.
func (m Move) Resolved(step string) Move {
	if _, phrase, ok := strings.Cut(step, " ("); ok && m.Keyword == moveProceed {
		if made, err := ParseScript(strings.TrimSuffix(phrase, ")")); err == nil {
			return made[0]
		}
	}
	return m
}

// settle waits until the controller is idle, and no short timer is running.
func (s *session) settle(ctx context.Context) error {
	for {
		if err := s.awaitIdle(ctx); err != nil {
			return err
		}
		if held, err := s.holdShortTimer(ctx); err != nil || !held {
			return err
		}
	}
}

// recordRequests records the API requests of the running controller.
func (s *session) recordRequests(ctx context.Context) error {
	if !s.params.HasRollout() { // other runs share kube-controller-manager
		return nil
	}
	counts, err := s.CountRequests(ctx)
	for request, n := range counts {
		s.Recorder.RecordExternal(recording.Record{Sample: &recording.Sample{Series: recording.ControllerRequestsMetric,
			Labels: map[string]string{recording.RequestLabel: request}, Value: float64(n)}})
	}
	return err
}

// A decodedKey identifies an object in one Go type.
type decodedKey struct {
	resource, name string
	as             reflect.Type
}

// A decodedObject is a pointer to one version of an object.
type decodedObject struct {
	version uint64
	value   metav1.ObjectMetaAccessor
}

// An object is a pointer to an API type.
type object[T any] interface {
	*T
	metav1.ObjectMetaAccessor
}

// recordedObjects returns the latest recorded version of a resource's objects, sorted by name. The caller
// must not modify them.
func recordedObjects[T any, P object[T]](s *session, resource string) []*T {
	return lists.Map(s.Recorder.Objects(resource, s.Namespace), func(o recorder.ObjectState) *T {
		key := decodedKey{resource, o.Name, reflect.TypeFor[T]()}
		if s.decoded[key].version != o.ResourceVersion {
			value := P(new(T))
			_ = json.Unmarshal(o.Body, value) // a field of another type is skipped
			s.decoded[key] = decodedObject{o.ResourceVersion, value}
		}
		return s.decoded[key].value.(P)
	})
}

// rollout returns the Rollout, or nil if it has been deleted.
func (s *session) rollout() *v1alpha1.Rollout {
	found, _ := lists.Find(recordedObjects[v1alpha1.Rollout](s, recording.ResourceRollouts),
		func(*v1alpha1.Rollout) bool { return true })
	return found
}

// A workloadView holds the fields that all kinds of workloads have.
type workloadView struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Replicas *int32 `json:"replicas"`
	} `json:"spec"`
}

// workload returns the workload, or nil if it has been deleted.
func (s *session) workload() *workloadView {
	declared := s.params.Workload()
	found, _ := lists.Find(recordedObjects[workloadView](s, resourceOf(declared.Kind())),
		func(w *workloadView) bool { return w.Name == declared.Name() })
	return found
}

func resourceOf(kind string) string {
	return kinds[kind].groupVersionResource().GroupResource().String()
}

// reference returns an object that has only a kind and a name.
func (s *session) reference(kind, name string) *unstructured.Unstructured {
	out := &unstructured.Unstructured{}
	s.identify(out, kind, name)
	return out
}

func (s *session) identify(o *unstructured.Unstructured, kind, name string) {
	o.SetAPIVersion(kinds[kind].apiVersion)
	o.SetKind(apiKind(kind))
	o.SetName(name)
	if kind != kindClusterTemplate {
		o.SetNamespace(s.Namespace)
	}
}

// encode returns the JSON of a manifest, with the run's namespace and the address of its endpoint.
func (s *session) encode(m Manifest) []byte {
	text, _ := json.Marshal(m) // it was decoded from JSON
	text = bytes.ReplaceAll(text, []byte(userobjects.NamespacePlaceholder), []byte(s.Namespace))
	return bytes.ReplaceAll(text, []byte(EndpointURL), []byte(s.endpoint.url))
}

func (s *session) createObject(ctx context.Context, m Manifest) error {
	o := &unstructured.Unstructured{}
	if err := json.Unmarshal(s.encode(m), &o.Object); err != nil {
		return err
	}
	s.identify(o, m.Kind(), m.Name())
	if err := s.Client.Create(ctx, o); err != nil {
		return err
	}
	return s.awaitWrite(ctx, m.Kind(), o)
}

// mergePatch patches an object, or its status subresource.
func (s *session) mergePatch(ctx context.Context, kind, name string, patch Manifest, isStatus bool) (err error) {
	o := s.reference(kind, name)
	raw := client.RawPatch(types.MergePatchType, s.encode(patch))
	if isStatus {
		err = s.Client.Status().Patch(ctx, o, raw)
	} else {
		err = s.Client.Patch(ctx, o, raw)
	}
	if err != nil {
		return err
	}
	return s.awaitWrite(ctx, kind, o)
}

// awaitWrite waits until the version of an object that a write returned is recorded.
func (s *session) awaitWrite(ctx context.Context, kind string, o client.Object) error {
	s.idleness.earlierFailures = s.log.read().failures
	resource := resourceOf(kind)
	if !s.Recorder.Records(resource) {
		return nil
	}
	version, _ := strconv.ParseUint(o.GetResourceVersion(), 10, 64)
	_, err := s.Recorder.WaitForObject(ctx, resource, s.Namespace, func(state recorder.ObjectState) bool {
		return state.ResourceVersion >= version
	})
	return err
}
