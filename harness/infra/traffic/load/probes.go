package load

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"reckon.dev/reckon/harness/infra/traffic"
	"reckon.dev/reckon/harness/infra/traffic/delay"
	"reckon.dev/reckon/harness/recording"
)

// The timing of the requests to an application that are not counted.
const (
	probeInterval     = 200 * time.Millisecond
	steadyTime        = time.Second      // for which all responses must be good
	silenceLimit      = 15 * time.Second // servers such as gunicorn accept connections before their workers start
	detectionAttempts = 10               // a proxy may close connections while its backend starts
	followTime        = 5 * time.Second  // for which a pod that responds is observed after it has left DNS
)

// ready waits for the steady state and reports it. If ctx ends first, it reports the last bad response.
func (a *application) ready(ctx context.Context) error {
	var reason string
	var goodSince time.Time
	for delay.Sleep(ctx, probeInterval) == nil {
		at := time.Now()
		switch problem := a.probeAll(ctx); {
		case ctx.Err() != nil:
		case problem != "":
			reason, goodSince = problem, time.Time{}
			a.steady.Statuses, a.isStream = nil, false
		case goodSince.IsZero():
			goodSince = at
		case at.Sub(goodSince) >= steadyTime:
			a.report(at, recording.ApplicationEvent{Steady: &a.steady})
			return nil
		}
	}
	a.emit(traffic.OutputLine{Summary: &traffic.Summary{AtNS: time.Now().UnixNano(), UnsteadyReason: reason}})
	return errors.New("stopped before the steady state")
}

// probeAll sends a request to each pod and to the Service, and describes the first bad response.
func (a *application) probeAll(ctx context.Context) (problem string) {
	host, port, _ := net.SplitHostPort(a.Target) // Config.check has verified it
	services, serviceErr := a.lookupHost(ctx, host)
	pods, podsErr := a.lookupHost(ctx, a.Application.PodsHost)
	if serviceErr != nil || podsErr != nil {
		return "the cluster's DNS has no address for the Service or its pods"
	}
	for _, ip := range pods {
		if problem := a.learn(ctx, net.JoinHostPort(ip, a.Application.PodPort), "port "+a.Application.PodPort); problem != "" {
			return problem
		}
	}
	a.address = net.JoinHostPort(services[0], port)
	return a.learn(ctx, a.address, "port "+port+" of the Service")
}

// learn sends a request and adds a good response to the steady state. It describes a bad one as that of port.
func (a *application) learn(ctx context.Context, address, port string) (problem string) {
	var r result
	if a.steady.Protocol == "" {
		a.steady.Protocol, r = a.detect(ctx, address)
	}
	if a.steady.Protocol != "" {
		r = a.exchange(ctx, a.fresh, a.steady.Protocol, address, a.Timeout)
	}
	request := fmt.Sprintf("%s %s on %s", a.request.Method, a.request.URL.EscapedPath(), port)
	switch {
	case r.failure.Cause == recording.CauseRefused:
		return port + " refuses connections"
	case r.status >= http.StatusInternalServerError:
		return fmt.Sprintf("%s answers %d", request, r.status)
	case r.failure.Cause != "" && !r.isStream:
		return fmt.Sprintf("%s fails (%s)", request, r.failure.FirstError)
	case r.status != 0 && !slices.Contains(a.steady.Statuses, r.status):
		a.steady.Statuses = append(a.steady.Statuses, r.status)
	}
	a.isStream = a.isStream || r.isStream
	return ""
}

// detect returns the protocol of a port, or "" and the result of a failed connection.
func (a *application) detect(ctx context.Context, address string) (recording.Protocol, result) {
	for attempt := 1; ; attempt++ {
		r := a.exchange(ctx, a.fresh, recording.ProtocolHTTP, address, silenceLimit)
		mayBeTLS := r.status == 0 || r.status == http.StatusBadRequest // many TLS servers answer 400 in plain text
		switch {
		case r.connection == "":
			return "", r
		case mayBeTLS && a.exchange(ctx, a.fresh, recording.ProtocolHTTPS, address, a.Timeout).status != 0:
			return recording.ProtocolHTTPS, r
		case r.status != 0:
			return recording.ProtocolHTTP, r
		case r.failure.Cause == recording.CauseTimedOut, attempt == detectionAttempts:
			return recording.ProtocolTCP, r
		}
		_ = delay.Sleep(ctx, probeInterval) // the next attempt notices the end
	}
}

// observePods reports how each pod responds to direct requests, until ctx ends.
func (a *application) observePods(ctx context.Context) {
	var followers sync.WaitGroup
	defer followers.Wait()
	var listed atomic.Pointer[[]string]
	var followed sync.Map
	for delay.Sleep(ctx, probeInterval) == nil {
		lookup, cancel := context.WithTimeout(ctx, time.Second) // the resolver would wait 5 s for a lost packet
		ips, err := a.lookupHost(lookup, a.Application.PodsHost)
		cancel()
		if dns, ok := errors.AsType[*net.DNSError](err); err == nil || ok && dns.IsNotFound {
			listed.Store(&ips)
		}
		for _, ip := range ips {
			_, isFollowed := followed.LoadOrStore(ip, true)
			if !isFollowed {
				followers.Go(func() {
					defer followed.Delete(ip)
					a.follow(ctx, ip, &listed)
				})
			}
		}
	}
}

// follow sends one request at a time to a pod, and reports the first result and each change.
func (a *application) follow(ctx context.Context, ip string, listed *atomic.Pointer[[]string]) {
	var last recording.PodResponse
	for listedAt := time.Now(); ctx.Err() == nil; {
		at := time.Now()
		r := a.exchange(ctx, a.fresh, a.steady.Protocol, net.JoinHostPort(ip, a.Application.PodPort), a.Timeout)
		failure := a.failureOf(r)
		response := recording.PodResponse{IP: ip, Failure: failure.Cause, Status: failure.Status}
		if response != last && ctx.Err() == nil {
			last = response
			a.report(at, recording.ApplicationEvent{Pod: &response})
		}
		if slices.Contains(*listed.Load(), ip) {
			listedAt = time.Now()
		} else if failure.Cause != "" && failure.Status == 0 || time.Since(listedAt) > followTime {
			return
		}
		_ = delay.Sleep(ctx, probeInterval-time.Since(at))
	}
}
