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
type state struct {
	rollout  series.View
	sets     map[string]series.View // by version
	versions map[string]string      // by hash
	routes   rollouts.World
	analyses int // number of running AnalysisRuns
}

// observe returns the most recently recorded state.
func (s *Script) now() state {
	out := state{sets: map[string]series.View{}, versions: map[string]string{}}
	s.Each(Rollouts, func(v *series.View) { out.rollout = *v })
	s.Each(ReplicaSets, func(v *series.View) {
		if hash := v.Metadata.Labels[hashLabel]; hash != "" { // without the label it belongs to the Deployment in workloadRef
			out.versions[hash] = v.Spec.Template.Metadata.Labels[driver.VersionLabel]
			out.sets[out.versions[hash]] = *v
		}
	})
	out.routes.Status.Weights.Canary = out.rollout.Status.Canary.Weights.Canary.Weight
	s.Route(&out.routes, s.Each, func(hash string) string { return out.versions[hash] })
	if pingIsStable(&out.rollout) {
		out.routes.ChangeRoles()
	}
	s.Each(AnalysisRuns, func(v *series.View) { out.analyses += one(running(v)) })
	return out
}

// ForEachObject yields the latest recorded state of every object of resource in the run's
// namespace.
func (s *Script) Each(resource string, yield func(*series.View)) {
	for _, o := range s.Stage.Recorder.Objects(resource, s.Stage.Namespace) {
		var v series.View
		if o.Change != recording.Deleted && json.Unmarshal(o.Body, &v) == nil {
			yield(&v)
		}
	}
}

// differences lists short descriptions of how the observed state differs from the expected one.
type differences []string

func (d *differences) note(what string, got, want any) {
	if got != want {
		*d = append(*d, fmt.Sprintf("%s is %v, not %v", what, got, want))
	}
}

// diffCurrent compares only the Rollout's current version.
func (st state) wants(want *rollouts.Row) (d differences) {
	d.note("current", st.versions[st.rollout.Status.CurrentPodHash], want.Current)
	return d
}

// diff compares the observed state with the prediction for stop. While no controller runs, it
// compares only the ReplicaSets.
func (st state) differs(p *Plan, stop *rollouts.Stop) (d differences) {
	want, status := &stop.Row, &st.rollout.Status
	for _, version := range p.Versions {
		rs := st.sets[version]
		d.note("size of "+version, ptr.Deref(rs.Spec.Replicas, 0), want.Size[version])
		d.note("pods of "+version, rs.Status.Replicas, want.Size[version])
		d.note("available of "+version, rs.Status.AvailableReplicas, want.Available[version])
	}
	if stop.Away {
		return d
	}
	d = append(d, st.wants(want)...)
	if want.Err == "" { // a failed reconcile does not write the status
		d.note("generation", strings.Trim(string(status.ObservedGeneration), `"`), fmt.Sprint(st.rollout.Metadata.Generation))
	}
	d.note("replicas", ptr.Deref(st.rollout.Spec.Replicas, 0), want.Replicas)
	d.note("stable", st.versions[status.StableRS], want.Stable)
	d.note("paused", len(status.PauseConditions) > 0, want.Paused)
	d.note("abort", status.Abort, want.Abort)
	d.note("analyses that run", st.analyses, one(want.Analysing))
	d.note("restarting", st.rollout.Spec.RestartAt != status.RestartedAt, want.Restarting)
	d.note("step", ptr.Deref(status.CurrentStepIndex, want.Index), want.Index)
	if p.Ramp > 0 {
		d.note("phase", status.Phase, want.Phase)
	}
	// An unchanged status does not prove that the controller has reconciled: reconciles that fail
	// on subsets are retried up to 10 s later.
	if (p.Ramp > 0 || p.BySubsets()) && want.Err == "" {
		d.note("available by the status", status.AvailableReplicas, want.Serving())
	}
	if p.BySubsets() && want.Paused {
		d.note("the reason of Progressing", Progressing(&st.rollout), rollouts.ReasonPaused)
	}
	if !p.Basic() {
		d.routed(&st.routes, stop)
	}
	return d
}

// compareRouting records how the traffic routing differs from the prediction for stop.
func (d *differences) routed(got *rollouts.World, stop *rollouts.Stop) {
	want := &stop.Row
	d.note("active", got.ActiveService.Selector, want.Active)
	d.note("preview", got.PreviewService.Selector, want.Preview)
	d.note("weight", got.Weight, want.Weight)
	d.note("second weight", got.Second, want.Second)
	d.note("header", got.Header, want.Header)
	d.note("subsets", got.Subsets, want.Subsets)
	d.note("stable Service", got.StableService.Selector, want.StableService)
	if !stop.Restless {
		d.note("canary Service", got.CanaryService.Selector, want.CanaryService)
	}
}
