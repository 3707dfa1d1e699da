//lint:file-ignore SA1019 Users' kustomizations still have the deprecated fields.

package render

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"sigs.k8s.io/kustomize/api/types"

	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// loadEdited returns the kustomization of a request with its edits applied.
func (l *kustomizeLoader) loadEdited(req kustomizeRequest) *kustomization {
	if req.declaredBy == nil && req.release == nil && jsonText(req.edits) == "{}" {
		return l.load(req.dir)
	}
	var k *kustomization
	if req.release != nil {
		k = l.empty(l.charts.repo.RealPath(req.release.chart.dir))
		k.charts = []*chartUse{{release: req.release}}
	} else {
		k = l.parse(l.charts.repo.RealPath(req.dir))
	}
	if by := req.declaredBy; by != nil && k.file == k.dir {
		k.file, k.find = by.File, func(...string) yamlpos.Position { return by.FieldPosition(req.editsAt...) }
	}
	k.applyEdits(req)
	l.resolve(k)
	return k
}

// applyEdits changes a kustomization as kustomizeRequest.edits describes.
func (k *kustomization) applyEdits(req kustomizeRequest) {
	s, e := &k.spec, req.edits
	if by := req.declaredBy; by != nil {
		find := by.FieldPositionFunc()
		record := func(list string, existing, added int, below ...string) {
			for i := range added {
				for depth := range len(below) + 1 {
					at := find(slices.Concat(req.editsAt, []string{list, strconv.Itoa(i)}, below[:depth])...)
					field := slices.Concat([]string{list, strconv.Itoa(existing + i)}, below[:depth])
					k.fromEdits[yamlpos.JoinPath(field)] = sourcePosition{by.File, at}
				}
			}
		}
		record(anyPatches, len(s.Patches), len(e.Patches), "patch")
		record(strategicPatches, len(s.PatchesStrategicMerge), len(e.PatchesStrategicMerge))
		record(jsonPatches, len(s.PatchesJson6902), len(e.PatchesJson6902), "patch")
		record("components", len(s.Components), len(e.Components))
		record("replicas", len(s.Replicas), len(e.Replicas), "count")
	}
	s.Namespace = cmp.Or(e.Namespace, s.Namespace)
	s.NamePrefix, s.NameSuffix = cmp.Or(e.NamePrefix, s.NamePrefix), cmp.Or(e.NameSuffix, s.NameSuffix)
	s.CommonLabels, s.CommonAnnotations = overridden(s.CommonLabels, e.CommonLabels), overridden(s.CommonAnnotations, e.CommonAnnotations)
	s.Images = append(slices.DeleteFunc(s.Images, func(old types.Image) bool {
		return slices.ContainsFunc(e.Images, func(image types.Image) bool { return image.Name == old.Name })
	}), e.Images...)
	s.Replicas = append(s.Replicas, e.Replicas...) // the last entry for a name wins
	s.Resources, s.Components = append(s.Resources, e.Resources...), append(s.Components, e.Components...)
	s.Labels, s.Patches = append(s.Labels, e.Labels...), append(s.Patches, e.Patches...)
	s.PatchesStrategicMerge = append(s.PatchesStrategicMerge, e.PatchesStrategicMerge...)
	s.PatchesJson6902 = append(s.PatchesJson6902, e.PatchesJson6902...)
}

func overridden(old, with map[string]string) map[string]string {
	if old == nil {
		return with
	}
	maps.Copy(old, with)
	return old
}

// withFiles returns the request after some files were replaced. Of the object that declares it, only
// the patches and the replica counts are read again.
func (req kustomizeRequest) withFiles(files replacedFiles) (kustomizeRequest, error) {
	if req.release != nil {
		u, err := req.release.withFiles(files)
		if err != nil {
			return req, err
		}
		req.release = u.(*rendering)
	}
	if req.declaredBy == nil || files[req.declaredBy.File] == nil {
		return req, nil
	}
	by, err := files.object(*req.declaredBy)
	if err != nil {
		return req, err
	}
	block, _ := tree.At(by.Object, req.editsAt)
	var edits struct {
		Patches  []types.Patch
		Replicas []struct {
			Name  string
			Count json.Number // Argo CD also accepts a string
		}
	}
	if err := json.Unmarshal([]byte(jsonText(block)), &edits); err != nil {
		return req, fmt.Errorf("%s: %w", yamlpos.JoinPath(req.editsAt), strictyaml.ExplainTypeError(err))
	}
	req.declaredBy, req.edits.Patches, req.edits.Replicas = &by, edits.Patches, nil
	for _, r := range edits.Replicas {
		count, err := r.Count.Int64()
		if err != nil {
			return req, err
		}
		req.edits.Replicas = append(req.edits.Replicas, types.Replica{Name: r.Name, Count: count})
	}
	return req, nil
}
