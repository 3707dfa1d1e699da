package imported

import (
	"cmp"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// Names of the series extracted from a controller log.
const (
	CanaryWeightSeries        = "weight"
	AvailableCanaryPodsSeries = "canary-available"
)

// RolloutUpdate is one revision of a Rollout, reconstructed from the controller's log.
type RolloutUpdate struct {
	// Name identifies the Rollout as namespace/name. Older recordings do not have it.
	Name     string `json:"name,omitempty" derived:"yes"`
	Revision int    `json:"revision" derived:"yes"`
	// CanaryWeights lists the canary weights in the order logged.
	CanaryWeights []int `json:"weights" derived:"yes"`
	// Replicas is the Rollout's replica count, or 0 if it is unknown.
	Replicas         int  `json:"replicas" derived:"yes"`
	InRollbackWindow bool `json:"inWindow" derived:"yes"`
	// PromotionReason is the reason for the promotion, or "" if the log ends earlier.
	PromotionReason string `json:"promoted,omitempty" derived:"yes"`
	// HasLoadData is true if the log has enough detail to compute the load per canary pod, up to
	// the promotion or the first overload.
	HasLoadData bool `json:"loads,omitempty" derived:"yes"`
	// InterferingEvent describes an event that makes the update unpredictable from the log, such as
	// an abort. It is "" if there was none.
	InterferingEvent string `json:"disturbed,omitempty" derived:"yes"`
	// ManifestParams holds the settings from the manifest, if the user provided one.
	ManifestParams *rolloutscript.Params `json:"rollout,omitempty" derived:"yes"`
}

// RolloutsLogScenario evaluates a RolloutUpdate imported from a controller log.
var RolloutsLogScenario = define(scenario.Definition[*RolloutUpdate]{
	Name:    "imported-log",
	Summary: "an update of a Rollout, imported from the controller's log",
	Predict: (*RolloutUpdate).predict,
})

// predict predicts the canary weights if the Rollout manifest and the controller version are known.
func (u *RolloutUpdate) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	version := in.Versions[scenario.ArgoRollouts]
	const onlyStatus = "the controller's log shows only the Rollout's status"
	out := judge.Prediction{
		Workload: cmp.Or(u.Name, "imported Rollout"), Event: u.describeEvent(),
		Model: "none",
		Notes: []string{skippedNote("ReplicaSet sizes, Service selectors, Router weights", onlyStatus)},
		SkippedGuards: []judge.SkippedGuard{
			{ID: routing.GuardNoReadyPodTraffic, Title: "Traffic with no ready pod", Reason: onlyStatus},
			{ID: routing.GuardMissingPods, Title: "Replica shortfall", Reason: onlyStatus},
			{ID: outcome.GuardStuck, Title: "Stuck", Reason: onlyStatus},
		},
		SeriesDefinitions: []series.Definition{
			sampled(CanaryWeightSeries, "%", "canary weight in the Rollout's status"),
			sampled(AvailableCanaryPodsSeries, "pods", "available canary pods (lower bound)"),
			sampled(routing.GuardOverload, "x", "load on each available canary pod, relative to its normal load"),
		},
		Chart: judge.Chart{Panels: []judge.Panel{
			{Title: "Canary weight", Unit: "%", Lines: []judge.Line{{Series: CanaryWeightSeries, Label: "status"}}},
			{Title: "Canary pods", Unit: "pods", Lines: []judge.Line{{Series: AvailableCanaryPodsSeries, Label: "available"}}},
		}},
	}
	if why := u.skipReason(version); why != "" {
		out.Notes = append(out.Notes, skippedNote("Canary weights", why))
	} else {
		u.addWeightsClaim(&out, version)
	}
	if u.HasLoadData {
		out.Guards = []judge.Guard{{ID: routing.GuardOverload, Title: "Load per pod",
			Sentence: "load on each available canary pod stays at or below the limit",
			Series:   routing.GuardOverload, Limit: routing.OverloadLimit, Impact: overloadImpact}}
	} else {
		out.SkippedGuards = append(out.SkippedGuards, judge.SkippedGuard{ID: routing.GuardOverload, Title: "Load per pod",
			Reason: "the log must show all weights up to the promotion, with no other revision scaling up"})
	}
	outcome.AddControllerGuards(&out, in.Guards, nil)
	out.Notes = append(out.Notes, u.String())
	return out, nil
}

func (u *RolloutUpdate) describeEvent() string {
	if u.InRollbackWindow {
		return fmt.Sprintf("a rollback (revision %d)", u.Revision)
	}
	return fmt.Sprintf("an update (revision %d)", u.Revision)
}

func overloadImpact(p judge.Peak) judge.Impact {
	return judge.Impact{Verb: judge.VerbRaise, Object: fmt.Sprintf("the load per canary pod to %.3gx its normal level", p.Value)}
}

// String summarizes the update in one line.
func (u *RolloutUpdate) String() string {
	text := fmt.Sprintf("revision %d", u.Revision)
	if u.InRollbackWindow {
		text += ", a rollback within rollbackWindow"
	}
	if len(u.CanaryWeights) > 0 {
		text += ": weights " + workload.FormatSequence(u.CanaryWeights)
	}
	if u.PromotionReason == "" {
		return text + "; not promoted"
	}
	return text + "; promoted: " + u.PromotionReason
}

// skipReason returns why the weights cannot be predicted, or "" if they can.
func (u *RolloutUpdate) skipReason(version string) string {
	switch {
	case len(u.CanaryWeights) < 2:
		return "the log shows no change of the canary weight"
	case u.InterferingEvent != "":
		return u.InterferingEvent
	case u.ManifestParams == nil:
		return "the log does not contain the canary steps; pass the manifest with --rollout FILE"
	case u.InRollbackWindow && u.ManifestParams.ModelSpec().RollbackWindowRevisions == 0:
		return "the log shows a rollback within rollbackWindow, but the manifest has none; " +
			"pass the manifest that was deployed at the time"
	case version == "":
		return "the log does not contain the controller's version; pass it with --version " + scenario.ArgoRollouts + "=VERSION"
	}
	return ""
}

func (u *RolloutUpdate) addWeightsClaim(out *judge.Prediction, version string) {
	rules, _ := rollouts.RulesFor(version)
	out.Model = "rollouts " + string(rules.Group)
	out.Claims = []judge.Claim{{
		ID: "weights", Title: "Canary weights",
		Sentence: "the canary weight takes only these values, in this order; fast pods or a promotion can skip some",
		Basis:    []string{rules.Basis(rollouts.RuleWeightOfPreviousStep).String(), rules.Basis(rollouts.RuleWeightOfCurrentStep).String()},
		Check:    subsequenceCheck(u.simulate(rules)).check(),
	}}
}

// simulate returns the weights of the slowest possible update, in which pods become ready one at a
// time.
func (u *RolloutUpdate) simulate(rules rollouts.ReleaseRules) []int {
	spec := u.ManifestParams.ModelSpec()
	spec.Replicas, spec.RollbackWindowRevisions = u.Replicas, 1
	c := rolloutscript.NewSimulation(rules, spec)
	do := func(word string) {
		c.ApplyMove(rolloutscript.ScriptMove{Keyword: word})
		c.AdvanceAllTimers()
	}
	do(moves.Update)
	if u.InRollbackWindow {
		do(rolloutscript.MovePromoteFull)
		c.Machine().ResetTrace()
		do(moves.RollBack)
	}
	for range spec.Steps {
		if c.Machine().Status().Paused {
			do(rolloutscript.MovePromote)
		}
	}
	return c.Machine().Trace().ValueSequence(func(r rollouts.Row) int { return r.StatusWeight })
}

// subsequenceCheck checks that the observed weights are a subsequence of the predicted ones.
type subsequenceCheck []int

func (a subsequenceCheck) check() judge.Custom {
	return judge.Custom{
		Text: workload.FormatSequence(a), Values: judge.IntsToValues(a...), Reads: []string{CanaryWeightSeries}, Judge: a.judge,
	}
}

func (a subsequenceCheck) judge(set *series.Set, _ series.Interval) (judge.Finding, error) {
	s, err := set.Get(CanaryWeightSeries)
	if err != nil {
		return judge.Finding{}, err
	}
	points := s.Changes(series.Interval{To: set.End})
	if len(points) == 0 {
		return judge.Inconclusivef("the log has no canary weight"), nil
	}
	f, rest := judge.Finding{Status: judge.StatusHeld, SampleCount: len(points)}, []int(a)
	var observed []int
	for _, p := range points {
		observed = append(observed, int(p.Value.Num))
		i := slices.Index(rest, int(p.Value.Num))
		rest = rest[i+1:]
		if i < 0 && f.Status == judge.StatusHeld {
			f.Status, f.DecidedAt, f.Reason = judge.StatusBroken, &p.Time,
				fmt.Sprintf("the manifest cannot produce the weights %s; check that it is the one that was deployed at the time",
					workload.FormatSequence(observed))
		}
	}
	f.Observed, f.Values = workload.FormatSequence(observed), judge.IntsToValues(observed...)
	return f, nil
}
