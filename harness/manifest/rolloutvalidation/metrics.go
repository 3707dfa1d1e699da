package rolloutvalidation

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/validation"
	analysisutil "github.com/argoproj/argo-rollouts/utils/analysis"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// A Metric is a metric of an analysis template, as one analysis of a Rollout uses it.
type Metric struct {
	// Metric has the arguments substituted. One whose value the manifests do not determine becomes a
	// placeholder (see manifest.HasPlaceholder).
	v1alpha1.Metric
	// Written is the metric before the substitution.
	Written v1alpha1.Metric
	// Template holds the metric at Field, such as "spec.metrics[0]".
	Template manifest.Object
	Field    string
	// Oversized is ErrOversized if the arguments were not substituted. The metric then has only its name.
	Oversized error
}

// HasUnknownProvider reports whether the linked release knows none of the metric's providers.
func (m Metric) HasUnknownProvider() bool { return reflect.ValueOf(m.Provider).IsZero() }

// A Schedule holds the numbers that decide when a metric ends.
type Schedule struct {
	InitialDelay, Interval time.Duration
	// Count is 0 if the metric runs until its analysis is ended.
	Count, FailureLimit, ConsecutiveSuccessLimit int
}

// Schedule returns false if the metric's schedule is invalid or unknown.
func (m Metric) Schedule() (Schedule, bool) {
	out := Schedule{Count: intValue(m.EffectiveCount()), FailureLimit: intValue(m.FailureLimit),
		ConsecutiveSuccessLimit: intValue(m.ConsecutiveSuccessLimit)}
	out.InitialDelay, _ = m.InitialDelay.Duration() // 0 if it is not set
	out.Interval, _ = m.Interval.Duration()
	return out, m.Oversized == nil && !scheduleHasPlaceholder(m.Metric) && validateSchedule(m.Metric) == nil
}

func intValue(n *intstr.IntOrString) int {
	if n == nil {
		return 0
	}
	return n.IntValue()
}

// An Analysis is one use of templates in a Rollout.
type Analysis struct {
	// Field is a path such as "spec.strategy.canary.steps[1].analysis", and Step is the index in it, if any.
	Field        string
	Step         int
	IsBackground bool
	// Experiment is the Experiment that runs the analysis, or nil. IsRequired means that it waits for the result.
	Experiment *v1alpha1.RolloutExperimentStep
	IsRequired bool
	// Metrics can abort an update, so they include no dry-run metric.
	Metrics []Metric
	// IsComplete is false if metrics are left out, because a template or an argument is missing or malformed.
	IsComplete bool
}

// Analyses returns the analyses of a valid Rollout.
func Analyses(f *manifest.Set, o manifest.Object) []Analysis {
	r, err := resolve(f, o)
	if err != nil || len(r.references()) > maxReferences {
		return nil
	}
	return lists.Map(slices.Concat(r.analyses(), r.experimentAnalyses()), func(a analysis) Analysis {
		out := Analysis{Field: a.field, Step: a.step, IsBackground: a.role == validation.BackgroundAnalysis,
			Experiment: a.experiment, IsRequired: a.isRequired}
		out.Metrics, out.IsComplete = r.metrics(a.RolloutAnalysis)
		return out
	})
}

func (r *rollout) metrics(a *v1alpha1.RolloutAnalysis) (out []Metric, isComplete bool) {
	objects, templates, err := r.templatesOf(a)
	if errors.Is(err, rolloutproblem.ErrOversized) {
		return oversizedMetrics(objects), true
	} else if templates == nil {
		return nil, err == nil
	}
	merged, err := analysisutil.FlattenTemplates(templates, nil)
	if err != nil {
		return nil, false
	}
	args, err := analysisutil.MergeArgs(r.arguments(a.Args), merged.Spec.Args)
	if err != nil {
		return nil, false
	}
	for i := range args {
		if args[i].ValueFrom != nil { // a Secret
			args[i].Value = new(unknownArgument)
		}
	}
	isDryRun := func(metric v1alpha1.Metric) bool {
		return slices.ContainsFunc(slices.Concat(a.DryRun, merged.Spec.DryRun), func(rule v1alpha1.DryRun) bool {
			matches, _ := analysisutil.GetDryRunMetrics([]v1alpha1.DryRun{rule}, []v1alpha1.Metric{metric})
			return matches[metric.Name]
		})
	}
	isComplete = true
	for i, template := range templates {
		for j, written := range template.Spec.Metrics {
			if resolved, err := analysisutil.ResolveMetricArgs(written, args); err != nil {
				isComplete = false
			} else if !isDryRun(*resolved) {
				out = append(out, Metric{Metric: *resolved, Written: written, Template: objects[i], Field: metricField(j)})
			}
		}
	}
	return out, isComplete
}

func oversizedMetrics(templates []manifest.Object) (out []Metric) {
	for _, o := range templates {
		for i, m := range tree.MapsAt(o.Object, "spec", "metrics") {
			out = append(out, Metric{Metric: v1alpha1.Metric{Name: tree.StringAt(m, "name")}, Template: o, Field: metricField(i),
				Oversized: rolloutproblem.ErrOversized})
		}
	}
	return out
}

func metricField(index int) string { return fmt.Sprintf("spec.metrics[%d]", index) }

const unknownArgument = "${ARGUMENT}"

// arguments returns the values that the controller passes to the templates.
func (r *rollout) arguments(args []v1alpha1.AnalysisRunArgument) []v1alpha1.Argument {
	return lists.Map(args, func(arg v1alpha1.AnalysisRunArgument) v1alpha1.Argument {
		var none appsv1.ReplicaSet
		built, err := analysisutil.BuildArgumentsForRolloutAnalysisRun([]v1alpha1.AnalysisRunArgument{arg}, &none, &none, r.typed)
		if err != nil || arg.ValueFrom != nil && *built[0].Value == "" {
			return v1alpha1.Argument{Name: arg.Name, Value: new(unknownArgument)}
		}
		return built[0]
	})
}
