package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	typedcore "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
)

const (
	// livenessObjectName names the ReplicationController used to probe the controller manager. No
	// scenario uses that kind, and with zero replicas it creates no pods.
	livenessObjectName = "reckon-sign-of-life"
	// livenessInterval is the time between two probes of kube-controller-manager. A step that waits
	// for a period without changes takes about this much longer.
	livenessInterval = 500 * time.Millisecond
)

// podPauseSampler detects when Reckon's own process is CPU-throttled or paused. It produces no samples:
// the recorder notices when its ticks are late. The interval is well below the kernel's 100 ms CFS
// period.
var podPauseSampler = recorder.Sampler{
	Name: recording.RunnerPodSampler, Interval: 20 * time.Millisecond,
	Sample: func(context.Context) ([]recording.Sample, error) { return nil, nil },
}

// newManagerLivenessSampler returns a sampler that checks that the controller manager observes
// changes to an object. That requires a working API server write and watch, an etcd commit and a
// moving work queue.
func newManagerLivenessSampler(config *rest.Config, namespace string) (recorder.Sampler, error) {
	kube, err := clientset.NewForConfig(config)
	if err != nil {
		return recorder.Sampler{}, err
	}
	q := &livenessProbe{of: kube.CoreV1().ReplicationControllers(namespace)}
	return recorder.Sampler{Name: recording.LivenessSampler, Interval: livenessInterval, Sample: q.probe}, nil
}

// livenessProbe checks that kube-controller-manager is working. It repeatedly changes a
// ReplicationController and watches its status.observedGeneration advance.
type livenessProbe struct {
	of                 typedcore.ReplicationControllerInterface
	sent, acknowledged int
	observed           int64
}

var errNotObserved = errors.New("the controller manager has not observed a new object yet")

// probe changes the spec of the ReplicationController. It returns a heartbeat sample if
// status.observedGeneration has advanced since the last call, which shows that kube-controller-manager
// is working.
func (q *livenessProbe) probe(ctx context.Context) ([]recording.Sample, error) {
	if q.sent == 0 {
		if _, err := q.of.Create(ctx, livenessObject(), metav1.CreateOptions{}); err != nil && !apierrors.IsAlreadyExists(err) {
			return nil, err
		}
	}
	q.sent++
	body := fmt.Appendf(nil, `{"spec":{"minReadySeconds":%d}}`, q.sent)
	now, err := q.of.Patch(ctx, livenessObjectName, types.MergePatchType, body, metav1.PatchOptions{})
	switch {
	case err != nil:
		return nil, err
	case now.Status.ObservedGeneration == 0:
		return nil, errNotObserved // This error delays the scenario until the first probe has succeeded.
	case now.Status.ObservedGeneration == q.observed:
		return nil, nil
	}
	q.observed = now.Status.ObservedGeneration
	q.acknowledged++
	return []recording.Sample{recorder.NewHeartbeatSample(cluster.ControllerManager, q.acknowledged)}, nil
}

func livenessObject() *corev1.ReplicationController {
	labels := map[string]string{"app": livenessObjectName}
	return &corev1.ReplicationController{
		ObjectMeta: metav1.ObjectMeta{Name: livenessObjectName},
		Spec: corev1.ReplicationControllerSpec{
			Replicas: new(int32(0)), Selector: labels,
			Template: &corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "none", Image: "none"}}},
			},
		},
	}
}
