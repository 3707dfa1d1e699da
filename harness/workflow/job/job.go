package job

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"

	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/live/trust"
)

const jobs = "jobs.batch"

// Rights are all that it takes in a namespace. The pods themselves get no token.
func Rights(namespace string) []trust.Right {
	return []trust.Right{
		{Namespace: namespace, Resource: jobs, Verbs: []string{"create", "get", "delete"}},
		{Namespace: namespace, Resource: "pods", Verbs: []string{"get", "list"}},
		{Namespace: namespace, Resource: "pods/log", Verbs: []string{"get"}},
	}
}

// A Job is that of a campaign, whether or not it is there.
type Job struct {
	campaign.Pods
	// Name follows from the campaign, so that a later command finds it.
	Name   string
	client *incluster.Client
}

// Of is the Job of a campaign that runs in pods. Its client can write nothing else.
func Of(m *campaign.Manifest, access *trust.Access) (*Job, error) {
	sum := sha256.Sum256(fmt.Append(nil, m.ID, m.Began.UnixNano()))
	j := &Job{Pods: *m.Pods, Name: fmt.Sprintf("reckon-%x", sum[:5])}
	var err error
	j.client, err = incluster.New(access.Config(
		trust.Write{Verb: "create", Resource: jobs, Name: j.Namespace + "/"},
		trust.Write{Verb: "delete", Resource: jobs, Name: j.Namespace + "/" + j.Name},
	))
	return j, err
}

func (j *Job) String() string {
	return fmt.Sprintf("the Job %s/%s on %s", j.Namespace, j.Name, j.Context)
}

// Removal is the command by which anybody removes it.
func (j *Job) Removal() string {
	return fmt.Sprintf("kubectl --context %s -n %s delete job %s", j.Context, j.Namespace, j.Name)
}

func (j *Job) api() dynamic.ResourceInterface {
	return j.client.Dynamic.Resource(batchv1.SchemeGroupVersion.WithResource("jobs")).Namespace(j.Namespace)
}

// Start makes the Job, unless it is there from an earlier command. With keep it does not
// go by itself.
func (j *Job) Start(ctx context.Context, o Order, keep bool) (found bool, err error) {
	manifest, err := j.manifest(o, keep)
	if err != nil {
		return false, err
	}
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(manifest)
	if err != nil {
		return false, err
	}
	// An interrupt must not leave it open whether there is one.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), silence)
	defer cancel()
	_, err = j.api().Create(ctx, &unstructured.Unstructured{Object: fields}, metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return false, fmt.Errorf("making %s: %w", j, err)
	}
	return err != nil, nil
}

func (j *Job) get(ctx context.Context) (*batchv1.Job, error) {
	found, err := j.api().Get(ctx, j.Name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	out := &batchv1.Job{}
	return out, runtime.DefaultUnstructuredConverter.FromUnstructured(found.Object, out)
}

// removeLimit is several grace periods of a pod.
const removeLimit = 3 * time.Minute

// Remove returns when the Job and its pods are gone, also after an interrupt.
func (j *Job) Remove(ctx context.Context) error {
	var last error
	err := wait.PollUntilContextTimeout(context.WithoutCancel(ctx), lookEvery, removeLimit, true, func(ctx context.Context) (bool, error) {
		var now *batchv1.Job
		if now, last = j.get(ctx); last == nil && now.DeletionTimestamp == nil {
			last = j.api().Delete(ctx, j.Name, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationForeground)})
		}
		return apierrors.IsNotFound(last), nil
	})
	if err != nil {
		return fmt.Errorf("%s is still there (%w): `%s` removes it", j, cmp.Or(last, err), j.Removal())
	}
	return nil
}
