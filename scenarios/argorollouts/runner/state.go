package runner

import (
	"encoding/json"
	"fmt"
	"strings"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// observedState holds the parts of the cluster state that can be compared with the model.
type observedState struct {
	rollout  series.ObjectView
	sets     map[string]series.ObjectView // ReplicaSets by version name
	versions map[string]string            // version names by pod template hash
	routes   rollouts.World
	analyses int // number of running AnalysisRuns
}

// observe returns the most recently recorded state.
func (s *Executor) observe() observedState {
	out := observedState{sets: map[string]series.ObjectView{}, versions: map[string]string{}}
	s.ForEachObject(ResourceRollouts, func(v *series.ObjectView) { out.rollout = *v })
	s.ForEachObject(ResourceReplicaSets, func(v *series.ObjectView) {
		if hash := v.Metadata.Labels[hashLabel]; hash != "" { // without the label it belongs to the Deployment in workloadRef
			out.versions[hash] = v.Spec.Template.Metadata.Labels[driver.VersionLabel]
			out.sets[out.versions[hash]] = *v
		}
	})
	out.routes.Status.Weights.Canary = out.rollout.Status.Canary.Weights.Canary.Weight
	s.ReadRouting(&out.routes, s.ForEachObject, func(hash string) string { return out.versions[hash] })
	if pingIsStable(&out.rollout) {
		out.routes.SwapPingPong()
	}
	s.ForEachObject(ResourceAnalysisRuns, func(v *series.ObjectView) { out.analyses += boolToInt(isAnalysisRunning(v)) })
	return out
}

// ForEachObject yields the latest recorded state of every object of resource in the run's
// namespace.
func (s *Executor) ForEachObject(resource string, yield func(*series.ObjectView)) {
	for _, o := range s.Driver.Recorder.Objects(resource, s.Driver.Namespace) {
		var v series.ObjectView
		if o.Change != recording.Deleted && json.Unmarshal(o.Body, &v) == nil {
			yield(&v)
		}
	}
}

// differences lists short descriptions of how the observed state differs from the expected one.
type differences []string

func (d *differences) compare(what string, got, want any) {
	if got != want {
		*d = append(*d, fmt.Sprintf("%s is %v, not %v", what, got, want))
	}
}

// diffCurrent reports whether the version in status.currentPodHash differs from the predicted one. It
// ignores all other state.
func (st observedState) diffCurrent(want *rollouts.Row) (d differences) {
	d.compare("current", st.versions[st.rollout.Status.CurrentPodHash], want.CurrentVersion)
	return d
}

// diff compares the observed state with the state predicted after a move. While no controller runs,
// it compares only the ReplicaSets.
func (st observedState) diff(p *RolloutPlan, stop *rollouts.MoveResult) (d differences) {
	want, status := &stop.FinalRow, &st.rollout.Status
	for _, version := range p.Versions {
		rs := st.sets[version]
		d.compare("size of "+version, ptr.Deref(rs.Spec.Replicas, 0), want.SizeByVersion[version])
		d.compare("pods of "+version, rs.Status.Replicas, want.SizeByVersion[version])
		d.compare("available of "+version, rs.Status.AvailableReplicas, want.AvailableByVersion[version])
	}
	if stop.ControllerDown {
		return d
	}
	d = append(d, st.diffCurrent(want)...)
	if want.Err == "" { // a failed reconcile does not write the status
		d.compare("generation", strings.Trim(string(status.ObservedGeneration), `"`), fmt.Sprint(st.rollout.Metadata.Generation))
	}
	d.compare("replicas", ptr.Deref(st.rollout.Spec.Replicas, 0), want.Replicas)
	d.compare("stable", st.versions[status.StableRS], want.StableVersion)
	d.compare("paused", len(status.PauseConditions) > 0, want.Paused)
	d.compare("abort", status.Abort, want.Abort)
	d.compare("analyses that run", st.analyses, boolToInt(want.Analysing))
	d.compare("restarting", st.rollout.Spec.RestartAt != status.RestartedAt, want.Restarting)
	d.compare("step", ptr.Deref(status.CurrentStepIndex, want.StepIndex), want.StepIndex)
	if p.PodReadyInterval > 0 {
		d.compare("phase", status.Phase, want.Phase)
	}
	// An unchanged status does not prove that the controller has reconciled: reconciles that fail
	// on subsets are retried up to 10 s later.
	if (p.PodReadyInterval > 0 || p.RoutesBySubsets()) && want.Err == "" {
		d.compare("available by the status", status.AvailableReplicas, want.TotalAvailablePods())
	}
	if p.RoutesBySubsets() && want.Paused {
		d.compare("the reason of Progressing", ProgressingReason(&st.rollout), rollouts.ReasonPaused)
	}
	if !p.IsBasicCanary() {
		d.compareRouting(&st.routes, stop)
	}
	return d
}

// compareRouting records how the traffic routing differs from the routing predicted after a move.
func (d *differences) compareRouting(got *rollouts.World, stop *rollouts.MoveResult) {
	want := &stop.FinalRow
	d.compare("active", got.ActiveService.Selector, want.ActiveSelector)
	d.compare("preview", got.PreviewService.Selector, want.PreviewSelector)
	d.compare("weight", got.CanaryWeight, want.CanaryWeight)
	d.compare("second weight", got.SecondCanaryWeight, want.SecondCanaryWeight)
	d.compare("header", got.HasHeaderRoute, want.HasHeaderRoute)
	d.compare("subsets", got.Subsets, want.Subsets)
	d.compare("stable Service", got.StableService.Selector, want.StableService)
	if !stop.ReconcilesForever {
		d.compare("canary Service", got.CanaryService.Selector, want.CanaryService)
	}
}
