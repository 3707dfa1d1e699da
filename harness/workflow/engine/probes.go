package engine

import (
	"context"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/clientset"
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

// rolloutsProbe returns a probe that scrapes the metrics of an Argo Rollouts controller.
func rolloutsProbe(page recorder.MetricsEndpoint, namespace string) driver.Probe {
	page.NamePrefixes = []string{"workqueue_adds_total", "workqueue_retries_total", "workqueue_work_duration_seconds", "rollout_reconcile"}
	return func(ctx context.Context) (driver.Activity, error) {
		var out driver.Activity
		samples, err := recorder.MetricsSampler("", 0, page).Sample(ctx) // a new sampler returns every value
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
		return out, err
	}
}

// countRequests returns the API requests that the newest controller has made, by verb and resource.
// Requests that failed are counted separately.
func (c *rolloutsUpgrader) countRequests(ctx context.Context) (map[string]int, error) {
	if err := c.CheckRunning(); err != nil {
		return nil, err
	}
	page := recorder.MetricsEndpoint{URL: c.running[len(c.running)-1].MetricsURL,
		NamePrefixes: []string{"controller_clientset_k8s_request_total"}}
	samples, err := recorder.MetricsSampler("", 0, page).Sample(ctx)
	out := map[string]int{}
	for _, s := range samples {
		request := s.Labels["verb"] + " " + s.Labels["kind"]
		if code := s.Labels["status_code"]; !strings.HasPrefix(code, "2") {
			request += " with status " + code
		}
		out[request] += int(s.Value)
	}
	return out, err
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
