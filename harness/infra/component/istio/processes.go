package istio

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/cgroup"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/model/istiod/cpumodel"
	"reckon.dev/reckon/harness/util/lists"
)

const (
	// probeInterval is how often an istiod process's readiness is probed. It is shorter than the
	// kubelet's period, because predictions need the exact time at which a replica became Ready.
	probeInterval = 100 * time.Millisecond
	// probeTimeout is the chart's probe timeout. failureThreshold is the kubelet's default number
	// of consecutive failures before a replica is marked unready.
	probeTimeout     = 5 * time.Second
	failureThreshold = 3
	// readyTimeout only catches a hung startup. One replica starts in a second on an idle machine, but
	// twenty-four that start together on two busy cores can take more than 90 s.
	readyTimeout = 5 * time.Minute
	// terminationGrace matches the default termination grace period of pods.
	terminationGrace = 30 * time.Second
	// failureLines is the number of log lines quoted in an error about a replica.
	failureLines = 10
)

// RemovedAtEndOfRun is recorded as the removal method of an istiod replica that was still running
// when the run ended.
const RemovedAtEndOfRun = "end of run"

// signals maps the names in Eviction.Method to signals. Even SIGTERM drops open connections: istiod
// exits within tenths of a second, because it does not wait for its servers to stop gracefully
// (WaitUntilCompletion, pilot/pkg/bootstrap/server.go:540, 1.31).
var signals = map[string]syscall.Signal{"SIGTERM": syscall.SIGTERM, "SIGKILL": syscall.SIGKILL, "SIGSTOP": syscall.SIGSTOP}

// ProcessConfig configures a ProcessSet.
type ProcessConfig struct {
	Supervisor *process.Supervisor
	// ReservePorts reserves n free loopback ports.
	ReservePorts func(n int) ([]int, error)
	// LogDir receives one log file per replica.
	LogDir     string
	Kubeconfig string
	// BinaryForVersion returns the path of istiod's binary (pilot-discovery) for a version. An
	// empty version means the version that the run is testing.
	BinaryForVersion func(ctx context.Context, version string) (string, error)
	Clock            clock.WithTicker
	Observer
}

// ProcessSet runs istiod replicas as local processes and maintains their number, like a Deployment.
// Replicas are named istiod-0, istiod-1 and so on. Names are never reused.
type ProcessSet struct {
	cfg   ProcessConfig
	ctx   context.Context // for background tasks; canceled by Close
	stop  context.CancelFunc
	tasks sync.WaitGroup
	http  *http.Client
	// configure, if set before Deploy, adjusts the command of each replica.
	configure    func(*process.Spec)
	readyTimeout time.Duration

	mu                  sync.Mutex
	closed              bool
	spec                component.IstiodSpec
	binary              string
	generation          int // incremented for each new spec
	surge               int // maxSurge while older generations remain
	next                int
	replicas            []*replica // replicas that have not exited, oldest first
	pendingReplacements int        // replacements waiting for their delay
	changed             chan struct{}
	err                 error
}

// replica is an istiod process that has not exited.
type replica struct {
	name          string
	address       string
	metrics, http string // HOST:PORT
	generation    int
	process       *process.Process
	unwatch       context.CancelFunc
	group         *cgroup.Group // nil without a CPU limit
	ready         bool
	removalMethod string // empty until removal is requested
}

// applyCPULimit creates a cgroup and makes spec start in it. It returns nil if limit is 0.
func applyCPULimit(limit cpumodel.Limit, spec *process.Spec) (*cgroup.Group, error) {
	if limit == 0 {
		return nil, nil
	}
	group, err := cgroup.New(spec.Name, limit.QuotaPerPeriod(), cpumodel.CFSPeriod)
	if err != nil {
		return nil, fmt.Errorf("setting a CPU limit of %s for %s: %w", limit, spec.Name, err)
	}
	spec.WrapStart = group.Start
	return group, nil
}

// release removes the cgroup of a replica that has exited.
func (r *replica) release() error {
	if r.group == nil {
		return nil
	}
	return r.group.Remove()
}

// NewProcessSet returns an empty ProcessSet. The caller must call Close.
func NewProcessSet(cfg ProcessConfig) *ProcessSet {
	ctx, stop := context.WithCancel(context.Background())
	transport := &http.Transport{MaxIdleConnsPerHost: 1}
	context.AfterFunc(ctx, transport.CloseIdleConnections)
	return &ProcessSet{
		cfg: cfg, ctx: ctx, stop: stop, http: &http.Client{Transport: transport, Timeout: probeTimeout}, changed: make(chan struct{}),
		readyTimeout: readyTimeout,
	}
}

// Deploy starts the replicas and returns once all are Ready.
func (p *ProcessSet) Deploy(ctx context.Context, spec component.IstiodSpec) error {
	if err := p.writeMesh(); err != nil {
		return err
	}
	p.mu.Lock()
	there := p.generation > 0
	p.mu.Unlock()
	if there {
		return errors.New("istiod is already deployed; scale or restart it instead")
	}
	if err := p.setDesired(ctx, spec, 0); err != nil {
		return err
	}
	return p.await(ctx, spec.Replicas)
}

// Restart starts a rolling update to spec. It runs up to maxSurge extra replicas and terminates old
// ones as new ones become Ready, so that the Ready count never drops below the desired number.
func (p *ProcessSet) Restart(ctx context.Context, spec component.IstiodSpec, maxSurge int) error {
	if maxSurge < 1 {
		return fmt.Errorf("invalid surge %d, expected 1 or more: a new replica must be Ready before an old one stops", maxSurge)
	}
	return p.setDesired(ctx, spec, maxSurge)
}

// setDesired validates and stores the desired spec, then starts replacing the replicas of earlier
// specs. surge is the number of extra replicas allowed meanwhile.
func (p *ProcessSet) setDesired(ctx context.Context, spec component.IstiodSpec, surge int) error {
	if err := checkSpec(spec); err != nil {
		return err
	}
	binary, err := p.cfg.BinaryForVersion(ctx, spec.Version)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.spec, p.binary, p.surge = spec, binary, surge
	p.generation++
	p.reconcile()
	return p.err
}

// Scale changes the number of replicas. Scaling down sends SIGTERM to the newest.
func (p *ProcessSet) Scale(_ context.Context, replicas int) error {
	if replicas < 0 {
		return fmt.Errorf("invalid istiod replica count %d, expected 0 or more", replicas)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.spec.Replicas = replicas
	p.reconcile()
	return p.err
}

// Replicas returns the names of the replicas that are not being removed, oldest first.
func (p *ProcessSet) Replicas() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return namesOf(p.serving())
}

// Evict sends a signal to the named replicas. After SIGSTOP, a replica keeps its connections open
// until Close. The list of refused evictions is always empty.
func (p *ProcessSet) Evict(_ context.Context, names []string, how component.Eviction) ([]string, error) {
	if signals[how.Method] == 0 {
		return nil, fmt.Errorf("unknown eviction method %q for istiod processes, expected SIGTERM, SIGKILL or SIGSTOP", how.Method)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	doomed, err := p.find(names)
	if err != nil {
		return nil, err
	}
	if how.ReplacementDelay < 0 {
		p.spec.Replicas -= len(doomed)
	} else {
		p.pendingReplacements += len(doomed)
	}
	p.terminate(how.Method, doomed...)
	for range doomed {
		if how.ReplacementDelay >= 0 {
			p.tasks.Go(func() { p.replaceAfter(how.ReplacementDelay) })
		}
	}
	return nil, nil
}

// find returns the named replicas. The caller holds p.mu.
func (p *ProcessSet) find(names []string) ([]*replica, error) {
	var out []*replica
	serving := p.serving()
	for _, name := range names {
		i := slices.IndexFunc(serving, func(r *replica) bool { return r.name == name })
		if i < 0 || slices.Contains(out, serving[i]) {
			return nil, fmt.Errorf("istiod replica %q does not exist or is listed twice; running replicas: %s",
				name, strings.Join(namesOf(serving), ", "))
		}
		out = append(out, serving[i])
	}
	return out, nil
}

func namesOf(replicas []*replica) []string {
	return lists.Map(replicas, func(r *replica) string { return r.name })
}

// replaceAfter starts a replacement replica after d, if one is still needed.
func (p *ProcessSet) replaceAfter(d time.Duration) {
	select {
	case <-p.cfg.Clock.After(d):
	case <-p.ctx.Done():
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pendingReplacements > 0 {
		p.pendingReplacements--
		p.reconcile()
	}
}

// AwaitReady waits until there are exactly the given number of replicas, all Ready.
func (p *ProcessSet) AwaitReady(ctx context.Context, replicas int, limit time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, component.ErrStateNotReached)
	defer cancel()
	err := p.await(ctx, replicas)
	if errors.Is(err, component.ErrStateNotReached) {
		return fmt.Errorf("waiting for %d Ready istiod replicas: %w within %s", replicas, err, limit)
	}
	return err
}

// await waits until exactly the given number of replicas exist and all are Ready. It has no timeout
// of its own, but fails if a replica exceeds readyTimeout.
func (p *ProcessSet) await(ctx context.Context, replicas int) error {
	for {
		p.mu.Lock()
		serving, changed, err := p.serving(), p.changed, p.err
		reached := len(serving) == replicas && !slices.ContainsFunc(serving, func(r *replica) bool { return !r.ready })
		p.mu.Unlock()
		if reached || err != nil {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Close kills all remaining replicas, including frozen ones, and waits for them to exit.
func (p *ProcessSet) Close(ctx context.Context) error {
	p.mu.Lock()
	p.closed = true
	left := slices.Clone(p.replicas)
	p.terminate(RemovedAtEndOfRun, p.serving()...)
	p.mu.Unlock()
	p.stop()
	var errs []error
	for _, r := range left {
		errs = append(errs, r.process.Kill(ctx))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	p.tasks.Wait()
	return nil
}
