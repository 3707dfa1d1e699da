package inference

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/util/promql"
	"reckon.dev/reckon/harness/util/scrape"
	"reckon.dev/reckon/harness/util/text"
)

// words returns a pattern that matches any of the alternatives as a whole word of a name, between
// underscores or dots.
func words(alternatives string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)(^|[_.])(` + alternatives + `)([_.]|$)`)
}

var (
	resourceName = regexp.MustCompile(`^(container|machine|kube|kubelet)_`)
	// runtimeName also matches the metrics of an application that is named after its language.
	runtimeName = regexp.MustCompile(`^(node|process|go|jvm|nodejs|python|dotnet|system)_`)
	servedWord  = words(`requests?|https?|responses?|errors?|latency`)
	// exportedProxy matches the names of proxies whose request metrics are built in.
	exportedProxy = regexp.MustCompile(`^(istio|nginx_ingress_controller|traefik)_`)
	otherProgram  = regexp.MustCompile(`^(envoy|haproxy|apisix|kong|nginx|aws|probe|apiserver|argocd|hubble|traces)_`)

	latencyWord = words(`duration|latency|seconds|milliseconds|millis|ms|time`)
	requestWord = words(`requests?|reqs?|https?|calls?|responses?|g?rpcs?|handled|api|server`)
	errorWord   = words(`errors?|errs?|failed|failures?|exceptions?|5xx|500s?`)
	successWord = words(`success|successes|successful|succeeded|2xx`)
	// otherWork matches what an application measures besides the requests that it serves.
	otherWork = words(`gc|db|database|sql|query|queue|cache|kafka|redis|client|outbound|connections?|cpu|uptime|start|` +
		`size|bytes|retry|retries|timeouts?|4xx|slow|throttled|rejected|dropped`)
	gaugeWord = words(`rate|ratio|percent|percentage|flight|inflight|progress|inprogress|active|current|max|avg|p\d\d|created`)

	millisecondsWord = words(`ms|millis|milliseconds`)
	secondsWord      = words(`seconds|secs?`)
	otherUnit        = words(`microseconds|nanoseconds|us|ns|minutes`)
	scaledResult     = regexp.MustCompile(`\*\s*1000\b|\b1000\s*\*`)
)

// baseName returns the name under which the metric of a series is declared.
func baseName(series string) string {
	if base, ok := strings.CutSuffix(series, "_bucket"); ok {
		return base
	}
	for _, suffix := range []string{"_count", "_sum"} {
		if base, ok := strings.CutSuffix(series, suffix); ok && latencyWord.MatchString(base) {
			return base
		}
	}
	return series
}

func (u use) has(label string) bool {
	return slices.ContainsFunc(u.matchers, func(m promql.Matcher) bool { return m.Label == label })
}

// looksAtOutcome reports whether a selector tells failed requests from others, by its name or by a label.
func (u use) looksAtOutcome() bool {
	return errorWord.MatchString(u.name) || successWord.MatchString(u.name) ||
		slices.ContainsFunc(u.matchers, func(m promql.Matcher) bool { return isOutcomeLabel(m.Label, []promql.Matcher{m}) })
}

// foreignGap returns a gap if the name is not that of an application's metric about requests.
func foreignGap(name string) *Gap {
	switch {
	case name == "":
		return newGap(Unknown, "a selector does not name its metric")
	case strings.Contains(name, ":"):
		return newGap(Unknown, "%s is a recording rule that no PrometheusRule in the manifests defines", name)
	case resourceName.MatchString(name) || runtimeName.MatchString(name) && !servedWord.MatchString(name):
		return newGap(Resource, "%s describes resources, which the test does not simulate", name)
	case exportedProxy.MatchString(name):
		return newGap(Mismatch, "%s is not one of that proxy's metrics of requests and their duration", name)
	case otherProgram.MatchString(name):
		return newGap(Unknown, "%s comes from a program that the test does not simulate", name)
	case otherWork.MatchString(name) || gaugeWord.MatchString(name) || otherUnit.MatchString(name):
		return newGap(Unknown, "%s is neither a count of the served requests nor their duration", name)
	}
	return nil
}

// inferType sets the type and the unit. all holds the uses of all metrics.
func (d *draft) inferType(all []use, onPrometheus2 bool) *Gap {
	if gap := foreignGap(d.Name); gap != nil {
		return gap
	}
	anyUse := func(holds func(use) bool) bool { return slices.ContainsFunc(d.uses, holds) }
	isInErrorRatio := anyUse(func(u use) bool {
		return slices.ContainsFunc(all, func(other use) bool { return other.query == u.query && other.looksAtOutcome() })
	})
	isBare := func(u use) bool { return u.name == d.Name && !u.has("quantile") }
	isCumulative := strings.HasSuffix(d.Name, "_total") || strings.HasSuffix(d.Name, "_count") ||
		anyUse(func(u use) bool { return u.query.Window > 0 })
	switch isLatency := latencyWord.MatchString(d.Name); {
	case !anyUse(isBare) && (isLatency || requestWord.MatchString(d.Name)):
		d.Type = requestmetrics.Histogram
		if anyUse(func(u use) bool { return u.has("quantile") }) && !anyUse(func(u use) bool { return u.name == d.Name+"_bucket" }) {
			d.Type = requestmetrics.Summary
		}
		d.inferUnit()
	case isLatency && !onPrometheus2 && !anyUse(func(u use) bool { return !isBare(u) || !promql.FitsNativeHistogram(u.query.Template) }):
		d.Type = requestmetrics.NativeHistogram
		d.relyOn(d.Name+" is a native histogram", "a classic one needs the suffix _bucket")
		d.inferUnit()
	case isLatency || !anyUse(isBare) || !isCumulative || !requestWord.MatchString(d.Name) && !isInErrorRatio:
		return newGap(Unknown, "%s is neither a count of the served requests nor their duration", d.Name)
	case errorWord.MatchString(d.Name):
		d.Counts = requestmetrics.Errors
	case successWord.MatchString(d.Name):
		d.Counts = requestmetrics.Successes
	}
	return nil
}

// inferUnit takes the unit from the name, or else from the size of the threshold.
func (d *draft) inferUnit() {
	// No release is held to a limit of this many seconds.
	const minMilliseconds = 20
	switch {
	case secondsWord.MatchString(d.Name):
	case millisecondsWord.MatchString(d.Name):
		d.Unit = requestmetrics.Milliseconds
	case slices.ContainsFunc(d.uses, func(u use) bool {
		return !strings.HasSuffix(u.name, "_count") && u.query.Threshold >= minMilliseconds && !scaledResult.MatchString(u.query.Template)
	}):
		d.Unit = requestmetrics.Milliseconds
		d.assume("%s is in milliseconds", d.Name)
	default:
		d.assume("%s is in seconds", d.Name)
	}
}

// inferBounds adds the buckets or the quantiles that the matchers name.
func (d *draft) inferBounds(matchers []promql.Matcher) *Gap {
	for _, m := range matchers {
		for _, value := range examples(m) {
			bound, err := strconv.ParseFloat(value, 64)
			switch {
			case value == "+Inf":
			case err != nil || d.Type == "":
				return newGap(Mismatch, "no series has %s", m)
			case m.Label == "quantile" && text.Decimal(bound) != value:
				return newGap(Unknown, "the test writes the bound in %s as %s", m, text.Decimal(bound))
			case m.Label == "quantile":
				d.Quantiles = insertSorted(d.Quantiles, bound)
			default:
				d.Buckets = insertSorted(d.BucketBounds(), bound)
			}
		}
	}
	return nil
}

var wholeNumber = regexp.MustCompile(`^\d+$`)

// wholeBoundGap returns a gap if a query selects buckets only in a spelling that Prometheus 3 does not store.
func wholeBoundGap(w Workload, q Query) *Gap {
	restoresBounds := slices.ContainsFunc(slices.Concat(w.Scrape.App, w.Scrape.Sidecar), func(job scrape.Job) bool {
		return slices.ContainsFunc(job.MetricRelabelings, func(r scrape.Relabeling) bool { return r.TargetLabel == "le" })
	})
	for _, m := range slices.Concat(q.Selectors...) {
		if m.Label != "le" || !isPositive(m) || w.OnPrometheus2 || restoresBounds {
			continue
		}
		bounds := examples(m)
		if len(bounds) > 0 && !slices.ContainsFunc(bounds, func(b string) bool { return !wholeNumber.MatchString(b) || m.Matches(b+".0") }) {
			gap := emptyGap(m, `%s matches nothing, because Prometheus 3 stores "%s.0"; le=~"%[2]s(\\.0)?" works on every version`, m, bounds[0])
			gap.DependsOnVersion = true
			return gap
		}
	}
	return nil
}

func insertSorted(sorted []float64, value float64) []float64 {
	out := append(slices.Clone(sorted), value)
	slices.SortFunc(out, cmp.Compare)
	return slices.Compact(out)
}
