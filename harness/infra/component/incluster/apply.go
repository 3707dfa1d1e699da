package incluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/dynamic"

	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/util/tree"
)

// ReadManifests reads all objects of a file of YAML documents.
func ReadManifests(file string) ([]*unstructured.Unstructured, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	out, err := DecodeManifests(f)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", file, err)
	}
	return out, nil
}

// DecodeManifests reads all objects of YAML documents.
func DecodeManifests(r io.Reader) ([]*unstructured.Unstructured, error) {
	var out []*unstructured.Unstructured
	decoder := utilyaml.NewYAMLOrJSONDecoder(r, 1<<16)
	for {
		object := &unstructured.Unstructured{}
		err := decoder.Decode(&object.Object)
		if errors.Is(err, io.EOF) {
			return out, nil
		}
		if err != nil {
			return nil, err
		}
		if len(object.Object) > 0 { // skip documents that contain only comments
			out = append(out, object)
		}
	}
}

// Apply applies objects in order with server-side apply, forcing ownership of conflicting fields.
func (c *Client) Apply(ctx context.Context, objects ...*unstructured.Unstructured) error {
	options := metav1.ApplyOptions{FieldManager: FieldManager, Force: true}
	for _, o := range objects {
		r, err := c.resource(o)
		if err == nil {
			_, err = r.Apply(ctx, o.GetName(), o, options)
		}
		if err != nil {
			return fmt.Errorf("applying %s: %w", nameOf(o), poll.PreferContextCause(ctx, err))
		}
	}
	return nil
}

// Delete deletes objects in reverse order, with background cascading deletion. A missing object is
// not an error.
func (c *Client) Delete(ctx context.Context, objects ...*unstructured.Unstructured) error {
	background := metav1.DeletePropagationBackground
	var errs []error
	for _, o := range slices.Backward(objects) {
		r, err := c.resource(o)
		if err == nil {
			err = r.Delete(ctx, o.GetName(), metav1.DeleteOptions{PropagationPolicy: &background})
		}
		if err != nil && !apierrors.IsNotFound(err) && !meta.IsNoMatchError(err) {
			errs = append(errs, fmt.Errorf("deleting %s: %w", nameOf(o), poll.PreferContextCause(ctx, err)))
		}
	}
	return errors.Join(errs...)
}

func (c *Client) resource(o *unstructured.Unstructured) (dynamic.ResourceInterface, error) {
	gvk := o.GroupVersionKind()
	mapping, err := c.mapper.RESTMapping(gvk.GroupKind(), gvk.Version)
	if err != nil {
		return nil, err
	}
	if mapping.Scope.Name() == meta.RESTScopeNameNamespace {
		return c.Dynamic.Resource(mapping.Resource).Namespace(o.GetNamespace()), nil
	}
	return c.Dynamic.Resource(mapping.Resource), nil
}

func nameOf(o *unstructured.Unstructured) string {
	if o.GetNamespace() == "" {
		return o.GetKind() + " " + o.GetName()
	}
	return o.GetKind() + " " + o.GetNamespace() + "/" + o.GetName()
}

// EnsureNamespace creates a namespace if it does not exist.
func (c *Client) EnsureNamespace(ctx context.Context, name string) error {
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
	_, err := c.Kube.CoreV1().Namespaces().Create(ctx, ns, metav1.CreateOptions{FieldManager: FieldManager})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("creating namespace %s: %w", name, poll.PreferContextCause(ctx, err))
	}
	return nil
}

var crds = schema.GroupVersionResource{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"}

// InstallCRDs applies CRDs concurrently and waits until they are established. It also creates the
// namespace in which their controller runs.
func (c *Client) InstallCRDs(ctx context.Context, namespace string, crds []*unstructured.Unstructured) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, crd := range crds {
		group.Go(func() error { return c.ApplyCRD(ctx, crd) })
	}
	group.Go(func() error { return c.EnsureNamespace(ctx, namespace) })
	return group.Wait()
}

// StripDescriptions removes the descriptions from a CRD schema. Only `kubectl explain` reads them,
// and they are two thirds of the 3 MB that the API server processes repeatedly for Argo Rollouts v1.10. A
// property named "description" is not a string, so it is kept.
func StripDescriptions(schema any) {
	for node := range tree.All(schema) {
		fields, _ := node.(map[string]any)
		if _, isText := fields["description"].(string); isText {
			delete(fields, "description")
		}
	}
}

// ApplyCRD applies a CRD and waits until it is established.
func (c *Client) ApplyCRD(ctx context.Context, crd *unstructured.Unstructured) error {
	// Bypass the REST mapper, because many CRDs are applied concurrently before anything else.
	options := metav1.ApplyOptions{FieldManager: FieldManager, Force: true}
	if _, err := c.Dynamic.Resource(crds).Apply(ctx, crd.GetName(), crd, options); err != nil {
		return fmt.Errorf("applying CRD %s: %w", crd.GetName(), poll.PreferContextCause(ctx, err))
	}
	return c.AwaitCRDEstablished(ctx, crd.GetName())
}

// AwaitCRDEstablished waits until a CRD is established. It uses a watch, because polling a CRD of up
// to 500 KB slows down the API server.
func (c *Client) AwaitCRDEstablished(ctx context.Context, crd string) error {
	for !c.watchEstablished(ctx, crd) {
		if cause := poll.Sleep(ctx, pollInterval); cause != nil {
			return fmt.Errorf("waiting for CRD %s to be established: %w", crd, cause)
		}
	}
	return nil
}

func (c *Client) watchEstablished(ctx context.Context, crd string) bool {
	w, err := c.Dynamic.Resource(crds).Watch(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + crd})
	if err != nil {
		return false
	}
	defer w.Stop()
	for event := range w.ResultChan() {
		if o, ok := event.Object.(*unstructured.Unstructured); ok && established(o) {
			return true
		}
	}
	return false
}

func established(o *unstructured.Unstructured) bool {
	conditions, _, _ := unstructured.NestedSlice(o.Object, "status", "conditions")
	return slices.ContainsFunc(conditions, func(one any) bool {
		c, _ := one.(map[string]any)
		return c["type"] == "Established" && c["status"] == "True"
	})
}

// pollInterval is how often conditions that take seconds are checked.
const pollInterval = 200 * time.Millisecond

// sameObject reports whether pod has the given UID. An empty UID matches any pod.
func sameObject(pod *corev1.Pod, uid types.UID) bool { return uid == "" || pod.UID == uid }
