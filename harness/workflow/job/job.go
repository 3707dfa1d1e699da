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
	"reckon.dev/reckon/harness/util/quantity"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/live/trust"
)

const jobs = "jobs.batch"

// RequiredPermissions returns the RBAC permissions needed to run a Job in namespace. The pods get
// no service account token.
func RequiredPermissions(namespace string) []trust.Permission {
	return []trust.Permission{
		{Namespace: namespace, Resource: jobs, Verbs: []string{"create", "get", "delete"}},
		{Namespace: namespace, Resource: "pods", Verbs: []string{"get", "list"}},
		{Namespace: namespace, Resource: "pods/log", Verbs: []string{"get"}},
	}
}

// Job is a handle for a campaign's Kubernetes Job, which may not exist yet.
type Job struct {
	campaign.JobSpec
	// Name is derived from the campaign, so that a later command can find the Job.
	Name string
	// WasDeleted is set once FollowLogs has seen that another client deleted the Job.
	WasDeleted bool
	client     *incluster.Client
}

// ForCampaign returns the Job of a campaign that runs in pods. Its client can only create Jobs in
// the namespace and delete this one.
func ForCampaign(m *campaign.Manifest, access *trust.Access) (*Job, error) {
	sum := sha256.Sum256(fmt.Append(nil, m.ID, m.StartTime.UnixNano()))
	j := &Job{JobSpec: *m.Job, Name: fmt.Sprintf("reckon-%x", sum[:5])}
	var err error
	j.client, err = incluster.New(access.RESTConfig(
		trust.AllowedWrite{Verb: "create", Resource: jobs, Name: j.Namespace + "/"},
		trust.AllowedWrite{Verb: "delete", Resource: jobs, Name: j.Namespace + "/" + j.Name},
	))
	return j, err
}

func (j *Job) String() string {
	return fmt.Sprintf("the Job %s/%s on %s", j.Namespace, j.Name, j.KubeContext)
}

// DeleteCommand returns the kubectl command that deletes the Job.
func (j *Job) DeleteCommand() string {
	return fmt.Sprintf("kubectl --context %s -n %s delete job %s", j.KubeContext, j.Namespace, j.Name)
}

func (j *Job) api() dynamic.ResourceInterface {
	return j.client.Dynamic.Resource(batchv1.SchemeGroupVersion.WithResource("jobs")).Namespace(j.Namespace)
}

// Start creates the Job. found is true if it already exists. With keep, the finished Job is not
// deleted automatically.
func (j *Job) Start(ctx context.Context, o WorkOrder, keep bool) (found bool, err error) {
	manifest, err := j.manifest(o, keep)
	if err != nil {
		return false, err
	}
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(manifest)
	if err != nil {
		return false, err
	}
	// Finish the request despite an interrupt, so that we know whether the Job exists.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), responseTimeout)
	defer cancel()
	_, err = j.api().Create(ctx, &unstructured.Unstructured{Object: fields}, metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return false, fmt.Errorf("creating %s: %w", j, err)
	}
	return err != nil, nil
}

func (j *Job) get(ctx context.Context) (*batchv1.Job, error) {
	found, err := j.api().Get(ctx, j.Name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	out := &batchv1.Job{}
	return out, quantity.FromUnstructured(found.Object, out)
}

// removeLimit is how long Remove waits for the Job and its pods to disappear. It covers several
// termination grace periods.
const removeLimit = 3 * time.Minute

// Remove deletes the Job and waits until it and its pods are gone, even if ctx is canceled.
func (j *Job) Remove(ctx context.Context) error {
	var last error
	err := wait.PollUntilContextTimeout(context.WithoutCancel(ctx), jobPollInterval, removeLimit, true,
		func(ctx context.Context) (bool, error) {
			var now *batchv1.Job
			now, last = j.get(ctx)
			if last == nil && now.DeletionTimestamp == nil {
				last = j.api().Delete(ctx, j.Name, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationForeground)})
			}
			return apierrors.IsNotFound(last), nil
		})
	if err != nil {
		return fmt.Errorf("%s still exists (%w); remove it with `%s`", j, cmp.Or(last, err), j.DeleteCommand())
	}
	return nil
}
