package rolloutvalidation

import (
	"fmt"
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	analysisutil "github.com/argoproj/argo-rollouts/utils/analysis"
	appsv1 "k8s.io/api/apps/v1"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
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

// Metrics returns the metrics that can abort an update of a valid Rollout. It omits dry-run metrics,
// and analyses for which ValidateReferences reports a missing template or argument.
func Metrics(f *manifest.Set, o manifest.Object) (out []Metric) {
	r, err := resolve(f, o)
	if err != nil || len(r.references()) > maxReferences {
		return nil
	}
	for _, a := range r.analyses() {
		out = append(out, r.metrics(a.RolloutAnalysis)...)
	}
	for _, step := range r.canary().Steps {
		if step.Experiment == nil {
			continue
		}
		for _, a := range step.Experiment.Analyses {
			out = append(out, r.metrics(&v1alpha1.RolloutAnalysis{Args: a.Args, DryRun: step.Experiment.DryRun,
				Templates: []v1alpha1.AnalysisTemplateRef{{TemplateName: a.TemplateName, ClusterScope: a.ClusterScope}}})...)
		}
	}
	return out
}

func (r *rollout) metrics(a *v1alpha1.RolloutAnalysis) (out []Metric) {
	objects, templates := r.templatesOf(a)
	if templates == nil {
		return oversizedMetrics(objects)
	}
	merged, err := analysisutil.FlattenTemplates(templates, nil)
	if err != nil {
		return nil
	}
	args, err := analysisutil.MergeArgs(r.arguments(a.Args), merged.Spec.Args)
	if err != nil {
		return nil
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
	for i, template := range templates {
		for j, written := range template.Spec.Metrics {
			if resolved, err := analysisutil.ResolveMetricArgs(written, args); err == nil && !isDryRun(*resolved) {
				out = append(out, Metric{Metric: *resolved, Written: written, Template: objects[i], Field: metricField(j)})
			}
		}
	}
	return out
}

func oversizedMetrics(templates []manifest.Object) (out []Metric) {
	for _, o := range templates {
		for i, m := range manifest.MapsIn(manifest.MapAt(o.Object, "spec"), "metrics") {
			out = append(out, Metric{Metric: v1alpha1.Metric{Name: manifest.StringAt(m, "name")}, Template: o, Field: metricField(i),
				Oversized: ErrOversized})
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
		built, err := analysisutil.BuildArgumentsForRolloutAnalysisRun([]v1alpha1.AnalysisRunArgument{arg}, &none, &none, &r.typed)
		if err != nil || arg.ValueFrom != nil && *built[0].Value == "" {
			return v1alpha1.Argument{Name: arg.Name, Value: new(unknownArgument)}
		}
		return built[0]
	})
}
