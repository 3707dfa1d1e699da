package reckontest

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/onsi/gomega/types"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// Pass succeeds if the outcome is [OutcomePass], as for exit code 0 of `reckon run`.
//
// Like all matchers of this package, it takes a [Result], or a slice of results that must all match. An
// invalid run, an empty slice, and anything that was not observed is an error, which fails the
// assertion whether or not it is negated.
func Pass() types.GomegaMatcher {
	return &matcher{"the run to pass", "the run to fail", func(r Result) (Status, string) {
		detail := strings.Join(append([]string{"outcome " + string(r.Outcome)}, r.Reasons...), "; ")
		return map[Outcome]Status{OutcomePass: StatusHeld, OutcomeFail: StatusBroken}[r.Outcome], detail
	}}
}

// BeSafe succeeds if the run has guards and all of them stayed within their limits. Negated, it succeeds
// if one was exceeded. Otherwise an inconclusive or skipped guard is an error; name the guards that
// matter with [HoldGuard] instead.
func BeSafe() types.GomegaMatcher {
	return &matcher{"all guards to stay within their limits", "a guard to exceed its limit", func(r Result) (Status, string) {
		if len(r.Guards) == 0 {
			return StatusInconclusive, "the run has no guards"
		}
		byStatus := map[Status][]string{}
		for _, g := range r.Guards {
			status, detail := r.checkGuard(g)
			byStatus[status] = append(byStatus[status], detail)
		}
		for _, status := range []Status{StatusBroken, StatusInconclusive} {
			if details := byStatus[status]; details != nil {
				return status, strings.Join(details, "\n  ")
			}
		}
		return StatusHeld, strings.Join(byStatus[StatusHeld], "\n  ")
	}}
}

// HoldGuard succeeds if the guard stayed within its limit. Negated, it succeeds if the limit was
// exceeded.
func HoldGuard(id string) types.GomegaMatcher {
	return &matcher{"guard " + id + " to stay within its limit", "guard " + id + " to exceed its limit", func(r Result) (Status, string) {
		if i := slices.IndexFunc(r.Guards, func(g Guard) bool { return g.ID == id }); i >= 0 {
			return r.checkGuard(r.Guards[i])
		}
		return StatusInconclusive, fmt.Sprintf("no guard %q; the run has %q", id, lists.Map(r.Guards, func(g Guard) string { return g.ID }))
	}}
}

// HoldClaim succeeds if the controller behaved as the claim predicts. Negated, it succeeds if the
// controller was observed to behave differently.
func HoldClaim(id string) types.GomegaMatcher {
	return &matcher{"claim " + id + " to hold", "claim " + id + " to be broken", func(r Result) (Status, string) {
		i := slices.IndexFunc(r.Claims, func(c Claim) bool { return c.ID == id })
		if i < 0 {
			return StatusInconclusive, fmt.Sprintf("no claim %q; the run has %q", id, lists.Map(r.Claims, func(c Claim) string { return c.ID }))
		}
		c := r.Claims[i]
		return c.Status, strings.TrimSuffix(fmt.Sprintf("%s is %s: observed %s, predicted %s; %s", id, c.Status, c.Observed, c.Predicted, c.Reason), "; ")
	}}
}

// checkGuard returns StatusHeld, StatusBroken or StatusInconclusive, and the evidence. A guard that held
// in an inconclusive run proves nothing, because the controller may have done nothing.
func (r Result) checkGuard(g Guard) (Status, string) {
	switch {
	case g.Observed == nil || g.Status != StatusHeld && g.Status != StatusBroken:
		return StatusInconclusive, fmt.Sprintf("%s was not measured: %s", g.ID, g.Reason)
	case g.Status == StatusHeld && r.Outcome == OutcomeInconclusive:
		return StatusInconclusive, fmt.Sprintf("%s was not exceeded, but the run is inconclusive: %s", g.ID, strings.Join(r.Reasons, "; "))
	}
	return g.Status, fmt.Sprintf("%s: observed %s, limit %s", g.ID, judge.FormatValue(*g.Observed, g.Unit), judge.FormatValue(g.Limit, g.Unit))
}

// matcher has no state, so parallel tests can share it.
type matcher struct {
	expectation, negated string
	// check returns StatusHeld for a match, StatusBroken for a mismatch, and anything else if the run
	// shows neither.
	check func(Result) (status Status, detail string)
}

// describe returns a description of each run whose status satisfies selects.
func (m *matcher) describe(actual any, selects func(Status) bool) (string, error) {
	results, ok := actual.([]Result)
	if one, isOne := actual.(Result); isOne {
		results = []Result{one}
	} else if !ok {
		return "", fmt.Errorf("expected a reckontest.Result or a slice of them, got %T", actual)
	}
	if len(results) == 0 {
		return "", errors.New("there are no results to match")
	}
	var text strings.Builder
	for _, r := range results {
		status, detail := m.check(r)
		if r.Outcome == OutcomeInvalid {
			status, detail = StatusInconclusive, "the run is invalid: "+strings.Join(r.Reasons, "; ")
		}
		if selects(status) {
			fmt.Fprintf(&text, "\n%s, run %d: %s\n  %s\n  Report: %s", r.Cell, r.Repetition, r.Summary, detail, r.ReportPath)
		}
	}
	return text.String(), nil
}

func (m *matcher) Match(actual any) (bool, error) {
	unknown, err := m.describe(actual, func(s Status) bool { return s != StatusHeld && s != StatusBroken })
	if unknown != "" {
		err = fmt.Errorf("the run neither confirms nor refutes the assertion:%s", unknown)
	}
	broken, _ := m.describe(actual, func(s Status) bool { return s == StatusBroken })
	return err == nil && broken == "", err
}

func (m *matcher) FailureMessage(actual any) string {
	broken, _ := m.describe(actual, func(s Status) bool { return s == StatusBroken })
	return "Expected " + m.expectation + broken
}

func (m *matcher) NegatedFailureMessage(actual any) string {
	held, _ := m.describe(actual, func(s Status) bool { return s == StatusHeld })
	return "Expected " + m.negated + held
}
