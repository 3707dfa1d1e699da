package analysis

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/manifest/monitors"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/promql"
	"reckon.dev/reckon/harness/util/scrape"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/timescale"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// loadScrape sets Scrape from the monitors in the manifests and from the parameters.
func (p *Params) loadScrape(in planInput) {
	p.Scrape = scrape.Config{}
	if in.manifests != nil {
		p.Scrape = monitors.Read(in.manifests, in.rollout)
	}
	if p.ScrapeInterval > 0 {
		p.Scrape.SetInterval(scrape.Interval{Duration: p.ScrapeInterval.AsTimeDuration(), Source: "the parameter scrapeInterval"})
	}
	p.Scrape.Labels, p.Scrape.CopiesPodLabels = p.TargetLabels, p.CopiesPodLabels
	p.Scrape.HasFloatBounds = slices.ContainsFunc(in.queries, func(q plannedQuery) bool { return q.boundLike(floatBound) != "" })
	p.AmbiguousQueries = nil
	for _, q := range in.queries {
		if slices.ContainsFunc(q.Selectors, p.dependsOnServiceAge) {
			p.AmbiguousQueries = append(p.AmbiguousQueries, fmt.Sprint(q.metric.get("name")))
		}
	}
}

func (p *Params) checkScrape() error {
	if p.ScrapeInterval.AsTimeDuration()%time.Second != 0 {
		return scenario.NewFieldError("scrapeInterval", "%s is not a whole number of seconds; round it", p.ScrapeInterval)
	}
	if err := requestmetrics.ValidateTargetLabels(p.TargetLabels); err != nil {
		return scenario.NewFieldError("targetLabels", "%v", err)
	}
	return nil
}

// scrapeFor returns how a release of Prometheus stores the scraped series.
func (p *Params) scrapeFor(versions map[string]string) scrape.Config {
	out := p.Scrape
	out.HasFloatBounds = out.HasFloatBounds || !IsPrometheus2(versions[scenario.Prometheus])
	return out
}

// IsPrometheus2 reports whether a release precedes Prometheus 3. An empty one stands for the default.
func IsPrometheus2(release string) bool { return strings.HasPrefix(release, "v2.") }

// The two spellings of a bucket's bound that is a whole number.
var (
	wholeBound = regexp.MustCompile(`^\d+$`)
	floatBound = regexp.MustCompile(`^\d+\.0$`)
)

// boundLike returns the first matcher that selects a bucket by a bound of one spelling, or "".
func (q plannedQuery) boundLike(spelling *regexp.Regexp) string {
	for _, m := range slices.Concat(q.Selectors...) {
		if m.Label == "le" && m.Operator == "=" && spelling.MatchString(m.Value) {
			return m.String()
		}
	}
	return ""
}

func metricOfSelector(s promql.Selector) string {
	if len(s) > 0 && s[0].Label == promql.NameLabel {
		return s[0].Value
	}
	return ""
}

// accepts reports whether a selector's matchers for a label allow a value.
func accepts(s promql.Selector, label, value string) bool {
	return !slices.ContainsFunc(s, func(m promql.Matcher) bool { return m.Label == label && !m.Matches(value) })
}

// dependsOnServiceAge reports whether a selector reads only what a new pod's sidecar reports, and tells
// the Services of that pod apart. The sidecar reports the oldest one, whichever the client called.
func (p *Params) dependsOnServiceAge(s promql.Selector) bool {
	if !strings.HasPrefix(metricOfSelector(s), "istio_") || accepts(s, "reporter", "source") {
		return false
	}
	ro := p.UserObjects().Workload()
	ofNewPod := lists.Filter(p.UserObjects().OfKind("Service"), func(o *unstructured.Unstructured) bool {
		return userobjects.Get(o, "spec.selector") != nil && o.GetName() != userobjects.Get(ro, canaryPath+".stableService") &&
			o.GetName() != userobjects.Get(ro, blueGreenPath+".activeService")
	})
	selected := lists.Count(ofNewPod, func(o *unstructured.Unstructured) bool {
		return accepts(s, "destination_service_name", o.GetName()) &&
			accepts(s, "destination_service", o.GetName()+"."+p.metricsNamespace()+".svc.cluster.local")
	})
	return selected > 0 && selected < len(ofNewPod)
}

// ambiguityOf explains why a metric of the update may have no data in production, or returns "".
func (p *Params) ambiguityOf(u *recordedUpdate) string {
	for _, m := range u.metrics {
		if slices.Contains(p.AmbiguousQueries, m.Name) {
			return fmt.Sprintf(`metric %s selects a Service with reporter="destination", but a pod behind several Services reports `+
				`the oldest one, whichever the client called; use reporter="source"`, m.Name)
		}
	}
	return ""
}

// scrapeNotes states what the test assumes about the scrape, and what each query needs from it.
func (p *Params) scrapeNotes(versions map[string]string) []string {
	var out []string
	for _, q := range p.plannedQueries() {
		name := fmt.Sprint("metric ", q.metric.get("name"))
		for _, note := range []string{p.intervalNote(q), p.podLabelNote(q), p.versionNote(q, versions), p.hostNote(q)} {
			if note != "" {
				out = append(out, name+" "+note)
			}
		}
	}
	for _, job := range slices.Concat(p.Scrape.App, p.Scrape.Sidecar) {
		if job.Monitor != "" { // the others are inferred
			out = append(out, fmt.Sprintf("the pods' series have the labels that %s in %s attaches", job.Monitor, job.Location))
		}
	}
	return lists.Unique(append(out, p.Scrape.Notes...))
}

func (p *Params) intervalNote(q plannedQuery) string {
	if len(q.Needs) == 0 {
		return ""
	}
	margin := func(n promql.SampleNeed) float64 {
		return float64(n.LongestInterval) / float64(p.Scrape.IntervalOf(n.Metric).Duration)
	}
	need := slices.MinFunc(q.Needs, func(a, b promql.SampleNeed) int { return cmp.Compare(margin(a), margin(b)) })
	used, source := p.Scrape.IntervalOf(need.Metric), "assumed; set scrapeInterval"
	if used.Source != "" {
		source = "from " + used.Source
	}
	limit := "needs a scrape interval of at most " + timescale.Format(need.LongestInterval)
	if margin(need) < 1 {
		return fmt.Sprintf("%s, but the interval is %s (%s), so its window of %s can have too few samples",
			limit, timescale.Format(used.Duration), source, timescale.Format(need.Window))
	}
	return fmt.Sprintf("%s; the test uses %s (%s)", limit, timescale.Format(used.Duration), source)
}

// podLabelNote names the pod labels that a query selects by, if no monitor shows that they are copied.
func (p *Params) podLabelNote(q plannedQuery) string {
	ro := p.UserObjects().Workload().Object
	names := []string{recording.RolloutHashLabel}
	for _, path := range []string{"selector.matchLabels", "template.metadata.labels", "strategy.canary.canaryMetadata.labels",
		"strategy.canary.stableMetadata.labels", "strategy.blueGreen.previewMetadata.labels", "strategy.blueGreen.activeMetadata.labels"} {
		names = slices.AppendSeq(names, maps.Keys(tree.MapAt(ro, strings.Split("spec."+path, ".")...)))
	}
	names = lists.Map(names, scrape.LabelName)
	var assumed []string
	for _, s := range q.Selectors {
		metric := metricOfSelector(s)
		for _, m := range s {
			if slices.Contains(names, m.Label) && !m.Matches("") && scrape.IsFromPod(metric) && len(p.Scrape.JobsOf(metric)) == 0 {
				assumed = append(assumed, m.Label)
			}
		}
	}
	if len(assumed) == 0 || p.CopiesPodLabels != nil {
		return ""
	}
	return fmt.Sprintf("selects by the pod's labels (%s); the test assumes that the scrape copies them, which a ServiceMonitor or "+
		"PodMonitor does only with podTargetLabels (set copiesPodLabels)", strings.Join(lists.Unique(assumed), ", "))
}

// versionNote explains how a query depends on the major version of Prometheus, or returns "".
func (p *Params) versionNote(q plannedQuery, versions map[string]string) string {
	if promql.CallsHoltWinters(q.text) {
		return "calls holt_winters, which Prometheus 3 rejects"
	}
	if m := q.boundLike(wholeBound); m != "" {
		return fmt.Sprintf(`selects %s, which matches nothing on Prometheus 3; le=~"%s(\\.0)?" works on every version`,
			m, strings.Trim(m, `le="`))
	}
	if m := q.boundLike(floatBound); m != "" && IsPrometheus2(versions[scenario.Prometheus]) {
		return fmt.Sprintf("selects %s, so the test assumes Prometheus 3, or a client library that spells bounds that way", m)
	}
	return ""
}

// hostNote explains why ingress-nginx does not count the requests that a query selects, or returns "".
func (p *Params) hostNote(q plannedQuery) string {
	readsNginx := slices.ContainsFunc(q.Selectors, func(s promql.Selector) bool {
		return strings.HasPrefix(metricOfSelector(s), "nginx_ingress_controller_")
	})
	if !readsNginx || p.CountsUndefinedHosts {
		return ""
	}
	for _, o := range p.UserObjects().OfKind("Ingress") {
		rules := tree.MapsAt(o.Object, "spec", "rules")
		if len(rules) == 0 || slices.ContainsFunc(rules, func(rule map[string]any) bool {
			return !requestmetrics.IsFixedHost(tree.StringAt(rule, "host"))
		}) {
			return fmt.Sprintf("does not see the requests to Ingress %s that match no fixed host; ingress-nginx counts them only with "+
				"--metrics-per-undefined-host or --metrics-per-host=false (set countsUndefinedHosts)", o.GetName())
		}
	}
	return ""
}
