package scorecard

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
)

// realRun returns a run whose deleted pods served for some seconds.
func realRun(served float64, causes ...judge.ApplicationCause) Run {
	r := runOf(held("errors"), held("stuck")).in("real")
	r.Verdict.Requests = &judge.RequestCount{Sent: 1480}
	r.Verdict.Application = &judge.ApplicationResult{Container: "app", AnsweredSec: new(0.2), ServedSec: &served, Causes: causes}
	for _, c := range causes {
		r.Verdict.Requests.Failed += c.Failed
		if c.Failed > 0 {
			r.Verdict.Guards[0] = broken("errors", 20)
		}
	}
	return r
}

func stoppedEarly(failed int64) judge.ApplicationCause {
	return judge.ApplicationCause{Kind: judge.CauseStoppedEarly, Failed: failed, Sentence: "Pods stopped early.", Container: "app",
		Field: judge.FieldPreStop, Fix: "sleep"}
}

func realQuestion(q Question, cell string, p PlannedApplication) PlannedQuestion {
	p.Containers = map[string]PlannedContainer{"app": {judge.FieldPreStop: windowLine}}
	noProbe := findings.Finding{Rule: readinessRule, IsCaution: true, Summary: "It has no probe."}
	return PlannedQuestion{Question: q, CertainProblems: []findings.Finding{noHook, noProbe}, Runs: []PlannedRun{
		{Cell: "new", Findings: []findings.Finding{noHook}}, {Cell: cell, Guards: []string{"errors", "stuck"}, Application: &p}}}
}

func TestFillAnswersFromARealRun(t *testing.T) {
	kubeProxy, alb := PlannedApplication{Proxy: "kube-proxy", ProxyDelaySec: 1}, PlannedApplication{Proxy: "ALB", ProxyDelaySec: 10}
	stated, shifting, accepting, fixing := alb, alb, kubeProxy, kubeProxy
	stated.IsProxyDelayStated, shifting.ShiftGapSec, accepting.Findings = true, 30, []findings.Finding{accepted(noHook)}
	fixing.Findings = []findings.Finding{{Rule: findings.RuleIDShutdownDelay, Fixes: []findings.Fix{{Description: "verified", Diff: "+"}}}}
	hookFailed := stoppedEarly(11)
	hookFailed.Kind = judge.CauseHookFailed
	notStarted := realRun(0).with(invalid).with(func(v *judge.Verdict) { v.Application.NotStarted = "it crashed" })
	notStarted.Dir = "runs/1"
	for name, c := range map[string]struct {
		planned     PlannedApplication
		question    Question
		run         Run
		old         *Run
		isOverload  bool
		want        Answer
		detail, fix string
	}{
		"a measurement replaces the assumptions": {planned: kubeProxy, run: realRun(8), want: Safe, detail: "0 of 1480 requests failed"},
		"a loss": {planned: kubeProxy, run: realRun(0.2, stoppedEarly(15)), want: Unsafe, fix: "sleep",
			detail: "lost 15 of 1480 requests. Pods stopped early."},
		"a race that was won":     {planned: kubeProxy, run: realRun(0.2, stoppedEarly(0)), want: Unsafe, detail: "needs up to 1 s to notice. No request failed"},
		"a slower router":         {planned: alb, run: realRun(8), want: Caution, detail: "8 s after their deletion, and ALB needs up to 10 s", fix: "15"},
		"a loss and a router":     {planned: alb, run: realRun(0.2, stoppedEarly(15)), want: Unsafe, detail: "ALB", fix: "15"},
		"a stated delay":          {planned: stated, run: realRun(8), want: Unsafe, detail: "as the settings state"},
		"traffic shifts first":    {planned: shifting, run: realRun(0.2, stoppedEarly(0)), want: Safe},
		"a drain shifts nothing":  {planned: shifting, question: QuestionDrain, run: realRun(2), want: Caution},
		"an accepted finding":     {planned: accepting, run: realRun(0.2, stoppedEarly(15)), want: Accepted},
		"the same fix as check":   {planned: fixing, run: realRun(0.2, stoppedEarly(15)), want: Unsafe, fix: "verified"},
		"another fix than check":  {planned: fixing, run: realRun(0.2, hookFailed), want: Unsafe, fix: "sleep"},
		"the old side has it":     {planned: kubeProxy, run: realRun(0.2, stoppedEarly(15)), old: new(realRun(0.2, stoppedEarly(0))), want: Known},
		"the old side differs":    {planned: kubeProxy, run: realRun(0.2, hookFailed), old: new(realRun(0.2, stoppedEarly(9))), want: Unsafe},
		"the old side is down":    {planned: kubeProxy, run: realRun(0.2, hookFailed), old: &notStarted, want: Unsafe, detail: "may not be new"},
		"it does not start":       {planned: kubeProxy, run: notStarted, want: NotTested, detail: "it crashed; any container logs are in runs/1/logs/application"},
		"other harm stays":        {planned: kubeProxy, run: notStarted, isOverload: true, want: Unsafe, detail: "overload"},
		"a loss within the limit": {planned: kubeProxy, want: Caution, run: realRun(0.2, stoppedEarly(1)).with(allowingErrors)},
		"an outage by design": {planned: kubeProxy, want: Safe, run: realRun(0.2, judge.ApplicationCause{Kind: judge.CauseNoReadyPod, Failed: 90}).
			with(allowingErrors).with(func(v *judge.Verdict) { v.Guards[0].Limit = 100 })},
		"a stop that was not seen": {planned: alb, want: Caution, detail: noHook.Summary,
			run: realRun(3).with(func(v *judge.Verdict) { v.Application.IsStillServing = true })},
	} {
		t.Run(name, func(t *testing.T) {
			simulated := runOf(held("stuck")).with(func(v *judge.Verdict) { v.Routing = &judge.RoutingResult{Warning: "requests can fail"} })
			if c.isOverload {
				simulated = runOf(broken("overload", 9))
			}
			if c.question == "" {
				c.question = QuestionRollback
			}
			e, runs := realQuestion(c.question, "real", c.planned), []Run{simulated, c.run}
			if c.run.Verdict.Application.IsStillServing {
				runs[0] = runOf(held("stuck"))
			}
			if c.old != nil {
				e.Runs[1].OldCell, runs = "old", append(runs, c.old.in("old"))
			}
			card := fill(Plan{Rows: []Row{rowOf("shop/cart", e)}}, runs)
			got, isStarted := card.Rows[0].Results[0], c.run.Dir == ""
			if got.Answer != c.want || !strings.Contains(got.Detail, c.detail) || c.want == Safe && len(got.Caveats) > 0 {
				t.Fatalf("got %+v, want %s with %q", got, c.want, c.detail)
			}
			if (got.Pods == RealPods) != isStarted || card.HasNoRealAnswer == isStarted {
				t.Errorf("pods %q, HasNoRealAnswer %t", got.Pods, card.HasNoRealAnswer)
			}
			if hasProblem := c.want != Safe && c.want != NotTested; hasProblem != (len(card.Problems) == 1) {
				t.Fatalf("problems %+v", card.Problems)
			}
			if c.fix != "" && (card.Problems[0].Location != windowLine || !strings.Contains(card.Problems[0].Fixes[0].Description, c.fix)) {
				t.Errorf("got %+v, want the fix %q", card.Problems[0], c.fix)
			}
		})
	}
}

func TestAChangeThatDoesNotStartCannotPass(t *testing.T) {
	crashed := realRun(0).with(func(v *judge.Verdict) { v.Application.NotStarted = "it crashed" })
	for name, c := range map[string]struct {
		old  Run
		want bool
	}{"the old side starts": {realRun(8), true}, "neither starts": {crashed, false}} {
		e := realQuestion(QuestionChange, "real", PlannedApplication{})
		e.Runs[1].OldCell = "old"
		card := fill(Plan{Rows: []Row{rowOf("shop/cart", e)}}, []Run{runOf(held("stuck")), crashed, c.old.in("old")})
		if card.HasUnstartedChange != c.want || card.Rows[0].Results[0].Answer != NotTested {
			t.Errorf("%s: got %+v", name, card)
		}
	}
}

func allowingErrors(v *judge.Verdict) {
	v.Guards[0] = judge.GuardResult{ID: "errors", Status: judge.StatusHeld, Limit: 5}
}

func TestAMeasuredCauseIsOneProblemWhetherOrNotARunLosesTheRace(t *testing.T) {
	p := PlannedApplication{Proxy: "kube-proxy", ProxyDelaySec: 1}
	card := fill(Plan{Rows: []Row{rowOf("shop/cart", realQuestion(QuestionUpdate, "won", p), realQuestion(QuestionDrain, "real", p))}},
		[]Run{runOf(held("stuck")), realRun(0.2, stoppedEarly(0)).in("won"), realRun(0.2, stoppedEarly(3))})
	if p := card.Problems; len(p) != 1 || p[0].Answer != Unsafe || len(p[0].Affected) != 2 || p[0].Affected[0].Question != QuestionDrain {
		t.Errorf("got %+v", p)
	}
}
