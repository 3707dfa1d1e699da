package plan

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/scenarios"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Overrides holds the command-line flags that override a drill's settings.
type Overrides struct {
	// ParamAssignments overrides parameters in every scenario that has them. Each entry is "name=YAML value".
	ParamAssignments []string `json:"set,omitempty"`
	// FlagNameByParam maps a parameter in ParamAssignments to the flag that set it, for use in error messages.
	// Parameters without an entry came from --set.
	FlagNameByParam map[string]string `json:"-"`
	// GuardLimits overrides safety limits in every scenario that has them. Each entry is "guard=limit".
	GuardLimits []string `json:"guards,omitempty"`
	// RolloutPath is the path of the Rollout manifest to test.
	RolloutPath string `json:"rollout,omitempty"`
	// DeploymentPath and StatefulSetPath are the paths of the manifests to test for those kinds.
	DeploymentPath  string `json:"deployment,omitempty"`
	StatefulSetPath string `json:"statefulset,omitempty"`
	// Versions selects one version of a component in place of those that the drill lists. Each entry
	// is "component=version" or "component=directory".
	Versions []string `json:"versions,omitempty"`
	// ComparedVersion is an entry of Versions that came from the arguments of a gate or bisection, so that
	// error messages do not name --version.
	ComparedVersion string `json:"-"`
	// KubernetesVersion is shorthand for the Versions entry "kubernetes=...".
	KubernetesVersion string `json:"kubernetes,omitempty"`
	Provider          string `json:"provider,omitempty"`
	NodeImage         string `json:"nodeImage,omitempty"`
	Repetitions       int    `json:"repeat,omitempty"`   // 0 uses the drill's value
	Parallel          int    `json:"parallel,omitempty"` // 0 uses the drill's value
	// FailOn replaces the drill's gate. It is recorded with each run, so that resumed, merged and
	// re-judged runs keep it.
	FailOn judge.FailOn `json:"failOn,omitempty"`
	// RealTime keeps the durations of a user's manifest, which are otherwise shortened.
	RealTime bool `json:"realTime,omitempty"`
	// Plugins supplies traffic router plugins. Each entry is "name=path".
	Plugins []string `json:"plugins,omitempty"`
	RealImageOverrides
	// DefaultKubernetes replaces the built-in default version, which applies where neither the
	// drill nor a flag names one. A resumed campaign sets it to the version that it began with.
	DefaultKubernetes string `json:"-"`
	// DefaultPrometheus does the same for Prometheus.
	DefaultPrometheus string `json:"-"`
	// Resolver resolves the version queries in the drill and in the other fields.
	Resolver Resolver `json:"-"`
	// Loader, if set, lets several plans share the manifests that it has rendered.
	Loader *render.Loader `json:"-"`
}

// parsedOverrides is the validated form of Overrides.
type parsedOverrides struct {
	Overrides
	// set holds the value of each overridden parameter, and versions that of each component.
	set       map[string]*strictyaml.Document
	versions  map[string]versionOverride
	limits    map[string]float64
	plugins   suppliedPlugins
	validator rolloutproblem.Validator
	// realImages is set if Overrides.RealImages is.
	realImages userobjects.RealImages
}

// versionOverride is a version and the flag that set it.
type versionOverride struct{ version, flag string }

func parseOverrides(d *drills.Drill, o Overrides) (parsedOverrides, error) {
	o.Loader = cmp.Or(o.Loader, new(render.Loader))
	w := parsedOverrides{Overrides: o, set: map[string]*strictyaml.Document{}, versions: map[string]versionOverride{},
		limits: map[string]float64{}}
	provider, err := cluster.Describe(w.providerOf(d))
	if err != nil {
		return w, fmt.Errorf("--provider: %w", err)
	}
	if o.NodeImage != "" && !o.RealImages && !provider.UsesField(cluster.FieldNodeImage) {
		return w, fmt.Errorf("--node-image is not supported by provider %s", provider.Name)
	}
	if err := cluster.CheckNodeImage(o.NodeImage); err != nil {
		return w, fmt.Errorf("--node-image: %w", err)
	}
	if err := w.checkUnsupportedFields(d, provider); err != nil {
		return w, err
	}
	if o.Repetitions < 0 || o.Repetitions > 1000 {
		return w, fmt.Errorf("--repeat: invalid number of repetitions %d, expected 1 to 1000", o.Repetitions)
	}
	if w.plugins, err = parsePlugins(d, o.Plugins, w.capabilities(d)); err != nil {
		return w, err
	}
	if w.realImages, err = o.ParseRealImages(); err != nil {
		return w, err
	}
	var params, components, guards []string
	for _, sc := range d.Spec.Scenarios {
		s, err := scenarios.Get(sc.Name)
		if err != nil {
			return w, err
		}
		params = appendUnique(params, scenario.ParamNames(s.Defaults()))
		guards = appendUnique(guards, slices.Sorted(maps.Keys(s.Guards)))
		components = appendUnique(components, scenario.VersionedComponents(s, w.capabilities(d)))
	}
	if err := w.parseLimits(guards); err != nil {
		return w, err
	}
	if err := w.parseParams(d, params, guards); err != nil {
		return w, err
	}
	for _, kv := range o.Versions {
		component, version, ok := strings.Cut(kv, "=")
		flag := "--version " + kv
		if kv == o.ComparedVersion && ok {
			flag = component + " " + version
		}
		if err := checkPair(flag, ok, component, "component", "COMPONENT=VERSION or COMPONENT=DIRECTORY",
			components); err != nil {
			if ok && toolchain.ComponentByName(component).Name != "" && slices.Contains(params, "from") {
				err = fmt.Errorf("%w; set the versions of an upgrade with --set from=OLD --set to=NEW", err)
			}
			return w, err
		}
		if err := w.addVersion(component, version, flag); err != nil {
			return w, err
		}
	}
	if o.KubernetesVersion == "" {
		return w, nil
	}
	return w, w.addVersion(scenario.Kubernetes, o.KubernetesVersion, "--kubernetes "+o.KubernetesVersion)
}

// parseParams parses --set and the flags that name a workload. params and guards are those of the drill.
func (w parsedOverrides) parseParams(d *drills.Drill, params, guards []string) error {
	for _, kv := range w.ParamAssignments {
		key, value, ok := strings.Cut(kv, "=")
		flag := "--set " + kv
		if name := w.FlagNameByParam[key]; key == scenario.RequestsParam && name != "" { // the flag takes no value
			flag = name
		} else if name != "" {
			flag = name + " " + value
		}
		if ok && key == scenario.RequestsParam && !slices.Contains(params, key) {
			if err := checkRequestsWithoutParam(d.Metadata.Name, value, guards, w.capabilities(d)); err != nil {
				return err
			}
			continue
		}
		if err := checkPair(flag, ok, key, "parameter", "PARAMETER=VALUE", params); err != nil {
			return err
		}
		if value == "-" { // "-" means standard input, but YAML would parse it as a list
			value = strconv.Quote(value)
		}
		doc, err := strictyaml.ParseValue(flag, key, value)
		if err != nil {
			return err
		}
		w.set[key] = doc
	}
	for _, own := range []struct{ param, kind, file string }{{rolloutspec.ManifestParam, "Rollout", w.RolloutPath},
		{"deployment", "Deployment", w.DeploymentPath}, {"statefulset", "StatefulSet", w.StatefulSetPath}} {
		if own.file == "" {
			continue
		}
		flag := fmt.Sprintf("--%s %s", own.param, own.file)
		if !slices.Contains(params, own.param) {
			return fmt.Errorf("%s: %s does not test a %s", flag, d.Metadata.Name, own.kind)
		}
		doc, err := strictyaml.ParseValue(flag, own.param, strconv.Quote(own.file))
		if err != nil {
			return err
		}
		w.set[own.param] = doc
	}
	return nil
}

// parseLimits reads the values of --guard, which may name the given guards.
func (w parsedOverrides) parseLimits(guards []string) error {
	for _, kv := range w.GuardLimits {
		guard, value, ok := strings.Cut(kv, "=")
		if len(guards) == 0 {
			return fmt.Errorf("--guard %s: no scenario of this drill has guards", kv)
		}
		if err := checkPair("--guard "+kv, ok, scenario.GuardKey(guard), "guard", "GUARD=LIMIT", guards); err != nil {
			return err
		}
		limit, err := strconv.ParseFloat(value, 64)
		if err != nil || limit < 0 || math.IsNaN(limit) || math.IsInf(limit, 0) {
			return fmt.Errorf("--guard %s: invalid limit %q, expected a number of 0 or more", kv, value)
		}
		w.limits[guard] = limit
	}
	return nil
}

// limitsFor returns a drill's guard limits for a scenario, with those of --guard applied.
func (w parsedOverrides) limitsFor(s scenario.Scenario, written map[string]float64) map[string]float64 {
	out := maps.Clone(written)
	for guard, limit := range w.limits {
		if !s.HasGuard(guard) {
			continue
		}
		if out == nil {
			out = map[string]float64{}
		}
		out[guard] = limit
	}
	return out
}

// checkUnsupportedFields rejects cluster fields that the drill's provider does not use. If
// --provider selects another provider, such fields are ignored.
func (w parsedOverrides) checkUnsupportedFields(d *drills.Drill, provider cluster.ProviderDescription) error {
	if provider.Name != d.Spec.Cluster.Provider {
		return nil
	}
	for _, field := range provider.UnsupportedFields() {
		if node := d.YAMLNodeAt("spec", "cluster", field); !node.IsZero() {
			return node.Errorf("this field is not supported by provider %s", provider.Name)
		}
	}
	return nil
}

// providerOf returns the provider that the drill's cells run on.
func (w parsedOverrides) providerOf(d *drills.Drill) string {
	return cmp.Or(w.Provider, d.Spec.Cluster.Provider)
}

// capabilities returns the capabilities of the selected provider.
func (w parsedOverrides) capabilities(d *drills.Drill) cluster.Capabilities {
	return cluster.CapabilitiesOf(w.providerOf(d))
}

func (w parsedOverrides) addVersion(component, version, flag string) error {
	if err := drills.CheckVersion(version); err != nil {
		return fmt.Errorf("%s: %w", flag, err)
	}
	if _, twice := w.versions[component]; twice {
		return fmt.Errorf("%s: %s is given twice; to test several versions, use a matrix in a drill file", flag, component)
	}
	w.versions[component] = versionOverride{version, flag}
	return nil
}

// appendUnique appends the entries of more that names does not contain yet.
func appendUnique(names, more []string) []string {
	for _, name := range more {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// checkPair rejects a flag value that is not NAME=VALUE or has an unknown name.
func checkPair(flag string, formed bool, name, noun, form string, names []string) error {
	switch {
	case !formed:
		return fmt.Errorf("%s: expected %s, where the %s is one of %s", flag, form, noun, strings.Join(names, ", "))
	case !slices.Contains(names, name):
		return fmt.Errorf("%s: unknown %s %q%s; expected one of %s",
			flag, noun, name, suggest.DidYouMean(name, names), strings.Join(names, ", "))
	}
	return nil
}
