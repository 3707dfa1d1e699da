package engine

import (
	"context"
	"errors"
	"fmt"
	"io"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/infra/traffic"
	"reckon.dev/reckon/harness/recording"
)

// trafficReader copies the output of a traffic program (load generator or simulated proxies) into
// the recording. If the program exits unexpectedly, data is missing and the run fails.
type trafficReader struct {
	// part is the program's short name in a recorded fault, such as "traffic". description is its name
	// in error messages.
	part, description string
	tap               *traffic.OutputReader
	// exitReason, if set, returns more detail on why the program exited.
	exitReason func() error
	// ctx is the run's context, and fail cancels it.
	ctx  context.Context
	fail context.CancelCauseFunc

	stopping chan struct{} // closed when a stop is requested
	done     chan struct{} // closed when all output has been read
	err      error         // the read error; valid after done is closed
}

// newTrafficReader returns a reader that labels its records with client. Call read to start it.
func (r *run) newTrafficReader(ctx context.Context, fail context.CancelCauseFunc, client string,
	emit func(recording.Record)) *trafficReader {
	tap := traffic.NewOutputReader(traffic.OutputReaderConfig{Client: client, RecordingStart: r.base,
		Now: r.engine.Clock.Now, MaxDelay: logDelay},
		emit)
	return &trafficReader{
		part: "traffic", description: "the traffic client", tap: tap, ctx: ctx, fail: fail,
		stopping: make(chan struct{}), done: make(chan struct{}),
	}
}

// read records the program's output until EOF.
func (w *trafficReader) read(lines io.ReadCloser) {
	defer close(w.done)
	err := w.tap.Read(lines)
	_ = lines.Close() // unblocks the writer
	if !w.tap.Ended() {
		w.err = errors.Join(err, w.tap.Close())
		if w.exitReason != nil {
			w.err = errors.Join(w.exitReason(), w.err)
		}
	}
	select {
	case <-w.stopping:
	case <-w.ctx.Done():
	default:
		w.fail(&componentFault{w.part, errors.Join(errors.New(w.description+" exited unexpectedly"), w.err)})
	}
}

// await waits until seen is closed, the program exits or ctx ends.
func (w *trafficReader) await(ctx context.Context, seen <-chan struct{}) error {
	select {
	case <-seen:
		return nil
	case <-w.done:
		return fmt.Errorf("%s exited too early: %w", w.description, w.err)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// waitDone waits until all output is recorded. Stop the program first.
func (w *trafficReader) waitDone(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, 2*endTime, fmt.Errorf("%s did not exit in time", w.description))
	defer cancel()
	if err := waitClosed(ctx, w.done); err != nil {
		return err
	}
	return w.err
}

// podReader is a trafficReader for the log of a pod in the run's namespace.
type podReader struct {
	*trafficReader
	client *incluster.Client
	pod    *corev1.Pod
}

// startPod creates a single-container pod and starts reading its log.
func startPod(ctx context.Context, client *incluster.Client, pod *corev1.Pod, w *trafficReader) (*podReader, error) {
	p := &podReader{trafficReader: w, client: client, pod: pod}
	if _, err := client.Kube.CoreV1().Pods(pod.Namespace).Create(ctx, pod, metav1.CreateOptions{}); err != nil {
		return nil, fmt.Errorf("creating the pod of %s: %w", w.description, err)
	}
	go w.read(p.log())
	return p, nil
}

func (p *podReader) log() io.ReadCloser {
	lines, feed := io.Pipe()
	of := incluster.Container{Namespace: p.pod.Namespace, Pod: p.pod.Name, Name: p.pod.Spec.Containers[0].Name}
	go func() {
		err := p.client.FollowLog(p.ctx, of, func(line string) { _, _ = io.WriteString(feed, line+"\n") })
		feed.CloseWithError(err)
	}()
	return lines
}

// end deletes the pod and waits until all its output is recorded.
func (p *podReader) end(ctx context.Context) error {
	close(p.stopping)
	err := p.client.Kube.CoreV1().Pods(p.pod.Namespace).Delete(ctx, p.pod.Name, metav1.DeleteOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("stopping the pod of %s: %w", p.description, err)
	}
	return p.waitDone(ctx)
}
