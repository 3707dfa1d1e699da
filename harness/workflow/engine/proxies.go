package engine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/infra/component/istio"
	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
)

const (
	// admissionLimit is how long to wait until istiod has accepted every simulated proxy once.
	// beginLimit is how long to wait until every proxy has started. Both count from the time at which
	// the last proxy is due to start.
	admissionLimit = 5 * time.Minute
	beginLimit     = time.Minute
	// commandTimeout limits how long the proxy process may take to read a command.
	commandTimeout = 2 * time.Second
)

// proxies manages the simulated Envoy proxies that connect to istiod during a run. They run in a local
// process or in pods.
type proxies struct {
	run *run
	rec *recorder.Recorder
	// ctx is the run's context, and fail cancels it.
	ctx     context.Context
	fail    context.CancelCauseFunc
	tracker *connectionTracker
	fleet   proxyRunner
	spec    *driver.ProxyConfig // nil while no proxies are running
	total   int                 // proxies requested so far
}

// proxyRunner runs the program that simulates proxies.
type proxyRunner interface {
	// start launches the proxy simulator with args, and passes its output to w.
	start(ctx context.Context, args []string, w *trafficReader) error
	// grow starts more additional proxies, spread over the given duration. total is the number of
	// proxies that were started before.
	grow(ctx context.Context, total, more int, over time.Duration) error
	// end stops all proxies and waits until their output is recorded.
	end(ctx context.Context) error
	// kill stops all proxies immediately, without a graceful shutdown.
	kill(ctx context.Context)
}

func (r *run) newProxies(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) *proxies {
	return &proxies{run: r, rec: rec, ctx: ctx, fail: fail, tracker: newConnectionTracker()}
}

// newReader returns a reader that records and tracks the proxies' connection events.
func (p *proxies) newReader(client string) *trafficReader {
	w := p.run.newTrafficReader(p.ctx, p.fail, client, func(f recording.Record) {
		p.rec.RecordExternal(f)
		p.tracker.observe(f)
	})
	w.part, w.description = "proxies", "the proxy simulator"
	return w
}

// fleetName identifies the simulated proxies in the recording. They also report it as their version.
const fleetName = "fleet"

// Connect starts the proxies and waits until istiod has admitted each of them.
func (p *proxies) Connect(ctx context.Context, of driver.ProxyConfig) error {
	if p.spec != nil {
		return errors.New("the proxies are already connected")
	}
	args := []string{
		"fleet", "-client=" + fleetName, "-cohort=" + fleetName, "-proxies=" + strconv.Itoa(of.Proxies),
		"-together=" + strconv.FormatBool(of.StartTogether), "-close-on-goaway=" + strconv.FormatBool(of.CloseOnGoAway),
		"-seed=" + strconv.FormatInt(p.run.seed, 10),
	}
	if of.ReportWeights {
		args = append(args, "-weights", "-namespace="+p.run.namespace)
	}
	if of.RampUp > 0 {
		args = append(args, "-over="+of.RampUp.String())
	}
	if !of.StartTogether {
		args = append(args, "-age="+of.ConnectionAge.String(), "-grace="+of.GracePeriod.String())
	}
	w := p.newReader(fleetName)
	if err := p.fleet.start(ctx, args, w); err != nil {
		return err
	}
	p.spec, p.total = &of, of.Proxies
	limit := of.RampUp + admissionLimit
	ctx, cancel := context.WithTimeoutCause(ctx, limit, poll.TimeoutErrorf("istiod did not accept all %d proxies within %s", of.Proxies, limit))
	defer cancel()
	return w.await(ctx, p.tracker.reached(p.total, p.total))
}

// Grow adds proxies and returns when the last one has started.
func (p *proxies) Grow(ctx context.Context, more int, over time.Duration) error {
	if p.spec == nil {
		return errors.New("cannot add proxies before the first ones are connected")
	}
	if more < 1 {
		return fmt.Errorf("cannot add %d proxies, expected 1 or more", more)
	}
	if err := p.fleet.grow(ctx, p.total, more, over); err != nil {
		return err
	}
	p.total += more
	ctx, cancel := context.WithTimeoutCause(ctx, over+beginLimit,
		poll.TimeoutErrorf("the %d additional proxies did not all start within %s", more, over+beginLimit))
	defer cancel()
	return waitClosed(ctx, p.tracker.reached(p.total, 0))
}

// awaitConnected waits until every proxy is connected to one of the replicas.
func (p *proxies) awaitConnected(ctx context.Context, to []string, limit time.Duration) error {
	if p.spec == nil {
		return errors.New("no proxies are connected")
	}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, driver.ErrNotReached)
	defer cancel()
	if err := waitClosed(ctx, p.tracker.reconnected(p.total, to)); !errors.Is(err, driver.ErrNotReached) {
		return err
	}
	return fmt.Errorf("waiting for %d proxies to connect to %s: %w within %s", p.total, strings.Join(to, ", "), driver.ErrNotReached, limit)
}

// Disconnect stops the proxies and waits until all their output is recorded.
func (p *proxies) Disconnect(ctx context.Context) error {
	if p.spec == nil {
		return errors.New("no proxies are connected")
	}
	p.spec = nil
	return p.fleet.end(ctx)
}

// abandon kills the simulated proxies that the scenario left running.
func (p *proxies) abandon(ctx context.Context) {
	if p.spec != nil {
		p.fleet.kill(ctx)
	}
}

// fleetProcess runs the simulated proxies in one local process. It tells that process which istiod
// replicas are Ready, as a Service would.
type fleetProcess struct {
	host   cluster.ProcessHost
	binary string
	fail   context.CancelCauseFunc

	mu       sync.Mutex
	ready    []istio.Endpoint
	commands *os.File // nil while the process is not running
	process  *process.Process
	reader   *trafficReader
}

// setReady tells the simulated proxies which istiod replicas they may open new connections to.
func (f *fleetProcess) setReady(all []istio.Endpoint) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ready = all
	if f.commands == nil {
		return
	}
	if err := f.sendCommand(f.readiness()); err != nil {
		f.fail(&componentFault{"proxies", err})
	}
}

// readiness returns the JSON command that tells the proxy simulator (package xdsfleet) the names and
// addresses of the Ready istiod replicas.
func (f *fleetProcess) readiness() map[string]any {
	ready := []string{}
	for _, e := range f.ready {
		ready = append(ready, e.Name+"="+e.Address)
	}
	return map[string]any{"ready": ready}
}

// sendCommand writes a command to the process's stdin. The caller holds the lock.
func (f *fleetProcess) sendCommand(order map[string]any) error {
	line, err := json.Marshal(order)
	if err != nil {
		return err
	}
	if err := f.commands.SetWriteDeadline(time.Now().Add(commandTimeout)); err != nil { // deadlines need the real clock
		return err
	}
	// If the process has exited, its output reader reports that.
	if _, err := f.commands.Write(append(line, '\n')); err != nil && f.process.Running() {
		return fmt.Errorf("sending a command to the proxy simulator: %w", err)
	}
	return nil
}

func (f *fleetProcess) start(ctx context.Context, args []string, w *trafficReader) error {
	stdin, orders, err := os.Pipe()
	if err != nil {
		return err
	}
	defer stdin.Close()
	lines, stdout, err := os.Pipe()
	if err != nil {
		return errors.Join(err, orders.Close())
	}
	defer stdout.Close()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.process, err = f.host.Supervisor().Start(ctx, process.Spec{
		Name: "proxies", Path: f.binary, Args: args, LogPath: filepath.Join(f.host.LogDir(), "proxies.log"), Stdin: stdin, Stdout: stdout,
		// Real proxies have their own CPUs. Without a higher priority, six istiod replicas that start
		// on two cores would starve the simulated ones.
		HighPriority: true,
	})
	if err != nil {
		return errors.Join(err, orders.Close(), lines.Close())
	}
	w.exitReason = f.ended
	f.commands, f.reader = orders, w
	go w.read(lines)
	return f.sendCommand(f.readiness())
}

// ended waits for the process and returns its exit error.
func (f *fleetProcess) ended() error {
	<-f.process.Done()
	return f.process.Err()
}

func (f *fleetProcess) grow(_ context.Context, _, more int, over time.Duration) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.sendCommand(map[string]any{"grow": more, "over": over.String()})
}

// closeInput closes the process's stdin and marks its exit as expected.
func (f *fleetProcess) closeInput() {
	f.mu.Lock()
	defer f.mu.Unlock()
	_ = f.commands.Close()
	f.commands = nil
	close(f.reader.stopping)
}

func (f *fleetProcess) end(ctx context.Context) error {
	f.closeInput()
	_ = f.process.RequestStop(syscall.SIGTERM)
	err := f.reader.waitDone(ctx)
	return errors.Join(err, f.process.Stop(ctx, endTime))
}

func (f *fleetProcess) kill(ctx context.Context) {
	f.closeInput()
	_ = f.process.Kill(ctx)
	<-f.reader.done
}

// fleetPods runs the proxies in pods of the run's namespace and adds a pod for each Grow call. All
// pods run on one node, so a single kube-proxy chooses their istiod replica.
type fleetPods struct {
	proxies *proxies
	client  *incluster.Client
	image   string
	// follow starts adding the log of the given kube-proxy container to the recording.
	follow func(of incluster.Container)

	args []string
	pods []*podReader
	node string
}

func (f *fleetPods) start(ctx context.Context, args []string, w *trafficReader) error {
	f.args = append(args, "-istiod="+istio.XDSAddress(istio.Namespace), "-identify")
	err := f.startPod(ctx, fleetName, f.args, w)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, scheduleLimit,
		poll.TimeoutErrorf("the proxy simulator's pod was not scheduled within %s", scheduleLimit))
	defer cancel()
	if f.node, err = f.client.AwaitNodeName(ctx, f.pods[0].pod); err != nil {
		return err
	}
	of, err := f.kubeProxy(ctx)
	if err != nil {
		return err
	}
	f.follow(of)
	return nil
}

// scheduleLimit is how long to wait for the first proxy pod to be scheduled. It is much longer than
// that takes on a busy machine.
const scheduleLimit = time.Minute

// kubeProxy returns the kube-proxy container on the node that runs the simulated proxies. It relies on
// the label and container name that kubeadm uses (cmd/kubeadm/app/phases/addons/proxy/manifests.go:77,
// v1.37.2).
func (f *fleetPods) kubeProxy(ctx context.Context) (incluster.Container, error) {
	pods, err := f.client.Kube.CoreV1().Pods(metav1.NamespaceSystem).List(ctx,
		metav1.ListOptions{LabelSelector: "k8s-app=kube-proxy", FieldSelector: "spec.nodeName=" + f.node})
	if err != nil {
		return incluster.Container{}, fmt.Errorf("finding kube-proxy: %w", err)
	}
	if n := len(pods.Items); n != 1 {
		return incluster.Container{},
			fmt.Errorf("found %d kube-proxy pods on node %s, expected exactly one", n, f.node)
	}
	return incluster.Container{Namespace: metav1.NamespaceSystem, Pod: pods.Items[0].Name, Name: "kube-proxy"}, nil
}

func (f *fleetPods) startPod(ctx context.Context, name string, args []string, w *trafficReader) error {
	pod := f.proxies.run.clientPod("proxies-"+name, name, f.image, args)
	pod.Spec.NodeName = f.node // later pods join the first pod's node
	p, err := startPod(ctx, f.client, pod, w)
	if err != nil {
		return err
	}
	f.pods = append(f.pods, p)
	return nil
}

// grow adds proxies by starting another pod on the same node. The new proxies start with fresh
// connections, whose age is zero.
func (f *fleetPods) grow(ctx context.Context, total, more int, over time.Duration) error {
	name := fleetName + "-" + strconv.Itoa(len(f.pods))
	args := append(slices.Clip(f.args), "-client="+name, "-first="+strconv.Itoa(total),
		"-proxies="+strconv.Itoa(more), "-over="+over.String(), "-together=true")
	return f.startPod(ctx, name, args, f.proxies.newReader(name))
}

func (f *fleetPods) end(ctx context.Context) error {
	var errs []error
	for _, p := range f.pods {
		errs = append(errs, p.end(ctx))
	}
	return errors.Join(errs...)
}

// kill does nothing, because the pods are deleted with their namespace or cluster.
func (f *fleetPods) kill(context.Context) {}
