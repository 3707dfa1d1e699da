package moves

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
)

// Evict is the name of the move that evicts pods.
const Evict = "evict"

const evictExample = "evict 3"

var evictMove = &Definition{
	Syntax: Syntax[Move]{Name: Evict, Group: GroupPod, Example: evictExample, Pattern: ` [0-9]+( ?%)?( (pods?|of))*( (canary|stable)( pods?)?)?`,
		Help:   "requests each pod's eviction once, with PodDisruptionBudgets in force; also `evict 50% stable` (rounded up)",
		IsSet:  func(m *Move) bool { return m.Evict != nil && !m.EvictsIstiod() },
		Parse:  func(m *Move, args []string) error { return parseSelection(&m.Evict, args, evictExample) },
		Format: func(m Move) string { return strings.TrimSpace(Evict + " " + m.Evict.String()) },
		Check: func(m Move) error {
			p := *m.Evict
			p.Role = cmp.Or(p.Role, RoleStable) // the role is optional
			return cmp.Or(p.check(), ErrorIf(p.Count < 1 && p.Percent == 0, "evict: specify at least 1 pod, as in %q", evictExample))
		}},
	Writes: WritesEvictions, Perform: (*Target).evict,
}

// evict requests the eviction of the selected pods one after another, and retries none.
func (t *Target) evict(ctx context.Context, m Move) error {
	pods, err := t.PodsToEvict(ctx, *m.Evict)
	if err != nil {
		return err
	}
	fault := t.Driver.Recorder.RecordInjection(m.String())
	defer fault.RecordEnd()
	for _, pod := range pods {
		response, err := RequestEviction(ctx, t.Driver, pod.Namespace, pod.Name)
		if err != nil {
			return err
		}
		response.RecordOn(fault)
	}
	return nil
}

// AwaitBudgets waits until each PodDisruptionBudget has counted the given number of healthy pods. Until
// then, the API server decides on evictions from an outdated status.
func (t *Target) AwaitBudgets(ctx context.Context, healthy int) error {
	isOutdated := func(b policyv1.PodDisruptionBudget) bool {
		return b.Status.ObservedGeneration < b.Generation || int(b.Status.CurrentHealthy) != healthy || len(b.Status.DisruptedPods) > 0
	}
	return t.Driver.Poll(ctx, driver.Polling{
		Interval: readinessPollInterval, Deadline: t.Driver.Clock.Now().Add(readinessTimeout),
		Timeout: func() error {
			return fmt.Errorf("waiting for the PodDisruptionBudgets to count %d healthy pods: %w", healthy, driver.ErrNotReached)
		},
	}, func() (bool, error) {
		budgets, err := t.Driver.TypedClient.PolicyV1().PodDisruptionBudgets(t.Driver.Namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, fmt.Errorf("listing PodDisruptionBudgets: %w", err)
		}
		return !slices.ContainsFunc(budgets.Items, isOutdated), nil
	})
}

// PodsToEvict returns the selected pods of the workload, by name. Without a role it selects among all.
func (t *Target) PodsToEvict(ctx context.Context, selection PodSelection) (pods []corev1.Pod, err error) {
	if selection.Role == "" {
		pods, err = t.Pods(ctx)
	} else {
		pods, err = t.PodsInRole(ctx, selection.Role)
	}
	return pods[:selection.OutOf(len(pods))], err
}

// An EvictionResponse is the API server's response to the eviction of one pod.
type EvictionResponse struct {
	Pod string
	// Code is the HTTP status: 201 if the pod is evicted, 429 if a PodDisruptionBudget forbids it.
	Code int
	// Reason explains a refusal.
	Reason string
}

// RequestEviction sends one eviction request, with the pod's own grace period. A refusal is not an
// error. A refusal by an exhausted PDB has no Retry-After header, so client-go does not retry it.
func RequestEviction(ctx context.Context, d *driver.Driver, namespace, pod string) (EvictionResponse, error) {
	err := d.TypedClient.PolicyV1().Evictions(namespace).Evict(ctx, &policyv1.Eviction{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: pod},
	})
	if err == nil {
		return EvictionResponse{Pod: pod, Code: http.StatusCreated}, nil
	}
	var refusal apierrors.APIStatus
	if !errors.As(err, &refusal) {
		return EvictionResponse{}, fmt.Errorf("evicting pod %s: %w", pod, err)
	}
	status := refusal.Status()
	if status.Details != nil && len(status.Details.Causes) > 0 {
		status.Message = status.Details.Causes[0].Message
	}
	return EvictionResponse{pod, int(status.Code), status.Message}, nil
}

// RecordOn records an eviction or its refusal by a PDB as an effect of the fault. The status 500 is
// the refusal for a pod with more than one PDB.
func (r EvictionResponse) RecordOn(fault *recorder.InjectedFault) {
	if slices.Contains([]int{http.StatusCreated, http.StatusTooManyRequests, http.StatusInternalServerError}, r.Code) {
		fault.RecordEffect("%s", r)
	}
}

func (r EvictionResponse) String() string {
	if r.Code == http.StatusCreated {
		return "evicted pod " + r.Pod
	}
	return fmt.Sprintf("the eviction of pod %s was refused (%d): %s", r.Pod, r.Code, r.Reason)
}
