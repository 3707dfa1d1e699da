package engine

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario/driver"
)

const maxApplicationLog = 4 << 20

// followApplicationLogs saves the output of each instance of the user's containers, including those of
// dependencies, until the run ends. The output is not redacted. It ignores errors, because no result depends on it.
func (s *podRuntime) followApplicationLogs() {
	var saved sync.Map // by container ID
	usersPods := metav1.ListOptions{LabelSelector: driver.HelperPodLabel + "!=" + clientPodRole}
	for isLast := false; !isLast; {
		isLast = poll.Sleep(s.watching, time.Second/2) != nil
		// The end of the run does not cancel this, because a crash that ends it has the most useful output.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(s.watching), stopTimeout)
		save := func(ctx context.Context, pod, id string, options corev1.PodLogOptions) {
			_, isSaved := saved.LoadOrStore(id, true)
			if !isSaved && s.appendApplicationLog(ctx, pod, &options) != nil {
				saved.Delete(id)
			}
		}
		pods, err := s.client.Kube.CoreV1().Pods(s.run.namespace).List(ctx, usersPods)
		for i := 0; err == nil && i < len(pods.Items); i++ {
			pod := pods.Items[i]
			for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
				if crashed := c.LastTerminationState.Terminated; crashed != nil {
					save(ctx, pod.Name, crashed.ContainerID, corev1.PodLogOptions{Container: c.Name, Previous: true})
				}
				if c.State.Running != nil && !isLast {
					s.logs.Go(func() {
						save(s.watching, pod.Name, c.ContainerID, corev1.PodLogOptions{Container: c.Name, Follow: true})
					})
				} else if c.State.Waiting == nil {
					save(ctx, pod.Name, c.ContainerID, corev1.PodLogOptions{Container: c.Name})
				}
			}
		}
		cancel()
	}
}

// appendApplicationLog adds the output of one instance to its container's file. It fails only if it has read nothing.
func (s *podRuntime) appendApplicationLog(ctx context.Context, pod string, options *corev1.PodLogOptions) error {
	stream, err := s.client.Kube.CoreV1().Pods(s.run.namespace).GetLogs(pod, options).Stream(ctx)
	if err != nil {
		return err
	}
	defer stream.Close()
	dir := s.run.dir.FilePath(judge.ApplicationLogDir)
	_ = os.Mkdir(dir, 0o700) // if it is missing, OpenFile fails
	file, err := os.OpenFile(filepath.Join(dir, pod+"."+options.Container+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	size, _ := file.Seek(0, io.SeekEnd)
	_, _ = io.CopyN(file, stream, maxApplicationLog-size)
	return nil
}
