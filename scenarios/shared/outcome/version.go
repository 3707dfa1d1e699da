package outcome

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// A VersionRequest is a move that can change the version of the pod template.
type VersionRequest struct {
	// Step names the move's step in the recording, and Move is the move as users write it.
	Step, Move string
	// IsManifest is set if the move applies a manifest. It then asks for a version even if it changes nothing.
	IsManifest bool
}

// template is the version of an object's pod template, or the name of the Deployment that holds it.
type template struct{ version, workloadRef string }

// templateReplay selects the workload and the Deployments that it may refer to.
func templateReplay(w recording.Workload) *series.Replay {
	return &series.Replay{Resources: slices.Compact([]string{w.Resource(), recording.ResourceDeployments}),
		Decode: func(o *recording.Object, v *series.ObjectView) (any, error) {
			var rollout struct {
				Spec struct{ WorkloadRef struct{ Name string } }
			}
			err := json.Unmarshal(o.Body, &rollout)
			return template{versionOf(v), rollout.Spec.WorkloadRef.Name}, err
		}}
}

// versionOf returns the version label of a pod template, or "" if Reckon did not create it.
func versionOf(v *series.ObjectView) string {
	return v.Spec.Template.Metadata.Labels[recording.VersionLabel]
}

// desiredVersions returns a point for each change of the version in the workload's pod template.
func desiredVersions(w recording.Workload, changes []series.ObjectChange) (out []series.Point) {
	var own template
	deployments := map[string]string{}
	for _, c := range changes {
		if c.Resource == w.Resource() && c.Name == w.Name {
			own = c.Decoded.(template)
		} else if c.Resource == recording.ResourceDeployments {
			deployments[c.Name] = c.Decoded.(template).version
		}
		version := own.version
		if own.workloadRef != "" {
			version = deployments[own.workloadRef]
		}
		if version != "" && (len(out) == 0 || out[len(out)-1].Value.Text != version) {
			out = append(out, c.Point(series.Text(version)))
		}
	}
	return out
}

// lastRequest returns the last move that asked for a version, and that version's index in t.desired.
// Self-heal starts only after a move's own write, so the first change in a step is the move's. Without
// such a move, the version at the end counts as requested.
func (t *timeline) lastRequest() (request VersionRequest, index int) {
	firstFrom := func(at time.Duration) int {
		i, _ := slices.BinarySearchFunc(t.desired, at, func(p series.Point, at time.Duration) int { return cmp.Compare(p.Time, at) })
		return i
	}
	for _, r := range slices.Backward(t.Intent.VersionRequests) {
		step := t.set.Step(r.Step)
		if step == nil {
			continue
		}
		switch i := firstFrom(step.Begin); {
		case i < firstFrom(step.End):
			return r, i
		case r.IsManifest && i > 0:
			return r, i - 1
		}
	}
	return VersionRequest{}, len(t.desired) - 1
}

// undoneRequest returns the script's last request if the pod template ends with another version.
func (t *timeline) undoneRequest() (request VersionRequest, isUndone bool) {
	request, i := t.lastRequest()
	return request, i >= 0 && t.desired[i].Value != t.desired[len(t.desired)-1].Value
}

// findWrongVersion compares the version that the script last asked for with the one in the pod template at
// the end, and with the one that serves if the update is complete.
func (t *timeline) findWrongVersion() finding {
	if why := t.whyEndIsUnknown(Resources(t.Workload)); why != "" {
		return finding{skipReason: why}
	}
	if len(t.desired) == 0 {
		return finding{skipReason: "the pod template has no version label"}
	}
	request, i := t.lastRequest()
	requested, desired, final := t.desired[i].Value.Text, t.desired[len(t.desired)-1], &t.moments[len(t.moments)-1]
	_, isUndone := t.undoneRequest()
	switch {
	case isUndone:
		role := "as the desired version"
		if final.serving == desired.Value.Text {
			role = "serving"
		}
		return finding{value: 1, since: desired.Time, source: desired.SourceRef,
			impact: fmt.Sprintf("%s %s instead of %s, because %s undid %q", desired.Value.Text, role, requested, t.reverter(), request.Move)}
	case final.serving != "" && final.serving != requested:
		return t.at(final, finding{value: 1, impact: fmt.Sprintf("%s serving, although the pod template has %s", final.serving, requested)})
	}
	return finding{}
}

func (t *timeline) reverter() string {
	if t.Intent.HasSelfHeal {
		return "self-heal"
	}
	return "another client"
}

// servingVersion returns the version of a workload whose update is complete, and "" for any other.
func (s *snapshot) servingVersion(state Status) string {
	if state.State != Converged && state.scaleDownDeadline == "" || s.workload.Status.Abort {
		return ""
	}
	if s.kind == recording.KindStatefulSet {
		return versionOf(s.workload)
	}
	if rs := s.newestReplicaSet(); rs != nil {
		return versionOf(rs)
	}
	return ""
}
