package reckontest

import (
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
)

// Result is the result of one run.
type Result struct {
	Cell string
	// Repetition counts from 1.
	Repetition int
	Outcome    Outcome
	// Summary says in one sentence what happened to the workload. Its wording may change.
	Summary string
	// Reasons explains an outcome other than OutcomePass.
	Reasons []string
	// Versions maps each component to the version that ran.
	Versions map[string]string
	Guards   []Guard
	Claims   []Claim
	// ReportPath is the absolute path of the HTML report. Its directory also holds the recording.
	ReportPath string
}

// Outcome is the overall result of a run. By default, a run fails on a wrong prediction and not on an
// exceeded safety limit.
type Outcome string

// The outcomes of a run. OutcomeInvalid means that the test environment failed.
const (
	OutcomePass         Outcome = "pass"
	OutcomeFail         Outcome = "fail"
	OutcomeInconclusive Outcome = "inconclusive"
	OutcomeInvalid      Outcome = "invalid"
)

// Status is the result of a guard or a claim.
type Status string

// The results of a guard or a claim. Only guards are skipped: the run could not measure them.
const (
	StatusHeld         Status = "held"
	StatusBroken       Status = "broken"
	StatusInconclusive Status = "inconclusive"
	StatusSkipped      Status = "skipped"
)

// Guard is the result of one safety limit.
type Guard struct {
	ID     string
	Status Status
	// Observed is the worst value, or nil if none was measured.
	Observed *float64
	Limit    float64
	Unit     string
	// Reason explains a status other than StatusHeld.
	Reason string
}

// Claim is the result of one statement of the prediction.
type Claim struct {
	ID                  string
	Status              Status
	Predicted, Observed string
	// Reason explains a status other than StatusHeld.
	Reason string
}

func newResult(v judge.Verdict, reportPath string) Result {
	headline := report.HeadlineOf(v)
	r := Result{
		Cell: v.Cell, Repetition: v.Repetition, Outcome: Outcome(v.Outcome), Summary: headline.Label() + " " + headline.Sentence,
		Reasons: v.Reasons, Versions: map[string]string{}, ReportPath: reportPath,
	}
	for _, c := range v.Components {
		if r.Versions[c.Name] == "" { // later entries are the targets of an upgrade
			r.Versions[c.Name] = c.Version
		}
	}
	for _, g := range v.Guards {
		r.Guards = append(r.Guards, Guard{ID: g.ID, Status: Status(g.Status), Observed: g.Worst, Limit: g.Limit, Unit: g.Unit, Reason: g.Why})
	}
	for _, g := range v.SkippedGuards {
		r.Guards = append(r.Guards, Guard{ID: g.ID, Status: StatusSkipped, Reason: g.Reason})
	}
	for _, c := range v.Claims {
		r.Claims = append(r.Claims, Claim{
			ID: c.ID, Status: Status(c.Status), Reason: c.Why,
			Predicted: judge.FormatClaimValue(c.Predicted, c.DisplayUnit), Observed: judge.FormatClaimValue(c.Observed, c.DisplayUnit),
		})
	}
	return r
}
