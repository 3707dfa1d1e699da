package engine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/infra/component/istio"
	"reckon.dev/reckon/harness/infra/poll"
	trafficload "reckon.dev/reckon/harness/infra/traffic/load"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
)

// trafficSender sends requests from a load generator pod and records the results.
type trafficSender struct {
	run    *run
	driver *driver.Driver
	client *incluster.Client
	image  string
	rec    *recorder.Recorder
	// ctx is the run's context, and fail cancels it.
	ctx  context.Context
	fail context.CancelCauseFunc

	pod *podReader // nil before Start
}

var _ driver.Traffic = (*trafficSender)(nil)

const (
	// sendingTimeout is how long to wait for the load generator pod to send its first request.
	sendingTimeout = 90 * time.Second
	// steadyTimeout is how long to wait for the steady state of a user's application.
	steadyTimeout = 60 * time.Second
	// logDelay is how late a line of the load generator's log may arrive. It leaves time for the log
	// stream to reconnect and catch up.
	logDelay = 20 * time.Second
	// endTime is the termination grace period in which the load generator finishes its open requests.
	endTime = 10 * time.Second
)

// Start creates the load generator pod and waits for its first request. A run can start only one load
// generator.
func (s *trafficSender) Start(ctx context.Context, load driver.TrafficConfig) error {
	if s.pod != nil {
		return errors.New("the traffic client is already running")
	}
	var err error
	w := s.run.newLoadReader(s.ctx, s.fail, s.rec, load)
	if s.pod, err = startPod(ctx, s.client, s.podOf(load), w); err != nil {
		return err
	}
	if load.Application != nil {
		return s.awaitSteadyState(ctx)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, sendingTimeout, poll.TimeoutErrorf("no request was sent within %s", sendingTimeout))
	defer cancel()
	return s.pod.await(ctx, s.pod.tap.Started())
}

// awaitSteadyState waits for the first counted request. At the limit it stops the client, whose last line
// has the reason.
func (s *trafficSender) awaitSteadyState(ctx context.Context) error {
	limited, cancel := s.driver.WithLimit(ctx, steadyTimeout)
	defer cancel()
	pod := s.pod
	if err := pod.await(limited, pod.tap.Started()); !errors.Is(err, driver.ErrNotReached) {
		return err
	}
	s.pod = nil
	if err := pod.end(ctx); err != nil || pod.tap.UnsteadyReason() == "" {
		return errors.Join(poll.TimeoutErrorf("no request was sent within %s", steadyTimeout), err)
	}
	return &driver.NoSteadyStateError{Reason: pod.tap.UnsteadyReason()}
}

// newLoadReader returns a reader that records a load generator's output and passes it to load.OnRequests.
func (r *run) newLoadReader(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder, load driver.TrafficConfig) *trafficReader {
	return r.newTrafficReader(ctx, fail, load.Client, func(record recording.Record) {
		if load.OnRequests != nil && record.Traffic != nil {
			load.OnRequests(record.Traffic.ByPod)
		}
		if e := record.Application; e != nil && e.Pod != nil && load.Application.OnPodResponse != nil {
			load.Application.OnPodResponse(*e.Pod)
		}
		rec.RecordExternal(record)
	})
}

// Stop deletes the load generator pod and waits until all of its output is recorded.
func (s *trafficSender) Stop(ctx context.Context) error {
	if s.pod == nil {
		return errors.New("the traffic client is not running")
	}
	return s.pod.end(ctx)
}

// podOf returns the load generator pod for load.
func (s *trafficSender) podOf(load driver.TrafficConfig) *corev1.Pod {
	host := fmt.Sprintf("%s.%s.svc.cluster.local:%d", load.Service, s.run.namespace, load.Port)
	args := []string{"load", "--client=" + load.Client, fmt.Sprintf("--rate=%d", load.RequestsPerSecond), "--timeout=" + load.Timeout.String()}
	if load.Application != nil {
		return s.applicationClientPod(load, args)
	}
	args = append(args, "--transport="+load.Client)
	if load.OnRequests != nil {
		args = append(args, "--by-pod")
	}
	if load.Client == driver.GRPCClient {
		args = append(args, "--target="+host, "--istiod="+istio.XDSAddress(istio.Namespace))
	} else {
		args = append(args, "--target=http://"+host+"/")
	}
	return s.run.clientPod("traffic-"+load.Client, load.Client, s.image, args)
}

// applicationClientPod returns the load generator pod for a user's application.
func (s *trafficSender) applicationClientPod(load driver.TrafficConfig, args []string) *corev1.Pod {
	app, domain := load.Application, "."+s.run.namespace+".svc.cluster.local." // the last dot skips the search domains
	args = append(args, "--transport="+trafficload.TransportApplication, fmt.Sprintf("--target=%s%s:%d", load.Service, domain, load.Port))
	request, _ := json.Marshal(trafficload.ApplicationRequest{Protocol: app.Protocol, Method: app.Method, Path: app.Path,
		Headers: app.Headers, PodsHost: app.PodsService + domain, PodPort: fmt.Sprint(app.PodPort)}) // strings cannot fail
	pod := s.run.clientPod("traffic-"+load.Client, load.Client, s.image, args)
	c := &pod.Spec.Containers[0]
	// The kubelet would expand $(NAME) and $$.
	c.Env = append(c.Env, corev1.EnvVar{Name: trafficload.RequestVariable, Value: strings.ReplaceAll(string(request), "$", `\u0024`)})
	c.Resources.Requests[corev1.ResourceCPU] = resource.MustParse("50m") // several runs share one node
	return pod
}

// clientPodRole is the value of driver.HelperPodLabel for a clientPod.
const clientPodRole = "traffic"

// clientPod returns a pod that runs the traffic program and is not part of the workload.
func (r *run) clientPod(name, container, image string, args []string) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: r.namespace, Name: name,
			Labels: map[string]string{driver.HelperPodLabel: clientPodRole}},
		Spec: corev1.PodSpec{
			RestartPolicy: corev1.RestartPolicyNever, AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false),
			ActiveDeadlineSeconds:         new(int64(math.MaxInt32)), // puts the pod outside the scope of the user's quotas
			TerminationGracePeriodSeconds: new(int64(endTime / time.Second)),
			Containers: []corev1.Container{{
				// Reserve CPU, because a starved client cannot measure accurately.
				Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("400m")}},
				Name:      container, Image: image, ImagePullPolicy: corev1.PullNever, Args: args,
				Env: []corev1.EnvVar{
					driver.EnvFromField("POD_NAME", "metadata.name"), driver.EnvFromField("POD_NAMESPACE", "metadata.namespace"),
					driver.EnvFromField("POD_IP", "status.podIP"),
				},
			}},
		},
	}
}
