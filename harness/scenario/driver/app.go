package driver

import (
	"cmp"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
)

// Ways in which the test application handles SIGTERM.
const (
	// OnTermDrain stops accepting requests, finishes those in flight, and exits.
	OnTermDrain = "drain"
	// OnTermExit exits immediately.
	OnTermExit = "exit"
	// OnTermLinger keeps serving for a while and then drains.
	OnTermLinger = "linger"
)

// TestAppConfig configures the test application that runs in real (not simulated) workload pods.
type TestAppConfig struct {
	// ReadyAfter is how long the application runs before it is ready. To stagger readiness, pods
	// are assigned to one of ReadyStaggerSlots slots by IP address. A pod in the first slot waits
	// one extra ReadyStaggerInterval, a pod in the second slot two, and so on.
	ReadyAfter, ReadyStaggerInterval time.Duration
	ReadyStaggerSlots                int
	// Concurrency is the maximum number of requests served at once; further ones are rejected. Zero
	// means no limit.
	Concurrency int
	// WorkPerRequest is the time spent on each request.
	WorkPerRequest time.Duration
	// ReadsAnnotations makes the application follow its pod's ErrorRateAnnotation and WorkAnnotation,
	// instead of WorkPerRequest.
	ReadsAnnotations bool
	// SIGTERMBehavior is OnTermDrain (the default), OnTermExit, or OnTermLinger, which lasts for LingerTime.
	SIGTERMBehavior string
	LingerTime      time.Duration
	// PreStopSleep is how long the kubelet sleeps before it sends SIGTERM.
	PreStopSleep time.Duration
	// TemplateHashLabel is the label that holds the hash of the pod's template.
	TemplateHashLabel string
}

// Pod annotations that the test application reads when it starts; see TestAppConfig.ReadsAnnotations.
const (
	// ErrorRateAnnotation is the fraction of requests that fail with status 500, from 0 to 1.
	ErrorRateAnnotation = "reckon.dev/error-rate"
	// WorkAnnotation is the time spent on each request, such as 50ms.
	WorkAnnotation = "reckon.dev/work"
)

// Ports of the test application. The HTTP port also serves the probes.
const (
	GRPCPort = 8080
	HTTPPort = 8081
)

// drainTime is the part of the grace period that is reserved for draining. It must be whole
// seconds.
const drainTime = 5 * time.Second

// ConfigureRealPods adapts a pod template written for simulated pods to a cluster with kubelets. It
// adds the test application and its probe, and removes the readiness gate that scripts control. On
// other clusters it does nothing.
func (s *Driver) ConfigureRealPods(t *corev1.PodTemplateSpec, app TestAppConfig) {
	if !s.Capabilities.Has(cluster.CapabilityKubelet) {
		return
	}
	delete(t.Annotations, cluster.TerminationDelayAnnotation)
	t.Spec.ReadinessGates = nil
	t.Spec.EnableServiceLinks = new(false)
	t.Spec.AutomountServiceAccountToken = new(false)
	grace := (app.PreStopSleep + app.LingerTime + drainTime).Round(time.Second)
	t.Spec.TerminationGracePeriodSeconds = new(int64(grace / time.Second))
	c := &t.Spec.Containers[0]
	c.Image, c.ImagePullPolicy, c.Args, c.Env = s.TestAppImage, corev1.PullNever, []string{"serve"}, app.env()
	c.Ports = []corev1.ContainerPort{{Name: "grpc", ContainerPort: GRPCPort}, {Name: "http", ContainerPort: HTTPPort}}
	// Without a CPU request a pod gets only leftover CPU, and requests that normally take
	// milliseconds take seconds while other pods start.
	c.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("10m")}
	// Probe every second. Shorter timeouts fail on a busy machine even if the pod is healthy.
	c.ReadinessProbe = &corev1.Probe{
		ProbeHandler:  corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Path: "/readyz", Port: intstr.FromInt32(HTTPPort)}},
		PeriodSeconds: 1, TimeoutSeconds: 5, FailureThreshold: 3,
	}
	if app.PreStopSleep > 0 {
		c.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Sleep: &corev1.SleepAction{Seconds: int64(app.PreStopSleep.Round(time.Second) / time.Second)}}}
	}
}

// env returns the environment variables that configure the application.
func (a TestAppConfig) env() []corev1.EnvVar {
	onTerm := cmp.Or(a.SIGTERMBehavior, OnTermDrain)
	out := []corev1.EnvVar{
		EnvFromField("POD_NAME", "metadata.name"), EnvFromField("POD_IP", "status.podIP"),
		EnvFromField("VERSION", "metadata.labels['"+recording.VersionLabel+"']"),
		EnvFromField("TEMPLATE_HASH", "metadata.labels['"+a.TemplateHashLabel+"']"),
		{Name: "READY_DELAY", Value: a.ReadyAfter.String()}, {Name: "ON_TERM", Value: onTerm},
		{Name: "CONCURRENCY", Value: strconv.Itoa(a.Concurrency)},
	}
	if a.ReadsAnnotations {
		out = append(out, EnvFromField("WORK", "metadata.annotations['"+WorkAnnotation+"']"),
			EnvFromField("FAIL_SHARE", "metadata.annotations['"+ErrorRateAnnotation+"']"))
	} else {
		out = append(out, corev1.EnvVar{Name: "WORK", Value: a.WorkPerRequest.String()})
	}
	if a.ReadyStaggerSlots > 0 {
		out = append(out, corev1.EnvVar{Name: "READY_EVERY", Value: a.ReadyStaggerInterval.String()},
			corev1.EnvVar{Name: "READY_SLOTS", Value: strconv.Itoa(a.ReadyStaggerSlots)})
	}
	if a.LingerTime > 0 {
		out = append(out, corev1.EnvVar{Name: "LINGER", Value: a.LingerTime.String()})
	}
	return out
}

// EnvFromField returns an environment variable that is set from a pod field by the downward API.
func EnvFromField(name, path string) corev1.EnvVar {
	return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: path}}}
}

// realPodExtraTimeout is added to timeouts on clusters where kubelets start and stop the pods.
const realPodExtraTimeout = 2 * time.Minute

// AdjustTimeout returns limit, extended by realPodExtraTimeout if the cluster runs real pods.
func (s *Driver) AdjustTimeout(limit time.Duration) time.Duration {
	if s.Capabilities.Has(cluster.CapabilityKubelet) {
		return limit + realPodExtraTimeout
	}
	return limit
}

// SetStartupTime makes each simulated pod of the version ready d after it starts running. Real pods
// delay their own readiness; see AppConfig.
func (s *Driver) SetStartupTime(version string, d time.Duration) {
	if s.Readiness != nil {
		s.Readiness.ReadyAfter(version, d)
	}
}

// MaxApplicationWait limits each wait for pods of the user's own images to start or to stop.
const MaxApplicationWait = 15 * time.Minute
