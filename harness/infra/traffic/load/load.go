// Package load is an open-loop load generator for the workload under test. It sends requests at a
// constant rate regardless of earlier results, and never resends one that a server may have
// processed, except as application.exchange does. It reports all results, and the route weights
// that istiod delivered, in the format of package traffic.
package load

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"reckon.dev/reckon/harness/infra/traffic"
)

// transport sends requests to the workload.
type transport interface {
	// ready waits until requests can be sent. If ctx ends first, it returns the reason.
	ready(ctx context.Context) error
	// send sends one request and waits for the response until ctx ends.
	send(ctx context.Context) outcome
	close()
}

func (c Config) transport(emit func(traffic.OutputLine)) (transport, error) {
	switch c.Transport {
	case TransportHTTP:
		return newHTTP(c), nil
	case TransportApplication:
		return newApplication(c, emit)
	}
	return newGRPC(c)
}

// Run sends requests and writes the results to out until the duration has passed or ctx ends. It
// then waits for requests in flight and writes the summary. It fails if out is not writable or if
// ctx ends before the first request.
func Run(ctx context.Context, cfg Config, out io.Writer) error {
	if err := cfg.check(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var broken error // written by the sink's goroutine, which ends before it is read
	record := traffic.NewAsyncLineWriter(out, func(err error) {
		broken = err
		cancel(err)
	})
	err := run(ctx, cfg, record)
	record.Close()
	if broken != nil {
		return broken
	}
	return err
}

func run(ctx context.Context, cfg Config, record *traffic.AsyncLineWriter) error {
	t, err := cfg.transport(record.Enqueue)
	if err != nil {
		return err
	}
	defer t.close()
	var watch sync.WaitGroup
	defer watch.Wait()
	watching, stopWatching := context.WithCancel(context.WithoutCancel(ctx)) // until the last request has ended
	defer stopWatching()
	if cfg.Transport == TransportGRPC {
		w := newRouteWatcher(cfg, record.Enqueue)
		watch.Go(func() { w.run(watching) })
		if err := w.await(ctx); err != nil {
			return err
		}
	}
	if err := t.ready(ctx); err != nil {
		return err
	}
	if a, ok := t.(*application); ok {
		watch.Go(func() { a.observePods(watching) })
	}

	start := time.Now()
	record.Enqueue(traffic.OutputLine{Hello: &traffic.StartMessage{Client: cfg.ClientName, PID: os.Getpid(), StartNS: start.UnixNano(),
		Settings: cfg.settings()}})
	counts := newBins(cfg.ReportInterval, start, record.Enqueue)
	counts.reportsByPod = cfg.ReportByPod
	s := &schedule{cfg: cfg, start: start, bins: counts, send: t.send}
	s.run(ctx)

	stopWatching()
	watch.Wait()
	end := counts.totals()
	end.AtNS = time.Now().UnixNano()
	record.Enqueue(traffic.OutputLine{Summary: &end})
	return nil
}

// await blocks until istiod has delivered the first route weights, or ctx ends.
func (w *routeWatcher) await(ctx context.Context) error {
	select {
	case <-w.first:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("istiod at %s delivered no routes to %s: %w", w.cfg.IstiodAddress, w.cfg.Target, context.Cause(ctx))
	}
}
