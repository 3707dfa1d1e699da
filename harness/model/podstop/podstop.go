// Package podstop computes for how long a deleted pod still accepts requests.
//
// The kubelet runs a container's preStop hook, for at most the grace period, and then sends SIGTERM
// (pkg/kubelet/kuberuntime/kuberuntime_container.go, killContainer). The application is assumed to
// stop listening on SIGTERM.
package podstop

import (
	"strings"
	"time"
)

// Annotations of the pods in a run. Recordings keep them, but not the pod spec.
const (
	// PreStopAnnotation holds the preStop time of the user's pod spec, such as "5s". A trailing
	// "+" marks a lower bound. The applied spec cannot replace it, because its commands are redacted.
	PreStopAnnotation = "reckon.dev/pre-stop"
	// LingerAnnotation sets how long a simulated pod stays Terminating after deletion, such as "5s".
	LingerAnnotation = "reckon.dev/linger"
)

// Shutdown is what an application does with its requests in flight on SIGTERM.
type Shutdown string

const (
	// Drain finishes them. The zero value means the same.
	Drain Shutdown = "drain"
	// Exit drops them.
	Exit Shutdown = "exit"
)

// Settings holds the parameters of a run that affect how its pods stop.
type Settings struct {
	Shutdown Shutdown
	// PreStop, if set, replaces the preStop time of every pod.
	PreStop *time.Duration
}

// FormatPreStop returns the value of PreStopAnnotation for a preStop time, or "" if it needs none.
func FormatPreStop(d time.Duration, known bool) string {
	switch {
	case !known:
		return d.String() + "+"
	case d > 0:
		return d.String()
	}
	return ""
}

// ServingTime returns for how long a pod with the given annotations accepts requests after its
// deletion. A pod that lingers serves until it is gone, like the test application in real pods, unless it
// exits on SIGTERM. If known is false, d is a lower bound.
func ServingTime(annotations map[string]string, s Settings) (d time.Duration, known bool) {
	text, isLowerBound := strings.CutSuffix(annotations[PreStopAnnotation], "+")
	d = parseDuration(text)
	if s.PreStop != nil {
		d, isLowerBound = *s.PreStop, false
	}
	if s.Shutdown != Exit {
		d += parseDuration(annotations[LingerAnnotation])
	}
	return d, !isLowerBound
}

// parseDuration returns 0 for a duration that is absent, invalid or negative.
func parseDuration(text string) time.Duration {
	d, _ := time.ParseDuration(text)
	return max(0, d)
}
