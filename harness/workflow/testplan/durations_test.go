package testplan

import (
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/scorecard"
)

func withProbe(workload, probe string) string {
	return strings.Replace(workload, "name: app,", "name: app, readinessProbe: {tcpSocket: {port: 80}, "+probe+"},", 1)
}

func TestRunsUseTheStartupTime(t *testing.T) {
	deployment := workloadYAML("Deployment", "web", 3, "paused: false") + serviceYAML("web", "web")
	hasty := strings.Replace(deployment, "paused: false", "progressDeadlineSeconds: 60", 1)
	const startup, delay = "startupTime", "spec.template.spec.containers[0].readinessProbe.initialDelaySeconds"
	for name, c := range map[string]struct {
		manifests, settings string
		isReal, isUnprobed  bool
		// value is what field is shortened to, if it is.
		field, value string
	}{
		"a Deployment": {manifests: withProbe(deployment, ""), settings: "2m", field: startup, value: "5s"},
		"no probe":     {manifests: deployment, settings: "2m", isUnprobed: true, field: startup, value: "5s"},
		"after a shorter delay": {manifests: withProbe(routedYAML(""), "") + ingressYAML("web"), settings: "2m",
			field: startup, value: "8s"},
		"beyond the deadline": {manifests: withProbe(hasty, ""), settings: "2m", field: startup},
		"a real probe": {manifests: withProbe(deployment, "initialDelaySeconds: 300"), settings: "4s",
			isReal: true, field: delay, value: "18s"},
		"a real start": {manifests: withProbe(deployment, "initialDelaySeconds: 300"), settings: "200s",
			isReal: true, field: startup},
		"a real probe of no use": {manifests: withProbe(deployment, "initialDelaySeconds: 300"), settings: "0s",
			isReal: true, field: delay},
	} {
		t.Run(name, func(t *testing.T) {
			q := inRepository(t, map[string]string{"web.yaml": c.manifests,
				".reckon.yaml": "assume: [{startupTime: " + c.settings + "}]"})
			q.All, q.Questions, q.Overrides.RealImages = true, []scorecard.Question{scorecard.QuestionUpdate}, c.isReal
			g, got := mustGenerate(t, q), ""
			for _, cell := range g.Plan.Cells {
				changes := cell.ShortenedTimes()
				if i := slices.IndexFunc(changes, func(s judge.Substitution) bool { return s.Field == c.field }); i >= 0 &&
					cell.RunsRealImages == c.isReal {
					got = changes[i].Applied
				}
			}
			if got != c.value || strings.Contains(string(g.Text), "unprobed: true") != c.isUnprobed {
				t.Errorf("%s is shortened to %q, want %q:\n%s", c.field, got, c.value, g.Text)
			}
		})
	}
}

func TestNoRunWaitsOutALongTimer(t *testing.T) {
	const experiment = "{experiment: {duration: 3h, templates: [{name: a, specRef: canary}]}}"
	const measured = "{experiment: {duration: 3h, templates: [{name: a, specRef: canary}], analyses: [{name: a, " +
		"templateName: errors}]}}"
	const analysis = "{templates: [{templateName: errors}]}"
	canary := func(spec, steps string) string {
		return strings.Replace(routedYAML(spec), "{pause: {}}", steps, 1) + ingressYAML("web")
	}
	delayed := strings.Replace(errorRateTemplate, "interval: 30s", "interval: 10s, initialDelay: 3h", 1)
	for name, manifests := range map[string]string{
		"a pause":                 canary("", "{pause: {duration: 3h}}"),
		"an Experiment":           canary("", experiment),
		"an Experiment and pause": canary("", experiment+", {pause: {duration: 2h}}"),
		"a measured Experiment":   canary("", measured) + errorRateTemplate,
		"no prediction":           canary("minReadySeconds: 3600, ", experiment+", {pause: {duration: 2h}}"),
		"a deadline": canary("progressDeadlineSeconds: 7200, progressDeadlineAbort: true, ",
			"{pause: {duration: 3h}}"),
		"an initial delay": canary("", "{analysis: "+analysis+"}") + delayed,
		"blue-green": workloadYAML("Rollout", "web", 3,
			"strategy: {blueGreen: {activeService: web, autoPromotionSeconds: 10800, "+
				"scaleDownDelaySeconds: 7200, abortScaleDownDelaySeconds: 3600, prePromotionAnalysis: "+analysis+"}}") +
			serviceYAML("web", "web") + delayed,
		"a Deployment": workloadYAML("Deployment", "web", 3, "minReadySeconds: 3600, progressDeadlineSeconds: 7200") +
			serviceYAML("web", "web"),
	} {
		t.Run(name, func(t *testing.T) {
			q := inRepository(t, map[string]string{"web.yaml": manifests})
			q.All = true
			for _, cell := range mustGenerate(t, q).Plan.Cells {
				if cell.ExpectedDuration() > 15*time.Minute {
					t.Errorf("%s takes %s, and shortens %v", cell.Name, cell.ExpectedDuration(), cell.ShortenedTimes())
				}
			}
		})
	}
}
