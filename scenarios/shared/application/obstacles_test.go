package application

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

func TestObstacle(t *testing.T) {
	const (
		refused  = "Readiness probe failed: dial tcp 10.244.0.5:80: connect: connection refused"
		notFound = "Readiness probe failed: HTTP probe failed with statuscode: 404"
		running  = "state: {running: {}}"
	)
	for name, c := range map[string]struct {
		container, status string
		event             corev1.Event
		unreadyFor        time.Duration
		want              string
	}{
		"it is starting":   {status: running, event: corev1.Event{Message: refused, Count: 30}, unreadyFor: time.Minute},
		"it never listens": {status: running, event: corev1.Event{Message: refused}, unreadyFor: 3 * time.Minute, want: "web is not ready after 120 s: " + refused},
		"its probe allows more time": {container: "startupProbe: {periodSeconds: 10, failureThreshold: 30}", status: running,
			unreadyFor: 6 * time.Minute},
		"it warms up":            {status: running, event: corev1.Event{Message: strings.Replace(notFound, "404", "503", 1), Count: 30}},
		"its routes come late":   {status: running, event: corev1.Event{Message: notFound, Count: 1}},
		"its path is wrong":      {status: running, event: corev1.Event{Message: notFound, Count: minRepeats}, want: "statuscode: 404"},
		"its startup probe ends": {status: running, event: corev1.Event{Reason: "Killing", Message: "Container app failed startup probe"}, want: "startup probe"},
		"one crash":              {status: "restartCount: 1, state: {terminated: {exitCode: 3}}"},
		"a crash loop": {status: "restartCount: 2, state: {waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: {exitCode: 3}}",
			want: "the container app of web keeps exiting, with code 3"},
		"it has recovered":  {status: "restartCount: 2, " + running + ", lastState: {terminated: {exitCode: 3}}"},
		"too little memory": {status: "restartCount: 2, state: {terminated: {exitCode: 137, reason: OOMKilled}}", want: "memory limit"},
		"no program": {status: `state: {terminated: {reason: StartError, message: 'runc: exec: "/app": no such file or directory: unknown'}}`,
			want: `cannot be started: "/app": no such file or directory`},
		"a missing key": {status: "state: {waiting: {reason: CreateContainerConfigError, message: couldn't find key A}}", want: "couldn't find key A"},
	} {
		var pod corev1.Pod
		if err := yaml.Unmarshal([]byte("{metadata: {generateName: web-5f57-, labels: {pod-template-hash: 5f57}}, spec: {containers: [{"+c.container+
			"}]}, status: {containerStatuses: [{name: app, "+c.status+"}]}}"), &pod); err != nil {
			t.Fatal(name, err)
		}
		c.event.Type = corev1.EventTypeWarning
		if got := obstacle(&pod, []corev1.Event{c.event}, c.unreadyFor); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
