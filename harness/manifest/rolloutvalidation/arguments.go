package rolloutvalidation

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	analysisutil "github.com/argoproj/argo-rollouts/utils/analysis"
	appsv1 "k8s.io/api/apps/v1"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// argumentProblems returns the arguments of an analysis that do not resolve.
func (r *rollout) argumentProblems(a analysis, objects []manifest.Object, templates []*v1alpha1.AnalysisTemplate) (out []Problem) {
	merged, err := analysisutil.FlattenTemplates(templates, nil)
	if err != nil {
		return nil
	}
	declared := lists.Map(merged.Spec.Args, func(arg v1alpha1.Argument) string { return arg.Name })
	passed := lists.Map(a.Args, func(arg v1alpha1.AnalysisRunArgument) string { return arg.Name })
	for _, arg := range merged.Spec.Args {
		if arg.Value != nil || arg.ValueFrom != nil || slices.Contains(passed, arg.Name) || slices.ContainsFunc(passed, isPlaceholder) {
			continue
		}
		cause := Cause{Field: a.field}
		unused := lists.Filter(passed, func(name string) bool { return !slices.Contains(declared, name) })
		if typo := closest(arg.Name, unused); typo != "" {
			cause = settingField(fmt.Sprintf("%s.args[%d].name", a.field, slices.Index(passed, typo)), arg.Name)
		}
		cause.Object = r.object
		out = append(out, r.causedBy(a, cause, unsetArgumentMessage, arg.Name))
	}
	for i, arg := range a.Args {
		if message := r.invalidValue(a, arg); message != "" {
			cause := Cause{Object: r.object, Field: fmt.Sprintf("%s.args[%d]", a.field, i)}
			out = append(out, r.causedBy(a, cause, "the argument %q does not resolve: %s", arg.Name, shorten(message)))
		}
	}
	for _, o := range objects {
		visitStrings(tree.MapAt(o.Object, "spec")["metrics"], "spec.metrics", func(field, text string) {
			tags, cause := unresolvedTags(field, text, declared)
			cause.Object = o
			for _, tag := range tags {
				out = append(out, r.causedBy(a, cause, "AnalysisTemplate %s: failed to resolve %s", o.GetName(), shorten(tag)))
			}
		})
	}
	return out
}

func isPlaceholder(text string) bool { return manifest.HasPlaceholder(text) }

// experimentTag captures the template's name and the property in a reference to an Experiment's pods.
var experimentTag = regexp.MustCompile(`\{\{\s*templates\.([\w-]+)\.([\w.]+)\s*\}\}`)

// invalidValue explains why the controller cannot compute the value of an argument, or returns "".
func (r *rollout) invalidValue(a analysis, arg v1alpha1.AnalysisRunArgument) string {
	// Paths outside of the metadata may be set only in the cluster.
	if from := arg.ValueFrom; from != nil && from.FieldRef != nil && strings.HasPrefix(from.FieldRef.FieldPath, "metadata") {
		var none appsv1.ReplicaSet
		_, err := analysisutil.BuildArgumentsForRolloutAnalysisRun([]v1alpha1.AnalysisRunArgument{arg}, &none, &none, r.typed)
		if err != nil && !isPlaceholder(from.FieldRef.FieldPath) {
			return err.Error()
		}
	}
	if a.experiment == nil {
		return ""
	}
	for _, tag := range experimentTag.FindAllStringSubmatch(arg.Value, -1) {
		if !slices.ContainsFunc(a.experiment.Templates, func(t v1alpha1.RolloutExperimentTemplate) bool { return t.Name == tag[1] }) {
			return "the Experiment has no template " + tag[1]
		}
		if tag[2] != "podTemplateHash" && tag[2] != "replicaset.name" {
			return tag[2] + " is neither podTemplateHash nor replicaset.name"
		}
	}
	return ""
}

// argumentTag captures the prefix, the name and the closing braces of what may be meant as {{args.name}}.
var argumentTag = regexp.MustCompile(`\{\{\s*(?:(\w+)\.)?([\w.-]+)\s*(\}{0,2})`)

// unresolvedTags returns the references to arguments in a field's text that the controller cannot resolve.
// It leaves out other text in double braces, which a pipeline may replace.
func unresolvedTags(field, text string, declared []string) (tags []string, cause Cause) {
	var meant []string
	corrected := argumentTag.ReplaceAllStringFunc(text, func(tag string) string {
		parts := argumentTag.FindStringSubmatch(tag)
		prefix, name := parts[1], parts[2]
		isDeclared, isClosed := slices.Contains(declared, name), parts[3] == "}}"
		hasWrongPrefix := isDeclared && (prefix == "" && isClosed || closest(prefix, []string{"args"}) != "")
		if !hasWrongPrefix && (prefix != "args" || isDeclared && isClosed || slices.ContainsFunc(declared, isPlaceholder)) {
			return tag
		}
		tags = append(tags, tag)
		if !isDeclared {
			name = closest(name, declared)
		}
		meant = append(meant, name)
		return "{{args." + name + "}}"
	})
	cause.Field = field
	if len(meant) > 0 && !slices.Contains(meant, "") {
		cause.Fix, cause.Changes = "refer to {{args."+strings.Join(lists.Unique(meant), "}} and {{args.")+"}}", []Change{{Field: field, Value: corrected}}
	}
	return lists.Unique(tags), cause
}

// visitStrings calls visit with each string in a decoded value, and its field.
func visitStrings(value any, field string, visit func(field, text string)) {
	switch v := value.(type) {
	case string:
		visit(field, v)
	case []any:
		for i, item := range v {
			visitStrings(item, fmt.Sprintf("%s[%d]", field, i), visit)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			if strings.Contains(key, ".") {
				visitStrings(v[key], field+"["+key+"]", visit)
			} else {
				visitStrings(v[key], field+"."+key, visit)
			}
		}
	}
}
