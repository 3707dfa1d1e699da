package prestop

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

func withHook(name string, hook corev1.LifecycleHandler) corev1.Container {
	return corev1.Container{Name: name, Lifecycle: &corev1.Lifecycle{PreStop: &hook}}
}

func runs(command ...string) corev1.LifecycleHandler {
	return corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: command}}
}

func TestDelay(t *testing.T) {
	sleep := corev1.LifecycleHandler{Sleep: &corev1.SleepAction{Seconds: 5}}
	app := func(hook corev1.LifecycleHandler) []corev1.Container {
		return []corev1.Container{withHook("app", hook)}
	}
	for name, c := range map[string]struct {
		containers []corev1.Container
		grace      *int64
		want       time.Duration
		known      bool
	}{
		"no container":       {known: true},
		"no hook":            {containers: []corev1.Container{{Name: "app"}}, known: true},
		"sleep action":       {containers: app(sleep), want: 5 * time.Second, known: true},
		"shell sleeps":       {containers: app(runs("sh", "-c", "echo bye; sleep 1.5 && sleep 2s")), want: 3500 * time.Millisecond, known: true},
		"default grace":      {containers: app(runs("/bin/sleep", "2m")), want: 30 * time.Second, known: true},
		"short grace":        {containers: app(runs("sleep", "10")), grace: new(int64(3)), want: 3 * time.Second, known: true},
		"no grace":           {containers: app(runs("/drain")), grace: new(int64), known: true},
		"sleep and a script": {containers: app(runs("sh", "-c", "sleep 4; /drain; sleep 9")), want: 4 * time.Second},
		"one word":           {containers: app(runs("sleep 15")), known: true},
		"split script":       {containers: app(runs("sh", "-c", "sleep", "15")), known: true},
		"server stops first": {containers: app(runs("sh", "-c", "/usr/sbin/nginx -s quit; sleep 15")), known: true},
		"variable":           {containers: app(runs("sh", "-c", "sleep $SECONDS"))},
		"alternatives":       {containers: app(runs("sh", "-c", "/bin/sleep 20 ||\n sleep 20")), want: 20 * time.Second, known: true},
		"background":         {containers: app(runs("sh", "-c", "sleep 20 &"))},
		"options and output": {containers: app(runs("bash", "-e", "-c", "echo bye >/proc/1/fd/1 2>&1; exec sleep 12>/dev/null")), want: 12 * time.Second, known: true},
		"HTTP hook":          {containers: app(corev1.LifecycleHandler{HTTPGet: &corev1.HTTPGetAction{}})},
		"sidecar's hook":     {containers: []corev1.Container{withHook("istio-proxy", sleep), {Name: "app"}}, known: true},
	} {
		pod := &corev1.PodSpec{Containers: c.containers, TerminationGracePeriodSeconds: c.grace}
		if got, known := Delay(pod); got != c.want || known != c.known {
			t.Errorf("%s: Delay = %s, %t; want %s, %t", name, got, known, c.want, c.known)
		}
	}
}
