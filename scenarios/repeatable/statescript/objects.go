package statescript

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// A Manifest is a Kubernetes object, or a JSON merge patch with the kind and name of its target. It needs
// no apiVersion, because each kind has one.
type Manifest map[string]any

// UnmarshalJSON replaces the manifest. Without it, decoding would merge it with a default.
func (m *Manifest) UnmarshalJSON(text []byte) error {
	*m = nil
	return json.Unmarshal(text, (*map[string]any)(m))
}

// Kind returns the object's kind.
func (m Manifest) Kind() string { return tree.StringAt(m, "kind") }

// Name returns the object's name.
func (m Manifest) Name() string { return tree.StringAt(m, "metadata", "name") }

// ID returns the kind and the name, as in "Service/stable".
func (m Manifest) ID() string { return m.Kind() + "/" + m.Name() }

// find returns the first object of a kind, or nil.
func (p *Params) find(kind string) Manifest {
	found, _ := lists.Find(p.Objects, func(m Manifest) bool { return m.Kind() == kind })
	return found
}

// declared returns the object with an ID, or nil.
func (p *Params) declared(id string) Manifest {
	found, _ := lists.Find(p.Objects, func(m Manifest) bool { return m.ID() == id })
	return found
}

// HasRollout reports whether the workload is a Rollout.
func (p *Params) HasRollout() bool { return p.find(KindRollout) != nil }

// Workload returns the object that the moves change. Beside a Rollout, a Deployment only holds its template.
func (p *Params) Workload() Manifest {
	for _, kind := range []string{KindRollout, KindDeployment} {
		if found := p.find(kind); found != nil {
			return found
		}
	}
	return p.find(KindStatefulSet)
}

func (m Manifest) check() error {
	if _, known := kinds[m.Kind()]; !known {
		return fmt.Errorf("unknown kind %q, expected one of %s", m.Kind(),
			strings.Join(slices.Sorted(maps.Keys(kinds)), ", "))
	}
	if m.Name() == "" {
		return errors.New("metadata.name is missing")
	}
	return checkContained(m)
}

// sampleFields holds what the sample of each kind of workload has, beside the common fields.
var sampleFields = map[string]string{
	KindRollout:     `"progressDeadlineSeconds": 360000, "strategy": {"canary": {}}`,
	KindDeployment:  `"progressDeadlineSeconds": 360000`,
	KindStatefulSet: `"serviceName": "app"`,
}

// SampleWorkload returns a workload with the default strategy, whose pods become ready when the script says so.
func SampleWorkload(kind string) (out Manifest) {
	const text = `{"kind": %q, "metadata": {"name": "app"}, "spec": {
		"replicas": 2, "selector": {"matchLabels": {"app": "app"}}, %s,
		"template": {"metadata": {"labels": {"app": "app", %q: "v1"}}, "spec": {
			"nodeName": %q, "readinessGates": [{"conditionType": %q}], "automountServiceAccountToken": false,
			"containers": [{"name": "app", "image": "app", "ports": [{"containerPort": 8080}]}]}}}}`
	_ = json.Unmarshal(fmt.Appendf(nil, text, kind, sampleFields[kind], recording.VersionLabel,
		cluster.SimulatedNodeName(0), cluster.ReadinessGate), &out)
	return out
}
