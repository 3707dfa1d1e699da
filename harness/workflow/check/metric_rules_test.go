package check_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

const (
	healthArgs     = "args: [{name: service, value: cart}]"
	backgroundOnly = "canary: {analysis: {templates: [{templateName: health}], " + healthArgs + "}, steps: [{setWeight: 50}, {pause: {}}]}"
	healthStep     = "{analysis: {templates: [{templateName: health}], " + healthArgs + "}}"
	stepOnly       = "canary: {steps: [{setWeight: 50}, " + healthStep + "]}"
	experimentOnly = "canary: {steps: [{experiment: {duration: 10m, templates: [{name: new, specRef: canary}], " +
		"analyses: [{name: health, templateName: health, " + healthArgs + "}]}}]}"
)

// healthTemplate is valid. After a cartRollout, its metric starts on line 16, and its query on line 24.
const healthTemplate = `apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: health}
spec:
  args: [{name: service}]
  metrics:
  - name: errors
    initialDelay: 1m
    interval: 30s
    count: 5
    failureLimit: 2
    successCondition: len(result) == 0 || isNaN(result[0]) || result[0] < 0.2
    provider:
      prometheus:
        query: |
          sum(rate(requests_total{service="{{args.service}}",code=~"5.."}[1m]))
          / sum(rate(requests_total{service="{{args.service}}"}[1m]))
---
`

func analysedBy(strategy string) string {
	return cartRollout("replicas: 10", cartPod, strategy) + healthTemplate
}

func analysisProblems(r *findings.Report) []findings.Finding {
	return lists.Filter(slices.Concat(r.Findings, r.Advisories), func(f findings.Finding) bool {
		return strings.HasPrefix(string(f.Rule), "analysis-") && string(f.Rule) != "analysis-retry" && string(f.Rule) != "analysis-inconclusive" ||
			f.Rule == "broken-reference" || f.Rule == "experiment-duration"
	})
}

func TestAnalysesThatCannotWork(t *testing.T) {
	t.Parallel()
	const broken, query, never = "error broken-reference:", "error analysis-query:24", "error analysis-never-fails:"
	const weight, low, canary = "setWeight: 50", "setWeight: 10", `service="{{args.service}}"`
	const monitor = "[1m]))\n---\napiVersion: monitoring.coreos.com/v1\nkind: PodMonitor\nmetadata: {name: cart}\n" +
		"spec: {selector: {matchLabels: {app: cart}}, podMetricsEndpoints: [{interval: 1m}]}\n"
	for name, c := range map[string]struct {
		strategy string
		edits    []string
		// want lists the findings, and fix is a part of the first one's verified diff.
		want, fix string
	}{
		"valid in the background":    {backgroundOnly, nil, "", ""},
		"valid as a step":            {stepOnly, nil, "", ""},
		"valid in an Experiment":     {experimentOnly, nil, "", ""},
		"a misspelt argument":        {backgroundOnly, []string{"args.service", "args.servce"}, broken + "24", "{{args.service}}"},
		"the same in a step":         {stepOnly, []string{"args.service", "args.servce"}, broken + "24", "{{args.service}}"},
		"a missing brace":            {backgroundOnly, []string{"service}}", "service}"}, broken + "24", "{{args.service}}"},
		"a missing prefix":           {experimentOnly, []string{"{{args.", "{{"}, broken + "24", "{{args.service}}"},
		"a pipeline's variable":      {backgroundOnly, []string{"args.service", " .Values.name "}, "", ""},
		"a misspelt passed name":     {experimentOnly, []string{"service, value", "servce, value"}, broken + "8", "name: service"},
		"an unknown pod template":    {experimentOnly, []string{"value: cart", "value: '{{templates.old.podTemplateHash}}'"}, broken + "8", ""},
		"a number as interval":       {backgroundOnly, []string{"30s", "60"}, broken + "18", "interval: 60s"},
		"an interval in words":       {experimentOnly, []string{"30s", "2 min"}, broken + "18", "interval: 2m"},
		"a step without a count":     {stepOnly, []string{"    count: 5\n", ""}, broken + "18", "count: 5"},
		"a misspelt field":           {backgroundOnly, []string{"failureLimit", "failurelimit"}, broken + "20", "failureLimit: 2"},
		"a field of a later release": {backgroundOnly, []string{"initialDelay", "warmUp"}, "", ""},
		"a limit above the count":    {stepOnly, []string{"Limit: 2", "Limit: 6"}, broken + "20", "failureLimit: 4"},
		"a limit equal to it":        {stepOnly, []string{"Limit: 2", "Limit: 5"}, never + "20", "failureLimit: 4"},
		"one measurement":            {stepOnly, []string{"    interval: 30s\n    count: 5\n", ""}, never + "18", "failureLimit: 0"},
		"no count":                   {backgroundOnly, []string{"count: 5", "count: 0"}, "", ""},
		"a placeholder as count":     {backgroundOnly, []string{"count: 5", "count: ${COUNT}"}, "", ""},
		"a Job":                      {stepOnly, []string{"count: 5", "count: 2", "prometheus:", "job:"}, never + "20", "failureLimit: 1"},
		"no condition":               {stepOnly, []string{"successCondition", "#"}, never + "16", ""},
		"a percentage for a ratio":   {stepOnly, []string{"< 0.2", "< 5"}, never + "21", ""},
		"a missing parenthesis":      {stepOnly, []string{`5.."}[1m]))`, `5.."}[1m])`}, query, `5.."}[1m]))`},
		"a missing range":            {stepOnly, []string{"[1m]", ""}, query, ""},
		"the same in MetricsQL":      {stepOnly, []string{"[1m]", "", "query:", "address: http://vmsingle:8429\n        query:"}, "", ""},
		"a native histogram":         {stepOnly, []string{"sum(", "histogram_count("}, "", ""},
		"a range in seconds":         {stepOnly, []string{"[1m]", "[120]"}, "", ""},
		"first_over_time":            {stepOnly, []string{"rate(", "first_over_time("}, "", ""},
		"a quoted label name":        {stepOnly, []string{"code=~", `"http.status_code"=~`}, "", ""},
		"holt_winters":               {stepOnly, []string{"rate(", "holt_winters(", "[1m]", "[1m], 0.5, 0.5"}, "warning analysis-query:24", ""},
		"a whole number as bound":    {stepOnly, []string{"requests_total", "latency_seconds_bucket", `code=~"5.."`, `le="1"`}, "warning analysis-query:24", ""},
		"both spellings of it":       {stepOnly, []string{"requests_total", "latency_seconds_bucket", `code=~"5.."`, `le=~"1|1.0"`}, "", ""},
		"a placeholder as range":     {stepOnly, []string{"[1m]", "[${RANGE}]"}, "", ""},
		"a diluted step":             {stepOnly, []string{weight, low}, "error analysis-diluted:21", "result[0] < 0.02"},
		"a diluted background":       {backgroundOnly, []string{weight, low}, "error analysis-diluted:21", "result[0] < 0.02"},
		"a diluted success rate":     {stepOnly, []string{weight, low, "code=~", "code!~", "< 0.2", ">= 0.8"}, "error analysis-diluted:21", ">= 0.98"},
		"exactly the threshold":      {stepOnly, []string{weight, "setWeight: 20"}, "warning analysis-diluted:21", "< 0.04"},
		"few pods raise the share":   {stepOnly, []string{weight, low, "replicas: 10", "replicas: 2"}, "", ""},
		"a later, higher weight":     {backgroundOnly, []string{"{setWeight: 50}", "{setWeight: 10}, {setWeight: 50}"}, "", ""},
		"the canary's Service":       {stepOnly, []string{weight, low, "value: cart", "value: next", "steps:", "canaryService: next, steps:"}, "", ""},
		"the canary's hash":          {stepOnly, []string{weight, low, "value: cart", "valueFrom: {podTemplateHashValue: Latest}"}, "", ""},
		"an unknown label":           {stepOnly, []string{weight, low, canary, `build="7"`}, "", ""},
		"a series for each pod":      {stepOnly, []string{weight, low, "sum(", "sum by (pod) ("}, "", ""},
		"a short range":              {stepOnly, []string{"[1m]", "[20s]"}, "warning analysis-window:24", "[1m]"},
		"a long scrape interval":     {stepOnly, []string{"[1m]))\n---\n", monitor}, "warning analysis-window:24", "[4m]"},
		"a short Experiment":         {experimentOnly, []string{"10m", "2m"}, "warning experiment-duration:8", "requiredForCompletion: true"},
		"the same without a count":   {experimentOnly, []string{"10m", "2m", "count: 5", "count: 0"}, "warning experiment-duration:8", "180s"},
		"an Experiment that waits":   {experimentOnly, []string{"10m", "2m", "templateName:", "requiredForCompletion: true, templateName:"}, "", ""},
	} {
		text := analysedBy(c.strategy)
		for pair := range slices.Chunk(c.edits, 2) {
			text = strings.ReplaceAll(text, pair[0], pair[1])
		}
		found := analysisProblems(checkFile(t, text))
		if got := severitiesAndLines(&findings.Report{Findings: found}); got != c.want {
			t.Errorf("%s: got %q, want %q: %+v", name, got, c.want, found)
		} else if c.fix != "" && (len(found[0].Fixes) == 0 || !strings.Contains(found[0].Fixes[0].Diff, c.fix)) {
			t.Errorf("%s: want a diff with %q, got %+v", name, c.fix, found[0].Fixes)
		}
	}
}

func TestInconclusiveIsReportedOnlyIfItCanOccur(t *testing.T) {
	t.Parallel()
	const strategy = "canary: {analysis: {templates: [{templateName: health}], " + healthArgs + "}, " +
		"steps: [{setWeight: 50}, {pause: {duration: 1m}}, {setWeight: 90}, {pause: {duration: 1m}}]}"
	ro := cartRollout("replicas: 1", cartPod, strategy)
	for template, want := range map[string]bool{
		healthTemplate: false,
		strings.Replace(healthTemplate, "initialDelay: 1m", "failureCondition: 'any(result, # > 0.5)'", 1): true,
		strings.Replace(healthTemplate, "initialDelay: 1m", "consecutiveSuccessLimit: 2", 1):               true,
		"": true,
	} {
		if got := severitiesAndLines(checked(t, "v1.8.2", ro+template), "analysis-inconclusive"); (got != "") != want {
			t.Errorf("got %q for\n%s", got, template)
		}
	}
}

func TestMissingTemplates(t *testing.T) {
	t.Parallel()
	application := func(name string) string {
		return blockObject("argoproj.io/v1alpha1", "Application", name,
			"source: {repoURL: 'https://git.example/deploy.git', path: "+name+"}, destination: {namespace: shop}")
	}
	for name, c := range map[string]struct {
		reference string
		files     map[string]string
		want      string
	}{
		"left out of the kustomization":  {"health", map[string]string{"cart/health.yaml": healthTemplate}, "error"},
		"nowhere in a GitOps repository": {"health", map[string]string{"apps.yaml": application("cart")}, "error"},
		"deployed by an unknown tool":    {"health", map[string]string{}, "warning"},
		"deployed by another Application": {"health", map[string]string{"apps.yaml": application("cart") + application("shared"),
			"shared/health.yaml": healthTemplate}, ""},
		"a cluster's template": {"health, clusterScope: true", map[string]string{"apps.yaml": application("cart")}, ""},
	} {
		c.files["cart/kustomization.yaml"] = "namespace: shop\nresources: [rollout.yaml]\n"
		c.files["cart/rollout.yaml"] = cartServices("cart") +
			cartRollout("replicas: 10", cartPod, strings.Replace(stepOnly, "templateName: health", "templateName: "+c.reference, 1))
		r := checkedFiles(t, c.files)
		if got, _, _ := strings.Cut(severitiesAndLines(r, "broken-reference"), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if isRead := c.files["shared/health.yaml"] != ""; isRead == (len(r.Coverage.Partial) > 0) {
			t.Errorf("%s: checked in part: %v", name, r.Coverage.Partial)
		}
	}
}

// breakOneField returns the template with a random mistake in one line.
func breakOneField(random *rand.Rand, template string) string {
	lines := strings.Split(template, "\n")
	const first, last = 4, 16 // from the arguments to the end of the query
	at := first + random.IntN(last-first+1)
	drop := func(text, oneOf string) string {
		var places []int
		for i, c := range text {
			if strings.ContainsRune(oneOf, c) {
				places = append(places, i)
			}
		}
		if places == nil {
			return text
		}
		i := places[random.IntN(len(places))]
		return text[:i] + text[i+1:]
	}
	const letters = "abcdefghijklmnopqrstuvwxyz"
	key, value, isField := strings.Cut(lines[at], ":")
	switch kind := random.IntN(3); {
	case !isField && kind == 0:
		lines[at] = strings.Replace(key, "args.service", drop("args.service", letters), 1)
	case !isField:
		lines[at] = drop(key, `()[]{}"`)
	case kind == 0 || value == "" || value == " |":
		lines[at] = drop(key, letters) + ":" + value
	case kind == 1:
		lines[at] = key + ":" + drop(value, letters)
	default:
		lines[at] = key + ": " + []string{"60", "-2", "true", "[]", "soon", "''"}[random.IntN(6)]
	}
	return strings.Join(lines, "\n")
}

// A mistake may hide warnings only if it is reported as an error.
func TestBreakingATemplateIsNeverGreener(t *testing.T) {
	t.Parallel()
	random, tries := rand.New(rand.NewPCG(1, 2)), 20
	if tier.Long.Enabled() {
		tries = 100
	}
	template := strings.Replace(healthTemplate, "len(result) == 0 || isNaN(result[0]) || ", "", 1)
	for _, strategy := range []string{backgroundOnly, stepOnly, experimentOnly} {
		ro := cartRollout("replicas: 10", cartPod, strategy)
		rules := func(template string) []string {
			return lists.Map(analysisProblems(checked(t, "v1.8.2", ro+template)), func(f findings.Finding) string {
				return fmt.Sprint(f.Severity, " ", f.Rule)
			})
		}
		before := rules(template)
		if !slices.Equal(before, []string{"warning analysis-empty", "warning analysis-nan"}) {
			t.Fatalf("the valid template has %v", before)
		}
		for range tries {
			broken := breakOneField(random, template)
			after := rules(broken)
			hasError := slices.ContainsFunc(after, func(f string) bool { return strings.HasPrefix(f, "error") })
			if !hasError && slices.ContainsFunc(before, func(f string) bool { return !slices.Contains(after, f) }) {
				changed := lists.Filter(strings.Split(broken, "\n"), func(line string) bool { return !strings.Contains(template, line+"\n") })
				t.Errorf("only %v after %q in %.30s", after, changed, strategy)
			}
		}
	}
}
