package statescript

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// A storedObject is an object of a checkpoint, translated into this run.
type storedObject struct {
	resource string
	*unstructured.Unstructured
}

func (o storedObject) isVersionOf(other recording.Object) bool {
	return o.resource == other.Resource && o.GetName() == other.Name
}

func (o storedObject) body() []byte {
	text, _ := json.Marshal(o.Object) // it was decoded from JSON
	return text
}

// restore stops the controller under test, and replaces all objects with those of a checkpoint. It writes them
// behind the API server, because the controllers depend on their creation times.
//
// Kubernetes keeps running, and would answer a half-restored state by creating or deleting pods. So the workloads
// are frozen first: they look deleted until handOver. Each phase waits until Kubernetes has seen its writes.
func (s *session) restore(ctx context.Context, c recording.Checkpoint, hashes map[string]string) error {
	if err := s.stopController(ctx); err != nil {
		return err
	}
	if err := s.Recorder.Sync(ctx); err != nil {
		return err
	}
	saved := slices.Clone(c.Objects)
	slices.SortStableFunc(saved, func(a, b recording.Object) int { return restoreRank(a) - restoreRank(b) })
	t := s.translationOf(c, hashes)
	s.restores++
	t.renamePods(saved, "-"+strconv.Itoa(s.restores))
	t.addIdentities(saved, s.objects())
	var objects []storedObject
	for _, o := range saved {
		translated := &unstructured.Unstructured{}
		if err := json.Unmarshal(t.apply(o.Body), &translated.Object); err != nil {
			return err
		}
		translated.SetResourceVersion("")
		objects = append(objects, storedObject{o.Resource, translated})
	}
	s.frozen, s.isReapplied = nil, false
	for _, resources := range s.restorePhases() {
		if err := s.replaceObjects(ctx, resources, objects); err != nil {
			return err
		}
	}
	return s.remember(c.Move, t)
}

// restorePhases returns the recorded resources in groups: the workloads, what they own, and the pods.
func (s *session) restorePhases() [][]string {
	workloads := []string{recording.ResourceRollouts, recording.ResourceDeployments, recording.ResourceStatefulSets}
	others := lists.Filter(s.resources, func(resource string) bool {
		return resource != recording.ResourcePods && !slices.Contains(workloads, resource)
	})
	return [][]string{workloads, others, {recording.ResourcePods}}
}

// replaceObjects replaces the objects of some resources with those among all.
func (s *session) replaceObjects(ctx context.Context, resources []string, all []storedObject) error {
	objects := lists.Filter(all, func(o storedObject) bool { return slices.Contains(resources, o.resource) })
	for _, live := range s.objects() {
		isKept := slices.ContainsFunc(objects, func(o storedObject) bool { return o.isVersionOf(live) })
		if isKept || !slices.Contains(resources, live.Resource) {
			continue
		}
		if err := s.Repeatable.Storage.Erase(ctx, keyOf(live.Resource, live.Namespace, live.Name)); err != nil {
			return err
		}
		if err := s.Recorder.WaitGone(ctx, live.Resource, live.Namespace, live.Name); err != nil {
			return err
		}
	}
	for i, o := range objects {
		switch {
		case s.controlsPods(o):
			s.frozen = append(s.frozen, o)
			objects[i] = s.frozenCopy(o)
		case o.resource == recording.ResourceServices:
			if err := s.keepAddresses(ctx, o); err != nil {
				return err
			}
		}
	}
	if err := s.store(ctx, objects); err != nil || len(s.frozen) == 0 {
		return err
	}
	return s.awaitFrozen(ctx)
}

// controlsPods reports whether Kubernetes could create or delete pods for an object, as saved or as it is now.
func (s *session) controlsPods(o storedObject) bool {
	if o.resource != recording.ResourceReplicaSets {
		return o.resource == recording.ResourceDeployments || o.resource == recording.ResourceStatefulSets
	}
	var live workloadView
	body, exists := s.Recorder.LatestObject(o.resource, s.Namespace, o.GetName())
	_ = json.Unmarshal(body, &live) // without an object, it has no replicas
	return tree.Get(o.Object, "spec", "replicas") != 0.0 || exists && *live.Spec.Replicas > 0
}

// frozenCopy returns a workload for which Kubernetes only writes the status. It does so at once, which shows that it
// has seen the object.
func (s *session) frozenCopy(o storedObject) storedObject {
	out := storedObject{o.resource, o.DeepCopy()}
	out.SetDeletionTimestamp(&metav1.Time{Time: s.Clock.Now()})
	out.SetFinalizers([]string{recording.RestoreFinalizer})
	unstructured.RemoveNestedField(out.Object, "status", "observedGeneration")
	return out
}

// thaw writes the frozen workloads as they were saved, ReplicaSets before their owners.
func (s *session) thaw(ctx context.Context) error {
	frozen := s.frozen
	s.frozen = nil
	slices.Reverse(frozen)
	for _, o := range frozen {
		s.thawed[o.GetUID()] = true
	}
	return s.store(ctx, frozen)
}

// collectThawed deletes the ReplicaSets that have been frozen and have lost their owner. The garbage collector
// never deletes an object that has once looked deleted.
func (s *session) collectThawed(ctx context.Context) error {
	isThawed := func(o *metav1.PartialObjectMetadata) bool { return s.thawed[o.UID] && len(o.OwnerReferences) > 0 }
	if !slices.ContainsFunc(s.garbage(), isThawed) {
		return nil
	}
	if err := s.Recorder.Sync(ctx); err != nil {
		return err
	}
	for _, o := range lists.Filter(s.garbage(), isThawed) {
		unchanged := client.Preconditions{ResourceVersion: &o.ResourceVersion}
		err := s.Client.Delete(ctx, s.reference(kindReplicaSet, o.Name), unchanged)
		if client.IgnoreNotFound(err) != nil && !apierrors.IsConflict(err) {
			return err
		}
	}
	return nil
}

// allocatedFields are the fields of a Service's spec that the API server takes from a pool.
var allocatedFields = []string{"clusterIP", "clusterIPs", "healthCheckNodePort"}

// keepAddresses gives a saved Service the addresses and node ports of the live one, which it creates if need be.
func (s *session) keepAddresses(ctx context.Context, saved storedObject) error {
	spec := tree.MapAt(saved.Object, "spec")
	if spec["clusterIP"] == "None" {
		return nil
	}
	for _, field := range allocatedFields {
		delete(spec, field)
	}
	for _, port := range tree.MapsAt(spec, "ports") {
		delete(port, "nodePort")
	}
	live := saved.DeepCopy()
	if body, exists := s.Recorder.LatestObject(saved.resource, s.Namespace, saved.GetName()); exists {
		live.Object = nil
		_ = json.Unmarshal(body, &live.Object) // the API server has written it
	} else if err := s.Client.Create(ctx, live); err != nil {
		return err
	}
	for _, field := range allocatedFields {
		spec[field] = tree.Get(live.Object, "spec", field)
	}
	livePorts := tree.MapsAt(live.Object, "spec", "ports")
	for i, port := range tree.MapsAt(spec, "ports") {
		if i < len(livePorts) {
			port["nodePort"] = livePorts[i]["nodePort"]
		}
	}
	return nil
}

// store writes objects in order, and waits until they are recorded.
func (s *session) store(ctx context.Context, objects []storedObject) (err error) {
	versions := map[string]uint64{}
	for _, o := range objects {
		key := keyOf(o.resource, o.GetNamespace(), o.GetName())
		if versions[o.resource], err = s.Repeatable.Storage.Store(ctx, key, o.body()); err != nil {
			return err
		}
	}
	for resource, version := range versions {
		if err := s.Recorder.WaitForVersion(ctx, resource, version); err != nil {
			return err
		}
	}
	return nil
}

func keyOf(resource, namespace, name string) cluster.ObjectKey {
	return cluster.ObjectKey{Resource: schema.ParseGroupResource(resource), Namespace: namespace, Name: name}
}

// restorePollTime is short, because only Kubernetes acts during a restore, and its objects show when it is done.
const restorePollTime = 5 * time.Millisecond

// awaitFrozen waits until the status of each frozen workload matches its pods.
func (s *session) awaitFrozen(ctx context.Context) error {
	s.idleness.beginMove()
	if !s.params.HasRollout() {
		return s.awaitManager(ctx)
	}
	return s.awaitKubernetes(ctx, restorePollTime)
}
