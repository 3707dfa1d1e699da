package testplan

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/scorecard"
)

func TestBrokenReleaseAndLoad(t *testing.T) {
	const (
		blueGreen    = "strategy: {blueGreen: {activeService: web%s}}"
		withAnalysis = ", postPromotionAnalysis: {templates: [{templateName: errors}]}"
		setsDeadline = `{"patch":{"spec":{"progressDeadlineSeconds":%d}}}`
		broken, load = scorecard.QuestionBrokenRelease, scorecard.QuestionLoad
	)
	rollout := func(spec string, args ...any) string {
		return workloadYAML("Rollout", "web", 4, fmt.Sprintf(spec, args...)) + serviceYAML("web", "web")
	}
	autoscaled := func(maxReplicas int, metrics string) string {
		return routedYAML("") + ingressYAML("web") + fmt.Sprintf("---\n{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, "+
			"metadata: {name: web, namespace: shop}, spec: {scaleTargetRef: {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: web}, "+
			"minReplicas: 10, maxReplicas: %d, metrics: [%s]}}\n", maxReplicas, metrics)
	}
	const perPod = "{type: Pods, pods: {metric: {name: requests}, target: {type: AverageValue, averageValue: '100'}}}"
	for name, c := range map[string]struct {
		manifests string
		question  scorecard.Question
		want      []string
		unwanted  string
	}{
		"no deadline is waited for": {workloadYAML("Deployment", "web", 4, "paused: false") + serviceYAML("web", "web"), broken,
			[]string{"script=[bad update, bad update, roll back to 1]"}, "requests"},
		"a short deadline is lengthened": {workloadYAML("Deployment", "web", 4, "progressDeadlineSeconds: 60"), broken,
			[]string{fmt.Sprintf(setsDeadline, 600) + ", bad update"}, "missed-deadline"},
		"Recreate is down by design": {workloadYAML("Deployment", "web", 4, "strategy: {type: Recreate}") + serviceYAML("web", "web"), broken,
			[]string{"it is down while a release is broken", "exceeds []"}, "requests"},
		"OrderedReady is a caution": {workloadYAML("StatefulSet", "db", 3, "serviceName: db"), broken, []string{"set podManagementPolicy"}, "is down"},
		"Parallel is not":           {workloadYAML("StatefulSet", "db", 3, "serviceName: db, podManagementPolicy: Parallel"), broken, nil, "OrderedReady"},
		"a leading pause is promoted": {rollout("strategy: {canary: {steps: [{pause: {}}, {setWeight: 50}, {pause: {}}]}}"), broken,
			[]string{"script=[bad update, promote, bad update, promote, roll back to 1]"}, "patch"},
		"a deadline that aborts is waited for once": {rollout("progressDeadlineAbort: true, "+blueGreen, ""), broken,
			[]string{"[bad update, abort, bad update, " + fmt.Sprintf(setsDeadline, 5), "missed-deadline=0", "rule deadline-after-abort"}, "600"},
		"the short deadline keeps the spec valid": {rollout("progressDeadlineAbort: true, minReadySeconds: 30, "+blueGreen, ""), broken,
			[]string{`{"minReadySeconds":0,"progressDeadlineSeconds":5}`}, "600"},
		"no delay leaves no annotation": {rollout("progressDeadlineAbort: true, "+blueGreen, ", abortScaleDownDelaySeconds: 0"), broken,
			[]string{"missed-deadline=0"}, "deadline-after-abort"},
		"a basic canary has no delay": {rollout("progressDeadlineAbort: true, strategy: {canary: {}}"), broken, []string{"missed-deadline=0"}, "deadline-after-abort"},
		"scaling cancels a blue-green analysis": {rollout(blueGreen, withAnalysis) + errorRateTemplate, scorecard.QuestionBadRelease,
			[]string{"script=[update, scale 3, post-promotion analysis fails]", "exceeds [ignored-analysis]"}, "patch"},
		"scaling leaves a canary's analysis alone": {rollout("strategy: {canary: {steps: [{setWeight: 20}, {analysis: {templates: [{templateName: errors}]}}]}}") +
			errorRateTemplate, scorecard.QuestionBadRelease, []string{"case=basic"}, "scale 3"},
		"an Experiment must not abort a rollback": {rollout("strategy: {canary: {steps: [{experiment: {duration: 1m, templates: [{name: a, specRef: canary}]}}]}}"),
			scorecard.QuestionRollback, []string{"aborted-by-controller=0"}, "patch"},
		"idle stable pods are named": {autoscaled(30, perPod), load, []string{"script=[update, load 150]", "steps=[50, pause forever]", "idle ones"}, "requests=true"},
		"dynamicStableScale has no idle pods": {strings.Replace(autoscaled(30, perPod), "steps:", "dynamicStableScale: true, steps:", 1), load,
			[]string{"lasting-usage=110"}, "idle ones"},
		"the load fits maxReplicas": {autoscaled(12, perPod), load, []string{"load 120"}, "load 150"},
		"a total is no target per pod": {autoscaled(30, "{type: External, external: {metric: {name: queue}, target: {type: Value, value: '5'}}}"), load,
			[]string{"no target per pod"}, "script"},
		"load needs an autoscaler": {routedYAML("") + ingressYAML("web"), load, []string{"no autoscaler"}, "script"},
	} {
		t.Run(name, func(t *testing.T) {
			q := inRepository(t, map[string]string{"app.yaml": c.manifests})
			q.All, q.Questions = true, []scorecard.Question{c.question}
			g := mustGenerate(t, q)
			e := g.Scorecard.Rows[0].Questions[0]
			got := describeEntry(t, g, e)
			for _, r := range e.Runs {
				got += fmt.Sprintln(r.Premises)
				for _, f := range r.Findings {
					got += fmt.Sprintln("rule", f.Rule)
				}
			}
			for _, part := range c.want {
				if !strings.Contains(got, part) {
					t.Errorf("missing %q in:\n%s", part, got)
				}
			}
			if strings.Contains(got, c.unwanted) {
				t.Errorf("unexpected %q in:\n%s", c.unwanted, got)
			}
		})
	}
}
