// Package webhook simulates an outage of the sidecar injector. It registers a real
// MutatingWebhookConfiguration with failurePolicy Fail whose server is a closed loopback port.
package webhook

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

const (
	pollInterval = 100 * time.Millisecond
	// activationLimit bounds the wait for the API server to notice a changed configuration.
	activationLimit = time.Minute
	// retryLimit is the longest backoff of a controller's work queue, 1000 s, with a margin
	// (client-go's DefaultTypedControllerRateLimiter). The backoff doubles with each refusal.
	retryLimit = 18 * time.Minute
)

// An Outage makes the API server refuse new pods in the run's namespace.
type Outage struct {
	driver *driver.Driver
	config *admissionv1.MutatingWebhookConfiguration
	fault  *recorder.InjectedFault
	// stopWatching ends the wait for the first refusal.
	stopWatching context.CancelFunc
}

// StartOutage records a fault of the given name, and returns once the API server refuses pods. If
// selector is set, the webhook covers only the pods that it selects, which must include those without labels.
func StartOutage(ctx context.Context, d *driver.Driver, name string, selector *metav1.LabelSelector) (*Outage, error) {
	if d.ReservePorts == nil {
		return nil, errors.New("a webhook outage needs the embedded cluster")
	}
	ports, err := d.ReservePorts(1)
	if err != nil {
		return nil, err
	}
	o := &Outage{driver: d, config: newConfiguration(d.Namespace, ports[0], selector), fault: d.Recorder.RecordInjection(name)}
	if err := d.Client.Create(ctx, o.config); err != nil {
		return nil, fmt.Errorf("registering the webhook: %w", err)
	}
	since, _ := strconv.ParseUint(o.config.ResourceVersion, 10, 64)
	var watching context.Context
	watching, o.stopWatching = context.WithCancel(context.WithoutCancel(ctx)) // the recorder's end also ends the waits
	for _, resource := range outcome.RefusalResources {
		go o.recordFirstRefusal(watching, resource, since)
	}
	return o, o.awaitAdmission(ctx, false)
}

func newConfiguration(namespace string, port int, selector *metav1.LabelSelector) *admissionv1.MutatingWebhookConfiguration {
	return &admissionv1.MutatingWebhookConfiguration{
		ObjectMeta: metav1.ObjectMeta{Name: "reckon-" + namespace},
		Webhooks: []admissionv1.MutatingWebhook{{
			Name:         outcome.WebhookName,
			ClientConfig: admissionv1.WebhookClientConfig{URL: new(fmt.Sprintf("https://127.0.0.1:%d/inject", port))},
			Rules: []admissionv1.RuleWithOperations{{
				Operations: []admissionv1.OperationType{admissionv1.Create},
				Rule:       admissionv1.Rule{APIGroups: []string{""}, APIVersions: []string{"v1"}, Resources: []string{"pods"}},
			}},
			NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: namespace}},
			ObjectSelector:    selector,
			FailurePolicy:     new(admissionv1.Fail), SideEffects: new(admissionv1.SideEffectClassNone),
			AdmissionReviewVersions: []string{"v1"},
		}},
	}
}

// recordFirstRefusal records the first object of a resource in which a controller reports a refused pod.
func (o *Outage) recordFirstRefusal(ctx context.Context, resource string, since uint64) {
	state, err := o.driver.Recorder.WaitForObject(ctx, resource, o.driver.Namespace, func(s recorder.ObjectState) bool {
		return s.ResourceVersion > since && bytes.Contains(s.Body, []byte(outcome.WebhookName)) && outcome.RefusedOwner(resource, series.DecodeView(s.Body)) != ""
	})
	if err == nil {
		o.fault.RecordEffect("refused a pod of %s", outcome.RefusedOwner(resource, series.DecodeView(state.Body)))
	}
}

// End removes the webhook, and returns once the API server admits pods again.
func (o *Outage) End(ctx context.Context) error {
	defer o.stopWatching()
	if err := o.driver.Client.Delete(ctx, o.config); err != nil {
		return fmt.Errorf("removing the webhook: %w", err)
	}
	defer o.fault.RecordEnd()
	return cmp.Or(o.awaitAdmission(ctx, true), o.driver.Recorder.Sync(ctx, outcome.RefusalResources...))
}

// awaitAdmission sends dry runs of a pod until the webhook lets them pass, or refuses them.
func (o *Outage) awaitAdmission(ctx context.Context, admitted bool) error {
	var last error
	err := o.poll(ctx, activationLimit, func() bool {
		last = o.driver.Client.Create(ctx, &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: o.driver.Namespace, Name: "reckon-webhook-probe"},
			Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "none", Image: "none"}}},
		}, client.DryRunAll)
		return admitted != (last != nil && strings.Contains(last.Error(), outcome.WebhookName))
	})
	if err != nil {
		return fmt.Errorf("the API server did not apply the change to the webhook: %v; its last error: %v", err, last)
	}
	return nil
}

// AwaitRetry waits until the controllers have created the pods that were refused, or no longer need
// them. After retryLimit it returns driver.ErrNotReached.
func (o *Outage) AwaitRetry(ctx context.Context) error {
	type change struct {
		resource string
		recorder.ObjectState
	}
	return o.poll(ctx, retryLimit, func() bool {
		var changes []change
		for _, resource := range outcome.RefusalResources {
			for _, s := range o.driver.Recorder.Objects(resource, o.driver.Namespace) {
				changes = append(changes, change{resource, s})
			}
		}
		slices.SortFunc(changes, func(a, b change) int { return cmp.Compare(a.ResourceVersion, b.ResourceVersion) })
		refusals := outcome.Refusals{}
		for _, c := range changes {
			refusals.Observe(c.resource, series.DecodeView(c.Body))
		}
		return refusals.Pods() == 0
	})
}

func (o *Outage) poll(ctx context.Context, limit time.Duration, done func() bool) error {
	return o.driver.Poll(ctx, driver.Polling{
		Interval: pollInterval, Deadline: o.driver.Clock.Now().Add(limit),
		Timeout: func() error { return fmt.Errorf("%w within %s", driver.ErrNotReached, limit) },
	}, func() (bool, error) { return done(), nil })
}
