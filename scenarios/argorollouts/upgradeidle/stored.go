package upgradeidle

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/upgrades"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// StoredObjects holds what a run creates, so that it can be resumed after the files have changed, or run
// in a Job. Only the plan of a single Rollout has them, because a whole repository would be too large.
type StoredObjects struct {
	Dependencies []StoredObject `json:"dependencies,omitempty"`
	Rollouts     []StoredObject `json:"rollouts"`
}

// StoredObject is a manifest with its source location.
type StoredObject struct {
	File   string                     `json:"file"`
	Line   int                        `json:"line"`
	Object *unstructured.Unstructured `json:"object"`
}

func (p *Params) selectsOneRollout() bool {
	ref, err := render.ParseWorkloadReference(p.ManifestPath, "")
	return err == nil && ref.Name != ""
}

func store(f *manifest.Set) *StoredObjects {
	convert := func(o manifest.Object) StoredObject { return StoredObject{o.File, o.Line, o.Unstructured} }
	return &StoredObjects{Dependencies: lists.Map(f.Dependencies, convert), Rollouts: lists.Map(f.Rollouts, convert)}
}

// adapted returns a set with the Dependencies and Rollouts of f, as a run creates them.
func adapted(f *manifest.Set) *manifest.Set {
	return &manifest.Set{Dependencies: userobjects.AdaptAll(f.Dependencies), Rollouts: userobjects.AdaptAll(f.Rollouts)}
}

// plannedManifests returns a set whose Dependencies and Rollouts are those of the plan. It fails if they
// are not stored and their files have changed.
func (p *Params) plannedManifests() (*manifest.Set, error) {
	if s := p.Inventory.Stored; s != nil {
		convert := func(o StoredObject) manifest.Object {
			return manifest.Object{Unstructured: o.Object, File: o.File, Line: o.Line}
		}
		return &manifest.Set{Dependencies: lists.Map(s.Dependencies, convert), Rollouts: lists.Map(s.Rollouts, convert)}, nil
	}
	f, err := p.read()
	if err != nil {
		return nil, err
	}
	if f.Digest != p.Inventory.Digest {
		return nil, upgrades.ManifestsChangedError(p.ManifestPath)
	}
	return f, nil
}
