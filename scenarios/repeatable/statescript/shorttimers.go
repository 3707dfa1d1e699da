package statescript

import (
	"context"
	"slices"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// Some timers of the controller last seconds, and would expire during whichever move is then running: the
// default scale-down delays, the retries after an error, and the polling of a Job.

func isNear(at, now time.Time) bool { return at.Sub(now).Round(time.Hour) == 0 }

// holdShortTimer extends one such timer to an hour, or waits for it if its Job has finished. It reports
// whether it found one.
func (s *session) holdShortTimer(ctx context.Context) (bool, error) {
	now := s.Clock.Now()
	for _, hold := range []func(context.Context, time.Time) (bool, error){
		s.endJobPod, s.holdScaleDown, s.holdMeasurements, s.holdStepPlugin, s.awaitJobResult,
	} {
		if held, err := hold(ctx, now); held || err != nil {
			return held, err
		}
	}
	return false, nil
}

func (s *session) holdScaleDown(ctx context.Context, now time.Time) (bool, error) {
	for _, rs := range inStableOrder[appsv1.ReplicaSet](s, recording.ResourceReplicaSets) {
		at, err := time.Parse(time.RFC3339, rs.Annotations[recording.ScaleDownDeadlineAnnotation])
		if err == nil && at.After(now) && isNear(at, now) {
			patch := nested(now.Add(time.Hour).UTC().Format(time.RFC3339), timerFields[kindReplicaSet][0]...)
			return true, s.mergePatch(ctx, kindReplicaSet, rs.Name, patch, false)
		}
	}
	return false, nil
}

// latestMeasurements returns the latest measurement of each metric that is not complete.
func latestMeasurements(run *v1alpha1.AnalysisRun) (out []*v1alpha1.Measurement) {
	for _, result := range run.Status.MetricResults {
		if n := len(result.Measurements); n > 0 && !result.Phase.Completed() && !run.Status.Phase.Completed() {
			out = append(out, &result.Measurements[n-1])
		}
	}
	return out
}

// retriesOf returns the times from which the controller derives when it repeats or resumes a measurement.
func retriesOf(run *v1alpha1.AnalysisRun) (out []*metav1.Time) {
	for _, m := range latestMeasurements(run) {
		if m.Phase == v1alpha1.AnalysisPhaseError && m.FinishedAt != nil {
			out = append(out, m.FinishedAt)
		} else if m.ResumeAt != nil && !m.Phase.Completed() {
			out = append(out, m.ResumeAt)
		}
	}
	return out
}

func (s *session) holdMeasurements(ctx context.Context, now time.Time) (bool, error) {
	for _, run := range inStableOrder[v1alpha1.AnalysisRun](s, recording.ResourceAnalysisRuns) {
		run = run.DeepCopy()
		near := lists.Filter(retriesOf(run), func(at *metav1.Time) bool { return isNear(at.Time, now) })
		if len(near) == 0 || slices.ContainsFunc(latestMeasurements(run), s.awaitsFinishedJob) {
			continue
		}
		for _, at := range near {
			at.Time = now.Add(time.Hour)
		}
		patch := Manifest{"status": Manifest{"metricResults": run.Status.MetricResults}}
		return true, s.mergePatch(ctx, kindAnalysisRun, run.Name, patch, false)
	}
	return false, nil
}

func (s *session) holdStepPlugin(ctx context.Context, now time.Time) (bool, error) {
	ro := s.rollout().DeepCopy()
	if ro == nil {
		return false, nil
	}
	for _, p := range ro.Status.Canary.StepPluginStatuses {
		if p.Phase == v1alpha1.StepPluginPhaseError && p.UpdatedAt != nil && isNear(p.UpdatedAt.Time, now) {
			p.UpdatedAt.Time = now.Add(time.Hour)
			canary := Manifest{"stepPluginStatuses": ro.Status.Canary.StepPluginStatuses}
			patch := Manifest{"status": Manifest{"canary": canary}}
			return true, s.mergePatch(ctx, KindRollout, ro.Name, patch, true)
		}
	}
	return false, nil
}

// awaitsFinishedJob reports whether the controller has yet to read the result of a measurement's Job.
func (s *session) awaitsFinishedJob(m *v1alpha1.Measurement) bool {
	isItsJob := func(job *batchv1.Job) bool {
		return job.Name == m.Metadata["job-name"] && isFinishedJob(job)
	}
	return m.ResumeAt != nil && !m.Phase.Completed() &&
		slices.ContainsFunc(recordedObjects[batchv1.Job](s, resourceJobs), isItsJob)
}

// awaitJobResult waits for the poll that reads the result of a Job. Whether the first poll already finds it
// is a race.
func (s *session) awaitJobResult(ctx context.Context, now time.Time) (bool, error) {
	for _, run := range recordedObjects[v1alpha1.AnalysisRun](s, recording.ResourceAnalysisRuns) {
		for _, m := range lists.Filter(latestMeasurements(run), s.awaitsFinishedJob) {
			if end := m.ResumeAt.Add(wakeUpTime); now.Before(end) && isNear(end, now) {
				return true, s.Sleep(ctx, end.Sub(now))
			}
		}
	}
	return false, nil
}
