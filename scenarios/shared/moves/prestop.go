package moves

import (
	"reflect"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/prestop"
	"reckon.dev/reckon/harness/model/podstop"
	"reckon.dev/reckon/harness/util/tree"
)

var preStopPath = []string{"spec", "template", "metadata", "annotations", podstop.PreStopAnnotation}

// withoutPreStopTime returns a copy of a patch without the annotation that decoding added to it.
func withoutPreStopTime(changes fields) fields {
	out := runtime.DeepCopyJSON(changes)
	if tree.StringAt(out, preStopPath...) == "" {
		return out
	}
	for path := preStopPath; len(path) > 0 && len(tree.MapAt(out, path...)) == 0; path = path[:len(path)-1] {
		unstructured.RemoveNestedField(out, path...)
	}
	return out
}

// withPreStopTime returns a copy of a patch that also keeps o's podstop.PreStopAnnotation correct. The
// patch's own annotation is not enough: a patch may remove the hook, shorten the grace period, or name only a sidecar.
func withPreStopTime(o, changes fields) fields {
	out := withoutPreStopTime(changes)
	before, after := podSpecOf(o), podSpecOf(applyChanges(o, out))
	if len(after.Containers) == 0 {
		return out
	}
	current := tree.StringAt(o, preStopPath...)
	name, hook := servingHook(after)
	patchedName, patchedHook := servingHook(podSpecOf(changes))
	_, oldHook := servingHook(before)
	isSameHook := reflect.DeepEqual(hook, oldHook)

	// Commands are redacted, so their time is known only from an annotation.
	value := podstop.FormatPreStop(0, false)
	switch {
	case isSameHook && prestop.GracePeriod(before) == prestop.GracePeriod(after):
		return out
	case hook == nil || hook.Exec == nil:
		value = podstop.FormatPreStop(prestop.Delay(after))
	case patchedName == name && patchedHook != nil:
		value = tree.StringAt(changes, preStopPath...)
	case isSameHook:
		value = current
	}
	if d, _ := podstop.ServingTime(map[string]string{podstop.PreStopAnnotation: value}, podstop.Settings{}); d > prestop.GracePeriod(after) {
		value = podstop.FormatPreStop(prestop.GracePeriod(after), true)
	}
	// Setting the field fails only if the patch removes all annotations, and then this one goes too.
	if value != "" {
		_ = unstructured.SetNestedField(out, value, preStopPath...)
	} else if current != "" {
		_ = unstructured.SetNestedField(out, nil, preStopPath...)
	}
	return out
}

// podSpecOf returns the pod spec in an object's or a patch's template. It is empty if there is no valid one.
func podSpecOf(o fields) *corev1.PodSpec {
	var pod corev1.PodSpec
	if spec := tree.MapAt(o, "spec", "template", "spec"); spec == nil || manifest.ConvertUnstructured(spec, &pod) != nil {
		return &corev1.PodSpec{}
	}
	return &pod
}

// servingHook returns the name of the container that serves requests, and its preStop hook or nil.
func servingHook(pod *corev1.PodSpec) (container string, hook *corev1.LifecycleHandler) {
	if len(pod.Containers) == 0 {
		return "", nil
	}
	c := pod.Containers[prestop.ServingContainer(*pod)]
	if c.Lifecycle == nil {
		return c.Name, nil
	}
	return c.Name, c.Lifecycle.PreStop
}
