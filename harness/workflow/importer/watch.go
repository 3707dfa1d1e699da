package importer

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/recording"
	recorder "reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// resources maps the kinds that describe a Rollout to their resource names.
var resources = map[string]string{
	"Rollout": recording.ResourceRollouts, "ReplicaSet": recording.ResourceReplicaSets, "Service": recording.ResourceServices,
	"VirtualService":  recording.ResourceVirtualServices,
	"DestinationRule": recording.ResourceDestinationRules, "Deployment": "deployments.apps",
	"AnalysisRun": recording.ResourceAnalysisRuns, "Pod": recording.ResourcePods,
	"Ingress": recording.ResourceIngresses, "EndpointSlice": series.EndpointSlices,
}

// redactor removes the values from imported objects and log lines.
var redactor = redact.NewRedactor(nil, "")

// readWatch converts kubectl's watch output into what `reckon watch` would have recorded.
func readWatch(files []File, opts Options) (parsedInput, error) {
	states, cut, err := readWatchedObjects(files)
	if err != nil {
		return parsedInput{}, err
	}
	if cut == nil {
		return describeStates(files, states, opts, "")
	}
	states = slices.DeleteFunc(states, func(o recording.Object) bool { return o.ResourceVersion > cut.completeTo })
	a, err := describeStates(files, states, opts, cut.String())
	if err != nil {
		return parsedInput{}, fmt.Errorf("%s, so later changes in all files are left out: %w", cut, err)
	}
	return a, nil
}

// describeStates infers what the user did to a Rollout, such as updates and promotions, from the
// watched objects. cut is the reason why the input ends early, or "" if it is complete.
func describeStates(files []File, states []recording.Object, opts Options, cut string) (parsedInput, error) {
	unseen := map[string]string{}
	for _, resource := range resources {
		unseen[resource] = "the files have no " + resource
	}
	var rollouts []string
	for _, o := range states {
		delete(unseen, o.Resource)
		if o.Resource == recording.ResourceRollouts {
			rollouts = append(rollouts, o.Namespace+"/"+o.Name)
		}
	}
	if why := cmp.Or(unseen[recording.ResourceRollouts], unseen[recording.ResourceReplicaSets]); why != "" {
		return parsedInput{}, fmt.Errorf("%s: %s; import a watch of Rollouts and a watch of ReplicaSets that cover the same period",
			names(files), why)
	}
	if opts.ArgoRolloutsVersion == "" {
		return parsedInput{},
			fmt.Errorf("--version is required, because watch output does not show the controller's version; for example, "+
				"--version %s=v1.9.2",
				scenario.ArgoRollouts)
	}
	about, err := selectRollout(files, rollouts, opts.RolloutName)
	if err != nil {
		return parsedInput{}, err
	}
	if routesEndEarly(states, about) {
		return parsedInput{},
			fmt.Errorf("%s: the VirtualService watch ended early, while the weights of %s were still changing; import without that file",
				names(files), about)
	}
	namespace, name, _ := strings.Cut(about, "/")
	all, base := assignTimes(states, about)
	raw, err := record(recording.Header{StartTime: base}, all.write)
	if err != nil {
		return parsedInput{}, err
	}
	rec := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(raw)), nil }
	story, err := infer.InferFromRecording(rec, base, namespace, name, opts.ArgoRolloutsVersion)
	if err != nil {
		return parsedInput{}, fmt.Errorf("%s: %w", about, err)
	}
	found := story.Params.LiveRollout
	found.UnrecordedResources = unseen
	if cut != "" {
		found.StopReason, found.Truncated = strings.TrimPrefix(found.StopReason+"; "+cut, "; "), true
	}
	return parsedInput{
		scenario: rolloutscript.Scenario.AsScenario(), params: story.Params, about: about, version: opts.ArgoRolloutsVersion, base: base,
		limits: "events are ordered by resourceVersion; times come from object timestamps (1 s precision); " +
			"a watch that ended early may go undetected",
		write: func(w *recording.Writer) error { return story.WriteRecording(rec, namespace, name, w) },
	}, nil
}

// routesEndEarly reports whether the watch of VirtualServices ended before the watch of the
// Rollout. The controller writes each canary weight to the VirtualService first, so repeated weight
// changes in the Rollout's status alone mean that events are missing.
func routesEndEarly(states []recording.Object, rollout string) bool {
	var weights []int32
	for _, o := range slices.Backward(states) {
		if o.Resource == recording.ResourceVirtualServices {
			return len(slices.Compact(weights)) > 2
		}
		var ro v1alpha1.Rollout
		if o.Resource != recording.ResourceRollouts || o.Namespace+"/"+o.Name != rollout || json.Unmarshal(o.Body, &ro) != nil {
			continue
		}
		if c, w := ro.Spec.Strategy.Canary, ro.Status.Canary.Weights; w != nil && c != nil && c.TrafficRouting != nil &&
			c.TrafficRouting.Istio != nil {
			weights = append(weights, w.Canary.Weight)
		}
	}
	return false
}

// truncation is the location where a file ends within an object, as it can after Ctrl-C.
type truncation struct {
	file string
	line int
	// completeTo is the last resourceVersion up to which the file has every change.
	completeTo uint64
}

func (t *truncation) String() string {
	return fmt.Sprintf("%s ends within an object (line %d)", t.file, t.line)
}

// readWatchedObjects returns the objects of all files in resourceVersion order, and the earliest truncation.
func readWatchedObjects(files []File) (out []recording.Object, earliest *truncation, err error) {
	for _, f := range files {
		states, cut, err := readStates(f)
		if err != nil {
			return nil, nil, err
		}
		out = append(out, states...)
		if cut != nil && (earliest == nil || cut.completeTo < earliest.completeTo) {
			earliest = cut
		}
	}
	slices.SortStableFunc(out, func(a, b recording.Object) int { return cmp.Compare(a.ResourceVersion, b.ResourceVersion) })
	return slices.CompactFunc(out, func(a, b recording.Object) bool {
		return a.ResourceVersion == b.ResourceVersion && a.Change == b.Change
	}), earliest, nil
}

var resourceVersion = regexp.MustCompile(`"resourceVersion"\s*:\s*"([1-9]\d{0,18})"`)

func readStates(f File) (out []recording.Object, cut *truncation, err error) {
	text := bytes.TrimRight(f.Text, " \t\r\n")
	lineAt := func(offset int64) int { return 1 + bytes.Count(text[:offset], []byte("\n")) }
	for d := json.NewDecoder(bytes.NewReader(text)); ; {
		var raw json.RawMessage
		start := d.InputOffset()
		switch err = d.Decode(&raw); {
		case errors.Is(err, io.EOF):
			return out, nil, nil
		case errors.Is(err, io.ErrUnexpectedEOF):
			cut = &truncation{file: f.Name, line: lineAt(int64(len(text)))}
			if m := resourceVersion.FindSubmatch(text[start:]); m != nil && !bytes.Contains(text[start:], []byte(`"items"`)) {
				lost, _ := strconv.ParseUint(string(m[1]), 10, 64) // 19 digits always fit
				cut.completeTo = lost - 1
			} else if len(out) > 0 {
				cut.completeTo = out[len(out)-1].ResourceVersion
			}
			return out, cut, nil
		case err == nil:
			out, err = appendStates(out, raw, recording.Modified)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("%s:%d: %w; expected the output of `kubectl get -w -o json`",
				f.Name, lineAt(d.InputOffset()), err)
		}
	}
}

// appendStates appends the objects in a watch event, a list or a single object.
func appendStates(out []recording.Object, raw json.RawMessage, change recording.WatchEventType) ([]recording.Object, error) {
	var v struct {
		Kind, Type string
		Object     json.RawMessage
		Items      []json.RawMessage
		Metadata   metav1.ObjectMeta
	}
	err := json.Unmarshal(raw, &v)
	if v.Object != nil {
		v.Items = []json.RawMessage{v.Object}
	}
	switch v.Type {
	case "DELETED":
		change = recording.Deleted
	case "ERROR":
		return nil, errors.New("the watch failed at this line, so later events are missing; truncate all files at this point")
	case "BOOKMARK":
		return out, err
	}
	for _, item := range v.Items {
		if err == nil {
			out, err = appendStates(out, item, change)
		}
	}
	if err != nil || resources[v.Kind] == "" {
		return out, err
	}
	o := recording.Object{Change: change, Resource: resources[v.Kind], Namespace: v.Metadata.Namespace, Name: v.Metadata.Name}
	if o.ResourceVersion, err = strconv.ParseUint(v.Metadata.ResourceVersion, 10, 64); err != nil {
		return nil, fmt.Errorf("%s %s has no resourceVersion", v.Kind, o.Name)
	}
	var content map[string]any
	_ = json.Unmarshal(raw, &content) // it was decoded above
	if err := manifest.CheckQuantities(content); err != nil {
		return nil, fmt.Errorf("%s %s: %w", v.Kind, o.Name, err)
	}
	trim := recorder.TrimUserObject // both drop the environment of containers, which may hold secrets
	if o.Resource == recording.ResourcePods {
		trim = recorder.TrimPod
	}
	var compact bytes.Buffer
	if err = json.Compact(&compact, raw); err == nil {
		o.Body, err = trim(nil, compact.Bytes())
		o.Body = redactor.Body(o.Resource, o.Body)
	}
	return append(out, o), err
}

// timestampField matches the timestamp fields of a Kubernetes object that cannot be later than the time at
// which the object was written.
var timestampField = regexp.MustCompile(`"(?:creationTimestamp|lastUpdateTime|lastTransitionTime|time)":"([^"]+)"`)

// assignTimes estimates when each watch event occurred, because kubectl prints no event times. It
// uses the latest timestamp in that object or any earlier one. base is the time of the Rollout's
// first change, since objects that existed before the watch may be months old.
func assignTimes(states []recording.Object, rollout string) (all recordList, base time.Time) {
	times, latest, met := make([]time.Time, len(states)), time.Time{}, 0
	for i, o := range states {
		before := latest
		for _, m := range timestampField.FindAllSubmatch(o.Body, -1) {
			if t, err := time.Parse(time.RFC3339, string(m[1])); err == nil && t.After(latest) {
				latest = t
			}
		}
		times[i] = latest
		if o.Resource == recording.ResourceRollouts && o.Namespace+"/"+o.Name == rollout {
			met++
			if met == 1 {
				states[i].Change = recording.ChangeListed
			}
		}
		if met > 1 && base.IsZero() && latest.After(before) {
			base = latest
		}
	}
	base = cmp.Or(base, latest)
	for i := range states {
		all.add(times[i].Sub(base), recording.Record{Object: &states[i]})
	}
	return all, base
}
