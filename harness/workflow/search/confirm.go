package search

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// A FaultConfirmation is the result of running a fault's sequence of moves on a real controller.
type FaultConfirmation struct {
	Version string `json:"version"`
	// Outcome is the run's outcome. Pass means that the controller behaved as predicted.
	Outcome judge.Outcome `json:"outcome"`
	// BrokenClaims are the predictions that the controller did not meet.
	BrokenClaims []string `json:"against,omitempty"`
	Reasons      []string `json:"why,omitempty"`
	ReportPath   string   `json:"report,omitempty"`
}

func (p FaultConfirmation) String() string {
	text := p.Version + ": confirmed"
	switch p.Outcome {
	case judge.Pass:
	case judge.Fail:
		text = p.Version + ": NOT AS PREDICTED: " + strings.Join(p.BrokenClaims, "; ")
	default:
		text = fmt.Sprintf("%s: not confirmed, the run was %s: %s", p.Version, p.Outcome, strings.Join(p.Reasons, "; "))
	}
	if p.ReportPath != "" {
		text += " (" + p.ReportPath + ")"
	}
	return text
}

// ConfirmFaults runs each fault that the simulation found on a real controller, and adds the
// results to out. It returns exit codes only for invalid or inconclusive runs: a passing run
// confirms the fault, and a failing run shows an error in the model.
func (s *Search) ConfirmFaults(ctx context.Context, runPlan campaignrun.RunPlanFunc, out *Result) ([]int, error) {
	p, err := s.PlanFaultRuns(out.Faults)
	if err != nil {
		return nil, err
	}
	results, codes, err := runPlan(ctx, p)
	if err != nil {
		return nil, err
	}
	for _, r := range results {
		i := slices.IndexFunc(p.Cells, func(c plan.Cell) bool { return c.Name == r.Cell.Name }) / len(s.versions)
		run := s.confirmationFor(r)
		if run.Outcome != judge.Pass && run.Outcome != judge.Fail {
			codes = append(codes, exit.CodeForOutcome(run.Outcome))
		}
		out.Faults[i].Confirmations = append(out.Faults[i].Confirmations, run)
	}
	return codes, nil
}

// PlanFaultRuns returns a plan that runs each fault's sequence of actions on each searched
// controller version, ordered by fault.
func (s *Search) PlanFaultRuns(all []HarmfulScript) (*plan.Plan, error) {
	out, of := &plan.Plan{Drill: "found", Parallel: 1}, s.scenario
	around := s.cell.ExpectedDurationSec - of.ExpectedDuration(s.params).Seconds()
	for i, w := range all {
		script, _ := json.Marshal(w.Moves) // marshaling strings cannot fail
		params, err := scenario.WithParam(s.params, "script", script)
		if err != nil {
			return nil, err
		}
		if !s.RealTime {
			params = of.ShortenTimes(params, scenario.ShorteningInput{Capabilities: cluster.CapabilitiesOf(s.cell.Provider)})
		}
		raw, err := json.Marshal(params)
		if err != nil {
			return nil, err
		}
		for _, version := range s.versions {
			cell := s.cell
			cell.Name = fmt.Sprintf("%s[%s,%s=%s]", of.Name, cellLabel(i, w), s.component, version)
			cell.Params, cell.Versions = raw, maps.Clone(cell.Versions)
			cell.Versions[s.component] = version
			cell.ExpectedDurationSec = around + of.ExpectedDuration(params).Seconds()
			out.Cells = append(out.Cells, cell)
		}
	}
	return out, nil
}

func (s *Search) confirmationFor(r scheduler.Result) FaultConfirmation {
	out := FaultConfirmation{Version: r.Cell.Versions[s.component], Outcome: judge.Invalid}
	if r.Err != nil {
		out.Reasons = []string{r.Err.Error()}
	}
	if r.Outcome == nil || r.Outcome.Run.Verdict.Outcome == "" {
		return out
	}
	v := r.Outcome.Run.Verdict
	out.Outcome, out.Reasons, out.ReportPath = v.Outcome, v.Reasons, campaignrun.FormatReportPath(r.Outcome.Dir)
	for _, c := range v.Claims {
		if c.Status == judge.StatusBroken {
			out.BrokenClaims = append(out.BrokenClaims, fmt.Sprintf("%s: predicted %s, observed %s", c.Name(),
				judge.FormatClaimValue(c.Predicted, c.DisplayUnit), judge.FormatClaimValue(c.Observed, c.DisplayUnit)))
		}
	}
	return out
}
