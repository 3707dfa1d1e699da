package job

import (
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario/driver"
)

// These values are shared by the Job's pod spec and the reckon process that runs in the pod.
const (
	// WorkerCommand is the reckon subcommand that executes a work order.
	WorkerCommand = "work"
	// These environment variables give a worker its shard index, pod name and node name. The Job
	// controller sets JOB_COMPLETION_INDEX.
	CompletionIndexEnvVar = "JOB_COMPLETION_INDEX"
	PodNameEnvVar         = "RECKON_POD"
	NodeNameEnvVar        = "RECKON_NODE"
	// exitUsage is the exit code for an unusable image. Such a pod is not retried.
	exitUsage = report.ExitUsage
)

const (
	container = "reckon"
	// retries is how often a shard is restarted after its pod fails. Evictions do not count.
	retries = 3
	// memory is the memory that a pod requests for each concurrent run, in bytes. A run's Kubernetes
	// control plane uses about 1 GB.
	memory = 1536 << 20
	// finishedTTL is how long a finished Job and its logs are kept if Reckon does not delete it.
	finishedTTL = 24 * time.Hour
)

// manifest returns the Job for a work order. It meets the restricted Pod Security Standard.
func (j *Job) manifest(o WorkOrder, keep bool) (*batchv1.Job, error) {
	pod, err := j.pod(o)
	if err != nil {
		return nil, err
	}
	labels := map[string]string{"app.kubernetes.io/name": "reckon"}
	shards := int32(len(o.RunsByShard))
	out := &batchv1.Job{
		TypeMeta:   metav1.TypeMeta{APIVersion: "batch/v1", Kind: "Job"},
		ObjectMeta: metav1.ObjectMeta{Name: j.Name, Namespace: j.Namespace, Labels: labels},
		Spec: batchv1.JobSpec{
			CompletionMode: new(batchv1.IndexedCompletion), Completions: &shards, Parallelism: &shards,
			BackoffLimitPerIndex: new(int32(retries)), ActiveDeadlineSeconds: new(int64(o.deadline().Seconds())),
			PodFailurePolicy: &batchv1.PodFailurePolicy{Rules: []batchv1.PodFailurePolicyRule{
				{Action: batchv1.PodFailurePolicyActionIgnore, OnPodConditions: []batchv1.PodFailurePolicyOnPodConditionsPattern{
					{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue}}},
				{Action: batchv1.PodFailurePolicyActionFailIndex, OnExitCodes: &batchv1.PodFailurePolicyOnExitCodesRequirement{
					Operator: batchv1.PodFailurePolicyOnExitCodesOpIn, Values: []int32{exitUsage}}},
			}},
			Template: corev1.PodTemplateSpec{Spec: pod, ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{
				"app.kubernetes.io/name":  "reckon",
				"sidecar.istio.io/inject": "false", // a sidecar would keep the pod from ending
			}}},
		},
	}
	if !keep {
		out.Spec.TTLSecondsAfterFinished = new(int32(finishedTTL.Seconds()))
	}
	return out, nil
}

// deadline returns the time limit that ends an abandoned, stuck Job. It is long enough for a
// cluster that can run only one pod at a time.
func (o WorkOrder) deadline() time.Duration {
	out := time.Hour
	for _, shard := range o.RunsByShard {
		for _, l := range shard {
			out += (1 + retries) * l.Cell.ExpectedDuration()
		}
	}
	return out
}

func (j *Job) pod(o WorkOrder) (corev1.PodSpec, error) {
	args, err := o.EncodeAsArgs()

	env := []corev1.EnvVar{driver.EnvFromField(PodNameEnvVar, "metadata.name"), driver.EnvFromField(NodeNameEnvVar, "spec.nodeName")}
	share := corev1.ResourceList{
		corev1.ResourceCPU:    *resource.NewMilliQuantity(j.MilliCPU*int64(o.Parallel), resource.DecimalSI),
		corev1.ResourceMemory: *resource.NewQuantity(memory*int64(o.Parallel), resource.BinarySI),
	}
	nodes := map[string]string{corev1.LabelOSStable: "linux"}
	if j.Arch != "" {
		nodes[corev1.LabelArchStable] = j.Arch
	}
	return corev1.PodSpec{
		NodeSelector:  nodes,
		RestartPolicy: corev1.RestartPolicyNever, AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false),
		SecurityContext: &corev1.PodSecurityContext{RunAsNonRoot: new(true),
			SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault}},
		Containers: []corev1.Container{{
			Name: container, Image: j.Image, Args: append([]string{WorkerCommand}, args...),
			Env:       env,
			Resources: corev1.ResourceRequirements{Requests: share, Limits: share},
			SecurityContext: &corev1.SecurityContext{AllowPrivilegeEscalation: new(false),
				Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}}},
		}},
	}, err
}
