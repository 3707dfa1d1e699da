package analysis

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/manifest/metriceval"
	"reckon.dev/reckon/harness/recording/series"
)

func TestScriptedResultsPassAndFailTheConditions(t *testing.T) {
	const pass, fail, broken = v1alpha1.AnalysisPhaseSuccessful, v1alpha1.AnalysisPhaseFailed, v1alpha1.AnalysisPhaseError
	for _, c := range []struct {
		provider, success, failure string
		good, bad                  v1alpha1.AnalysisPhase
	}{
		{"datadog", "default(result, 0) <= 0.01", "", pass, fail},
		{"datadog", "", "result > -5", pass, fail},
		{"datadog", "result >= 0", "", pass, pass},
		{"datadog", "result[0] < 1", "", broken, broken},
		{"datadog", "result <", "", broken, broken},
		{"datadog", "", "", pass, pass},
		{"datadog", "result < 1", "result < 0", pass, v1alpha1.AnalysisPhaseInconclusive},
		{"graphite", "len(result) > 0 && result[0] < 500", "", pass, fail},
		{"web", `result.ok && result.data.status in ["UP", "OK"] && asFloat(result.rate) > 0.9`, "", pass, fail},
		{"web", `result == "ok"`, "", pass, fail},
		{"web", "len(result.errors) == 0", "", pass, fail},
		{"newRelic", "result.errors / result.total < 0.05", "", pass, fail},
		{"cloudWatch", "all(result[0].Values, {# <= 0.01})", "", pass, fail},
	} {
		m := v1alpha1.Metric{SuccessCondition: c.success, FailureCondition: c.failure}
		if !isScriptable(m, resultShapes[c.provider]) {
			t.Errorf("%+v is not scriptable", c)
		}
		for outcome, want := range map[scriptedOutcome]v1alpha1.AnalysisPhase{measurementsPass: c.good, measurementsFail: c.bad} {
			response := measure(outcome, c.provider, m)
			var body struct{ Result any }
			if err := json.Unmarshal(response.Body.Bytes(), &body); err != nil {
				t.Fatal(err)
			}
			if got := new(metriceval.Evaluator).Phase(body.Result, m); got != want {
				t.Errorf("%+v: %v is %s, expected %s", c, body.Result, got, want)
			}
		}
	}
}

func measure(outcome scriptedOutcome, provider string, m v1alpha1.Metric) *httptest.ResponseRecorder {
	var s providerServer
	s.outcome.Store(int32(outcome))
	w, body := httptest.NewRecorder(), strings.NewReader(m.SuccessCondition+conditionSeparator+m.FailureCondition)
	s.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/"+provider, body))
	return w
}

func TestAWebMetricWithoutConditionsFailsByItsStatus(t *testing.T) {
	for outcome, want := range map[scriptedOutcome]int{measurementsPass: 200, measurementsFail: 503, providersDown: 503} {
		if got := measure(outcome, providerWeb, v1alpha1.Metric{}).Code; got != want {
			t.Errorf("outcome %d: status %d, expected %d", outcome, got, want)
		}
	}
}

func TestCasesFollowTheProviders(t *testing.T) {
	for provider, want := range map[string][]Case{
		"wavefront:": {CaseHealthy, CaseErrors, CasePrometheusDown},
		"job:":       {CaseHealthy, CaseErrors},
	} {
		p, err := planFile(t, "correct", "prometheus:", provider)
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.DeleteFunc(p.Cases(), func(c Case) bool { return c == CaseRollback }); !slices.Equal(got, want) {
			t.Errorf("%s %v, expected %v", provider, got, want)
		}
		if stored, _ := json.Marshal(p); strings.Contains(string(stored), ":9090") {
			t.Errorf("%s the address is stored", provider)
		}
	}
	p, err := planFile(t, "blue-green")
	if err != nil {
		t.Fatal(err)
	}
	p.Case = CaseBasic
	if got := p.Cases(); !slices.Equal(got, []Case{CaseHealthy, CaseErrors, CaseFailedMeasurements}) ||
		p.scriptedOutcomeOf(CaseErrors) != measurementsPass {
		t.Errorf("next to Prometheus, scripted metrics must fail in a case of their own; got %v", got)
	}
}

func TestInvalidAnalysesRunUnchanged(t *testing.T) {
	for _, edit := range [][2]string{
		{"interval: 30s", `interval: "60"`}, {"interval: 30s", "interval: 1d"}, {"count:", "#"}, {"interval:", "#"},
		{"[1m]", "[{{args.typo}}]"}, {"http://127.0.0.1:9090", `"{{args.typo}}"`},
	} {
		p, err := planFile(t, "correct", edit[0], edit[1])
		if err != nil || !p.HasInvalidAnalysis {
			t.Fatalf("%q: expected a run of an invalid analysis; got the error %v", edit, err)
		}
		applied, _ := json.Marshal(p.objectsToApply().Objects)
		for _, mistake := range []string{`"60"`, "1d", "{{args.typo}}"} {
			if strings.Contains(edit[1], mistake) && !strings.Contains(string(applied), mistake) {
				t.Errorf("%s is not applied", mistake)
			}
		}
	}
}

func TestAnUnknownTemplateIsUntestable(t *testing.T) {
	_, err := planFile(t, "correct", "templateName: health", "templateName: other")
	if untestable, ok := errors.AsType[*UntestableError](err); !ok || !strings.HasPrefix(untestable.Reason, "AnalysisTemplate other") {
		t.Errorf("got %v", err)
	}
}

func TestPlainManifestsWithLeftoversAreTested(t *testing.T) {
	p, err := planFile(t, "correct", "{name: checkout, namespace: shop}", `{name: checkout, labels: {chart: "{{ .Chart.Name }}"}}`)
	if err != nil {
		t.Fatal(err)
	}
	if label := p.UserObjects().Workload().GetLabels()["chart"]; !strings.HasPrefix(label, "redacted-") || p.metricsNamespace() != "shop" {
		t.Errorf("label %q and namespace %q, expected a placeholder and that of the template", label, p.metricsNamespace())
	}
}

func TestAPauseIsSkippedOnceNothingCanChange(t *testing.T) {
	for _, c := range []struct {
		name, file   string
		edits        []string
		settledAfter time.Duration // in simulated time; negative if the pause is not skipped
	}{
		{"nothing is measured", "correct", []string{"duration: 1m", "duration: 30m"}, 0},
		{"indefinite", "correct", []string{"{duration: 1m}", "{}"}, -1},
		{"background", "correct", inBackground("count: 3", "#"), 2 * time.Minute},
		{"background with a count", "correct", inBackground(), 0},
		{"background with totals", "correct", inBackground("count: 3", "#", "rate(", "(", "[1m]", ""), -1},
	} {
		p, err := planFile(t, c.file, c.edits...)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		length, settledAfter := p.skippablePause(1)
		simulated := (settledAfter - idlePeriod) * time.Duration(p.ChosenSpeedup)
		if (length == 0) != (c.settledAfter < 0) || length > 0 && simulated != c.settledAfter {
			t.Errorf("%s: got a pause of %s that is settled after %s", c.name, length, simulated)
		}
	}
}

// inBackground returns the edits that give correct.yaml a long pause and a background analysis.
func inBackground(more ...string) []string {
	return append(more, "duration: 1m", "duration: 30m", "      - analysis:\n", "      analysis:\n")
}

func TestAnExperimentMayIgnoreAnAnalysisThatIsNotRequired(t *testing.T) {
	for required, isClaimed := range map[string]bool{"false": false, "true": true} {
		p, err := planFile(t, "correct", "- pause: {duration: 1m}", "- experiment: {duration: 1m, templates: [{name: a, specRef: canary}], "+
			"analyses: [{name: errors, templateName: health, args: [{name: service, value: a}], requiredForCompletion: "+required+"}]}")
		if err != nil {
			t.Fatal(err)
		}
		run := &v1alpha1.AnalysisRun{Status: v1alpha1.AnalysisRunStatus{Phase: v1alpha1.AnalysisPhaseFailed}}
		run.Name, run.OwnerReferences = "ex-errors", []metav1.OwnerReference{{Kind: "Experiment", Name: "ex", Controller: new(true)}}
		if got := p.ignoredFailure(&recordedUpdate{ending: promoted, runs: []*v1alpha1.AnalysisRun{run}}); (got != "") != isClaimed {
			t.Errorf("requiredForCompletion %s: got %q", required, got)
		}
	}
}

func TestAnAnalysisThatCannotRunIsACertainFailure(t *testing.T) {
	const message = "Unable to resolve metric arguments: failed to resolve {{args.servce}}"
	p := defaultParams()
	u := &recordedUpdate{ending: aborted,
		runs: []*v1alpha1.AnalysisRun{{Status: v1alpha1.AnalysisRunStatus{Phase: v1alpha1.AnalysisPhaseError, Message: message}}}}
	if caveat := p.inconclusiveReason(&series.Set{}, CaseHealthy, u); caveat != "" || !strings.HasSuffix(p.describe(CaseHealthy, u), message) {
		t.Errorf("got %q with the caveat %q", p.describe(CaseHealthy, u), caveat)
	}
}
