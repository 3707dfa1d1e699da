package reckontest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/onsi/gomega"
	"github.com/onsi/gomega/types"

	. "reckon.dev/reckon/harness/reckontest"
)

func ExampleHoldGuard() {
	result := Result{
		Cell: "rollback-window", Repetition: 1, Outcome: OutcomePass, ReportPath: "/results/runs/1/report.html",
		Summary: "UNSAFE shop/checkout: a rollback sent 100 % of traffic to as few as 1 of 20 pods",
		Guards:  []Guard{{ID: "overload", Status: StatusBroken, Observed: new(20.0), Limit: 1.5, Unit: "x"}},
	}
	g := gomega.NewGomega(func(message string, _ ...int) { fmt.Println(message) })
	g.Expect(result).To(HoldGuard("overload"))
	// Output:
	// Expected guard overload to stay within its limit
	// rollback-window, run 1: UNSAFE shop/checkout: a rollback sent 100 % of traffic to as few as 1 of 20 pods
	//   overload: observed 20x, limit 1.5x
	//   Report: /results/runs/1/report.html
}

func TestMatchers(t *testing.T) {
	t.Parallel()
	run := func(outcome Outcome, statuses ...Status) Result {
		r := Result{Outcome: outcome, ReportPath: "report.html"}
		for i, status := range statuses {
			id := string(rune('a' + i))
			r.Guards = append(r.Guards, Guard{ID: id, Status: status, Observed: new(1.0)})
			r.Claims = append(r.Claims, Claim{ID: id, Status: status})
		}
		return r
	}
	held, broken := run(OutcomePass, StatusHeld), run(OutcomeFail, StatusBroken)
	unmeasured := Result{Outcome: OutcomePass, Guards: []Guard{{ID: "a", Status: StatusHeld}}}
	pass, safe, guard, claim := Pass(), BeSafe(), HoldGuard("a"), HoldClaim("a")
	type matchers = []types.GomegaMatcher
	all := matchers{pass, safe, guard, claim}
	for _, c := range []struct {
		name        string
		actual      any
		matchers    matchers
		to, negated bool
	}{
		{"held", held, all, true, false},
		{"broken", broken, all, false, true},
		{"all held", []Result{held, held}, all, true, false},
		{"one broken", []Result{held, broken}, all, false, true},
		{"unsafe as predicted", run(OutcomePass, StatusBroken), matchers{pass}, true, false},
		{"broken in an inconclusive run", run(OutcomeInconclusive, StatusBroken, StatusInconclusive), all[1:], false, true},
		{"another guard skipped", run(OutcomePass, StatusHeld, StatusSkipped), matchers{guard}, true, false},

		{"one guard skipped", run(OutcomePass, StatusHeld, StatusSkipped), matchers{safe}, false, false},
		{"skipped", run(OutcomePass, StatusSkipped), all[1:], false, false},
		{"missing", run(OutcomePass), all[1:], false, false},
		{"unmeasured", unmeasured, matchers{safe, guard}, false, false},
		{"inconclusive", run(OutcomeInconclusive, StatusInconclusive), all, false, false},
		{"held in an inconclusive run", run(OutcomeInconclusive, StatusHeld), all[:3], false, false},
		{"held in an invalid run", run(OutcomeInvalid, StatusHeld), all, false, false},
		{"broken in an invalid run", run(OutcomeInvalid, StatusBroken), all, false, false},
		{"one run invalid", []Result{broken, run(OutcomeInvalid)}, all, false, false},
		{"zero result", Result{}, all, false, false},
		{"no results", []Result{}, all, false, false},
		{"wrong type", "pass", all, false, false},
	} {
		for i, m := range c.matchers {
			var message string
			g := gomega.NewGomega(func(text string, _ ...int) { message = text })
			to, negated := g.Expect(c.actual).To(m), g.Expect(c.actual).NotTo(m)
			if to != c.to || negated != c.negated || g.Expect(c.actual).To(gomega.Not(m)) != c.negated {
				t.Errorf("%s, matcher %d: To = %t, NotTo = %t; want %t, %t", c.name, i, to, negated, c.to, c.negated)
			}
			if r, ok := c.actual.(Result); ok && !strings.Contains(message, r.ReportPath) {
				t.Errorf("%s, matcher %d: the message does not name the report: %s", c.name, i, message)
			}
		}
	}
}
