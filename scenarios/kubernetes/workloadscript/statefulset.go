package workloadscript

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/sourceref"
	"reckon.dev/reckon/harness/model/statefulset"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// StatefulSetScenario runs a user-defined script on a StatefulSet.
var StatefulSetScenario = define(scenario.Definition[*statefulParams]{
	Name:    "statefulset",
	Summary: "run your own sequence of updates, rollbacks, scaling, partition changes and pod deletions on a StatefulSet",

	Defaults: func() *statefulParams {
		return &statefulParams{StatefulSetParams: workload.DefaultStatefulSet(3),
			ScriptParams: defaultScriptParams(moves.BadUpdate, moves.RollBack, "delete 2")}
	},
})

// maxOrdinals leaves room to scale up the largest StatefulSet that the parameters allow.
const maxOrdinals = 100

type statefulParams struct {
	workload.StatefulSetParams
	ScriptParams
	scenario.ProxyParams
	scenario.OptionalRequestParams
	scenario.ShutdownParams
}

// RequestSettings implements scenario.RequestSender.
func (p *statefulParams) RequestSettings() scenario.RequestSettings {
	return scenario.NewRequestSettings(p.ProxyParams, p.OptionalRequestParams.WithDefaults(), p.ShutdownParams).
		WithStartup(p.StartupParams)
}

func (p *statefulParams) size() (int, time.Duration) {
	return p.Replicas, p.TerminationDelay.AsTimeDuration() + p.Origin.MinReady()
}

func (p *statefulParams) origin() *workload.Origin { return p.Origin }

func (p *statefulParams) minReady(replicas int, versions map[string]string) int {
	if p.Origin.Field("spec.updateStrategy.type") == workload.Recreate {
		return 0
	}
	rules, spec := p.ModelRulesAndSpec(versions)
	spec.Replicas = replicas
	return max(0, replicas-rules.MaxUnavailableOf(spec))
}

// AdaptObjects implements workload.ObjectAdapter. A rollback needs the previous revision.
func (p *statefulParams) AdaptObjects(set *userobjects.Set) { adaptObjects(p, set, 1) }

func (p *statefulParams) basePrediction(in scenario.PredictionInput, versions []string) judge.Prediction {
	out := p.BasePrediction(in.Versions)
	out.SeriesDefinitions = workload.StatefulSetSeriesDefinitions(0, nil, versions...)
	return out
}

func (p *statefulParams) model(versions map[string]string) (workloadModel, error) {
	rules, spec := p.ModelRulesAndSpec(versions)
	return statefulModel{statefulset.NewWorld(rules, spec, workload.V1), rules, p, &outcome.PartitionWatch{}}, nil
}

type statefulModel struct {
	*statefulset.World
	rules     statefulset.ReleaseRules
	params    *statefulParams
	partition *outcome.PartitionWatch
}

func (s statefulModel) do(m move, version string) error {
	switch m.verb {
	case moveScale:
		s.EditSpec(func(spec *statefulset.Spec) { spec.Replicas = m.n })
		return checkSize(m.n, maxOrdinals)
	case movePartition:
		s.EditSpec(func(spec *statefulset.Spec) { spec.Partition = m.n })
		if m.n > maxOrdinals {
			return uncovered("the model covers partitions up to %d, not %d", maxOrdinals, m.n)
		}
	case moves.Wait:
	case moveDeletePod:
		if s.ApplyPodEvent(statefulset.PodTerminating, m.n) != nil {
			return fmt.Errorf("no pod has ordinal %d at this point in the script; ordinals start at 0", m.n)
		}
	case moves.Break:
		for ordinal, pod := range s.Pods() {
			if pod.Revision == version && pod.Ready {
				_ = s.ApplyPodEvent(statefulset.PodUnready, ordinal) // cannot fail for a ready pod
			}
		}
	default:
		s.Deploy(version)
	}
	return nil
}

func (s statefulModel) settle(good []string) (out lowPoint) {
	s.observePartition()
	defer s.observePartition()
	s.ResetTrace()
	s.RunUntilStable(func(_ int, version string) bool { return !slices.Contains(good, version) })
	trace := s.Trace()
	before := trace.InitialRow
	for _, row := range trace.Rows {
		// Ignore scale-down: the controller has no choice of which pods to remove.
		if row.ReadyPods() < before.ReadyPods() && row.Reason == statefulset.ReasonOutdatedRevision {
			out = out.lowest(lowPoint{row.ReadyPods(), s.rules.Basis(statefulset.RuleUpdateHighestOrdinalFirst)})
		}
		before = row
	}
	return out
}

func (s statefulModel) observePartition() {
	versions := map[int]string{}
	for ordinal, pod := range s.Pods() {
		if !pod.Terminating {
			versions[ordinal] = pod.Revision
		}
	}
	s.partition.Observe(0, s.StatefulSet().Spec.Partition, versions)
}

func (s statefulModel) pods(version string) (n podCount) {
	for _, pod := range s.Pods() {
		if pod.Revision == version {
			n.live++
			if pod.Ready {
				n.ready++
			}
		}
	}
	return n
}

func (s statefulModel) minReady() int {
	spec := s.StatefulSet().Spec
	return max(0, spec.Replicas-s.rules.MaxUnavailableOf(spec))
}

func (s statefulModel) pending() (bool, sourceref.Basis) {
	set, pods := s.StatefulSet(), s.Pods()
	pending := len(pods) != set.Spec.Replicas
	for i := set.Spec.Partition; i < set.Spec.Replicas; i++ {
		pending = pending || pods[i].Revision != set.Template || !pods[i].Ready
	}
	switch {
	case !pending:
		return false, s.rules.Basis(statefulset.RulePartition)
	case set.Spec.Policy == statefulset.Parallel:
		return true, s.rules.Basis(statefulset.RuleWaitWhileUnavailable)
	}
	return true, s.rules.Basis(statefulset.RuleOrderedReadyWaits)
}

func (s statefulModel) stateKey() string {
	set := s.StatefulSet()
	return fmt.Sprintln(set.Spec.Replicas, set.Spec.Partition, set.Current, statefulset.Row{Pods: s.Pods()}.PodsString())
}

func (s statefulModel) extraMoves() []move {
	return []move{{movePartition, 0}, {movePartition, s.params.Partition}, {moveDeletePod, 0},
		{moveDeletePod, s.StatefulSet().Spec.Replicas - 1}}
}

func (statefulModel) scriptClaims(scenario.PredictionInput, []string, series.Window) []judge.Claim {
	return nil
}

func (p *statefulParams) actor(st *driver.Driver, timeout time.Duration) actor {
	w := p.NewScript(st, timeout)
	return actor{&w.Script, w.CreateObjects, w.WaitDeployed(), w.WaitIdle, func() {}, func() {}}
}
