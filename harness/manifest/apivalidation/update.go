package apivalidation

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/managedfields"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/client-go/applyconfigurations"
	"sigs.k8s.io/structured-merge-diff/v6/typed"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// An UpdateProblem is one reason why the API server rejects a change of an object that is valid on its own.
type UpdateProblem struct {
	Problem
	// Changed is the path of the first changed value at or below Path. It is nil if the rejected field is unchanged,
	// such as a default that the applied manifest does not remove.
	Changed []string
}

// ValidateUpdate applies a manifest to the object that its older version has created, in the way of its deploying
// tool, and returns why the API server rejects the result. It returns nothing if either version cannot be created.
func ValidateUpdate(was, now manifest.Object) (out []UpdateProblem) {
	gvk := now.GroupVersionKind()
	if kinds[gvk.GroupKind()].validate == nil || was.GroupVersionKind() != gvk || was.HasSameContent(now) {
		return nil
	}
	live, _ := create(&was)
	written, unknown := create(&now)
	if live == nil || written == nil {
		return nil
	}
	updated, err := apply(was, now, live, written)
	if err != nil {
		return nil // see ValidateServerSide
	}
	errs := slices.DeleteFunc(admit(gvk, updated, live), func(err *field.Error) bool {
		return slices.ContainsFunc(unknown, func(own *field.Error) bool { return own.Field == err.Field })
	})
	before, after := contentOfInternal(gvk, live), contentOfInternal(gvk, updated)
	for _, err := range errs {
		p := UpdateProblem{Problem: Problem{Path: yamlpos.SplitPath(err.Field)}}
		if gvk.Kind == "PersistentVolumeClaim" && err.Field == "spec" { // its size has an error of its own
			tree.MapAt(before, "spec")["resources"] = tree.Get(after, "spec", "resources")
		}
		p.Changed = firstDifference(tree.Node{Path: p.Path, Value: tree.Get(after, p.Path...)}, before)
		if len(p.Path) == 1 && p.Path[0] == "spec" && len(p.Changed) > 1 {
			p.Path = p.Changed[:2]
		}
		p.Message = describe(err, p.Path)
		isKnown := !isUnknown(tree.Get(before, p.Changed...)) && !isUnknown(tree.Get(after, p.Changed...))
		if isKnown && !slices.ContainsFunc(out, func(q UpdateProblem) bool { return hasPrefix(p.Path, q.Path) }) {
			out = append(out, p)
		}
	}
	return out
}

// create completes a manifest with all its fields, and returns the object that the server stores for it, or nil. The
// errors are those that only its placeholders cause.
func create(o *manifest.Object) (runtime.Object, field.ErrorList) {
	whole, isKnown := contentOf(*o)
	out, err := decode(o.GroupVersionKind(), whole.Object)
	if !isKnown || err != nil {
		return nil, nil
	}
	errs := admit(o.GroupVersionKind(), out, nil)
	if problems, _ := problemsOf(whole, errs); len(problems) > 0 {
		return nil, nil
	}
	*o = whole
	return out, errs
}

// apply returns the internal object that the server validates. live and written are the results of create.
func apply(was, now manifest.Object, live, written runtime.Object) (_ runtime.Object, err error) {
	defer func() {
		if cause := recover(); cause != nil { // as on a null item in a list that is merged by key
			err = fmt.Errorf("merging: %v", cause)
		}
	}()
	gvk, policy := now.GroupVersionKind(), manifest.SyncPolicyOf(now)
	switch {
	case gvk.Kind == "Service": // the registry clears the old defaults that the new type does not allow
		return written, nil
	case policy.Replaces:
		return decode(gvk, now.Object)
	case appliesServerSide(now):
		return applyServerSide(was, now, live)
	}
	versioned, _ := scheme().New(gvk) // decode has done the same
	meta := strategicpatch.PatchMetaFromStruct{T: reflect.TypeOf(versioned).Elem()}
	current := encode(contentOfInternal(gvk, live))
	patch, err := strategicpatch.CreateThreeWayMergePatch(encode(was.Object), encode(now.Object), current, meta, true)
	if err != nil {
		return nil, err
	}
	merged, err := strategicpatch.StrategicMergePatchUsingLookupPatchMeta(current, patch, meta)
	content := &unstructured.Unstructured{}
	if err != nil || content.UnmarshalJSON(merged) != nil {
		return written, err
	}
	return decode(gvk, content.Object)
}

// appliesServerSide leaves out a release of Helm, whose upgrades may be client-side whatever corrects its drift.
func appliesServerSide(o manifest.Object) bool {
	policy := manifest.SyncPolicyOf(o)
	return policy.AppliesServerSide && !policy.Replaces && !manifest.SyncToolOf(o).UpgradesRelease
}

var typeConverter = sync.OnceValue(func() managedfields.TypeConverter {
	return applyconfigurations.NewTypeConverter(scheme())
})

func applyServerSide(was, now manifest.Object, live runtime.Object) (runtime.Object, error) {
	const owner = "tool"
	gvk := now.GroupVersionKind()
	manager, err := managedfields.NewDefaultFieldManager(typeConverter(), scheme(), scheme(), scheme(), gvk,
		schema.GroupVersion{Group: gvk.Group, Version: runtime.APIVersionInternal}, "", nil)
	if err != nil {
		return nil, err
	}
	empty, _ := scheme().New(gvk) // decode has done the same
	first, err := manager.Apply(empty, was.Unstructured.DeepCopy(), owner, true)
	if err != nil {
		return nil, err
	}
	owned := live.DeepCopyObject()
	owned.(metav1.Object).SetManagedFields(first.(metav1.Object).GetManagedFields())
	second, err := manager.Apply(owned, now.Unstructured.DeepCopy(), owner, true)
	if err != nil {
		return nil, err
	}
	return decode(gvk, contentOfInternal(gvk, second))
}

// ValidateServerSide returns why a valid object cannot be applied by a tool that applies it server-side: a list has
// two items with one key, such as two variables with one name.
func ValidateServerSide(o manifest.Object) []Problem {
	if kinds[o.GroupVersionKind().GroupKind()].validate == nil || !appliesServerSide(o) {
		return nil
	}
	created, _ := create(&o)
	if created == nil {
		return nil
	}
	all := schemaErrors(o.Object)
	isUnknownField := func(e typed.ValidationError) bool { return e.ErrorMessage == "field not declared in schema" }
	if slices.ContainsFunc(all, isUnknownField) { // it hides a random part of the fields beside it
		all = schemaErrors(contentOfInternal(o.GroupVersionKind(), created))
	}
	var out []Problem
	for _, e := range all {
		if strings.HasPrefix(e.ErrorMessage, "duplicate entries") {
			out = append(out,
				Problem{Path: pathOfKeys(o.Object, e.Path), Message: "server-side apply finds " + e.ErrorMessage})
		}
	}
	return out
}

// schemaErrors returns the errors that server-side apply finds in an object, sorted by path.
func schemaErrors(content map[string]any) typed.ValidationErrors {
	_, err := typeConverter().ObjectToTyped(&unstructured.Unstructured{Object: content})
	all, _ := errors.AsType[typed.ValidationErrors](err)
	slices.SortStableFunc(all, func(a, b typed.ValidationError) int { return strings.Compare(a.Path, b.Path) })
	return all
}

// keyedElement matches a field, or a list item with its name, in a path of server-side apply.
var keyedElement = regexp.MustCompile(`\.(\w+)|\[name="([^"]*)"\]`)

// pathOfKeys converts a path such as .spec.containers[name="app"].env.
func pathOfKeys(content map[string]any, keyed string) (path []string) {
	for _, found := range keyedElement.FindAllStringSubmatch(keyed, -1) {
		items, _ := tree.Get(content, path...).([]any)
		index := slices.IndexFunc(items, func(item any) bool { return tree.Get(item, "name") == found[2] })
		path = append(path, cmp.Or(found[1], strconv.Itoa(max(0, index))))
	}
	return path
}

// contentOfInternal returns the fields of an internal object in a version.
func contentOfInternal(gvk schema.GroupVersionKind, o runtime.Object) map[string]any {
	versioned, err := scheme().ConvertToVersion(o, gvk.GroupVersion())
	if err != nil {
		return nil
	}
	out, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(versioned) // every API type can be converted
	return out
}

func encode(content map[string]any) []byte {
	out, _ := json.Marshal(content) // anything read from YAML can be marshalled
	return out
}

// firstDifference returns the path of the first value at or below a node that is different in before, or nil.
func firstDifference(n tree.Node, before map[string]any) []string {
	old := tree.Node{Path: n.Path, Value: tree.Get(before, n.Path...)}
	if reflect.DeepEqual(n.Value, old.Value) {
		return nil
	}
	for _, child := range slices.Concat(n.Children(), old.Children()) {
		child.Value = tree.Get(n.Value, child.Path[len(n.Path)])
		if path := firstDifference(child, before); path != nil {
			return path
		}
	}
	return n.Path
}
