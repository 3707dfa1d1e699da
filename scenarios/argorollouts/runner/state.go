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
	rollout  series.View
	sets     map[string]series.View // by version
	versions map[string]string      // by hash
	routes   rollouts.World
	analyses int // number of running AnalysisRuns
}

// observe returns the most recently recorded state.
func (s *Executor) observe() observedState {
	out := observedState{sets: map[string]series.View{}, versions: map[string]string{}}
	s.ForEachObject(Rollouts, func(v *series.View) { out.rollout = *v })
	s.ForEachObject(ReplicaSets, func(v *series.View) {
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
	s.ForEachObject(AnalysisRuns, func(v *series.View) { out.analyses += boolToInt(isAnalysisRunning(v)) })
	return out
}

// ForEachObject yields the latest recorded state of every object of resource in the run's
// namespace.
func (s *Executor) ForEachObject(resource string, yield func(*series.View)) {
	for _, o := range s.Stage.Recorder.Objects(resource, s.Stage.Namespace) {
		var v series.View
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

// diffCurrent compares only the Rollout's current version.
func (st observedState) diffCurrent(want *rollouts.Row) (d differences) {
	d.compare("current", st.versions[st.rollout.Status.CurrentPodHash], want.Current)
	return d
}

// diff compares the observed state with the state predicted after a move. While no controller runs,
// it compares only the ReplicaSets.
func (st observedState) diff(p *RolloutPlan, stop *rollouts.MoveResult) (d differences) {
	want, status := &stop.Row, &st.rollout.Status
	for _, version := range p.Versions {
		rs := st.sets[version]
		d.compare("size of "+version, ptr.Deref(rs.Spec.Replicas, 0), want.Size[version])
		d.compare("pods of "+version, rs.Status.Replicas, want.Size[version])
		d.compare("available of "+version, rs.Status.AvailableReplicas, want.Available[version])
	}
	if stop.ControllerDown {
		return d
	}
	d = append(d, st.diffCurrent(want)...)
	if want.Err == "" { // a failed reconcile does not write the status
		d.compare("generation", strings.Trim(string(status.ObservedGeneration), `"`), fmt.Sprint(st.rollout.Metadata.Generation))
	}
	d.compare("replicas", ptr.Deref(st.rollout.Spec.Replicas, 0), want.Replicas)
	d.compare("stable", st.versions[status.StableRS], want.Stable)
	d.compare("paused", len(status.PauseConditions) > 0, want.Paused)
	d.compare("abort", status.Abort, want.Abort)
	d.compare("analyses that run", st.analyses, boolToInt(want.Analysing))
	d.compare("restarting", st.rollout.Spec.RestartAt != status.RestartedAt, want.Restarting)
	d.compare("step", ptr.Deref(status.CurrentStepIndex, want.Index), want.Index)
	if p.Ramp > 0 {
		d.compare("phase", status.Phase, want.Phase)
	}
	// An unchanged status does not prove that the controller has reconciled: reconciles that fail
	// on subsets are retried up to 10 s later.
	if (p.Ramp > 0 || p.RoutesBySubsets()) && want.Err == "" {
		d.compare("available by the status", status.AvailableReplicas, want.Serving())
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
	want := &stop.Row
	d.compare("active", got.ActiveService.Selector, want.Active)
	d.compare("preview", got.PreviewService.Selector, want.Preview)
	d.compare("weight", got.Weight, want.Weight)
	d.compare("second weight", got.Second, want.SecondWeight)
	d.compare("header", got.Header, want.Header)
	d.compare("subsets", got.Subsets, want.Subsets)
	d.compare("stable Service", got.StableService.Selector, want.StableService)
	if !stop.HotLoop {
		d.compare("canary Service", got.CanaryService.Selector, want.CanaryService)
	}
}
