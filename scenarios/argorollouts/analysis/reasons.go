package analysis

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/manifest/metriceval"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/promql"
)

// A symptom is what is wrong with a bad version.
type symptom struct {
	name string
	// selector matches the text of the selectors that can show the symptom. It is nil if no text shows that.
	selector *regexp.Regexp
}

var (
	symptomErrors  = symptom{"errors", regexp.MustCompile(`(?i)(code|status|outcome|result)\w*[=!]|err|fail|success|[=~]"5`)}
	symptomAny     = symptom{"requests", regexp.MustCompile(``)}
	symptomLatency = symptom{"latency", regexp.MustCompile(`^[\w.]*(_bucket|_sum)\b|[{,]quantile=`)}
	symptomCrashes = symptom{name: "crashes"}
	// symptomScripted shows in every metric that is not of Prometheus.
	symptomScripted = symptom{name: "simulated measurements"}
)

func (s symptom) showsIn(selector promql.Selector) bool {
	if requestmetrics.ReadsPodHealth(selector) {
		return s == symptomCrashes || s == symptomAny
	}
	return s != symptomCrashes && s.selector.MatchString(selector.String())
}

// metricsFor returns the update's metrics whose query can show a symptom, or cannot be parsed.
func (u *recordedUpdate) metricsFor(s symptom) []recordedMetric {
	if s == symptomScripted {
		return slices.Clone(u.scripted)
	}
	return lists.Filter(u.metrics, func(m recordedMetric) bool {
		text := m.spec.Provider.Prometheus.Query
		query, err := u.rules.Expand(text)
		readsNativeLatency := s == symptomLatency && promql.FitsNativeHistogram(strings.ReplaceAll(text, "histogram_count", ""))
		return err != nil || readsNativeLatency || slices.ContainsFunc(query.Selectors, s.showsIn)
	})
}

// describeStop returns when and why an update that was not promoted ended: " after 70 s at weight 10 %: ...".
func (u *recordedUpdate) describeStop() string {
	text := " after " + formatSimulated(u.length)
	if n := len(u.queries); n > 0 && !u.isBlueGreen && u.version != "" && len(u.queries[n-1].PercentByVersion) > 0 {
		text += fmt.Sprintf(" at weight %.3g %%", u.queries[n-1].PercentByVersion[u.version])
	}
	m, stopped := u.stoppedBy()
	switch last := m.lastMeasurement(); {
	case u.runError() != "":
		return text + ": " + u.runError()
	case !stopped && u.message == "":
		return text
	case !stopped:
		return text + ": " + u.message
	case m.Phase == v1alpha1.AnalysisPhaseError:
		return fmt.Sprintf("%s: metric %s had %s in a row, %s",
			text, m.Name, plural.Count(int(m.ConsecutiveError), "error"), u.errorCause(m))
	case m.isScripted():
		return fmt.Sprintf("%s: metric %s is %s after %s", text, m.Name, m.Phase, plural.Count(int(m.Count), "measurement"))
	case !hasData(last):
		return fmt.Sprintf("%s: metric %s is %s without data (%s)", text, m.Name, m.Phase, last.Value)
	default:
		return fmt.Sprintf("%s: metric %s measured %s", text, m.Name, formatMeasured(last.Value))
	}
}

// describeFalseAlarm returns the conditions by which a metric stops a healthy version, or "".
func (u *recordedUpdate) describeFalseAlarm(c Case) string {
	m, stopped := u.stoppedBy()
	if !stopped || !m.failedOnData() || c != CaseHealthy && !m.failsHealthyVersion {
		return ""
	}
	var text string
	if m.spec.SuccessCondition != "" {
		text += "; successCondition is " + strings.Join(strings.Fields(m.spec.SuccessCondition), " ")
	}
	if m.spec.FailureCondition != "" {
		text += "; failureCondition is " + strings.Join(strings.Fields(m.spec.FailureCondition), " ")
	}
	if m.failsHealthyVersion {
		text += "; a healthy version fails this metric too"
	}
	return text
}

// errorCause explains the last error of a metric.
func (u *recordedUpdate) errorCause(m recordedMetric) string {
	message, _, _ := strings.Cut(m.lastMeasurement().Message, "\n")
	if m.isScripted() {
		return "the last with the message: " + message
	}
	if queries := u.queriesOf(m); len(queries) > 0 {
		switch last := queries[len(queries)-1]; {
		case last.HTTPStatusCode == 0:
			return "because Prometheus did not respond"
		case last.Error != "":
			return "because Prometheus rejects the query (" + last.Error + ")"
		case len(last.Values) == 0 && m.evaluate(1) != v1alpha1.AnalysisPhaseError:
			return "because the query returns no series and the condition does not expect that"
		}
	}
	return "because the condition cannot be evaluated (" + message + ")"
}

// whyPromoted explains why a bad version passed, as far as the recording shows it. errorPercent is
// the version's error rate.
func (u *recordedUpdate) whyPromoted(s symptom, errorPercent float64) string {
	relevant := u.metricsFor(s)
	switch {
	case len(u.runs) == 0:
		return "no analysis ran"
	case len(relevant) == 0 && s == symptomScripted:
		return "the update ends before their analysis starts"
	case len(relevant) == 0 && len(u.metricsFor(symptomCrashes)) > 0:
		return "the analysis does not look at " + s.name + "; it reads the health of the pods, which stay up and ready (case=crashes tests that)"
	case len(relevant) == 0:
		return "no Prometheus metric looks at " + s.name
	}
	// Explain the metric that came closest to stopping the update. In a tie, the last one saw the most traffic.
	slices.Reverse(relevant)
	m := slices.MaxFunc(relevant, func(a, b recordedMetric) int {
		return cmp.Or(cmp.Compare(a.Failed, b.Failed), cmp.Compare(min(a.Count, 1), min(b.Count, 1)))
	})
	last := m.lastMeasurement()
	switch {
	case len(m.Measurements) == 0:
		return fmt.Sprintf("the update ends before metric %s takes a measurement", m.Name)
	case m.DryRun:
		return fmt.Sprintf("metric %s is a dry run", m.Name)
	case m.Phase.Completed() && m.Phase != v1alpha1.AnalysisPhaseSuccessful:
		return fmt.Sprintf("metric %s is %s, but the controller did not act on it", m.Name, m.Phase)
	case m.Failed > 0 && limitOf(m.spec.FailureLimit) >= 0:
		return fmt.Sprintf("%d of %s of metric %s failed, and failureLimit allows %d%s",
			m.Failed, plural.Count(int(m.Count), "measurement"), m.Name, limitOf(m.spec.FailureLimit), u.whyFirstPassed(m))
	case m.Count == 0:
		return fmt.Sprintf("the update ends after %s of metric %s, before consecutiveErrorLimit is exceeded",
			plural.Count(int(m.Error), "error"), m.Name)
	case m.isScripted():
		return m.whyScriptedPassed()
	case m.cannotFail():
		return fmt.Sprintf("the condition of metric %s cannot fail for any value from 0 upwards", m.Name)
	case !slices.ContainsFunc(m.Measurements, hasData):
		return fmt.Sprintf("metric %s has no data (%s), and its condition accepts that%s", m.Name, last.Value, u.whyNoData(m))
	}
	if causes := u.dilutionOf(m); causes != "" && s != symptomAny && s != symptomCrashes && !showsErrorRate(last.Value, errorPercent) {
		return fmt.Sprintf("%s (metric %s measured %s)", causes, m.Name, formatMeasured(last.Value))
	}
	return fmt.Sprintf("metric %s measured %s, which its condition accepts", m.Name, formatMeasured(last.Value))
}

// whyFirstPassed explains the measurements that passed before a metric's first failure, or returns "".
func (u *recordedUpdate) whyFirstPassed(m recordedMetric) string {
	n := slices.IndexFunc(m.Measurements, func(one v1alpha1.Measurement) bool { return one.Phase != v1alpha1.AnalysisPhaseSuccessful })
	queries := u.queriesOf(m)
	if n <= 0 || len(queries) != len(m.Measurements) { // the controller keeps only the latest measurements
		return ""
	}
	text := "; the first passed"
	if n > 1 {
		text = fmt.Sprintf("; the first %d passed", n)
	}
	last := queries[n-1]
	query, _ := u.rules.Expand(last.Text)
	switch {
	case !hasData(m.Measurements[n-1]):
		return text + " without data"
	case query.Window > time.Duration(last.SimulatedNS-queries[0].SimulatedNS):
		return fmt.Sprintf("%s because the range window of %s still covered the time before the analysis", text, formatSimulated(query.Window))
	case last.MixesVersions:
		return text + " because the query also covers the stable version"
	}
	return text + " with a value of " + formatMeasured(m.Measurements[n-1].Value)
}

// whyNoData explains why a metric's queries had no data, or returns "".
func (u *recordedUpdate) whyNoData(m recordedMetric) string {
	if reason := u.scrapeGapOf(m); reason != "" {
		return "; " + reason
	}
	if !u.isBlueGreen && len(u.queries) > 0 && !slices.ContainsFunc(u.queries, func(q series.Query) bool {
		return len(q.PercentByVersion) == 0 || q.PercentByVersion[u.version] > 0
	}) {
		return "; the new version receives no production traffic before it is promoted"
	}
	return ""
}

// scrapeGapOf names a range window of a metric that is too short for the scrape interval, or returns "".
func (u *recordedUpdate) scrapeGapOf(m recordedMetric) string {
	query, _ := u.rules.Expand(m.spec.Provider.Prometheus.Query)
	for _, need := range query.Needs {
		if interval := u.scrape.IntervalOf(need.Metric).Duration; interval > need.LongestInterval {
			return fmt.Sprintf("the range window of %s has too few samples at a scrape interval of %s",
				formatSimulated(need.Window), formatSimulated(interval))
		}
	}
	return ""
}

// whyScriptedPassed explains why a scripted metric has no failed measurement although each should fail.
func (m recordedMetric) whyScriptedPassed() string {
	switch {
	case m.Inconclusive > 0:
		return fmt.Sprintf("%d of %s of metric %s were inconclusive, and inconclusiveLimit allows %d",
			m.Inconclusive, plural.Count(int(m.Count), "measurement"), m.Name, limitOf(m.spec.InconclusiveLimit))
	case m.Failed > 0:
		return fmt.Sprintf("metric %s has no failureLimit that stops it", m.Name)
	case m.spec.Provider.Job != nil:
		return fmt.Sprintf("the update ends before the Job of metric %s does", m.Name)
	case !m.hasConditions():
		return fmt.Sprintf("metric %s has no condition, so every value passes", m.Name)
	}
	return fmt.Sprintf("the condition of metric %s cannot fail for any value from 0 upwards", m.Name)
}

// dilutionOf returns what kept a metric's last query from showing the new version's requests, or "".
func (u *recordedUpdate) dilutionOf(m recordedMetric) string {
	queries := u.queriesOf(m)
	if len(queries) == 0 {
		return ""
	}
	var causes []string
	// A background analysis may take its last measurement when the new version has all the traffic.
	if isAverage(queries[0].Text) && slices.ContainsFunc(queries, func(q series.Query) bool { return q.MixesVersions && len(q.Values) == 1 }) {
		causes = append(causes, "the query averages it with the stable version")
	}
	if gap := u.scrapeGapOf(m); gap != "" {
		causes = append(causes, gap)
	}
	last := queries[len(queries)-1]
	age := time.Duration(last.SimulatedNS) - u.start
	query, _ := u.rules.Expand(last.Text)
	if scrapeInterval, _ := u.scrape.Intervals(); m.Count == 1 && age < scrapeInterval {
		causes = append(causes, fmt.Sprintf("the only measurement is taken %s after the update starts", formatSimulated(age)))
	} else if query.Window > age && (isAverage(last.Text) || perSecond.MatchString(last.Text)) {
		causes = append(causes, fmt.Sprintf("the range window of %s is longer than the %s that the update had lasted",
			formatSimulated(query.Window), formatSimulated(age)))
	}
	return strings.Join(causes, ", and ")
}

var (
	quotedText = regexp.MustCompile(`"[^"]*"|'[^']*'`)
	// averaging matches a division, a mean, a quantile, or a recording rule, which may have one of these.
	averaging = regexp.MustCompile(`/|avg|quantile|[a-z]:[a-z]`)
	// perSecond matches a rate, which is a mean over its range window.
	perSecond = regexp.MustCompile(`\brate\s*\(`)
)

// isAverage reports whether healthy requests can dilute the result of a query. They do not change a count of errors.
func isAverage(query string) bool {
	return averaging.MatchString(quotedText.ReplaceAllString(query, ""))
}

// showsErrorRate reports whether a measured value is about the error rate or the success rate, as a
// fraction or in percent.
func showsErrorRate(value string, percent float64) bool {
	v, err := strconv.ParseFloat(strings.Trim(value, "[]"), 64)
	return err == nil && slices.ContainsFunc([]float64{v, 100 - v, 100 * v, 100 - 100*v}, func(measured float64) bool {
		return math.Abs(measured-percent) < percent/20
	})
}

var numberPattern = regexp.MustCompile(`\d*\.?\d+(?:[eE][-+]?\d+)?`)

// cannotFail reports whether the metric's conditions accept values around each number that they
// contain, and at both ends of the range of a rate, ratio or duration.
func (m recordedMetric) cannotFail() bool {
	probes := []float64{0, 1e-12, 1e12}
	for _, text := range numberPattern.FindAllString(m.spec.SuccessCondition+" "+m.spec.FailureCondition, -1) {
		n, _ := strconv.ParseFloat(text, 64)
		probes = append(probes, n*0.999, n, n*1.001)
	}
	return !slices.ContainsFunc(probes, func(v float64) bool { return m.evaluate(v) != v1alpha1.AnalysisPhaseSuccessful })
}

// evaluate returns the phase of a measurement of one value, of the type that the last one had.
func (m recordedMetric) evaluate(value float64) v1alpha1.AnalysisPhase {
	var result any = []float64{value}
	if last := m.lastMeasurement().Value; last != "" && !strings.HasPrefix(last, "[") {
		result = value
	}
	return new(metriceval.Evaluator).Phase(result, m.spec)
}

// formatMeasured shortens the value of a measurement to four significant digits.
func formatMeasured(value string) string {
	if v, err := strconv.ParseFloat(strings.Trim(value, "[]"), 64); err == nil {
		return strconv.FormatFloat(v, 'g', max(4, len(strconv.Itoa(int(v)))), 64)
	}
	return fmt.Sprintf("%.60s", value)
}

func formatSimulated(d time.Duration) string {
	if d >= 5*time.Minute {
		return fmt.Sprintf("%.0f min", d.Minutes())
	}
	return fmt.Sprintf("%.0f s", d.Seconds())
}
