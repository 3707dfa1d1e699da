package autoscaling

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// loadLabel marks the HPA that a load move creates.
const loadLabel = "reckon.dev/load"

// A Syncer makes the real HPA controller sync once under a load.
type Syncer struct{ syncs int }

// Sync runs the workload's HPA as it is on the cluster, or SampleHPA. The controller remembers earlier
// recommendations by name and for minutes, so Sync runs a copy with a new name, whose result does not depend
// on the speed of the run. The original is deleted meanwhile, because HPAs that share pods do nothing.
// declared may be nil.
func (s *Syncer) Sync(ctx context.Context, d *driver.Driver, w recording.Workload, declared *userobjects.Set, l Load) error {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(autoscalingv2.SchemeGroupVersion.WithKind(KindHPA + "List"))
	if err := d.Client.List(ctx, list, client.InNamespace(d.Namespace)); err != nil {
		return fmt.Errorf("listing HPAs: %w", err)
	}
	originals := lists.Map(list.Items, func(o unstructured.Unstructured) *unstructured.Unstructured { return &o })
	h := SelectHPA(originals, declared, w)
	for _, o := range originals {
		if err := d.Client.Delete(ctx, o); err != nil {
			return fmt.Errorf("deleting %s: %w", userobjects.Title(o), err)
		}
		unstructured.RemoveNestedField(o.Object, "status")
		o.SetResourceVersion("")
		o.SetUID("")
		o.SetManagedFields(nil)
	}
	s.syncs++
	n := strconv.Itoa(s.syncs)
	duplicate := &autoscalingv2.HorizontalPodAutoscaler{Spec: h.Spec,
		ObjectMeta: metav1.ObjectMeta{Namespace: d.Namespace, Name: h.Name + "-load-" + n, Labels: map[string]string{loadLabel: n}}}
	err := withMetricsAPIs(ctx, d, metricsAPIs, metricsHandler{h.readings(l), l.Pods, d.Clock},
		func() error { return syncOnce(ctx, d, duplicate) })
	if err != nil {
		return err
	}
	return userobjects.CreateAll(ctx, d, originals) // without metrics, they only enforce their bounds
}

func syncOnce(ctx context.Context, d *driver.Driver, o *autoscalingv2.HorizontalPodAutoscaler) error {
	if err := d.Client.Create(ctx, o); err != nil {
		return fmt.Errorf("creating HPA %s: %w", o.Name, err)
	}
	err := d.WaitFor(ctx, "a sync of HPA "+o.Name, ResourceHPAs, DiscoveryTimeout, func(v *series.ObjectView) bool {
		return v.Metadata.UID == string(o.UID) && hasSynced(v)
	})
	if err != nil {
		return errors.New(err.Error()) // not driver.ErrNotReached, because the run cannot be judged
	}
	return d.Client.Delete(ctx, o)
}

// hasSynced reports whether v is the HPA of a load move, and has completed a sync that found its workload.
func hasSynced(v *series.ObjectView) bool {
	return v.Metadata.Labels[loadLabel] != "" && v.HasCondition("AbleToScale", "True")
}
