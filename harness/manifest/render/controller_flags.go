package render

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"

	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/yaml"
)

// traefikGroupFlag captures the value of the controller's flag, which may be a separate argument.
var traefikGroupFlag = regexp.MustCompile(`(?s)-traefik-api-group\b.*?(traefik\.io|traefik\.containo\.us)`)

// findTraefikGroup records the --traefik-api-group in decoded YAML, such as a container's args or a chart's values.
func (p *planner) findTraefikGroup(value any) {
	if found := traefikGroupFlag.FindStringSubmatch(fmt.Sprint(value)); found != nil && !slices.Contains(p.traefikGroups, found[1]) {
		p.traefikGroups = append(p.traefikGroups, found[1])
	}
}

// findTraefikGroupInPatches looks at the patches of a kustomization that cannot be built, as with the
// controller's manifests as a remote resource.
func (p *planner) findTraefikGroupInPatches(file string, kustomization []byte) {
	var k struct {
		Patches, PatchesJSON6902 []types.Patch
		PatchesStrategicMerge    []string
	}
	_ = yaml.Unmarshal(kustomization, &k) // the caller has decoded it
	texts := k.PatchesStrategicMerge
	for _, patch := range slices.Concat(k.Patches, k.PatchesJSON6902) {
		texts = append(texts, cmp.Or(patch.Patch, patch.Path))
	}
	for _, inlineOrPath := range texts {
		text, err := p.charts.repo.ReadFile(path.Join(path.Dir(file), inlineOrPath), maxOverrideSize)
		if err != nil {
			text = []byte(inlineOrPath)
		}
		var patch any
		if yaml.Unmarshal(text, &patch) == nil { // decoding drops the comments
			p.findTraefikGroup(patch)
		}
	}
}
