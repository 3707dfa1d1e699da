package analysis

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// A timeline computes how long the parts of an update take in simulated time.
type timeline struct {
	*userobjects.Set
	rules requestmetrics.Rules
	// Unless skipsFrom is 0, a timer that has that much left after skipsAfter counts only as skipsAfter.
	skipsFrom, skipsAfter time.Duration
}

// values returns the texts that a field can have, one for each value of the argument that it refers to.
func (t timeline) values(o *unstructured.Unstructured, field string) []string {
	value := userobjects.Get(o, field)
	if value == nil {
		return nil
	}
	return t.resolve(fmt.Sprint(value))
}

func (t timeline) resolve(text string) []string {
	match := rolloutspec.ArgReference.FindStringSubmatchIndex(text)
	if match == nil {
		return []string{text}
	}
	var out []string
	for _, value := range t.argValues(text[match[2]:match[3]]) {
		out = append(out, text[:match[0]]+value+text[match[1]:])
	}
	return out
}

// argValues returns the literal values of an argument. A template's default counts only if some
// analysis of the Rollout may leave the argument unset.
func (t timeline) argValues(name string) []string {
	var given, defaults []string
	forEachArg(t.Set, func(o *unstructured.Unstructured, arg string) {
		switch value := userobjects.Get(o, arg+".value"); {
		case value == nil || userobjects.Get(o, arg+".name") != name:
		case o == t.Workload():
			given = append(given, fmt.Sprint(value))
		default:
			defaults = append(defaults, fmt.Sprint(value))
		}
	})
	users := lists.Count(analysisPaths(t.Workload()), func(analysis string) bool {
		return slices.ContainsFunc(t.templatesAt(analysis), func(template *unstructured.Unstructured) bool {
			return slices.ContainsFunc(userobjects.Items(template, "spec.args"), func(arg string) bool {
				return userobjects.Get(template, arg+".name") == name
			})
		})
	})
	if len(given) < users {
		given = append(given, defaults...)
	}
	return lists.Unique(given)
}

// duration returns the longest value of a duration field, or 0. A number means seconds.
func (t timeline) duration(o *unstructured.Unstructured, field string) (longest time.Duration) {
	for _, text := range t.values(o, field) {
		d, _ := parseDuration(text)
		longest = max(longest, d)
	}
	return longest
}

func parseDuration(text string) (time.Duration, error) {
	if _, err := strconv.Atoi(text); err == nil {
		text += "s"
	}
	return time.ParseDuration(text)
}

// number returns the largest value of a metric's integer field, or 0.
func (t timeline) number(m metricField, field string) (largest int) {
	for _, text := range t.values(m.template, m.path+"."+field) {
		n, _ := strconv.Atoi(text)
		largest = max(largest, n)
	}
	return largest
}

// templatesAt returns the templates of the analysis at a path in the Rollout, and those that they include.
func (t timeline) templatesAt(analysis string) (out []*unstructured.Unstructured) {
	add := func(o *unstructured.Unstructured, refs ...string) {
		for _, ref := range refs {
			name, _ := userobjects.Get(o, ref+".templateName").(string)
			if template := t.Find(kindTemplate, name); template != nil && !slices.Contains(out, template) {
				out = append(out, template)
			}
		}
	}
	add(t.Workload(), append(userobjects.Items(t.Workload(), analysis+".templates"), analysis)...) // an Experiment names one itself
	for i := 0; i < len(out); i++ {
		add(out[i], userobjects.Items(out[i], "spec.templates")...)
	}
	return out
}

// analysisLength returns how long the analysis at a path takes if it passes.
func (t timeline) analysisLength(analysis string) (longest time.Duration) {
	for _, m := range metricsOf(t.templatesAt(analysis)...) {
		delay, interval := t.duration(m.template, m.path+".initialDelay"), t.duration(m.template, m.path+".interval")
		longest = max(longest, t.waited(delay)+time.Duration(max(t.number(m, "count")-1, 0))*t.waited(interval))
	}
	return longest
}

// approvalDelay returns how long the script leaves the Rollout at an indefinite pause while the
// background analysis runs: long enough for each query to see only the current weight, and then to
// exceed its failureLimit.
func (t timeline) approvalDelay() (longest time.Duration) {
	for _, m := range metricsOf(t.templatesAt(canaryPath + ".analysis")...) {
		window, _ := t.queryWindow(m)
		wait := max(t.waited(t.duration(m.template, m.path+".initialDelay")), window)
		longest = max(longest, wait+time.Duration(t.number(m, "failureLimit")+1)*t.duration(m.template, m.path+".interval"))
	}
	return longest
}

func (t timeline) isIndefinitePause(step string) bool {
	return userobjects.Get(t.Workload(), step+".pause") != nil && userobjects.Get(t.Workload(), step+".pause.duration") == nil
}

// updateLength returns how long an update takes if it is promoted.
func (t timeline) updateLength() time.Duration {
	ro := t.Workload()
	total := t.analysisLength(blueGreenPath+".prePromotionAnalysis") +
		t.waited(t.duration(ro, blueGreenPath+".autoPromotionSeconds")) +
		t.analysisLength(blueGreenPath+".postPromotionAnalysis")
	for _, step := range userobjects.Items(ro, canaryPath+".steps") {
		experiment := t.waited(t.duration(ro, step+".experiment.duration"))
		for _, analysis := range userobjects.Items(ro, step+".experiment.analyses") {
			experiment = max(experiment, t.analysisLength(analysis))
		}
		total += t.duration(ro, step+".pause.duration") + t.analysisLength(step+".analysis") + experiment
		if t.isIndefinitePause(step) {
			total += t.approvalDelay()
		}
	}
	return total
}

// withArgs substitutes the arguments in a text. Of several values, it takes the longest duration.
func (t timeline) withArgs(text string) string {
	return rolloutspec.ArgReference.ReplaceAllStringFunc(text, func(ref string) string {
		return slices.MaxFunc(append(t.resolve(ref), "0"), func(a, b string) int {
			first, _ := time.ParseDuration(a)
			second, _ := time.ParseDuration(b)
			return cmp.Compare(first, second)
		})
	})
}

// rangeStart matches the usual start of a rangeQuery, such as now() - duration("5m").
var rangeStart = regexp.MustCompile(`duration\(["']-?([0-9a-z.]+)["']\)`)

// queryWindow returns how long a metric's query takes to show a change in full, and the age of the oldest sample that it
// reads. Both are 0 for an invalid query, which Prometheus will reject.
func (t timeline) queryWindow(m metricField) (window, lookback time.Duration) {
	withArgs := func(field string) string {
		text, _ := m.get("provider.prometheus." + field).(string)
		return t.withArgs(text)
	}
	var span time.Duration
	if match := rangeStart.FindStringSubmatch(withArgs("rangeQuery.start")); match != nil {
		span, _ = time.ParseDuration(match[1])
	}
	query, _ := t.rules.Expand(withArgs("query"))
	window = query.Window + span
	for _, r := range query.Rules {
		window += time.Duration(r.IntervalSeconds) * time.Second
	}
	if slices.ContainsFunc(query.Selectors, requestmetrics.ReadsPodHealth) {
		window = max(window, 2*time.Minute) // in which a crashing pod restarts four times
	}
	return window, query.Lookback + span
}

// longestLookback returns the maximum lookback of all metrics.
func (t timeline) longestLookback() (longest time.Duration) {
	for _, m := range metricsOf(t.OfKind(kindTemplate)...) {
		_, lookback := t.queryWindow(m)
		longest = max(longest, lookback)
	}
	return longest
}
