package requestmetrics

import (
	"regexp"
	"slices"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/promql"
)

// IsBuiltIn reports whether the exporter has series of this name without a declaration.
func IsBuiltIn(name string) bool {
	return slices.Contains(podStateNames, name) || slices.ContainsFunc(slices.Concat(Config{}.families(), Config{}.proxyFamilies()),
		func(f *family) bool { return slices.Contains(f.names(), name) })
}

// exportsOnDemand reports whether a query or rule reads one of the names, and no declaration or rule
// provides one.
func (c Config) exportsOnDemand(names ...string) bool {
	isProvided := func(name string) bool {
		return c.Rules.Records(name) || slices.ContainsFunc(c.Metrics, func(m Metric) bool {
			return m.Name != Up && slices.Contains(m.family("").names(), name)
		})
	}
	isRead := func(name string) bool {
		return slices.ContainsFunc(c.Reads, func(s promql.Selector) bool { return selectsName(s, name) })
	}
	return slices.ContainsFunc(names, isRead) && !slices.ContainsFunc(names, isProvided)
}

// selectsName reports whether a selector has conditions on the metric's name, and name satisfies them.
func selectsName(s promql.Selector, name string) bool {
	onName := lists.Filter(s, func(m promql.Matcher) bool { return m.Label == promql.NameLabel })
	return len(onName) > 0 && !slices.ContainsFunc(onName, func(m promql.Matcher) bool { return !m.Matches(name) })
}

// describesOnly matches the metrics of kube-state-metrics that queries join to select pods.
var describesOnly = regexp.MustCompile(`_(info|labels|owner|spec_replicas)$`)

// ReadsPodHealth reports whether a selector reads up, or the status of pods or ReplicaSets.
func ReadsPodHealth(s promql.Selector) bool {
	return slices.ContainsFunc(podStateNames, func(name string) bool { return selectsName(s, name) && !describesOnly.MatchString(name) })
}
