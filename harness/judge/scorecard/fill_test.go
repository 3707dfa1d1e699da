package scorecard

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

var (
	manifestLine = findings.Location{File: "base/rollout.yaml", Line: 1}
	windowLine   = findings.Location{File: "base/rollout.yaml", Line: 55}

	overloadFinding = findings.Finding{Rule: "rollback", CauseKey: "setWeight", Summary: "A rollback overloads it.", FixLocation: windowLine,
		Violations: []findings.Violation{{Guard: "overload", Worst: 9, Limit: 1.5}}, Fixes: []findings.Fix{{Description: "remove rollbackWindow"}}}
	stuckFinding = findings.Finding{Rule: "update", Summary: "It is never promoted.", FixLocation: windowLine,
		Violations: []findings.Violation{{BadOutcome: "never promoted", OutcomeClaim: "final-promoted is 0"}}}
	earlyStopFinding = findings.Finding{Rule: findings.RuleIDEarlyStop, FixLocation: findings.Location{File: "base/rollout.yaml", Line: 34},
		Violations: []findings.Violation{{BadOutcome: "pods stop early"}}}
)

var noHook = findings.Finding{Rule: findings.RuleIDShutdownDelay, Severity: findings.SeverityWarning, IsCaution: true, Summary: "It stops early."}

func accepted(f findings.Finding) findings.Finding {
	f.AcceptReason = "we roll forward"
	return f
}

func held(id string) judge.GuardResult { return judge.GuardResult{ID: id, Status: judge.StatusHeld} }

func broken(id string, worst float64) judge.GuardResult {
	return judge.GuardResult{ID: id, Status: judge.StatusBroken, Worst: &worst, Impact: fmt.Sprintf("took %s to %g", id, worst)}
}

func unclear(id string, isLasting bool) judge.GuardResult {
	return judge.GuardResult{ID: id, Status: judge.Inconclusive, Why: "a gap", IsLasting: isLasting}
}

func runOf(guards ...judge.GuardResult) Run {
	return Run{Cell: "new", Verdict: &judge.Verdict{Outcome: judge.Pass, Event: "a second update", Guards: guards}}
}

func (r Run) in(cell string) Run {
	r.Cell = cell
	return r
}

func (r Run) with(change func(*judge.Verdict)) Run {
	change(r.Verdict)
	return r
}

func skipping(id string) func(*judge.Verdict) {
	return func(v *judge.Verdict) { v.SkippedGuards = []judge.SkippedGuard{{ID: id, Reason: "no nodes"}} }
}

func losing(failed int64, unavoidable float64) func(*judge.Verdict) {
	return func(v *judge.Verdict) {
		v.Requests = &judge.RequestCount{Sent: 900, Failed: failed}
		v.Routing = &judge.RoutingResult{Warning: "requests can fail; a preStop sleep prevents it.",
			PredictedLoss: &judge.PredictedLoss{Failed: 2, Unavoidable: unavoidable}}
	}
}

func ending(s judge.Status) func(*judge.Verdict) {
	return func(v *judge.Verdict) {
		v.Claims = []judge.ClaimResult{{ID: "final-promoted", Status: s, Observed: "0", Why: "a gap"}}
	}
}

func stuckOn(obstacle judge.Obstacle) judge.GuardResult {
	out := broken("stuck", 1)
	out.Obstacle = obstacle
	return out
}

func afterMoves(states ...string) func(*judge.Verdict) {
	return func(v *judge.Verdict) {
		for i, state := range states {
			v.Reconvergence = append(v.Reconvergence, judge.Reconvergence{Move: fmt.Sprint("move ", i+1), State: state})
		}
	}
}

func invalid(v *judge.Verdict) {
	v.Outcome, v.Reasons = judge.Invalid, []string{"etcd failed\nits log"}
}
func stopped(v *judge.Verdict) { v.Outcome, v.StoppedDeliberately = judge.Invalid, true }

func rowOf(name string, entries ...PlannedQuestion) Row {
	return Row{Workload: Workload{WorkloadRef: findings.WorkloadRef{Name: name, Manifest: manifestLine}}, Questions: entries}
}

func fillOne(t PlannedRun, runs ...Run) Scorecard {
	t.Cell = "new"
	return fill(Plan{Rows: []Row{rowOf("shop/cart", PlannedQuestion{Question: QuestionRollback, Runs: []PlannedRun{t}})}}, runs)
}

func TestFillAnswersATrial(t *testing.T) {
	type list = []findings.Finding
	isAccepted, twoSided := PlannedRun{Findings: list{accepted(overloadFinding)}}, PlannedRun{OldCell: "old"}
	assumed := PlannedRun{Premises: []Premise{{Guards: []string{"stuck"}, Text: "This assumes 3 nodes."}}}
	fewNodes := PlannedRun{Premises: []Premise{{Text: "This assumes 3 nodes.", IsAboutNodes: true}},
		Findings: list{{Rule: "surge-nodes", IsCaution: true}}}
	for name, c := range map[string]struct {
		trial  PlannedRun
		runs   []Run
		want   Answer
		detail string
	}{
		"all limits hold":  {runs: []Run{runOf(held("overload"))}, want: Safe, detail: "no safety limit was exceeded"},
		"no request fails": {runs: []Run{runOf(held("errors")).with(losing(0, 0))}, want: Safe, detail: "0 of 900 requests failed"},
		"a race that the run won": {want: Unsafe, detail: "can lose requests",
			runs: []Run{runOf(held("errors")).with(losing(0, 0)).with(func(v *judge.Verdict) { v.Routing.PredictedLoss.WorstCase = 20 })}},
		"a problem in a stall": {want: Safe, detail: "1 because this machine stalled",
			runs: []Run{runOf(held("errors")).with(losing(1, 0)).with(func(v *judge.Verdict) { v.Requests.Stalled = 1 })}},
		"a wrong prediction alone": {runs: []Run{runOf(held("stuck")).with(ending(judge.StatusBroken))}, want: Safe},
		"a limit is exceeded":      {runs: []Run{runOf(broken("overload", 9))}, want: Unsafe, detail: "A rollback took overload to 9."},
		"one repetition is unsafe": {runs: []Run{runOf(held("stuck")), runOf(broken("stuck", 1))}, want: Unsafe},
		"harm before a stop":       {runs: []Run{runOf(broken("overload", 9)).with(stopped)}, want: Unsafe},
		"harm beside a gap":        {runs: []Run{runOf(broken("overload", 9), unclear("errors", false))}, want: Unsafe},

		"no run":                          {want: Inconclusive, detail: "the run has no result"},
		"no guard":                        {runs: []Run{runOf()}, want: Inconclusive},
		"none of its guards":              {trial: PlannedRun{Guards: []string{"stuck"}}, runs: []Run{runOf(held("overload"))}, want: Inconclusive},
		"a gap":                           {runs: []Run{runOf(held("stuck"), unclear("errors", false))}, want: Inconclusive, detail: "errors: a gap"},
		"a stop":                          {runs: []Run{runOf(held("stuck")).with(stopped)}, want: Inconclusive},
		"problems that the guard ignores": {runs: []Run{runOf(held("errors")).with(losing(3, 0))}, want: Inconclusive, detail: "3 of 900"},
		"a fault without effect": {runs: []Run{runOf(held("stuck")).with(func(v *judge.Verdict) { v.Faults = []judge.FaultResult{{Name: "drain node"}} })},
			want: Inconclusive, detail: "did not take effect"},
		"an error":                     {runs: []Run{{Cell: "new", Err: "no port"}}, want: Invalid, detail: "no port"},
		"harm in an invalid run":       {runs: []Run{runOf(broken("overload", 9)).with(invalid)}, want: Invalid, detail: "etcd failed"},
		"a skipped guard":              {runs: []Run{runOf(held("stuck")).with(skipping("spread"))}, want: PartlyTested, detail: "no nodes"},
		"only a skipped guard":         {runs: []Run{runOf().with(skipping("spread"))}, want: NotTested, detail: "no nodes"},
		"a doubt that no run resolves": {runs: []Run{runOf(unclear("healthy-stopped", true))}, want: NotTested, detail: "a gap"},

		"an ignored guard": {trial: PlannedRun{IgnoredGuards: []string{"overload", "spread"}},
			runs: []Run{runOf(held("stuck"), broken("overload/shop", 9)).with(skipping("spread"))}, want: Safe},
		"another question's guard": {trial: PlannedRun{Guards: []string{"stuck"}}, runs: []Run{runOf(held("stuck"), broken("gap", 1))}, want: Safe},
		"a panic":                  {trial: PlannedRun{Guards: []string{"stuck"}}, runs: []Run{runOf(held("stuck"), broken(judge.ControllerPanicGuard, 1))}, want: Unsafe},

		"a confirmed limit":    {trial: PlannedRun{Predicted: &overloadFinding}, runs: []Run{runOf(broken("overload", 9))}, want: Unsafe},
		"an unconfirmed limit": {trial: PlannedRun{Predicted: &overloadFinding}, runs: []Run{runOf(held("overload"))}, want: NotReproduced},
		"a confirmed final state": {trial: PlannedRun{Predicted: &stuckFinding}, runs: []Run{runOf().with(ending(judge.StatusHeld))},
			want: Unsafe, detail: "It is never promoted."},
		"another final state": {trial: PlannedRun{Predicted: &stuckFinding}, runs: []Run{runOf().with(ending(judge.StatusBroken))}, want: NotReproduced},
		"an unknown final state": {trial: PlannedRun{Predicted: &stuckFinding}, runs: []Run{runOf(held("stuck")).with(ending(judge.Inconclusive))},
			want: Inconclusive},

		"accepted harm with its symptoms": {trial: isAccepted, want: Accepted, detail: "40 of 900 requests failed",
			runs: []Run{runOf(broken("overload", 9), broken("missing-pods", 17), broken("errors", 50)).with(losing(40, 9))}},
		"other harm beside accepted harm": {trial: isAccepted, runs: []Run{runOf(broken("overload", 9), broken("to-nobody", 50))},
			want: Unsafe, detail: "to-nobody"},
		"a gap beside accepted harm": {trial: isAccepted, runs: []Run{runOf(broken("overload", 9), unclear("stuck", false))}, want: Inconclusive},
		"an accepted early stop": {trial: PlannedRun{Findings: list{accepted(earlyStopFinding)}},
			runs: []Run{runOf(broken("errors", 5)).with(losing(4, 0))}, want: Accepted},
		"a loss that is not the accepted early stop": {trial: PlannedRun{Findings: list{accepted(earlyStopFinding)}},
			runs: []Run{runOf(broken("errors", 5)).with(losing(40, 30))}, want: Unsafe, detail: "A rollback lost 40 of 900 requests."},

		"a pod that waits for a node": {trial: fewNodes, runs: []Run{runOf(stuckOn(judge.ObstacleNode))},
			want: Caution},
		"an unrelated error beside few nodes": {runs: []Run{runOf(stuckOn(judge.ObstacleNode))}, want: Caution,
			trial: PlannedRun{Findings: append(list{{Severity: findings.SeverityError}}, fewNodes.Findings...)}},
		"an unknown obstacle":        {trial: fewNodes, runs: []Run{runOf(stuckOn(""))}, want: Caution},
		"a refusal beside few nodes": {trial: fewNodes, runs: []Run{runOf(stuckOn(judge.ObstacleOther))}, want: Unsafe},
		"another obstacle before": {trial: twoSided, want: Unsafe,
			runs: []Run{runOf(stuckOn(judge.ObstacleOther)), runOf(stuckOn(judge.ObstacleNode)).in("old")}},
		"a rollback of an update that never started": {want: NotTested, detail: `stuck after the move "move 1"`,
			runs: []Run{runOf(held("stuck")).with(afterMoves(judge.StateStuck, "converged"))}},
		"a rollback of a complete update": {want: Safe,
			runs: []Run{runOf(held("stuck")).with(afterMoves("converged", "converged"))}},

		"harm on a premise":      {trial: assumed, runs: []Run{runOf(broken("stuck", 1), broken("missing", 1))}, want: Caution},
		"harm beside a premise":  {trial: assumed, runs: []Run{runOf(broken("stuck", 1), broken("to-nobody", 50))}, want: Unsafe},
		"a gap beside a caution": {trial: assumed, runs: []Run{runOf(broken("stuck", 1), unclear("overload", false))}, want: Inconclusive},
		"an error beside a premise": {trial: PlannedRun{Premises: assumed.Premises, Findings: list{{Severity: findings.SeverityError}}},
			runs: []Run{runOf(broken("stuck", 1))}, want: Unsafe},
		"harm that a caution explains": {trial: PlannedRun{Findings: list{{IsCaution: true}}}, runs: []Run{runOf(broken("stuck", 1))}, want: Caution},
		"harm that it does not":        {trial: PlannedRun{Findings: list{{IsCaution: true}}}, runs: []Run{runOf(broken("overload", 9))}, want: Unsafe},
		"a loss on an assumption": {trial: PlannedRun{Assumption: "It stops at SIGTERM."}, want: Caution,
			runs: []Run{runOf(broken("errors", 5)).with(losing(4, 0))}},
		"a loss whatever is assumed": {trial: PlannedRun{Assumption: "It stops at SIGTERM.", Findings: list{noHook}}, want: Unsafe,
			runs: []Run{runOf(broken("errors", 5)).with(losing(40, 30))}},
		"a loss that the settings make certain": {want: Unsafe, runs: []Run{runOf(broken("errors", 5)).with(losing(4, 0))},
			trial: PlannedRun{Assumption: "It stops.", Findings: list{{Rule: findings.RuleIDShutdownDelay, Severity: findings.SeverityError}}}},
		"an accepted loss": {trial: PlannedRun{Findings: list{accepted(noHook)}}, want: Accepted,
			runs: []Run{runOf(broken("errors", 5)).with(losing(4, 0))}},
		"a loss in a run without requests": {trial: PlannedRun{Findings: list{noHook}}, want: Caution, detail: "the proxy may still use",
			runs: []Run{runOf(held("stuck")).with(losing(0, 0)).with(func(v *judge.Verdict) { v.Requests = nil })}},
		"the same caution before": {trial: PlannedRun{OldCell: "old", Premises: assumed.Premises},
			runs: []Run{runOf(broken("stuck", 1)), runOf(broken("stuck", 1)).in("old")}, want: Known},

		"the same harm before": {trial: twoSided, runs: []Run{runOf(broken("overload", 9)), runOf(broken("overload", 9)).in("old")}, want: Known},
		"less harm before":     {trial: twoSided, runs: []Run{runOf(broken("overload", 9)), runOf(broken("overload", 2)).in("old")}, want: Unsafe},
		"other harm before":    {trial: twoSided, runs: []Run{runOf(broken("overload", 9)), runOf(broken("stuck", 9)).in("old")}, want: Unsafe},
		"harm only before":     {trial: twoSided, runs: []Run{runOf(held("overload")), runOf(broken("overload", 9)).in("old")}, want: Safe},
		"no result before": {trial: twoSided, runs: []Run{runOf(broken("overload", 9)), runOf(broken("overload", 9)).with(invalid).in("old")},
			want: Unsafe, detail: "may not be new"},
		"a loss that chance prevented before": {trial: twoSided, want: Known,
			runs: []Run{runOf(broken("errors", 5)).with(losing(2, 0)), runOf(held("errors")).with(losing(0, 0)).in("old")}},
		"the same final state before": {trial: PlannedRun{OldCell: "old", Predicted: &stuckFinding}, want: Known,
			runs: []Run{runOf().with(ending(judge.StatusHeld)), runOf().with(ending(judge.StatusHeld)).in("old")}},
	} {
		t.Run(name, func(t *testing.T) {
			card := fillOne(c.trial, c.runs...)
			got := card.Rows[0].Results[0]
			if got.Answer != c.want || !strings.Contains(got.Detail, c.detail) || strings.Contains(got.Detail, "\n") {
				t.Errorf("got %s (%q), want %s (%q)", got.Answer, got.Detail, c.want, c.detail)
			}
			if card.Fails() != (c.want == Unsafe) {
				t.Errorf("Fails() = %t for the answer %s", card.Fails(), c.want)
			}
			card.FailOn = Caution
			if card.Fails() != (c.want == Unsafe || c.want == Caution) {
				t.Errorf("Fails() = %t for the answer %s if cautions fail the test", card.Fails(), c.want)
			}
		})
	}
}

func TestFillAnswersAnEntryWithoutRuns(t *testing.T) {
	defects := []findings.Finding{stuckFinding}
	for want, e := range map[Answer]PlannedQuestion{
		NotApplicable: {NotApplicable: "it has no analysis"},
		NotTested:     {NotTested: "it cannot be planned", CertainProblems: []findings.Finding{noHook}},
		Caution:       {Runs: []PlannedRun{{Cell: "new"}}, CertainProblems: []findings.Finding{noHook}},
		PartlyTested:  {NotTested: "it runs in another shard", Runs: []PlannedRun{{Cell: "new"}}},
		Unsafe:        {CertainProblems: defects},
		Known:         {CertainProblems: defects, HasKnownProblems: true},
		Accepted:      {CertainProblems: []findings.Finding{accepted(stuckFinding)}},
	} {
		e.Question = QuestionUpdate
		card := fill(Plan{Rows: []Row{rowOf("shop/cart", e)}}, []Run{runOf(held("stuck"))})
		if got := card.Rows[0].Results[0]; got.Answer != want || got.Detail == "" {
			t.Errorf("got %s (%q), want %s with a reason", got.Answer, got.Detail, want)
		}
		if hasColumn := slices.Contains(card.Questions, QuestionUpdate); hasColumn == (want == NotApplicable) {
			t.Errorf("%s: the columns are %v", want, card.Questions)
		}
	}
}

func TestFillReportsOneCauseOnce(t *testing.T) {
	ask := func(q Question, cell string, explaining ...findings.Finding) PlannedQuestion {
		return PlannedQuestion{Question: q, Runs: []PlannedRun{{Cell: cell, Findings: explaining}}}
	}
	analysis := func(q Question, guard string) PlannedQuestion {
		return PlannedQuestion{Question: q, Runs: []PlannedRun{{Cell: "analysis", Guards: []string{guard}}}}
	}
	plan := Plan{Rows: []Row{
		rowOf("dev/cart", ask(QuestionRollback, "small", accepted(overloadFinding))),
		rowOf("staging/cart", ask(QuestionUpdate, "loss", earlyStopFinding), ask(QuestionRollback, "small", overloadFinding)),
		rowOf("prod/cart", ask(QuestionUpdate, "loss", earlyStopFinding), ask(QuestionRollback, "large", overloadFinding, earlyStopFinding),
			analysis(QuestionBadRelease, "errors-missed"), analysis(QuestionGoodRelease, "healthy-stopped"),
			PlannedQuestion{Question: QuestionFindings, Runs: []PlannedRun{{Cell: "small", Predicted: &overloadFinding}}}),
	}}
	runs := []Run{
		runOf(broken("overload", 2)).in("small"), runOf(broken("overload", 2)).in("small"),
		runOf(broken("overload", 9), broken("errors", 1)).with(losing(1, 0)).in("large"),
		runOf(broken("errors", 5)).with(losing(4, 0)).in("loss"),
		runOf(broken("healthy-stopped", 1), broken("errors-missed", 1)).in("analysis"),
	}
	card := fill(plan, runs)
	got := lists.Map(card.Problems, func(f Problem) string {
		return fmt.Sprintf("%d %s %s %s %v %s", f.Number, f.Answer, f.Rule, f.Location,
			lists.Map(f.Affected, func(o AffectedAnswer) string { return o.Workload.Name + ":" + string(o.Question) }), f.Assumption)
	})
	want := []string{
		"1 unsafe  base/rollout.yaml:1 [prod/cart:good-release prod/cart:bad-release] ",
		"2 unsafe rollback base/rollout.yaml:55 [prod/cart:rollback staging/cart:rollback prod/cart:findings] ",
		"3 unsafe early-stop base/rollout.yaml:34 [staging/cart:update prod/cart:update prod/cart:rollback] Requests can fail; a preStop sleep prevents it.",
		"4 accepted rollback base/rollout.yaml:55 [dev/cart:rollback] ",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("problems (-want +got):\n%s", diff)
	}
	if got := card.Rows[2].Results[1].Problems; !slices.Equal(got, []int{2, 3}) {
		t.Errorf("the rollback of prod/cart refers to the problems %v, want 2 and 3", got)
	}

	var stored Plan
	text, err := json.Marshal(plan)
	if err != nil || json.Unmarshal(text, &stored) != nil {
		t.Fatalf("storing the plan: %v: %s", err, text)
	}
	if diff := cmp.Diff(card, fill(stored, runs)); diff != "" {
		t.Errorf("a stored plan gives another scorecard:\n%s", diff)
	}
}

func TestASafeAnswerKeepsItsCaveats(t *testing.T) {
	raced := held("overload")
	raced.Limit, raced.PredictedWorst = 1.5, new(9.0)
	got := fillOne(PlannedRun{Caveat: "no real requests"}, runOf(raced).with(losing(0, 0))).Rows[0].Results[0]
	for _, want := range []string{"no real requests", "a preStop sleep", "predicted to exceed"} {
		if !strings.Contains(strings.Join(got.Caveats, "\n"), want) {
			t.Errorf("the caveats %q do not mention %q", got.Caveats, want)
		}
	}
}

func TestACautionKeepsItsCaveats(t *testing.T) {
	run := runOf(broken("errors", 5)).with(losing(4, 0)).with(func(v *judge.Verdict) { v.Warnings = []string{"a warning"} })
	got := fillOne(PlannedRun{Findings: []findings.Finding{noHook}}, run).Rows[0].Results[0]
	if got.Answer != Caution || !slices.Equal(got.Caveats, []string{"a warning"}) {
		t.Errorf("got %s with the caveats %q, want a caution with only the warning", got.Answer, got.Caveats)
	}
}

func TestASentenceNamesTheFindingAndTheLoadOnce(t *testing.T) {
	predicted := overloadFinding
	predicted.Summary = "Each apply resets the replicas."
	for _, c := range []struct{ guard, impact, want string }{
		{"overload", "sent all traffic to 1 pod", "Each apply resets the replicas. The run sent all traffic to 1 pod (3x the normal load)."},
		{"overload", "raised the load to 3x the HPA target", "Each apply resets the replicas. The run raised the load to 3x the HPA target."},
		{"surplus", "created 3x the pods", "The run for the rule " + string(predicted.Rule) + " created 3x the pods."},
	} {
		g := broken(c.guard, 3)
		g.Unit, g.Impact = "x", c.impact
		row := rowOf("shop/cart", PlannedQuestion{Question: QuestionFindings, Runs: []PlannedRun{{Cell: "new", Predicted: &predicted}}})
		if got := fill(Plan{Rows: []Row{row}}, []Run{runOf(g)}).Problems[0].Affected[0].Sentence; got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

// fill calls Fill with the columns of the questions that these tests ask.
func fill(plan Plan, runs []Run) Scorecard {
	traits := map[findings.RuleID]findings.Traits{
		"service-selector":           {Harm: findings.HarmNoService},
		"surge-nodes":                {IsAboutNodes: true},
		"drain":                      {Harm: findings.HarmBlockedDrain},
		readinessRule:                {IsCommon: true},
		findings.RuleIDShutdownDelay: {Harm: findings.HarmLostRequests, IsCommon: true},
		findings.RuleIDEarlyStop:     {Harm: findings.HarmLostRequests, IsCommon: true},
	}
	plan = plan.WithTraits(func(f findings.Finding) findings.Traits { return traits[f.Rule] })
	return Fill(plan, []Column{
		{Question: QuestionUpdate, Event: "an update"}, {Question: QuestionRollback, Event: "a rollback"},
		{Question: QuestionAbort, Event: "an abort"}, {Question: QuestionBadRelease, Event: "the test"},
		{Question: QuestionGoodRelease, Event: "the test"}, {Question: QuestionDrain, Event: "a node drain"}, {Question: QuestionFindings},
	}, runs)
}
