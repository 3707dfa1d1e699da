package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/suite"
)

// played is what a real controller made of a script.
type played struct {
	Version string `json:"version"`
	// Outcome is that of the run: pass where the controller did as the model says.
	Outcome judge.Outcome `json:"outcome"`
	// Against are the claims of the model that the controller broke.
	Against []string `json:"against,omitempty"`
	Why     []string `json:"why,omitempty"`
	Report  string   `json:"report,omitempty"`
}

func (p played) String() string {
	text := p.Version + ": as the model says"
	switch p.Outcome {
	case judge.Pass:
	case judge.Fail:
		text = p.Version + ": THE MODEL IS WRONG, " + strings.Join(p.Against, "; ")
	default:
		text = fmt.Sprintf("%s: %s, %s", p.Version, p.Outcome, strings.Join(p.Why, "; "))
	}
	if p.Report != "" {
		text += " (" + p.Report + ")"
	}
	return text
}

// confirm plays what was found on real controllers. The codes are those of runs that tell
// nothing: a script that goes as predicted is confirmed, and one that does not is a finding
// against the model.
func (a *app) confirm(ctx context.Context, s *sought, out *found) ([]int, error) {
	p, err := s.runs(out.Faults)
	if err != nil {
		return nil, err
	}
	results, codes, err := a.runAll(ctx, p, s.results)
	if err != nil {
		return nil, err
	}
	for _, r := range results {
		i := slices.IndexFunc(p.Cells, func(c plan.Cell) bool { return c.Name == r.Cell.Name }) / len(s.versions)
		run := s.playedBy(r)
		if run.Outcome != judge.Pass && run.Outcome != judge.Fail {
			codes = append(codes, codeOf(run.Outcome))
		}
		out.Faults[i].Played = append(out.Faults[i].Played, run)
	}
	return codes, nil
}

// runs is a plan with a cell for each script and version.
func (s *sought) runs(all []wrong) (*plan.Plan, error) {
	out, of := &plan.Plan{Drill: "found", Parallel: 1}, s.scenario
	around := s.cell.ExpectedSec - of.Expected(s.params).Seconds()
	for i, w := range all {
		script, _ := json.Marshal(w.Script) // strings
		params, err := scenario.With(s.params, "script", script)
		if err != nil {
			return nil, err
		}
		raw, err := json.Marshal(params)
		if err != nil {
			return nil, err
		}
		for _, version := range s.versions {
			cell := s.cell
			cell.Name = fmt.Sprintf("%s[%s,%s=%s]", of.Name(), labelOf(i, w), s.component, version)
			cell.Params, cell.Versions = raw, maps.Clone(cell.Versions)
			cell.Versions[s.component] = version
			cell.ExpectedSec = around + of.Expected(params).Seconds()
			out.Cells = append(out.Cells, cell)
		}
	}
	return out, nil
}

func (s *sought) playedBy(r suite.Result) played {
	out := played{Version: r.Cell.Versions[s.component], Outcome: judge.Invalid}
	if r.Err != nil {
		out.Why = []string{r.Err.Error()}
	}
	if r.Outcome == nil || r.Outcome.Run.Verdict.Outcome == "" {
		return out
	}
	v := r.Outcome.Run.Verdict
	out.Outcome, out.Why, out.Report = v.Outcome, v.Reasons, whereReport(r.Outcome.Dir)
	for _, c := range v.Claims {
		if c.Status == judge.Broken {
			out.Against = append(out.Against, fmt.Sprintf("%s: predicted %s, observed %s", c.ID, c.Predicted, c.Observed))
		}
	}
	return out
}

// gateMoves is how long the scripts are that a gate searches: a second or two.
const gateMoves = 4

// addFound gives both versions of a gate the cells that no drill can have: scripts that end otherwise.
func (f *gateFlags) addFound(ctx context.Context, p gatePlan) error {
	if f.component != scenario.ArgoRollouts || f.search < 0 {
		return fmt.Errorf("--search: expected a number of scripts, in a gate of %s", scenario.ArgoRollouts)
	}
	o := plan.Overrides{Rollout: f.Rollout, Kubernetes: f.Kubernetes, Repeat: f.Repeat}
	s, err := seek(ctx, &searchFlags{Overrides: o, from: f.from, to: f.to, moves: gateMoves, most: f.search})
	if err != nil {
		return err
	}
	found, err := s.runs(s.find(ctx).Faults)
	if err != nil {
		return err
	}
	for pair := range slices.Chunk(found.Cells, len(s.versions)) {
		p.old.Cells, p.new.Cells = append(p.old.Cells, pair[0]), append(p.new.Cells, pair[1])
	}
	return nil
}
