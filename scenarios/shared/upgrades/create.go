// Package upgrades creates a user's objects in a cluster with simulated nodes, and checks that
// they were accepted.
package upgrades

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// ErrNoInventory reports that a run's parameters lack the list of objects in the user's manifests,
// which is filled in when the run is planned.
var ErrNoInventory = errors.New(
	"the run's parameters are missing the list of objects in the manifests; start a new run")

// ManifestsChangedError reports that the manifests at path changed after the run was planned.
func ManifestsChangedError(path string) error {
	return fmt.Errorf("the manifests in %s changed after the run was planned; start a new run", path)
}

// RejectionLogName is the component name under which objects that the API server rejects are
// recorded.
const RejectionLogName = "reckon/rejected"

// RecordRejection records that the API server rejected an object.
func RecordRejection(st *driver.Driver, o manifest.Object, err error) {
	st.Recorder.LogLineRecorder(RejectionLogName)(fmt.Sprintf("%s (%s): %s", o, o.Location(),
		strings.Join(strings.Fields(err.Error()), " ")))
}

// NewEmptyObject returns an object that has only a type, a namespace and a name.
func NewEmptyObject(version, kind, namespace, name string) *unstructured.Unstructured {
	out := &unstructured.Unstructured{}
	out.SetAPIVersion(version)
	out.SetKind(kind)
	out.SetNamespace(namespace)
	out.SetName(name)
	return out
}

// CreateObjects creates objects that userobjects.AdaptAll has returned, with their prerequisites. It records the
// objects that the API server rejects and continues.
func CreateObjects(ctx context.Context, st *driver.Driver, objects []manifest.Object) error {
	isNamespace := func(o manifest.Object) bool { return o.GetKind() == "Namespace" }
	others := slices.DeleteFunc(slices.Clone(objects), isNamespace)
	for _, o := range slices.Concat(lists.Filter(objects, isNamespace), userobjects.Prerequisites(objects), others) {
		err := st.Client.Create(ctx, o.DeepCopy())
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case client.IgnoreAlreadyExists(err) != nil:
			RecordRejection(st, o, err)
		}
	}
	return nil
}
