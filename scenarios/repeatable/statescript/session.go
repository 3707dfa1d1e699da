package statescript

import (
	"bytes"
	"context"
	"encoding/json"
	"reflect"
	"strconv"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// A session is one run of a script.
type session struct {
	*driver.Driver
	memory
	params   *Params
	endpoint *endpoint
	// resources are the recorded resources.
	resources []string
	idleness  idleness
	log       reconcileLog
	decoded   map[decodedKey]decodedObject
	// isRunning is set while the controller runs. frozen holds the objects that a restore has yet to write.
	isRunning bool
	frozen    []storedObject
	restores  int
	// thawed holds the objects that have been frozen.
	thawed map[types.UID]bool
	// isReapplied is set if the move upgrade has changed the Rollout. The next move starts without that change, so
	// that its effects are reported once.
	isReapplied bool
	// situations lists those in which the run has made the move upgrade by itself.
	situations [][]states.Condition
}

// memory is what a script remembers between its moves. A checkpoint stores it.
type memory struct {
	// Deployed lists the numbers of the versions in the order of their deployment.
	Deployed []int `json:"deployed"`
	// Undo holds an entry for each patch and deletion that has not been reverted.
	Undo     []undo `json:"undo,omitempty"`
	Resyncs  int    `json:"resyncs,omitempty"`
	Restarts int    `json:"restarts,omitempty"`
	// AwaitedKinds lists the kinds of which a timer has expired in real time.
	AwaitedKinds []string `json:"awaitedKinds,omitempty"`
	// Waits counts the latest moves that were all waits at the step WaitingStep.
	Waits       int   `json:"waits,omitempty"`
	WaitingStep int32 `json:"waitingStep,omitempty"`
	// Address and Result are those of the endpoint.
	Address string `json:"address"`
	Result  string `json:"result"`
}

// An undo reverts a move. It patches the object, or without a patch creates it again. The zero value does nothing.
type undo struct {
	Kind  string   `json:"kind,omitempty"`
	Name  string   `json:"name,omitempty"`
	Patch Manifest `json:"patch,omitzero"`
}

// An observation is the error of a move that is recorded and compared. It does not invalidate the run.
type observation string

func (o observation) Error() string { return string(o) }

const errSkipped = observation(recording.MoveSkipped)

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
	return lists.Map(s.Recorder.Objects(resource, ""), func(o recorder.ObjectState) *T {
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

// encode returns the JSON of a manifest for an object of a kind, with the run's namespace and the address of its
// endpoint. In a Rollout, the plugins insert that address.
func (s *session) encode(kind string, m Manifest) []byte {
	text, _ := json.Marshal(m) // it was decoded from JSON
	text = bytes.ReplaceAll(text, []byte(userobjects.NamespacePlaceholder), []byte(s.Namespace))
	if kind == KindRollout {
		return text
	}
	return bytes.ReplaceAll(text, []byte(EndpointURL), []byte("http://"+s.endpoint.address+"/"))
}

func (s *session) createObject(ctx context.Context, m Manifest) error {
	o := &unstructured.Unstructured{}
	if err := json.Unmarshal(s.encode(m.Kind(), m), &o.Object); err != nil {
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
	raw := client.RawPatch(types.MergePatchType, s.encode(kind, patch))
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
	return s.Recorder.WaitForVersion(ctx, resource, version)
}
