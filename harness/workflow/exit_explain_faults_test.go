package workflow_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/workflow/exit"
)

func TestExitLineNamesIneffectiveFaults(t *testing.T) {
	t.Parallel()
	other := judge.Verdict{Outcome: judge.OutcomeInconclusive}
	ineffective := judge.Verdict{Outcome: judge.OutcomeInconclusive, Faults: []judge.FaultResult{{Name: "errors"}}}
	lasting := judge.Verdict{Outcome: judge.OutcomeInconclusive, Guards: []judge.GuardResult{{IsLasting: true}}}
	for want, verdicts := range map[string][]judge.Verdict{
		`the fault "errors" did not take effect; check`:     {ineffective},
		"a fault did not take effect in 2 of 2 runs; check": {ineffective, ineffective},
		"too little was observed to decide in 2 of 2 runs":  {ineffective, other},
		"the test cannot decide, and another run would not": {lasting},
	} {
		if got := (exit.Summary{Code: exit.CodeInconclusive, Verdicts: verdicts}).Reason(); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
