package rolloutvalidation

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/validation"
	analysisutil "github.com/argoproj/argo-rollouts/utils/analysis"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
)

// analysis is one use of analysis templates in a Rollout.
type analysis struct {
	*v1alpha1.RolloutAnalysis
	field string
	role  validation.AnalysisTemplateType
	// step is the index of the canary step, if the analysis belongs to one.
	step int
	// experiment is the Experiment that runs the analysis, or nil.
	experiment *v1alpha1.RolloutExperimentStep
	isRequired bool
}

func (r *rollout) analyses() (out []analysis) {
	add := func(a *v1alpha1.RolloutAnalysis, field string, role validation.AnalysisTemplateType, step int) {
		if a != nil {
			out = append(out, analysis{RolloutAnalysis: a, field: field, role: role, step: step})
		}
	}
	if b := r.typed.Spec.Strategy.BlueGreen; b != nil {
		add(b.PrePromotionAnalysis, blueGreenPath+".prePromotionAnalysis", validation.PrePromotionAnalysis, 0)
		add(b.PostPromotionAnalysis, blueGreenPath+".postPromotionAnalysis", validation.PostPromotionAnalysis, 0)
	}
	for i, step := range r.canary().Steps {
		add(step.Analysis, fmt.Sprintf("%s.steps[%d].analysis", canaryPath, i), validation.InlineAnalysis, i)
	}
	if background := r.canary().Analysis; background != nil {
		add(&background.RolloutAnalysis, canaryPath+".analysis", validation.BackgroundAnalysis, 0)
	}
	return out
}

func (r *rollout) experimentAnalyses() (out []analysis) {
	for i, step := range r.canary().Steps {
		if step.Experiment == nil {
			continue
		}
		for j, a := range step.Experiment.Analyses {
			out = append(out, analysis{
				RolloutAnalysis: &v1alpha1.RolloutAnalysis{Args: a.Args, DryRun: step.Experiment.DryRun,
					Templates: []v1alpha1.AnalysisTemplateRef{{TemplateName: a.TemplateName, ClusterScope: a.ClusterScope}}},
				field: fmt.Sprintf("%s.steps[%d].experiment.analyses[%d]", canaryPath, i, j),
				step:  i, experiment: step.Experiment, isRequired: a.RequiredForCompletion})
		}
	}
	return out
}

func (r *rollout) templateReference(name string, clusterScope bool, at string) reference {
	ref := r.reference("AnalysisTemplate", name, at+".templateName")
	if clusterScope {
		ref.Kind, ref.Namespace = "ClusterAnalysisTemplate", ""
	}
	return ref
}

var errUnknownTemplate = errors.New("a template is not in the manifests")

// templatesOf returns the templates of an analysis, including nested ones, as objects and decoded. It
// decodes none if one is unknown or malformed, or if they are too large.
func (r *rollout) templatesOf(a *v1alpha1.RolloutAnalysis) (objects []manifest.Object, templates []*v1alpha1.AnalysisTemplate, err error) {
	pending, seen := slices.Clone(a.Templates), map[manifest.Reference]bool{}
	for i := 0; i < len(pending); i++ {
		ref := r.templateReference(pending[i].TemplateName, pending[i].IsClusterScope(), "")
		if seen[ref.Reference] {
			continue
		}
		seen[ref.Reference] = true
		var template v1alpha1.AnalysisTemplate // the controller treats both kinds of template in the same way
		found := r.findTemplate(ref)
		if found == nil || len(seen) > maxReferences {
			return objects, nil, errUnknownTemplate
		}
		if err := manifest.ConvertUnstructured(found.Object, &template); err != nil {
			return append(objects, *found), nil, err
		}
		objects, templates, pending = append(objects, *found), append(templates, &template), append(pending, template.Spec.Templates...)
	}
	text, err := json.Marshal([]any{templates, a.Args})
	if err != nil || len(text)*(1+strings.Count(string(text), "{{")) > rolloutproblem.MaxExpandedSize {
		return objects, nil, rolloutproblem.ErrOversized
	}
	return objects, templates, nil
}

// ValidateAnalyses is the part of ValidateReferences that checks the arguments and metrics of analyses.
func ValidateAnalyses(f *manifest.Set, o manifest.Object) (out []Problem) {
	if r, err := resolve(f, o); err == nil && len(r.references()) <= maxReferences {
		for _, a := range r.analyses() {
			out = append(out, r.validateAnalysis(a)...)
		}
	}
	return out
}

// validateAnalysis checks the arguments and metrics of an analysis, if all its templates are known.
func (r *rollout) validateAnalysis(a analysis) []Problem {
	all := validation.AnalysisTemplatesWithType{TemplateType: a.role, Args: a.Args}
	_, all.AnalysisTemplates, _ = r.templatesOf(a.RolloutAnalysis)
	if all.AnalysisTemplates == nil && len(a.Templates) > 0 {
		return nil
	}
	problems := r.problemsAt(a.field, func() field.ErrorList { return validation.ValidateAnalysisTemplatesWithType(r.typed, all) })
	problems = slices.DeleteFunc(problems, func(p Problem) bool {
		// {{args.x}} is the template's own syntax, and <nil> is how the controller prints an unset count.
		return manifest.HasPlaceholder(strings.NewReplacer("{{", "", "<nil>", "").Replace(p.Message))
	})
	for i, p := range problems {
		if name, ok := strings.CutSuffix(strings.TrimPrefix(p.Message, "args."), " was not resolved"); ok {
			problems[i].Message = fmt.Sprintf(unsetArgumentMessage, name)
		} else if start, ok := strings.CutSuffix(p.Message, ". Invalid value for count: <nil>"); ok {
			problems[i].Message = start + missingCountSuffix
		}
	}
	if len(problems) > 0 {
		return problems
	}
	metrics, _ := r.metrics(a.RolloutAnalysis)
	for _, m := range metrics {
		if err := validateSchedule(m.Metric); err != nil {
			problems = append(problems, r.problem(a.field, "%s", invalidMetricMessage(m, err)))
		}
	}
	return problems
}

const (
	unsetArgumentMessage = "the analysis does not set the argument %q, which its template requires"
	missingCountSuffix   = ", because it has an interval but no count; set count"
)

func invalidMetricMessage(m Metric, err error) string {
	return fmt.Sprintf("metric %s of %s %s is invalid: %s", m.Name, m.Template.GetKind(), m.Template.GetName(), shorten(err.Error()))
}

// validateSchedule returns the error with which the controller ends an AnalysisRun whose metric has
// invalid durations, counts or limits. It leaves out the provider, because later releases have more.
func validateSchedule(m v1alpha1.Metric) error {
	if scheduleHasPlaceholder(m) {
		return nil
	}
	m.Provider = v1alpha1.MetricProvider{Prometheus: &v1alpha1.PrometheusMetric{}}
	return analysisutil.ValidateMetric(m)
}

func scheduleHasPlaceholder(m v1alpha1.Metric) bool {
	texts := []any{string(m.Interval), string(m.InitialDelay)}
	for _, n := range []*intstr.IntOrString{m.Count, m.FailureLimit, m.InconclusiveLimit, m.ConsecutiveErrorLimit, m.ConsecutiveSuccessLimit} {
		if n != nil {
			texts = append(texts, n.StrVal)
		}
	}
	return manifest.HasPlaceholder(texts)
}

// findTemplate is like find. Templates are often deployed apart from the Rollouts that share them, so
// it also accepts the only template of that name, if it is in the right namespace.
func (r *rollout) findTemplate(ref reference) *manifest.Object {
	if found := r.find(ref); found != nil {
		return found
	}
	all := r.set.Named(ref.Kind, ref.Name)
	if len(all) == 1 && all[0].GetNamespace() == ref.Namespace && ref.Namespace != defaultNamespace {
		return &all[0]
	}
	return nil
}
