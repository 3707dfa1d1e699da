package engine

import (
	"context"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
)

// probeObjectName names the ReplicationController of managerProbe. It is separate from that of the
// heartbeats, whose rate must not depend on the script.
const probeObjectName = "reckon-probe"

// managerProbe returns a probe that changes an empty ReplicationController and waits until
// kube-controller-manager has observed the change. Its requests are not recorded as the script's.
func managerProbe(config *rest.Config, namespace string) (driver.Probe, error) {
	config.QPS = -1
	kube, err := clientset.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	objects, sent := kube.CoreV1().ReplicationControllers(namespace), 0
	backoff := wait.Backoff{Duration: 15 * time.Millisecond, Factor: 2, Steps: 4}
	return func(ctx context.Context) (driver.Activity, error) {
		sent++
		body := fmt.Appendf(nil, `{"spec":{"minReadySeconds":%d}}`, sent)
		changed, err := objects.Patch(ctx, probeObjectName, types.MergePatchType, body, metav1.PatchOptions{})
		if apierrors.IsNotFound(err) {
			object := livenessObject()
			object.Name = probeObjectName
			changed, err = objects.Create(ctx, object, metav1.CreateOptions{})
		}
		if err != nil {
			return driver.Activity{}, err
		}
		return driver.Activity{}, backoff.DelayFunc().Until(ctx, false, true, func(ctx context.Context) (bool, error) {
			now, err := objects.Get(ctx, probeObjectName, metav1.GetOptions{})
			return err == nil && now.Status.ObservedGeneration >= changed.Generation, err
		})
	}, nil
}

// activityMetrics lists the prefixes of the metrics from which activityOf reads.
var activityMetrics = []string{"workqueue_adds_total", "workqueue_retries_total", "workqueue_work_duration_seconds",
	"rollout_reconcile"}

// rolloutsProbe returns a probe that scrapes the metrics of an Argo Rollouts controller.
func rolloutsProbe(page recorder.MetricsEndpoint, namespace string) driver.Probe {
	page.NamePrefixes = activityMetrics
	return func(ctx context.Context) (driver.Activity, error) {
		samples, err := recorder.MetricsSampler("", 0, page).Sample(ctx) // a new sampler returns every value
		return activityOf(samples, namespace), err
	}
}

func activityOf(samples []recording.Sample, namespace string) (out driver.Activity) {
	for _, s := range samples {
		// A work queue counts an addition only if it leads to a reconcile, so the difference of the
		// two counters includes the items in progress, which workqueue_depth does not.
		switch n, ours := int(s.Value), s.Labels["namespace"] == namespace; {
		case s.Series == "workqueue_adds_total":
			out.Queued += n
		case s.Series == "workqueue_work_duration_seconds_count":
			out.Queued -= n
			out.Finished += n
		case s.Series == "workqueue_retries_total": // counts every delayed addition, not only retries
			out.Timers += n
		case s.Series == "rollout_reconcile_count" && ours:
			out.Reconciles += n
		case s.Series == "rollout_reconcile_error" && ours:
			out.Failures += n
		}
	}
	return out
}

// probe queries the newest controller.
func (c *rolloutsUpgrader) probe(ctx context.Context) (driver.Activity, error) {
	if c.CheckRunning() != nil {
		return driver.Activity{Stopped: true}, nil
	}
	return rolloutsProbe(recorder.MetricsEndpoint{URL: c.running[len(c.running)-1].MetricsURL}, c.runtime.run.namespace)(ctx)
}

// withRolloutsProbe returns hooks that give the script a probe of the controller's metrics page.
func (r *run) withRolloutsProbe(page recorder.MetricsEndpoint) controllerHooks {
	return controllerHooks{configureDriver: func(st *driver.Driver) { st.ProbeController = rolloutsProbe(page, r.namespace) }}
}
