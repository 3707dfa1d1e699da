package analysis

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/timescale"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

const (
	canaryPath    = "spec.strategy.canary"
	blueGreenPath = "spec.strategy.blueGreen"
	kindTemplate  = "AnalysisTemplate"
)

//go:embed sample.yaml
var sampleManifests []byte

const sampleNamespace = "shop"

var sampleObjects = sync.OnceValue(func() *userobjects.Set {
	f, err := manifest.Parse("sample.yaml", sampleManifests).GroupIntoSet(sampleNamespace)
	if err != nil {
		panic(err) // the file is embedded
	}
	return rolloutspec.CollectMeasuredObjects(f, f.Rollouts[0])
})

// MeasuresAnalyses implements rolloutspec.AnalysisMeasurer.
func (*Params) MeasuresAnalyses() {}

// UserObjects returns the user's manifests with their real durations, or else the sample's. The
// caller must not modify them.
func (p *Params) UserObjects() *userobjects.Set {
	if s := p.Manifest.UserObjects(); s != nil {
		return s
	}
	return sampleObjects()
}

// rollout returns the Rollout with its real durations.
func (p *Params) rollout() *v1alpha1.Rollout {
	ro := &v1alpha1.Rollout{}
	_ = manifest.ConvertUnstructured(p.UserObjects().Workload().Object, ro) // loading has validated it
	return ro
}

// metricsNamespace returns the namespace that the metrics are labelled with. It is not the run's,
// because queries name the namespace in which the Rollout is deployed.
func (p *Params) metricsNamespace() string {
	if p.UserRollout == nil {
		return cmp.Or(p.Namespace, sampleNamespace)
	}
	if namespace, _, ok := strings.Cut(p.UserRollout.Name, "/"); ok {
		return cmp.Or(p.Namespace, namespace)
	}
	return cmp.Or(p.Namespace, p.Inferred.Namespace, "default")
}

// adoptTemplateNamespace labels the metrics with the namespace of the templates if the Rollout specifies none,
// because the controller finds them only there.
func (p *Params) adoptTemplateNamespace() {
	set, ro := p.LoadedManifests()
	if set == nil || p.Namespace != "" || p.metricsNamespace() != metav1.NamespaceDefault {
		return
	}
	for _, o := range p.UserObjects().OfKind(kindTemplate) {
		if named := set.Named(kindTemplate, o.GetName()); len(named) > 0 && set.ResolveReference(ro, kindTemplate, o.GetName()) == nil {
			p.Namespace = named[0].GetNamespace()
		}
	}
}

// A metricField locates one metric of an AnalysisTemplate.
type metricField struct {
	template *unstructured.Unstructured
	path     string
}

func metricsOf(templates ...*unstructured.Unstructured) (out []metricField) {
	for _, template := range templates {
		for _, path := range userobjects.Items(template, "spec.metrics") {
			out = append(out, metricField{template, path})
		}
	}
	return out
}

func (m metricField) get(field string) any { return userobjects.Get(m.template, m.path+"."+field) }

func (m metricField) isScripted() bool { return m.get("provider.prometheus") == nil }

// forEachArg calls visit with the path of each analysis argument in the Rollout and the templates.
func forEachArg(s *userobjects.Set, visit func(o *unstructured.Unstructured, path string)) {
	for _, o := range s.OfKind("Rollout", kindTemplate) {
		for _, analysis := range analysisPaths(o) {
			for _, arg := range userobjects.Items(o, analysis+".args") {
				visit(o, arg)
			}
		}
	}
}

// analysisPaths returns the places in a Rollout or a template that can have analysis arguments.
func analysisPaths(o *unstructured.Unstructured) []string {
	out := []string{"spec", canaryPath + ".analysis", blueGreenPath + ".prePromotionAnalysis", blueGreenPath + ".postPromotionAnalysis"}
	for _, step := range userobjects.Items(o, canaryPath+".steps") {
		out = append(append(out, step+".analysis"), userobjects.Items(o, step+".experiment.analyses")...)
	}
	return out
}

// maxLookback limits the history that is written before each update.
const maxLookback = 48 * time.Hour

// checkTemplates rejects manifests whose analyses cannot be run.
func (p *Params) checkTemplates() error {
	if missing := p.missingTemplates(); len(missing) > 0 {
		return p.untestable("%s was not found; include it in the same manifests as the Rollout",
			strings.Replace(kindTemplate+" "+missing[0], kindTemplate+" cluster-", "Cluster"+kindTemplate+" ", 1))
	}
	all, untested := metricsOf(p.UserObjects().OfKind(kindTemplate)...), p.alwaysPassingMetrics()
	if len(all) == 0 && !p.HasInvalidAnalysis {
		return p.untestable("the Rollout has no analysis; to test its steps, use reckon run rollout")
	}
	if len(all) == len(untested) && !p.HasInvalidAnalysis {
		return p.untestable("Reckon cannot simulate results that pass and fail the conditions of %s; "+
			"to test the Rollout's reaction, use reckon run rollout with the move \"analysis fails\"",
			listMetrics(untested))
	}
	if missing := p.missingProvider(p.Case); missing != "" {
		return scenario.NewFieldError("case", "%s needs %s, and the manifests have none; use case=errors",
			p.Case, missing)
	}
	if err := cmp.Or(p.timeline().checkMetricTimers(), p.timeline().checkLimits()); err != nil {
		return p.untestable("%v", err)
	}
	if lookback := p.timeline().longestLookback(); lookback > maxLookback {
		return p.untestable("a query reads %s of history, but the test can simulate only %s; test a copy with a shorter window or offset",
			timescale.Format(lookback), timescale.Format(maxLookback))
	}
	return nil
}

// manifestError returns an error about the Rollout. The message may have several lines.
func (p *Params) manifestError(format string, args ...any) error {
	lines := strings.Split(fmt.Sprintf(format, args...), "\n")
	return &scenario.FieldError{Field: rolloutspec.ManifestParam, Details: lines[1:],
		Msg: fmt.Sprintf("%s in %s: %s", p.UserRollout.Name, p.UserRollout.Location, lines[0])}
}

// maxRoutedReplicas limits the pods of a Rollout whose traffic split does not depend on their number.
const maxRoutedReplicas = 4

// limitReplicas lowers a replica count from the manifest. The time that pods take to appear is not
// shortened, so it would count many times over. An analysis of the pods' health may count them, so it gets all.
func (p *Params) limitReplicas() {
	if !p.IsFromManifest("replicas") {
		return
	}
	if canary := p.rollout().Spec.Strategy.Canary; !p.ReadsPodHealth && (canary == nil || canary.TrafficRouting != nil) {
		p.Replicas = min(p.Replicas, maxRoutedReplicas)
		p.UserRollout.Notes = slices.DeleteFunc(p.UserRollout.Notes, func(note string) bool {
			return rolloutspec.ParseStoredNote(note).Autoscaler != ""
		})
	}
	p.Replicas = max(p.Replicas, 1)
}

// objectsToApply returns the objects of the run, apart from the addresses of the providers.
func (p *Params) objectsToApply() *userobjects.Set {
	s := p.UserObjects().Clone()
	ro := s.Workload()
	s.Replace(ro, "spec.replicas", p.Replicas, judge.DecidesNothing("the parameter replicas sets the size of the test"))
	s.Replace(ro, "spec.paused", nil, judge.DecidesNothing("the script makes updates"))
	for _, o := range s.OfKind("HorizontalPodAutoscaler", "ScaledObject") {
		s.Remove(o, reasonFixedReplicas)
	}
	p.applyStandIns(s)
	forEachArg(s, func(o *unstructured.Unstructured, arg string) {
		if userobjects.Get(o, arg+".valueFrom.fieldRef.fieldPath") == "metadata.namespace" {
			s.Replace(o, arg, map[string]any{"name": userobjects.Get(o, arg+".name"), "value": p.metricsNamespace()},
				reasonMetricsNamespace)
		}
	})
	if k := p.SimulatedSecondsPerSecond(); k > 1 {
		reason := judge.DecidesNothing(
			fmt.Sprintf("time runs %d times faster, for the controller's timers and for Prometheus alike; --real-time keeps it", k))
		shorten(s, k, reason)
		s.Substitutions = append(s.Substitutions, judge.Substitution{Object: "AnalysisRun", Field: "status.metricResults.measurements.finishedAt",
			Reason: reasonBackdated})
	}
	if p.ChosenSpeedup > 0 {
		capIdleDelays(s)
	}
	s.Substitutions = append(s.Substitutions, p.skippedWaits()...)
	return s
}

// These substitutions keep the analysis as it is in production, despite the run's namespace and clock.
var (
	reasonMetricsNamespace = scenario.RoutineReason("the metrics have the Rollout's namespace, not the run's")
	reasonBackdated        = scenario.RoutineReason(
		"a measurement that ends in an error is backdated, so that the controller retries it after 10 simulated seconds")
)

var (
	reasonFixedReplicas = scenario.Deciding(judge.AspectScaling, "the number of replicas is fixed", "{object} was left out")()
	reasonNoSeries      = scenario.Deciding(judge.AspectAnalysis, "the test does not have its series, so it always passes",
		"a query of {object} always passed, because the test does not have its series")()
	reasonNoExamples = scenario.Deciding(judge.AspectAnalysis,
		"Reckon found no results that pass and fail the conditions; the metric always passes",
		"a metric of {object} always passed, because Reckon found no results for its conditions")()
)
