package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// analysisPatches holds the merge patch that ends an AnalysisRun or an Experiment with each outcome.
// One that is terminated before it fails counts as successful.
var analysisPatches = map[rollouts.MoveKind]string{
	rollouts.MoveAnalysisPasses:       `{"spec":{"terminate":true}}`,
	rollouts.MoveAnalysisFails:        `{"status":{"phase":"Failed","message":"failed by Reckon"}}`,
	rollouts.MoveAnalysisErrors:       `{"status":{"phase":"Error","message":"error set by Reckon"}}`,
	rollouts.MoveAnalysisInconclusive: `{"status":{"phase":"Inconclusive","message":"made inconclusive by Reckon"}}`,
}

// positionByRunType maps the rollout-type label of an AnalysisRun to its position.
var positionByRunType = map[string]rollouts.AnalysisPosition{
	v1alpha1.RolloutTypeStepLabel:          rollouts.PositionStep,
	v1alpha1.RolloutTypeBackgroundRunLabel: rollouts.PositionBackground,
	v1alpha1.RolloutTypePrePromotionLabel:  rollouts.PositionPrePromotion,
	v1alpha1.RolloutTypePostPromotionLabel: rollouts.PositionPostPromotion,
}

// runningAnalyses holds the AnalysisRuns and Experiments of a namespace that have not been ended.
type runningAnalyses struct {
	runs       map[rollouts.AnalysisPosition][]client.Object
	experiment *v1alpha1.Experiment
}

func listRunningAnalyses(ctx context.Context, st *driver.Driver) (out runningAnalyses, err error) {
	runs, experiments := &v1alpha1.AnalysisRunList{}, &v1alpha1.ExperimentList{}
	for _, list := range []client.ObjectList{runs, experiments} {
		if err := st.Client.List(ctx, list, client.InNamespace(st.Namespace)); err != nil {
			return out, fmt.Errorf("listing AnalysisRuns and Experiments: %w", err)
		}
	}
	for i := range experiments.Items {
		if e := &experiments.Items[i]; e.Status.Phase == v1alpha1.AnalysisPhaseRunning && !e.Spec.Terminate {
			out.experiment = e
		}
	}
	out.runs = map[rollouts.AnalysisPosition][]client.Object{}
	for i := range runs.Items {
		run := &runs.Items[i]
		position := positionByRunType[run.Labels[v1alpha1.RolloutTypeLabel]]
		if out.experiment != nil && metav1.IsControlledBy(run, out.experiment) {
			position = rollouts.PositionExperiment
		}
		if position != "" && !run.Status.Phase.Completed() && !run.Spec.Terminate {
			out.runs[position] = append(out.runs[position], run)
		}
	}
	return out, nil
}

// hasRequiredAnalysis reports whether the running Experiment ends when its analyses do.
func (r runningAnalyses) hasRequiredAnalysis() bool {
	return slices.ContainsFunc(r.experiment.Spec.Analyses, func(a v1alpha1.ExperimentAnalysisTemplateRef) bool {
		return a.RequiredForCompletion
	})
}

// targets returns the objects to patch to end the analysis at a position. An Experiment stands in for
// the analyses that it does not have, and is terminated if nothing else would end it.
func (r runningAnalyses) targets(position rollouts.AnalysisPosition, outcome rollouts.MoveKind) []client.Object {
	out, e := r.runs[position], r.experiment
	if position == rollouts.PositionExperiment && e != nil && (len(e.Spec.Analyses) == 0 ||
		outcome == rollouts.MoveAnalysisPasses && e.Spec.Duration == "" && !r.hasRequiredAnalysis()) {
		return append(slices.Clip(out), e)
	}
	return out
}

// end ends the analysis at the first of the positions that has one, and reports whether it found one.
func (r runningAnalyses) end(ctx context.Context, st *driver.Driver, outcome rollouts.MoveKind,
	positions []rollouts.AnalysisPosition) (bool, error) {
	for _, position := range positions {
		targets := r.targets(position, outcome)
		for _, o := range targets {
			if err := st.Client.Patch(ctx, o, client.RawPatch(types.MergePatchType, []byte(analysisPatches[outcome]))); err != nil {
				return false, fmt.Errorf("ending the %s analysis %s: %w", position, o.GetName(), err)
			}
		}
		if len(targets) > 0 {
			return true, nil
		}
	}
	return false, nil
}

// EndAnalysis ends a running analysis with an outcome such as rollouts.MoveAnalysisFails, and reports
// whether there was one. Without a position, it ends the analysis that blocks the update, or else
// the background analysis. It needs no prediction.
func EndAnalysis(ctx context.Context, st *driver.Driver, outcome rollouts.MoveKind, position rollouts.AnalysisPosition) (bool, error) {
	running, err := listRunningAnalyses(ctx, st)
	if err != nil {
		return false, err
	}
	return running.end(ctx, st, outcome, position.Candidates())
}

// PassBlockingAnalysis passes the analysis that the update waits for, and reports whether there was
// one. It leaves the analysis running if isHeld is true for its position, which means that a later
// move ends it. An Experiment that ends after its duration runs that long. Call it whenever the Rollout
// is idle, and wait again if it returns true.
func PassBlockingAnalysis(ctx context.Context, st *driver.Driver, isHeld func(rollouts.AnalysisPosition) bool) (bool, error) {
	running, err := listRunningAnalyses(ctx, st)
	if err != nil {
		return false, err
	}
	timed := running.experiment != nil && running.experiment.Spec.Duration != "" && !running.hasRequiredAnalysis()
	positions := slices.DeleteFunc(rollouts.AnalysisPositions(), func(p rollouts.AnalysisPosition) bool {
		return p == rollouts.PositionBackground || p == rollouts.PositionExperiment && timed || isHeld(p)
	})
	return running.end(ctx, st, rollouts.MoveAnalysisPasses, positions)
}

// isExperimentPod reports whether a pod belongs to an Experiment. Such a pod has the labels of the
// stable or canary pods, but only a Rollout names its ReplicaSets after the pod template hash.
func isExperimentPod(hash, replicaSet string) bool {
	return hash != "" && replicaSet != "" && !strings.HasSuffix(replicaSet, "-"+hash)
}

// belongsToExperiment reports whether a ReplicaSet or a pod belongs to an Experiment.
func belongsToExperiment(v *series.ObjectView) bool {
	owners := v.Metadata.OwnerReferences
	return ControllerOwnerName(owners, "Experiment") != "" ||
		isExperimentPod(v.Metadata.Labels[hashLabel], ControllerOwnerName(owners, "ReplicaSet"))
}

// readyExperimentPods makes the pods of Experiments ready as soon as they run, whatever the script
// does to the Rollout's pods.
func readyExperimentPods(st *driver.Driver) {
	if st.Readiness == nil {
		return
	}
	st.Readiness.AlwaysReady(func(pod *corev1.Pod) bool {
		owner := metav1.GetControllerOf(pod)
		return owner != nil && isExperimentPod(pod.Labels[hashLabel], owner.Name)
	})
}
