package livewatch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// Run holds the settings for recording and judging a Rollout on the user's own cluster.
type Run struct {
	Site
	// Drill and Cell name the run in its recording.
	Drill, Cell string
	// ArgoRolloutsVersion is the release of Argo Rollouts.
	ArgoRolloutsVersion string
	// ProductionReplicas is the replica count in production, or 0 if it is not set.
	ProductionReplicas int
	GuardLimits        map[string]float64
	Gate               judge.Gate
	ResultsDir         string
	// ReckonVersion is written to the recording header.
	ReckonVersion string
	// Logf prints a progress message.
	Logf func(format string, args ...any)
}

// rawFile is the temporary recording of the whole namespace. Judge extracts the Rollout's part from
// it.
const rawFile = "witnessed.jsonl.zst"

// CreateRunDir creates the run's directory.
func (r Run) CreateRunDir() (engine.RunDir, error) {
	cell := plan.Cell{
		Name: r.Cell, Drill: r.Drill, Scenario: rolloutscript.Scenario.Name, Provider: cluster.ExistingClusterDescription.Name,
		GuardLimits: r.GuardLimits, Gate: r.Gate, Repetitions: 1,
		Params: json.RawMessage("{}"), Versions: map[string]string{scenario.ArgoRollouts: r.ArgoRolloutsVersion},
	}
	return engine.NewRunDir(r.ResultsDir, engine.RunPlan{Repetition: 1, Cell: cell}, r.Clock.Now())
}

// RawRecordingPath returns the path of the temporary recording of the whole namespace.
func RawRecordingPath(dir engine.RunDir) string { return dir.FilePath(rawFile) }

// Judge infers the moves made on a Rollout, writes them as a regular recording and judges it. The
// error wraps infer.ErrNoMoves if nothing happened.
func (r Run) Judge(dir engine.RunDir, t *NamespaceRecorder, name string) (report.RunData, error) {
	story, err := infer.InferFromRecording(t.open, t.base, r.Namespace, name, r.ArgoRolloutsVersion)
	if err != nil {
		return report.RunData{}, err
	}
	story.Params.LiveRollout.UnrecordedResources, story.Params.ProductionReplicas = t.SkipReasonByResource, r.ProductionReplicas
	return r.recordAndJudge(dir, t, rolloutscript.Scenario.Name, story.Params, func(w *recording.Writer) error {
		return story.WriteRecording(t.open, r.Namespace, name, w)
	})
}

// recordAndJudge writes the run's final recording, judges it, writes the reports and deletes the
// temporary recording of the namespace.
func (r Run) recordAndJudge(dir engine.RunDir, t *NamespaceRecorder, scenarioName string, params any,
	writeRecords func(*recording.Writer) error) (report.RunData, error) {
	if err := r.record(dir, t, scenarioName, params, writeRecords); err != nil {
		return report.RunData{}, err
	}
	run, err := engine.Judge(dir, engine.PredictFromHeader)
	if err != nil {
		return report.RunData{}, err
	}
	return run, errors.Join(engine.WriteReports(dir, run), dir.UpdateLatestSymlink(), os.Remove(t.path))
}

// record writes the run's final recording in the same format as a scripted run of the named scenario,
// so that the same judge can evaluate it. of holds the scenario's parameters, and facts writes the
// records.
func (r Run) record(dir engine.RunDir, t *NamespaceRecorder, scenarioName string, of any, facts func(*recording.Writer) error) error {
	params, err := json.Marshal(of)
	if err != nil {
		return err
	}
	f, err := os.Create(dir.FilePath(engine.RecordingFile))
	if err != nil {
		return fmt.Errorf("creating the recording: %w", err)
	}
	defer f.Close()
	w, err := recording.NewWriter(f, recording.Header{
		RunID: filepath.Base(string(dir)), Drill: r.Drill, Cell: r.Cell, Repetition: 1, Scenario: scenarioName, Params: params,
		Guards: r.GuardLimits, GateModes: map[string]string{"claims": r.Gate.Claims, "guards": r.Gate.Guards},
		Components: []recording.Component{
			{Name: scenario.Kubernetes, Version: t.KubernetesVersion, Source: cluster.ExistingClusterDescription.Name},
			{Name: scenario.ArgoRollouts, Version: r.ArgoRolloutsVersion, Source: cluster.ExistingClusterDescription.Name},
		},
		Cluster: recording.Cluster{
			Provider: cluster.ExistingClusterDescription.Name, Fidelity: r.fidelity(),
			Capabilities: []string{string(cluster.CapabilityObserveOnly)},
			Properties:   map[string]string{"context": r.Access.Context, "server": r.Access.Server, "kube-system": r.Access.KubeSystemUID},
		},
		StartTime: t.base, ReckonVersion: r.ReckonVersion,
	})
	if err != nil {
		return err
	}
	return errors.Join(facts(w), f.Sync())
}

// idlePeriod is how long a finished Rollout must stay unchanged before Watch returns.
const idlePeriod = 5 * time.Second

// Watch records changes that other clients make to a Rollout until it has finished or ctx ends, and
// judges them.
func (r Run) Watch(ctx context.Context, name string) (engine.RunDir, report.RunData, error) {
	return r.withRecorder(ctx, func(ctx context.Context, dir engine.RunDir, t *NamespaceRecorder) (report.RunData, error) {
		live := t.TrackRollout(r.Namespace, name)
		err := r.CheckRolloutExists(t, name)
		if err == nil {
			r.Logf("watching %s/%s on %s", r.Namespace, name, r.Access.Context)
			err = r.await(ctx, t, live)
		}
		if err = errors.Join(err, t.Close(ctx)); err != nil {
			return report.RunData{}, err
		}
		return r.Judge(dir, t, name)
	})
}

// withRecorder creates the run's directory, starts recording the namespace and calls watch, which
// must close the recorder. The directory is removed if watch returns no verdict.
func (r Run) withRecorder(ctx context.Context,
	watch func(context.Context, engine.RunDir, *NamespaceRecorder) (report.RunData, error)) (dir engine.RunDir, out report.RunData, err error) {
	if dir, err = r.CreateRunDir(); err != nil {
		return "", out, err
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	t, err := r.StartRecording(ctx, RawRecordingPath(dir), fail)
	if err == nil {
		out, err = watch(ctx, dir, t)
	}
	if out.Verdict.Outcome == "" {
		err = errors.Join(err, os.RemoveAll(string(dir)))
	}
	return dir, out, err
}

// await prints each observed action and returns when the Rollout has finished or ctx ends.
func (r Run) await(ctx context.Context, t *NamespaceRecorder, live *infer.LiveTracker) error {
	tick := r.Clock.NewTicker(time.Second)
	defer tick.Stop()
	states, reported, over := 0, 0, false
	for since := t.Elapsed(); !over || t.Elapsed()-since < idlePeriod; {
		select {
		case <-ctx.Done():
			return t.Err()
		case <-tick.C():
		}
		n := live.Len()
		if n == states {
			continue
		}
		states, since = n, t.Elapsed()
		reader, err := live.Replay()
		if err != nil {
			return err
		}
		acts := reader.Moves()
		for ; reported < len(acts) && acts[reported].IsResolved(); reported++ {
			r.Logf("%s", acts[reported])
		}
		story, err := reader.InferScript(r.ArgoRolloutsVersion, t.base, t.Elapsed())
		over = err == nil && story.Finished && (story.StopReason == "" || live.HasEnded())
	}
	return nil
}

// CheckRolloutExists returns an error with suggestions if the named Rollout does not exist.
func (s Site) CheckRolloutExists(t *NamespaceRecorder, name string) error {
	if _, there := t.LatestObject(recording.ResourceRollouts, s.Namespace, name); there {
		return nil
	}
	if _, there := t.LatestObject(deployments.GroupResource().String(), s.Namespace, name); there {
		return fmt.Errorf("%s/%s is a Deployment; on an existing cluster, Reckon supports only Rollouts", s.Namespace, name)
	}
	var names []string
	for _, s := range t.Objects(recording.ResourceRollouts, s.Namespace) {
		names = append(names, s.Name)
	}
	there := "the namespace has no Rollouts"
	if len(names) > 0 {
		there = "available Rollouts: " + strings.Join(names[:min(len(names), 10)], ", ")
	}
	return fmt.Errorf("%s has no Rollout %s in %s%s; %s", s.Access.Context, name, s.Namespace, suggest.DidYouMean(name, names), there)
}
