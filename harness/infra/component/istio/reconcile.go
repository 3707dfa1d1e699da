package istio

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/model/istiod/cpumodel"
	"reckon.dev/reckon/harness/recording"
)

// serving returns the replicas that are not being removed. The caller holds p.mu.
func (p *ProcessSet) serving() []*replica {
	return slices.DeleteFunc(slices.Clone(p.replicas), func(r *replica) bool { return r.removalMethod != "" })
}

// reconcile starts and terminates replicas like a Deployment with maxUnavailable 0
// (syncRollingUpdate, pkg/controller/deployment/rolling.go, Kubernetes 1.37). The caller holds
// p.mu.
func (p *ProcessSet) reconcile() {
	if p.closed || p.err != nil {
		return
	}
	old, latest, ready := p.generations()
	room := p.spec.Replicas - len(latest) - p.pendingReplacements
	if len(old) > 0 {
		room = min(room, p.spec.Replicas+p.surge-len(old)-len(latest)-p.pendingReplacements)
	}
	for range room { // no iterations if negative
		p.start()
	}
	p.shrink(latest)
	for _, r := range old {
		switch {
		case !r.ready:
			p.terminate("SIGTERM", r)
		case ready > p.spec.Replicas:
			p.terminate("SIGTERM", r)
			ready--
		}
	}
}

// generations splits the replicas that are not being removed into those with an old spec and those
// with the latest, and counts the Ready ones in both. The caller holds p.mu.
func (p *ProcessSet) generations() (old, latest []*replica, ready int) {
	for _, r := range p.serving() {
		if r.ready {
			ready++
		}
		if r.generation == p.generation {
			latest = append(latest, r)
		} else {
			old = append(old, r)
		}
	}
	return old, latest, ready
}

// shrink scales the replicas with the latest spec down to the desired count. It first cancels
// replacements that have not started, then terminates the newest replicas. The caller holds p.mu.
func (p *ProcessSet) shrink(latest []*replica) {
	surplus := len(latest) + p.pendingReplacements - p.spec.Replicas
	if surplus <= 0 {
		return
	}
	spared := min(surplus, p.pendingReplacements)
	p.pendingReplacements -= spared
	if n := min(surplus-spared, len(latest)); n > 0 {
		p.terminate("SIGTERM", latest[len(latest)-n:]...)
	}
}

// start starts one replica with the desired spec. The caller holds p.mu.
func (p *ProcessSet) start() {
	name := fmt.Sprintf("istiod-%d", p.next)
	got, err := p.cfg.ReservePorts(3)
	if err != nil {
		p.fail(fmt.Errorf("reserving ports for %s: %w", name, err))
		return
	}
	at := ports{http: got[0], xds: got[1], metrics: got[2]}
	r := &replica{name: name, address: loopback(at.xds), metrics: loopback(at.metrics), http: loopback(at.http), generation: p.generation}
	command := p.command(name, at)
	if p.configure != nil {
		p.configure(&command)
	}
	if err := p.launch(r, command); err != nil {
		p.fail(err)
		return
	}
	p.next++
	ctx, cancel := context.WithCancel(p.ctx)
	r.unwatch = cancel
	p.replicas = append(p.replicas, r)
	p.event(r, recording.ReplicaStarted, p.cfg.Elapsed())
	p.cfg.OnStart(ctx, name, incluster.Endpoint{URL: "http://" + r.metrics + "/metrics", HTTPClient: p.http}, r.process.PID())
	if r.group != nil {
		p.cfg.OnCPULimit(ctx, name, r.group.Stat)
	}
	p.tasks.Go(func() { p.probe(ctx, r, "http://"+r.http+"/ready") })
	p.tasks.Go(func() { p.reap(r) })
}

// launch starts a replica's process, in a cgroup if it has a CPU limit.
func (p *ProcessSet) launch(r *replica, spec process.Spec) (err error) {
	if r.group, err = applyCPULimit(cpumodel.Limit(p.spec.CPULimitMillicores), &spec); err != nil {
		return err
	}
	if r.process, err = p.cfg.Supervisor.Start(p.ctx, spec); err != nil {
		return errors.Join(err, r.release())
	}
	return nil
}

// terminate removes all given replicas from the ready endpoints and then signals them. The caller
// holds p.mu.
func (p *ProcessSet) terminate(how string, doomed ...*replica) {
	if len(doomed) == 0 {
		return
	}
	at := p.cfg.Elapsed()
	for _, r := range doomed {
		r.removalMethod = how
		if r.ready {
			r.ready = false
			p.event(r, recording.ReplicaUnready, at)
		}
	}
	p.publish()
	for _, r := range doomed {
		if sig, ok := signals[how]; ok {
			_ = r.process.RequestStop(sig) // reap handles a process that has already exited
		}
		switch how {
		case "SIGSTOP":
			r.unwatch()
		case "SIGTERM":
			p.tasks.Go(func() { p.killAfterGrace(r) })
		}
	}
}

// killAfterGrace sends SIGKILL if a replica is still running after the grace period.
func (p *ProcessSet) killAfterGrace(r *replica) {
	select {
	case <-r.process.Done():
	case <-p.ctx.Done():
	case <-p.cfg.Clock.After(terminationGrace):
		_ = r.process.RequestStop(syscall.SIGKILL)
	}
}

// reap waits for a replica's process to exit, records the exit and starts a replacement if one is
// needed.
func (p *ProcessSet) reap(r *replica) {
	<-r.process.Done()
	at := p.cfg.Elapsed()
	p.mu.Lock()
	defer p.mu.Unlock()
	r.unwatch()
	p.replicas = slices.DeleteFunc(p.replicas, func(other *replica) bool { return other == r })
	if r.ready {
		r.ready = false
		p.event(r, recording.ReplicaUnready, at)
	}
	p.event(r, recording.ReplicaGone, at)
	if err := r.process.Err(); r.removalMethod == "" && err != nil { // err is nil if the cluster's shutdown killed it
		p.fail(err)
	}
	_ = r.release() // a leftover cgroup is removed by the next cgroup.New
	p.publish()
	p.reconcile()
}

// probe polls the readiness endpoint of an istiod process until ctx ends, as a kubelet would. It
// aborts the run if the process is not Ready within readyTimeout.
func (p *ProcessSet) probe(ctx context.Context, r *replica, url string) {
	tick := p.cfg.Clock.NewTicker(probeInterval)
	defer tick.Stop()
	limit := p.cfg.Clock.NewTimer(p.readyTimeout)
	defer limit.Stop()
	overdue, failures := limit.C(), 0
	for {
		ready := poll.IsURLHealthy(ctx, p.http, url)
		at := p.cfg.Elapsed()
		failures++
		if ready {
			overdue, failures = nil, 0
		}
		if ready || failures >= failureThreshold {
			p.setReady(ctx, r, ready, at)
		}
		select {
		case <-tick.C():
		case <-overdue:
			p.mu.Lock()
			p.fail(poll.TimeoutErrorf("%s was not Ready within %s; last log lines:\n%s", r.name, p.readyTimeout,
				strings.Join(r.process.LogTail(failureLines), "\n")))
			p.mu.Unlock()
			return
		case <-ctx.Done():
			return
		}
	}
}

// setReady records a change in a replica's readiness, which may let a rolling update continue.
func (p *ProcessSet) setReady(ctx context.Context, r *replica, ready bool, at time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if ctx.Err() != nil || r.removalMethod != "" || r.ready == ready {
		return
	}
	r.ready = ready
	p.event(r, readinessEvent(ready), at)
	p.publish()
	p.reconcile()
}

func (p *ProcessSet) event(r *replica, what recording.ReplicaEvent, at time.Duration) {
	p.cfg.OnEvent(recording.Replica{Name: r.name, Event: what, AtNS: int64(at), RemovalMethod: r.removalMethod})
}

// publish reports the ready endpoints and wakes waiters. The caller holds p.mu.
func (p *ProcessSet) publish() {
	var ready []Endpoint
	for _, r := range p.replicas {
		if r.ready {
			ready = append(ready, Endpoint{r.name, r.address})
		}
	}
	p.cfg.OnReadyReplicasChange(ready)
	p.wake()
}

// wake wakes goroutines that wait for a change. The caller holds p.mu.
func (p *ProcessSet) wake() {
	close(p.changed)
	p.changed = make(chan struct{})
}

// fail aborts the run on the first error. The caller holds p.mu.
func (p *ProcessSet) fail(err error) {
	if p.closed || p.err != nil {
		return
	}
	p.err = err
	p.cfg.AbortRun(err)
	p.wake()
}
