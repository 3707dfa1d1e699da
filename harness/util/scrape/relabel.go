package scrape

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"reckon.dev/reckon/harness/util/lists"
)

// Relabeling is a relabeling rule, with the field names of the Prometheus Operator.
type Relabeling struct {
	SourceLabels []string `json:"sourceLabels,omitempty"`
	Separator    *string  `json:"separator,omitempty"`
	TargetLabel  string   `json:"targetLabel,omitempty"`
	Regex        string   `json:"regex,omitempty"`
	Replacement  *string  `json:"replacement,omitempty"`
	Action       string   `json:"action,omitempty"`
}

var actions = []string{"replace", "keep", "drop", "keepequal", "dropequal", "labelmap", "labeldrop", "labelkeep", "lowercase", "uppercase"}

func (r Relabeling) action() string { return strings.ToLower(cmp.Or(r.Action, "replace")) }

// Validate returns an error if the rule cannot be applied.
func (r Relabeling) Validate() error {
	if !slices.Contains(actions, r.action()) {
		return fmt.Errorf("the action %q is not simulated", r.Action)
	}
	_, err := r.pattern()
	return err
}

// IsMissingTarget reports whether the rule's action needs a target label, and the rule has none.
func (r Relabeling) IsMissingTarget() bool {
	return r.TargetLabel == "" && slices.Contains([]string{"replace", "hashmod", "lowercase", "uppercase", "keepequal", "dropequal"}, r.action())
}

// IsFilter reports whether the rule can drop a target or a series.
func (r Relabeling) IsFilter() bool {
	return slices.Contains([]string{"keep", "drop", "keepequal", "dropequal"}, r.action())
}

// Reads reports whether the rule uses the value of a label.
func (r Relabeling) Reads(label string) bool {
	pattern, err := r.pattern()
	return slices.Contains(r.SourceLabels, label) || err == nil && r.action() == "labelmap" && pattern.MatchString(label)
}

// patterns caches the compiled expressions, because the rules are applied to every series.
var patterns sync.Map

func (r Relabeling) pattern() (*regexp.Regexp, error) {
	if cached, ok := patterns.Load(r.Regex); ok {
		return cached.(*regexp.Regexp), nil
	}
	pattern, err := regexp.Compile("^(?s:" + cmp.Or(r.Regex, "(.*)") + ")$")
	if err == nil {
		patterns.Store(r.Regex, pattern)
	}
	return pattern, err
}

// relabel changes l and returns it, or returns nil if a rule drops it.
func relabel(l Labels, rules []Relabeling) Labels {
	for _, r := range rules {
		if !r.apply(l) {
			return nil
		}
	}
	return l
}

// maxValueLength bounds a value, which each of a series of rules could double.
const maxValueLength = 4096

// apply changes l, and reports whether it is kept.
func (r Relabeling) apply(l Labels) bool {
	pattern, err := r.pattern()
	if err != nil {
		return false
	}
	value := strings.Join(lists.Map(r.SourceLabels, func(name string) string { return l[name] }), valueOr(r.Separator, ";"))
	replacement := valueOr(r.Replacement, "$1")
	set := func(name, value string) {
		if validName.MatchString(name) && len(name)+len(value) <= maxValueLength {
			l[name] = value
		}
	}
	switch action := r.action(); action {
	case "keep", "drop":
		return pattern.MatchString(value) == (action == "keep")
	case "keepequal", "dropequal":
		return (value == l[r.TargetLabel]) == (action == "keepequal")
	case "labelkeep", "labeldrop":
		maps.DeleteFunc(l, func(name, _ string) bool { return pattern.MatchString(name) == (action == "labeldrop") })
	case "lowercase":
		set(r.TargetLabel, strings.ToLower(value))
	case "uppercase":
		set(r.TargetLabel, strings.ToUpper(value))
	case "labelmap":
		before := maps.Clone(l)
		for _, name := range slices.Sorted(maps.Keys(before)) {
			if pattern.MatchString(name) && before[name] != "" {
				set(pattern.ReplaceAllString(name, replacement), before[name])
			}
		}
	case "replace":
		if match := pattern.FindStringSubmatchIndex(value); match != nil {
			expand := func(template string) string { return string(pattern.ExpandString(nil, template, value, match)) }
			set(expand(r.TargetLabel), expand(replacement))
		}
	}
	return true
}

func valueOr(value *string, otherwise string) string {
	if value == nil {
		return otherwise
	}
	return *value
}
