package render

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamledit"
)

// overlayPatch returns the change that adds the edits of one object as a JSON patch to the
// kustomization that deploys it. That works where no single line decides a field, for example
// because the base and a patch both set it.
func (s *Result) overlayPatch(edits []Edit) (fileChange, bool) {
	o := edits[0].Object
	built, ok := s.units[o.RenderingID].(*overlay)
	if !ok || slices.ContainsFunc(edits, func(e Edit) bool { return e.Object.Unstructured != o.Unstructured }) {
		return fileChange{}, false
	}
	operations, err := yaml.Marshal(lists.Map(inApplyOrder(edits, Edit.change), jsonPatchOperation))
	text := s.editableText(built.root.file)
	kustomization, ok := yamledit.ValueAt(text, math.MaxInt, nil).(map[string]any)
	// Patches apply before the kustomization's own prefix and suffix.
	target := o.GetName()
	if o.GetKind() == "ConfigMap" || o.GetKind() == "Secret" {
		target = manifest.WithoutHash(target)
	}
	target = strings.TrimPrefix(target, tree.StringAt(kustomization, "namePrefix"))
	target = strings.TrimSuffix(target, tree.StringAt(kustomization, "nameSuffix"))
	patches := tree.ListAt(kustomization, "patches")
	_, _, line := yamledit.DocumentBounds(text, math.MaxInt)
	return fileChange{file: built.root.file, shared: built.root.readers > 1, Change: yamledit.Change{
		Line: line, Op: yamledit.Insert, Path: []string{"patches", strconv.Itoa(len(patches))},
		Value: map[string]any{"target": map[string]any{"kind": o.GetKind(), "name": target}, "patch": string(operations)},
	}}, ok && err == nil
}

// maxSiblingBuilds limits how many other overlays are built to verify the change of a shared file.
const maxSiblingBuilds = 3

// breaksSibling reports whether the changes make another overlay of the same base fail. A JSON patch
// fails if the field or list item that it names is gone.
func (s *Result) breaksSibling(o manifest.Object, changes []fileChange, files replacedFiles) bool {
	built, ok := s.units[o.RenderingID].(*overlay)
	if !ok || !slices.ContainsFunc(changes, func(c fileChange) bool { return c.shared && c.Op != yamledit.Set }) {
		return false
	}
	builds := 0
	for _, name := range slices.Sorted(maps.Keys(s.units)) {
		other, ok := s.units[name].(*overlay)
		if !ok || other == built || other.failure != nil || len(s.index().byUnit[name]) == 0 ||
			!slices.ContainsFunc(other.all, func(k *kustomization) bool { return len(k.patches) > 0 }) ||
			!slices.ContainsFunc(other.all, func(k *kustomization) bool { return k.readsAny(files) }) {
			continue
		}
		if _, err := s.renderAgain(s.index().byUnit[name][0], files); err != nil {
			return true
		}
		builds++
		if builds == maxSiblingBuilds {
			break
		}
	}
	return false
}

// readsAny reports whether one of the files is the kustomization or one of its inputs.
func (k *kustomization) readsAny(files replacedFiles) bool {
	return files[k.file] != nil || slices.ContainsFunc(k.inputs, func(in *input) bool { return files[in.name] != nil })
}

// jsonPatchOperation returns an edit as an operation of a JSON patch (RFC 6902).
func jsonPatchOperation(e Edit) map[string]any {
	c := e.change()
	depth := len(c.Path)
	for ; depth > 1; depth-- { // an operation does not create parents
		if parent, _ := tree.At(e.Object.Object, c.Path[:depth-1]); parent != nil {
			break
		}
	}
	out := map[string]any{"op": "add", "path": "/" + strings.Join(lists.Map(c.Path[:depth], pointerEscaper.Replace), "/")}
	if e.Op == yamledit.Delete {
		out["op"] = "remove"
		return out
	}
	if _, exists := tree.At(e.Object.Object, c.Path[:depth]); exists && e.Op == yamledit.Set {
		out["op"] = "replace"
	}
	out["value"], _ = yamledit.Change{Path: c.Path[depth:], Value: e.Value}.ApplyToValue(nil)
	return out
}
