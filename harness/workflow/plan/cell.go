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

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/scenarios"
	"reckon.dev/reckon/scenarios/shared/routing"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Cell is one test case of a plan: a scenario with fixed parameters, component versions and cluster
// settings. It can be run several times.
type Cell struct {
	// Name is unique within the plan.
	Name     string          `json:"name"`
	Drill    string          `json:"drill"`
	Scenario string          `json:"scenario"`
	Params   json.RawMessage `json:"params"`
	// Versions maps each component, including Kubernetes, to a version or source directory. The
	// controller manager is listed only if its version differs from that of Kubernetes.
	Versions map[string]string `json:"versions"`
	// UpgradeVersions lists, for each component, the versions that the scenario upgrades it to
	// during the run.
	UpgradeVersions map[string][]string `json:"later,omitempty"`
	Provider        string              `json:"provider"`
	Nodes           int                 `json:"nodes,omitempty"`
	// NodeMonitoring is set if the script switches nodes off.
	NodeMonitoring cluster.NodeMonitoring `json:"nodeMonitoring,omitempty"`
	// NodeImage selects the image of container nodes: "auto" (or empty), "build" or an image
	// reference.
	NodeImage string `json:"nodeImage,omitempty"`
	// SharesCluster lets runs with the same provider, versions and nodes use one cluster, each in
	// its own namespace.
	SharesCluster bool               `json:"sharesCluster,omitempty"`
	GuardLimits   map[string]float64 `json:"guards,omitempty"`
	Gate          judge.Gate         `json:"gate"`
	Repetitions   int                `json:"repeat"`
	// ExpectedDurationSec is the duration of one run, in seconds, if everything goes as predicted.
	ExpectedDurationSec float64 `json:"expectedSeconds"`
	// PluginPaths locates the programs of the traffic router plugins, by name. Params has their checksums.
	PluginPaths map[string]string `json:"plugins,omitempty"`
	// RunsRealImages is set if the pods run the user's own images. Withheld then has the literal values that Params must
	// not hold, for each of userobjects.SetsOf.
	RunsRealImages bool                   `json:"realImages,omitempty"`
	Withheld       []userobjects.Withheld `json:"-"`
	// Role is set for the cells of a gate.
	Role Role `json:"role,omitzero"`
	// Follows is set if each move starts from the state that another run had before it.
	Follows Follows `json:"follows,omitzero"`
	// Checkpoints holds those states. It is set for one run, and is not part of the plan.
	Checkpoints []recording.Checkpoint `json:"checkpoints,omitempty"`
	// Rerun is set if a gate added the cell to repeat another one.
	Rerun Rerun `json:"rerun,omitzero"`
	// Attempt is set by the scheduler for one run. It is not part of the plan.
	Attempt recording.Attempt `json:"-"`
}

// Rerun names the cell whose script, or its start, is repeated. Number counts its reruns from 1.
type Rerun struct {
	Of     string `json:"of"`
	Number int    `json:"number"`
	// IsVariant is set if the cell leaves out parts of the objects or of the script, to find which matter.
	IsVariant bool `json:"variant,omitempty"`
}

// IsRepeatable reports whether every run of the cell passes through the same states.
func (c Cell) IsRepeatable() bool {
	s, params, err := c.LoadScenario()
	return err == nil && s.Repeatable(params) != nil
}

// IsRerun reports whether the cell repeats another one.
func (c Cell) IsRerun() bool { return c.Rerun != Rerun{} }

// ExpectedDuration returns the estimated duration of one run, including starting a dedicated
// cluster.
func (c Cell) ExpectedDuration() time.Duration {
	return time.Duration(c.ExpectedDurationSec * float64(time.Second))
}

var unsafeFileChars = regexp.MustCompile(`[^A-Za-z0-9.]+`)

// Slug returns the cell's name in a form that is safe in file names.
func (c Cell) Slug() string { return strings.Trim(unsafeFileChars.ReplaceAllString(c.Name, "-"), "-") }

// LoadScenario returns the cell's scenario and its decoded parameters. It fails if the scenario or the
// cluster provider is unknown.
func (c Cell) LoadScenario() (scenario.Scenario, any, error) {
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

// ShortenedTimes returns the durations that the cell's runs shorten.
func (c Cell) ShortenedTimes() []judge.Substitution {
	var s scenario.TimeShortening
	_ = json.Unmarshal(c.Params, &s) // LoadScenario reports invalid parameters
	return s.ShortenedTimes
}

// ComparableParams returns the cell's parameters in the form in which runs are compared; see
// scenario.RestoreRamp.
func (c Cell) ComparableParams() json.RawMessage {
	_, params, err := c.LoadScenario()
	if err != nil {
		return c.Params
	}
	scenario.RestoreRamp(params)
	raw, _ := json.Marshal(params) // they were decoded from JSON
	return raw
}

// podOverhead estimates the extra time that real pods need to start, terminate and be cleaned up.
const podOverhead = 30 * time.Second

// clusterOverhead estimates how long it takes to start and stop a cluster.
func clusterOverhead(provider string) time.Duration {
	d, _ := cluster.Describe(provider) // the cell's provider was validated
	return d.SetupAndTeardownTime
}

func (w parsedOverrides) cell(d *drills.Drill, sc drills.Scenario, node strictyaml.Node, s scenario.Scenario,
	axes []axis, pick []int) (Cell, error) {
	cell := Cell{
		Drill: d.Metadata.Name, Scenario: sc.Name, Provider: w.providerOf(d), Nodes: d.Spec.Cluster.SimulatedNodes,
		Versions: w.baseVersions(d, s), GuardLimits: w.limitsFor(s, sc.GuardLimits), Gate: d.Spec.Gate.WithFailOn(w.FailOn),
		Repetitions: cmp.Or(w.Repetitions, d.Spec.Repetitions),
	}
	if provider, _ := cluster.Describe(cell.Provider); provider.UsesField(cluster.FieldWorkers) {
		cell.Nodes, cell.NodeImage = d.Spec.Cluster.Workers+1, cmp.Or(w.NodeImage, d.Spec.Cluster.NodeImage)
	}
	params := s.Defaults()
	if err := node.Find("params").Decode(params); err != nil {
		return cell, err
	}
	from := paramOrigins{}
	for _, key := range scenario.ParamNames(params) {
		from.add(key, node.Find("params"), node.Find("params", key))
	}
	skew := location{node: d.YAMLNodeAt("spec", "cluster", "controllerManager")}
	var labels []string
	if sc.Label != "" {
		labels = append(labels, sc.Label)
	}
	for i, a := range axes {
		value, at := a.values[pick[i]], a.at[pick[i]]
		label, err := applyAxis(&cell, params, scenario.VersionedComponents(s, w.capabilities(d)), a.key, value, at.node)
		if err != nil {
			return cell, err
		}
		labels = append(labels, label)
		from.add(a.key, at.node.WrapInKey(a.key), at.node)
		if a.key == scenario.Kubernetes || a.key == scenario.ControllerManager {
			skew = at
		}
	}
	if err := w.Resolver.replaceInMap(cell.Versions); err != nil {
		return cell, err
	}
	if err := cmp.Or(normalizeControllerManager(cell.Versions), checkCustomControlPlane(&cell)); err != nil {
		return cell, skew.wrap(err)
	}
	for _, key := range slices.Sorted(maps.Keys(w.set)) {
		doc := w.set[key]
		if slices.Contains(scenario.ParamNames(params), key) {
			if err := doc.Decode(params); err != nil {
				return cell, err
			}
			from.add(key, doc.Root(), doc.Root())
		}
	}
	if err := w.Resolver.replaceInParams(params); err != nil {
		return cell, err
	}
	cell.Name = sc.Name
	if len(labels) > 0 {
		cell.Name += "[" + strings.Join(labels, ",") + "]"
	}
	if err := w.finalizeCell(&cell, s, params, node, from, w.RealTime || d.Spec.RealTime); err != nil {
		return cell, err
	}
	return cell, cell.checkServiceGuards()
}

// selectComponents makes c.Versions list the components that the parameters need, and no other optional
// component.
func (c *Cell) selectComponents(s scenario.Scenario, params any) {
	needed := scenario.ComponentsOfRun(s, params, cluster.CapabilitiesOf(c.Provider))
	for name := range s.OptionalComponents {
		if !slices.Contains(needed, name) {
			delete(c.Versions, name)
		}
	}
	for _, name := range needed {
		c.Versions[name] = cmp.Or(c.Versions[name], toolchain.ComponentByName(name).Default)
	}
}

// checkServiceGuards rejects a limit such as "overload/SERVICE" for a Service that the run does not have.
func (c Cell) checkServiceGuards() error {
	if !slices.ContainsFunc(slices.Collect(maps.Keys(c.GuardLimits)), func(id string) bool { return scenario.GuardKey(id) != id }) {
		return nil
	}
	s, params, err := c.LoadScenario()
	if err != nil {
		return err
	}
	p, err := s.Predict(params, scenario.PredictionInput{Versions: ModelVersions(c.Versions),
		Capabilities: cluster.CapabilitiesOf(c.Provider), Guards: c.GuardLimits})
	if err != nil {
		return err
	}
	services := sets.New(p.Services...)
	if holder, ok := params.(userobjects.Holder); ok && holder.UserObjects() != nil {
		for _, o := range holder.UserObjects().OfKind("Service") {
			services.Insert(o.GetName())
		}
	}
	return routing.CheckServiceGuards(c.GuardLimits, sets.List(services))
}

func (w parsedOverrides) baseVersions(d *drills.Drill, s scenario.Scenario) map[string]string {
	out := map[string]string{}
	for _, c := range toolchain.Catalogue() {
		// kube-controller-manager has no default of its own. It uses the Kubernetes version.
		if slices.Contains(scenario.VersionedComponents(s, w.capabilities(d)), c.Name) && c.Name != scenario.ControllerManager {
			out[c.Name] = c.Default
		}
	}
	if out[scenario.Prometheus] != "" {
		out[scenario.Prometheus] = cmp.Or(w.DefaultPrometheus, out[scenario.Prometheus])
	}
	if v := cmp.Or(d.Spec.Cluster.KubernetesVersion, w.DefaultKubernetes); v != "" {
		out[scenario.Kubernetes] = v
	}
	if v := d.Spec.Cluster.ControllerManagerVersion; v != "" {
		out[scenario.ControllerManager] = v
	}
	return out
}

// canShareCluster reports whether a run may share a cluster with other runs. Its controllers then watch
// only its namespace. A run needs its own cluster if it is heavy, or changes what all namespaces have in
// common: nodes, their ports, CRDs, APIs, istiod or kube-controller-manager.
func canShareCluster(cell *Cell, s scenario.Scenario, params any, on cluster.Capabilities) bool {
	needs := s.RequiredCapabilities(params)
	_, hasKEDA := cell.Versions[scenario.KEDA]
	restartsManager := needs.HasAPIProxy() && !slices.Contains(s.Components(on), scenario.ArgoRollouts)
	usesHostPorts := cell.Nodes > 0 && !on.Has(cluster.CapabilityKubelet) && slices.ContainsFunc(userobjects.SetsOf(params), (*userobjects.Set).HasHostPorts)
	return !usesHostPorts && !s.NeedsDedicatedCluster(params) && !s.IsHeavy(params) && !s.Clusterwide && len(cell.UpgradeVersions) == 0 &&
		!hasKEDA && !restartsManager && !needs.DisruptsNodes() && !needs.Has(cluster.CapabilityScriptedMesh)
}
