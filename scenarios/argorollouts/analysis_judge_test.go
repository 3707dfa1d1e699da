package argorollouts_test

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/argorollouts/analysis"
)

// Recordings of real runs, reduced to the records that the judge reads.
const (
	allCases = "analysis/testdata/all-cases" // the sample Rollout
	averages = "analysis/testdata/averages"  // averages.yaml with case=errors
)

type analysisAlteration func(*enginetest.Recording)

// during returns the records of a script step.
func during(rc *enginetest.Recording, step string) []recording.Record {
	records := rc.Records[rc.IndexOfStepStart(step)+1:]
	return records[:slices.IndexFunc(records, func(r recording.Record) bool { return r.Step != nil })]
}

// replace rewrites the JSON of a resource's objects during a step.
func replace(step, resource, pattern, replacement string) analysisAlteration {
	return func(rc *enginetest.Recording) {
		re := regexp.MustCompile(pattern)
		for _, r := range during(rc, step) {
			if o := r.Object; o != nil && o.Resource == resource {
				o.Body = re.ReplaceAll(o.Body, []byte(replacement))
			}
		}
	}
}

func inRuns(c analysis.Case, pattern, replacement string) analysisAlteration {
	return replace(c.Step(), recording.ResourceAnalysisRuns, pattern, replacement)
}

// promote turns the abort in a step into a promotion.
func promote(step string) analysisAlteration {
	return func(rc *enginetest.Recording) {
		start := rc.IndexOfStepStart(step)
		for i, r := range during(rc, step) {
			if r.Object != nil && bytes.Contains(r.Object.Body, []byte(`"abort":true`)) {
				rc.SetObjectField(start+1+i, false, "status", "abort")
				rc.SetObjectField(start+1+i, series.DecodeView(r.Object.Body).Status.CurrentPodHash, "status", "stableRS")
			}
		}
	}
}

func changeQueries(change func(*recording.Query)) analysisAlteration {
	return func(rc *enginetest.Recording) {
		for _, r := range rc.Records {
			if r.Query != nil {
				change(r.Query)
			}
		}
	}
}

func verdictOf(t *testing.T, dir string, alterations ...analysisAlteration) judge.Verdict {
	t.Helper()
	rc := enginetest.Load(t, dir)
	for _, alter := range alterations {
		alter(rc)
	}
	return rc.Verdict()
}

func TestTamperingBreaksClaims(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, allCases, averages)
	enginetest.AssertTamperingBreaks(t, "a metric fails within its limit", allCases,
		inRuns(analysis.CaseErrors, `"failureLimit":1`, `"failureLimit":5`), "metric-phases")
	enginetest.AssertTamperingBreaks(t, "a metric passes beyond its limit", allCases,
		inRuns(analysis.CaseErrors, `"phase":"Failed"`, `"phase":"Successful"`), "metric-phases")
	enginetest.AssertTamperingBreaks(t, "a failed update is promoted", allCases, promote(analysis.CaseErrors.Step()), "failure-aborts")
	enginetest.AssertTamperingBreaks(t, "a rollback is analysed", allCases, func(rc *enginetest.Recording) {
		run := rc.IndexOfObject(recording.ResourceAnalysisRuns, 0, func(*recording.Object, *series.ObjectView) bool { return true })
		rc.InsertModifiedCopy(rc.IndexOfStepStart(analysis.CaseRollback.Step()), run, func(o *recording.Object) { o.Name += "-again" })
	}, "rollback-skips-analysis")
}

func TestTamperingBreaksGuards(t *testing.T) {
	t.Parallel()
	forbid := func(guard string) analysisAlteration {
		return func(rc *enginetest.Recording) { rc.Header.Guards = map[string]float64{guard: 0} }
	}
	for name, c := range map[string]struct {
		alterations      []analysisAlteration
		broken, sentence string
	}{
		"unchanged": {nil, "", "a canary with 20 % errors is aborted after 110 s at weight 10 %"},
		"a healthy canary is aborted": {[]analysisAlteration{
			inRuns(analysis.CaseHealthy, `"phase":"Successful"`, `"phase":"Failed"`),
			replace(analysis.CaseHealthy.Step(), recording.ResourceRollouts, `"currentStepIndex":3`, `"abort":true`),
		}, "healthy-stopped errors-missed slow-missed", "; successCondition is "},
		"errors are promoted": {[]analysisAlteration{promote(analysis.CaseErrors.Step())},
			"errors-missed missed-error-rate", "is promoted: metric success-rate is Failed, but the controller did not act on it"},
		"an error is not a catch": {[]analysisAlteration{inRuns(analysis.CaseErrors, `"phase":"Failed"`, `"phase":"Error"`)},
			"errors-missed missed-error-rate", "is aborted, but not for that reason"},
		"missing data is not a catch": {[]analysisAlteration{inRuns(analysis.CaseErrors, `"value":"[^"]*]"`, `"value":"[]"`)},
			"errors-missed missed-error-rate", "is Failed without data"},
		"a slow canary is promoted": {[]analysisAlteration{promote(analysis.CaseSlow.Step())}, "slow-missed", "responds in 2s instead of 50ms is promoted"},
		"NaN is not expected": {[]analysisAlteration{inRuns(analysis.CaseNoTraffic, `len\(result\) \S+ 0 \S+ `, "")},
			"no-traffic-aborted", "without traffic, a canary is aborted"},
		"promoted without traffic": {[]analysisAlteration{promote(analysis.CaseNoTraffic.Step()), forbid("no-traffic-promoted")},
			"no-traffic-promoted", "without traffic, a canary is promoted untested"},
		"promoted without Prometheus": {[]analysisAlteration{promote(analysis.CasePrometheusDown.Step())},
			"prometheus-down-promoted", "while Prometheus is down, a canary is promoted untested"},
		"a rollback must be analysed": {[]analysisAlteration{forbid("rollback-promoted")}, "rollback-promoted", "no analysis runs inside rollbackWindow"},
		"every rate must be caught": {[]analysisAlteration{forbid("missed-error-rate")},
			"missed-error-rate", "the smallest error rate that is caught is 5 %; 2 % is not"},
		"no metric for latency": {[]analysisAlteration{promote(analysis.CaseSlow.Step()), func(rc *enginetest.Recording) {
			for _, r := range rc.Records {
				if r.Object != nil {
					r.Object.Body = bytes.ReplaceAll(r.Object.Body, []byte("_bucket"), []byte("_count"))
				}
			}
		}}, "", "a canary with 20 % errors is aborted"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := verdictOf(t, allCases, c.alterations...)
			var broken []string
			for _, g := range v.Guards {
				if g.Status != judge.StatusHeld {
					broken = append(broken, g.ID+strings.TrimPrefix(string(g.Status), string(judge.StatusBroken)))
				}
			}
			if got := strings.Join(broken, " "); got != c.broken || !strings.Contains(report.HeadlineOf(v).Sentence, c.sentence) {
				t.Errorf("broken guards %q, want %q; headline %q, want %q", got, c.broken, report.HeadlineOf(v).Sentence, c.sentence)
			}
		})
	}
}

func TestReasonsFollowTheEvidence(t *testing.T) {
	t.Parallel()
	edit := func(pattern, replacement string) analysisAlteration {
		return inRuns(analysis.CaseErrors, pattern, replacement)
	}
	unmixed := changeQueries(func(q *recording.Query) { q.MixesVersions = false })
	longWindow := changeQueries(func(q *recording.Query) { q.Text = strings.ReplaceAll(q.Text, "[1m]", "[30m]") })
	const errorCount = "sum(delta(request_errors_total[10s]))"
	const errorRate = "sum(rate(request_errors_total[20m]))"
	countErrors := edit(`"query":"(\\.|[^"\\])*"`, `"query":"`+errorCount+`"`)
	for want, alterations := range map[string][]analysisAlteration{
		"the query averages it with the stable version (metric requests measured 0.98)": nil,
		"metric requests measured 0.98, which its condition accepts":                    {unmixed},
		"metric requests measured 0.8, which its condition accepts":                     {edit(`"value":"\[0[^"]*"`, `"value":"[0.8]"`)},
		"the range window of 30 min is longer than the":                                 {unmixed, longWindow, edit(`\[1m\]`, "[30m]")},
		"the condition of metric requests cannot fail":                                  {edit(`= 0\.97`, "= 0")},
		"1 of 3 measurements of metric requests failed, and failureLimit":               {edit(`"successful":3`, `"failed":1`)},
		"metric requests has no data ([NaN])":                                           {edit(`"value":"\[0[^"]*"`, `"value":"[NaN]"`)},
		"metric requests is a dry run":                                                  {edit(`"successful":3`, `"dryRun":true`)},
		"the update ends before metric requests takes a measurement":                    {edit(`"metricResults"`, `"ignored"`)},
		"no Prometheus metric looks at errors":                                          {edit(`,response_code!~\\"5\.\.\\"`, "")},
		"the range window of 10 s has too few samples at a scrape interval of 15 s (": {countErrors,
			changeQueries(func(q *recording.Query) { q.Text = errorCount })},
		"the range window of 20 min is longer than the": {unmixed, edit(`"query":"(\\.|[^"\\])*"`, `"query":"`+errorRate+`"`),
			changeQueries(func(q *recording.Query) { q.Text = errorRate })},
		"no analysis ran": {func(rc *enginetest.Recording) {
			rc.KeepRecordsWhere(func(_ int, r *recording.Record) bool {
				return r.Object == nil || r.Object.Resource != recording.ResourceAnalysisRuns
			})
		}},
	} {
		h := report.HeadlineOf(verdictOf(t, averages, alterations...))
		if h.Word != report.WordUnsafe || !strings.HasPrefix(h.Sentence, "shop/checkout: a canary with 20 % errors is promoted: "+want) {
			t.Errorf("got %s %s, want the reason %q", h.Word, h.Sentence, want)
		}
	}
}

func TestUntrustworthyRunsAreInconclusive(t *testing.T) {
	t.Parallel()
	for want, alter := range map[string]analysisAlteration{
		"does not export: app_errors (unknown metric); correct the query": func(rc *enginetest.Recording) {
			query := rc.Records[slices.IndexFunc(rc.Records, func(r recording.Record) bool { return r.Query != nil })].Query
			last := rc.Records[len(rc.Records)-1]
			for _, selector := range []string{`app_errors{code="500"}`, "app_errors"} {
				rc.Records = append(rc.Records, recording.Record{ReceivedNS: last.ReceivedNS,
					UnknownSelector: &recording.UnknownSelector{Query: query.Text, Selector: selector, Reason: "unknown metric"}})
			}
		},
		"other providers were not run and might have stopped it: health/requests": func(rc *enginetest.Recording) {
			rc.Header.Params = bytes.ReplaceAll(rc.Header.Params, []byte(`"prometheus":`), []byte(`"web":`))
		},
		"neither promoted nor aborted": func(rc *enginetest.Recording) {
			for _, r := range rc.Records {
				if r.Object != nil {
					r.Object.Body = bytes.ReplaceAll(r.Object.Body, []byte(`"stableRS"`), []byte(`"ignored"`))
				}
			}
		},
		"aborted, and no metric decided that": replace(analysis.CaseErrors.Step(), recording.ResourceRollouts, `"currentStepIndex":2`, `"abort":true`),
	} {
		v := verdictOf(t, averages, alter)
		if h := report.HeadlineOf(v); h.Word != report.WordInconclusive || !strings.Contains(strings.Join(v.Reasons, "\n"), want) {
			t.Errorf("got %s %q, want %q", h.Word, v.Reasons, want)
		}
		if mayHelp := strings.Contains(want, "aborted"); v.Guards[0].IsLasting == mayHelp {
			t.Errorf("%q: another run may help: got %t, want %t", want, !v.Guards[0].IsLasting, mayHelp)
		}
	}
}

func TestARejectedAnalysisIsUnsafe(t *testing.T) {
	t.Parallel()
	const message = "the controller rejects the Rollout: InvalidSpec"
	h := report.HeadlineOf(verdictOf(t, averages, func(rc *enginetest.Recording) {
		for _, r := range rc.Records {
			if r.Step != nil && strings.HasPrefix(r.Step.Name, "prepare ") {
				r.Step.Name = "rejected"
			} else if r.Step != nil && r.Step.Name == analysis.CaseErrors.Step() {
				r.Step.Error = message
			}
		}
	}))
	if h.Word != report.WordUnsafe || !strings.HasSuffix(h.Sentence, message) {
		t.Errorf("got %s %s", h.Word, h.Sentence)
	}
}
