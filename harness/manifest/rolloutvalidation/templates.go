package rolloutvalidation

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/validation"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/quantity"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/util/tree"
)

// analysisProblems returns all that keeps an analysis from running. The controller validates only
// some of it before an update, and does not name the template's field.
func (r *rollout) analysisProblems(a analysis) []Problem {
	var found []Problem
	objects, templates, _ := r.templatesOf(a.RolloutAnalysis)
	for _, o := range objects {
		found = append(found, r.malformedMetrics(a, o)...)
	}
	if templates != nil {
		found = slices.Concat(found, r.argumentProblems(a, objects, templates), r.scheduleProblems(a))
	}
	hasMetrics := func(t *v1alpha1.AnalysisTemplate) bool { return len(t.Spec.Metrics) > 0 }
	if found == nil && templates != nil && objects[0].PartialReason == "" && !slices.ContainsFunc(templates, hasMetrics) {
		found = append(found, r.causedBy(a, Cause{Object: objects[0], Field: "spec"}, "%s %s has no metrics", objects[0].GetKind(), objects[0].GetName()))
	}
	if a.experiment != nil {
		return found
	}
	for _, p := range r.validateAnalysis(a) {
		if !slices.ContainsFunc(found, func(other Problem) bool { return other.Message == p.Message }) {
			found = append(found, p)
		}
	}
	return found
}

// causedBy returns a problem of an analysis that a field of another object causes.
func (r *rollout) causedBy(a analysis, cause Cause, format string, args ...any) Problem {
	p := r.problem(a.field, format, args...)
	p.Cause = &cause
	return p
}

// malformedMetrics returns the misspelt fields of a template, and those of the wrong type.
func (r *rollout) malformedMetrics(a analysis, o manifest.Object) (out []Problem) {
	add := func(cause Cause, message string) {
		cause.Object = o
		out = append(out, r.causedBy(a, cause, "%s %s: %s %s", o.GetKind(), o.GetName(), cause.Field, message))
	}
	spec := tree.MapAt(o.Object, "spec")
	for i, arg := range tree.MapsAt(spec, "args") {
		if cause, message := wrongType(arg, fmt.Sprintf("spec.args[%d]", i), new(v1alpha1.Argument)); message != "" {
			add(cause, message)
		}
	}
	addTypos := func(fields map[string]any, at string, known []string) {
		for _, key := range slices.Sorted(maps.Keys(fields)) {
			if meant := closest(key, known); meant != "" && fields[meant] == nil {
				add(Cause{Field: at + "." + key, Fix: "rename " + key + " to " + meant,
					Changes: []Change{{Field: at + "." + meant, Value: fields[key]}, {Field: at + "." + key}}},
					fmt.Sprintf("is unknown; did you mean %q", meant))
			}
		}
	}
	addTypos(spec, "spec", specKeys)
	if cause, message := wrongType(spec, "spec", new(templateLists)); message != "" {
		add(cause, message)
	}
	for i, m := range tree.MapsAt(spec, "metrics") {
		addTypos(m, metricField(i), metricKeys)
		provider := tree.MapAt(m, "provider")
		addTypos(provider, metricField(i)+".provider", providerKeys)
		if cause, message := wrongType(m, metricField(i), new(v1alpha1.Metric)); message != "" {
			add(cause, message)
		} else if len(provider) == 0 && !slices.ContainsFunc(slices.Collect(maps.Keys(m)), isProviderTypo) {
			add(Cause{Field: metricField(i)}, "has no provider")
		}
	}
	return out
}

func isProviderTypo(key string) bool { return closest(key, []string{"provider"}) != "" }

// templateLists has the lists of a template's spec, whose items are checked one by one.
type templateLists struct {
	Args      []json.RawMessage `json:"args"`
	Metrics   []json.RawMessage `json:"metrics"`
	Templates []json.RawMessage `json:"templates"`
}

var specKeys, metricKeys, providerKeys = jsonKeys[v1alpha1.AnalysisTemplateSpec](), jsonKeys[v1alpha1.Metric](), jsonKeys[v1alpha1.MetricProvider]()

func jsonKeys[T any]() []string {
	return lists.Map(reflect.VisibleFields(reflect.TypeFor[T]()), func(f reflect.StructField) string {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		return name
	})
}

// closest returns the name that a text is a typo of, or "" if it is one of the names or resembles none.
func closest(text string, names []string) string {
	best, limit := "", min(2, len(text)/3)
	for _, name := range names {
		if name == text {
			return ""
		}
		if max(len(name)-len(text), len(text)-len(name)) > limit {
			continue
		}
		if d := suggest.Distance(strings.ToLower(text), strings.ToLower(name)); d <= limit {
			best, limit = name, d
		}
	}
	return best
}

// wrongType returns the field for whose type the API server rejects a part of a template, and a
// message that is empty if there is none.
func wrongType(fields map[string]any, at string, into any) (Cause, string) {
	if extreme, ok := errors.AsType[*quantity.ExtremeError](quantity.Check(fields, into)); ok {
		return Cause{Field: at + "." + extreme.Field}, "is " + extreme.Text + ", expected " + quantity.Expected
	}
	var mismatch *json.UnmarshalTypeError
	if text, err := json.Marshal(fields); err != nil || !errors.As(json.Unmarshal(text, into), &mismatch) {
		return Cause{}, ""
	}
	cause := Cause{Field: at + "." + mismatch.Field}
	value, _ := tree.At(fields, strings.Split(mismatch.Field, "."))
	// An unquoted {{ placeholder }} is read as a map.
	if manifest.HasPlaceholder(value) || mismatch.Value == "object" {
		return Cause{}, ""
	}
	if mismatch.Type.Kind() != reflect.String {
		return cause, "has the wrong type (" + mismatch.Value + "), so the API server rejects the template"
	}
	if value != nil && mismatch.Value != "array" {
		text := fmt.Sprint(value)
		if mismatch.Type == reflect.TypeFor[v1alpha1.DurationString]() {
			text = correctedDuration(text)
		}
		if text != "" {
			cause = settingField(cause.Field, text)
		}
	}
	return cause, "must be a string, so the API server rejects the template"
}

func settingField(field string, value any) Cause {
	return Cause{Field: field, Changes: []Change{{Field: field, Value: value}},
		Fix: fmt.Sprintf("set %s to %#v", field[strings.LastIndexByte(field, '.')+1:], value)}
}

var looseDuration = regexp.MustCompile(`(?i)^(\d{1,6}) ?(|s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?)$`)

// correctedDuration returns the Go duration that a text such as "60" or "5 min" means, or "".
func correctedDuration(text string) string {
	parts := looseDuration.FindStringSubmatch(text)
	if parts == nil {
		return ""
	}
	unit := strings.ToLower(parts[2] + "s")[:1]
	if days, _ := strconv.Atoi(parts[1]); unit == "d" {
		return strconv.Itoa(24*days) + "h"
	}
	return parts[1] + unit
}

// scheduleProblems returns the metrics with invalid durations, counts or limits.
func (r *rollout) scheduleProblems(a analysis) (out []Problem) {
	metrics, _ := r.metrics(a.RolloutAnalysis)
	for _, m := range metrics {
		if err := validateSchedule(m.Metric); err != nil {
			cause := scheduleCause(m)
			cause.Object = m.Template
			out = append(out, r.causedBy(a, cause, "%s", invalidMetricMessage(m, err)))
		} else if m.Written.Count == nil && m.Interval != "" && a.experiment == nil && a.role != validation.BackgroundAnalysis {
			cause := settingField(m.Field+".count", int64(max(5, intValue(m.FailureLimit)+1+intValue(m.ConsecutiveSuccessLimit))))
			cause.Object, cause.Field = m.Template, m.Field+".interval"
			out = append(out, r.causedBy(a, cause, "AnalysisTemplate %s has metric %s which runs indefinitely%s",
				m.Template.GetName(), m.Written.Name, missingCountSuffix))
		}
	}
	return out
}

// scheduleCause returns the field for which validateSchedule rejects a metric.
func scheduleCause(m Metric) Cause {
	for _, d := range []struct {
		key           string
		text, written v1alpha1.DurationString
	}{{"interval", m.Interval, m.Written.Interval}, {"initialDelay", m.InitialDelay, m.Written.InitialDelay}} {
		if _, err := time.ParseDuration(string(d.text)); err == nil || d.text == "" {
			continue
		}
		if corrected := correctedDuration(string(d.written)); corrected != "" {
			return settingField(m.Field+"."+d.key, corrected)
		}
		return Cause{Field: m.Field + "." + d.key}
	}
	switch count := intValue(m.Count); {
	case count > 0 && intValue(m.FailureLimit) > count:
		return settingField(m.Field+".failureLimit", int64(max(0, count-max(1, intValue(m.ConsecutiveSuccessLimit)))))
	case count > 1 && m.Interval == "":
		cause := settingField(m.Field+".interval", "1m")
		cause.Field = m.Field + ".count"
		return cause
	}
	return Cause{Field: m.Field}
}
