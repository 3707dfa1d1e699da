package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/util/suggest"
)

// Names of providers, as drills call them.
const (
	Embedded = "embedded"
	Kind     = "kind"
	// Default is the provider where nobody names one.
	Default = Embedded
)

// Description is what is known of a provider before it makes a cluster.
type Description struct {
	Name string
	// Offers are what scenarios may need and find there.
	Offers Capabilities
	// Fields are those of a drill's spec.cluster that this provider has a use for, and not
	// every other one.
	Fields []string
	// Overhead is about what bringing a cluster up and down takes, with what has to run in it.
	Overhead time.Duration
	// Makes is what it makes of a cluster, as a plan says it.
	Makes string
	// Released: the control plane is that of a release of Kubernetes, all of it.
	Released bool
}

// Fields of a drill's spec.cluster that belong to some providers.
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

// Existing are clusters of somebody's: a command names one, and no drill does.
var Existing = Description{Name: "existing", Offers: Capabilities{Observed}}

// Describe finds a provider. The error names the nearest.
func Describe(name string) (Description, error) {
	for _, d := range descriptions {
		if d.Name == name {
			return d, nil
		}
	}
	return Description{}, fmt.Errorf("unknown provider %q%s; there are %s", name, suggest.Hint(name, Providers()), strings.Join(Providers(), ", "))
}

// Uses says whether the provider has a use for a field of a drill's spec.cluster.
func (d Description) Uses(field string) bool { return slices.Contains(d.Fields, field) }

// Foreign are the fields that only other providers have a use for.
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

// Simulating names the providers with simulated pods, for a drill that asks for more than
// real nodes take.
func Simulating() string {
	return strings.Join(where(func(d Description) bool { return !d.Offers.Has(Kubelet) }), " or ")
}

// Building names the providers that run whatever control plane was built.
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

// Offered is what a provider of that name offers, nil if there is none.
func Offered(provider string) Capabilities {
	d, _ := Describe(provider) // which nobody gets past a plan who names another
	return d.Offers
}

// Everything is what any provider offers.
func Everything() Capabilities {
	var out Capabilities
	for _, d := range descriptions {
		out = append(out, d.Offers...)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Recorded are the capabilities that a recording names. They decide which claims there
// are, so one that is not known is an error. Recordings that name none are older than any
// other provider than embedded.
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
