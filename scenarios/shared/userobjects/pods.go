package userobjects

import (
	"maps"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/podspec"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

const podSpec = "spec.template.spec"

// containerPaths returns the paths of the init containers and containers in o's pod template.
func containerPaths(o *unstructured.Unstructured) []string {
	return slices.Concat(Items(o, podSpec+".initContainers"), Items(o, podSpec+".containers"))
}

// SetVersion sets the version label of the pod template, such as "v2".
func (s *Set) SetVersion(version string) {
	s.Replace(s.TemplateSource(), yamlpos.JoinPath([]string{"spec", "template", "metadata", "labels", recording.VersionLabel}), version,
		judge.ReasonVersionLabel)
}

// PodLabels returns the labels that the pods of every version have.
func (s *Set) PodLabels() map[string]any {
	labels := maps.Clone(tree.MapAt(s.TemplateSource().Object, "spec", "template", "metadata", "labels"))
	delete(labels, recording.VersionLabel)
	return labels
}

// simulatePods makes the pods run on simulated nodes. autoscaler may be nil.
func (s *Set) simulatePods(autoscaler *manifest.Autoscaler) {
	o := s.TemplateSource()
	gates, _ := Get(o, podSpec+".readinessGates").([]any)
	s.Replace(o, podSpec+".readinessGates", append(slices.Clip(gates), fields{"conditionType": cluster.ReadinessGate}),
		judge.ReasonReadinessGate)
	s.removeNodeRequirements(o)
	replicas, _ := Get(s.Workload(), "spec.replicas").(int64)
	if autoscaler != nil {
		replicas = int64(autoscaler.MaxReplicas)
	}
	if why := s.whyUnschedulable(o, max(replicas, 1)); why != "" {
		s.Replace(o, podSpec+".nodeName", nodePlaceholder, reasonUnscheduled(why))
	}
}

// ReasonMissing is the reason for generating an object. Without a Service or a route, a Rollout starts no pod either.
var ReasonMissing = scenario.Deciding(judge.AspectStartup,
	"the workload refers to it, but the manifests do not contain it",
	"the run supplied {object}, which is missing or empty in the manifests")()

var (
	reasonOtherNodes  = judge.DecidesNothing("the test cluster has other nodes")
	reasonUnscheduled = scenario.Deciding(judge.AspectPlacement, "the pods bypass the scheduler, because the test cluster cannot satisfy %v",
		"the pods of {object} bypassed the scheduler, so they may not fit on your nodes")
	reasonScheduler = scenario.Deciding(judge.AspectPlacement, "the test cluster has only the default scheduler",
		"the default scheduler placed the pods of {object}, not the one that it names")()
	reasonDevices = scenario.Deciding(judge.AspectPlacement, "the test cluster has no devices",
		"the pods of {object} did not wait for the devices that they request")()
	reasonHostNetwork = judge.DecidesNothing("simulated pods need addresses of their own, so host ports replace the host's network")
)

// removeNodeRequirements removes the fields that ask for nodes, classes or devices of the user's cluster.
func (s *Set) removeNodeRequirements(o *unstructured.Unstructured) {
	for _, field := range []string{"nodeName", "nodeSelector", "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution"} {
		s.Replace(o, podSpec+"."+field, nil, reasonOtherNodes)
	}
	for _, field := range []string{"priorityClassName", "priority", "preemptionPolicy", "runtimeClassName", "overhead", "schedulingGates"} {
		s.Replace(o, podSpec+"."+field, nil, judge.DecidesNothing("it depends on a class or a controller that the test cluster does not have"))
	}
	if Get(o, podSpec+".schedulerName") != corev1.DefaultSchedulerName {
		s.Replace(o, podSpec+".schedulerName", nil, reasonScheduler)
	}
	s.Replace(o, podSpec+".resourceClaims", nil, reasonDevices)
	for _, container := range containerPaths(o) {
		s.Replace(o, container+".resources.claims", nil, reasonDevices)
	}
	if Get(o, podSpec+".hostNetwork") != true {
		return
	}
	s.Replace(o, podSpec+".hostNetwork", nil, reasonHostNetwork)
	for _, container := range containerPaths(o) {
		for _, port := range Items(o, container+".ports") {
			s.Replace(o, port+".hostPort", Get(o, port+".containerPort"), reasonHostNetwork)
		}
	}
}

// nodeCapacity is the capacity of one simulated node (manifests/kwok/node.yaml). A cluster has at least
// two, so two versions at full size fit if one version fits on one node.
var nodeCapacity = map[string]float64{"cpu": 1000, "memory": 4 << 40, "ephemeral-storage": 16 << 40}

// whyUnschedulable names a scheduling constraint that the test cluster's few nodes may not satisfy, or
// returns "". Such constraints stay in the manifest, because controllers read and edit them.
func (s *Set) whyUnschedulable(o *unstructured.Unstructured, replicas int64) string {
	for _, strategy := range []string{"canary", "blueGreen"} {
		if Get(s.Workload(), "spec.strategy."+strategy+".antiAffinity"+required) != nil {
			return "the strategy's required antiAffinity"
		}
	}
	for _, kind := range []string{"podAntiAffinity", "podAffinity"} {
		if len(Items(o, podSpec+".affinity."+kind+required)) > 0 {
			return "the required " + kind
		}
	}
	for _, constraint := range Items(o, podSpec+".topologySpreadConstraints") {
		if Get(o, constraint+".whenUnsatisfiable") == string(corev1.DoNotSchedule) &&
			(Get(o, constraint+".topologyKey") != corev1.LabelHostname || Get(o, constraint+".minDomains") != nil) {
			return "the topologySpreadConstraints"
		}
	}
	if hasHostPorts(o) {
		return "the host ports"
	}
	if hasDisk, hasSinglePodClaim := s.exclusiveClaims(); hasDisk || hasSinglePodClaim {
		return "the access mode of a claim"
	}
	return exceededCapacity(o, replicas)
}

// exceededCapacity names a resource of which the pods request more than one node has, or returns "".
func exceededCapacity(o *unstructured.Unstructured, replicas int64) string {
	requests := podspec.Resources(typedPodSpec(o)).Requests
	for _, name := range slices.Sorted(maps.Keys(requests)) {
		if each := requests[name]; each.AsApproximateFloat64()*float64(replicas) > nodeCapacity[string(name)] {
			return "the requests for " + string(name)
		}
	}
	return ""
}

var reasonBounds = judge.DecidesNothing("the autoscaler would undo the replica count that the test sets")

// AllowReplicas widens the bounds of the autoscaler to include the given replica counts. Without
// metrics, an autoscaler does nothing but enforce its bounds.
func (s *Set) AllowReplicas(low, high int) {
	for _, o := range s.OfKind("HorizontalPodAutoscaler") {
		if n, ok := Get(o, "spec.minReplicas").(int64); ok && int(n) > max(low, 1) {
			s.Replace(o, "spec.minReplicas", max(low, 1), reasonBounds)
		}
		if n, ok := Get(o, "spec.maxReplicas").(int64); ok && int(n) < high {
			s.Replace(o, "spec.maxReplicas", high, reasonBounds)
		}
	}
}

// WithDeclaredBounds returns a copy of an autoscaler without the changes of AllowReplicas. s may be nil.
func (s *Set) WithDeclaredBounds(autoscaler *unstructured.Unstructured) *unstructured.Unstructured {
	out := autoscaler.DeepCopy()
	if s == nil {
		return out
	}
	for _, sub := range s.Substitutions {
		declared, err := strconv.ParseInt(sub.Original, 10, 64)
		if err == nil && sub.Reason == reasonBounds && sub.Object == Title(out) && summarize(Get(out, sub.Field)) == sub.Applied {
			setValue(out.Object, yamlpos.SplitPath(sub.Field), declared)
		}
	}
	return out
}

// UseTestApp replaces the pod spec and the ports of the Services with those of the test application, for
// a cluster with kubelets. The user's containers never run.
func (s *Set) UseTestApp(app driver.TestAppConfig) {
	s.adaptToRealPods()
	reason := judge.DecidesNothing("real pods run Reckon's test application")
	o := s.TemplateSource()
	template := corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app"}}}}
	(&driver.Driver{Capabilities: cluster.Capabilities{cluster.CapabilityKubelet}, TestAppImage: imagePlaceholder}).
		ConfigureRealPods(&template, app)
	s.keepStartConditions(&template.Spec)
	spec := toUnstructured(template.Spec).(fields)
	for _, kept := range []string{"affinity", "topologySpreadConstraints", "nodeName", "serviceAccountName", "serviceAccount"} {
		setValue(spec, []string{kept}, Get(o, podSpec+"."+kept))
	}
	s.Replace(o, podSpec, spec, reason)
	for _, service := range s.OfKind("Service") {
		s.Replace(service, "spec.ports", []fields{
			{"name": "grpc", "port": driver.GRPCPort, "targetPort": driver.GRPCPort},
			{"name": "http", "port": 80, "targetPort": driver.HTTPPort},
		}, reason)
	}
}
