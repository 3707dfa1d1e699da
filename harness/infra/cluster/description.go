package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/util/suggest"
)

// Provider names, as written in drills.
const (
	Embedded = "embedded"
	Kind     = "kind"
	// Default is the provider used when none is specified.
	Default = Embedded
)

// Description holds the static properties of a cluster provider.
type Description struct {
	Name string
	// Capabilities lists the features of the provider's clusters.
	Capabilities Capabilities
	// Fields lists the provider-specific fields of a drill's spec.cluster that this provider uses.
	Fields []string
	// Overhead is the approximate time to create and delete a cluster, including its components.
	Overhead time.Duration
	// PlanText describes what the provider creates. It is printed in a drill's plan.
	PlanText string
	// ReleasesOnly is true if the whole control plane must come from one Kubernetes release.
	ReleasesOnly bool
}

// Provider-specific fields of a drill's spec.cluster.
const (
	FieldNodes     = "nodes"
	FieldWorkers   = "workers"
	FieldNodeImage = "nodeImage"
)

var descriptions = []Description{
	{
		Name: Embedded, Capabilities: Capabilities{Mesh, ScriptedMesh, IstiodProcesses, StartupTime, ScriptedReadiness},
		Fields: []string{FieldNodes}, Overhead: 8 * time.Second,
		PlanText: "one embedded cluster (processes on loopback ports, one directory in the cache).",
	},
	{
		Name: Kind, Capabilities: Capabilities{Kubelet, Traffic, Mesh, ScriptedMesh, StartupTime},
		Fields: []string{FieldWorkers, FieldNodeImage}, Overhead: 45 * time.Second, ReleasesOnly: true,
		PlanText: "one kind cluster (containers and a network of the local container engine, one directory in the cache).",
	},
}

// Existing describes a user's own cluster. It is selected on the command line, never in a drill.
var Existing = Description{Name: "existing", Capabilities: Capabilities{ObserveOnly}}

// Describe returns the description of the named provider. For an unknown name, the error suggests
// the closest match.
func Describe(name string) (Description, error) {
	for _, d := range descriptions {
		if d.Name == name {
			return d, nil
		}
	}
	return Description{}, fmt.Errorf("unknown provider %q%s; there are %s", name, suggest.Hint(name, Providers()),
		strings.Join(Providers(), ", "))
}

// UsesField reports whether the provider uses a field of a drill's spec.cluster.
func (d Description) UsesField(field string) bool { return slices.Contains(d.Fields, field) }

// UnsupportedFields returns the spec.cluster fields that only other providers use.
func (d Description) UnsupportedFields() []string {
	var out []string
	for _, other := range descriptions {
		for _, field := range other.Fields {
			if !d.UsesField(field) {
				out = append(out, field)
			}
		}
	}
	return out
}

// Providers lists the providers that a drill can name.
func Providers() []string { return providersMatching(func(Description) bool { return true }) }

// SimulatedProviders returns the names of providers with simulated pods, joined by "or". Error
// messages suggest them when a drill is too large for real nodes.
func SimulatedProviders() string {
	return strings.Join(providersMatching(func(d Description) bool { return !d.Capabilities.Has(Kubelet) }), " or ")
}

// CustomBuildProviders returns the names of providers that can run a custom-built control plane,
// joined by "or".
func CustomBuildProviders() string {
	return strings.Join(providersMatching(func(d Description) bool { return !d.ReleasesOnly }), " or ")
}

func providersMatching(is func(Description) bool) []string {
	var out []string
	for _, d := range descriptions {
		if is(d) {
			out = append(out, d.Name)
		}
	}
	return out
}

// CapabilitiesOf returns the capabilities of the named provider, or nil if it is unknown.
func CapabilitiesOf(provider string) Capabilities {
	d, _ := Describe(provider) // planning has already rejected unknown names
	return d.Capabilities
}

// AllCapabilities returns the sorted union of all providers' capabilities.
func AllCapabilities() Capabilities {
	var out Capabilities
	for _, d := range descriptions {
		out = append(out, d.Capabilities...)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// ParseRecordedCapabilities parses the capabilities stored in a recording. They determine which
// claims are evaluated, so an unknown one is an error. Recordings without any date from when
// embedded was the only provider.
func ParseRecordedCapabilities(provider string, offers []string) (Capabilities, error) {
	if len(offers) == 0 && (provider == Embedded || provider == "") {
		return CapabilitiesOf(Embedded), nil
	}
	if len(offers) == 0 {
		return nil, fmt.Errorf("provider %s, but not what it offers", provider)
	}
	var out Capabilities
	for _, name := range offers {
		if !slices.Contains(append(AllCapabilities(), Existing.Capabilities...), Capability(name)) {
			return nil, fmt.Errorf("offers %q, and what is known is %s", name, AllCapabilities())
		}
		out = append(out, Capability(name))
	}
	return out, nil
}
