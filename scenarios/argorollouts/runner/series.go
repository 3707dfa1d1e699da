package runner

import (
	"encoding/json"
	"hash/fnv"
	"regexp"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
)

// Names of the time series that are derived from the recording of a Rollout. Those that hold a
// workload version use a number: 1 for v1, 2 for v2, and 0 for none.
const (
	SeriesReplicas           = "wanted"
	SeriesTotalPods          = "total"
	SeriesStableVersion      = "stable"
	SeriesCurrentVersion     = "current"
	SeriesPromoted           = "promoted"
	SeriesPaused             = "paused"
	SeriesAbort              = "abort"
	SeriesStepIndex          = "index"
	SeriesPhase              = "phase"
	SeriesActiveVersion      = "active"
	SeriesPreviewVersion     = "preview"
	SeriesCanaryWeight       = "weight"
	SeriesSecondCanaryWeight = "weight-second"
	SeriesHeaderRoute        = "header"
	SeriesCanaryTarget       = "canary"
	SeriesStableTarget       = "stable-to"
	SeriesCompleted          = "completed"
	SeriesAbortEvents        = "aborted"
	SeriesEvents             = "events"
	SeriesWrites             = "writes"
	SeriesReconciles         = "reconciles"
	SeriesSelectorSwitches   = "switches"
	SeriesLogLines           = "logged"
	SeriesRunningAnalyses    = "analysing"
	SeriesRestartedPods      = "restarted"
	SeriesControllerCPU      = "alive"
)

// SizeSeries and AvailableSeries return the series names for the desired and available pods of a
// version's ReplicaSet.
func SizeSeries(version string) string      { return "size." + version }
func AvailableSeries(version string) string { return "available." + version }

// modelValue returns a function that reads the named series' value from a row of the trace.
func (p *RolloutPlan) modelValue(of string) func(rollouts.Row) int {
	kind, version, _ := strings.Cut(of, ".")
	value := rowValues[kind]
	return func(r rollouts.Row) int { return value(p, r, version) }
}

var rowValues = map[string]func(p *RolloutPlan, r rollouts.Row, version string) int{
	"size":                   func(_ *RolloutPlan, r rollouts.Row, v string) int { return r.SizeByVersion.Of(v) },
	"available":              func(_ *RolloutPlan, r rollouts.Row, v string) int { return r.AvailableByVersion.Of(v) },
	SeriesReplicas:           func(_ *RolloutPlan, r rollouts.Row, _ string) int { return r.Replicas },
	SeriesCanaryWeight:       func(_ *RolloutPlan, r rollouts.Row, _ string) int { return r.CanaryWeight },
	SeriesSecondCanaryWeight: func(_ *RolloutPlan, r rollouts.Row, _ string) int { return r.SecondCanaryWeight },
	SeriesStepIndex:          func(_ *RolloutPlan, r rollouts.Row, _ string) int { return r.StepIndex },
	SeriesPaused:             func(_ *RolloutPlan, r rollouts.Row, _ string) int { return boolToInt(r.Paused) },
	SeriesAbort:              func(_ *RolloutPlan, r rollouts.Row, _ string) int { return boolToInt(r.Abort) },
	SeriesHeaderRoute:        func(_ *RolloutPlan, r rollouts.Row, _ string) int { return boolToInt(r.HasHeaderRoute) },
	SeriesPromoted: func(_ *RolloutPlan, r rollouts.Row, _ string) int {
		return boolToInt(r.StableVersion == r.CurrentVersion)
	},
	SeriesStableVersion:  func(p *RolloutPlan, r rollouts.Row, _ string) int { return p.versionNumber(r.StableVersion) },
	SeriesActiveVersion:  func(p *RolloutPlan, r rollouts.Row, _ string) int { return p.versionNumber(r.ActiveSelector) },
	SeriesPreviewVersion: func(p *RolloutPlan, r rollouts.Row, _ string) int { return p.versionNumber(r.PreviewSelector) },
	SeriesCanaryTarget:   func(p *RolloutPlan, r rollouts.Row, _ string) int { return p.versionNumber(p.targets(&r).Canary) },
	SeriesStableTarget:   func(p *RolloutPlan, r rollouts.Row, _ string) int { return p.versionNumber(p.targets(&r).Stable) },
}

// hashLabel is the pod template hash label, which the controller uses to distinguish versions.
const hashLabel = v1alpha1.DefaultRolloutUniqueLabelKey

// WriteLogPattern matches the log lines in which the controller reports a write.
const WriteLogPattern = `"msg":"((?:Patched: |Patched conditions|Switched selector|Scaled (?:up|down) ReplicaSet|Set '|Removed '|Created ReplicaSet|Updating replica set)[^"{]*)`

// definitions returns the series that every plan uses.
func (p *RolloutPlan) definitions() []series.Definition {
	defs := []series.Definition{
		DefineRolloutSeries(SeriesReplicas, "spec.replicas", func(v *series.ObjectView) (series.Value, bool) {
			return intValue(v.Spec.Replicas), v.Spec.Replicas != nil
		}),
		DefineRolloutSeries(SeriesStepIndex, "status.currentStepIndex", func(v *series.ObjectView) (series.Value, bool) {
			return intValue(v.Status.CurrentStepIndex), true
		}),
		DefineRolloutFlag(SeriesPaused, "1 while the Rollout's status has a pause condition",
			func(v *series.ObjectView) bool { return len(v.Status.PauseConditions) > 0 }),
		DefineRolloutFlag(SeriesAbort, "1 while status.abort is set", func(v *series.ObjectView) bool { return v.Status.Abort }),
		DefineRolloutSeries(SeriesPhase, "status.phase", func(v *series.ObjectView) (series.Value, bool) {
			return series.Text(v.Status.Phase), v.Status.Phase != ""
		}),
		{Name: SeriesPromoted, Unit: judge.UnitYesNo, Description: "1 while the current version is fully promoted",
			Object: &series.FromObject{Resource: recording.ResourceRollouts, Value: func(v *series.ObjectView) (series.Value, bool) {
				return BoolToSeriesValue(v.Status.StableRS == v.Status.CurrentPodHash), v.Status.CurrentPodHash != ""
			}}},
		defineLogSeries(SeriesCompleted, "reason that the controller logged for a promotion",
			`"msg":"Rollout completed update to revision \d+ \([^)]*\): (`+rollouts.ReasonRollbackWithinDelay+`|[^"]+)[^"]*"`),
		defineLogSeries(SeriesAbortEvents, "RolloutAborted events", `"event_reason":"RolloutAborted"`),
		defineLogSeries(SeriesEvents, "messages of the events that the controller emitted", `"event_reason":"[^"]*","level":"[^"]*","msg":"([^"]*)"`),
		varyingByRun(defineLogSeries(SeriesWrites, "API writes that the controller logged", WriteLogPattern)),
		varyingByRun(defineLogSeries(SeriesReconciles, "completed reconciles", `"msg":"(Reconciliation completed)"`)),
		defineLogSeries(SeriesSelectorSwitches, "Service selector changes by the controller", `"event_reason":"SwitchService"`),
		defineLogSeries(SeriesRestartedPods, "pods that the controller evicted for a restart", `restarting Pod that's older`),
		{Name: SeriesRunningAnalyses, Description: "number of running AnalysisRuns",
			Sum: &series.SumOfObjects{Resource: recording.ResourceAnalysisRuns, Value: func(v *series.ObjectView) (float64, bool) {
				return BoolToSeriesValue(isAnalysisRunning(v)).Num, true
			}}},
		varyingByRun(defineLogSeries(SeriesLogLines, "lines of the controller's log", `^.`)),
		{Name: SeriesControllerCPU, Unit: "s", Description: "CPU time used by the controller",
			Sample: &series.FromSample{MetricName: "process_cpu_seconds_total", Component: scenario.ArgoRollouts}},
	}
	size := func(v *series.ObjectView) series.Value { return intValue(v.Spec.Replicas) }
	for _, v := range p.Versions {
		defs = append(defs, p.defineReplicaSetSeries(SizeSeries(v), "desired pods of "+v, v, size),
			p.defineReplicaSetSeries(AvailableSeries(v), "available pods of "+v, v, func(v *series.ObjectView) series.Value {
				return intValue(&v.Status.AvailableReplicas)
			}),
			p.defineReplicaSetSeries("hash."+v, "numeric pod template hash of "+v, v, func(v *series.ObjectView) series.Value {
				return hashValue(v.Metadata.Labels[hashLabel])
			}))
	}
	return slices.Concat(append(defs, p.defineReplicaSetSeries(SeriesTotalPods, "desired pods of all versions", "", size)),
		p.defineVersionSeries(SeriesStableVersion, "the stable version", recording.ResourceRollouts, func(v *series.ObjectView) (string, bool) {
			return v.Status.StableRS, true
		}),
		p.defineVersionSeries(SeriesCurrentVersion, "the desired version", recording.ResourceRollouts,
			func(v *series.ObjectView) (string, bool) { return v.Status.CurrentPodHash, true }),
		p.routingSeries(), p.experimentSeries())
}

// routingSeries defines the series for the canary weight and for the versions that receive traffic.
func (p *RolloutPlan) routingSeries() []series.Definition {
	names := p.names()
	to := func(name, role, service, subset string) []series.Definition {
		if p.RoutesBySubsets() {
			return p.defineVersionSeries(name, "the version that the "+role+" subset selects", recording.ResourceDestinationRules,
				func(v *series.ObjectView) (string, bool) {
					hash, ok := subsetHash(v, subset)
					return hash, ok && v.Metadata.Name == names.destinationRule
				})
		}
		return p.defineVersionSeries(name, "the version that the "+role+" Service selects", recording.ResourceServices,
			func(v *series.ObjectView) (string, bool) { return selectorHash(v), v.Metadata.Name == service })
	}
	switch {
	case p.isBlueGreen():
		return append(to(SeriesActiveVersion, "active", names.active, ""), to(SeriesPreviewVersion, "preview", names.preview, "")...)
	case p.Spec.TrafficEntersStableService:
		return to(SeriesStableTarget, "stable", names.stable, "")
	case p.IsBasicCanary():
		return nil
	}
	defs := []series.Definition{
		p.weightSource().series(),
		{Name: SeriesSecondCanaryWeight, Unit: "%", Description: "canary weight of the second VirtualService",
			Object: &series.FromObject{Resource: recording.ResourceVirtualServices, Value: p.weightReader(names.second)}},
		{Name: SeriesHeaderRoute, Description: "1 while the VirtualService has the managed header route",
			Object: &series.FromObject{Resource: recording.ResourceVirtualServices, Value: func(v *series.ObjectView) (series.Value, bool) {
				return BoolToSeriesValue(hasHeader(v)), v.Metadata.Name == names.virtualService
			}}},
	}
	if names.ingress != "" {
		defs = defs[:1]
	}
	if p.Spec.PingPong {
		defs[0].Name = "weight-ping"
		return slices.Concat(defs, to("ping", "ping", names.canary, ""), to("pong", "pong", names.stable, ""), pingPongSeries())
	}
	return slices.Concat(defs, to(SeriesCanaryTarget, "canary", names.canary, names.canarySubset),
		to(SeriesStableTarget, "stable", names.stable, names.stableSubset))
}

// pingPongSeries derives the canary and stable series from the ping and pong Services, which swap
// roles.
func pingPongSeries() []series.Definition {
	const turned = "ping-is-stable"
	pick := func(in []float64) float64 { return in[1+int(in[0])] }
	return []series.Definition{
		DefineRolloutFlag(turned, "1 while ping is the stable Service", pingIsStable),
		DefineDerivedSeries(SeriesCanaryWeight, "%", "weight of the Service that is currently the canary", func(in []float64) float64 {
			return pick([]float64{in[0], in[1], 100 - in[1]})
		}, turned, "weight-ping"),
		DefineDerivedSeries(SeriesCanaryTarget, "", "the version that the canary Service selects", pick, turned, "ping", "pong"),
		DefineDerivedSeries(SeriesStableTarget, "", "the version that the stable Service selects", pick, turned, "pong", "ping"),
	}
}

// DefineStatusWeight defines a series for the canary weight in the Rollout's status.
func DefineStatusWeight(name string) series.Definition {
	out := DefineRolloutSeries(name, "canary weight in the Rollout's status", func(v *series.ObjectView) (series.Value, bool) {
		return intValue(&v.Status.Canary.Weights.Canary.Weight), true
	})
	out.Unit = "%"
	return out
}

// weightReader returns a function that reads the canary weight from the named VirtualService.
func (p *RolloutPlan) weightReader(name string) func(*series.ObjectView) (series.Value, bool) {
	names := p.names()
	route := names.route
	if name == names.second {
		route = names.secondRoute
	}
	return func(v *series.ObjectView) (series.Value, bool) {
		for _, http := range v.Spec.HTTP {
			for _, r := range http.Route {
				canary := p.RoutesBySubsets() && r.Destination.Subset == names.canarySubset ||
					!p.RoutesBySubsets() && manifest.ServiceNameOfHost(r.Destination.Host) == names.canary
				if canary && http.Name == route && v.Metadata.Name == name {
					return series.Number(float64(r.Weight)), true
				}
			}
		}
		return series.Value{}, false
	}
}

// defineVersionSeries defines two series: a pod template hash read from an object, and the number
// of the version with that hash.
func (p *RolloutPlan) defineVersionSeries(name, doc, resource string, hash func(*series.ObjectView) (string, bool)) []series.Definition {
	inputs := []string{"hash-" + name}
	for _, v := range p.Versions {
		inputs = append(inputs, "hash."+v)
	}
	return []series.Definition{
		{Name: inputs[0], Description: "numeric pod template hash of " + doc,
			Object: &series.FromObject{Resource: resource, Value: func(v *series.ObjectView) (series.Value, bool) {
				text, ok := hash(v)
				return hashValue(text), ok
			}}},
		DefineDerivedSeries(name, "", doc+" (1 = v1, 0 = none)", func(in []float64) float64 {
			return min(in[0], float64(slices.Index(in[1:], in[0])+1))
		}, inputs...),
	}
}

// defineReplicaSetSeries defines a series read from the ReplicaSet of version, or summed over all
// ReplicaSets if version is empty. It is 0 while no ReplicaSet exists.
func (p *RolloutPlan) defineReplicaSetSeries(name, doc, version string, value func(*series.ObjectView) series.Value) series.Definition {
	return series.Definition{Name: name, Unit: "pods", Description: doc,
		Sum: &series.SumOfObjects{Resource: recording.ResourceReplicaSets, Value: func(v *series.ObjectView) (float64, bool) {
			is := v.Spec.Template.Metadata.Labels[recording.VersionLabel] == version
			if p.TemplateHashByVersion != nil {
				is = v.Metadata.Labels[hashLabel] == p.TemplateHashByVersion[version]
			}
			return value(v).Num, v.Spec.Replicas != nil && (is || version == "") && !belongsToExperiment(v)
		}}}
}

// DefineRolloutSeries defines a series read from the Rollout object.
func DefineRolloutSeries(name, doc string, value func(*series.ObjectView) (series.Value, bool)) series.Definition {
	return series.Definition{Name: name, Description: doc, Object: &series.FromObject{Resource: recording.ResourceRollouts, Value: value}}
}

// DefineRolloutFlag defines a series that is 1 while the predicate holds for the Rollout, and 0 otherwise.
func DefineRolloutFlag(name, doc string, holds func(*series.ObjectView) bool) series.Definition {
	return DefineRolloutSeries(name, doc, func(v *series.ObjectView) (series.Value, bool) { return BoolToSeriesValue(holds(v)), true })
}

// defineLogSeries defines a series of the controller's log lines that match expression.
func defineLogSeries(name, doc, expression string) series.Definition {
	return series.Definition{Name: name, Description: doc,
		Log: &series.FromLog{Component: argorollouts.ComponentName, Match: regexp.MustCompile(expression)}}
}

// varyingByRun marks a series that depends on how often the controller happens to reconcile.
func varyingByRun(d series.Definition) series.Definition {
	d.VariesByRun = true
	return d
}

// DefineDerivedSeries defines a series computed from other series.
func DefineDerivedSeries(name, unit, doc string, value func([]float64) float64, inputs ...string) series.Definition {
	return series.Definition{Name: name, Unit: unit, Description: doc, Derive: &series.Derived{Inputs: inputs, Value: value}}
}

// isAnalysisRunning reports whether an AnalysisRun or an Experiment is in phase Running.
func isAnalysisRunning(v *series.ObjectView) bool {
	return v.Status.Phase == string(v1alpha1.AnalysisPhaseRunning)
}

// pingIsStable reports whether a Rollout's ping and pong Services have swapped their initial roles.
func pingIsStable(v *series.ObjectView) bool {
	return v.Status.Canary.StablePingPong == string(v1alpha1.PPPing)
}

// hasHeader reports whether a VirtualService has the managed header route.
func hasHeader(v *series.ObjectView) bool {
	return slices.ContainsFunc(v.Spec.HTTP, func(r series.HTTPRoute) bool { return r.Name == HeaderRouteName })
}

// selectorHash returns the pod template hash in a Service's selector, or "" if there is none.
func selectorHash(v *series.ObjectView) string {
	var selector map[string]string
	if json.Unmarshal(v.Spec.Selector, &selector) != nil {
		return ""
	}
	return selector[hashLabel]
}

// subsetHash returns the pod template hash in a DestinationRule subset, and whether the subset
// exists.
func subsetHash(v *series.ObjectView, subset string) (string, bool) {
	for _, s := range v.Spec.Subsets {
		if s.Name == subset {
			return s.Labels[hashLabel], true
		}
	}
	return "", false
}

// ProgressingReason returns the reason of a Rollout's Progressing condition, or "" if there is
// none.
func ProgressingReason(v *series.ObjectView) string {
	for _, c := range v.Status.Conditions {
		if c.Type == "Progressing" {
			return c.Reason
		}
	}
	return ""
}

// hashValue converts a pod template hash to a number, because derived series need numeric inputs.
// An empty hash becomes 0.
func hashValue(hash string) series.Value {
	if hash == "" {
		return series.Number(0)
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(hash))
	return series.Number(float64(h.Sum32()))
}

// intValue converts an optional field to a series value. Nil becomes 0.
func intValue(n *int) series.Value { return series.Number(float64(ptr.Deref(n, 0))) }

// BoolToSeriesValue converts b to the series value 1 or 0.
func BoolToSeriesValue(b bool) series.Value { return series.Number(float64(boolToInt(b))) }

func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}

// ControllerOwnerName returns the name of the object's controlling owner of the given kind, or "".
func ControllerOwnerName(owners []series.Owner, kind string) string {
	for _, o := range owners {
		if o.Controller && o.Kind == kind {
			return o.Name
		}
	}
	return ""
}
