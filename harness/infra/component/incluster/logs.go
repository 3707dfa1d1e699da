package incluster

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"reckon.dev/reckon/harness/infra/poll"
)

// ErrLogIncomplete means that FollowLog may have missed lines.
var ErrLogIncomplete = errors.New("log lines may be missing")

const (
	// overlap is how far before the last delivered line a reopened log stream starts. The container
	// runtime writes stdout and stderr from separate goroutines, so adjacent timestamps can be
	// slightly out of order.
	overlap = 5 * time.Second
	// finalReadTimeout limits reading the remainder of a log.
	finalReadTimeout = 5 * time.Second
)

// FollowLog calls onLine for each line of a container's log, from the beginning and in order, until
// the container exits or ctx ends. It waits for the container to start and does not follow
// restarts. It returns nil if every line was delivered, ErrLogIncomplete if that is uncertain, and
// another error if the container does not exist.
//
// A log stream ends the same way whether the container exited or the kubelet became unreachable, so
// only the pod's status marks the end of the log. Each resumed read overlaps the previous one and
// must repeat the same lines, which detects log rotation.
func (c *Client) FollowLog(ctx context.Context, of Container, onLine func(line string)) error {
	f := &follower{client: c, of: of, onLine: onLine}
	if err := f.start(ctx); err != nil {
		return err
	}
	for {
		streamErr := f.read(ctx, false, true)
		if errors.Is(streamErr, ErrLogIncomplete) || apierrors.IsForbidden(streamErr) || apierrors.IsUnauthorized(streamErr) {
			return streamErr
		}
		if ctx.Err() != nil { // deliver the lines written so far
			return f.readRemaining(ctx, false)
		}
		switch state, err := f.state(ctx); {
		case err != nil:
			return errors.Join(err, streamErr)
		case state == endedCurrent, state == endedPrevious:
			return f.readRemaining(ctx, state == endedPrevious)
		}
		if poll.Sleep(ctx, pollInterval) != nil {
			return f.readRemaining(ctx, false)
		}
	}
}

// follower streams the log of one container instance, from its start until it exits or restarts.
type follower struct {
	client *Client
	of     Container
	onLine func(string)

	uid types.UID
	id  string // the runtime's container ID

	last   time.Time // latest timestamp read
	recent []entry   // recently delivered lines, which a reopened stream must repeat
}

// entry is a line of a log with the time at which the runtime wrote it.
type entry struct {
	at   time.Time
	line string
}

// runState tells whether the container instance whose log is followed is still running.
type runState int

const (
	running       runState = iota
	endedCurrent           // exited; its log is the container's current log
	endedPrevious          // exited; its log is the container's previous log
	starting
)

// start waits until the container has started and stores its ID.
func (f *follower) start(ctx context.Context) error {
	for {
		pod, err := f.pod(ctx)
		if apierrors.IsNotFound(err) {
			return fmt.Errorf("reading the log of %s: %w", f.of, err)
		}
		if err == nil {
			f.uid = pod.UID
			if s := statusOf(pod, f.of.Name); s != nil && (s.State.Running != nil || s.State.Terminated != nil) {
				f.id = s.ContainerID
				return nil
			}
			if !hasContainer(pod, f.of.Name) {
				return fmt.Errorf("pod %s has no container %s", f.of.Pod, f.of.Name)
			}
		}
		if err := poll.Sleep(ctx, pollInterval); err != nil {
			return fmt.Errorf("waiting for %s to start: %w", f.of, err)
		}
	}
}

func hasContainer(pod *corev1.Pod, name string) bool {
	return slices.ContainsFunc(slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers),
		func(c corev1.Container) bool { return c.Name == name })
}

func (f *follower) pod(ctx context.Context) (*corev1.Pod, error) {
	return f.client.Kube.CoreV1().Pods(f.of.Namespace).Get(ctx, f.of.Pod, metav1.GetOptions{})
}

// state returns the state of the followed container instance, retrying until the API server
// responds.
func (f *follower) state(ctx context.Context) (runState, error) {
	for {
		pod, err := f.pod(ctx)
		if apierrors.IsNotFound(err) || err == nil && !sameObject(pod, f.uid) {
			return 0, fmt.Errorf("%w: pod %s no longer exists", ErrLogIncomplete, f.of.Pod)
		}
		if err == nil {
			return runStateOf(statusOf(pod, f.of.Name), f.id)
		}
		if poll.Sleep(ctx, pollInterval) != nil {
			return running, nil // the caller checks ctx
		}
	}
}

// runStateOf derives the state of the container instance with the given ID from the container's
// status.
func runStateOf(s *corev1.ContainerStatus, id string) (runState, error) {
	switch {
	case s == nil:
		return starting, nil
	case s.State.Running != nil && s.ContainerID == id:
		return running, nil
	case s.State.Terminated != nil && s.State.Terminated.ContainerID == id:
		return endedCurrent, nil
	case s.LastTerminationState.Terminated != nil && s.LastTerminationState.Terminated.ContainerID == id:
		return endedPrevious, nil
	case s.State.Waiting != nil && s.ContainerID == id:
		return starting, nil // the kubelet has not reported the container's exit yet
	}
	return 0, fmt.Errorf("%w: container %s restarted more than once", ErrLogIncomplete, s.Name)
}

// readRemaining reads the log up to its current end, even after ctx has ended.
func (f *follower) readRemaining(ctx context.Context, previous bool) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalReadTimeout)
	defer cancel()
	for {
		err := f.read(ctx, previous, false)
		if err == nil || errors.Is(err, ErrLogIncomplete) {
			return err
		}
		if apierrors.IsNotFound(err) || poll.Sleep(ctx, pollInterval) != nil {
			return fmt.Errorf("%w: reading the end of the log of %s: %w", ErrLogIncomplete, f.of, err)
		}
	}
}

// read opens one log stream and delivers its lines. The first stream starts at the beginning of the
// log; later ones start a few seconds before the last delivered line. It returns nil at the end of
// the stream.
func (f *follower) read(ctx context.Context, previous, follow bool) error {
	options := &corev1.PodLogOptions{Container: f.of.Name, Follow: follow, Previous: previous, Timestamps: true}
	var again []entry
	if !f.last.IsZero() {
		since := metav1.NewTime(f.last.Add(-overlap).Truncate(time.Second)) // sinceTime has one-second resolution
		options.SinceTime, again = &since, entriesSince(f.recent, since.Time)
	}
	body, err := f.client.Kube.CoreV1().Pods(f.of.Namespace).GetLogs(f.of.Pod, options).Stream(ctx)
	if err != nil {
		return err
	}
	defer body.Close()
	reader := bufio.NewReader(body)
	for {
		text, err := reader.ReadString('\n')
		// An unterminated line is either incomplete and will be read again, or the final line of
		// the log.
		if text != "" && (err == nil || errors.Is(err, io.EOF) && !follow) {
			e, parseErr := parseEntry(text)
			if parseErr != nil {
				return parseErr
			}
			again, parseErr = f.deliver(e, again)
			if parseErr != nil {
				return parseErr
			}
		}
		switch {
		case errors.Is(err, io.EOF) && !follow && len(again) > 0:
			return fmt.Errorf("%w: the log of %s was truncated or rotated", ErrLogIncomplete, f.of)
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
	}
}

// deliver passes a new log entry to onLine. again lists the delivered entries that a reopened
// stream must repeat first. deliver verifies and skips those, and returns the ones still expected.
func (f *follower) deliver(e entry, again []entry) ([]entry, error) {
	if len(again) > 0 {
		if want := again[0]; !e.at.Equal(want.at) || e.line != want.line {
			return nil, fmt.Errorf("%w: after reconnecting, the log of %s continues with %q, expected %q", ErrLogIncomplete, f.of,
				shorten(e.line), shorten(want.line))
		}
		return again[1:], nil
	}
	f.recent = append(f.recent, e)
	if e.at.After(f.last) {
		f.last = e.at
	}
	// Drop old entries in batches, once the buffer covers twice the overlap. The extra two seconds
	// allow for the rounding of sinceTime.
	if old := f.last.Add(-2*overlap - 2*time.Second); f.recent[0].at.Before(old) {
		f.recent = entriesSince(f.recent, f.last.Add(-overlap-2*time.Second))
	}
	f.onLine(e.line)
	return nil, nil
}

// entriesSince returns the log entries written at or after since. The kubelet applies sinceTime in
// the same way (cri-client/pkg/logs/logs.go, logWriter.write, v0.36.3).
func entriesSince(entries []entry, since time.Time) []entry {
	return slices.DeleteFunc(slices.Clone(entries), func(e entry) bool { return e.at.Before(since) })
}

// parseEntry parses "<time> <line>". A line without a timestamp is an error message from the
// kubelet.
func parseEntry(text string) (entry, error) {
	text = strings.TrimSuffix(text, "\n")
	stamp, line, _ := strings.Cut(text, " ")
	at, err := time.Parse(time.RFC3339Nano, stamp)
	if err != nil {
		return entry{}, fmt.Errorf("kubelet error: %s", oneLine(text))
	}
	return entry{at, line}, nil
}

func shorten(s string) string {
	const maxLen = 80
	if len(s) <= maxLen {
		return s
	}
	return strings.ToValidUTF8(s[:maxLen], "") + "…"
}
