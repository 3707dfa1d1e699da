// Package kubeproxy reconstructs which pods of a Service received new connections at each time.
// Connections follow the rules that kube-proxy last wrote, which reflect the endpoints known at the
// start of that sync.
//
// The rules lag behind pod readiness. The first change after an idle period is synced at once;
// later ones wait until a second after the previous sync ended (minSyncPeriod). Before Kubernetes
// 1.34, two syncs could run back to back, and the period counted from the start of a sync.
//
// The endpoints come from recorded EndpointSlices, and the sync times from kube-proxy's log.
package kubeproxy

import (
	"fmt"
	"slices"
	"time"
)

// LogComponentName is the name of kube-proxy's log in recordings.
const LogComponentName = "kube-proxy"

// Endpoint is a pod's entry in an EndpointSlice.
type Endpoint struct {
	Pod                         string
	Ready, Serving, Terminating bool
}

// SliceChange is a new version of one of the Service's EndpointSlices. A deleted slice has no
// endpoints.
type SliceChange struct {
	At        time.Duration
	SliceName string
	Endpoints []Endpoint
	// FromInitialList is true if this version of the EndpointSlice came from a list call rather than a watch
	// event, so it already existed before At.
	FromInitialList bool
}

// RoutingRules is one version of kube-proxy's routing rules for a Service: the pods that receive new
// connections. It takes effect between EarliestStart and LatestStart and lasts until the next
// version. Without pods, connections are refused.
type RoutingRules struct {
	EarliestStart, LatestStart time.Duration
	Pods                       []string
}

// ServiceHistory holds a Service's EndpointSlice changes and kube-proxy's log entries, each in
// order of receipt.
type ServiceHistory struct {
	Changes []SliceChange
	Log     []LogEntry
}

// RoutablePods returns the Ready pods or, if there are none, the terminating pods that are still
// serving. It ignores topology hints (CategorizeEndpoints, pkg/proxy/topology.go:74, v1.37.2).
func RoutablePods(all []Endpoint) []string {
	var ready, ending []string
	for _, e := range all {
		if e.Ready {
			ready = append(ready, e.Pod)
		}
		if e.Serving && e.Terminating {
			ending = append(ending, e.Pod)
		}
	}
	if len(ready) == 0 {
		ready = ending
	}
	slices.Sort(ready)
	return slices.Compact(ready)
}

// RoutingRules returns every version of the rules that kube-proxy wrote, in order.
func (r ServiceHistory) RoutingRules() ([]RoutingRules, error) {
	changes, err := r.receivedChanges()
	if err != nil {
		return nil, err
	}
	slicesNow := map[string][]Endpoint{}
	var out []RoutingRules
	next := 0
	for _, w := range r.successfulSyncs() {
		for ; next < len(changes) && changes[next].At <= w.begin; next++ {
			slicesNow[changes[next].SliceName] = changes[next].Endpoints
		}
		var all []Endpoint
		for _, endpoints := range slicesNow {
			all = append(all, endpoints...)
		}
		if pods := RoutablePods(all); len(out) == 0 || !slices.Equal(pods, out[len(out)-1].Pods) {
			out = append(out, RoutingRules{w.writes, w.done, pods})
		}
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("%s did not log when it updated its rules", LogComponentName)
	}
	return out, nil
}

// maxHandlingDelay is how long after logging a change a starved kube-proxy may still be storing it.
const maxHandlingDelay = 250 * time.Millisecond

// LongestRacingSync returns the duration of the longest sync in the interval that began just after a change
// was logged. A sync usually takes under 0.1 s. A much longer one was starved, and may have missed that change.
func (r ServiceHistory) LongestRacingSync(from, to time.Duration) (longest time.Duration) {
	for _, w := range r.successfulSyncs() {
		if w.done >= from && w.begin <= to && len(r.notificationTimes(w.begin-maxHandlingDelay, w.begin)) > 0 {
			longest = max(longest, w.done-w.begin)
		}
	}
	return longest
}

// ruleSync is one call of syncProxyRules, which picks up pending endpoint changes when it starts
// (pkg/proxy/iptables/proxier.go:653, v1.37.2).
type ruleSync struct{ begin, writes, done time.Duration }

// successfulSyncs returns the syncs that completed without an error.
func (r ServiceHistory) successfulSyncs() []ruleSync {
	var out []ruleSync
	var writes time.Duration
	begun := false
	for _, s := range r.Log {
		switch s.Kind {
		case WriteStarted:
			writes, begun = s.At, true
		case SyncFailed:
			begun = false
		case SyncDone:
			if begun {
				out = append(out, ruleSync{s.At - s.SyncDuration, writes, s.At})
			}
			begun = false
		}
	}
	return out
}

// maxWatchSkew is the maximum time between kube-proxy's watch and Reckon's watch receiving the same
// EndpointSlice change.
const maxWatchSkew = time.Second

// receivedChanges returns the changes with the times at which kube-proxy received them. The log
// does not name the slice and also covers other Services, so entries are matched by time.
func (r ServiceHistory) receivedChanges() ([]SliceChange, error) {
	out := slices.Clone(r.Changes)
	for i := 0; i < len(out); i++ {
		if out[i].FromInitialList { // kube-proxy received it long ago
			continue
		}
		end := i + 1
		for end < len(out) && !out[end].FromInitialList && out[end].At-out[end-1].At <= maxWatchSkew {
			end++
		}
		burst := out[i:end]
		notified := r.notificationTimes(burst[0].At-maxWatchSkew, burst[len(burst)-1].At+maxWatchSkew)
		if !pair(burst, notified) {
			return nil, fmt.Errorf("the recording has %d EndpointSlice changes from %s to %s, but %s logged %d", len(burst),
				burst[0].At, burst[len(burst)-1].At, LogComponentName, len(notified))
		}
		i = end - 1
	}
	return out, nil
}

// notificationTimes returns when kube-proxy logged an EndpointSlice change within the interval.
func (r ServiceHistory) notificationTimes(from, to time.Duration) []time.Duration {
	var out []time.Duration
	for _, s := range r.Log {
		if s.Kind == SliceChanged && s.At >= from && s.At <= to {
			out = append(out, s.At)
		}
	}
	slices.Sort(out) // lines from different goroutines can be out of order
	return out
}

// pair sets the time of each EndpointSlice change to one of the times at which kube-proxy logged a
// change, in order. If there are spare times, it picks the nearest that leaves enough for the
// remaining changes.
func pair(changes []SliceChange, notified []time.Duration) bool {
	if len(notified) < len(changes) {
		return false
	}
	j := 0
	for i := range changes {
		at := changes[i].At
		for spare := len(notified) - (len(changes) - i); j < spare && (notified[j+1]-at).Abs() < (notified[j]-at).Abs(); j++ {
		}
		changes[i].At = notified[j]
		j++
	}
	return true
}
