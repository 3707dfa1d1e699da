package moves

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/strategicpatch"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/mergepatch"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// splitPatch separates the object that a patch names, if any, from its changes.
func splitPatch(patch fields) (target objectKey, changes fields) {
	changes = runtime.DeepCopyJSON(patch)
	delete(changes, "apiVersion")
	delete(changes, "kind")
	unstructured.RemoveNestedField(changes, "metadata", "name")
	unstructured.RemoveNestedField(changes, "metadata", "namespace")
	if metadata, ok := changes["metadata"].(fields); ok && len(metadata) == 0 {
		delete(changes, "metadata")
	}
	return objectKey{tree.StringAt(patch, "kind"), tree.StringAt(patch, "metadata", "name")}, changes
}

func checkPatch(patch fields) error {
	const example = "{patch: {spec: {replicas: 3}}}"
	target, changes := splitPatch(patch)
	if target.kind == "" {
		for _, key := range slices.Sorted(maps.Keys(changes)) {
			if valid := []string{"spec", "metadata"}; !slices.Contains(valid, key) {
				return fmt.Errorf("patch: unknown field %q%s; start at the top of the object, as in %s",
					key, suggest.DidYouMean(key, valid), example)
			}
		}
	}
	_, status := changes["status"]
	return cmp.Or(ErrorIf(len(changes) == 0, "patch: specify at least one field, as in %s", example),
		ErrorIf(status, "patch: only controllers write the status; remove it"),
		ErrorIf((target.kind == "") != (target.name == ""), "patch: to change another object, specify both kind and metadata.name"),
		ErrorIf(target.kind != "" && !slices.Contains(patchableKinds, target.kind), "patch: cannot change the kind %q%s; expected one of %s",
			target.kind, suggest.DidYouMean(target.kind, patchableKinds), strings.Join(patchableKinds, ", ")),
		checkPatchedSpec(&object{Object: changes}))
}

// patchableKinds leaves out what a patch must not reach: cluster-scoped objects, which runs share;
// Secrets and ConfigMaps, whose data would be recorded; and analyses, whose providers the controller
// would contact.
var patchableKinds = []string{"Rollout", "Deployment", "StatefulSet", "ReplicaSet", "Pod", "Service", "Ingress", "VirtualService",
	"DestinationRule", "HTTPRoute", "GRPCRoute", "TrafficSplit", "TraefikService", "IngressRoute", "HorizontalPodAutoscaler", "PodDisruptionBudget"}

func checkPatchedSpec(changes *object) error {
	if spec, isSet := changes.Object["spec"]; isSet && tree.MapAt(changes.Object, "spec") == nil {
		return fmt.Errorf("patch: spec: expected a mapping such as {replicas: 3}, got %v", spec)
	}
	if value := userobjects.Get(changes, "spec.replicas"); value != nil {
		if n, ok := value.(float64); !ok || n != math.Trunc(n) || n < 0 || n > MaxReplicas {
			return fmt.Errorf("patch: spec.replicas: expected a whole number from 0 to %d", MaxReplicas)
		}
	}
	if err := manifest.CheckQuantities(changes.Object); err != nil {
		return fmt.Errorf("patch: %w", err)
	}
	plugins := []string{"spec.strategy.canary.trafficRouting.plugins"}
	for _, step := range userobjects.Items(changes, "spec.strategy.canary.steps") {
		plugins = append(plugins, step+".plugin")
	}
	for _, field := range plugins {
		if userobjects.Get(changes, field) != nil {
			return fmt.Errorf("patch: %s: a patch cannot configure plugins; remove this field", field)
		}
	}
	return nil
}

// CheckPatchTargets returns an error for a patch of an object that is neither in initial nor in an
// applied manifest. A patch with an apiVersion may name an object that is created during the run.
// initial is nil for a sample workload, whose objects are not known before the run.
func (s Script) CheckPatchTargets(initial *userobjects.Set, applied Manifests) error {
	if initial == nil {
		return nil
	}
	known := lists.Map(initial.Objects, userobjects.Title)
	for i, m := range s {
		if set := applied[m.Operand]; m.ReadsManifest() && set != nil {
			known = append(known, lists.Map(set.Objects, userobjects.Title)...)
		}
		kind, name := m.PatchTarget()
		if target := kind + " " + name; kind != "" && m.Patch["apiVersion"] == nil && !slices.Contains(known, target) {
			return scriptError(i, "patch: the manifest has no %s; expected one of %s, or add apiVersion if the run creates the object",
				target, strings.Join(slices.Compact(slices.Sorted(slices.Values(known))), ", "))
		}
	}
	return nil
}

// CheckRealImages returns an error for a patch that a run of the user's own images cannot apply. The values in a
// patch are not stored, and only the images of manifests are loaded into the cluster.
func (s Script) CheckRealImages() error {
	for i, m := range s {
		pod := tree.MapAt(m.Patch, "spec", "template", "spec")
		containers := slices.Concat(tree.MapsAt(pod, "initContainers"), tree.MapsAt(pod, "containers"))
		setsImage := slices.ContainsFunc(containers, func(c fields) bool { return c["image"] != nil })
		if setsImage || userobjects.HasRedactedValues(m.Patch) {
			return scriptError(i, "patch: with real images, a patch cannot set images, variables, commands, "+
				"arguments or headers; put the change in a manifest, and use an apply move")
		}
	}
	return nil
}

// describePatch returns a phrase such as "patch Service web spec.selector.app".
func describePatch(patch fields) string {
	target, changes := splitPatch(patch)
	changes = withoutPreStopTime(changes) // the user did not write it, and recordings name their steps by this phrase
	return strings.Join(strings.Fields(Patch+" "+target.String()), " ") + " " + strings.Join(leafPaths("", changes), ", ")
}

func leafPaths(prefix string, o fields) (out []string) {
	for _, key := range slices.Sorted(maps.Keys(o)) {
		if inner, ok := o[key].(fields); ok && len(inner) > 0 {
			out = append(out, leafPaths(prefix+key+".", inner)...)
		} else {
			out = append(out, prefix+key)
		}
	}
	return out
}

// PatchTarget returns the kind and name of the object that a patch move changes. They are empty for
// the workload.
func (a Arguments) PatchTarget() (kind, name string) {
	return tree.StringAt(a.Patch, "kind"), tree.StringAt(a.Patch, "metadata", "name")
}

// patch changes one object as `kubectl patch` does. A changed pod template gets the next version.
func (t *Target) patch(ctx context.Context, m Move) error {
	o, holder, err := t.observeVersions(ctx)
	if err != nil {
		return err
	}
	target, changes := splitPatch(m.Patch)
	if target.kind != "" && target != keyOf(o) {
		gvk := schema.FromAPIVersionAndKind(tree.StringAt(m.Patch, "apiVersion"), target.kind)
		if known := t.applied[target]; known != nil {
			gvk = known.GroupVersionKind()
		} else if gvk.Version == "" {
			return fmt.Errorf("the manifest has no %s; it has %s", target, t.describeManifest())
		}
		if o, err = t.get(ctx, gvk, target.name); err != nil {
			return err
		}
	}
	changes = withPreStopTime(o.Object, changes)
	if keyOf(o) == keyOf(holder) && ChangesTemplate(o.Object, applyChanges(o.Object, changes)) {
		version := t.versions.Next()
		t.patchedVersions = append(t.patchedVersions, version)
		if err := unstructured.SetNestedField(changes, version, versionPath...); err != nil {
			return err
		}
	}
	kind, _ := patchStrategy(o)
	return t.write(ctx, o, kind, changes)
}

func (t *Target) describeManifest() string {
	var names []string
	for key := range t.applied {
		names = append(names, key.String())
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// ChangesTemplate reports whether two states of an object have different pod templates, apart from
// the version label.
func ChangesTemplate(before, after fields) bool { return templateKey(before) != templateKey(after) }

// Patched returns a copy of o with the changes of a patch move. It returns o for a patch that the
// API server will refuse.
func Patched(o, patch fields) fields {
	_, changes := splitPatch(patch)
	return applyChanges(o, withPreStopTime(o, changes))
}

func applyChanges(o, changes fields) fields {
	kind, keys := patchStrategy(&object{Object: o})
	if kind == mergePatch {
		return mergepatch.Apply(o, changes)
	}
	before, _ := json.Marshal(o) // the fields came from JSON
	text, _ := json.Marshal(changes)
	var out fields
	after, err := strategicpatch.StrategicMergePatchUsingLookupPatchMeta(before, text, keys)
	if err != nil || json.Unmarshal(after, &out) != nil {
		return o
	}
	return out
}

// Changes returns the JSON merge patch that turns before into after.
func Changes(before, after fields) fields {
	out := fields{}
	for key := range before {
		if _, kept := after[key]; !kept {
			out[key] = nil
		}
	}
	for key, value := range after {
		old, wasObject := before[key].(fields)
		inner, isObject := value.(fields)
		switch {
		case reflect.DeepEqual(before[key], value):
		case wasObject && isObject:
			out[key] = Changes(old, inner)
		default:
			out[key] = value
		}
	}
	return out
}
