package testplan

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/argorollouts/analysis"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/routing"
)

const scriptParam, quietParam = "script", "quiet"

// shortQuiet is the shortest quiet period of a Rollout. It still covers Traefik's delay and a request's timeout.
const shortQuiet = "5s"

// ask returns how a question about the workload is answered, and adds the runs that this needs.
func (s *subject) ask(question scorecard.Question) (e entry) {
	switch reason := s.whyNotApplicable(question); {
	case question == scorecard.QuestionFindings:
		e = s.askFindings()
	case reason != "":
		e.NotApplicable = reason
	case len(s.rejections) > 0:
		e.Defects = s.rejections
	case s.Problem != "":
		e.NotTested = s.Problem
	case s.MaxReplicas == 0:
		e.NotApplicable = "it has 0 replicas"
	default:
		t := trialByQuestion[question](s)
		t.run = s.add(t.run)
		e.trials = []trial{t}
	}
	e.Question = question
	return e
}

// trialByQuestion holds the function that drafts the trial of each question but the one about findings.
var trialByQuestion = map[scorecard.Question]func(*subject) trial{
	scorecard.QuestionUpdate:      (*subject).update,
	scorecard.QuestionRollback:    (*subject).rollback,
	scorecard.QuestionAbort:       (*subject).abort,
	scorecard.QuestionBadRelease:  (*subject).badRelease,
	scorecard.QuestionGoodRelease: (*subject).goodRelease,
	scorecard.QuestionDrain:       (*subject).drain,
	scorecard.QuestionZone:        (*subject).loseZone,
}

func (s *subject) whyNotApplicable(question scorecard.Question) string {
	isAboutAnalysis := question == scorecard.QuestionBadRelease || question == scorecard.QuestionGoodRelease
	isAboutRelease := question == scorecard.QuestionUpdate || question == scorecard.QuestionRollback
	switch {
	case (isAboutAnalysis || question == scorecard.QuestionAbort) && !s.isRollout():
		return "it is not a Rollout"
	case isAboutAnalysis && !s.hasAnalysis():
		return "it has no analysis"
	case isAboutRelease && s.spec("updateStrategy")["type"] == "OnDelete":
		return "its strategy is OnDelete, so the controller replaces no pods"
	}
	return ""
}

func (s *subject) hasAnalysis() bool {
	canary, blueGreen := s.spec("strategy", "canary"), s.spec("strategy", "blueGreen")
	return canary["analysis"] != nil || blueGreen["prePromotionAnalysis"] != nil || blueGreen["postPromotionAnalysis"] != nil ||
		slices.ContainsFunc(tree.MapsAt(canary, "steps"), func(step map[string]any) bool {
			return step["analysis"] != nil || len(tree.MapsAt(step, "experiment", "analyses")) > 0
		})
}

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
func (s *subject) scripted(topic, moves string, replicas int) *run {
	r := s.newRun(strings.ToLower(s.GetKind()), topic)
	r.params[scriptParam], r.params["replicas"] = "["+moves+"]", strconv.Itoa(replicas)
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

// release returns the trial of moves that change the workload's version. rules are those of check that predict
// harm from these moves. The trial runs at the size of their worst finding, or else at the smallest.
func (s *subject) release(topic, moves string, rules ...string) trial {
	predicted, replicas := s.findingsOf(rules...), s.MinReplicas
	if len(predicted) > 0 && predicted[0].Replicas > 0 {
		replicas = predicted[0].Replicas
	}
	t := trial{run: s.scripted(topic, moves, replicas)}
	t.Findings, t.IgnoredGuards = slices.Concat(predicted, s.findingsOf("early-stop")), unrelatedGuards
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
	return s.release("update", s.FullUpdate, "update", "restart", "lost-label", "empty-service")
}

// rollback returns to the previous version after its pods are gone, which is when a rollback can overload it.
func (s *subject) rollback() trial {
	back := "roll back" + strings.TrimPrefix(s.FullUpdate, "update")
	if revisions, _ := s.spec("rollbackWindow")["revisions"].(int64); revisions > 0 { // it skips the pauses
		back = "roll back"
	}
	rules := []string{"rollback", "blue-green-rollback", "update", "restart", "lost-label", "empty-service"}
	weight := s.shortcutWeight()
	if weight == 0 || len(s.findingsOf(rules...))+len(s.findingsOf("promote-full")) > 0 {
		return s.release("rollback", s.FullUpdate+", "+back, rules...)
	}
	t := s.release("rollback", fmt.Sprintf("update, until %d, promote full, %s", weight, back), rules...)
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
	if s.HasShortPause {
		r.params["minPauseSeconds"] = strconv.Itoa(rolloutscript.MinStateSeconds)
	}
}

// abort aborts as late as possible. An update that never waits can only be aborted while its pods are not ready.
func (s *subject) abort() trial {
	switch {
	case s.PartialUpdate != "":
		t := s.release("abort", s.PartialUpdate+", abort", "abort", "update", "empty-service")
		s.lengthenPauses(t.run)
		return t
	case s.FullUpdate != "update": // it waits for a promotion
		return s.release("abort", strings.TrimSuffix(s.FullUpdate, ", promote")+", abort", "abort", "update")
	}
	t := s.release("abort", "bad update, abort", "abort", "late")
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
		Findings: s.findingsOf("analysis-query", "analysis-never-fails", "analysis-diluted", "analysis-window", "experiment-duration",
			"analysis-condition")}}
}

func (s *subject) goodRelease() trial {
	t := trial{run: s.analysisRun(), Trial: scorecard.Trial{Guards: []string{healthyStoppedGuard, "other-providers"},
		Findings: s.findingsOf("analysis-query", "analysis-condition", "analysis-window")}}
	if len(s.findingsOf("analysis-empty", "analysis-nan")) > 0 {
		t.Caveat = "tested with steady traffic; reckon check warns about what the analysis does without any"
	}
	return t
}

// drain drains the node with the most pods at the workload's smallest size, where a PodDisruptionBudget
// allows the fewest evictions. The pods that it evicts are missing by design.
func (s *subject) drain() trial {
	t := trial{Trial: scorecard.Trial{Findings: s.findingsOf("drain", "drain-spread")}}
	if s.PDBPods > s.MinReplicas { // a script has only this workload's pods, so its PDB would allow too few evictions
		t.run = &run{scenario: "eviction", topic: "drain", workloadParam: "deployment", reference: s.referenceWithKind(),
			params: map[string]string{"how": "drain", "replicas": strconv.Itoa(s.PDBPods)}}
		t.Caveat = "one Deployment stands for all workloads that share the PodDisruptionBudget"
		return t
	}
	t.run, t.Guards = s.scripted("drain", "drain node", s.MinReplicas), []string{outcome.GuardStuck}
	maps.Copy(t.run.limits, s.limitsWithout(s.MinReplicas, s.MinReplicas))
	if s.MinReplicas == 1 {
		t.Caveat = "it has one pod, so it is down until that is replaced"
	}
	return t
}

// loseZone switches off one of three zones. The pods there are missing by design, and the others take
// their load.
func (s *subject) loseZone() trial {
	t := trial{run: s.scripted("zone", "lose zone", s.MinReplicas)}
	t.run.limits, t.IgnoredGuards = s.limitsWithout(max(1, s.MinReplicas-1), s.MinReplicas), unrelatedGuards
	t.Caveat = "requests to the lost pods fail until Kubernetes notices, which takes up to 50 s"
	if s.MinReplicas == 1 {
		t.Caveat = "it has one pod, so it is down until that is replaced, which takes about 6 min by default"
	}
	return t
}
