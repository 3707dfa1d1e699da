package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clientscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/e2e-framework/klient"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// workloadResources lists the API resources that the recorder watches in every run.
var workloadResources = []schema.GroupVersionResource{
	{Group: "apps", Version: "v1", Resource: "deployments"},
	{Group: "apps", Version: "v1", Resource: "replicasets"},
	{Group: "apps", Version: "v1", Resource: "statefulsets"},
	{Group: "apps", Version: "v1", Resource: "controllerrevisions"},
	{Version: "v1", Resource: "pods"},
	{Version: "v1", Resource: "services"},
	{Group: "networking.k8s.io", Version: "v1", Resource: "ingresses"},
	{Group: "discovery.k8s.io", Version: "v1", Resource: "endpointslices"},
	{Group: "policy", Version: "v1", Resource: "poddisruptionbudgets"},
	{Group: "autoscaling", Version: "v2", Resource: "horizontalpodautoscalers"},
}

// kubernetesUpgradeResources lists the additional API resources that the recorder watches in runs that
// upgrade Kubernetes.
var kubernetesUpgradeResources = []schema.GroupVersionResource{
	{Group: "apps", Version: "v1", Resource: "daemonsets"},
	{Group: "batch", Version: "v1", Resource: "jobs"},
	{Group: "batch", Version: "v1", Resource: "cronjobs"},
}

// resources returns the resources to record. On a dedicated cluster, Events and Leases are recorded
// in all namespaces.
func (r *run) resources() []recorder.Resource {
	if needs := r.repeatable(); needs != nil {
		return lists.Map(needs.Resources, func(res scenario.Resource) recorder.Resource {
			out := recorder.Resource{GVR: res.GroupVersionResource, Trim: recorder.TrimObject} // whole, to be restored
			if !res.IsClusterScoped {
				out.Namespace = r.namespace
			}
			return out
		})
	}
	out := inNamespace(r.recordedNamespace(), workloadResources)
	for i := range out {
		if r.cell.RunsRealImages { // whole pods, because their probes and containers explain what the application did
			out[i].Trim = recorder.TrimObject
		}
	}
	for _, c := range r.controllers() {
		out = append(out, c.resources(r)...)
	}
	if r.upgrades(scenario.Kubernetes) {
		out = append(out, inNamespace(r.recordedNamespace(), kubernetesUpgradeResources)...)
	}
	for _, route := range r.customRoutes() {
		if !slices.ContainsFunc(out, func(have recorder.Resource) bool { return have.GVR.GroupResource() == route.GroupResource() }) {
			out = append(out, recorder.Resource{GVR: route.GroupVersionResource, Namespace: r.recordedNamespace()})
		}
	}
	if slices.ContainsFunc(userobjects.SetsOf(r.params), (*userobjects.Set).HasStrictSpread) {
		out = append(out, recorder.Resource{GVR: schema.GroupVersionResource{Version: "v1", Resource: recording.ResourceNodes}})
	}
	everywhere := ""
	if r.shares() {
		everywhere = r.namespace
	}
	return append(out,
		recorder.Resource{GVR: schema.GroupVersionResource{Version: "v1", Resource: "events"}, Namespace: everywhere},
		recorder.Resource{GVR: schema.GroupVersionResource{Group: "coordination.k8s.io", Version: "v1", Resource: "leases"},
			Namespace: everywhere},
	)
}

// recordedNamespace returns the run's namespace, or "" (all namespaces) for a cluster-wide
// scenario.
func (r *run) recordedNamespace() string {
	if r.scenario.Clusterwide {
		return ""
	}
	return r.namespace
}

func inNamespace(namespace string, kinds []schema.GroupVersionResource) []recorder.Resource {
	var out []recorder.Resource
	for _, gvr := range kinds {
		out = append(out, recorder.Resource{GVR: gvr, Namespace: namespace})
	}
	return out
}

// repeatable returns what a repeatable run needs, and nil for any other run.
func (r *run) repeatable() *scenario.RepeatableRun { return r.scenario.Repeatable(r.params) }

// upgrades reports whether the scenario changes the version of a component during the run.
func (r *run) upgrades(component string) bool {
	return r.scenario.Releases(r.params)[component] != nil
}

// These timeouts limit the phases of a run, and sampleInterval is how often metrics are scraped.
const (
	installTimeout = 3 * time.Minute // Installing takes only seconds on an idle machine.
	startTimeout   = 60 * time.Second
	stopTimeout    = 15 * time.Second
	leaveTimeout   = 60 * time.Second
	collectTimeout = 30 * time.Second
	sampleInterval = time.Second
	// exitNoticeDelay is how long to wait after an error to see whether a process has crashed. A crash
	// is often noticed later than the errors that it causes.
	exitNoticeDelay = 500 * time.Millisecond
)

// record installs the components, records while the scenario runs, and closes the recording.
// Environment failures are recorded as faults.
func (r *run) record(ctx context.Context) error {
	f, err := os.Create(r.dir.FilePath(RecordingFile))
	if err != nil {
		return fmt.Errorf("%w: creating the recording: %w", ErrInvalidRun, err)
	}
	defer f.Close()
	w, err := recording.NewWriter(f, r.header())
	if err != nil {
		r.fault = fmt.Errorf("the recording could not be written: %w", err)
		return fmt.Errorf("%w: %w", ErrInvalidRun, r.fault)
	}
	scriptCtx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	rec, err := recorder.New(recorder.Config{
		Writer: w, REST: r.cluster.RESTConfig(), Resources: r.resources(), Clock: r.engine.Clock, StartTime: r.base,
		StartTimeout: startTimeout, // a new controller manager can be slow to respond
		OnFault:      func(err error) { fail(err) },
		Redact:       newRedaction(userobjects.SetsOf(r.params), r.namespace),
	})
	if err != nil {
		return err
	}
	scriptErr := r.execute(scriptCtx, fail, rec)
	return r.close(ctx, scriptErr, rec, w, f)
}

// close finishes the recording and syncs it to disk, so that a verdict never exists without its
// recording. Any error or abort that stopped the script is recorded as a fault.
func (r *run) close(ctx context.Context, scriptErr error, rec *recorder.Recorder, w *recording.Writer, f *os.File) error {
	if scriptErr != nil {
		r.aborted = context.Cause(ctx)
		if r.aborted != nil {
			scriptErr = &componentFault{"run", &AbortError{r.aborted}}
		}
		r.fault = scriptErr
		if r.isTimeout(scriptErr) {
			rec.RecordTimeout(r.faultOf(scriptErr))
		} else {
			rec.RecordFault(r.faultOf(scriptErr))
		}
	}
	stopCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	stopErr := rec.Stop(stopCtx)
	closeErr := w.Close(int64(rec.Elapsed()))
	if err := errors.Join(scriptErr, stopErr, closeErr, f.Sync()); err != nil {
		r.fault = cmp.Or(r.fault, err)
		return fmt.Errorf("%w: %w", ErrInvalidRun, err)
	}
	return nil
}

// isTimeout reports whether err ended the run because something took too long. An abort does not count.
func (r *run) isTimeout(err error) bool {
	return r.aborted == nil && errors.Is(err, context.DeadlineExceeded)
}

// componentFault is an error with the name of the component that failed.
type componentFault struct {
	part string
	err  error
}

func (e *componentFault) Error() string { return e.part + ": " + e.err.Error() }
func (e *componentFault) Unwrap() error { return e.err }

// faultOf returns the failed component and the error text. It rewrites log paths to the copies in
// the run directory, because the cluster's logs are deleted.
func (r *run) faultOf(err error) (what, detail string) {
	what, detail = "run", err.Error()
	if p, ok := errors.AsType[*componentFault](err); ok {
		what, detail = p.part, p.err.Error()
	}
	exited, hasExited := errors.AsType[*process.ExitError](err)
	if hasExited && exited.Name == cluster.ControllerManager && r.repeatable() != nil && len(r.controllers()) == 0 {
		what = exited.Name // it is the controller under test
	}
	if host, ok := r.cluster.(cluster.ProcessHost); ok {
		detail = strings.ReplaceAll(detail, host.LogDir(), LogDir)
	}
	return what, strings.ReplaceAll(detail, r.dir.FilePath(LogDir), LogDir)
}

// execute starts the components and the recorder, and runs the scenario's steps.
func (r *run) execute(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) error {
	go watchPart(ctx, fail, "cluster", r.cluster)
	if err := r.prepare(ctx); err != nil {
		return r.cause(ctx, &componentFault{"set-up", err})
	}
	defer r.runtime.end()
	if err := r.runtime.start(ctx, fail, rec); err != nil {
		return r.cause(ctx, err)
	}
	if err := r.addSamplers(ctx, rec); err != nil {
		return err
	}
	if err := rec.Start(ctx); err != nil {
		return r.cause(ctx, &componentFault{"recorder", err})
	}
	if err := r.script(ctx, fail, rec); err != nil {
		return r.cause(ctx, &componentFault{"script", err})
	}
	syncCtx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	if err := rec.Sync(syncCtx); err != nil {
		return r.cause(ctx, &componentFault{"recorder", fmt.Errorf("not all watches caught up with the end of the run: %w", err)})
	}
	return context.Cause(ctx)
}

// addSamplers adds the samplers that show when the cluster or the machine stood still.
func (r *run) addSamplers(ctx context.Context, rec *recorder.Recorder) error {
	if r.repeatable() != nil {
		return nil
	}
	alive, err := newManagerLivenessSampler(r.cluster.RESTConfig(), r.namespace)
	if err != nil {
		return err
	}
	if r.shares() && (len(r.controllers()) > 0 || r.cell.RunsRealImages) {
		alive.Interval = sampleInterval // each probe costs two writes, and many such runs share the API server
	}
	rec.AddSampler(alive)
	r.cpuWait = r.cpuWaitCounter(ctx)
	rec.AddSampler(newCPUWaitSampler(r.cpuWait))
	if r.engine.HostPodName != "" || r.cell.Attempt.Overlaps {
		rec.AddSampler(podPauseSampler)
	}
	return nil
}

// cause returns the root cause of a failed run. If ctx is cancelled within exitNoticeDelay, for
// example because a controller crashed, it returns that reason. Otherwise it returns err.
func (r *run) cause(ctx context.Context, err error) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-r.engine.Clock.After(exitNoticeDelay):
		return err
	}
}

// prepare installs the components' prerequisites and creates the namespace.
func (r *run) prepare(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, installTimeout)
	defer cancel()
	if err := r.runtime.install(ctx); err != nil {
		return err
	}
	c, err := NewScriptClient(r.cluster.RESTConfig())
	if err != nil {
		return err
	}
	if err := r.installRouteCRDs(ctx, c); err != nil {
		return err
	}
	return c.Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: r.namespace}})
}

// part is a process, pod or cluster that must keep running during a run. Done is closed when it stops,
// and Err then returns the reason.
type part interface {
	Done() <-chan struct{}
	Err() error
}

// watchPart fails the run if p exits unexpectedly.
func watchPart(ctx context.Context, fail context.CancelCauseFunc, name string, p part) {
	select {
	case <-ctx.Done():
	case <-p.Done():
		if err := p.Err(); err != nil {
			fail(&componentFault{name, err})
		}
	}
}

// waitClosed waits until done is closed. If ctx ends first, it returns the context's cause.
func waitClosed(ctx context.Context, done <-chan struct{}) error {
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// script builds the driver and runs the scenario's script.
func (r *run) script(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) error {
	config := r.cluster.RESTConfig()
	config.Wrap(rec.RecordCalls)
	c, err := NewScriptClient(config)
	if err != nil {
		return err
	}
	kube, err := clientset.NewForConfig(config)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	readiness, stop, err := r.readiness(ctx, fail, c)
	if err != nil {
		return err
	}
	defer func() { cancel(); stop() }()
	disturber := &disturber{run: r, rec: rec, ctx: ctx, fail: fail, begun: map[int]bool{}}
	st := &driver.Driver{
		Client: c, TypedClient: kube, Namespace: r.namespace, Capabilities: r.on, Recorder: rec, Readiness: readiness,
		Clock: r.engine.Clock, CPUWait: r.cpuWait,
		ReportProgress: func(step string) { r.progressf("%s", step); disturber.at(step) }, Versions: r.parts.versions(r.cell),
	}
	r.runtime.configureDriver(ctx, fail, rec, st)
	r.configureRepeatable(st)
	if st.ProbeManager, err = managerProbe(r.cluster.RESTConfig(), r.namespace); err != nil {
		return err
	}
	if st.Kubernetes, err = r.newKubernetes(); err != nil {
		return err
	}
	err = r.runScript(ctx, st)
	if err != nil {
		cancel()
	}
	if errors.Is(err, driver.ErrNeverReady) {
		err = nil
	}
	return disturber.wait(err)
}

// readiness starts the controller through which a scenario's script sets the readiness of simulated
// pods. It returns nil on clusters with real pods. To shut it down, cancel ctx and then call stop.
func (r *run) readiness(ctx context.Context, fail context.CancelCauseFunc,
	c client.Client) (_ *driver.ReadinessController, stop func(), err error) {
	if !r.on.Has(cluster.CapabilityScriptedReadiness) || r.repeatable() != nil {
		return nil, func() {}, nil
	}
	// This separate client keeps the pod watch out of the recorded API calls.
	pods, err := clientset.NewForConfig(r.cluster.RESTConfig())
	if err != nil {
		return nil, nil, err
	}
	readiness, done := driver.NewReadinessController(c, r.engine.Clock), make(chan struct{})
	go func() {
		defer close(done)
		if err := readiness.Run(ctx, driver.PodInformer{Client: pods, Namespace: r.namespace}); err != nil {
			fail(&componentFault{"readiness", err})
		}
	}()
	return readiness, func() { <-done }, nil
}

// NewScriptClient returns an e2e-framework client for the types that scripts use. Rate limiting is off,
// so that a script is not slower than the controller under test.
func NewScriptClient(config *rest.Config) (client.Client, error) {
	config.QPS = -1
	scheme := runtime.NewScheme()
	types := runtime.NewSchemeBuilder(clientscheme.AddToScheme)
	for _, c := range registry {
		if c.addToScheme != nil {
			types.Register(c.addToScheme)
		}
	}
	if err := types.AddToScheme(scheme); err != nil {
		return nil, err
	}
	c, err := klient.NewControllerRuntimeClient(config, scheme)
	if err != nil {
		return nil, fmt.Errorf("creating the Kubernetes client for the run: %w", err)
	}
	return c, nil
}
