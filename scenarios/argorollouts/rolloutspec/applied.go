package rolloutspec

import (
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// ReadObjects reads a Rollout and the objects that are deployed with it, for an apply move. It does not
// validate the Rollout, because the run shows how the API server and the controller treat it.
func ReadObjects(reference, dir string, plugins ...Plugin) (*userobjects.Set, error) {
	found, err := render.LoadWorkload("Rollout", reference, dir)
	if err != nil {
		return nil, err
	}
	return CollectObjects(found.Manifests, found.Object, plugins...), nil
}

// IsPaused reports whether the manifest that a run applies sets spec.paused. s may be nil.
func (s *UserRollout) IsPaused() bool {
	return s != nil && s.Objects != nil && userobjects.Get(s.Objects.Workload(), "spec.paused") == true
}
