package render

import (
	"errors"
	"path"
	"slices"

	"sigs.k8s.io/kustomize/api/konfig"
	"sigs.k8s.io/kustomize/api/types"

	"reckon.dev/reckon/harness/manifest"
)

// kustomizeRequest describes one Kustomize build.
type kustomizeRequest struct {
	identity
	// dir is the directory to build. If it has no kustomization file, edits are the whole
	// kustomization, and edits.Resources must list its files and directories relative to dir.
	dir string
	// release, if not nil, is built in place of dir: its output is the only resource, and edits act as
	// a Helm post-renderer. Do not also pass it to planner.add.
	release *rendering
	// edits are applied to the kustomization in memory, as `kustomize edit` would. Namespace,
	// NamePrefix and NameSuffix replace its values. Images and Replicas replace entries with the same
	// name. CommonLabels and CommonAnnotations are merged. Resources, Components, Labels, Patches,
	// PatchesStrategicMerge and PatchesJson6902 are appended.
	edits types.Kustomization
	// declaredBy is the object that asks for the build, or nil. editsAt is the path of its block that
	// has the "patches" and "replicas" of edits, such as spec.source.kustomize.
	declaredBy *manifest.Object
	editsAt    []string
	// postBuild, if not nil, rewrites the YAML text of each built object. It may run concurrently.
	postBuild func(text []byte) ([]byte, error)
}

// isKustomization reports whether a directory has a kustomization file.
func (p *planner) isKustomization(dir string) bool {
	return slices.ContainsFunc(konfig.RecognizedKustomizationFileNames(), func(name string) bool {
		info, err := p.charts.repo.Stat(path.Join(dir, name))
		return err == nil && !info.IsDir()
	})
}

// planKustomization queues a Kustomize build, unless one with the same name was queued before. The
// files that it reads are no longer plain manifests. Its objects go to addObjects, and its failures
// and remote parts to the list of unrendered sources.
func (p *planner) planKustomization(req kustomizeRequest) {
	if !p.names[req.name] {
		p.names[req.name] = true
		p.planned = append(p.planned, &overlay{req})
	}
}

// overlay is a planned Kustomize build.
type overlay struct{ request kustomizeRequest }

func (o *overlay) identity() identity { return o.request.identity }

func (o *overlay) objects() ([]output, error) { return nil, errors.ErrUnsupported }

func (o *overlay) withFiles(replacedFiles) (unit, error) { return o, nil }
