package states

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// An Object is one recorded version of an API object.
type Object struct {
	*recording.Object
	// Previous is nil for the first version.
	Previous *Object

	view       series.ObjectView
	kind       string
	receivedAt time.Time
	// fields is nil until it is needed.
	fields Fields
}

// A Snapshot holds the objects that exist at one moment.
type Snapshot map[string]*Object

// A Replay collects the objects of a recording. Add all of them before you ask for a name or a state,
// because an object can refer to a pod template hash before the ReplicaSet with that hash is recorded.
type Replay struct {
	scope   Scope
	start   time.Time
	current Snapshot
	// names maps the texts that differ between runs, such as hashes, to those that replace them.
	names    map[string]string
	replacer *strings.Replacer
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
	id := recorded.Resource + "/" + recorded.Namespace + "/" + recorded.Name
	recorded.Body = slices.Clone(recorded.Body) // the reader reuses its buffer
	o := &Object{Object: recorded, Previous: r.current[id], receivedAt: r.start.Add(record.ReceivedAt())}
	var typed struct {
		Kind string `json:"kind"`
		*series.ObjectView
	}
	typed.ObjectView = &o.view
	_ = json.Unmarshal(recorded.Body, &typed) // a field of another type is skipped, and the rest is still decoded
	o.kind = cmp.Or(builtInKinds[o.Resource], typed.Kind, o.Resource)
	r.learnNames(o)
	r.current[id] = o
	if o.Change == recording.Deleted {
		delete(r.current, id)
	}
	return o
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

func (o *Object) templateHash() string {
	labels := o.view.Metadata.Labels
	return cmp.Or(labels[recording.RolloutHashLabel], labels["pod-template-hash"], labels["controller-revision-hash"])
}

func (o *Object) isStatefulPod() bool {
	return o.Resource == recording.ResourcePods && o.view.Controller().Kind == "StatefulSet"
}

// isRepeated reports whether a version of a workload can have several such objects, one after another.
func (o *Object) isRepeated() bool { return o.kind == "AnalysisRun" || o.kind == "Experiment" }

// versionOf returns the pod template hash that an object introduces, if any, and its version label.
func (r *Replay) versionOf(o *Object) (hash, version string) {
	switch {
	case o.Resource == recording.ResourceReplicaSets, o.isStatefulPod() && r.scope == Disturbed:
		return o.templateHash(), cmp.Or(o.view.Spec.Template.Metadata.Labels[recording.VersionLabel],
			o.view.Metadata.Labels[recording.VersionLabel])
	case o.Resource == resourceRevisions: // it has the labels of its template
		return o.view.Metadata.Labels["controller.kubernetes.io/hash"], o.view.Metadata.Labels[recording.VersionLabel]
	}
	return "", ""
}

// learnNames names a pod template hash after its version label. Further hashes with the same label are
// numbered in order of appearance.
func (r *Replay) learnNames(o *Object) {
	r.namespace = cmp.Or(o.Namespace, r.namespace)
	r.isNamespaceInName = r.isNamespaceInName || o.Namespace != "" && strings.HasPrefix(o.Name, o.Namespace)
	if o.Resource == recording.ResourceRollouts && addressPattern.Match(o.Body) {
		var rollout struct {
			Status struct{ CurrentStepHash string }
		}
		if json.Unmarshal(o.Body, &rollout) == nil && rollout.Status.CurrentStepHash != "" {
			r.names[rollout.Status.CurrentStepHash] = "HASH" // it covers the port of the run's endpoint
		}
	}
	hash, base := r.versionOf(o)
	if hash == "" || r.names[hash] != "" {
		return
	}
	base = cmp.Or(base, "unlabeled")
	template := o.view.Metadata.Annotations["experiment.argoproj.io/template-name"]
	if template != "" && r.scope == Disturbed {
		base += "/" + template
	}
	if o.view.Controller().Kind == "Deployment" && r.hasRollouts && r.scope == Repeatable { // they can share a template
		base += "/deployment"
	}
	name := base
	taken := slices.Collect(maps.Values(r.names))
	for n := 2; slices.Contains(taken, name); n++ {
		name = fmt.Sprintf("%s#%d", base, n)
	}
	r.names[hash] = name
}

// These match the generated texts that need no name of their own.
var (
	uidPattern     = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	timePattern    = regexp.MustCompile(`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| ?[+-]\d\d:?\d\d)?`)
	addressPattern = regexp.MustCompile(`127\.0\.0\.1:\d+|\b0x[0-9a-f]{8,}`)
)

// Normalize replaces the hashes, UIDs, times and addresses in text, and the run's namespace.
func (r *Replay) Normalize(text string) string {
	if r.replacer == nil {
		var pairs []string
		for _, generated := range slices.Backward(KeysOf(r.names)) { // a text comes before its prefixes
			pairs = append(pairs, generated, r.names[generated])
		}
		if r.isNamespaceInName {
			pairs = append(pairs, r.namespace+"/", anyNamespace+"/", "."+r.namespace, "."+anyNamespace)
		} else if r.namespace != "" {
			pairs = append(pairs, r.namespace, anyNamespace)
		}
		r.replacer = strings.NewReplacer(pairs...)
	}
	text = r.replacer.Replace(text)
	if strings.ContainsAny(text, "0123456789") && len(text) > len("127.0.0.1:") {
		text = uidPattern.ReplaceAllString(text, "UID")
		text = timePattern.ReplaceAllString(text, anyTime)
		text = addressPattern.ReplaceAllString(text, "ADDRESS")
	}
	return text
}

// NameOf returns a name for an object that does not depend on the run: "ReplicaSet v2".
func (r *Replay) NameOf(o *Object) string {
	version := r.names[o.templateHash()]
	switch {
	case o.kind == "Pod" && !o.isStatefulPod() && (version == "" || r.scope == Repeatable):
		return "Pod of " + r.Normalize(o.view.Controller().Name)
	case version == "":
	case o.view.Controller().Kind == "Experiment" && r.scope == Repeatable: // Experiments can share a hash
	case o.kind == "ReplicaSet":
		return o.kind + " " + version
	case o.kind == "Pod" && !o.isStatefulPod(), o.isRepeated() && r.scope == Disturbed:
		return o.kind + " of " + version
	}
	return o.kind + " " + r.Normalize(o.Name)
}

// State returns the state of a snapshot's objects.
func (r *Replay) State(objects Snapshot) State {
	groups := map[string][]Fields{}
	isCounted := map[string]bool{}
	for _, o := range objects {
		// Pods start and stop at their own pace in a disturbed run. Their ReplicaSet counts them.
		if r.scope == Repeatable || o.Resource != recording.ResourcePods || o.isStatefulPod() {
			name := r.NameOf(o)
			groups[name] = append(groups[name], r.FieldsOf(o))
			isCounted[name] = o.kind == "Pod" || o.isRepeated() && r.scope == Disturbed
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
