package xdsfleet

import (
	"math/rand/v2"
	"sync/atomic"
)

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
