package plan

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/scenarios"
)

// Cell is one scenario with one set of parameters, versions and cluster.
type Cell struct {
	// Name tells the cell apart from the others of its plan.
	Name     string          `json:"name"`
	Drill    string          `json:"drill"`
	Scenario string          `json:"scenario"`
	Params   json.RawMessage `json:"params"`
	// Versions are versions or directories by component, Kubernetes included.
	// The controller manager is there only if it differs from Kubernetes.
	Versions map[string]string `json:"versions"`
	// Later are the versions that the script puts in the place of those.
	Later    map[string][]string `json:"later,omitempty"`
	Provider string              `json:"provider"`
	Nodes    int                 `json:"nodes,omitempty"`
	// NodeImage is for clusters of containers: auto (or empty), build, a reference.
	NodeImage string `json:"nodeImage,omitempty"`
	// SharesCluster: runs with the same provider, versions and nodes use one
	// cluster, each in a namespace of its own.
	SharesCluster bool               `json:"sharesCluster,omitempty"`
	Guards        map[string]float64 `json:"guards,omitempty"`
	Gate          judge.Gate         `json:"gate"`
	Repeat        int                `json:"repeat"`
	// ExpectedSec is how long one run takes when all goes as predicted.
	ExpectedSec float64 `json:"expectedSeconds"`
}

// Expected is how long one run of the cell takes, its cluster included.
func (c Cell) Expected() time.Duration { return time.Duration(c.ExpectedSec * float64(time.Second)) }

var unsafe = regexp.MustCompile(`[^A-Za-z0-9.]+`)

// Slug is the cell's name as part of a file name.
func (c Cell) Slug() string { return strings.Trim(unsafe.ReplaceAllString(c.Name, "-"), "-") }

// Load returns the scenario and its parameters as the cell has them. Whatever is done with
// a cell begins with it, so a provider that there is not ends here.
func (c Cell) Load() (scenario.Scenario, any, error) {
	if _, err := cluster.Describe(c.Provider); err != nil {
		return nil, nil, err
	}
	s, err := scenarios.Get(c.Scenario)
	if err != nil {
		return nil, nil, err
	}
	params := s.Defaults()
	if err := json.Unmarshal(c.Params, params); err != nil {
		return nil, nil, fmt.Errorf("parameters of scenario %s: %w", c.Scenario, err)
	}
	return s, params, nil
}

// podTime is about what real pods take beyond the script's own times: to start, to
// end, and to leave the cluster to the next run.
const podTime = 30 * time.Second

// clusterOverhead is about what bringing a cluster up and down takes.
func clusterOverhead(provider string) time.Duration {
	d, _ := cluster.Describe(provider) // a cell has one that there is
	return d.Overhead
}

func (w wishes) cell(d *drills.Drill, sc drills.Scenario, node strictyaml.Node, s scenario.Scenario, axes []axis, pick []int) (Cell, error) {
	cell := Cell{
		Drill: d.Metadata.Name, Scenario: sc.Name, Provider: w.providerOf(d), Nodes: d.Spec.Cluster.Nodes,
		Versions: w.baseVersions(d, s), Guards: sc.Guards, Gate: d.Spec.Gate, Repeat: d.Spec.Repeat,
	}
	if w.repeat > 0 {
		cell.Repeat = w.repeat
	}
	if provider, _ := cluster.Describe(cell.Provider); provider.Uses(cluster.FieldWorkers) {
		cell.Nodes, cell.NodeImage = d.Spec.Cluster.Workers+1, cmp.Or(w.nodeImage, d.Spec.Cluster.NodeImage)
	}
	params := s.Defaults()
	if err := node.Find("params").Decode(params); err != nil {
		return cell, err
	}
	from := origins{}
	for _, key := range scenario.Names(params) {
		from.add(key, node.Find("params"), node.Find("params", key))
	}
	skew := place{node: d.Node("spec", "cluster", "controllerManager")}
	var labels []string
	if sc.Label != "" {
		labels = append(labels, sc.Label)
	}
	for i, a := range axes {
		value, at := a.values[pick[i]], a.at[pick[i]]
		label, err := applyAxis(&cell, params, scenario.Versioned(s, w.on(d)), a.key, value, at.node)
		if err != nil {
			return cell, err
		}
		labels = append(labels, label)
		from.add(a.key, at.node.As(a.key), at.node)
		if a.key == scenario.Kubernetes || a.key == scenario.ControllerManager {
			skew = at
		}
	}
	if err := cmp.Or(settleControllerManager(cell.Versions), checkSkewable(&cell)); err != nil {
		return cell, skew.blame(err)
	}
	for _, key := range slices.Sorted(maps.Keys(w.set)) {
		doc := w.set[key]
		if slices.Contains(scenario.Names(params), key) {
			if err := doc.Decode(params); err != nil {
				return cell, err
			}
			from.add(key, doc.Root(), doc.Root())
		}
	}
	cell.Name = sc.Name
	if len(labels) > 0 {
		cell.Name += "[" + strings.Join(labels, ",") + "]"
	}
	return cell, finish(&cell, s, params, node, from)
}

func (w wishes) baseVersions(d *drills.Drill, s scenario.Scenario) map[string]string {
	out := map[string]string{}
	for _, c := range toolchain.Catalogue() {
		if slices.Contains(scenario.Versioned(s, w.on(d)), c.Name) && c.Name != scenario.ControllerManager { // which follows Kubernetes
			out[c.Name] = c.Default
		}
	}
	if v := cmp.Or(d.Spec.Cluster.Kubernetes, w.defaultKubernetes); v != "" {
		out[scenario.Kubernetes] = v
	}
	if v := d.Spec.Cluster.ControllerManager; v != "" {
		out[scenario.ControllerManager] = v
	}
	return out
}

// shares says whether a run may use a cluster beside others: not when its script
// disturbs the cluster itself or decides over its istiod, nor, where controllers under test watch the whole
// cluster as processes do, when it brings any.
func shares(s scenario.Scenario, params any, on cluster.Capabilities) bool {
	exclusive, ok := s.(scenario.Exclusive)
	if ok && exclusive.Exclusive(params) || slices.Contains(s.Needs(params), cluster.ScriptedMesh) {
		return false
	}
	return on.Has(cluster.Kubelet) || len(s.Components(on)) == 0
}
