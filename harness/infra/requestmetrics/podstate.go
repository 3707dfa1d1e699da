package requestmetrics

import (
	"maps"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/promql"
)

// Up is the metric with which Prometheus reports whether it could scrape a target. A Metric of this name
// only adds its Labels to those of the targets.
const Up = "up"

// CrashAfter is how long the first container of a pod runs each time, if its Behavior is to crash.
const CrashAfter = 10 * time.Second

// Objects holds the objects in the workload's namespace that kube-state-metrics describes.
type Objects struct {
	Pods        []corev1.Pod
	ReplicaSets []appsv1.ReplicaSet
}

// podState is a pod at one moment.
type podState struct {
	*corev1.Pod
	// crashes counts the simulated exits of the first container. isDown is true until it is restarted.
	crashes int
	isDown  bool
}

// crashLoop returns the state of a crashing pod of some age. The kubelet restarts it at once the first
// time. It waits 10 s before the second restart, and twice as long before each further one, up to 5 minutes.
func crashLoop(pod *corev1.Pod, age time.Duration) podState {
	out := podState{Pod: pod}
	for backOff := time.Duration(0); age >= CrashAfter; backOff = min(max(2*backOff, 10*time.Second), 5*time.Minute) {
		out.crashes++
		out.isDown = age < CrashAfter+backOff
		age -= CrashAfter + backOff
	}
	return out
}

func (p podState) isReady() bool {
	return !p.isDown && slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// containerState is a container at one moment.
type containerState struct {
	restarts                    int
	isReady, isDown, hasCrashed bool
}

// perContainer returns a gauge that has the samples of each of a pod's containers.
func perContainer(samples func(containerState) []sample) func(podState) []sample {
	return func(p podState) (out []sample) {
		for i, status := range p.Status.ContainerStatuses {
			c := containerState{restarts: int(status.RestartCount), isReady: status.Ready}
			if i == 0 && p.crashes > 0 {
				c = containerState{c.restarts + p.crashes - int(boolValue(p.isDown)), c.isReady && !p.isDown, p.isDown, true}
			}
			for _, s := range samples(c) {
				out = append(out, s.with(labels{"container": status.Name}))
			}
		}
		return out
	}
}

func boolValue(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

func flag(b bool) []sample { return []sample{{value: boolValue(b)}} }

// oneOf returns a series for each value of a label, which is 1 for the current one.
func oneOf(label, current string, all ...string) []sample {
	return lists.Map(all, func(value string) sample { return sample{labels{label: value}, boolValue(value == current)} })
}

func condition(holds bool) []sample {
	return oneOf("condition", map[bool]string{true: "true", false: "false"}[holds], "true", "false", unknown)
}

// reason returns a series that exists only while its reason applies, as in kube-state-metrics 2.
func reason(applies bool, name string) []sample {
	if !applies {
		return nil
	}
	return []sample{{labels{reasonLabel: name}, 1}}
}

func owner(o metav1.Object) labels {
	ref := ptr.Deref(metav1.GetControllerOf(o), metav1.OwnerReference{})
	return labels{"owner_kind": ref.Kind, "owner_name": ref.Name, "owner_is_controller": "true"}
}

const reasonLabel = "reason"

// containerReasons lists the common reasons for which a container waits or has ended.
var containerReasons = []string{"CrashLoopBackOff", "ContainerCreating", "CreateContainerConfigError", "CreateContainerError",
	"ErrImagePull", "ImagePullBackOff", "InvalidImageName", "Error", "OOMKilled", "Completed", "ContainerCannotRun", "DeadlineExceeded"}

// podGauges and replicaSetGauges hold the metrics of kube-state-metrics.
var podGauges = map[string]func(podState) []sample{
	"kube_pod_info": func(p podState) []sample {
		by := owner(p)
		return []sample{{labels{"node": p.Spec.NodeName, "pod_ip": p.Status.PodIP, "created_by_kind": by["owner_kind"],
			"created_by_name": by["owner_name"]}, 1}}
	},
	"kube_pod_owner":            func(p podState) []sample { return []sample{{owner(p), 1}} },
	"kube_pod_labels":           func(p podState) []sample { return []sample{{prefixed("label_", p.Labels), 1}} },
	"kube_pod_status_ready":     func(p podState) []sample { return condition(p.isReady()) },
	"kube_pod_status_scheduled": func(podState) []sample { return condition(true) },
	"kube_pod_status_phase": func(p podState) []sample {
		return oneOf("phase", string(p.Status.Phase), "Pending", "Running", "Succeeded", "Failed", "Unknown")
	},
	"kube_pod_container_status_restarts_total": perContainer(func(c containerState) []sample {
		return []sample{{value: float64(c.restarts)}}
	}),
	"kube_pod_container_status_ready":   perContainer(func(c containerState) []sample { return flag(c.isReady) }),
	"kube_pod_container_status_running": perContainer(func(c containerState) []sample { return flag(!c.isDown) }),
	"kube_pod_container_status_waiting": perContainer(func(c containerState) []sample { return flag(c.isDown) }),
	"kube_pod_container_status_waiting_reason": perContainer(func(c containerState) []sample {
		return reason(c.isDown, "CrashLoopBackOff")
	}),
	"kube_pod_container_status_last_terminated_reason": perContainer(func(c containerState) []sample {
		return reason(c.hasCrashed, "Error")
	}),
}

var replicaSetGauges = map[string]func(rs *appsv1.ReplicaSet, pods []podState) sample{
	"kube_replicaset_owner":  func(rs *appsv1.ReplicaSet, _ []podState) sample { return sample{owner(rs), 1} },
	"kube_replicaset_labels": func(rs *appsv1.ReplicaSet, _ []podState) sample { return sample{prefixed("label_", rs.Labels), 1} },
	"kube_replicaset_spec_replicas": func(rs *appsv1.ReplicaSet, _ []podState) sample {
		return sample{value: float64(ptr.Deref(rs.Spec.Replicas, 1))}
	},
	"kube_replicaset_status_replicas": func(_ *appsv1.ReplicaSet, pods []podState) sample { return sample{value: float64(len(pods))} },
	"kube_replicaset_status_ready_replicas": func(_ *appsv1.ReplicaSet, pods []podState) sample {
		return sample{value: float64(lists.Count(pods, podState.isReady))}
	},
}

var podStateNames = slices.Concat([]string{Up}, slices.Sorted(maps.Keys(podGauges)), slices.Sorted(maps.Keys(replicaSetGauges)))

// stateExporter stands in for kube-state-metrics, and for Prometheus' own metric up.
type stateExporter struct {
	config Config
	// series has an entry for each metric to export.
	series  map[string]gaugeSet
	objects Objects
	// readyAt holds the time at which each pod was first ready. The pods are left out until then, because
	// the fast clock would turn a moment of start-up into a long one.
	readyAt map[string]time.Duration
	// possible holds the series that the objects seen so far can have, by their encoded labels.
	possible map[string]candidate
}

func newStateExporter(c Config) *stateExporter {
	out := &stateExporter{config: c, series: map[string]gaugeSet{}, readyAt: map[string]time.Duration{}, possible: map[string]candidate{}}
	for _, name := range podStateNames {
		if c.exportsOnDemand(name) {
			out.series[name] = gaugeSet{}
		}
	}
	return out
}

// readObjects reads the current objects, if any metric needs them.
func (e *stateExporter) readObjects(s *simulation) (err error) {
	if len(e.series) == 0 {
		return nil
	}
	e.objects, err = e.config.Objects()
	var crashed []podState // these have every series that a pod can have
	for i := range e.objects.Pods {
		pod := podState{Pod: &e.objects.Pods[i]}
		if _, isKnown := e.readyAt[pod.Name]; !isKnown && pod.isReady() {
			e.readyAt[pod.Name] = s.now
		}
		crashed = append(crashed, crashLoop(pod.Pod, 2*CrashAfter))
	}
	for name := range e.series {
		for _, one := range e.samples(name, crashed, s.flows) {
			c := candidate{labels: one.labels}
			if one.labels[reasonLabel] != "" {
				c.choices = map[string][]string{reasonLabel: containerReasons}
			}
			e.possible[string(encodeLabels(one.labels))] = c
		}
	}
	return err
}

// scrape adds a sample to every series that is due.
func (e *stateExporter) scrape(s *simulation) {
	var pods []podState
	for i := range e.objects.Pods {
		pod := podState{Pod: &e.objects.Pods[i]}
		readyAt, hasStarted := e.readyAt[pod.Name]
		if !hasStarted {
			continue
		}
		if s.load.ByVersion[pod.Labels[recording.VersionLabel]].Crashes {
			pod = crashLoop(pod.Pod, s.now-readyAt)
		}
		pods = append(pods, pod)
	}
	for name, set := range e.series {
		if s.now%s.scrapeConfig.IntervalOf(name).Duration == 0 {
			set.update(&s.batch, s.now, e.samples(name, pods, s.flows))
		}
	}
}

// samples returns the current samples of a metric.
func (e *stateExporter) samples(name string, pods []podState, flows []recording.RequestFlow) (out []sample) {
	common := labels{promql.NameLabel: name, "job": "kube-state-metrics", instanceLabel: "kube-state-metrics-0", "namespace": e.config.Namespace}
	switch {
	case name == Up:
		for _, pod := range pods {
			out = append(out, e.upSamples(pod, flows)...)
		}
	case podGauges[name] != nil:
		for _, pod := range pods {
			for _, s := range podGauges[name](pod) {
				out = append(out, s.with(common, labels{"pod": pod.Name, "uid": string(pod.UID)}))
			}
		}
	default:
		for i := range e.objects.ReplicaSets {
			rs := &e.objects.ReplicaSets[i]
			own := lists.Filter(pods, func(p podState) bool { return metav1.IsControlledBy(p, rs) && p.DeletionTimestamp == nil })
			out = append(out, replicaSetGauges[name](rs, own).with(common, labels{"replicaset": rs.Name}))
		}
	}
	return out
}

// upSamples returns a sample for each scrape target of a pod of the workload. It may repeat one.
func (e *stateExporter) upSamples(pod podState, flows []recording.RequestFlow) (out []sample) {
	var declared Metric
	if i := slices.IndexFunc(e.config.Metrics, func(m Metric) bool { return m.Name == Up }); i >= 0 {
		declared = e.config.Metrics[i]
	}
	flows = lists.Filter(flows, func(f recording.RequestFlow) bool { return f.Pod == pod.Name })
	if served := lists.Filter(flows, func(f recording.RequestFlow) bool { return f.Service != "" }); len(served) > 0 {
		flows = served
	}
	for _, f := range flows {
		own := declared.family(e.config.Namespace).labels(f)
		for _, target := range e.config.Scrape.AppTargets(podOf(e.config.Namespace, f)) { // metric relabeling does not apply to up
			out = append(out, sample{target.Labels, boolValue(!pod.isDown)}.with(own, named(Up)))
		}
	}
	return out
}
