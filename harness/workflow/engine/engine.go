// Package engine runs one cell: it starts a cluster and the components, records while the script
// runs, tears everything down and judges the recording. It does not depend on a test framework.
package engine

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/workflow/plan"
)

// Engine runs a cell's scenario on a test cluster, records what happens and judges the recording. Set
// its exported fields before the first run.
type Engine struct {
	// ResultsDir is the root of the results. Each run gets a directory below ResultsDir/runs.
	ResultsDir string
	// CampaignID is the ID of the runs' campaign, if any.
	CampaignID string
	Builder    *toolchain.Builder
	// ProviderFor returns the cluster provider for a cell; see package providers.
	ProviderFor func(cell plan.Cell, parts Artifacts) (cluster.Provider, error)
	Clock       clock.WithTicker
	// KeepCluster keeps a run's cluster up after recording, until the context ends. Run blocks
	// meanwhile, because the controllers are child processes.
	KeepCluster bool
	// Disturbances are faults to inject into every run's cluster while the scenario runs.
	Disturbances []Disturbance
	// HostPodName identifies the pod that Reckon itself runs in, if any.
	HostPodName string
	// ReckonVersion is written to recording headers.
	ReckonVersion string
	OnProgress    func(Progress)

	clusters clusterPool
	// probedPlugins holds each argorollouts.Plugin that is known to start.
	probedPlugins sync.Map
}

// RegisterUpcomingCells declares the cells that will run, so that a shared cluster is removed after the
// last run that can use it.
func (e *Engine) RegisterUpcomingCells(cells []plan.Cell) { e.clusters.expect(cells) }

// ExpectMoreCells sets whether shared clusters outlast the registered cells, because others may follow.
func (e *Engine) ExpectMoreCells(expectsMore bool) { e.clusters.setExpectsMore(expectsMore) }

// Close removes the shared clusters. Call it once, after all runs have finished. The error is a
// *cluster.CleanupError.
func (e *Engine) Close(ctx context.Context) error { return e.clusters.close(ctx) }

// Progress is one progress message of a run.
type Progress struct {
	Cell       string
	Repetition int
	Text       string
	// WaitsForUser reports that the run does not continue until the user acts on Text.
	WaitsForUser bool
	// StartsOrRemovesCluster reports that Text announces the start or the removal of a cluster.
	StartsOrRemovesCluster bool
}

// ErrInvalidRun marks a failure of the test environment, as opposed to the component under test.
var ErrInvalidRun = errors.New("invalid run")

// AbortError reports that an interrupt or a time limit ended a run.
type AbortError struct{ Cause error }

func (e *AbortError) Error() string { return "aborted: " + e.Cause.Error() }
func (e *AbortError) Unwrap() error { return e.Cause }

// RunResult is a finished run's directory and verdict.
type RunResult struct {
	Dir RunDir
	Run report.RunData
	// Namespace held the run's objects.
	Namespace string
	// CleanupErr is set if the teardown left something behind.
	CleanupErr error
}

// NeedsRepeat reports whether load or a timeout spoiled the run, so that it has to be repeated alone. r may be nil.
func (r *RunResult) NeedsRepeat() bool {
	return r != nil && r.Run.Verdict.NeedsRepeat && r.CleanupErr == nil
}

// Run runs one repetition of a cell. If the environment fails, the fault is recorded and the
// verdict is invalid. Run returns an error if there is no verdict at all, as after a bad plan, a
// failed build or an abort.
func (e *Engine) Run(ctx context.Context, cell plan.Cell, parts Artifacts, repetition int) (*RunResult, error) {
	s, params, err := cell.LoadScenario()
	if err != nil {
		return nil, err
	}
	if err := restoreWithheld(cell, params); err != nil {
		return nil, err
	}
	dir, err := NewRunDir(e.ResultsDir, RunPlan{e.CampaignID, repetition, cell}, e.Clock.Now())
	if err != nil {
		return nil, err
	}
	r := &run{engine: e, cell: cell, parts: parts, scenario: s, params: params, dir: dir, repetition: repetition,
		seed: int64(rand.Uint32()), on: cluster.CapabilitiesOf(cell.Provider)}
	r.runtime = r.newRuntime()
	err = r.runOnCluster(ctx)
	if err := e.clusters.runFinished(context.WithoutCancel(ctx), cell, r.announceRemoval); err != nil {
		r.progressf("removing the cluster failed and will be retried: %v", err)
	}
	out := &RunResult{Dir: dir, Namespace: r.namespace, CleanupErr: cleanupOf(err)}
	switch {
	case r.aborted != nil:
		return out, &AbortError{r.aborted}
	case err != nil && !errors.Is(err, ErrInvalidRun) && out.CleanupErr == nil:
		return out, err
	}
	if out.Run, err = Judge(dir, PredictFromHeader); err != nil {
		return out, r.markUnreadable(out, err)
	}
	if out.NeedsRepeat() {
		cell.Repetitions = 1
		e.clusters.expect([]plan.Cell{cell})
	}
	if err := WriteReports(dir, out.Run); err != nil {
		r.progressf("%s; writing the report failed: %v", report.HeadlineOf(out.Run.Verdict).Label(), err)
		return out, err
	}
	r.progressf("%s: see %s", report.HeadlineOf(out.Run.Verdict).Label(), dir.FilePath(HTMLFile))
	return out, dir.UpdateLatestSymlink()
}

// ImportRun judges a recording from another machine and stores it as a run of the cell.
func (e *Engine) ImportRun(cell plan.Cell, repetition int, recorded []byte) (*RunResult, error) {
	run, err := judgeStream(bytes.NewReader(recorded), PredictFromHeader)
	if err == nil {
		err = CheckRunMatchesCell(run, cell, repetition)
	}
	if err != nil {
		return nil, fmt.Errorf("its recording cannot be judged: %w", err)
	}
	dir, err := NewRunDir(e.ResultsDir, RunPlan{e.CampaignID, repetition, cell}, e.Clock.Now())
	if err == nil {
		err = atomicfile.WriteFile(dir.FilePath(RecordingFile), recorded)
	}
	if err != nil {
		return nil, err
	}
	return &RunResult{Dir: dir, Run: run}, errors.Join(WriteReports(dir, run), dir.UpdateLatestSymlink())
}

// CheckRunMatchesCell returns an error unless run is the given repetition of the given cell.
func CheckRunMatchesCell(run report.RunData, cell plan.Cell, repetition int) error {
	if h := run.Header; h.Cell != cell.Name || h.Repetition != repetition {
		return fmt.Errorf("found run %d of %s, expected run %d of %s", h.Repetition, h.Cell, repetition, cell.Name)
	}
	return nil
}

// markUnreadable gives an invalid verdict to a run whose recording cannot be read, for example
// because the disk filled up.
func (r *run) markUnreadable(out *RunResult, cause error) error {
	if r.fault != nil {
		cause = fmt.Errorf("%w; as a result, %w", r.fault, cause)
	}
	v := judge.UnreadableVerdict(r.header(), cause.Error())
	out.Run = report.RunData{Header: r.header(), Verdict: v, ChangedParams: changedParams(r.header())}
	_ = WriteReports(out.Dir, out.Run) // The error is ignored, so that the caller gets the verdict even if the disk is full.
	return nil
}

// cleanupOf returns the *cluster.CleanupError in err, which names resources that could not be removed,
// or nil if there is none.
func cleanupOf(err error) error {
	if left := cluster.AsCleanupError(err); left != nil {
		return left
	}
	return nil // a nil *CleanupError would be a non-nil error
}

// run holds the state of one repetition in progress.
type run struct {
	engine     *Engine
	cell       plan.Cell
	parts      Artifacts
	scenario   scenario.Scenario
	params     any
	dir        RunDir
	repetition int
	// seed initializes the random numbers of the simulated proxies. It differs between repetitions,
	// because the statistical tolerances of predictions (one false failure in a thousand runs) assume
	// independent runs.
	seed int64

	// on lists what the cluster supports, such as real kubelets. runtime starts the controllers,
	// either as local processes or as pods.
	on      cluster.Capabilities
	runtime componentRuntime
	cluster cluster.Cluster
	// lease is the cluster pool's entry for the cluster that this run shares with others. It is nil if
	// the run has its own cluster.
	lease *sharedCluster
	// prometheus is nil unless the run uses Prometheus and has started it.
	prometheus driver.Prometheus
	// cpuWait reads recording.CPUWaitMetric while the run is recorded.
	cpuWait func() time.Duration
	// namespace holds the drill's objects.
	namespace string
	base      time.Time
	// fault is the reason why the run is invalid, or nil.
	fault error
	// aborted is the reason why the run was canceled, or nil.
	aborted error
}

func (r *run) progressf(format string, args ...any) {
	r.engine.OnProgress(Progress{Cell: r.cell.Name, Repetition: r.repetition, Text: fmt.Sprintf(format, args...)})
}

// announceCluster reports that a cluster is about to be started or removed.
func (r *run) announceCluster(text string) {
	r.engine.OnProgress(Progress{Cell: r.cell.Name, Repetition: r.repetition, Text: text, StartsOrRemovesCluster: true})
}

func (r *run) announceRemoval() { r.announceCluster("removing the cluster") }

// runOnCluster acquires a cluster, runs and records the scenario on it, and releases the cluster.
func (r *run) runOnCluster(ctx context.Context) (err error) {
	r.base = r.engine.Clock.Now()
	provider, err := r.engine.ProviderFor(r.cell, r.parts)
	if err != nil {
		return err
	}
	if r.cluster, err = r.up(ctx, provider); err != nil {
		r.aborted = context.Cause(ctx)
		return r.invalidBeforeRecording(fmt.Errorf("starting the cluster: %w", err))
	}
	defer func() { err = errors.Join(err, r.releaseCluster(ctx)) }()
	err = r.record(ctx)
	if r.engine.KeepCluster && r.aborted == nil {
		r.engine.OnProgress(Progress{Cell: r.cell.Name, Repetition: r.repetition, WaitsForUser: true,
			Text: "the cluster stays up until Ctrl-C: export KUBECONFIG=" + r.cluster.Kubeconfig()})
		<-ctx.Done()
	}
	return err
}

// up starts a cluster for this run alone, or gets one from the pool of shared clusters. It also
// chooses the run's namespace.
func (r *run) up(ctx context.Context, provider cluster.Provider) (cluster.Cluster, error) {
	up := func(ctx context.Context) (cluster.Cluster, error) {
		r.announceCluster("starting a cluster with Kubernetes " + r.cell.Versions[scenario.Kubernetes])
		c, err := provider.Up(ctx, cluster.Options{Nodes: r.cell.Nodes, Labels: map[string]string{"run": string(r.dir)},
			NodeMonitoring: r.cell.NodeMonitoring, MinimalControllers: r.scenario.MinimalControllers,
			IsIsolated: r.cell.RunsRealImages, StartFailureLogDir: r.dir.FilePath(LogDir)})
		if err != nil {
			return nil, err
		}
		if err := r.runtime.setUpCluster(ctx, c); err != nil {
			r.cluster = c // saveLogs needs r.cluster.
			return nil, errors.Join(err, r.saveLogs(ctx), down(context.Background(), c))
		}
		return c, nil
	}
	r.namespace = ownNamespace
	if !r.shares() {
		return up(ctx)
	}
	r.namespace = r.sharedNamespace()
	shared := r.engine.clusters.acquire(r.cell)
	c, err := r.engine.clusters.running(ctx, shared, up)
	if err != nil {
		r.engine.clusters.release(shared, false)
		return nil, err
	}
	r.lease = shared
	return c, nil
}

// shares reports whether the run uses a cluster together with other runs. It does not if any injected
// fault is unsafe on a shared cluster, or if its local controllers are kept for the user's experiments.
func (r *run) shares() bool {
	keepsProcesses := r.engine.KeepCluster && !r.on.Has(cluster.CapabilityKubelet) && len(r.controllers()) > 0
	return r.cell.SharesCluster && !keepsProcesses &&
		!slices.ContainsFunc(r.engine.Disturbances, func(d Disturbance) bool { return !d.SafeOnSharedCluster })
}

// ownNamespace is the namespace for the scenario's objects if the run has a cluster to itself.
const ownNamespace = "drill"

// sharedNamespace returns a unique namespace for a run on a shared cluster. It hashes the run
// directory's name to stay short enough for a label.
func (r *run) sharedNamespace() string {
	sum := sha256.Sum256([]byte(filepath.Base(string(r.dir))))
	name := strings.ToLower(strings.NewReplacer(".", "-", "_", "-").Replace(r.cell.Slug()))
	return fmt.Sprintf("%s-%x", strings.Trim(name[:min(len(name), 40)], "-"), sum[:4])
}

// releaseCluster removes a dedicated cluster or releases a shared one. It saves the logs of a
// shared cluster only if the run failed or was its only user.
func (r *run) releaseCluster(ctx context.Context) error {
	var logs error
	if r.lease == nil || r.fault != nil || r.engine.clusters.hadOneUser(r.lease) {
		logs = r.saveLogs(ctx)
	}
	if r.lease != nil {
		r.engine.clusters.release(r.lease, !r.cleanSharedCluster(ctx))
		return logs
	}
	r.announceRemoval()
	return errors.Join(logs, down(context.Background(), r.cluster))
}

// cleanSharedCluster removes the run's objects and reports whether the cluster can be reused. It
// does nothing after an abort, which usually ends all runs: removing the whole cluster is faster.
func (r *run) cleanSharedCluster(ctx context.Context) bool {
	if ctx.Err() != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()
	err := r.runtime.cleanUp(ctx)
	if err != nil && !ended(r.cluster) {
		r.progressf("cleanup failed, so the cluster will not be reused: %v", err)
	}
	return err == nil
}

// saveLogs copies process logs into the run directory. After a failure it also collects node logs,
// unless the user pressed Ctrl-C or they would hold the output of the user's containers. Write errors are
// ignored, so that a full disk does not block removing the cluster.
func (r *run) saveLogs(ctx context.Context) error {
	interrupted := errors.Is(ctx.Err(), context.Canceled)
	if nodes, ok := r.cluster.(cluster.LogCollector); ok && r.fault != nil && !interrupted && !r.cell.RunsRealImages {
		ctx, cancel := context.WithTimeout(context.Background(), collectTimeout)
		defer cancel()
		_ = nodes.CollectLogs(ctx, filepath.Join(r.dir.FilePath(LogDir), "nodes"))
	}
	host, ok := r.cluster.(cluster.ProcessHost)
	if !ok {
		return nil
	}
	files, err := filepath.Glob(filepath.Join(host.LogDir(), "*.log"))
	if err != nil {
		return err
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err == nil {
			_ = os.WriteFile(filepath.Join(r.dir.FilePath(LogDir), filepath.Base(file)), text, 0o644)
		}
	}
	return nil
}

// invalidBeforeRecording writes a recording that contains only the fault, so that an early
// environment failure is judged like any other run.
func (r *run) invalidBeforeRecording(cause error) error {
	r.fault = cause
	f, err := os.Create(r.dir.FilePath(RecordingFile))
	if err != nil {
		return fmt.Errorf("%w: %w", ErrInvalidRun, errors.Join(cause, err))
	}
	defer f.Close()
	w, err := recording.NewWriter(f, r.header())
	if err != nil {
		return fmt.Errorf("%w: %w", ErrInvalidRun, errors.Join(cause, err))
	}
	at := r.engine.Clock.Since(r.base)
	fault := recording.RunFailure{FailedPart: "environment", Detail: cause.Error(), IsTimeout: r.isTimeout(cause)}
	_ = w.Append(recording.Record{ReceivedNS: int64(at), Fault: &fault})
	return fmt.Errorf("%w: %w", ErrInvalidRun, errors.Join(cause, w.Close(int64(at))))
}

func (r *run) header() recording.Header {
	h := recording.Header{
		RunID: filepath.Base(string(r.dir)), Drill: r.cell.Drill, Cell: r.cell.Name, Repetition: r.repetition, Seed: r.seed,
		Scenario: r.cell.Scenario, Params: r.cell.Params, Guards: r.cell.GuardLimits,
		GateModes:  map[string]string{"claims": r.cell.Gate.Claims, "guards": r.cell.Gate.Guards},
		Components: r.parts.DescribeForRecording(r.cell), StartTime: r.base, ReckonVersion: r.engine.ReckonVersion,
		Cluster: recording.Cluster{Provider: r.cell.Provider}, Attempt: r.cell.Attempt,
	}
	if r.cluster != nil {
		h.Cluster = recording.Cluster{Provider: r.cluster.Provider(), Fidelity: r.cluster.Fidelity(), Properties: r.cluster.Metadata()}
	}
	if r.engine.HostPodName != "" {
		facts := map[string]string{recording.RunLocationKey: r.engine.HostPodName}
		maps.Copy(facts, h.Cluster.Properties)
		h.Cluster.Properties = facts
	}
	for i, c := range h.Components { // record the version that the nodes really run
		if v := h.Cluster.Properties["version/kube-apiserver"]; c.Source == fromNodeImage && v != "" {
			h.Components[i].Version = v
		}
	}
	for _, c := range r.on {
		h.Cluster.Capabilities = append(h.Cluster.Capabilities, string(c))
	}
	return h
}
