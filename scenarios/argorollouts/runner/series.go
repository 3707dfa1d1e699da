package runner

import (
	"encoding/json"
	"hash/fnv"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// Resources that the series are read from.
const (
	Rollouts         = "rollouts.argoproj.io"
	ReplicaSets      = "replicasets.apps"
	Pods             = "pods"
	AnalysisRuns     = "analysisruns.argoproj.io"
	Services         = "services"
	VirtualServices  = "virtualservices.networking.istio.io"
	DestinationRules = "destinationrules.networking.istio.io"
)

// Series names. RolloutPlan.definitions describes each one. Series encode a version as a number: 1
// is v1, and 0 is no version.
const (
	Wanted     = "wanted"
	Total      = "total"
	Stable     = "stable"
	Current    = "current"
	Promoted   = "promoted"
	Paused     = "paused"
	Abort      = "abort"
	Index      = "index"
	Phase      = "phase"
	Active     = "active"
	Preview    = "preview"
	Weight     = "weight"
	Second     = "weight-second"
	Header     = "header"
	CanaryTo   = "canary"
	StableTo   = "stable-to"
	Completed  = "completed"
	Aborted    = "aborted"
	Events     = "events"
	Writes     = "writes"
	Reconciles = "reconciles"
	Switches   = "switches"
	Logged     = "logged"
	Analysing  = "analysing"
	Restarted  = "restarted"
	Alive      = "alive"
)

// SizeSeries and AvailableSeries return the series names for the desired and available pods of a
// version's ReplicaSet.
func Size(version string) string      { return "size." + version }
func Available(version string) string { return "available." + version }

// servingSeries returns the series name for a version's available pods that have not been deleted.
// The ReplicaSet status shows a deletion only one reconcile later.
func serving(version string) string { return "serving." + version }

// modelValue returns a function that reads the named series' value from a row of the trace.
func (p *Plan) modelled(of string) func(rollouts.Row) int {
	kind, version, _ := strings.Cut(of, ".")
	value := inRows[kind]
	return func(r rollouts.Row) int { return value(p, r, version) }
}

var inRows = map[string]func(p *Plan, r rollouts.Row, version string) int{
	"size":      func(_ *Plan, r rollouts.Row, v string) int { return r.Size[v] },
	"available": func(_ *Plan, r rollouts.Row, v string) int { return r.Available[v] },
	Wanted:      func(_ *Plan, r rollouts.Row, _ string) int { return r.Replicas },
	Weight:      func(_ *Plan, r rollouts.Row, _ string) int { return r.Weight },
	Second:      func(_ *Plan, r rollouts.Row, _ string) int { return r.Second },
	Index:       func(_ *Plan, r rollouts.Row, _ string) int { return r.Index },
	Paused:      func(_ *Plan, r rollouts.Row, _ string) int { return one(r.Paused) },
	Abort:       func(_ *Plan, r rollouts.Row, _ string) int { return one(r.Abort) },
	Header:      func(_ *Plan, r rollouts.Row, _ string) int { return one(r.Header) },
	Promoted:    func(_ *Plan, r rollouts.Row, _ string) int { return one(r.Stable == r.Current) },
	Stable:      func(p *Plan, r rollouts.Row, _ string) int { return p.number(r.Stable) },
	Active:      func(p *Plan, r rollouts.Row, _ string) int { return p.number(r.Active) },
	Preview:     func(p *Plan, r rollouts.Row, _ string) int { return p.number(r.Preview) },
	CanaryTo:    func(p *Plan, r rollouts.Row, _ string) int { return p.number(p.targets(&r).Canary) },
	StableTo:    func(p *Plan, r rollouts.Row, _ string) int { return p.number(p.targets(&r).Stable) },
}

// hashLabel is the pod template hash label, which the controller uses to distinguish versions.
const hashLabel = v1alpha1.DefaultRolloutUniqueLabelKey

// WriteLogPattern matches the log lines in which the controller reports a write.
const Wrote = `"msg":"((?:Patched: |Patched conditions|Switched selector|Scaled (?:up|down) ReplicaSet|Set '|Removed '|Created ReplicaSet|Updating replica set)[^"{]*)`

// definitions returns the series that every plan uses.
func (p *Plan) definitions() []series.Definition {
	defs := []series.Definition{
		OfRollout(Wanted, "spec.replicas", func(v *series.View) (series.Value, bool) { return count(v.Spec.Replicas), v.Spec.Replicas != nil }),
		OfRollout(Index, "status.currentStepIndex", func(v *series.View) (series.Value, bool) { return count(v.Status.CurrentStepIndex), true }),
		OfRollout(Paused, "1 while the status has a pause condition", func(v *series.View) (series.Value, bool) { return Truth(len(v.Status.PauseConditions) > 0), true }),
		OfRollout(Abort, "status.abort", func(v *series.View) (series.Value, bool) { return Truth(v.Status.Abort), true }),
		OfRollout(Phase, "status.phase", func(v *series.View) (series.Value, bool) { return series.Text(v.Status.Phase), v.Status.Phase != "" }),
		OfRollout(Promoted, "1 when the wanted ReplicaSet is the stable one", func(v *series.View) (series.Value, bool) {
			return Truth(v.Status.StableRS == v.Status.CurrentPodHash), v.Status.CurrentPodHash != ""
		}),
		OfLog(Completed, "reason of a completed update", `"msg":"Rollout completed update to revision \d+ \([^)]*\): ([^"]+)"`),
		OfLog(Aborted, "RolloutAborted events", `"event_reason":"RolloutAborted"`),
		OfLog(Events, "messages of the controller's events", `"event_reason":"[^"]*","level":"[^"]*","msg":"([^"]*)"`),
		OfLog(Writes, "what the controller wrote", Wrote),
		OfLog(Reconciles, "passes", `"msg":"(Reconciliation completed)"`),
		OfLog(Switches, "selectors that the controller moved", `"event_reason":"SwitchService"`),
		OfLog(Restarted, "pods that the controller evicts for a restart", `restarting Pod that's older`),
		{Name: Analysing, Doc: "analyses that run", Sum: &series.SumOfObjects{Resource: AnalysisRuns, Value: func(v *series.View) (float64, bool) { return Truth(running(v)).Num, true }}},
		OfLog(Logged, "lines of the controller's log", `^.`),
		{Name: Alive, Unit: "s", Doc: "CPU seconds of the controller", Sample: &series.FromSample{Series: "process_cpu_seconds_total"}},
	}
	size := func(v *series.View) series.Value { return count(v.Spec.Replicas) }
	for _, v := range p.Versions {
		defs = append(defs, p.ofSets(Size(v), "spec.replicas of "+v, v, size),
			p.ofSets(Available(v), "status.availableReplicas of "+v, v, func(v *series.View) series.Value { return count(&v.Status.AvailableReplicas) }),
			p.podsOf("pods."+v, v),
			Derived(serving(v), "pods", "available pods of "+v+" that have not ended", slices.Min, Available(v), "pods."+v),
			p.ofSets("hash."+v, "hash, as a number, of "+v, v, func(v *series.View) series.Value { return digest(v.Metadata.Labels[hashLabel]) }))
	}
	return slices.Concat(append(defs, p.ofSets(Total, "wanted pods of all versions", "", size)),
		p.versionOf(Stable, "the stable version", Rollouts, func(v *series.View) (string, bool) { return v.Status.StableRS, true }),
		p.versionOf(Current, "the wanted version", Rollouts, func(v *series.View) (string, bool) { return v.Status.CurrentPodHash, true }),
		p.routed())
}

// routingSeries defines the series for the canary weight and for the versions that receive traffic.
func (p *Plan) routed() []series.Definition {
	names := p.names()
	to := func(name, role, service, subset string) []series.Definition {
		if p.BySubsets() {
			return p.versionOf(name, "the version that the "+role+" subset leads to", DestinationRules, func(v *series.View) (string, bool) { return inSubset(v, subset) })
		}
		return p.versionOf(name, "the version that the "+role+" Service leads to", Services, func(v *series.View) (string, bool) { return selected(v), v.Metadata.Name == service })
	}
	switch {
	case p.blueGreen():
		return append(to(Active, "active", names.active, ""), to(Preview, "preview", names.preview, "")...)
	case p.Basic():
		return nil
	}
	defs := []series.Definition{
		{Name: Weight, Unit: "%", Doc: "canary weight of the VirtualService", Object: &series.FromObject{Resource: VirtualServices, Value: p.WeightIn(names.virtualService)}},
		{Name: Second, Unit: "%", Doc: "canary weight of the second VirtualService", Object: &series.FromObject{Resource: VirtualServices, Value: p.WeightIn(names.second)}},
		{Name: Header, Doc: "1 while the VirtualService has the managed route", Object: &series.FromObject{Resource: VirtualServices, Value: func(v *series.View) (series.Value, bool) {
			return Truth(hasHeader(v)), v.Metadata.Name == names.virtualService
		}}},
	}
	if names.ingress != "" {
		defs = []series.Definition{StatusWeight(Weight)}
	}
	if p.Spec.PingPong {
		defs[0].Name = "weight-ping"
		return slices.Concat(defs, to("ping", "ping", names.canary, ""), to("pong", "pong", names.stable, ""), byRole())
	}
	return slices.Concat(defs, to(CanaryTo, "canary", names.canary, names.canarySubset), to(StableTo, "stable", names.stable, names.stableSubset))
}

// pingPongSeries derives the canary and stable series from the ping and pong Services, which swap
// roles.
func byRole() []series.Definition {
	const turned = "ping-is-stable"
	pick := func(in []float64) float64 { return in[1+int(in[0])] }
	return []series.Definition{
		OfRollout(turned, "1 while ping is the stable Service", func(v *series.View) (series.Value, bool) { return Truth(pingIsStable(v)), true }),
		Derived(Weight, "%", "weight of the canary's Service", func(in []float64) float64 { return pick([]float64{in[0], in[1], 100 - in[1]}) }, turned, "weight-ping"),
		Derived(CanaryTo, "", "the version that the canary's Service leads to", pick, turned, "ping", "pong"),
		Derived(StableTo, "", "the version that the stable Service leads to", pick, turned, "pong", "ping"),
	}
}

// DefineStatusWeight defines a series for the canary weight in the Rollout's status.
func StatusWeight(name string) series.Definition {
	out := OfRollout(name, "canary weight in the Rollout's status", func(v *series.View) (series.Value, bool) { return count(&v.Status.Canary.Weights.Canary.Weight), true })
	out.Unit = "%"
	return out
}

// WeightReader returns a function that reads the canary weight from the named VirtualService.
func (p *Plan) WeightIn(name string) func(*series.View) (series.Value, bool) {
	names := p.names()
	return func(v *series.View) (series.Value, bool) {
		for _, http := range v.Spec.HTTP {
			for _, r := range http.Route {
				canary := p.BySubsets() && r.Destination.Subset == names.canarySubset || !p.BySubsets() && r.Destination.Host == names.canary
				if canary && http.Name == names.route && v.Metadata.Name == name {
					return series.Number(float64(r.Weight)), true
				}
			}
		}
		return series.Value{}, false
	}
}

// defineVersionSeries defines two series: a pod template hash read from an object, and the number
// of the version with that hash.
func (p *Plan) versionOf(name, doc, resource string, hash func(*series.View) (string, bool)) []series.Definition {
	inputs := []string{"hash-" + name}
	for _, v := range p.Versions {
		inputs = append(inputs, "hash."+v)
	}
	return []series.Definition{
		{Name: inputs[0], Doc: "hash, as a number, of " + doc, Object: &series.FromObject{Resource: resource, Value: func(v *series.View) (series.Value, bool) {
			text, ok := hash(v)
			return digest(text), ok
		}}},
		Derived(name, "", doc+" (1 = v1, 0 = none)", func(in []float64) float64 { return min(in[0], float64(slices.Index(in[1:], in[0])+1)) }, inputs...),
	}
}

// defineReplicaSetSeries defines a series read from the ReplicaSet of version, or summed over all
// ReplicaSets if version is empty. It is 0 while no ReplicaSet exists.
func (p *Plan) ofSets(name, doc, version string, value func(*series.View) series.Value) series.Definition {
	return series.Definition{Name: name, Unit: "pods", Doc: doc, Sum: &series.SumOfObjects{Resource: ReplicaSets, Value: func(v *series.View) (float64, bool) {
		is := v.Spec.Template.Metadata.Labels[driver.VersionLabel] == version
		if p.Hashes != nil {
			is = v.Metadata.Labels[hashLabel] == p.Hashes[version]
		}
		return value(v).Num, v.Spec.Replicas != nil && (is || version == "")
	}}}
}

// definePodSeries defines a series that counts a version's pods that are not being deleted. If pods
// were not recorded, as in an import of ReplicaSets only, its value exceeds any ReplicaSet status.
func (p *Plan) podsOf(name, version string) series.Definition {
	label, is := driver.VersionLabel, version
	if p.Hashes != nil {
		label, is = hashLabel, p.Hashes[version]
	}
	lasts := func(v *series.View) (float64, bool) {
		return 1, v.Metadata.Labels[label] == is && v.Metadata.DeletionTimestamp == ""
	}
	return series.Definition{Name: name, Unit: "pods", Doc: "pods of " + version, Sum: &series.SumOfObjects{Resource: Pods, Value: lasts, Unseen: new(float64(math.MaxInt32))}}
}

// DefineRolloutSeries defines a series read from the Rollout object.
func OfRollout(name, doc string, value func(*series.View) (series.Value, bool)) series.Definition {
	return series.Definition{Name: name, Doc: doc, Object: &series.FromObject{Resource: Rollouts, Value: value}}
}

// DefineLogSeries defines a series of the controller's log lines that match expression.
func OfLog(name, doc, expression string) series.Definition {
	return series.Definition{Name: name, Doc: doc, Log: &series.FromLog{Component: argorollouts.Name, Match: regexp.MustCompile(expression)}}
}

// DefineDerivedSeries defines a series computed from other series.
func Derived(name, unit, doc string, value func([]float64) float64, inputs ...string) series.Definition {
	return series.Definition{Name: name, Unit: unit, Doc: doc, Derive: &series.Derived{Inputs: inputs, Value: value}}
}

// isAnalysisRunning reports whether an AnalysisRun is in phase Running.
func running(v *series.View) bool { return v.Status.Phase == string(v1alpha1.AnalysisPhaseRunning) }

// pingIsStable reports whether a Rollout's ping and pong Services have swapped their initial roles.
func pingIsStable(v *series.View) bool {
	return v.Status.Canary.StablePingPong == string(v1alpha1.PPPing)
}

// hasHeader reports whether a VirtualService has the managed header route.
func hasHeader(v *series.View) bool {
	return slices.ContainsFunc(v.Spec.HTTP, func(r series.HTTPRoute) bool { return r.Name == HeaderRoute })
}

// selectorHash returns the pod template hash in a Service's selector, or "" if there is none.
func selected(v *series.View) string {
	var selector map[string]string
	if json.Unmarshal(v.Spec.Selector, &selector) != nil {
		return ""
	}
	return selector[hashLabel]
}

// subsetHash returns the pod template hash in a DestinationRule subset, and whether the subset
// exists.
func inSubset(v *series.View, subset string) (string, bool) {
	for _, s := range v.Spec.Subsets {
		if s.Name == subset {
			return s.Labels[hashLabel], true
		}
	}
	return "", false
}

// ProgressingReason returns the reason of a Rollout's Progressing condition, or "" if there is
// none.
func Progressing(v *series.View) string {
	for _, c := range v.Status.Conditions {
		if c.Type == "Progressing" {
			return c.Reason
		}
	}
	return ""
}

// hashValue converts a pod template hash to a number, because derived series need numeric inputs.
// An empty hash becomes 0.
func digest(hash string) series.Value {
	if hash == "" {
		return series.Number(0)
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(hash))
	return series.Number(float64(h.Sum32()))
}

// intValue converts an optional field to a series value. Nil becomes 0.
func count(n *int) series.Value { return series.Number(float64(ptr.Deref(n, 0))) }

// BoolValue converts b to the series value 1 or 0.
func Truth(b bool) series.Value { return series.Number(float64(one(b))) }

func one(b bool) int {
	if b {
		return 1
	}
	return 0
}
