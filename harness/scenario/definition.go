package scenario

import (
	"context"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario/driver"
)

// A Definition is one test of a controller: a script that makes changes in a cluster, and a
// prediction of how the controller responds. P is a pointer to the parameter struct. Functions take
// it first, so that a method expression such as (*Params).predict fits.
type Definition[P any] struct {
	Name string
	// Summary is a one-line description.
	Summary string
	// Defaults returns a new parameter struct with default values. Its field tags are json (the
	// name), doc, min, max and enum (the bounds), and unset (the number that means "not set").
	Defaults func() P
	// RequiredCapabilities returns the cluster capabilities that the scenario requires with these parameters.
	RequiredCapabilities func(P) cluster.Capabilities
	// Check rejects parameters that the components would reject or that make the scenario
	// meaningless. It runs before anything starts. The versions map is keyed by component.
	Check func(params P, versions map[string]string) error
	// Predict computes the prediction. It has no side effects and takes milliseconds.
	Predict func(P, PredictionInput) (judge.Prediction, error)
	// Script runs the scenario against a cluster. An error makes the run invalid. Misbehaviour of a
	// component is not a script error: the judge reports it.
	Script func(P, context.Context, *driver.Driver) error
	// ExpectedDuration returns how long the script takes if everything goes as predicted.
	ExpectedDuration func(P) time.Duration

	// The remaining fields are optional.

	// Guards maps each guard id to a one-sentence description.
	Guards map[string]string
	// Clusterwide means that the script creates its own namespaces. All namespaces are then recorded.
	Clusterwide bool
	// UsesOnlyXDS means that the script connects proxies only through Driver.XDS. The run then needs no
	// traffic program, which must be compiled.
	UsesOnlyXDS bool
	// MinimalControllers means that the script writes pods and endpoints itself, and that no controller of
	// Kubernetes may add to them. The scenario must have a cluster to itself.
	MinimalControllers bool
	// Components returns the components to install on a cluster with these capabilities, in
	// addition to Kubernetes itself.
	Components func(on cluster.Capabilities) []string
	// OptionalComponents maps each component that only some runs need to a function that reports whether
	// these parameters need it. The function is called after LoadParamFiles.
	OptionalComponents map[string]func(P) bool
	// PredictClaimsAndGuards validates the parameters and predicts only the claims and guards, without charts
	// or tables. It is a faster form of Check and Predict for scenarios that are evaluated thousands
	// of times.
	PredictClaimsAndGuards func(P, PredictionInput) (judge.Prediction, error)
	// MaxPods returns the maximum number of pods that exist at once during the script. It is for
	// parameters that can require more pods than fit on real nodes.
	MaxPods func(P) int
	// NeedsDedicatedCluster reports whether a run needs a dedicated cluster, because it changes something
	// outside its namespace.
	NeedsDedicatedCluster func(P) bool
	// IsHeavy reports whether a run would slow down others. It gets a dedicated cluster, and by default runs alone.
	IsHeavy func(P) bool
	// Releases returns the versions that the script installs one after another, without duplicates,
	// for each component that it upgrades. A version may be a source directory, as in a drill's
	// matrix. An empty first version means the version that the run starts with. Releases returns nil
	// if these parameters upgrade nothing.
	Releases func(P) map[string][]string
	// UsesLeaderElection reports whether the old and the new controller version may run at the same
	// time during an upgrade, with leader election.
	UsesLeaderElection func(P) bool
	// LoadParamFiles reads any files that the parameters refer to and stores their content in params, so that
	// the prediction needs no file access. It is called when a run is planned. The dir function
	// returns the directory of the file that set a parameter, or "" if no file did.
	LoadParamFiles func(params P, dir func(param string) string) error
	// ShortenTimes returns valid parameters with the long durations of a user's manifest shortened, or
	// params itself if there are none. It is called when a run on a new cluster is planned.
	ShortenTimes func(params P, in ShorteningInput) P
	// Repeatable is set if the script waits for an idle controller after every change, and sets the
	// readiness of pods itself. Nothing in such a run depends on time, so no sampler runs.
	Repeatable func(P) *RepeatableRun
}

// RepeatableRun lists what a repeatable run needs.
type RepeatableRun struct {
	// Resources are all that the run records.
	Resources []Resource
	// HasScriptedPlugins gives the controller the plugins of package scriptedplugin.
	HasScriptedPlugins bool
	// WriteDelay is how long the responses to the controller's writes are held back.
	WriteDelay time.Duration
	// ControllerArgs are further flags of the Argo Rollouts controller.
	ControllerArgs []string
}

// A Resource is an API resource that a run records.
type Resource struct {
	schema.GroupVersionResource
	// CustomKind is set if the run has to create a CRD for it.
	CustomKind      string
	IsClusterScoped bool
}

// IsLargeWorkload reports whether any of these pod counts keeps the controllers busy for seconds.
func IsLargeWorkload(sizes ...int) bool { return slices.Max(sizes) >= 200 }

// PerServiceSuffix ends a key of Definition.Guards that stands for one guard for each Service, such as
// "overload/SERVICE" for "overload/checkout-preview".
const PerServiceSuffix = "/SERVICE"

// GuardKey returns the key in Definition.Guards that describes the guard id.
func GuardKey(id string) string {
	if metric, service, ok := strings.Cut(id, "/"); ok && service != "" {
		return metric + PerServiceSuffix
	}
	return id
}

// HasGuard reports whether a drill can set a limit for the guard id.
func (d *Definition[P]) HasGuard(id string) bool {
	_, ok := d.Guards[GuardKey(id)]
	return ok
}

// ConstantFunc returns a function that ignores its argument and returns result.
func ConstantFunc[P, R any](result R) func(P) R { return func(P) R { return result } }

// A Scenario is a Definition without its parameter type, for code that handles all scenarios alike.
// Its functions accept only the type that its Defaults returns. The optional ones are never nil.
type Scenario = *Definition[any]

// AsScenario converts d to a Scenario, whose functions take the parameters as type any. Functions that d
// omits return zero values, except PredictClaimsAndGuards, which calls Check and Predict, and
// ShortenTimes, which changes nothing.
func (d Definition[P]) AsScenario() Scenario {
	if d.Components == nil {
		d.Components = ConstantFunc[cluster.Capabilities, []string](nil)
	}
	if d.ShortenTimes == nil {
		d.ShortenTimes = func(params P, _ ShorteningInput) P { return params }
	}
	if d.PredictClaimsAndGuards == nil {
		d.PredictClaimsAndGuards = func(params P, in PredictionInput) (judge.Prediction, error) {
			if err := d.Check(params, in.Versions); err != nil {
				return judge.Prediction{}, err
			}
			return d.Predict(params, in)
		}
	}
	optional := map[string]func(any) bool{}
	for name, isNeeded := range d.OptionalComponents {
		optional[name] = erase(isNeeded)
	}
	return &Definition[any]{
		Name: d.Name, Summary: d.Summary, Guards: d.Guards, Clusterwide: d.Clusterwide, Components: d.Components,
		UsesOnlyXDS:          d.UsesOnlyXDS,
		OptionalComponents:   optional,
		MinimalControllers:   d.MinimalControllers,
		Defaults:             func() any { return d.Defaults() },
		RequiredCapabilities: erase(d.RequiredCapabilities),
		Check:                eraseWithArg(d.Check),
		Predict:              func(params any, in PredictionInput) (judge.Prediction, error) { return d.Predict(params.(P), in) },
		PredictClaimsAndGuards: func(params any, in PredictionInput) (judge.Prediction, error) {
			return d.PredictClaimsAndGuards(params.(P), in)
		},
		Script:                func(params any, ctx context.Context, st *driver.Driver) error { return d.Script(params.(P), ctx, st) },
		ExpectedDuration:      erase(d.ExpectedDuration),
		MaxPods:               erase(d.MaxPods),
		IsHeavy:               erase(d.IsHeavy),
		Repeatable:            erase(d.Repeatable),
		NeedsDedicatedCluster: erase(d.NeedsDedicatedCluster),
		Releases:              erase(d.Releases),
		UsesLeaderElection:    erase(d.UsesLeaderElection),
		LoadParamFiles:        eraseWithArg(d.LoadParamFiles),
		ShortenTimes:          func(params any, in ShorteningInput) any { return d.ShortenTimes(params.(P), in) },
	}
}

func erase[P, R any](f func(P) R) func(any) R {
	if f == nil {
		return ConstantFunc[any](*new(R))
	}
	return func(params any) R { return f(params.(P)) }
}

func eraseWithArg[P, A any](f func(P, A) error) func(any, A) error {
	if f == nil {
		return func(any, A) error { return nil }
	}
	return func(params any, arg A) error { return f(params.(P), arg) }
}
