package render

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"sigs.k8s.io/kustomize/api/types"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/envsubst"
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
		Substitute     map[string]any    `json:"substitute"`
		SubstituteFrom []valuesReference `json:"substituteFrom"`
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
	if failed = decodeSpec(o, &spec); failed != nil {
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
	if req.edits.Components = spec.Components; spec.IgnoreMissingComponents {
		req.edits.Components = p.existingComponents(dir, spec.Components)
	}
	if labels := spec.CommonMetadata.Labels; len(labels) > 0 {
		req.edits.Labels = []types.Label{{Pairs: labels}}
	}
	if !p.isKustomization(dir) {
		if req.edits.Resources = p.generatedResources(dir, "."); len(req.edits.Resources)+len(req.edits.Components) == 0 {
			return nil
		}
	}
	req.identity = p.fluxIdentity(o, cmp.Or(spec.TargetNamespace, p.Namespace))
	if s := p.substitutionOf(o, spec); len(s.variables)+len(s.missing) > 0 {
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

// substitution is the post-build step of a Flux Kustomization.
type substitution struct {
	kustomization manifest.Object
	variables     map[string]string
	// missing names the sources of variables that are not in the repository or are encrypted.
	missing []string

	mu sync.Mutex
	// skipped names the objects that were left out, because a variable without a value decides how
	// they behave.
	skipped []string
}

func (p *planner) substitutionOf(o manifest.Object, spec fluxKustomization) *substitution {
	s := &substitution{kustomization: o, variables: map[string]string{}}
	for _, ref := range spec.PostBuild.SubstituteFrom {
		source, data := p.fluxData(o, ref.fluxReference)
		if maps.Copy(s.variables, data); data == nil && (source != nil || !ref.Optional) {
			s.missing = append(s.missing, ref.String())
		}
	}
	for name, value := range spec.PostBuild.Substitute {
		if s.variables[name] = ""; value != nil {
			s.variables[name] = scalarText(value)
		}
	}
	for name, value := range s.variables {
		s.variables[name] = strings.ReplaceAll(value, "\n", "")
	}
	return s
}

// unsetMarker stands for a value that only the cluster knows. It is valid in most names.
const unsetMarker = "reckon-unset"

var (
	decisiveKey = regexp.MustCompile(`(?i:replicas?|weight|seconds|duration|surge|available|revisions|steps|strategy|enabled)$|` +
		`(^count|Count|^port|Port)$`)
	// unsetField captures a key whose value starts with unsetMarker.
	unsetField = regexp.MustCompile(`(?m)^[ -]*(\w+): +["']?` + unsetMarker)
	// substitutionOff matches the label or annotation that exempts an object.
	substitutionOff = regexp.MustCompile(`(?m)^    kustomize\.toolkit\.fluxcd\.io/substitute: ["']?disabled`)
)

// isDecisiveKey reports whether a key names a number or a switch, for which no placeholder can stand.
func isDecisiveKey(name string) bool { return decisiveKey.MatchString(name) }

// apply substitutes the variables in the text of one object.
func (s *substitution) apply(object []byte) ([]byte, error) {
	if substitutionOff.Match(object) {
		return object, nil
	}
	out, err := envsubst.Expand(string(object), s.variables, func(string) string {
		if len(s.missing) > 0 {
			return unsetMarker
		}
		return ""
	})
	if err != nil && !manifest.MentionsWorkload(object) { // such as a script or a dashboard
		return object, nil
	} else if err != nil {
		return nil, err
	}
	isDecisive := func(field []string) bool { return isDecisiveKey(field[1]) }
	if !manifest.MentionsWorkload(object) || !slices.ContainsFunc(unsetField.FindAllStringSubmatch(out, -1), isDecisive) {
		return []byte(out), nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, o := range manifest.Parse("", []byte(out)).Objects {
		s.skipped = append(s.skipped, o.String())
	}
	return nil, nil
}

// reportSkippedObjects reports the objects that substitutions left out, and marks the others of the
// same build as incomplete.
func (p *planner) reportSkippedObjects() {
	for _, name := range slices.Sorted(maps.Keys(p.flux.substitutions)) {
		s := p.flux.substitutions[name]
		if len(s.skipped) == 0 {
			continue
		}
		slices.Sort(s.skipped)
		detail := fmt.Sprintf("%s not checked without %s", strings.Join(slices.Compact(s.skipped), ", "), strings.Join(s.missing, " and "))
		p.reportFlux(s.kustomization, causeFluxVariables.errorAt("spec.postBuild.substituteFrom", "%s", detail))
		for i, o := range p.found.Objects {
			if o.RenderingID == name {
				p.found.Objects[i].PartialReason = cmp.Or(o.PartialReason, s.skipped[0])
			}
		}
	}
}
