package runner

import (
	"encoding/json"
	"fmt"
	"strings"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// observedState holds the parts of the cluster state that can be compared with the model.
type observedState struct {
	rollout     series.ObjectView
	sets        map[string]series.ObjectView // ReplicaSets by version name
	versions    map[string]string            // version names by pod template hash
	routes      rollouts.World
	analyses    int // number of running AnalysisRuns
	experiments int // number of running Experiments
}

// observe returns the most recently recorded state.
func (s *Executor) observe() observedState {
	out := observedState{sets: map[string]series.ObjectView{}, versions: map[string]string{}}
	s.ForEachObject(recording.ResourceRollouts, func(v *series.ObjectView) { out.rollout = *v })
	s.ForEachObject(recording.ResourceReplicaSets, func(v *series.ObjectView) {
		if hash := v.Metadata.Labels[hashLabel]; hash != "" && !belongsToExperiment(v) { // no label: the Deployment in workloadRef
			out.versions[hash] = v.Spec.Template.Metadata.Labels[recording.VersionLabel]
			out.sets[out.versions[hash]] = *v
		}
	})
	out.routes.Status.Weights.Canary = out.rollout.Status.Canary.Weights.Canary.Weight
	s.ReadRouting(&out.routes, s.ForEachObject, func(hash string) string { return out.versions[hash] })
	if pingIsStable(&out.rollout) {
		out.routes.SwapPingPong()
	}
	s.ForEachObject(recording.ResourceAnalysisRuns, func(v *series.ObjectView) { out.analyses += boolToInt(isAnalysisRunning(v)) })
	s.ForEachObject(recording.ResourceExperiments, func(v *series.ObjectView) { out.experiments += boolToInt(isAnalysisRunning(v)) })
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
		*d = append(*d, fmt.Sprintf("%s is %v (expected %v)", what, got, want))
	}
}

// diffCurrent reports whether the version in status.currentPodHash differs from the predicted one. It
// ignores all other state.
func (st observedState) diffCurrent(want *rollouts.Row) (d differences) {
	d.compare("the current version", st.versions[st.rollout.Status.CurrentPodHash], want.CurrentVersion)
	return d
}

// diff compares the observed state with the state predicted after a move. While no controller runs,
// it compares only the ReplicaSets.
func (st observedState) diff(p *RolloutPlan, stop *rollouts.MoveResult) (d differences) {
	want, status := &stop.FinalRow, &st.rollout.Status
	for _, version := range p.Versions {
		rs := st.sets[version]
		d.compare("the desired pod count of "+version, ptr.Deref(rs.Spec.Replicas, 0), want.SizeByVersion.Of(version))
		d.compare("the pod count of "+version, rs.Status.Replicas, want.SizeByVersion.Of(version))
		d.compare("the available pod count of "+version, rs.Status.AvailableReplicas, want.AvailableByVersion.Of(version))
	}
	if stop.ControllerDown {
		return d
	}
	d = append(d, st.diffCurrent(want)...)
	if want.Err == "" { // a failed reconcile does not write the status
		d.compare("status.observedGeneration", strings.Trim(string(status.ObservedGeneration), `"`), fmt.Sprint(st.rollout.Metadata.Generation))
	}
	d.compare("spec.replicas", ptr.Deref(st.rollout.Spec.Replicas, 0), want.Replicas)
	d.compare("the stable version", st.versions[status.StableRS], want.StableVersion)
	d.compare("paused", len(status.PauseConditions) > 0, want.Paused)
	d.compare("status.abort", status.Abort, want.Abort)
	if !p.passesAnalysesUnseen() || st.analyses < want.RunningAnalyses {
		d.compare("the number of running AnalysisRuns", st.analyses, want.RunningAnalyses)
	}
	d.compare("the number of running Experiments", st.experiments, boolToInt(want.RunningExperiment != nil))
	d.compare("restarting", st.rollout.Spec.RestartAt != status.RestartedAt, want.Restarting)
	d.compare("the step index", ptr.Deref(status.CurrentStepIndex, want.StepIndex), want.StepIndex)
	if p.PodReadyInterval > 0 {
		d.compare("phase", status.Phase, want.Phase)
	}
	// An unchanged status does not prove that the controller has reconciled: reconciles that fail
	// on subsets are retried up to 10 s later.
	if (p.PodReadyInterval > 0 || p.RoutesBySubsets()) && want.Err == "" {
		d.compare("status.availableReplicas", status.AvailableReplicas, want.TotalAvailablePods())
	}
	if p.RoutesBySubsets() && want.Paused {
		d.compare("the reason of the Progressing condition", ProgressingReason(&st.rollout), rollouts.ReasonPaused)
	}
	if !p.hasPreviewService() {
		st.routes.PreviewService.Selector = want.PreviewSelector
	}
	if !p.Spec.HasSecondVirtualService {
		st.routes.SecondCanaryWeight = want.SecondCanaryWeight
	}
	if !p.IsBasicCanary() {
		d.compareRouting(&st.routes, stop)
	} else if p.Spec.TrafficEntersStableService {
		d.compare("the stable Service's version", st.routes.StableService.Selector, want.StableService)
	}
	return d
}

// compareRouting records how the traffic routing differs from the routing predicted after a move.
func (d *differences) compareRouting(got *rollouts.World, stop *rollouts.MoveResult) {
	want := &stop.FinalRow
	d.compare("the active Service's version", got.ActiveService.Selector, want.ActiveSelector)
	d.compare("the preview Service's version", got.PreviewService.Selector, want.PreviewSelector)
	d.compare("the canary weight", got.CanaryWeight, want.CanaryWeight)
	d.compare("the second VirtualService's canary weight", got.SecondCanaryWeight, want.SecondCanaryWeight)
	d.compare("header route present", got.HasHeaderRoute, want.HasHeaderRoute)
	d.compare("the subset selection", got.Subsets, want.Subsets)
	d.compare("the stable Service's version", got.StableService.Selector, want.StableService)
	if !stop.ReconcilesForever {
		d.compare("the canary Service's version", got.CanaryService.Selector, want.CanaryService)
	}
}
