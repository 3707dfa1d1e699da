package render

import (
	"cmp"
	"encoding/json"
	"io/fs"
	"path"

	"sigs.k8s.io/kustomize/api/types"

	"reckon.dev/reckon/harness/manifest"
)

// fluxKustomization holds the fields of a Flux Kustomization that select what it deploys
// (https://fluxcd.io/flux/components/kustomize/kustomizations/).
type fluxKustomization struct {
	fluxEdits
	Path                    string        `json:"path"`
	SourceRef               fluxReference `json:"sourceRef"`
	TargetNamespace         string        `json:"targetNamespace"`
	NamePrefix              string        `json:"namePrefix"`
	NameSuffix              string        `json:"nameSuffix"`
	Components              []string      `json:"components"`
	IgnoreMissingComponents bool          `json:"ignoreMissingComponents"`
	CommonMetadata          struct {
		Labels map[string]string `json:"labels"`
	} `json:"commonMetadata"`
	PostBuild struct {
		Substitute         map[string]any    `json:"substitute"`
		SubstituteFrom     []valuesReference `json:"substituteFrom"`
		SubstituteStrategy string            `json:"substituteStrategy"`
	} `json:"postBuild"`
}

// fluxEdits are the Kustomize settings that Kustomizations and post-renderers share.
type fluxEdits struct {
	Patches []types.Patch `json:"patches"`
	Images  []types.Image `json:"images"`
	// The beta APIs also have these.
	PatchesStrategicMerge []json.RawMessage `json:"patchesStrategicMerge"`
	PatchesJSON6902       []struct {
		Patch  json.RawMessage `json:"patch"`
		Target *types.Selector `json:"target"`
	} `json:"patchesJson6902"`
}

func (e fluxEdits) appendTo(k *types.Kustomization) {
	for _, one := range e.Patches {
		k.Patches = append(k.Patches, types.Patch{Patch: one.Patch, Target: one.Target}) // Flux has no patches in files
	}
	for _, one := range e.PatchesStrategicMerge {
		k.Patches = append(k.Patches, types.Patch{Patch: string(one)})
	}
	for _, one := range e.PatchesJSON6902 {
		k.Patches = append(k.Patches, types.Patch{Patch: string(one.Patch), Target: one.Target})
	}
	k.Images = append(k.Images, e.Images...)
}

// kustomizationDir returns the spec of a Flux Kustomization and the directory that it builds.
func (p *planner) kustomizationDir(o manifest.Object) (spec fluxKustomization, dir string, failed *sourceError) {
	failed = decodeSpec(o, &spec)
	if failed != nil {
		return spec, "", failed
	}
	if spec.SourceRef.Kind == "" {
		return spec, "", causeFluxPatch.errorAt("spec", "")
	}
	_, dir, failed = p.sourcePath(o, spec.SourceRef, spec.Path, "spec.path")
	return spec, dir, failed
}

// planFluxKustomization queues the build of a Flux Kustomization.
func (p *planner) planFluxKustomization(o manifest.Object) *sourceError {
	spec, dir, failed := p.kustomizationDir(o)
	if failed != nil {
		return failed
	}
	req := kustomizeRequest{dir: dir, declaredBy: &o, editsAt: []string{"spec"},
		edits: types.Kustomization{Namespace: spec.TargetNamespace, NamePrefix: spec.NamePrefix, NameSuffix: spec.NameSuffix}}
	spec.appendTo(&req.edits)
	req.edits.Components = spec.Components
	if spec.IgnoreMissingComponents {
		req.edits.Components = p.existingComponents(dir, spec.Components)
	}
	if labels := spec.CommonMetadata.Labels; len(labels) > 0 {
		req.edits.Labels = []types.Label{{Pairs: labels}}
	}
	if !p.isKustomization(dir) {
		req.edits.Resources = p.generatedResources(dir, ".")
		if len(req.edits.Resources)+len(req.edits.Components) == 0 {
			return nil
		}
	}
	req.identity = p.fluxIdentity(o, cmp.Or(spec.TargetNamespace, p.Namespace))
	if s := p.substitutionOf(o, spec); len(s.variables)+len(s.missing) > 0 || spec.PostBuild.SubstituteStrategy == "Always" {
		req.postBuild, p.flux.substitutions[req.name] = s.apply, s
	}
	p.planKustomization(req)
	return nil
}

// generatedResources lists what Flux puts in the kustomization that it generates for a plain
// directory: the manifests at any depth, and the directories that have a kustomization of their own.
func (p *planner) generatedResources(root, below string) []string {
	entries, _ := p.charts.repo.ReadDir(path.Join(root, below)) // the search for manifests has reported the error
	var out []string
	for _, entry := range entries {
		name := path.Join(below, entry.Name())
		switch full := path.Join(root, name); {
		case entry.Name()[0] == '.' || !mayHoldManifests(entry) || p.charts.repo.IsIgnoredBy(".sourceignore", full):
		case !entry.IsDir():
			if p.hasObjects(full) {
				out = append(out, name)
			}
		case p.isKustomization(full):
			out = append(out, name)
		case !p.charts.isChart(full):
			out = append(out, p.generatedResources(root, name)...)
		}
	}
	return out
}

func mayHoldManifests(entry fs.DirEntry) bool {
	return entry.IsDir() || path.Ext(entry.Name()) == ".yaml" || path.Ext(entry.Name()) == ".yml"
}
