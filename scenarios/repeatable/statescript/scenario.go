// Package statescript implements the scenarios rollout-states and workload-states. They take objects through a
// script in which the controller's idleness sets the pace, so that every run passes through the same states.
// They predict nothing: an upgrade gate compares those states between two versions.
package statescript

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// The names of the scenarios.
const (
	RolloutName  = "rollout-states"
	WorkloadName = "workload-states"
)

// Params are the parameters of rollout-states. They also hold those of workload-states.
type Params struct {
	Objects    []Manifest `json:"objects" doc:"the objects that the move create applies, with one Rollout"`
	Script     Script     `json:"script" doc:"the moves"`
	Upgrades   bool       `json:"upgrades,omitempty" doc:"make the move upgrade in each new situation, such as a pause"`
	StaleReads bool       `json:"staleReads,omitempty" doc:"let the controller read an outdated cache"`
	SMIVersion string     `json:"smiVersion,omitempty" doc:"the API version of TrafficSplits, if it is not v1alpha1"`
	Features   []string   `json:"features,omitempty" doc:"what the objects and moves exercise, for reports"`
	Notes      []string   `json:"notes,omitempty" doc:"how the objects differ from your manifests, for reports"`
}

// RolloutScenario is the definition of rollout-states.
var RolloutScenario = scenario.Definition[*Params]{
	Name:    RolloutName,
	Summary: "which states does the controller take these objects through? The upgrade gate compares them",

	Guards:                rolloutGuardDescriptions(),
	Defaults:              defaultParams,
	RequiredCapabilities:  scenario.ConstantFunc[*Params](cluster.Capabilities{cluster.CapabilityScriptedReadiness}),
	Components:            scenario.ConstantFunc[cluster.Capabilities]([]string{scenario.ArgoRollouts}),
	Check:                 (*Params).checkForRollout,
	Predict:               (*Params).predict,
	Script:                (*Params).run,
	ExpectedDuration:      (*Params).expectedDuration,
	NeedsDedicatedCluster: (*Params).needsOwnCluster,
	Repeatable:            (*Params).needs,
}

// moveDuration is the average time of a move. Most of it is spent waiting for a timer or the next second.
const moveDuration = 700 * time.Millisecond

func (p *Params) expectedDuration() time.Duration {
	d := time.Duration(len(p.Script)) * moveDuration
	if p.find("DestinationRule") != nil { // the controller waits for pods by failing, with a backoff
		return 2 * d
	}
	return d
}

func defaultParams() *Params {
	script, _ := ParseScript(moves.Create, moveProceed, moveProceed, moves.Update, moveProceed, MoveAbort)
	return &Params{Objects: []Manifest{SampleWorkload(KindRollout)}, Script: script}
}

// needsOwnCluster is true for ClusterAnalysisTemplates, which a controller that watches one namespace does
// not read, and for another version of a CRD.
func (p *Params) needsOwnCluster() bool {
	return p.find(kindClusterTemplate) != nil || p.SMIVersion != ""
}

// trafficGuards are the guards whose values follow from the order of writes alone.
var trafficGuards = []string{routing.GuardOverload, routing.GuardNoReadyPodTraffic, routing.GuardMissingPodsPercent}

func guardDescriptions() map[string]string {
	out := map[string]string{}
	for _, id := range trafficGuards {
		out[id] = routing.Describe(id)
	}
	return out
}

func rolloutGuardDescriptions() map[string]string {
	out := guardDescriptions()
	maps.Copy(out, outcome.ControllerDescriptions())
	return out
}

func (p *Params) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	out := judge.Prediction{
		Workload: p.Workload().Kind() + " " + p.Workload().Name(),
		Event:    moves.Describe("script", p.Script.Phrases()),
		Coverage: &judge.Coverage{TotalMoves: len(p.Script), Reason: "this scenario records states for a comparison"},
	}
	if len(p.Features) > 0 {
		out.Notes = []string{"Features: " + strings.Join(p.Features, ", ") + "."}
	}
	out.Notes = append(out.Notes, p.Notes...)
	routing.AddGuards(&out, routing.Options{
		Workload: recording.Workload{Kind: recording.WorkloadKind(p.Workload().Kind()), Name: p.Workload().Name()},
		Guards: lists.Map(trafficGuards, func(id string) routing.GuardAlias {
			return routing.GuardAlias{Name: id, Metric: id}
		}),
		Limits: in.Guards,
	})
	if p.HasRollout() {
		outcome.AddControllerGuards(&out, in.Guards, nil)
	}
	return out, nil
}

func (p *Params) checkForRollout(map[string]string) error {
	if n := lists.Count(p.Objects, func(m Manifest) bool { return m.Kind() == KindRollout }); n != 1 {
		return scenario.NewFieldError("objects", "found %d Rollouts, expected one", n)
	}
	return p.check()
}

func (p *Params) check() error {
	for i, m := range p.Objects {
		if err := m.check(); err != nil {
			return scenario.NewFieldError(fmt.Sprintf("objects[%d]", i), "%v", err)
		}
	}
	if !slices.Contains([]string{"", "v1alpha2", "v1alpha3"}, p.SMIVersion) {
		return scenario.NewFieldError("smiVersion", "unknown version %q, expected v1alpha2 or v1alpha3", p.SMIVersion)
	}
	if len(p.Script) == 0 {
		return scenario.NewFieldError("script", "the script is empty; start it with %q", moves.Create)
	}
	for i, m := range p.Script {
		if err := p.checkMove(i, m); err != nil {
			return scenario.NewFieldError(fmt.Sprintf("script[%d]", i), "%v", err)
		}
	}
	return nil
}

func (p *Params) checkMove(index int, m Move) error {
	switch {
	case (index == 0) != (m.Keyword == moves.Create):
		return fmt.Errorf("%s: expected %q as the first move, and nowhere else", m, moves.Create)
	case m.WithoutWaiting || m.PerformedBy != "":
		return fmt.Errorf("%s: every move of this scenario waits for an idle controller; remove the suffix", m)
	case m.definition().needsRollout && !p.HasRollout():
		return fmt.Errorf("%s: this move needs a Rollout; remove it", m)
	case !p.HasObjectOf(m):
		return fmt.Errorf("%s: no such object; expected one of %s", m,
			strings.Join(lists.Map(p.Objects, Manifest.ID), ", "))
	}
	return nil
}

// HasObjectOf reports whether p has the object that a move deletes. It is true for other moves.
func (p *Params) HasObjectOf(m Move) bool {
	return m.Keyword != moveDelete || p.declared(m.Operand) != nil
}
