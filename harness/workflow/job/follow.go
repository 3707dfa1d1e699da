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
	// lookEvery is how often the Job is looked at. Its pods are many: they are when the Job has
	// changed, and after listEvery at the latest.
	lookEvery = time.Second
	listEvery = 10 * time.Second
	// silence is how long a cluster may not answer.
	silence = 30 * time.Second
)

var (
	// ErrLost: the Job may go on, and nobody here sees it.
	ErrLost = errors.New("the connection is lost")
	// ErrImage: no pod will ever run the order.
	ErrImage = errors.New("the image will not do")
)

// A Listener is told what pods tell, from several goroutines.
type Listener interface {
	// Frame gets those of every pod once. A shard that is begun again tells of its runs again.
	Frame(Frame)
	// Say is of what may pass, Complain of what may have cost runs.
	Say(text string)
	Complain(text string)
}

// follower reads the logs of a Job's pods.
type follower struct {
	*Job
	to Listener
	// followed are pods by name, told what was said already.
	followed, told map[string]bool
	readers        sync.WaitGroup
	giveUp         context.CancelCauseFunc
	// version is that of the Job when its pods were listed.
	version string
	listed  time.Time
}

// Follow reads what pods hand out, from the beginning of their logs, until the Job is over or
// gone. Errors are ErrLost, ErrImage and the cause of the context.
func (j *Job) Follow(ctx context.Context, to Listener) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	f := &follower{Job: j, to: to, followed: map[string]bool{}, told: map[string]bool{}, giveUp: cancel}
	var read chan struct{}
	for answered := time.Now(); ctx.Err() == nil; {
		over, err := f.look(ctx, read == nil)
		if err == nil {
			answered = time.Now()
		} else if time.Since(answered) >= silence {
			cancel(fmt.Errorf("%w: %w", ErrLost, err))
		}
		if over && read == nil {
			read = make(chan struct{})
			go func() { f.readers.Wait(); close(read) }()
		}
		select {
		case <-read:
			return context.Cause(ctx)
		case <-ctx.Done():
		case <-time.After(lookEvery):
		}
	}
	f.readers.Wait()
	return context.Cause(ctx)
}

// look says whether the Job is over. While more pods may come, it follows those that are new.
func (f *follower) look(ctx context.Context, more bool) (over bool, err error) {
	asking, cancel := context.WithTimeout(ctx, silence)
	defer cancel()
	job, err := f.get(asking)
	if apierrors.IsNotFound(err) {
		f.once(f.to.Complain, fmt.Sprintf("somebody has removed %s", f.Job))
		return true, nil
	}
	if err != nil || !more || job.ResourceVersion == f.version && time.Since(f.listed) < listEvery {
		return false, err
	}
	pods, err := f.client.Kube.CoreV1().Pods(f.Namespace).List(asking, metav1.ListOptions{LabelSelector: batchv1.ControllerUidLabel + "=" + string(job.UID)})
	if err != nil {
		return false, err
	}
	if len(pods.Items) == 0 && len(f.followed) == 0 && job.ResourceVersion == f.version {
		f.once(f.to.Say, fmt.Sprintf("no pod was made yet: `kubectl --context %s -n %s describe job %s` says why", f.Context, f.Namespace, f.Name))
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
			f.once(f.to.Say, fmt.Sprintf("%s has given up: %s", f.Job, c.Message))
			return true
		}
		return c.Status == corev1.ConditionTrue && c.Type == batchv1.JobComplete
	})
}

func (f *follower) once(tell func(string), text string) {
	if !f.told[text] {
		f.told[text] = true
		tell(text)
	}
}

// hopeless are reasons for which a kubelet does not start a container, if no other one did.
var hopeless = []string{"InvalidImageName", "ErrImageNeverPull", "ImagePullBackOff", "CreateContainerConfigError"}

// waiting tells why a pod does not start.
func (f *follower) waiting(pod *corev1.Pod) {
	if w := stateOf(pod).Waiting; w != nil && slices.Contains(hopeless, w.Reason) {
		if len(f.followed) == 0 {
			f.giveUp(fmt.Errorf("%w: %s: %s", ErrImage, w.Reason, w.Message))
			return
		}
		f.once(f.to.Say, fmt.Sprintf("%s waits: %s", nameOf(pod), w.Reason))
	}
	for _, c := range pod.Status.Conditions {
		if c.Reason == corev1.PodReasonUnschedulable {
			f.once(f.to.Say, "pods wait for room: "+c.Message)
		}
	}
}

// read follows one pod to its end.
func (f *follower) read(ctx context.Context, pod *corev1.Pod) {
	var log reader
	for ended := false; ctx.Err() == nil; {
		// What is lost shows by the numbers of frames, and what comes after a loss is wanted.
		err := f.client.FollowLog(ctx, incluster.Container{Namespace: f.Namespace, Pod: pod.Name, Name: container}, func(line string) {
			if frame, ok := log.read(line); ok {
				f.to.Frame(frame)
			}
		})
		if log.damage() == "" {
			return
		}
		now, asked := f.client.Kube.CoreV1().Pods(f.Namespace).Get(ctx, pod.Name, metav1.GetOptions{})
		if apierrors.IsNotFound(asked) || asked == nil && now.DeletionTimestamp != nil {
			f.to.Say(nameOf(pod) + " was taken away")
			return
		}
		if asked == nil && stateOf(now).Terminated != nil {
			if err == nil || ended {
				f.ended(now, &log)
				return
			}
			ended = true
		}
		select {
		case <-ctx.Done():
		case <-time.After(lookEvery):
		}
	}
}

// ended tells of a pod whose log is not whole.
func (f *follower) ended(pod *corev1.Pod, log *reader) {
	switch end := stateOf(pod).Terminated; {
	case end.ExitCode == 0:
		f.to.Complain(fmt.Sprintf("the log of %s %s", nameOf(pod), log.damage()))
	case end.ExitCode == exitUsage && log.said != "", end.Reason == "StartError":
		f.giveUp(fmt.Errorf("%w: %s", ErrImage, log.said+end.Message))
	default:
		f.to.Complain(strings.TrimSpace(fmt.Sprintf("%s ended with code %d (%s) %s", nameOf(pod), end.ExitCode, end.Reason, log.said)))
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
