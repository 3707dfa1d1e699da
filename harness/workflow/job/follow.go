package job

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/infra/component/incluster"
)

const (
	// The Job is polled every jobPollInterval. Its pods can be many, so they are listed only when
	// the Job changes or podListInterval has passed.
	jobPollInterval = time.Second
	podListInterval = 10 * time.Second
	// responseTimeout is how long the cluster may be unreachable.
	responseTimeout = 30 * time.Second
)

var (
	// ErrConnectionLost means that the cluster is unreachable. The Job may still be running.
	ErrConnectionLost = errors.New("lost the connection to the cluster")
	// ErrUnusableImage means that no pod can run the work order with this image.
	ErrUnusableImage = errors.New("the Job's pods cannot use this image")
)

// OutputListener receives the output of a Job's pods. It must be safe for concurrent use.
type OutputListener interface {
	// Frame is called once for each message in a pod's log, which reports the start or the result of a
	// run. If a pod is restarted, it reports the same runs again.
	Frame(Frame)
	// ReportStatus reports a condition that may be temporary. ReportProblem reports one that may have lost
	// runs.
	ReportStatus(text string)
	ReportProblem(text string)
}

// follower reads the logs of a Job's pods.
type follower struct {
	*Job
	to OutputListener
	// followed holds the names of the pods whose logs are being read. reported holds the messages that
	// were already sent to the listener.
	followed, reported map[string]bool
	readers            sync.WaitGroup
	giveUp             context.CancelCauseFunc
	// version is the Job's resourceVersion when its pods were last listed.
	version string
	listed  time.Time
}

// FollowLogs reads the pods' logs from the beginning until the Job finishes or is deleted. The error is
// ErrConnectionLost, ErrUnusableImage or the context's cause.
func (j *Job) FollowLogs(ctx context.Context, to OutputListener) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	f := &follower{Job: j, to: to, followed: map[string]bool{}, reported: map[string]bool{}, giveUp: cancel}
	var read chan struct{}
	for lastResponse := time.Now(); ctx.Err() == nil; {
		over, err := f.poll(ctx, read == nil)
		if err == nil {
			lastResponse = time.Now()
		} else if time.Since(lastResponse) >= responseTimeout {
			cancel(fmt.Errorf("%w: %w", ErrConnectionLost, err))
		}
		if over && read == nil {
			read = make(chan struct{})
			go func() { f.readers.Wait(); close(read) }()
		}
		select {
		case <-read:
			return context.Cause(ctx)
		case <-ctx.Done():
		case <-time.After(jobPollInterval):
		}
	}
	f.readers.Wait()
	return context.Cause(ctx)
}

// poll reports whether the Job has finished. If more is true, it starts reading the logs of new
// pods.
func (f *follower) poll(ctx context.Context, more bool) (over bool, err error) {
	reqCtx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	job, err := f.get(reqCtx)
	if apierrors.IsNotFound(err) {
		f.WasDeleted = true
		f.once(f.to.ReportProblem, fmt.Sprintf("another client deleted %s", f.Job))
		return true, nil
	}
	if err != nil || !more || job.ResourceVersion == f.version && time.Since(f.listed) < podListInterval {
		return false, err
	}
	pods, err := f.client.Kube.CoreV1().Pods(f.Namespace).List(reqCtx,
		metav1.ListOptions{LabelSelector: batchv1.ControllerUidLabel + "=" + string(job.UID)})
	if err != nil {
		return false, err
	}
	if len(pods.Items) == 0 && len(f.followed) == 0 && job.ResourceVersion == f.version {
		f.once(f.to.ReportStatus, fmt.Sprintf("the Job has not created a pod yet; see `kubectl --context %s -n %s describe job %s`",
			f.KubeContext, f.Namespace, f.Name))
	}
	f.version, f.listed = job.ResourceVersion, time.Now()
	for _, pod := range pods.Items {
		if state := stateOf(&pod); !f.followed[pod.Name] && (state.Running != nil || state.Terminated != nil) {
			f.followed[pod.Name] = true
			f.readers.Go(func() { f.read(ctx, &pod) })
		}
	}
	for _, pod := range pods.Items {
		f.waiting(&pod)
	}
	return f.over(job), nil
}

func (f *follower) over(job *batchv1.Job) bool {
	return slices.ContainsFunc(job.Status.Conditions, func(c batchv1.JobCondition) bool {
		if c.Status == corev1.ConditionTrue && c.Type == batchv1.JobFailed {
			f.once(f.to.ReportStatus, fmt.Sprintf("%s has failed: %s", f.Job, c.Message))
			return true
		}
		return c.Status == corev1.ConditionTrue && c.Type == batchv1.JobComplete
	})
}

func (f *follower) once(emit func(string), text string) {
	if !f.reported[text] {
		f.reported[text] = true
		emit(text)
	}
}

// fatalWaitReasons lists the container waiting reasons that are fatal if no pod has started yet.
var fatalWaitReasons = []string{"InvalidImageName", "ErrImageNeverPull", "ImagePullBackOff", "CreateContainerConfigError"}

// waiting tells the listener why a pod has not started. It gives up on the Job if the image is
// unusable and no pod has started yet.
func (f *follower) waiting(pod *corev1.Pod) {
	if w := stateOf(pod).Waiting; w != nil && slices.Contains(fatalWaitReasons, w.Reason) {
		if len(f.followed) == 0 {
			f.giveUp(fmt.Errorf("%w: %s: %s", ErrUnusableImage, w.Reason, w.Message))
			return
		}
		f.once(f.to.ReportStatus, fmt.Sprintf("%s is waiting: %s", nameOf(pod), w.Reason))
	}
	for _, c := range pod.Status.Conditions {
		if c.Reason == corev1.PodReasonUnschedulable {
			f.once(f.to.ReportStatus, "pods cannot be scheduled yet: "+c.Message)
		}
	}
}

// read follows one pod's log until the pod ends.
func (f *follower) read(ctx context.Context, pod *corev1.Pod) {
	var log reader
	for ended := false; ctx.Err() == nil; {
		// The log stream may skip lines. That is not fatal here, because the frames' sequence numbers
		// show what was lost.
		err := f.client.FollowLog(ctx, incluster.Container{Namespace: f.Namespace, Pod: pod.Name, Name: container}, func(line string) {
			if frame, ok := log.read(line); ok {
				f.to.Frame(frame)
			}
		})
		if log.damage() == "" {
			return
		}
		now, getErr := f.client.Kube.CoreV1().Pods(f.Namespace).Get(ctx, pod.Name, metav1.GetOptions{})
		if apierrors.IsNotFound(getErr) || getErr == nil && now.DeletionTimestamp != nil {
			f.to.ReportStatus(nameOf(pod) + " was deleted")
			return
		}
		if getErr == nil && stateOf(now).Terminated != nil {
			if err == nil || ended {
				f.ended(now, &log)
				return
			}
			ended = true
		}
		select {
		case <-ctx.Done():
		case <-time.After(jobPollInterval):
		}
	}
}

// ended tells the listener about a pod that terminated before its log was complete.
func (f *follower) ended(pod *corev1.Pod, log *reader) {
	switch end := stateOf(pod).Terminated; {
	case end.ExitCode == 0:
		f.to.ReportProblem(fmt.Sprintf("the log of %s %s", nameOf(pod), log.damage()))
	case end.ExitCode == exitUsage && log.lastError != "", end.Reason == "StartError":
		f.giveUp(fmt.Errorf("%w: %s", ErrUnusableImage, log.lastError+end.Message))
	default:
		f.to.ReportProblem(strings.TrimSpace(fmt.Sprintf("%s exited with code %d (%s) %s", nameOf(pod),
			end.ExitCode, end.Reason, log.lastError)))
	}
}

func stateOf(pod *corev1.Pod) corev1.ContainerState {
	for _, s := range pod.Status.ContainerStatuses {
		if s.Name == container {
			return s.State
		}
	}
	return corev1.ContainerState{}
}

func nameOf(pod *corev1.Pod) string {
	index, _ := strconv.Atoi(pod.Annotations[batchv1.JobCompletionIndexAnnotation])
	return fmt.Sprintf("pod %s of shard %d", pod.Name, index+1)
}
