package usermesh

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/util/lists"
)

// creators is the number of concurrent requests for objects whose order does not matter.
const creators = 16

// Apply creates the objects so that their creation times have the same order in every run. It calls
// create concurrently with copies. create must also write the status of a Pod. To continue after an
// object is rejected, it returns nil.
func (inv *Inventory) Apply(ctx context.Context, create func(context.Context, *unstructured.Unstructured) error) error {
	type step struct {
		prerequisite, wave int
	}
	steps := lists.GroupBy(inv.Objects, func(o Object) step { return step{slices.Index(prerequisites, kindOf(o.Content)), o.Wave} })
	for _, objects := range steps {
		if objects[0].Wave > 0 {
			// Creation times have whole seconds, so this separates the waves whatever the server's clock shows.
			select {
			case <-time.After(time.Second):
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		group, ctx := errgroup.WithContext(ctx)
		group.SetLimit(creators)
		for _, sequence := range lists.GroupBy(objects, sequenceOf) {
			group.Go(func() error { return createInOrder(ctx, sequence, create) })
		}
		if err := group.Wait(); err != nil {
			return err
		}
	}
	return nil
}

// sequenceOf returns the same value for objects that Istio may sort in one list.
func sequenceOf(o Object) string {
	switch k := kindOf(o.Content); {
	case slices.Contains(prerequisites, k):
		return o.String()
	case k == kindService || k == kindServiceEntry || k.Kind == "WorkloadEntry":
		return "services"
	case isGatewayAPI(k.Group) || slices.Contains([]kind{kindVirtualService, kindDestinationRule, kindIstioGateway, kindIngress}, k):
		return "routing" // istiod converts the others to Istio's kinds
	default:
		return k.Group
	}
}

func createInOrder(ctx context.Context, objects []Object, create func(context.Context, *unstructured.Unstructured) error) error {
	for _, o := range objects {
		content, err := o.Content.DeepCopy(), context.Cause(ctx)
		if k := kindOf(content); err == nil && (k == kindSecret || k == kindConfigMap) {
			err = fillCertificate(content)
		}
		if err == nil {
			err = create(ctx, content)
		}
		if err != nil {
			return fmt.Errorf("creating %s: %w", o, err)
		}
	}
	return nil
}
