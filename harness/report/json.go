package report

import (
	"encoding/json"
	"io"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
)

// runsFormat names the JSON schema for the results of several runs.
const runsFormat = "reckon/runs/v1"

// WriteVerdictJSON writes verdict.json: indented, and byte-identical for equal input.
func WriteVerdictJSON(w io.Writer, v judge.Verdict) error { return EncodeJSON(w, withEmptySlices(v)) }

// WriteRunsJSON writes all runs of a command as JSON, with their overall outcome and the exit code.
func WriteRunsJSON(w io.Writer, vs []judge.Verdict, exitCode int) error {
	out := struct {
		Format   string          `json:"format"`
		Outcome  judge.Outcome   `json:"outcome"`
		ExitCode int             `json:"exitCode"`
		Runs     []judge.Verdict `json:"runs"`
	}{runsFormat, worstOutcome(vs), exitCode, make([]judge.Verdict, len(vs))}
	if exitCode == ExitAborted {
		out.Outcome = outcomeAborted
	}
	for i, v := range vs {
		out.Runs[i] = withEmptySlices(v)
	}
	return EncodeJSON(w, out)
}

// outcomeAborted is the overall outcome if some runs were interrupted.
const outcomeAborted judge.Outcome = "aborted"

// worstOutcome returns the worst outcome of the runs, in the order fail, invalid, inconclusive,
// pass. It returns inconclusive if there are no runs.
func worstOutcome(vs []judge.Verdict) judge.Outcome {
	if len(vs) == 0 {
		return judge.OutcomeInconclusive
	}
	for _, outcome := range []judge.Outcome{judge.Fail, judge.Invalid, judge.OutcomeInconclusive} {
		if slices.ContainsFunc(vs, func(v judge.Verdict) bool { return v.Outcome == outcome }) {
			return outcome
		}
	}
	return judge.Pass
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

// EncodeJSON writes v as indented JSON without HTML escaping, the form that all commands print.
func EncodeJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}
