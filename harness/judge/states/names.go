package states

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// These match the generated texts that need no name of their own.
var (
	uidPattern  = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	timePattern = regexp.MustCompile(`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| ?[+-]\d\d:?\d\d)?`)
	// hashPattern matches nearly every pod template hash. It encodes each of up to ten digits as one of these signs.
	hashPattern    = regexp.MustCompile(`\b[4-9bcdf]{7,10}\b`)
	addressPattern = regexp.MustCompile(`127\.0\.0\.1:\d+|\b0x[0-9a-f]{8,}`)
)

// introducedHash returns the pod template hash that an object introduces, or "".
func (r *Replay) introducedHash(o *Object) string {
	switch {
	case o.Resource == recording.ResourceReplicaSets, o.isStatefulPod() && r.scope == Disturbed:
		return o.decode().templateHash()
	case o.Resource == resourceRevisions:
		return o.decode().Metadata.Labels["controller.kubernetes.io/hash"]
	}
	return ""
}

// unknownVersion replaces a hash that no ReplicaSet has.
const unknownVersion = "(no ReplicaSet)"

const templateNameKey = "experiment.argoproj.io/template-name"

// nameHashesIn names the hashes of a snapshot. The names depend on nothing else, so a run that has restored a state
// gives them as the run that has saved it.
func (r *Replay) nameHashesIn(objects Snapshot) {
	all := lists.Map(KeysOf(objects), func(id string) *Object { return objects[id] })
	slices.SortStableFunc(all, func(a, b *Object) int {
		x, y := a.decode().Metadata, b.decode().Metadata
		return cmp.Or(cmp.Compare(x.Annotations[templateNameKey], y.Annotations[templateNameKey]),
			x.CreationTimestamp.Compare(y.CreationTimestamp))
	})
	earlier, earlierNamespace := r.names, r.namespace
	r.names = map[string]string{}
	for _, o := range all {
		r.learnNames(o)
	}
	if !maps.Equal(earlier, r.names) || earlierNamespace != r.namespace {
		r.namesVersion++
		r.replacer = nil
	}
}

// Hashes returns the hashes in the latest state by what they stand for: a ReplicaSet or a revision, or the steps
// of a Rollout.
func (r *Replay) Hashes() map[string]string {
	out := map[string]string{}
	for _, o := range r.current {
		if hash := r.introducedHash(o); hash != "" {
			out[r.NameOf(o)] = hash
		}
		if steps := o.hashedSteps(); steps != "" {
			out[steps] = o.decode().Status.CurrentStepHash
		}
	}
	return out
}

// hashedSteps returns the steps of a Rollout as JSON, or "" unless the hash in its status is theirs.
func (o *Object) hashedSteps() string {
	if w := (workload{view: o.decode()}); w.Status.CurrentStepHash == "" || w.isInvalid() {
		return ""
	}
	var rollout struct {
		Spec struct {
			Strategy struct {
				Canary struct{ Steps json.RawMessage }
			}
		}
		Status struct{ ObservedGeneration string }
	}
	_ = json.Unmarshal(o.Body, &rollout) // decode has read it
	if rollout.Status.ObservedGeneration != strconv.Itoa(o.decode().Metadata.Generation) {
		return ""
	}
	return string(rollout.Spec.Strategy.Canary.Steps)
}

// learnNames names a pod template hash after its version label. Further hashes with the same label are
// numbered in order of appearance.
func (r *Replay) learnNames(o *Object) {
	r.namespace = cmp.Or(o.Namespace, r.namespace)
	r.isNamespaceInName = r.isNamespaceInName || o.Namespace != "" && strings.HasPrefix(o.Name, o.Namespace)
	hash := r.introducedHash(o)
	if hash == "" || r.names[hash] != "" {
		return
	}
	base := cmp.Or(o.decode().version(), "unlabeled")
	template := o.decode().Metadata.Annotations[templateNameKey]
	if template != "" {
		base += "/" + template
	}
	// A Rollout and its Deployment can share a template. The owner would not tell them apart, because the Deployment
	// adopts the ReplicaSets that the Rollout releases.
	if o.decode().Metadata.Labels[recording.RolloutHashLabel] == "" && r.hasRollouts && r.scope == Repeatable {
		base += "/deployment"
	}
	name := base
	taken := slices.Collect(maps.Values(r.names))
	isShared := template != "" && r.scope == Repeatable // whether two Experiments have one hash is of no consequence
	for n := 2; !isShared && slices.Contains(taken, name); n++ {
		name = fmt.Sprintf("%s#%d", base, n)
	}
	r.names[hash] = name
}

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
	// The tests are far quicker than the patterns, and most texts fail them.
	if strings.Count(text, "-") >= 4 {
		text = uidPattern.ReplaceAllString(text, "UID")
	}
	if strings.Count(text, ":") >= 2 {
		text = timePattern.ReplaceAllString(text, anyTime)
	}
	if r.scope == Repeatable && mayHaveHash(text) {
		text = hashPattern.ReplaceAllString(text, unknownVersion)
	}
	if strings.Contains(text, "127.0.0.1:") || strings.Contains(text, "0x") {
		text = addressPattern.ReplaceAllString(text, "ADDRESS")
	}
	return text
}

func mayHaveHash(text string) bool {
	const shortest = 7
	run := 0
	for i := 0; i < len(text) && run < shortest; i++ {
		run++
		if !strings.Contains("456789bcdf", text[i:i+1]) {
			run = 0
		}
	}
	return run == shortest
}

// NameOf returns a name for an object that does not depend on the run: "ReplicaSet v2".
func (r *Replay) NameOf(o *Object) string {
	version := r.names[o.decode().templateHash()]
	switch {
	case o.decode().Kind == kindPod && !o.isStatefulPod() && (version == "" || r.scope == Repeatable):
		return "Pod of " + r.Normalize(o.decode().controller().Name)
	case version == "":
	case o.decode().controller().Kind == kindExperiment && r.scope == Repeatable: // Experiments can share a hash
	case o.decode().Kind == kindReplicaSet:
		return o.decode().Kind + " " + version
	case o.decode().Kind == kindPod && !o.isStatefulPod(), o.isRepeated() && r.scope == Disturbed:
		return o.decode().Kind + " of " + version
	}
	return o.decode().Kind + " " + r.Normalize(o.Name)
}
