package testplan

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/scenarios/argorollouts/analysis"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/routing"
)

const scriptParam, quietParam = "script", "quiet"

// shortQuiet is the shortest quiet period of a Rollout. It still covers Traefik's delay and a request's timeout.
const shortQuiet = "5s"

// add returns the workload's run that does the same as r, which is r itself if it is the first.
func (s *subject) add(r *run) *run {
	if i := slices.IndexFunc(s.runs, r.isSameAs); i >= 0 {
		return s.runs[i]
	}
	s.runs = append(s.runs, r)
	return r
}

// newRun returns a run of a scenario that takes the workload as its own kind.
func (s *subject) newRun(name, topic string) *run {
	r := &run{scenario: name, topic: topic, workloadParam: strings.ToLower(s.GetKind()), reference: s.Reference.String(),
		params: map[string]string{}, limits: map[string]float64{}}
	if s.isRollout() {
		r.version = s.version
	}
	return r
}

// scripted returns a run of a list of moves.
func (s *subject) scripted(topic string, script rolloutscript.Script, replicas int) *run {
	r := s.newRun(strings.ToLower(s.GetKind()), topic)
	r.params[scriptParam], r.params["replicas"] = script.YAML(), strconv.Itoa(replicas)
	if s.isRollout() {
		r.params[quietParam] = shortQuiet
	} else { // with a prediction, the pods become ready one at a time
		r.params[scenario.FastParam] = "true"
	}
	return r
}

// unrelatedGuards do not answer a question about a release: simulated pods have no latency of their own, and
// their placement varies.
var unrelatedGuards = []string{judge.LatencyGuard, outcome.GuardSpread}

// release returns the trial of a script that changes the workload's version. predicted holds the findings
// about harm from its moves. The trial runs at the size of the worst one, or else at the smallest.
func (s *subject) release(topic string, script rolloutscript.Script, predicted []findings.Finding) trial {
	replicas := s.MinReplicas
	if len(predicted) > 0 && predicted[0].Replicas > 0 {
		replicas = predicted[0].Replicas
	}
	t := trial{run: s.scripted(topic, script, replicas)}
	t.Findings, t.IgnoredGuards = slices.Concat(predicted, s.findingsOf(findings.RuleIDEarlyStop)), unrelatedGuards
	s.addRequests(t.run)
	if !slices.ContainsFunc(predicted, isError) {
		s.allowUnavailable(t.run, replicas)
	}
	canary := s.spec("strategy", "canary")
	if canary != nil && canary["trafficRouting"] == nil && s.manifests.TrafficEntersStableService(s.Object) { // its canary pods get no traffic by design
		t.run.limits[routing.GuardMissingPods] = float64(replicas)
	}
	return t
}

func (s *subject) update() trial {
	return s.release("update", s.Updates.Full, s.explanations(scorecard.QuestionUpdate))
}

// rollback returns to the previous version after its pods are gone, which is when a rollback can overload it.
func (s *subject) rollback() trial {
	back := rolloutscript.ScriptOf(moves.RollBack)
	if revisions, _ := s.spec("rollbackWindow")["revisions"].(int64); revisions <= 0 { // otherwise it skips the pauses
		back = append(back, s.Updates.Full[1:]...)
	}
	predicted, weight := s.explanations(scorecard.QuestionRollback), s.shortcutWeight()
	if weight == 0 || len(predicted)+len(s.findingsOf(check.RulePromoteFull)) > 0 {
		return s.release("rollback", slices.Concat(s.Updates.Full, back), predicted)
	}
	shortcut := append(rolloutscript.ScriptOf(moves.Update), rolloutscript.UntilWeight(int(weight))).Then(rolloutscript.MovePromoteFull)
	t := s.release("rollback", slices.Concat(shortcut, back), predicted)
	s.lengthenPauses(t.run)
	return t
}

// shortcutWeight returns the weight at which an update that only prepares a test can skip its remaining steps.
// It returns 0 if that saves little time, or could do harm of its own.
func (s *subject) shortcutWeight() int64 {
	const minPauses = 3
	canary := s.spec("strategy", "canary")
	steps := tree.MapsAt(canary, "steps")
	isTimedPause := func(step map[string]any) bool { return tree.MapAt(step, "pause")["duration"] != nil }
	if canary["dynamicStableScale"] == true || lists.Count(steps, isTimedPause) < minPauses || !isTimedPause(steps[1]) {
		return 0
	}
	weight, _ := steps[0]["setWeight"].(int64)
	return weight % 100
}

// lengthenPauses gives a script the time to make a move during a pause.
func (s *subject) lengthenPauses(r *run) {
	if s.Updates.HasShortPause {
		r.params["minPauseSeconds"] = strconv.Itoa(rolloutscript.MinStateSeconds)
	}
}

// abort aborts as late as possible. An update that never waits can only be aborted while its pods are not ready.
func (s *subject) abort() trial {
	abortAfter := func(start rolloutscript.Script, unrelated ...findings.RuleID) trial {
		return s.release("abort", start.Then(rolloutscript.MoveAbort), s.explanations(scorecard.QuestionAbort, unrelated...))
	}
	switch full := s.Updates.Full; {
	case s.Updates.Partial != nil:
		t := abortAfter(s.Updates.Partial, check.RuleLate)
		s.lengthenPauses(t.run)
		return t
	case len(full) > 1: // it waits for a promotion
		return abortAfter(full[:len(full)-1], check.RuleLate, check.RuleEmptyService)
	}
	t := abortAfter(rolloutscript.ScriptOf(moves.BadUpdate), check.RuleUpdate, check.RuleEmptyService)
	t.Caveat = "aborted while the new pods were not ready, because the update has no pause"
	return t
}

const healthyStoppedGuard = "healthy-stopped"

// analysisRun returns the run that deploys a healthy version and one with errors.
func (s *subject) analysisRun() *run {
	r := s.newRun(analysis.Scenario.Name, "analysis")
	r.params["case"] = string(analysis.CaseBasic)
	return r
}

func (s *subject) badRelease() trial {
	return trial{run: s.analysisRun(), Trial: scorecard.Trial{IgnoredGuards: []string{healthyStoppedGuard},
		Findings: s.explanations(scorecard.QuestionBadRelease)}}
}

func (s *subject) goodRelease() trial {
	t := trial{run: s.analysisRun(), Trial: scorecard.Trial{Guards: []string{healthyStoppedGuard, "other-providers"},
		Findings: s.explanations(scorecard.QuestionGoodRelease)}}
	if len(s.findingsOf(check.RuleEmptyResult, check.RuleNaNResult)) > 0 {
		t.Caveat = "tested with steady traffic; reckon check warns about what the analysis does without any"
	}
	return t
}

// drain drains the node with the most pods at the workload's smallest size, where a PodDisruptionBudget
// allows the fewest evictions. The pods that it evicts are missing by design.
func (s *subject) drain() trial {
	t := trial{Trial: scorecard.Trial{Findings: s.explanations(scorecard.QuestionDrain)}}
	if s.PDBPods > s.MinReplicas { // a script has only this workload's pods, so its PDB would allow too few evictions
		t.run = &run{scenario: "eviction", topic: "drain", workloadParam: check.DeploymentParam, reference: check.AsDeployment(s.Reference, s.Object).String(),
			params: map[string]string{"how": "drain", "replicas": strconv.Itoa(s.PDBPods)}}
		t.Caveat = "one Deployment stands for all workloads that share the PodDisruptionBudget"
		return t
	}
	t.run, t.Guards = s.scripted("drain", rolloutscript.ScriptOf(moves.DrainNode), s.MinReplicas), []string{outcome.GuardStuck}
	maps.Copy(t.run.limits, s.limitsWithout(s.MinReplicas, s.MinReplicas))
	if s.MinReplicas == 1 {
		t.Caveat = "it has one pod, so it is down until that is replaced"
	}
	return t
}

// loseZone switches off one of three zones. The pods there are missing by design, and the others take
// their load.
func (s *subject) loseZone() trial {
	t := trial{run: s.scripted("zone", rolloutscript.ScriptOf(moves.LoseZone), s.MinReplicas)}
	t.run.limits, t.IgnoredGuards = s.limitsWithout(max(1, s.MinReplicas-1), s.MinReplicas), unrelatedGuards
	t.Caveat = "requests to the lost pods fail until Kubernetes notices, which takes up to 50 s"
	if s.MinReplicas == 1 {
		t.Caveat = "it has one pod, so it is down until that is replaced, which takes about 6 min by default"
	}
	return t
}
