package judge

import (
	"fmt"
	"math"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// roundingTolerance is the relative error that floating-point arithmetic may add to a value. It is far
// below the effect of one pod or one request.
const roundingTolerance = 1e-9

// Exceeds reports whether a value is above a limit by more than a rounding error. Every comparison with a
// safety limit uses it: the load on 6 of 9 pods can be computed as 1.5000000000000002, and is within 1.5.
func Exceeds(value, limit float64) bool {
	return value-limit > roundingTolerance*max(1, math.Abs(limit))
}

// GuardLimit returns the drill's limit for a guard, or the fallback if it sets none.
func GuardLimit(limits map[string]float64, id string, fallback float64) float64 {
	if limit, ok := limits[id]; ok {
		return limit
	}
	return fallback
}

// states returns the values of the guard's series, each followed by that of its allowance if it has one.
func (g Guard) states(set *series.Set, in series.Interval) ([]series.JointState, error) {
	if g.Allowance == "" {
		return set.Join(in, g.Series)
	}
	return set.Join(in, g.Series, g.Allowance)
}

func (g Guard) limitIn(st series.JointState) float64 {
	if g.Allowance == "" {
		return g.Limit
	}
	return g.Limit + st.Points[1].Value.Num
}

func (g Guard) isExceededIn(st series.JointState) bool {
	return Exceeds(st.Points[0].Value.Num, g.limitIn(st))
}

// above returns the points that exceed the limit.
func (g Guard) above(states []series.JointState) (out []series.Point) {
	for _, st := range states {
		if g.isExceededIn(st) {
			out = append(out, st.Points[0])
		}
	}
	return out
}

// worstOf returns the first state with the highest value, among those above the limit if there are any,
// and the total time above the limit.
func (g Guard) worstOf(states []series.JointState) (worst series.JointState, above time.Duration) {
	worst = states[0]
	for _, st := range states {
		isExceeded, wasExceeded := g.isExceededIn(st), g.isExceededIn(worst)
		if isExceeded && !wasExceeded || isExceeded == wasExceeded && st.Points[0].Value.Num > worst.Points[0].Value.Num {
			worst = st
		}
		if isExceeded {
			above += st.Until - st.Since
		}
	}
	return worst, above
}

// IDs of the guards on a client's requests.
const (
	ErrorsGuard  = "errors"
	LatencyGuard = "latency"
)

// defaultLatencyLimit is the default limit on p99 latency over one second, in milliseconds.
const defaultLatencyLimit = 500

// RequestGuards returns guards on a client's error rate (percent per one-second window) and
// latency. Both count only requests that were sent on schedule, and read the series of
// series.RequestDefinitions. The caller sets the expected values and the error guard's Basis.
func RequestGuards(client string, sentences map[string]string, limits map[string]float64, defaultErrors float64,
	window series.Window) (errors, latency Guard) {
	of := func(id, name string, fallback float64) Guard {
		return Guard{ID: id, Sentence: sentences[id], TrafficClient: client, Series: series.OnTimeSeriesName(name),
			Limit: GuardLimit(limits, id, fallback), Window: window}
	}
	errors = of(ErrorsGuard, series.FailedPercentSeriesName(client), defaultErrors)
	latency = of(LatencyGuard, series.P99LatencySeriesName(client), defaultLatencyLimit)
	latency.Basis = []string{"the processing time of a request plus its network time"}
	errors.Title, errors.Impact = "Failed requests", func(p Peak) Impact {
		return Impact{Verb: VerbCause, Object: fmt.Sprintf("up to %.3g %% of requests to fail", p.Value)}
	}
	latency.Title, latency.Impact = "Request latency (p99)", func(p Peak) Impact {
		return Impact{Verb: VerbRaise, Object: fmt.Sprintf("p99 latency to %.0f ms", p.Value)}
	}
	return errors, latency
}
