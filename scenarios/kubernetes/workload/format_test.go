package workload_test

import (
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// constantCheck is a check that predicts and observes the same text.
type constantCheck struct {
	judge.Check
	text   string
	status judge.Status
}

func (s constantCheck) Predicted() string { return s.text }

func (s constantCheck) Eval(*series.Set) (judge.Finding, error) {
	return judge.Finding{Status: s.status, Observed: s.text}, nil
}

func TestFormattedCheck(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		words      func(string) string
		text, want string
	}{
		{workload.FormatYesNo, "1", "yes"},
		{workload.FormatYesNo, "0 → 1 → 2", "no → yes → 2"},
		{workload.FormatWithUnit("pods"), "1", "1 pod"},
		{workload.FormatWithUnit("pods"), "0 → 12", "0 pods → 12 pods"},
		{formatAlways("untouched", "%s of 2 left"), "always = 2", "untouched"},
		{formatAlways("untouched", "%s of 2 left"), "always", "untouched"},
		{formatAlways("untouched", "%s of 2 left"), "1", "1 of 2 left"},
	} {
		w := workload.FormattedCheck{Check: constantCheck{text: c.text, status: judge.StatusHeld}, Format: c.words}
		if got := w.Predicted(); got != c.want {
			t.Errorf("predicted %q is formatted as %q, want %q", c.text, got, c.want)
		}
		if f, _ := w.Eval(nil); f.Observed != c.want {
			t.Errorf("observed %q is formatted as %q, want %q", c.text, f.Observed, c.want)
		}
	}
	none := workload.FormattedCheck{Check: constantCheck{text: "-", status: judge.Inconclusive}, Format: workload.FormatWithUnit("pods")}
	if f, _ := none.Eval(nil); f.Observed != "-" {
		t.Errorf("a missing observation is formatted as %q", f.Observed)
	}
}

func formatAlways(held, brokenFormat string) func(string) string {
	return workload.ExpectAlways(judge.Cond{}, series.Window{}, held, brokenFormat).(workload.FormattedCheck).Format
}
