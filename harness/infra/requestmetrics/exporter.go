package requestmetrics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// Exporter writes request metrics to Prometheus and serves the query gateway. It is safe for
// concurrent use.
type Exporter struct {
	config Config
	client *http.Client
	server *http.Server
	url    string
	cancel context.CancelFunc
	// running counts the goroutines that poll the flows and accept connections.
	running sync.WaitGroup

	mu sync.Mutex
	// The simulated time was offset at the wall-clock time since.
	since  time.Time
	offset time.Duration
	// writtenAt is the simulated time of the last attempt to write.
	writtenAt  time.Duration
	simulation *simulation
	catalog    catalog
	rules      []*ruleState
	// queries lists the distinct queries that Prometheus has evaluated.
	queries          []string
	isDown, isClosed bool
	// err is the first failure that made the samples incomplete.
	err error
}

// writeInterval is the longest simulated time between two writes. It limits the size of a request.
// Otherwise, samples are written only when a query needs them.
const writeInterval = 20 * time.Minute

// Start starts the simulated clock and the gateway, which work until ctx ends. The caller must call Close.
func Start(ctx context.Context, cfg Config, load Load) (*Exporter, error) {
	if !(cfg.Speed > 0) {
		return nil, fmt.Errorf("the speed of the simulated clock is %g, expected a positive number", cfg.Speed)
	}
	if err := ValidateMetrics(cfg.Metrics); err != nil {
		return nil, err
	}
	// The empty transport ignores HTTP_PROXY.
	e := &Exporter{config: cfg, client: &http.Client{Transport: &http.Transport{}}, simulation: newSimulation(cfg, load)}
	e.rules = lists.Map(cfg.Rules, func(r Rule) *ruleState { return &ruleState{Rule: r, series: gaugeSet{}} })
	if err := e.readFlows(ctx); err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("starting the query gateway: %w", err)
	}
	ctx, e.cancel = context.WithCancel(ctx)
	e.url, e.server = "http://"+listener.Addr().String(), e.newGateway(ctx)
	e.setClock(0)
	e.running.Go(func() { _ = e.server.Serve(listener) })
	e.running.Go(func() { e.poll(ctx) })
	return e, nil
}

// URL returns the address of the gateway, which replaces that of Prometheus in an AnalysisTemplate.
func (e *Exporter) URL() string { return e.url }

// now returns the simulated time since Start.
func (e *Exporter) now() time.Duration {
	return e.offset + time.Duration(float64(time.Since(e.since))*e.config.Speed)
}

func (e *Exporter) setClock(now time.Duration) {
	e.since, e.offset = time.Now(), now
	e.config.Record(recording.Record{Clock: &recording.SimulatedClock{NowNS: int64(now), Speed: e.config.Speed}})
}

// SetLoad changes the load from now on.
func (e *Exporter) SetLoad(load Load) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.simulation.advanceTo(e.now())
	e.simulation.setLoad(load)
}

// Advance moves the clock ahead by d, and fills that time with samples of the current flows and load.
// Use it to create a history, and to move earlier errors out of every range window.
func (e *Exporter) Advance(ctx context.Context, d time.Duration) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := e.catchUp(ctx); err != nil {
		return err
	}
	e.setClock(e.now() + max(d, 0))
	if e.config.CountsRequests {
		e.simulation.isCounting = false
		defer func() { e.simulation.isCounting = true }()
		clear(e.simulation.paths)
		e.simulation.rememberPaths()
	}
	for end := e.offset; e.simulation.now < end; {
		e.simulation.advanceTo(min(end, e.simulation.now+writeInterval))
		if err := e.write(ctx); err != nil {
			return err
		}
	}
	return nil
}

// SetDown makes Prometheus unreachable through the gateway, or reachable again. Samples are kept in the
// meantime, so the caller may also stop the server.
func (e *Exporter) SetDown(down bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.isDown = down
}

// poll follows the flows closely enough that a change is late by a fraction of a scrape interval.
func (e *Exporter) poll(ctx context.Context) {
	period := time.Duration(float64(e.simulation.tick) / e.config.Speed / 8)
	ticker := time.NewTicker(min(max(period, 25*time.Millisecond), 250*time.Millisecond))
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		e.mu.Lock()
		if e.catchUp(ctx) == nil && e.simulation.now-e.writtenAt >= writeInterval {
			_ = e.write(ctx) // the samples are kept, and the next query or Close reports the failure
		}
		e.mu.Unlock()
	}
}

// catchUp generates the samples until now with the known flows, and then reads the current ones.
func (e *Exporter) catchUp(ctx context.Context) error {
	if e.err != nil {
		return e.err
	}
	e.simulation.advanceTo(e.now())
	err := e.readFlows(ctx)
	if ctx.Err() == nil {
		e.err = err
	}
	return err
}

func (e *Exporter) readFlows(ctx context.Context) error {
	flows, err := e.config.Flows(ctx)
	if err != nil {
		return fmt.Errorf("finding the pods that receive requests: %w", err)
	}
	e.simulation.setFlows(flows)
	e.catalog.add(e.config.Workload, flows)
	return e.simulation.states.readObjects(e.simulation)
}

func (e *Exporter) write(ctx context.Context) error {
	if e.isDown {
		return nil
	}
	e.writtenAt = e.simulation.now
	err := e.simulation.batch.write(ctx, e.client, e.config.PrometheusURL)
	if err == nil {
		err = e.evaluateRules(ctx)
	}
	if err == nil {
		return nil
	}
	if err = fmt.Errorf("writing request metrics to Prometheus: %w", err); errors.Is(err, errRejected) {
		e.err = cmp.Or(e.err, err)
	}
	return err
}

// UnknownSelectors returns the selectors in the queries so far that no series can match.
func (e *Exporter) UnknownSelectors() []recording.UnknownSelector {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.unknownSelectors()
}

func (e *Exporter) unknownSelectors() []recording.UnknownSelector {
	candidates := slices.AppendSeq(e.catalog.candidates(e.config.Namespace, e.simulation.families), maps.Values(e.simulation.states.possible))
	return append(findUnknownSelectors(e.queries, e.config.Rules, candidates), e.failedRules()...)
}

// Close stops the exporter. It records the unknown selectors only now, when all versions of the workload
// have been seen. It returns the first failure to read the flows or to store samples, after which the
// query results cannot be trusted.
func (e *Exporter) Close() error {
	e.cancel()
	err := e.server.Close()
	e.running.Wait()
	e.client.CloseIdleConnections()
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.isClosed {
		e.isClosed = true
		for _, s := range e.unknownSelectors() {
			e.config.Record(recording.Record{UnknownSelector: &s})
		}
	}
	return cmp.Or(e.err, err)
}
