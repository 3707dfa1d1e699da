package states

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// An Object is one recorded version of an API object.
type Object struct {
	*recording.Object
	// Previous is the earlier version in a disturbed run, if there is one.
	Previous *Object

	view       *view
	receivedAt time.Time
	// fields is nil until it is needed. It holds for the names with the number namesVersion.
	fields       Fields
	namesVersion int
}

// A Snapshot holds the objects that exist at one moment.
type Snapshot map[string]*Object

// A Replay collects the objects of a recording. For a disturbed run, add all of them before you ask for a name or a
// state, because an object can refer to a pod template hash before the ReplicaSet with that hash is recorded.
type Replay struct {
	scope   Scope
	start   time.Time
	current Snapshot
	// names maps the texts that differ between runs, such as hashes, to those that replace them.
	names        map[string]string
	namesVersion int
	replacer     *strings.Replacer
	// namespace is the run's. If isNamespaceInName is set, it is replaced only where it qualifies a name.
	namespace         string
	isNamespaceInName bool
	// hasRollouts is set if the run has Argo Rollouts.
	hasRollouts bool
}

// NewReplay returns an empty replay of the recording with the given header.
func NewReplay(h recording.Header, scope Scope) *Replay {
	isController := func(c recording.Component) bool { return c.Name == controllerComponent }
	return &Replay{scope: scope, start: h.StartTime, current: Snapshot{}, names: map[string]string{},
		hasRollouts: slices.ContainsFunc(h.Components, isController)}
}

// unrelatedResources hold no state of a workload. Kubernetes derives them, or uses them for itself.
var unrelatedResources = []string{recording.ResourceEvents, recording.ResourceNodes, "leases.coordination.k8s.io",
	"endpointslices.discovery.k8s.io", resourceRevisions, "poddisruptionbudgets.policy",
	"horizontalpodautoscalers.autoscaling", recording.ResourceScaledObjects}

// IsCompared reports whether the objects of a resource are part of the state of a disturbed run. A repeatable
// run records only what is compared.
func IsCompared(resource string) bool { return !slices.Contains(unrelatedResources, resource) }

// Add applies a record that has an object. It returns nil if the object is not compared.
func (r *Replay) Add(record recording.Record) *Object {
	recorded := record.Object
	if r.scope == Disturbed && !IsCompared(recorded.Resource) {
		return nil
	}
	id := idOf(recorded)
	recorded.Body = slices.Clone(recorded.Body) // the reader reuses its buffer
	o := &Object{Object: recorded, receivedAt: r.start.Add(record.ReceivedAt())}
	if r.scope == Disturbed {
		o.Previous = r.current[id]
		r.learnNames(o)
	}
	r.current[id] = o
	if o.Change == recording.Deleted {
		delete(r.current, id)
	}
	return o
}

func idOf(o *recording.Object) string { return o.Resource + "/" + o.Namespace + "/" + o.Name }

// decode returns the object's view. Most versions of an object are never part of a state, so it is made on demand.
func (o *Object) decode() *view {
	if o.view == nil {
		o.view = &view{}
		_ = json.Unmarshal(o.Body, o.view) // a field of another type is skipped, and the rest is still decoded
		o.view.Kind = cmp.Or(builtInKinds[o.Resource], o.view.Kind, o.Resource)
	}
	return o.view
}

// NewLiveReplay returns a replay for StateOf.
func NewLiveReplay(hasRollouts bool) *Replay { return &Replay{hasRollouts: hasRollouts} }

// StateOf returns the state of the objects that a repeatable run has at some time. It decodes only those that have
// changed since the previous call.
func (r *Replay) StateOf(objects []recording.Object, at time.Time) State {
	earlier := r.current
	r.current = Snapshot{}
	for _, recorded := range objects {
		o := earlier[idOf(&recorded)]
		if o == nil || o.ResourceVersion != recorded.ResourceVersion {
			o = &Object{Object: &recorded, receivedAt: at}
		}
		r.current[idOf(&recorded)] = o
	}
	return r.State(r.current)
}

// ConditionsOf returns what holds for the workload among the objects of a repeatable run.
func (r *Replay) ConditionsOf(objects []recording.Object) []Condition {
	snapshot := Snapshot{}
	for _, recorded := range objects {
		snapshot[idOf(&recorded)] = &Object{Object: &recorded}
	}
	return conditionsOf(r.workloadOf(snapshot))
}

// builtInKinds is needed because the items of a list of built-in objects have no kind.
var builtInKinds = map[string]string{
	recording.ResourceDeployments: "Deployment", recording.ResourceStatefulSets: "StatefulSet",
	recording.ResourceReplicaSets: "ReplicaSet", recording.ResourcePods: "Pod",
	recording.ResourceServices: "Service", recording.ResourceIngresses: "Ingress", "jobs.batch": "Job",
	resourceRevisions: "ControllerRevision", "persistentvolumeclaims": "PersistentVolumeClaim",
	"poddisruptionbudgets.policy": "PodDisruptionBudget",
}

const resourceRevisions = "controllerrevisions.apps"

// Snapshot returns the objects that exist now.
func (r *Replay) Snapshot() Snapshot { return maps.Clone(r.current) }

func (o *Object) isStatefulPod() bool {
	return o.Resource == recording.ResourcePods && o.decode().controller().Kind == kindStatefulSet
}

// isRepeated reports whether a version of a workload can have several such objects, one after another.
func (o *Object) isRepeated() bool {
	return o.decode().Kind == kindAnalysisRun || o.decode().Kind == kindExperiment
}

// State returns the state of a snapshot's objects.
func (r *Replay) State(objects Snapshot) State {
	if r.scope == Repeatable {
		r.nameHashesIn(objects)
	}
	groups := map[string][]Fields{}
	isCounted := map[string]bool{}
	for _, o := range objects {
		// Pods start and stop at their own pace in a disturbed run. Their ReplicaSet counts them.
		if r.scope == Repeatable || o.Resource != recording.ResourcePods || o.isStatefulPod() {
			name := r.NameOf(o)
			groups[name] = append(groups[name], r.withWorkloadGeneration(o, objects))
			isCounted[name] = o.decode().Kind == kindPod || o.isRepeated() && r.scope == Disturbed
		}
	}
	out := State{}
	for name, group := range groups {
		out[name] = group[0]
		if isCounted[name] || len(group) > 1 {
			out[name] = mergeGroup(group)
		}
	}
	return out
}
