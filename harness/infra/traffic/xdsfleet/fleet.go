package xdsfleet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"reckon.dev/reckon/harness/infra/traffic"
	"reckon.dev/reckon/harness/infra/traffic/delay"
)

// fleet runs all simulated proxies.
type fleet struct {
	cfg     Config
	journal *journal
	ready   *readySet // nil if all proxies use one address
	next    int       // ID of the next proxy

	proxies sync.WaitGroup
}

// Run keeps the proxies connected and writes their events to out until ctx ends. It then closes all
// connections and writes the summary. It fails if out is not writable, a control line is invalid,
// the file limit is too low, or ctx ends before the first proxy starts. The goroutine that reads
// control may outlive Run until control reaches EOF.
func Run(ctx context.Context, cfg Config, control io.Reader, out io.Writer) error {
	if err := cfg.check(); err != nil {
		return err
	}
	if err := checkFileLimit(cfg.InitialProxies); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	record := traffic.NewAsyncLineWriter(out, func(err error) { cancel(fatalError{err}) })
	commands := make(chan command)
	go func() {
		take := func(c command) bool {
			select {
			case commands <- c:
				return true
			case <-ctx.Done():
				return false
			}
		}
		if err := readCommands(control, take); err != nil {
			cancel(fatalError{err})
		}
	}()
	f := &fleet{cfg: cfg, next: cfg.FirstProxyID}
	err := f.run(ctx, commands, record.Enqueue)
	record.Close()
	if broken, ok := errors.AsType[fatalError](context.Cause(ctx)); ok {
		return broken.error
	}
	return err
}

// fatalError is a cancellation cause that makes Run fail.
type fatalError struct{ error }

func (f *fleet) run(ctx context.Context, commands <-chan command, put func(traffic.OutputLine)) error {
	if f.cfg.IstiodAddress == "" {
		f.ready = &readySet{}
		if err := f.awaitReady(ctx, commands); err != nil {
			return err
		}
	}
	start := time.Now()
	put(traffic.OutputLine{Hello: &traffic.StartMessage{Client: f.cfg.ClientName, PID: os.Getpid(), StartNS: start.UnixNano(),
		ProxySettings: f.cfg.settings()}})
	f.journal = newJournal(start, put)
	writing, stopWriting := context.WithCancel(context.WithoutCancel(ctx)) // until the last proxy has left
	var writer sync.WaitGroup
	writer.Go(func() { f.journal.run(writing) })

	ctx, leave := context.WithCancelCause(ctx)
	f.startProxies(ctx, f.cfg.InitialProxies, f.cfg.RampUpDuration, !f.cfg.NoLifetimeStagger)
	err := f.runCommands(ctx, commands)

	leave(err)
	f.proxies.Wait()
	stopWriting()
	writer.Wait()
	if err == nil {
		f.journal.end()
	}
	return err
}

// awaitReady reads commands until one of them lists a Ready istiod replica.
func (f *fleet) awaitReady(ctx context.Context, commands <-chan command) error {
	for {
		select {
		case <-ctx.Done():
			return fmt.Errorf("standard input listed no ready istiod replica: %w", context.Cause(ctx))
		case c := <-commands:
			if !c.setReady {
				return errors.New("received a grow command before any ready istiod replica")
			}
			f.ready.set(c.ready)
			if len(c.ready) > 0 {
				return nil
			}
		}
	}
}

// runCommands executes commands until ctx ends.
func (f *fleet) runCommands(ctx context.Context, commands <-chan command) error {
	for {
		select {
		case <-ctx.Done():
			if broken, ok := errors.AsType[fatalError](context.Cause(ctx)); ok {
				return broken.error
			}
			return nil
		case c := <-commands:
			if err := f.do(ctx, c); err != nil {
				return err
			}
		}
	}
}

func (f *fleet) do(ctx context.Context, c command) error {
	if !c.setReady {
		all := f.next - f.cfg.FirstProxyID + c.grow
		if f.next+c.grow > maxProxies {
			return fmt.Errorf("cannot grow to %d proxies starting at number %d; the maximum is %d", all, f.cfg.FirstProxyID, maxProxies)
		}
		if err := checkFileLimit(all); err != nil {
			return err
		}
		f.startProxies(ctx, c.grow, c.over, false)
		return nil
	}
	if f.ready == nil {
		return errors.New("a list of ready replicas cannot be combined with -istiod")
	}
	f.ready.set(c.ready)
	return nil
}

// startProxies starts n proxies evenly over a period, without waiting for them. If staggered is
// true, each closes its first connection after a random remaining lifetime.
func (f *fleet) startProxies(ctx context.Context, n int, over time.Duration, staggered bool) {
	first, start := f.next, time.Now()
	f.next += n
	f.proxies.Go(func() {
		for i := range n {
			_ = delay.Sleep(ctx, time.Until(start.Add(over*time.Duration(i)/time.Duration(n))))
			if ctx.Err() != nil {
				return
			}
			p := f.proxy(first+i, staggered)
			f.proxies.Go(func() { p.run(ctx) })
		}
	})
}

// proxy returns a new proxy with its own random source.
func (f *fleet) proxy(number int, staggered bool) *proxy {
	p := &proxy{
		cfg: &f.cfg, journal: f.journal, ready: f.ready, number: number,
		random: rand.New(rand.NewPCG(f.cfg.Seed, uint64(number))), config: resourcesByType{},
	}
	if staggered {
		shortest, most := f.cfg.lifetimeRange()
		p.firstLifetime = randomRemainingLifetime(shortest, most, p.random)
	}
	return p
}

// readySet picks a Ready replica uniformly at random, as kube-proxy does in iptables and nftables
// mode.
type readySet struct{ now atomic.Pointer[[]replica] }

func (r *readySet) set(ready []replica) { r.now.Store(&ready) }

// Pick returns the name and address of a random Ready replica. ok is false if none is Ready.
func (r *readySet) Pick(random *rand.Rand) (name, addr string, ok bool) {
	now := r.now.Load()
	if now == nil || len(*now) == 0 {
		return "", "", false
	}
	chosen := (*now)[random.IntN(len(*now))]
	return chosen.name, chosen.addr, true
}
