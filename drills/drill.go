// Package drills defines the drill file format and embeds the built-in drills. Loading is strict:
// an unknown field is an error that includes its line number.
package drills

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/scenarios"
)

// APIVersion and Kind are the values that every drill file must have in its apiVersion and kind
// fields.
const (
	APIVersion = "reckon/v1"
	Kind       = "Drill"
)

// MaxParallel is the maximum number of concurrent runs.
const MaxParallel = 64

// Drill specifies the scenarios to run, their parameters, the cluster, the component versions, the
// number of repetitions and which results count as failure.
type Drill struct {
	APIVersion string   `json:"apiVersion"`
	Kind       string   `json:"kind"`
	Metadata   Metadata `json:"metadata"`
	Spec       Spec     `json:"spec"`

	doc *strictyaml.Document
}

// Metadata holds a drill's name and one-line summary.
type Metadata struct {
	Name    string `json:"name"`
	Summary string `json:"summary,omitempty"`
}

// Spec is the specification of a drill.
type Spec struct {
	Cluster     ClusterSpec `json:"cluster,omitempty"`
	Repetitions int         `json:"repeat,omitempty"`
	// Parallel is the number of concurrent runs. By default, it depends on the machine.
	Parallel int `json:"parallel,omitempty"`
	// RealTime keeps the pauses, delays and deadlines of a user's manifest, which are otherwise shortened.
	RealTime bool `json:"realTime,omitempty"`
	// Releases lists the versions to test for each component. They apply to every scenario that
	// uses the component, unless the scenario's matrix overrides them.
	Releases  map[string][]any `json:"releases,omitempty"`
	Scenarios []Scenario       `json:"scenarios"`
	Gate      judge.Gate       `json:"gate,omitempty"`
	// Plugins maps the names of traffic router plugins to their programs, relative to the drill file.
	Plugins map[string]string `json:"plugins,omitempty"`
}

// ClusterSpec describes the cluster that a drill runs on.
type ClusterSpec struct {
	Provider          string `json:"provider,omitempty"`
	KubernetesVersion string `json:"kubernetes,omitempty"`
	// ControllerManagerVersion overrides the version of kube-controller-manager, as during an upgrade. It
	// defaults to the Kubernetes version.
	ControllerManagerVersion string `json:"controllerManager,omitempty"`
	// SimulatedNodes is the number of simulated nodes in an embedded cluster. Workers is the number of
	// worker nodes in a kind cluster.
	SimulatedNodes int `json:"nodes,omitempty"`
	Workers        int `json:"workers,omitempty"`
	// NodeImage selects the node image of a kind cluster: "auto" (or empty), "build" or an image
	// reference.
	NodeImage string `json:"nodeImage,omitempty"`
}

// Scenario is one entry of a drill's scenario list: the scenario to run, its parameters and the
// values to vary.
type Scenario struct {
	Name string `json:"name"`
	// Label is added to names in reports, to tell apart entries that run the same scenario.
	Label  string         `json:"label,omitempty"`
	Params map[string]any `json:"params,omitempty"`
	// Matrix lists the values of each component version or parameter that varies. The scenario runs
	// for every combination, which is called a cell.
	Matrix      map[string][]any   `json:"matrix,omitempty"`
	GuardLimits map[string]float64 `json:"guards,omitempty"`
}

var nameForm = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`)

// Load reads a drill. Errors name the source, the line and the field.
func Load(source string, text []byte) (*Drill, error) {
	doc, err := strictyaml.ParseLongList(source, text, "spec", "scenarios")
	if err != nil && bytes.Contains(text, []byte("{{")) {
		return nil, fmt.Errorf("%w; the file looks like a template, so render it first", err)
	}
	if err != nil {
		return nil, err
	}
	if err := checkIsDrill(doc.Root()); err != nil {
		return nil, err
	}
	d := &Drill{doc: doc}
	if err := doc.Decode(d); err != nil {
		if bad, ok := errors.AsType[*strictyaml.Error](err); ok && strings.Contains(bad.Field, ".guards.") {
			err = cmp.Or(d.unknownGuard(), err) // an unknown name matters more than a wrong type
		}
		return nil, err
	}
	return d, d.validate()
}

// checkIsDrill rejects a Kubernetes manifest or Helm chart with a clear message, before its fields
// are decoded.
func checkIsDrill(root strictyaml.Node) error {
	var version, kind string
	_, _ = root.Find("apiVersion").Decode(&version), root.Find("kind").Decode(&kind) // decoding the drill reports errors
	switch {
	case kind == "" && slices.Contains([]string{"v1", "v2"}, version):
		return root.Find("apiVersion").Errorf("this is the Chart.yaml of a Helm chart, expected a drill (apiVersion: %s, kind: %s)",
			APIVersion, Kind)
	case kind == "" || kind == Kind || version == "" || strings.HasPrefix(version, "reckon"):
		return nil
	default:
		return root.Find("kind").Errorf("this file is a %s (%s), expected a drill (apiVersion: %s, kind: %s); "+
			"to test a workload, choose a scenario from `reckon scenarios`",
			kind, version, APIVersion, Kind)
	}
}

// ForScenario returns a drill that runs one scenario with its defaults.
func ForScenario(name string) *Drill {
	d := &Drill{APIVersion: APIVersion, Kind: Kind, Metadata: Metadata{Name: name}}
	d.Spec.Scenarios = []Scenario{{Name: name}}
	d.Spec.Repetitions = 1
	d.defaults()
	return d
}

// YAMLNodeAt returns the YAML node at a path of keys, for error messages. It returns the zero Node if the
// drill was not loaded from a file.
func (d *Drill) YAMLNodeAt(keys ...string) strictyaml.Node {
	if d.doc == nil {
		return strictyaml.Node{}
	}
	return d.doc.Root().Find(keys...)
}

// ScenarioNode returns the YAML node of the drill's i-th scenario.
func (d *Drill) ScenarioNode(i int) strictyaml.Node {
	return d.YAMLNodeAt("spec", "scenarios").Index(i)
}

func (d *Drill) defaults() {
	d.Spec.Cluster.Provider = cmp.Or(d.Spec.Cluster.Provider, cluster.DefaultProvider)
	d.Spec.Gate.Claims = cmp.Or(d.Spec.Gate.Claims, "fail")
	d.Spec.Gate.Guards = cmp.Or(d.Spec.Gate.Guards, "report")
}

func (d *Drill) validate() error {
	root := d.doc.Root()
	if d.APIVersion != APIVersion {
		return cmp.Or(root.Find("apiVersion"), root).Errorf("apiVersion is %q, expected %q", d.APIVersion, APIVersion)
	}
	if d.Kind != Kind {
		return cmp.Or(root.Find("kind"), root).Errorf("kind is %q, expected %q", d.Kind, Kind)
	}
	if !nameForm.MatchString(d.Metadata.Name) {
		return cmp.Or(root.Find("metadata", "name"), root).Errorf(
			"the drill name must consist of lower-case letters, digits and dashes, got %q",
			d.Metadata.Name)
	}
	if node := d.YAMLNodeAt("spec", "repeat"); node.IsZero() {
		d.Spec.Repetitions = 1
	} else if d.Spec.Repetitions < 1 || d.Spec.Repetitions > 1000 {
		return node.Errorf("invalid number of repetitions %d, expected 1 to 1000", d.Spec.Repetitions)
	}
	if node := d.YAMLNodeAt("spec", "parallel"); !node.IsZero() && (d.Spec.Parallel < 1 || d.Spec.Parallel > MaxParallel) {
		return node.Errorf("invalid number of parallel runs %d, expected 1 to %d", d.Spec.Parallel, MaxParallel)
	}
	d.defaults()
	for _, check := range []func() error{d.validateCluster, d.validateGate, d.validateScenarios} {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

func (d *Drill) validateCluster() error {
	c := d.Spec.Cluster
	if _, err := cluster.Describe(c.Provider); err != nil {
		return d.YAMLNodeAt("spec", "cluster", "provider").Errorf("%v", err)
	}
	for _, v := range []struct{ field, version string }{{"kubernetes", c.KubernetesVersion},
		{"controllerManager", c.ControllerManagerVersion}} {
		if v.version == "" {
			continue
		}
		if err := CheckVersion(v.version); err != nil {
			return d.YAMLNodeAt("spec", "cluster", v.field).Errorf("%v", err)
		}
	}
	if node := d.YAMLNodeAt("spec", "cluster", "nodes"); !node.IsZero() && (c.SimulatedNodes < 1 || c.SimulatedNodes > 1000) {
		return node.Errorf("invalid number of nodes %d, expected 1 to 1000", c.SimulatedNodes)
	}
	if err := cluster.CheckWorkers(c.Workers); err != nil {
		return d.YAMLNodeAt("spec", "cluster", "workers").Errorf("%v", err)
	}
	if err := cluster.CheckNodeImage(c.NodeImage); err != nil {
		return d.YAMLNodeAt("spec", "cluster", "nodeImage").Errorf("%v", err)
	}
	return nil
}

func (d *Drill) validateGate() error {
	for _, gate := range []struct{ field, value string }{{"claims", d.Spec.Gate.Claims}, {"guards", d.Spec.Gate.Guards}} {
		if values := []string{"fail", "report"}; !slices.Contains(values, gate.value) {
			return d.YAMLNodeAt("spec", "gate", gate.field).Errorf("unknown value %q, expected fail or report%s",
				gate.value, suggest.DidYouMean(gate.value, values))
		}
	}
	return nil
}

func (d *Drill) validateScenarios() error {
	if len(d.Spec.Scenarios) == 0 {
		return cmp.Or(d.YAMLNodeAt("spec", "scenarios"), d.doc.Root()).Errorf("the drill lists no scenarios; available scenarios: %s",
			strings.Join(scenarios.Names(), ", "))
	}
	var components []string
	for i, sc := range d.Spec.Scenarios {
		node := d.ScenarioNode(i)
		s, err := scenarios.Get(sc.Name)
		if err != nil {
			return cmp.Or(node.Find("name"), node).Errorf("%v; available scenarios: %s", err, strings.Join(scenarios.Names(), ", "))
		}
		if utf8.RuneCountInString(sc.Label) > 40 || strings.ContainsAny(sc.Label, "[],#\n") {
			return node.Find("label").Errorf("a label must have at most 40 characters and no brackets, commas, # or line breaks")
		}
		if err := checkKeys(node, sc, s); err != nil {
			return err
		}
		components = append(components, scenario.VersionedComponents(s, cluster.CapabilitiesOf(d.Spec.Cluster.Provider))...)
	}
	return d.checkReleases(slices.Compact(slices.Sorted(slices.Values(components))))
}

// checkReleases rejects entries of spec.releases that are empty or that no scenario uses.
func (d *Drill) checkReleases(components []string) error {
	for _, key := range slices.Sorted(maps.Keys(d.Spec.Releases)) {
		switch node := d.YAMLNodeAt("spec", "releases", key); {
		case !slices.Contains(components, key):
			return node.Errorf("no scenario in this drill lets you choose the version of this component%s; expected one of %s",
				suggest.DidYouMean(key, components), strings.Join(components, ", "))
		case len(d.Spec.Releases[key]) == 0:
			return node.Errorf("the list is empty, expected at least one version")
		}
	}
	return nil
}

// checkKeys rejects unknown parameters, matrix keys and guards.
func checkKeys(node strictyaml.Node, sc Scenario, s scenario.Scenario) error {
	params := scenario.ParamNames(s.Defaults())
	for _, key := range slices.Sorted(maps.Keys(sc.Params)) {
		if !slices.Contains(params, key) {
			return node.Find("params", key).Errorf("scenario %s has no parameter %q%s; expected one of %s",
				sc.Name, key, suggest.DidYouMean(key, params), strings.Join(params, ", "))
		}
	}
	axes := append(scenario.VersionedComponents(s, cluster.AllCapabilities()), params...)
	for _, key := range slices.Sorted(maps.Keys(sc.Matrix)) {
		if !slices.Contains(axes, key) {
			return node.Find("matrix", key).Errorf("neither a component nor a parameter of scenario %s%s; expected one of %s",
				sc.Name, suggest.DidYouMean(key, axes), strings.Join(axes, ", "))
		}
		if len(sc.Matrix[key]) == 0 {
			return node.Find("matrix", key).Errorf("the list is empty, expected at least one value")
		}
	}
	for _, key := range slices.Sorted(maps.Keys(sc.GuardLimits)) {
		if err := checkGuard(node.Find("guards", key), key, s); err != nil {
			return err
		}
		if limit := sc.GuardLimits[key]; limit < 0 {
			return node.Find("guards", key).Errorf("invalid guard limit %g, expected 0 or more", limit)
		}
	}
	return nil
}

// checkGuard returns an error if the scenario has no guard (safety limit) with the name key.
func checkGuard(node strictyaml.Node, key string, s scenario.Scenario) error {
	guards := slices.Sorted(maps.Keys(s.Guards))
	switch {
	case s.HasGuard(key):
		return nil
	case len(guards) == 0:
		return node.Errorf("scenario %s has no guards", s.Name)
	}
	return node.Errorf("scenario %s has no guard %q%s; expected one of %s", s.Name, key, suggest.DidYouMean(key, guards),
		strings.Join(guards, ", "))
}

// unknownGuard returns an error for the first guard name that its scenario does not define. It
// reads the YAML loosely, because it is used after strict decoding has failed.
func (d *Drill) unknownGuard() error {
	var loose struct {
		Spec struct {
			Scenarios []struct {
				Name   string         `json:"name"`
				Guards map[string]any `json:"guards"`
			} `json:"scenarios"`
		} `json:"spec"`
	}
	raw, err := d.doc.Root().JSON()
	if err != nil || json.Unmarshal(raw, &loose) != nil {
		return nil
	}
	for i, sc := range loose.Spec.Scenarios {
		s, err := scenarios.Get(sc.Name)
		if err != nil {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(sc.Guards)) {
			if err := checkGuard(d.ScenarioNode(i).Find("guards", key), key, s); err != nil {
				return err
			}
		}
	}
	return nil
}

var versionForm = regexp.MustCompile(`^v\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$`)

// queryLike matches mistyped version queries, such as "LATEST", "v1.x" and "v1.9.*".
var queryLike = regexp.MustCompile(`(?i)latest|\.[x*]$`)

// CanonicalVersion adds the "v" that a version on the command line may omit. It returns other text unchanged.
func CanonicalVersion(v string) string {
	dir, release := scenario.SplitVersion(v)
	if CheckVersion("v"+release) != nil {
		return v
	}
	return strings.TrimPrefix(dir+"@v"+release, "@")
}

// CheckVersion accepts a full version ("v1.8.2"), a query ("latest", "v1.8.x") or a source directory,
// which contains a slash or begins with a dot ("../my-fork", "../my-fork@v1.8.2").
func CheckVersion(v string) error {
	if scenario.IsVersionQuery(v) {
		return nil
	}
	directory := strings.HasPrefix(v, ".") || strings.Contains(v, "/")
	_, base, hasBase := strings.Cut(v, "@")
	hasBase = hasBase && directory
	if hasBase {
		v, directory = base, false // the base must be a release
	}
	switch {
	case versionForm.MatchString(v), directory:
		return nil
	case versionForm.MatchString("v" + v), !hasBase && scenario.IsVersionQuery("v"+v):
		return fmt.Errorf("invalid version %q, did you mean %q?", v, "v"+v)
	case hasBase && scenario.IsVersionQuery(v):
		return fmt.Errorf("invalid version %q, expected the exact release that the directory is based on, such as v1.8.2", v)
	case !hasBase && queryLike.MatchString(v):
		return fmt.Errorf("invalid version %q, expected latest, or the newest patch of a minor version, such as v1.9.x", v)
	}
	return fmt.Errorf("invalid version %q, expected a release such as v1.8.2, or a source directory", v)
}
