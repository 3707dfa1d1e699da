package eviction

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/disruption"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// kubectlDrain evicts pods as `kubectl drain` does: all in parallel, retrying refusals after the
// interval, until all are gone or the timeout expires. It does not call kubectl, whose interval is
// fixed at 5 s (k8s.io/kubectl/pkg/cmd/drain/drain.go:155, v0.37.2). A timeout is recorded as an
// observation, not as a script failure.
func (r *scriptRun) kubectlDrain(ctx context.Context) error {
	if r.ReplacementReadiness == ReplacementAfterStartup {
		r.Readiness.ReadyAfter(workload.V1, r.PodStartupTime.AsTimeDuration())
	}
	defer r.Readiness.ReadyAfter(workload.V1, neverReady)
	pods, err := r.podsOnNode(ctx)
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeoutCause(ctx, r.timeout(), fmt.Errorf("timed out after %s", r.timeout()))
	defer cancel()
	var all errgroup.Group // no shared context: one failure must not cancel other evictions
	for _, pod := range pods {
		all.Go(func() error { return r.evictWithRetry(ctx, limited, pod) })
	}
	if err := all.Wait(); err != nil {
		return fmt.Errorf("waiting for all pods to be evicted from the node (%v): %w", err, driver.ErrNotReached)
	}
	if err := r.waitAllRunning(ctx); err != nil || r.ReplacementReadiness == ReplacementNeverReady {
		return err
	}
	if err := r.waitReadyPods(ctx, r.Replicas); err != nil {
		return err
	}
	return r.waitPDBsCurrent(ctx)
}

// evictWithRetry requests a pod's eviction until the pod is gone.
func (r *scriptRun) evictWithRetry(ctx, limited context.Context, pod string) error {
	if err := moves.EvictWithRetry(ctx, limited, r.Driver, pod, r.Interval.AsTimeDuration(), func(moves.EvictionResponse) {}); err != nil {
		return err
	}
	return r.Recorder.WaitGone(limited, recording.ResourcePods, r.Namespace, pod)
}

// conflictRetryTime is how long the API server retries when parallel evictions conflict on the
// PDB's status: 20 times, every 500 ms (pkg/registry/core/pod/storage/eviction.go:60, v1.37.2).
const conflictRetryTime = 10 * time.Second

// timeout returns a drain timeout that leaves enough time to replace every pod.
func (p *Params) timeout() time.Duration {
	out := conflictRetryTime + time.Duration(p.MaxFailedDrainRounds+1)*p.Interval.AsTimeDuration()
	if p.ReplacementReadiness == ReplacementAfterStartup && granted(p.simulate(newestRules)) > 0 {
		out += time.Duration(p.Replicas) * (p.PodStartupTime.AsTimeDuration() + p.Interval.AsTimeDuration() + workload.MaxReactionTime)
	}
	return out
}

// parallelEvictionClaims returns the claims for a kubectl-style drain. The number of evicted pods
// is predictable, but not which pod is refused or how often.
func (k claimBuilder) parallelEvictionClaims() []judge.Claim {
	refused := 0
	for _, row := range k.trace.Rows {
		if row.DrainRound == 1 && row.Response.Code == disruption.StatusTooManyRequests {
			refused++
		}
	}
	out := []judge.Claim{{
		ID: "grants", Title: "Granted evictions",
		Sentence: "the API server grants this many evictions when all are requested in parallel and refusals are retried",
		Basis:    k.responseSourceRefs(),
		Check: judge.EventCountCheck{SeriesName: seriesGrantedEvictions, Min: granted(k.trace), Max: granted(k.trace),
			LivenessSeries: seriesStatusCodes, Window: EvictionWindow},
	}}
	if refused > 0 {
		count := judge.EventCountCheck{SeriesName: seriesRefusedEvictions, Min: refused, Max: k.maxRefusals(),
			LivenessSeries: seriesStatusCodes, Window: EvictionWindow}
		out = append(out, judge.Claim{
			ID: "refusals", Title: "Refused evictions",
			Sentence: "the API server refuses at least the evictions that exceed the PDB, and each pod at most once per retry interval",
			Basis:    k.responseSourceRefs(),
			Check: workload.FormattedCheck{
				Check: refusalCountCheck{count, k.Replicas},
				Format: func(value string) string { // omit the maximum, which only reflects the timeout
					if count.Min != count.Max && value == count.Predicted() {
						return fmt.Sprintf("at least %d", count.Min)
					}
					return value
				},
			},
		}, k.causeClaim())
	}
	if k.PDBLimitField != NoPDB {
		upper := slices.Max(k.trace.ValueSequence(allowed))
		out = append(out, judge.Claim{
			ID: "allowed", Title: "PDB disruptionsAllowed",
			Sentence: "the PDB's disruptionsAllowed stays between 0 and its value when all pods are ready",
			Basis:    append(k.apiBasis(disruption.RuleDecrementBudget), k.countBasis(disruption.RuleDisruptionsAllowed)...),
			Check: judge.StateTransitionCheck{SeriesNames: []string{workload.SeriesDisruptionsAllowed},
				ModelDescription: formatRange(0, upper), ExpectedValues: judge.IntsToValues(0, upper),
				Describe: formatObservedRange, Window: ClaimWindow, NewValidator: func() judge.StateValidator {
					return func(state []series.Value) error {
						if n := state[0].Num; n < 0 || n > float64(upper) {
							return fmt.Errorf("the PDB's disruptionsAllowed was %.6g, outside the predicted range", n)
						}
						return nil
					}
				}},
		})
	}
	return out
}

// formatRange formats a range of values for display.
func formatRange(low, high int) string {
	if low == high {
		return fmt.Sprintf("always %d", low)
	}
	return fmt.Sprintf("%d to %d", low, high)
}

func formatObservedRange(states [][]series.Value) (string, []series.Value) {
	low, high := states[0][0].Num, states[0][0].Num
	for _, s := range states {
		low, high = min(low, s[0].Num), max(high, s[0].Num)
	}
	return formatRange(int(low), int(high)), slices.Compact(judge.FloatValues(low, high))
}

// refusalCountCheck checks how many evictions the API server refused. On a slow machine, a
// replacement pod may become ready during the first round of requests, so that the PDB allows an
// extra eviction. Too few refusals are then inconclusive instead of a failure.
type refusalCountCheck struct {
	judge.EventCountCheck
	pods int
}

func (u refusalCountCheck) Eval(set *series.Set) (judge.Finding, error) {
	f, err := u.EventCountCheck.Eval(set)
	if err != nil || f.Status != judge.StatusBroken {
		return f, err
	}
	var points [3][]series.Point
	in, _ := set.ResolveWindow(u.Window) // EventCountCheck.Eval has already resolved this window
	for i, name := range []string{u.SeriesName, seriesStatusCodes, workload.SeriesReadyPods} {
		s, err := set.Get(name)
		if err != nil {
			return f, err
		}
		points[i] = s.Changes(in)
	}
	refusals, answers, ready := points[0], points[1], points[2]
	if len(answers) < u.pods || len(refusals) >= u.Min {
		return f, nil
	}
	paid := 0
	for i := 1; i < len(ready) && ready[i].Time < answers[u.pods-1].Time; i++ {
		paid += int(max(0, ready[i].Value.Num-ready[i-1].Value.Num))
	}
	if len(refusals)+paid < u.Min {
		return f, nil
	}
	return judge.Inconclusivef("%s, but the machine was too slow to be sure: %d replacement pods became "+
		"ready before the first %d eviction responses arrived",
		f.Reason, paid, u.pods), nil
}

// maxRefusals returns the number of refusals if every pod is retried at each interval until the
// timeout.
func (k claimBuilder) maxRefusals() int {
	return k.Replicas * (1 + int(k.timeout()/max(k.Interval.AsTimeDuration(), time.Millisecond)))
}

// causeClaim claims which reasons the API server may give for refusing an eviction. Depending on
// the Kubernetes version, the reason differs until the disruption controller has processed the
// previous eviction.
func (k claimBuilder) causeClaim() judge.Claim {
	possible := k.possibleCauses()
	return judge.Claim{
		ID: "cause", Title: "Refusal reasons",
		Sentence: "each refused eviction gives one of the reasons expected for an exhausted PDB",
		Basis:    k.apiBasis(disruption.RuleRefusalCause),
		Check: refusalCauseCheck{judge.StateTransitionCheck{SeriesNames: []string{seriesRefusalCause},
			ModelDescription: formatReasons(possible), ExpectedValues: judge.TextValues(possible...),
			Window: EvictionWindow, NewValidator: func() judge.StateValidator {
				return func(state []series.Value) error {
					if !slices.Contains(possible, state[0].Text) {
						return fmt.Errorf("an eviction was refused with the unexpected reason %q", state[0].Text)
					}
					return nil
				}
			}}},
	}
}

// refusalCauseCheck checks the refusal reasons and also reports the number of refusals, which
// judge.StateTransitionCheck cannot do because it merges consecutive equal values.
type refusalCauseCheck struct{ judge.StateTransitionCheck }

func (c refusalCauseCheck) Series() []string {
	return []string{seriesRefusalCause, seriesRefusedEvictions}
}

func (c refusalCauseCheck) Eval(set *series.Set) (judge.Finding, error) {
	var seen []string
	c.Describe = func(states [][]series.Value) (string, []series.Value) {
		for _, s := range states {
			seen = append(seen, s[0].Text)
		}
		return "", nil
	}
	f, err := c.StateTransitionCheck.Eval(set)
	if err != nil || len(seen) == 0 {
		return f, err
	}
	refusals, err := set.Get(seriesRefusedEvictions)
	if err != nil {
		return f, err
	}
	in, _ := set.ResolveWindow(c.Window) // StatePath.Eval has already resolved this window
	n, reasons := len(refusals.Changes(in)), slices.Compact(slices.Sorted(slices.Values(seen)))
	f.Observed = workload.FormatWithUnit("refusals")(fmt.Sprint(n)) + ", " + formatReasons(seen)
	f.Values = judge.IntsToValues(n, len(reasons))
	return f, nil
}

// formatReasons returns the number of distinct reasons, followed by the first two.
func formatReasons(of []string) string {
	var all []string
	for _, r := range of {
		if !slices.Contains(all, r) {
			all = append(all, r)
		}
	}
	text := fmt.Sprintf("%s: %s", workload.FormatWithUnit("reasons")(fmt.Sprint(len(all))), strings.Join(all[:min(2, len(all))], "; "))
	if len(all) > 2 {
		text += "; …"
	}
	return text
}

// possibleCauses returns the refusal reason of an exhausted PDB for each value that currentHealthy
// can take. Evictions never reduce it below desiredHealthy.
func (k claimBuilder) possibleCauses() []string {
	var out []string
	b := k.modelPDBs()[0]
	for healthy := k.minReady(); healthy <= k.Replicas; healthy++ {
		status := k.trace.InitialStatus
		status.CurrentHealthy, status.DisruptionsAllowed = healthy, 0
		answer, _ := k.api.Evict(disruption.EvictionRequest{
			Pod: disruption.Pod{Phase: disruption.Running, Ready: true}, PDBs: []disruption.MatchingPDB{{Budget: b, Status: status}},
		})
		out = append(out, answer.Cause)
	}
	return out
}
