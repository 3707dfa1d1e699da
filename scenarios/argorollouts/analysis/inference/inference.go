// Package inference derives the declarations of an application's request metrics from the queries that
// read them. It takes names, types and the application's own labels from the queries, but the labels that
// select pods from the manifests, so that a query for the wrong pods does not get data.
package inference

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/promql"
	"reckon.dev/reckon/harness/util/scrape"
	"reckon.dev/reckon/harness/util/suggest"
)

// Query is a query whose arguments are resolved.
type Query struct {
	promql.Query
	// Template is the query as it is written, with references to arguments.
	Template string
	// Threshold is the largest number in the conditions on its result.
	Threshold float64
}

// Result holds what Infer has derived.
type Result struct {
	Metrics []requestmetrics.Metric
	// Scrape is that of the Workload, with the jobs and labels that the queries imply.
	Scrape scrape.Config
	// Assumptions describes what the result relies on and the manifests do not show.
	Assumptions []string
	// Premises holds, as short clauses, the assumptions without which a query would have no data.
	Premises []string
	// Gaps has an element for each query. It is nil if the query's series are exported.
	Gaps []*Gap
}

// A Gap is the reason why the series of a query cannot be inferred.
type Gap struct {
	Kind   GapKind
	Reason string
	// Premise is a clause with what an Empty gap assumes about production, if anything.
	Premise string
	// HasPlaceholder is true if the gap rests on a value that a later step of the deployment replaces.
	HasPlaceholder bool
	// DependsOnVersion is true if Prometheus 2 does not have the gap.
	DependsOnVersion bool
	// matcher is the one that no series satisfies, if Kind is Empty.
	matcher string
}

// GapKind classifies a Gap. A higher kind says more against the query.
type GapKind int

const (
	// Resource means that the query reads the state of pods or processes, which requests do not change.
	Resource GapKind = iota
	// Unknown means that the series may depend on the requests, but it is not evident how.
	Unknown
	// Mismatch means that a selector does not fit the manifests. It may be wrong, be about another
	// workload, or rely on a configuration that they do not show.
	Mismatch
	// Empty means that a label matcher cannot match in production, as the manifests or a metrics library
	// show. The query's metrics are exported as they are in production, without regard to that matcher.
	Empty
)

func emptyGap(m promql.Matcher, format string, args ...any) *Gap {
	gap := newGap(Empty, format, args...)
	gap.matcher = m.String()
	return gap
}

func newGap(kind GapKind, format string, args ...any) *Gap {
	return &Gap{Kind: kind, Reason: describeHashes.Replace(fmt.Sprintf(format, args...)),
		HasPlaceholder: slices.ContainsFunc(args, func(arg any) bool { return manifest.HasPlaceholder(fmt.Sprint(arg)) })}
}

// A use is one selector of a query.
type use struct {
	query *Query
	// name is the name of the series, and matchers holds the other conditions.
	name     string
	matchers []promql.Matcher
}

func usesOf(q *Query) []use {
	return lists.Map(q.Selectors, func(s promql.Selector) use {
		if len(s) > 0 && s[0].Label == promql.NameLabel && s[0].Operator == "=" {
			return use{q, s[0].Value, s[1:]}
		}
		return use{q, "", s}
	})
}

func matchersByLabel(uses []use) map[string][]promql.Matcher {
	out := map[string][]promql.Matcher{}
	for _, u := range uses {
		for _, m := range u.matchers {
			out[m.Label] = append(out[m.Label], m)
		}
	}
	return out
}

// Infer returns the metrics that the queries read, apart from the declared and built-in ones.
func Infer(w Workload, queries []Query, declared []requestmetrics.Metric) Result {
	var all []use
	for i := range queries {
		all = append(all, usesOf(&queries[i])...)
	}
	pods := newPodSelector(w, all, declared)
	out := Result{Scrape: pods.Scrape, Assumptions: pods.assumptions}
	var accepted []use
	var metrics []*draft
	for i := range queries {
		uses := lists.Filter(usesOf(&queries[i]), func(u use) bool {
			return u.name == "" || !requestmetrics.IsBuiltIn(u.name) && declarationOf(u.name, declared) == nil
		})
		// The earlier queries take precedence, so that one query that contradicts them is the only gap.
		drafts, gap := inferAll(pods, slices.Concat(accepted, uses), declared)
		var firstEmpty *Gap
		for gap != nil && gap.Kind == Empty && removeMatcher(uses, gap.matcher) {
			firstEmpty = cmp.Or(firstEmpty, gap)
			drafts, gap = inferAll(pods, slices.Concat(accepted, uses), declared)
		}
		switch {
		case gap == nil:
			accepted, metrics, gap = append(accepted, uses...), drafts, firstEmpty
		case gap.Kind == Empty || firstEmpty != nil: // the rest of the query has no data either
			gap = newGap(Mismatch, "%s", cmp.Or(firstEmpty, gap).Reason)
		}
		out.Gaps = append(out.Gaps, cmp.Or(gap, wholeBoundGap(w, queries[i]), inboundAuthorityGap(queries[i])))
	}
	for _, d := range metrics {
		out.Metrics, out.Assumptions = append(out.Metrics, d.Metric), append(out.Assumptions, d.assumptions...)
		out.Premises = append(out.Premises, d.premises...)
	}
	out.Assumptions, out.Premises = lists.Unique(out.Assumptions), lists.Unique(out.Premises)
	return out
}

// linkerdMetric matches the request metrics of Linkerd's proxy.
var linkerdMetric = regexp.MustCompile(`^(request_total|response_total|response_latency_ms_(bucket|sum|count))$`)

// inboundAuthorityGap returns the gap of a query that selects Linkerd's inbound series by authority, or nil.
func inboundAuthorityGap(q Query) *Gap {
	for _, u := range usesOf(&q) {
		isInbound := slices.ContainsFunc(u.matchers, func(m promql.Matcher) bool { return m.Label == "direction" && !m.Matches("outbound") })
		i := slices.IndexFunc(u.matchers, func(m promql.Matcher) bool { return m.Label == "authority" && !m.Matches("") })
		if isInbound && i >= 0 && linkerdMetric.MatchString(u.name) {
			gap := emptyGap(u.matchers[i], "in %s, no inbound series has %s, because Linkerd 2.18 removed that label; "+
				"select the pods by replicaset or by one of their labels", u.name, u.matchers[i])
			gap.Premise = "Linkerd is 2.18 or later, and its proxies are not configured to restore the label"
			return gap
		}
	}
	return nil
}

// removeMatcher removes a matcher from the uses, and reports whether any had it.
func removeMatcher(uses []use, matcher string) (isFound bool) {
	for i, u := range uses {
		uses[i].matchers = lists.Filter(u.matchers, func(m promql.Matcher) bool { return m.String() != matcher })
		isFound = isFound || len(uses[i].matchers) < len(u.matchers)
	}
	return isFound
}

func declarationOf(series string, declared []requestmetrics.Metric) *requestmetrics.Metric {
	i := slices.IndexFunc(declared, func(m requestmetrics.Metric) bool { return slices.Contains(m.SeriesNames(), series) })
	if i < 0 {
		return nil
	}
	return &declared[i]
}

// inferAll returns a metric for each name, or else the gap of the highest kind.
func inferAll(pods *podSelector, uses []use, declared []requestmetrics.Metric) (out []*draft, worst *Gap) {
	for _, group := range lists.GroupBy(uses, func(u use) string { return baseName(u.name) }) {
		d := &draft{uses: group, Metric: requestmetrics.Metric{Name: baseName(group[0].name)}}
		gap := d.infer(pods, uses)
		if gap == nil {
			gap = d.checkAgainst(slices.Concat(declared, lists.Map(out, func(d *draft) requestmetrics.Metric { return d.Metric })))
		}
		if gap == nil {
			out = append(out, d)
		} else if worst == nil || gap.Kind > worst.Kind {
			worst = gap
		}
	}
	return out, worst
}

// A draft is a metric while it is inferred from its uses.
type draft struct {
	requestmetrics.Metric
	uses        []use
	assumptions []string
	premises    []string
}

func (d *draft) assume(format string, args ...any) {
	d.assumptions = append(d.assumptions, fmt.Sprintf(format, args...))
}

// relyOn records an assumption without which a query has no data.
func (d *draft) relyOn(premise, detail string) {
	d.premises = append(d.premises, premise)
	d.assume("%s; %s", premise, detail)
}

func set(labels *map[string]string, name, value string) {
	if *labels == nil {
		*labels = map[string]string{}
	}
	(*labels)[name] = value
}

func (d *draft) infer(pods *podSelector, all []use) *Gap {
	if gap := d.inferType(all, pods.OnPrometheus2); gap != nil {
		return gap
	}
	byLabel := matchersByLabel(d.uses)
	for _, label := range slices.Sorted(maps.Keys(byLabel)) {
		var gap *Gap
		switch matchers := byLabel[label]; {
		case label == "le" || label == "quantile":
			gap = d.inferBounds(matchers)
		case !pods.OnPrometheus2 && scrape.LabelName(label) != label && pods.isPodLabel(scrape.LabelName(label)):
			gap = newGap(Mismatch, "no series has %s, because the scrape renames that pod label to %s", matchers[0], scrape.LabelName(label))
		case pods.describesPods(label, matchers):
			gap = pods.infer(d, label, matchers)
		case isOutcomeLabel(label, matchers):
			gap = d.inferOutcome(label, matchers)
		default:
			gap = d.inferOwnLabel(label, matchers)
		}
		if gap != nil {
			gap.Reason = "in " + d.Name + ", " + gap.Reason
			return gap
		}
	}
	if slices.ContainsFunc(d.uses, func(u use) bool { return u.query.Window == 0 && !u.has("quantile") }) {
		d.assume("the stable pods started only minutes ago; a query without a range window counts all requests since then")
	}
	if d.Counts == requestmetrics.Errors && d.StatusLabel == "" && len(d.ErrorLabels) == 0 {
		d.relyOn(d.Name+" exists with the value 0 before the first error", "if it has labels of its own, add one to errorLabels")
	}
	if err := d.ValidateForPrometheus2(); err != nil && pods.OnPrometheus2 {
		return newGap(Unknown, "%v", err)
	}
	return nil
}

// checkAgainst rejects a metric that cannot be exported beside the others, or that looks like a misspelling of one.
func (d *draft) checkAgainst(others []requestmetrics.Metric) *Gap {
	if err := requestmetrics.ValidateMetrics(append(others, d.Metric)); err != nil {
		return newGap(Unknown, "%v", err)
	}
	for _, other := range others {
		if other.Counts == d.Counts && suggest.Distance(other.Name, d.Name) <= 2 {
			return newGap(Mismatch, "the queries read both %s and %s, and one of them is probably misspelled", other.Name, d.Name)
		}
	}
	return nil
}
