package report

import (
	"encoding/json"
	"io"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
)

// RunsFormat names the JSON schema for the results of several runs.
const RunsFormat = "reckon/runs/v1"

// JSON writes verdict.json: indented, and byte-identical for equal input.
func JSON(w io.Writer, v judge.Verdict) error { return encode(w, withEmptySlices(v)) }

// JSONRuns writes all runs of a command as JSON, with their overall outcome and the exit code.
func JSONRuns(w io.Writer, vs []judge.Verdict, exitCode int) error {
	out := struct {
		Format   string          `json:"format"`
		Outcome  judge.Outcome   `json:"outcome"`
		ExitCode int             `json:"exitCode"`
		Runs     []judge.Verdict `json:"runs"`
	}{RunsFormat, overallOutcome(vs, exitCode), exitCode, make([]judge.Verdict, len(vs))}
	for i, v := range vs {
		out.Runs[i] = withEmptySlices(v)
	}
	return encode(w, out)
}

// OutcomeAborted is the overall outcome if some runs were interrupted.
const OutcomeAborted judge.Outcome = "aborted"

// exitAborted is the documented exit code for interrupted runs.
const exitAborted = 5

func overallOutcome(vs []judge.Verdict, exitCode int) judge.Outcome {
	if exitCode == exitAborted {
		return OutcomeAborted
	}
	return WorstOutcome(vs)
}

// WorstOutcome returns the worst outcome of the runs, in the order fail, invalid, inconclusive,
// pass. It returns inconclusive if there are no runs.
func WorstOutcome(vs []judge.Verdict) judge.Outcome {
	rank := map[judge.Outcome]int{judge.Pass: 0, judge.OutcomeInconclusive: 1, judge.Invalid: 2, judge.Fail: 3}
	if len(vs) == 0 {
		return judge.OutcomeInconclusive
	}
	worst := judge.Pass
	for _, v := range vs {
		if rank[v.Outcome] > rank[worst] {
			worst = v.Outcome
		}
	}
	return worst
}

// withEmptySlices replaces nil slices with empty ones, so that the JSON has no null lists.
func withEmptySlices(v judge.Verdict) judge.Verdict {
	if v.Claims == nil {
		v.Claims = []judge.ClaimResult{}
	}
	if v.Guards == nil {
		v.Guards = []judge.GuardResult{}
	}
	if v.Components == nil {
		v.Components = []recording.Component{}
	}
	return v
}

func encode(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}
