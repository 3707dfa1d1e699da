package application

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Names of the script steps.
const (
	stepDependencies = "dependencies"
	// stepNotStarted ends a script whose application does not start. Its error is the reason. Recordings store
	// the name, so it must not change.
	stepNotStarted = "the application does not start"
)

// pollInterval is how often the recorded objects are read.
const pollInterval = 500 * time.Millisecond

// A NotStartedError says why the application, or a workload that it needs, does not start. It ends the script, and
// the run stays valid.
type NotStartedError struct{ Reason string }

func (e *NotStartedError) Error() string { return e.Reason }

// Run calls prepare, starts what the application depends on, and calls script. It ends all of that as soon as a
// pod is known not to start, and records the reason.
func Run(ctx context.Context, st *driver.Driver, sets []*userobjects.Set, prepare, script func(context.Context) error) error {
	watched, cancel := context.WithCancelCause(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		cancel(watchStarts(watched, st))
	}()
	err := st.Steps(watched, []driver.Step{
		{Do: prepare},
		{Do: func(ctx context.Context) error { return enforceBaseline(ctx, st) }},
		{Name: stepDependencies, Do: func(ctx context.Context) error { return startDependencies(ctx, st, sets) }},
		{Do: script},
	})
	cancel(nil)
	<-done
	failure, isNotStarted := errors.AsType[*NotStartedError](errors.Join(context.Cause(watched), err))
	if !isNotStarted || ctx.Err() != nil {
		return err
	}
	st.Recorder.RecordStepStart(stepNotStarted)
	st.Recorder.RecordStepEnd(stepNotStarted, failure)
	return driver.ErrNeverReady
}

// enforceBaseline makes the API server refuse the pods that could reach their node, whoever creates them.
func enforceBaseline(ctx context.Context, st *driver.Driver) error {
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: st.Namespace}}
	patch := client.MergeFrom(ns.DeepCopy())
	ns.Labels = map[string]string{"pod-security.kubernetes.io/enforce": "baseline"}
	return driver.SetUpError("enforcing the Pod Security level baseline", st.Client.Patch(ctx, ns, patch))
}

// startDependencies creates the dependencies of every manifest, and waits until they are ready. watchStarts limits
// that wait.
func startDependencies(ctx context.Context, st *driver.Driver, sets []*userobjects.Set) error {
	for _, set := range sets {
		objects, err := set.ResolveDependencies(ctx, st)
		if err != nil {
			return err
		}
		for _, o := range objects {
			if err := client.IgnoreAlreadyExists(st.Client.Create(ctx, o)); err != nil {
				return &NotStartedError{fmt.Sprintf("the API server refuses %s: %v", userobjects.Title(o), err)}
			}
		}
	}
	if err := st.Recorder.Sync(ctx); err != nil {
		return err
	}
	isStarting := func(w appsv1.Deployment) bool { return w.Status.ReadyReplicas < ptr.Deref(w.Spec.Replicas, 1) } // also fits a StatefulSet
	return st.Poll(ctx, driver.Polling{Interval: pollInterval, Deadline: st.Clock.Now().Add(driver.MaxApplicationWait),
		Timeout: func() error { return &NotStartedError{"the workloads that it needs did not become ready"} }},
		func() (bool, error) {
			all := slices.Concat(driver.LatestObjects[appsv1.Deployment](st, recording.ResourceDeployments),
				driver.LatestObjects[appsv1.Deployment](st, recording.ResourceStatefulSets))
			return !slices.ContainsFunc(all, isStarting), nil
		})
}

// whyNotStarted returns the recorded reason why the application did not start, or "".
func whyNotStarted(set *series.Set) string {
	for _, step := range set.Steps {
		if step.Name == stepNotStarted {
			return step.Error
		}
	}
	return ""
}

// withholdAnswers makes every guard inconclusive in a run whose application did not start.
func withholdAnswers(out *judge.Prediction) {
	measure := out.MeasureApplication
	out.MeasureApplication = func(set *series.Set) *judge.ApplicationResult {
		if why := whyNotStarted(set); why != "" {
			return &judge.ApplicationResult{NotStarted: why}
		}
		return measure(set)
	}
	for i, g := range out.Guards {
		out.Guards[i].InconclusiveReason = func(set *series.Set) string {
			if why := whyNotStarted(set); why != "" {
				return stepNotStarted + ": " + why
			} else if g.InconclusiveReason != nil {
				return g.InconclusiveReason(set)
			}
			return ""
		}
		out.Guards[i].SkipReason = func(set *series.Set) string {
			if whyNotStarted(set) != "" || g.SkipReason == nil {
				return ""
			}
			return g.SkipReason(set)
		}
		out.Guards[i].IsReasonLasting = func(set *series.Set) bool {
			return whyNotStarted(set) != "" || g.IsReasonLasting != nil && g.IsReasonLasting(set)
		}
	}
}
