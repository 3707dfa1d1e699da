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
	// askedName is the ReplicationController that the controller manager is asked by. No
	// scenario has one, and with no replicas it makes nothing.
	askedName = "reckon-sign-of-life"
	// askInterval is between two questions. It is also about what a quiet period takes
	// longer than it was to.
	askInterval = 500 * time.Millisecond
)

// podRuns measures nothing: its ticks are late while the pod stands still. They are well within
// the 100 ms by which the kernel hands out a limit on CPU.
var podRuns = recorder.Sampler{
	Name: recording.PodSampler, Interval: 20 * time.Millisecond, Sample: func(context.Context) ([]recording.Sample, error) { return nil, nil },
}

// managerLives asks the controller manager for signs of life: it must observe each change
// of an object, which takes a write and a watch of the API server, a commit of etcd, and
// a queue of the controller manager that moves.
func managerLives(config *rest.Config, namespace string) (recorder.Sampler, error) {
	kube, err := clientset.NewForConfig(config)
	if err != nil {
		return recorder.Sampler{}, err
	}
	q := &questions{of: kube.CoreV1().ReplicationControllers(namespace)}
	return recorder.Sampler{Name: cluster.ControllerManager, Interval: askInterval, Sample: q.ask}, nil
}

// questions are changes of an object that the controller manager has to observe.
type questions struct {
	of             typedcore.ReplicationControllerInterface
	asked, answers int
	observed       int64
}

var errUnanswered = errors.New("the controller manager has not observed a new object yet")

// ask changes the object. What comes back tells whether an earlier change was observed.
func (q *questions) ask(ctx context.Context) ([]recording.Sample, error) {
	if q.asked == 0 {
		if _, err := q.of.Create(ctx, question(), metav1.CreateOptions{}); err != nil && !apierrors.IsAlreadyExists(err) {
			return nil, err
		}
	}
	q.asked++
	body := fmt.Appendf(nil, `{"spec":{"minReadySeconds":%d}}`, q.asked)
	now, err := q.of.Patch(ctx, askedName, types.MergePatchType, body, metav1.PatchOptions{})
	switch {
	case err != nil:
		return nil, err
	case now.Status.ObservedGeneration == 0:
		return nil, errUnanswered // or the script could begin without a sign of life
	case now.Status.ObservedGeneration == q.observed:
		return nil, nil
	}
	q.observed = now.Status.ObservedGeneration
	q.answers++
	return []recording.Sample{recorder.Sign(cluster.ControllerManager, q.answers)}, nil
}

func question() *corev1.ReplicationController {
	labels := map[string]string{"app": askedName}
	return &corev1.ReplicationController{
		ObjectMeta: metav1.ObjectMeta{Name: askedName},
		Spec: corev1.ReplicationControllerSpec{
			Replicas: new(int32(0)), Selector: labels,
			Template: &corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "none", Image: "none"}}},
			},
		},
	}
}
