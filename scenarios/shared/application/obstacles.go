package application

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario/driver"
)

// startLimit is how long a pod may stay unready, in addition to the time that its probes allow.
const startLimit = 2 * time.Minute

// maxProbeSeconds keeps twice the sum below driver.MaxApplicationWait.
const maxProbeSeconds = 300

// watchStarts returns a *NotStartedError once a pod is known not to start, or the cause with which ctx ends.
func watchStarts(ctx context.Context, st *driver.Driver) error {
	unreadySince := map[types.UID]time.Time{}
	// Half of the time in which processes wait for a CPU counts, so that a pod that spins still reaches its limit.
	now := func() time.Time { return st.Clock.Now().Add(-st.CPUWait() / 2) }
	for {
		if err := st.Sleep(ctx, pollInterval); err != nil {
			return err
		}
		events := driver.LatestObjects[corev1.Event](st, recording.ResourceEvents)
		for _, e := range events {
			if e.Reason == "FailedCreate" && strings.Contains(e.Message, "violates PodSecurity") {
				return &NotStartedError{fmt.Sprintf("the pods of %s %s are refused: %s", e.InvolvedObject.Kind, e.InvolvedObject.Name, e.Message)}
			}
		}
		for _, pod := range driver.LatestObjects[corev1.Pod](st, recording.ResourcePods) {
			isOwnedByWorkload := len(pod.OwnerReferences) > 0 && pod.OwnerReferences[0].Kind != "Job"
			if !isOwnedByWorkload || pod.DeletionTimestamp != nil || cluster.IsPodReady(pod) {
				delete(unreadySince, pod.UID)
				continue
			}
			unreadySince[pod.UID] = cmp.Or(unreadySince[pod.UID], now())
			if why := obstacle(&pod, events, now().Sub(unreadySince[pod.UID])); why != "" {
				return &NotStartedError{why}
			}
		}
	}
}

// lastingFailure matches the Events after which waiting does not help: a probe whose path, port or program does not
// exist, or that has used up its attempts, and a volume whose object is missing.
var lastingFailure = regexp.MustCompile(`^(Readiness|Startup) probe (failed: HTTP probe failed with statuscode: 40[0-5]|errored.*(not found|no such file|strconv\.Atoi))` +
	`|failed startup probe|(configmap|secret) "[^"]+" not found`)

// minRepeats is how often such an Event must occur, because a server may register its routes after it starts to listen.
const minRepeats = 4

// obstacle returns a clause that says why a pod, which has been unready for some time, will not become ready. It returns
// "" if it still may.
func obstacle(pod *corev1.Pod, events []corev1.Event, unreadyFor time.Duration) string {
	var latest corev1.Event
	for _, e := range events {
		if e.InvolvedObject.UID != pod.UID {
			continue
		}
		if lastingFailure.MatchString(e.Message) && (e.Count >= minRepeats || e.Reason == "Killing") {
			return fmt.Sprintf("%s does not become ready: %s", nameOf(pod), e.Message)
		}
		if (e.Type == corev1.EventTypeWarning || e.Reason == "Killing") && !e.LastTimestamp.Before(&latest.LastTimestamp) {
			latest = e
		}
	}
	for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if why := containerObstacle(c); why != "" {
			return fmt.Sprintf("the container %s of %s %s", c.Name, nameOf(pod), why)
		}
	}
	if limit := allowedStartTime(&pod.Spec); unreadyFor > limit {
		return fmt.Sprintf("%s is not ready after %.0f s: %s", nameOf(pod), limit.Seconds(), cmp.Or(latest.Message, "it is still "+string(pod.Status.Phase)))
	}
	return ""
}

// nameOf returns the pod's name without the parts that differ between runs.
func nameOf(pod *corev1.Pod) string {
	name := strings.TrimSuffix(pod.GenerateName, "-")
	name = strings.TrimSuffix(name, "-"+cmp.Or(pod.Labels["pod-template-hash"], pod.Labels[recording.RolloutHashLabel]))
	if version := pod.Labels[recording.VersionLabel]; version != "" && version != "v1" {
		return "the new version of " + name
	}
	return name
}

// containerObstacle returns what keeps a container from running, as a predicate, or "". One crash is not enough: the
// kubelet repeats the first start at once, and a second one often succeeds.
func containerObstacle(c corev1.ContainerStatus) string {
	if w := c.State.Waiting; w != nil && slices.Contains([]string{"CreateContainerConfigError", "CreateContainerError", "InvalidImageName", "ErrImageNeverPull"}, w.Reason) {
		return fmt.Sprintf("cannot be created: %s", cmp.Or(w.Message, w.Reason))
	}
	end := cmp.Or(c.State.Terminated, c.LastTerminationState.Terminated)
	switch {
	case end == nil || c.State.Running != nil || c.Ready:
		return ""
	case end.Reason == "StartError":
		_, why, _ := strings.Cut(end.Message, "exec: ")
		return "cannot be started: " + cmp.Or(strings.TrimSuffix(why, ": unknown"), end.Message, end.Reason)
	case c.RestartCount < minRestarts:
		return ""
	case end.Reason == "OOMKilled":
		return "exceeds its memory limit"
	}
	return fmt.Sprintf("keeps exiting, with code %d", end.ExitCode)
}

// minRestarts is how many restarts must have failed. The second one comes after 10 s, which gives a dependency time to listen.
const minRestarts = 2

// allowedStartTime returns startLimit plus the longest time that a probe of the pod allows.
func allowedStartTime(spec *corev1.PodSpec) time.Duration {
	var seconds int64
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		if p := c.StartupProbe; p != nil {
			seconds = max(seconds, int64(p.InitialDelaySeconds)+int64(p.PeriodSeconds)*int64(p.FailureThreshold))
		}
		if p := c.ReadinessProbe; p != nil {
			seconds = max(seconds, int64(p.InitialDelaySeconds))
		}
	}
	return startLimit + time.Duration(min(seconds, maxProbeSeconds))*time.Second
}
