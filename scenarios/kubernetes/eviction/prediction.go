package eviction

import (
	"cmp"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/disruption"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// EvictionWindow is the part of a run in which the script requests evictions.
var EvictionWindow = workload.StepWindow(StepEvict)

// ClaimWindow is the part of a run from the first eviction to the end of the quiet period.
var ClaimWindow = series.Window{FirstStep: StepEvict, LastStep: workload.StepQuietPeriod}

// claimBuilder builds the eviction claims. It has two sets of rules, because the API server, which
// handles evictions, and the controller manager, which updates the PDB status, may differ in
// version.
type claimBuilder struct {
	*Params
	trace           disruption.Trace
	api, controller disruption.ReleaseRules
}

// predict simulates the evictions.
func (p *Params) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k := claimBuilder{Params: p}
	k.api, _ = disruption.RulesFor(in.Versions[scenario.Kubernetes])
	k.controller, _ = disruption.RulesFor(scenario.ControllerManagerVersion(in.Versions))
	k.trace = p.simulate(k.api)

	w := workload.NewClaimBuilder(p.workload(), in, workload.V1)
	out := w.BasePrediction()
	out.Event = p.event()
	out.Model = fmt.Sprintf("disruption %s, %s", k.api.ReleaseRange(), out.Model)
	out.SeriesDefinitions = append(p.definitions(), workload.DefineOutageSeries())
	out.Guards = k.guards(in.Guards)
	if p.Method == MethodKubectl {
		out.Claims = append(out.Claims, k.parallelEvictionClaims()...)
	} else {
		out.Claims = append(out.Claims, k.responseClaims()...)
		out.Claims = append(out.Claims, k.sequenceClaims()...)
	}
	out.Claims = append(out.Claims, k.podClaims()...)
	if p.drains() {
		out.Claims = append(out.Claims, k.drainClaims()...)
	}
	out.Claims = append(out.Claims, w.SteadyStateClaim(p.QuietPeriod.AsTimeDuration()))
	if p.PDBLimitField != NoPDB {
		out.Claims = append(out.Claims, k.steadyStateClaim())
	}
	out.Chart = k.chart()
	out.Tables = []judge.Table{k.table()}
	return out, nil
}

// event names what the script does to the Deployment.
func (p *Params) event() string {
	switch {
	case p.drains():
		return "a node drain"
	case p.Evictions == 1 || p.Replicas == 1:
		return "a pod eviction"
	}
	return "a series of " + plural.Count(p.Evictions, "eviction request")
}

func (k claimBuilder) apiBasis(rules ...disruption.Rule) []string { return basis(k.api, rules) }
func (k claimBuilder) countBasis(rules ...disruption.Rule) []string {
	return basis(k.controller, rules)
}

func basis(of disruption.ReleaseRules, rules []disruption.Rule) []string {
	return lists.Map(rules, of.Basis)
}

// responseClaims claims the status codes of the evictions and the reasons for refusals.
func (k claimBuilder) responseClaims() []judge.Claim {
	out := []judge.Claim{{
		ID: "answers", Title: "Eviction status codes",
		Sentence: "sequential evictions return these status codes (201 granted, 429 refused, 500 error)" + k.foreverSuffix(),
		Basis:    k.responseSourceRefs(),
		Check:    workload.ExpectValues(seriesStatusCodes, EvictionWindow, k.trace.HTTPStatusCodes()...),
	}}
	if why := k.reasons(); len(why) > 0 {
		out = append(out, judge.Claim{
			ID: "cause", Title: "Refusal reasons",
			Sentence: "the API server gives exactly these reasons for refusing evictions", Basis: k.responseSourceRefs(),
			Check: judge.SequenceCheck{SeriesName: seriesRefusalCause, ExpectedValues: why, Window: EvictionWindow},
		})
	}
	if k.PDBCount > 1 {
		out = append(out, judge.Claim{
			ID: "http", Title: "HTTP status codes",
			Sentence: "with two PDBs on a pod, the HTTP response itself has the error code, so clients see a failure",
			Basis: append(k.apiBasis(disruption.RuleMultipleBudgets),
				"k8s.io/apiserver/pkg/endpoints/handlers/finisher/finisher.go:61 (v0.37.2, v0.34.2)"),
			Check: workload.ExpectValues(seriesHTTPCodes, EvictionWindow, k.trace.HTTPStatusCodes()...),
		})
	}
	return out
}

// reasons returns the reasons for the refusals, with consecutive duplicates removed.
func (k claimBuilder) reasons() []series.Value {
	var out []series.Value
	for _, row := range k.trace.Rows {
		if row.Response.Code != disruption.StatusCreated {
			out = append(out, series.Text(refusalReason(row.Response)))
		}
	}
	return slices.Compact(out)
}

// refusalReason returns the cause of a refusal, or its message if it has no cause.
func refusalReason(a disruption.EvictionResponse) string { return cmp.Or(a.Cause, a.Message) }

func (k claimBuilder) foreverSuffix() string {
	switch {
	case k.trace.BlockedForever && granted(k.trace) == 0:
		return "; every retry would be refused"
	case k.trace.BlockedForever:
		return "; every further retry would be refused"
	}
	return ""
}

// responseSourceRefs returns the source locations of the rules that decide the responses for these
// parameters.
func (k claimBuilder) responseSourceRefs() []string {
	var rules []disruption.Rule
	switch {
	case k.PDBLimitField == NoPDB:
		rules = append(rules, disruption.RuleNoBudget)
	case k.PDBCount > 1:
		rules = append(rules, disruption.RuleMultipleBudgets)
	case k.UnreadyPods > 0 && k.UnhealthyPodEvictionPolicy == string(disruption.AlwaysAllow):
		rules = append(rules, disruption.RuleAlwaysAllowPolicy, disruption.RuleDecrementBudget)
	case k.UnreadyPods > 0:
		rules = append(rules, disruption.RuleIfHealthyBudgetPolicy, disruption.RuleDecrementBudget)
	default:
		rules = append(rules, disruption.RuleDecrementBudget)
	}
	if slices.Contains(k.trace.HTTPStatusCodes(), disruption.StatusTooManyRequests) {
		rules = append(rules, disruption.RuleBudgetExhausted, disruption.RuleRefusalCause)
	}
	return k.apiBasis(rules...)
}

// sequenceClaims claims the exact sequences of PDB status values and pod counts. They are
// predictable only if the script evicts one pod at a time.
func (k claimBuilder) sequenceClaims() []judge.Claim {
	deleting := k.apiBasis(disruption.RuleDeleteEvictedPod)
	var out []judge.Claim
	if k.PDBLimitField != NoPDB {
		out = k.pdbStatusClaims()
	}
	return append(out,
		k.sequence("ready", "Ready pods",
			"the number of ready pods takes these values, in order", workload.SeriesReadyPods, ready,
			slices.Concat(deleting, k.responseSourceRefs())),
		k.sequence("live", "Non-terminating pods",
			"each granted eviction deletes one pod, which is then replaced; no other pod is deleted",
			workload.SeriesNonTerminatingPods, live,
			append(deleting, k.countBasis(disruption.RuleTerminatingNotCounted)...)),
	)
}

func (k claimBuilder) sequence(id, title, sentence, of string, number func(disruption.Snapshot) int, basis []string) judge.Claim {
	check := workload.ExpectValues(of, ClaimWindow, k.trace.ValueSequence(number)...)
	return judge.Claim{ID: id, Title: title, Sentence: sentence, Basis: basis, Check: check}
}

// pdbStatusClaims claims the values that the API server and the controller write to the PDB's
// status.
func (k claimBuilder) pdbStatusClaims() []judge.Claim {
	out := []judge.Claim{
		k.sequence("allowed", "PDB disruptionsAllowed",
			"disruptionsAllowed drops when a ready pod is evicted, and recovers when its replacement is ready",
			workload.SeriesDisruptionsAllowed, allowed,
			append(k.apiBasis(disruption.RuleDecrementBudget), k.countBasis(disruption.RuleDisruptionsAllowed)...)),
		k.sequence("healthy", "PDB currentHealthy",
			"the PDB's currentHealthy follows the number of ready pods", workload.SeriesCurrentHealthy,
			healthy, k.countBasis(disruption.RuleCountHealthyPods, disruption.RuleTrackDisruptedPods)),
	}
	if k.isDesiredHealthyConstant() {
		out = append(out, k.sequence("desired", "PDB desiredHealthy",
			"the PDB's desiredHealthy stays constant",
			seriesDesiredHealthy, desired, k.countBasis(disruption.RuleExpectedPodCount)))
	}
	return out
}

// isDesiredHealthyConstant reports whether the PDB's status.desiredHealthy is certain not to
// change. Evicting the only pod can change it briefly, if the disruption controller reconciles a
// percentage limit while there are no pods.
func (k claimBuilder) isDesiredHealthyConstant() bool {
	if k.Replicas > 1 || granted(k.trace) == 0 {
		return true
	}
	empty := k.modelPDBs()[0].Sync(disruption.Status{}, nil, nil, 0)
	return empty.DesiredHealthy == k.trace.InitialStatus.DesiredHealthy
}

// podClaims claims the effect of the evictions on the pods.
func (k claimBuilder) podClaims() []judge.Claim {
	out := []judge.Claim{
		{
			ID: "no-surge", Title: "No surge pods",
			Sentence: "evictions cause no surge: a replacement pod is created only after the evicted pod starts terminating",
			Basis:    k.countBasis(disruption.RuleTerminatingNotCounted),
			Check:    workload.ExpectPeakPods(workload.SeriesNonTerminatingPods, ClaimWindow, k.Replicas, k.Replicas),
		},
		{
			ID: "size", Title: "ReplicaSet size",
			Sentence: "evictions do not change the ReplicaSet's spec.replicas",
			Basis:    k.apiBasis(disruption.RuleDeleteEvictedPod),
			Check:    workload.ExpectValues(workload.SeriesTotalDesiredPods, ClaimWindow, k.Replicas),
		},
	}
	if k.PDBLimitField != NoPDB {
		lower := k.minReady()
		out = append(out, judge.Claim{
			ID: "floor", Title: "Minimum ready pods",
			Sentence: fmt.Sprintf("the number of ready pods never drops below %d (the PDB's desiredHealthy, or the initial ready count if lower)",
				lower),
			Basis: append(k.apiBasis(disruption.RuleBudgetExhausted), k.countBasis(disruption.RuleDisruptionsAllowed)...),
			Check: workload.ExpectMinPods(workload.SeriesReadyPods, ClaimWindow, lower, false),
		})
	}
	if k.trace.ReadyAtStart > 0 && k.trace.MinReady() == 0 && !k.isRacy() {
		out = append(out, k.outageClaim())
	}
	return out
}

// isRacy reports whether parallel evictions race with replacement pods becoming ready. An outage
// then depends on timing and cannot be predicted.
func (k claimBuilder) isRacy() bool {
	return k.Method == MethodKubectl && k.ReplacementReadiness == ReplacementAfterStartup
}

// outageClaim claims that the outage lasts for a new pod's whole startup time, because evictions
// cause no surge.
func (k claimBuilder) outageClaim() judge.Claim {
	if k.ReplacementReadiness == ReplacementNeverReady {
		return judge.Claim{ID: "outage", Title: "Final ready pods",
			Sentence: "no pod is ready at the end, because the replacement pods never become ready", Basis: k.responseSourceRefs(),
			Check: workload.ExpectFinalPods(workload.SeriesReadyPods, ClaimWindow, 0)}
	}
	startup := k.PodStartupTime.AsTimeDuration()
	return workload.OutageDurationClaim(startup, startup+workload.MaxReactionTime, ClaimWindow, k.responseSourceRefs())
}

// drainClaims claims how many pods are on each node after the drain.
func (k claimBuilder) drainClaims() []judge.Claim {
	pods := workload.FormatWithUnit("pods")
	sentence := "the drain completes: no pod is left on the node"
	if n := k.podsLeft(); n > 0 {
		sentence = fmt.Sprintf("the drain never completes: %s left on the node", pods(fmt.Sprint(n)))
	}
	final := func(id, title, sentence, of string, n int) judge.Claim {
		return judge.Claim{ID: id, Title: title, Sentence: sentence, Basis: k.responseSourceRefs(),
			Check: workload.ExpectFinalPods(of, ClaimWindow, n)}
	}
	return []judge.Claim{
		final("left-on-node", "Pods left on the drained node",
			sentence, seriesPodsOnDrainedNode, k.podsLeft()),
		final("on-other-node", "Pods moved to the other node",
			"each evicted pod is replaced by a pod on the other node",
			seriesPodsOnSpareNode, granted(k.trace)),
	}
}

// steadyStateClaim claims that the PDB's status stays unchanged after the script, while its
// controller is alive.
func (k claimBuilder) steadyStateClaim() judge.Claim {
	return judge.Claim{
		ID: "quiet-budget", Title: "PDB steady state",
		Sentence: "the PDB's status stays unchanged at the end of the run, while the disruption controller is running",
		Basis:    k.countBasis(disruption.RuleObservedGeneration),
		Check: judge.NoChangeCheck{
			SeriesNames:      []string{workload.SeriesDisruptionsAllowed, workload.SeriesCurrentHealthy, seriesDesiredHealthy},
			MinQuietDuration: k.QuietPeriod.AsTimeDuration(),
			Window:           workload.StepWindow(workload.StepQuietPeriod),
			LivenessProof: &judge.ResponsivenessCheck{
				Cond:   workload.SeriesEquals(seriesPDBControllerAlive, 1),
				Window: workload.StepWindow(StepPDBLivenessCheck),
			},
		},
	}
}

func (k claimBuilder) chart() judge.Chart {
	line := func(of, label string, number func(disruption.Snapshot) int) judge.Line {
		return judge.Line{Series: of, Label: label, Predicted: workload.ToFloats(k.trace.ValueSequence(number))}
	}
	c := judge.Chart{Window: ClaimWindow, EventMarkSeries: []string{seriesStatusCodes},
		Panels: []judge.Panel{{Title: "pods", Unit: "pods", Lines: []judge.Line{
			line(workload.SeriesReadyPods, "ready", ready), line(workload.SeriesNonTerminatingPods, "non-terminating", live),
			{Series: workload.SeriesExistingPods, Label: "existing"},
		}}}}
	if k.PDBLimitField != NoPDB {
		c.Panels = append(c.Panels, judge.Panel{Title: "PDB status", Unit: "pods", Lines: []judge.Line{
			line(workload.SeriesDisruptionsAllowed, "disruptionsAllowed", allowed),
			line(workload.SeriesCurrentHealthy, "currentHealthy", healthy),
			{Series: seriesDesiredHealthy, Label: "desiredHealthy"},
		}})
	}
	if k.drains() {
		c.Panels = append(c.Panels, judge.Panel{Title: "pods by node", Unit: "pods", Lines: []judge.Line{
			{Series: seriesPodsOnDrainedNode, Label: "drained node"}, {Series: seriesPodsOnSpareNode, Label: "other node"},
		}})
	}
	return c
}

// table returns a report table of the simulated evictions, with one row for each request.
func (k claimBuilder) table() judge.Table {
	t := judge.Table{Title: "Simulated eviction requests",
		Head: []string{"round", "pod", "status code", "ready pods", "currentHealthy", "desiredHealthy", "disruptionsAllowed",
			"refusal reason"}}
	for i, row := range k.trace.Rows {
		round := cmp.Or(row.DrainRound, i+1)
		t.Rows = append(t.Rows, []string{
			fmt.Sprint(round), row.Pod, fmt.Sprint(row.Response.Code), fmt.Sprint(row.ReadyPods), fmt.Sprint(row.Status.CurrentHealthy),
			fmt.Sprint(row.Status.DesiredHealthy), fmt.Sprint(row.Status.DisruptionsAllowed), refusalReason(row.Response),
		})
	}
	return t
}
