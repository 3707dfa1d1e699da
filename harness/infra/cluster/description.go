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
	Offers Capabilities
	// Fields lists the provider-specific fields of a drill's spec.cluster that this provider uses.
	Fields []string
	// Overhead is the approximate time to create and delete a cluster, including its components.
	Overhead time.Duration
	// PlanText describes what the provider creates. It is printed in a drill's plan.
	Makes string
	// ReleasesOnly is true if the whole control plane must come from one Kubernetes release.
	Released bool
}

// Provider-specific fields of a drill's spec.cluster.
const (
	FieldNodes     = "nodes"
	FieldWorkers   = "workers"
	FieldNodeImage = "nodeImage"
)

var descriptions = []Description{
	{
		Name: Embedded, Offers: Capabilities{Mesh, ScriptedMesh, Processes, StartupTime, ScriptedReadiness},
		Fields: []string{FieldNodes}, Overhead: 8 * time.Second,
		Makes: "one embedded cluster (processes on loopback ports, one directory in the cache).",
	},
	{
		Name: Kind, Offers: Capabilities{Kubelet, Traffic, Mesh, ScriptedMesh, StartupTime},
		Fields: []string{FieldWorkers, FieldNodeImage}, Overhead: 45 * time.Second, Released: true,
		Makes: "one kind cluster (containers and a network of the local container engine, one directory in the cache).",
	},
}

// Existing describes a user's own cluster. It is selected on the command line, never in a drill.
var Existing = Description{Name: "existing", Offers: Capabilities{Observed}}

// Describe returns the description of the named provider. For an unknown name, the error suggests
// the closest match.
func Describe(name string) (Description, error) {
	for _, d := range descriptions {
		if d.Name == name {
			return d, nil
		}
	}
	return Description{}, fmt.Errorf("unknown provider %q%s; there are %s", name, suggest.Hint(name, Providers()), strings.Join(Providers(), ", "))
}

// UsesField reports whether the provider uses a field of a drill's spec.cluster.
func (d Description) Uses(field string) bool { return slices.Contains(d.Fields, field) }

// UnsupportedFields returns the spec.cluster fields that only other providers use.
func (d Description) Foreign() []string {
	var out []string
	for _, other := range descriptions {
		for _, field := range other.Fields {
			if !d.Uses(field) {
				out = append(out, field)
			}
		}
	}
	return out
}

// Providers lists the providers that a drill can name.
func Providers() []string { return where(func(Description) bool { return true }) }

// SimulatedProviders returns the names of providers with simulated pods, joined by "or". Error
// messages suggest them when a drill is too large for real nodes.
func Simulating() string {
	return strings.Join(where(func(d Description) bool { return !d.Offers.Has(Kubelet) }), " or ")
}

// CustomBuildProviders returns the names of providers that can run a custom-built control plane,
// joined by "or".
func Building() string {
	return strings.Join(where(func(d Description) bool { return !d.Released }), " or ")
}

func where(is func(Description) bool) []string {
	var out []string
	for _, d := range descriptions {
		if is(d) {
			out = append(out, d.Name)
		}
	}
	return out
}

// CapabilitiesOf returns the capabilities of the named provider, or nil if it is unknown.
func Offered(provider string) Capabilities {
	d, _ := Describe(provider) // planning has already rejected unknown names
	return d.Offers
}

// AllCapabilities returns the sorted union of all providers' capabilities.
func Everything() Capabilities {
	var out Capabilities
	for _, d := range descriptions {
		out = append(out, d.Offers...)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// ParseRecordedCapabilities parses the capabilities stored in a recording. They determine which
// claims are evaluated, so an unknown one is an error. Recordings without any date from when
// embedded was the only provider.
func Recorded(provider string, offers []string) (Capabilities, error) {
	if len(offers) == 0 && (provider == Embedded || provider == "") {
		return Offered(Embedded), nil
	}
	if len(offers) == 0 {
		return nil, fmt.Errorf("provider %s, but not what it offers", provider)
	}
	var out Capabilities
	for _, name := range offers {
		if !slices.Contains(append(Everything(), Existing.Offers...), Capability(name)) {
			return nil, fmt.Errorf("offers %q, and what is known is %s", name, Everything())
		}
		out = append(out, Capability(name))
	}
	return out, nil
}
