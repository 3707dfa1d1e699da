package xdsfleet

import (
	"math/rand/v2"
	"sync/atomic"
)

// ReplicaPicker chooses the replica for a new connection. ok is false if none is available. name is empty
// if only the responses can identify the replica.
type ReplicaPicker interface {
	Pick(random *rand.Rand) (name, addr string, ok bool)
}

// service is a ReplicaPicker for a Service address, where kube-proxy chooses the replica.
type service string

func (s service) Pick(*rand.Rand) (name, addr string, ok bool) { return "", string(s), true }

// readySet picks a Ready replica uniformly at random, as kube-proxy does in iptables and nftables
// mode.
type readySet struct{ now atomic.Pointer[[]replica] }

func (r *readySet) set(ready []replica) { r.now.Store(&ready) }

func (r *readySet) Pick(random *rand.Rand) (name, addr string, ok bool) {
	now := r.now.Load()
	if now == nil || len(*now) == 0 {
		return "", "", false
	}
	chosen := (*now)[random.IntN(len(*now))]
	return chosen.name, chosen.addr, true
}
