package scenario

import (
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
)

// TimeShortening is embedded in parameters whose durations can be shortened for a run. See
// Definition.ShortenTimes.
type TimeShortening struct {
	// ShortenedTimes lists each duration that was changed when the run was planned.
	ShortenedTimes []judge.Substitution `json:"shortenedTimes,omitempty" derived:"yes"`
}

// Shortening returns s. Through embedding, it implements Shortenable.
func (s *TimeShortening) Shortening() *TimeShortening { return s }

// Shortenable is implemented by parameters that embed TimeShortening.
type Shortenable interface{ Shortening() *TimeShortening }

// ShorteningExplainer is implemented by parameters that cannot always be shortened faithfully.
type ShorteningExplainer interface {
	// ShorteningNote returns why the run is still long after Definition.ShortenTimes, or "".
	ShorteningNote() string
}

// PlanExplainer is implemented by parameters that derive values which the user should see before a run.
type PlanExplainer interface {
	PlanNotes() []string
}

// ShorteningInput holds what a shortening depends on besides the parameters. It has no versions,
// because runs are compared across versions only if their parameters are equal.
type ShorteningInput struct {
	Capabilities cluster.Capabilities
	// GivenParams lists the parameters that the user set.
	GivenParams []string
}

const ()

// ShortenedReason is the reason of each substitution that shortens a duration.
var ShortenedReason = judge.DecidesNothing(
	"time is shortened, so the durations in this result are not those of production; --real-time keeps them")

// RampParam names the interval at which simulated pods become ready.
const RampParam = "ramp"

// RestoreRamp undoes the shortening of RampParam in params. A script waits for the controller's reaction
// to each pod, so runs that differ only in this go through the same states.
func RestoreRamp(params any) {
	all := ShortenedTimes(params)
	i := slices.IndexFunc(all, func(s judge.Substitution) bool { return s.Object == judge.ParamsObject && s.Field == RampParam })
	if i < 0 || !slices.Contains(ParamNames(params), RampParam) {
		return
	}
	if real, err := time.ParseDuration(all[i].Original); err == nil {
		AssignParam(params, RampParam, Duration(real))
		params.(Shortenable).Shortening().ShortenedTimes = slices.Delete(all, i, i+1)
	}
}

// ShortenedTimes returns the durations that were shortened in params.
func ShortenedTimes(params any) []judge.Substitution {
	if s, ok := params.(Shortenable); ok {
		return s.Shortening().ShortenedTimes
	}
	return nil
}

// withShortenedTimes puts the shortened durations before the other substitutions. If the scenario
// replaces a shortened field, the field is listed once, with the manifest's value as the original.
func withShortenedTimes(params any, others []judge.Substitution) (out []judge.Substitution) {
	others = slices.Clone(others)
	for _, short := range ShortenedTimes(params) {
		i := slices.IndexFunc(others, func(s judge.Substitution) bool { return s.Object == short.Object && s.Field == short.Field })
		if i < 0 {
			out = append(out, short)
		} else {
			others[i].Original = short.Original
		}
	}
	return append(out, others...)
}

// FastParam names the parameter of FastMode.
const FastParam = "fast"

// FastMode is embedded in the parameters of scenarios that run a user's script. It makes a run cheap
// enough to repeat hundreds of times.
type FastMode struct {
	Fast bool `json:"fast,omitempty" asked:"yes" doc:"run every move without a prediction, and end soon after the workload has settled"`
}

// FastReason explains why a run in FastMode has no prediction.
const FastReason = "the parameter fast turns the prediction off"

// FastQuietPeriod replaces the quiet period of a workload that has settled in FastMode. It is long
// enough for a heartbeat from every controller.
const FastQuietPeriod = time.Second
