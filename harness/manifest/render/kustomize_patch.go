//lint:file-ignore SA1019 Users' kustomizations still have the deprecated fields.

package render

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"sigs.k8s.io/kustomize/api/konfig"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/resid"

	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// The lists of patches in a kustomization, in the order in which Kustomize applies them.
const (
	strategicPatches = "patchesStrategicMerge"
	anyPatches       = "patches"
	jsonPatches      = "patchesJson6902"
)

// patch is an entry in one of a kustomization's lists of patches.
type patch struct {
	types.Patch
	list string
	// from is its file, or nil if it is inline.
	from *input
	// documents returns its content: one list of JSON 6902 operations, or strategic merge patches. It
	// is empty if the text is invalid.
	documents func() []patchDocument
}

// patchDocument is one YAML document of a patch.
type patchDocument struct {
	of      *patch
	content any
	locate  func(field ...string) sourcePosition
}

// resolvePatches moves the patches of a kustomization from its spec to its list of patches.
func (l *kustomizeLoader) resolvePatches(k *kustomization) {
	add := func(list string, i int, entry types.Patch, textField ...string) {
		p := &patch{Patch: entry, list: list}
		if entry.Path != "" {
			p.Path, p.from = l.resolveFile(k, entry.Path, list, strconv.Itoa(i))
			if p.from == nil {
				return
			}
		}
		p.documents = sync.OnceValue(func() []patchDocument {
			if p.from != nil {
				return p.split(p.from.text, sourcePosition{p.from.name, yamlpos.Position{IsBlockScalar: true}})
			}
			return p.split([]byte(entry.Patch), k.locate(slices.Concat([]string{list, strconv.Itoa(i)}, textField)...))
		})
		k.patches = append(k.patches, p)
	}
	for i, entry := range k.spec.PatchesStrategicMerge {
		if isInline(string(entry)) {
			add(strategicPatches, i, types.Patch{Patch: string(entry)})
		} else {
			add(strategicPatches, i, types.Patch{Path: string(entry)})
		}
	}
	for i, entry := range k.spec.Patches {
		add(anyPatches, i, entry, "patch")
	}
	for i, entry := range k.spec.PatchesJson6902 {
		add(jsonPatches, i, entry, "patch")
	}
	k.spec.PatchesStrategicMerge, k.spec.Patches, k.spec.PatchesJson6902 = nil, nil, nil
}

// documentSeparator matches the line between two YAML documents.
var documentSeparator = regexp.MustCompile(`(?m)^---[ \t]*(#.*)?\r?$`)

// split parses the text of a patch. If at is a block scalar, the text starts on the line after it.
// Otherwise all fields are located at that line.
func (p *patch) split(text []byte, at sourcePosition) (out []patchDocument) {
	line := at.Line + 1
	for _, piece := range documentSeparator.Split(string(text), -1) {
		contents, err := parseDocuments([]byte(piece))
		if err != nil {
			return nil
		}
		find := textFinder([]byte(piece), line)
		for _, content := range contents {
			out = append(out, patchDocument{p, content, func(field ...string) sourcePosition {
				if !at.IsBlockScalar {
					return at
				}
				return sourcePosition{at.file, find(field...)}
			}})
		}
		line += strings.Count(piece, "\n")
	}
	return out
}

// addTo adds the patch to a kustomization as it was written.
func (p *patch) addTo(spec *types.Kustomization) {
	switch p.list {
	case strategicPatches:
		spec.PatchesStrategicMerge = append(spec.PatchesStrategicMerge, types.PatchStrategicMerge(p.Path+p.Patch.Patch))
	case anyPatches:
		spec.Patches = append(spec.Patches, p.Patch)
	case jsonPatches:
		spec.PatchesJson6902 = append(spec.PatchesJson6902, p.Patch)
	}
}

// patchMark starts the annotations that record which patches were applied to an object. Kustomize
// keeps annotations of this domain even if a patch replaces all annotations.
const patchMark = konfig.ConfigAnnoDomain + "/reckon-patch-"

// addMarkedTo adds the patch to a kustomization, each document after another patch that marks the
// objects that it applies to. The marks count from first. A patch in this form does not fail if its
// object does not exist.
func (p *patch) addMarkedTo(spec *types.Kustomization, first int) {
	list := &spec.Patches
	if p.list == jsonPatches {
		list = &spec.PatchesJson6902
	}
	if len(p.documents()) == 0 { // Kustomize reports the error
		*list = append(*list, p.Patch)
	}
	for i, d := range p.documents() {
		entry := p.Patch
		if entry.Target == nil {
			entry.Target = d.selector()
		}
		if len(p.documents()) > 1 {
			entry.Path, entry.Patch = "", jsonText(d.content)
		}
		mark := "/metadata/annotations/" + pointerEscaper.Replace(patchMark) + strconv.Itoa(first+i)
		*list = append(*list, types.Patch{Target: entry.Target, Patch: addOperation(mark, "true")}, entry)
	}
}

// selector selects the object that a strategic merge patch without a target names.
func (d patchDocument) selector() *types.Selector {
	fields, _ := d.content.(map[string]any)
	group, version := resid.ParseGroupVersion(tree.StringAt(fields, "apiVersion"))
	return &types.Selector{ResId: resid.ResId{
		Gvk:       resid.Gvk{Group: regexp.QuoteMeta(group), Version: version, Kind: tree.StringAt(fields, "kind")},
		Name:      regexp.QuoteMeta(tree.StringAt(fields, "metadata", "name")),
		Namespace: regexp.QuoteMeta(tree.StringAt(fields, "metadata", "namespace")),
	}}
}

// addOperation returns a JSON 6902 patch that sets one field.
func addOperation(pointer string, value any) string {
	return jsonText([]any{map[string]any{"op": "add", "path": pointer, "value": value}})
}
