package chaos

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// kinds maps the compared resources to their kinds.
var kinds = map[string]string{
	recording.ResourceRollouts: "Rollout", recording.ResourceDeployments: "Deployment", recording.ResourceStatefulSets: "StatefulSet",
	recording.ResourceReplicaSets: "ReplicaSet", recording.ResourcePods: "Pod", recording.ResourceServices: "Service",
	recording.ResourceAnalysisRuns: "AnalysisRun", recording.ResourceExperiments: "Experiment",
	recording.ResourceVirtualServices: "VirtualService", recording.ResourceDestinationRules: "DestinationRule",
	recording.ResourceIngresses: "Ingress", recording.ResourceHTTPRoutes: "HTTPRoute", recording.ResourceGRPCRoutes: "GRPCRoute",
	recording.ResourceTrafficSplits: "TrafficSplit", recording.ResourceTraefikServices: "TraefikService",
	recording.ResourceOldTraefikServices: "TraefikService",
}

// An object is one recorded version of an API object.
type object struct {
	*recording.Object
	view series.ObjectView
	// previous is nil for the first version.
	previous *object
}

type objects map[string]*object

// versions maps pod template hashes to names that are the same in every run, such as "v2".
type versions map[string]string

func (o *object) templateHash() string {
	labels := o.view.Metadata.Labels
	return cmp.Or(labels[recording.RolloutHashLabel], labels["pod-template-hash"], labels["controller-revision-hash"])
}

// learn names the hash of a ReplicaSet or a StatefulSet's pod after its version label. Further hashes
// with the same label are numbered in order of appearance.
func (vs versions) learn(o *object) {
	hash := o.templateHash()
	if hash == "" || vs[hash] != "" || o.Resource != recording.ResourceReplicaSets && !o.isStatefulPod() {
		return
	}
	base := cmp.Or(o.view.Spec.Template.Metadata.Labels[recording.VersionLabel], o.view.Metadata.Labels[recording.VersionLabel], "unlabeled")
	if template := o.view.Metadata.Annotations["experiment.argoproj.io/template-name"]; template != "" {
		base += "/" + template
	}
	name, taken := base, slices.Collect(maps.Values(vs))
	for n := 2; slices.Contains(taken, name); n++ {
		name = fmt.Sprintf("%s#%d", base, n)
	}
	vs[hash] = name
}

func (o *object) isStatefulPod() bool {
	return o.Resource == recording.ResourcePods && o.view.Controller().Kind == "StatefulSet"
}

// replaceIn replaces the hashes in s with version names.
func (vs versions) replaceIn(s string) string {
	for hash, name := range vs {
		s = strings.ReplaceAll(s, hash, name)
	}
	return s
}

// nameOf returns a name for an object that does not depend on the run: "ReplicaSet v2".
func (vs versions) nameOf(o *object) string {
	kind, version := kinds[o.Resource], vs[o.templateHash()]
	switch {
	case version != "" && kind == "ReplicaSet":
		return kind + " " + version
	case version != "" && (kind == "AnalysisRun" || kind == "Experiment" || kind == "Pod" && !o.isStatefulPod()):
		return kind + " of " + version
	}
	return kind + " " + vs.replaceIn(o.Name)
}

// fields holds the values that matter of one object, by name. A field that is not set is left out.
type fields map[string]string

// A state holds the fields of a run's objects by name, without timestamps, generated names or messages.
type state map[string]fields

// summarize returns the state of a set of objects. Objects that share a name, such as the
// AnalysisRuns of one version, are counted by value: "Failed, 2 x Successful".
func (vs versions) summarize(all objects) state {
	groups := map[string][]fields{}
	for _, o := range all {
		if o.Resource != recording.ResourcePods || o.isStatefulPod() { // other pods are counted by their ReplicaSet
			groups[vs.nameOf(o)] = append(groups[vs.nameOf(o)], vs.fieldsOf(o))
		}
	}
	out := state{}
	for name, group := range groups {
		out[name] = fields{}
		for _, field := range keysOf(group...) {
			counts := map[string]int{}
			for _, f := range group {
				counts[cmp.Or(f[field], unset)]++
			}
			var values []string
			for _, value := range keysOf(counts) {
				if n := counts[value]; n > 1 {
					value = fmt.Sprintf("%d x %s", n, value)
				}
				values = append(values, value)
			}
			out[name][field] = strings.Join(values, ", ")
		}
	}
	return out
}

// keysOf returns the sorted keys that occur in any of the maps.
func keysOf[M ~map[string]V, V any](all ...M) (out []string) {
	for _, m := range all {
		out = slices.AppendSeq(out, maps.Keys(m))
	}
	slices.Sort(out)
	return slices.Compact(out)
}

const (
	unset          = "unset"
	fieldReplicas  = "replicas"
	fieldAvailable = "available pods"
)

func (vs versions) fieldsOf(o *object) fields {
	f, spec, status, annotations := fields{}, &o.view.Spec, &o.view.Status, o.view.Metadata.Annotations
	flag := func(name string, isSet bool) {
		if isSet {
			f[name] = "set"
		}
	}
	switch o.Resource {
	case recording.ResourceRollouts, recording.ResourceDeployments, recording.ResourceStatefulSets, recording.ResourceReplicaSets:
		f[fieldReplicas], f[fieldAvailable] = fmt.Sprint(ptr.Deref(spec.Replicas, 1)), fmt.Sprint(status.AvailableReplicas)
		f["revision"] = cmp.Or(annotations["rollout.argoproj.io/revision"], annotations["deployment.kubernetes.io/revision"])
		f["stable version"] = cmp.Or(status.StableRS, status.CurrentRevision)
		f["current version"] = cmp.Or(status.CurrentPodHash, status.UpdateRevision)
		f["phase"], f["stable ping-pong Service"] = status.Phase, status.Canary.StablePingPong
		if status.CurrentStepIndex != nil {
			f["step"] = fmt.Sprint(*status.CurrentStepIndex)
		}
		if weight := status.Canary.Weights.Canary.Weight; weight > 0 {
			f["canary weight"] = fmt.Sprint(weight, " %")
		}
		for _, c := range status.PauseConditions {
			f["pause"] = strings.TrimSpace(f["pause"] + " " + c.Reason)
		}
		flag("spec.paused", spec.Paused)
		flag("abort", status.Abort)
		flag("promoteFull", status.PromoteFull)
		flag("scale-down deadline", annotations[recording.ScaleDownDeadlineAnnotation] != "")
	case recording.ResourcePods:
		f["version"] = o.templateHash()
	case recording.ResourceAnalysisRuns, recording.ResourceExperiments:
		f["phase"] = cmp.Or(status.Phase, "Pending")
	case recording.ResourceServices:
		var selector map[string]string
		_ = json.Unmarshal(spec.Selector, &selector) // a Service may have no selector
		f["selector"] = formatLabels(selector)
	case recording.ResourceDestinationRules:
		for _, s := range spec.Subsets {
			f["subset "+s.Name] = formatLabels(s.Labels)
		}
	case recording.ResourceIngresses:
		for key, value := range annotations { // NGINX and ALB keep their weights in annotations
			if strings.Contains(key, "/canary") || strings.Contains(key, "/actions.") {
				f[key] = value
			}
		}
	default:
		f.addWeights("route", o.decode()["spec"])
	}
	flag("deletionTimestamp", o.view.Metadata.DeletionTimestamp != "")
	out := fields{}
	for name, value := range f {
		if value != "" {
			out[vs.replaceIn(name)] = vs.replaceIn(value)
		}
	}
	return out
}

func (o *object) decode() (out map[string]any) {
	_ = json.Unmarshal(o.Body, &out) // the recording's reader has checked the syntax
	return out
}

// formatLabels returns the version that a selector selects, or all its labels if it has no hash.
func formatLabels(labels map[string]string) string {
	if hash := labels[recording.RolloutHashLabel]; hash != "" {
		return hash
	}
	var pairs []string
	for _, key := range keysOf(labels) {
		pairs = append(pairs, key+"="+labels[key])
	}
	return strings.Join(pairs, ",")
}

// addWeights adds a field for each route below node, such as "stable 80, canary 20". It understands
// Istio, Gateway API and SMI objects. Routes without a name share a field.
func (f fields) addWeights(field string, node any) {
	switch node := node.(type) {
	case []any:
		for _, item := range node {
			f.addWeights(field, item)
		}
	case map[string]any:
		destination, isIstio := node["destination"].(map[string]any)
		if isIstio || node["weight"] != nil {
			target := fmt.Sprint(cmp.Or(destination["subset"], destination["host"], node["name"], node["service"], any(unset)))
			target, _, _ = strings.Cut(target, ".") // a host may contain the run's namespace
			f[field] = strings.TrimPrefix(fmt.Sprint(f[field], ", ", target, " ", cmp.Or(node["weight"], any(0))), ", ")
			return
		}
		if name, isNamed := node["name"].(string); isNamed {
			field = "route " + name
		}
		for _, key := range keysOf(node) {
			f.addWeights(field, node[key])
		}
	}
}

// A Change is a field of an object that differs from the undisturbed run.
type Change struct {
	Object string `json:"object"`
	// Field is empty if the object exists in only one of the runs.
	Field       string `json:"field,omitempty"`
	Undisturbed string `json:"undisturbed"`
	Observed    string `json:"observed"`
}

// String returns a clause such as "ReplicaSet v2 has 0 replicas instead of 2".
func (c Change) String() string {
	switch {
	case c.Field == "":
		return fmt.Sprintf("%s is %s", c.Object, c.Observed)
	case c.Field == fieldReplicas || c.Field == fieldAvailable:
		if c.Observed == "1" {
			c.Field = strings.TrimSuffix(c.Field, "s")
		}
		return fmt.Sprintf("%s has %s %s instead of %s", c.Object, c.Observed, c.Field, c.Undisturbed)
	}
	return fmt.Sprintf("%s of %s is %s instead of %s", c.Field, c.Object, bracket(c.Observed), bracket(c.Undisturbed))
}

// bracket encloses a list, so that its commas are not read as part of the sentence.
func bracket(value string) string {
	if strings.Contains(value, ",") {
		return "[" + value + "]"
	}
	return value
}

// changesFrom returns the fields in which s differs from reference.
func (s state) changesFrom(reference state) (out []Change) {
	for _, name := range keysOf(s, reference) {
		switch got, want := s[name], reference[name]; {
		case got == nil:
			out = append(out, Change{Object: name, Undisturbed: "present", Observed: "missing"})
		case want == nil:
			out = append(out, Change{Object: name, Undisturbed: "absent", Observed: "unexpected"})
		default:
			for _, field := range keysOf(got, want) {
				// Available pods follow from the replicas, so they would repeat that difference.
				if got[field] != want[field] && (field != fieldAvailable || got[fieldReplicas] == want[fieldReplicas]) {
					out = append(out, Change{name, field, cmp.Or(want[field], unset), cmp.Or(got[field], unset)})
				}
			}
		}
	}
	return out
}
