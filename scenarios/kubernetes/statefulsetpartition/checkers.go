package statefulsetpartition

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/statefulset"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// statefulSetSeries lists the time series that actionChecker reads from the StatefulSet itself. In
// each recorded state, their values precede those of the pods.
var statefulSetSeries = []string{
	workload.SeriesSpecReplicas, workload.SeriesPartition, workload.SeriesTemplateVersion,
	workload.SeriesSpecObserved, workload.SeriesCurrentRevision, workload.SeriesUpdateRevision,
}

// Offsets of the StatefulSet's series within one recorded state.
const (
	atReplicas = iota
	atPartition
	atTemplate
	atObserved
	atCurrent
	atUpdate
	perSet
)

// actionChecker checks that the StatefulSet model allows each recorded pod creation and deletion.
type actionChecker struct {
	checker *statefulset.Checker
	spec    statefulset.Spec
	set     *statefulset.Set
	pods    []podState
	// names maps ControllerRevision names to pod template versions. An entry is added whenever the
	// StatefulSet's observedGeneration is current.
	names map[string]string
}

func newActionChecker(rules statefulset.ReleaseRules, spec statefulset.Spec, ordinals int) *actionChecker {
	return &actionChecker{
		checker: statefulset.NewChecker(rules), spec: spec,
		pods: make([]podState, ordinals), names: map[string]string{},
	}
}

func (w *actionChecker) next(values []series.Value) error {
	begin := w.set == nil
	if err := w.observeStatefulSet(values[:perSet]); err != nil {
		return err
	}
	for i, v := range values[perSet:] {
		now := parse(v.Text)
		for _, e := range w.pods[i].events(now, i) {
			if begin {
				e.By = "set-up" // the initial pods are not controller actions
			}
			if err := w.checker.Observe(e); err != nil {
				return err
			}
		}
		w.pods[i] = now
	}
	return nil
}

// observeStatefulSet passes a change of the StatefulSet to the checker.
func (w *actionChecker) observeStatefulSet(v []series.Value) error {
	template, update := v[atTemplate].Text, v[atUpdate].Text
	if v[atObserved].Num == 1 {
		if was, ok := w.names[update]; ok && was != template {
			return fmt.Errorf("status.updateRevision %s belongs to version %s, but the pod template is at version %s", update, was,
				template)
		}
		w.names[update] = template
	}
	current, ok := w.names[v[atCurrent].Text]
	if !ok {
		return fmt.Errorf("status.currentRevision %s does not match any recorded pod template", v[atCurrent].Text)
	}
	set := statefulset.Set{Spec: w.spec, Template: template, Current: current}
	set.Spec.Replicas, set.Spec.Partition = int(v[atReplicas].Num), int(v[atPartition].Num)
	if w.set != nil && *w.set == set {
		return nil
	}
	w.set = &set
	return w.checker.Observe(statefulset.Event{Kind: statefulset.StatefulSetChanged, Set: &set})
}

// podState is the recorded state of the pod at one StatefulSet ordinal. An empty version means that
// there is no pod.
type podState struct {
	version                            string
	ready, terminating, failed, byHand bool
}

func parse(text string) podState {
	if text == workload.ValueNoPod {
		return podState{}
	}
	var s podState
	s.version, s.byHand = strings.CutSuffix(text, workload.SuffixManuallyDeleted)
	s.version, s.terminating = strings.CutSuffix(s.version, workload.SuffixTerminating)
	s.version, s.failed = strings.CutSuffix(s.version, workload.SuffixFailed)
	unready := false
	s.version, unready = strings.CutSuffix(s.version, workload.SuffixUnready)
	s.ready = !unready && !s.terminating && !s.failed
	return s
}

// events returns the model events that turn state s into next.
func (s podState) events(next podState, ordinal int) []statefulset.Event {
	var out []statefulset.Event
	add := func(kind statefulset.EventKind, e statefulset.Event) {
		e.Kind, e.Ordinal = kind, ordinal
		out = append(out, e)
	}
	by := statefulset.Event{}
	if s.byHand || s.version == next.version && next.byHand {
		by.By = "hand"
	}
	if s.version != next.version {
		if s.version != "" {
			add(statefulset.PodGone, by)
		}
		if next.version != "" {
			add(statefulset.PodAdded, statefulset.Event{Revision: next.version})
		}
		s = podState{version: next.version}
	}
	if next.failed && !s.failed {
		add(statefulset.PodFailed, statefulset.Event{})
	}
	if next.terminating && !s.terminating {
		add(statefulset.PodTerminating, by)
		return out
	}
	if next.ready != s.ready && !next.terminating && !next.failed {
		kind := statefulset.PodUnready
		if next.ready {
			kind = statefulset.PodReady
		}
		add(kind, statefulset.Event{})
	}
	return out
}

// summarizeActions reports how many pods were deleted and created.
func summarizeActions(states [][]series.Value) (string, []series.Value) {
	made, deleted := 0, 0
	for n, state := range states[1:] {
		for i, v := range state[perSet:] {
			was := parse(states[n][perSet+i].Text)
			for _, e := range was.events(parse(v.Text), i) {
				switch {
				case e.Kind == statefulset.PodAdded:
					made++
				case e.Kind == statefulset.PodTerminating, e.Kind == statefulset.PodGone && !was.terminating:
					deleted++
				}
			}
		}
	}
	return fmt.Sprintf("%d pods deleted, %d created", deleted, made), judge.IntsToValues(deleted, made)
}

// deletedOrdinals returns the ordinals whose pods were deleted, in order.
func deletedOrdinals(states [][]series.Value) []int {
	var out []int
	for n, live := range states[1:] {
		for i, v := range live {
			if states[n][i].Num > 0 && v.Num == 0 {
				out = append(out, i)
			}
		}
	}
	return out
}

// deletionOrderChecker checks that pods are deleted in the predicted order.
type deletionOrderChecker struct {
	want []int
	gone int
	last []series.Value
}

func (l *deletionOrderChecker) next(live []series.Value) error {
	before := l.last
	l.last = slices.Clone(live)
	for i := range before {
		if before[i].Num == 0 || live[i].Num > 0 {
			continue
		}
		if l.gone == len(l.want) {
			return fmt.Errorf("the pod at ordinal %d was deleted, but no further deletion was predicted", i)
		}
		if want := l.want[l.gone]; i != want {
			return fmt.Errorf("deletion number %d removed the pod at ordinal %d; the prediction was ordinal %d", l.gone+1, i, want)
		}
		l.gone++
	}
	return nil
}
