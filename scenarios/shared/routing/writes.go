package routing

import (
	"fmt"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// write is a recorded change, with a clause that says what it did.
type write struct{ clause, sourceRef string }

func newWrite(c *series.ObjectChange, format string, args ...any) write {
	return write{fmt.Sprintf(format, args...), c.Point(series.Value{}).SourceRef}
}

// targetWrites holds the current state of a target, and the latest writes that can leave its traffic
// without an endpoint.
type targetWrites struct {
	percent             float64
	backend             backend
	toWeight, toBackend write
}

// writeLog finds those writes for each target of a network.
type writeLog struct {
	targets      map[target]*targetWrites
	scaledToZero map[string]write // by pod template hash
}

// observe must be called after each change has been applied to n.
func (l writeLog) observe(n *network, c *series.ObjectChange) {
	if g, ok := c.Decoded.(*podGroup); ok && c.Resource == recording.ResourceReplicaSets {
		if hash := g.labels[recording.RolloutHashLabel]; !g.isScaledToZero {
			delete(l.scaledToZero, hash)
		} else if _, known := l.scaledToZero[hash]; !known {
			l.scaledToZero[hash] = newWrite(c, "ReplicaSet %s was scaled to 0", c.Name)
		}
	}
	routes, _ := n.productionRoutes()
	percents := map[target]float64{}
	for _, r := range routes {
		for _, d := range r.destinations {
			percents[d.target] = max(percents[d.target], 100*d.weight/r.totalWeight())
			if l.targets[d.target] == nil {
				l.targets[d.target] = &targetWrites{}
			}
		}
	}
	for to, t := range l.targets {
		if c.Resource == recording.ResourceVirtualServices && percents[to] > 0 && percents[to] != t.percent {
			t.toWeight = newWrite(c, "VirtualService %s gave it %g %%", c.Name, tenths(percents[to]))
		}
		before := t.backend
		t.percent, t.backend = percents[to], n.resolve(destination{target: to})
		scaling, isScaledToZero := l.scaledToZero[t.backend.hash]
		kind := map[string]string{recording.ResourceDestinationRules: "DestinationRule", recording.ResourceServices: "Service"}[c.Resource]
		switch isEmptied := before.endpoints > 0 && t.backend.endpoints == 0; {
		case kind != "" && t.backend.hash != before.hash && t.backend.hash != "":
			t.toBackend = newWrite(c, "%s %s switched it to the pods with hash %s", kind, c.Name, t.backend.hash)
		case kind != "" && isEmptied:
			t.toBackend = newWrite(c, "%s %s was changed", kind, c.Name)
		case isEmptied && isScaledToZero:
			t.toBackend = scaling
		case isEmptied:
			t.toBackend = newWrite(c, "its last ready pod was lost")
		}
	}
}

// cause returns the write behind an xDS update that made requests to a target fail. It is empty if none
// was recorded.
func (l writeLog) cause(to target, update recording.XDSType) write {
	switch t := l.targets[to]; {
	case t == nil:
		return write{}
	case update == recording.XDSRoute && t.toWeight.clause != "" && t.backend.endpoints > 0:
		return write{t.toWeight.clause + ", before its ready pods had reached the sidecar", t.toWeight.sourceRef}
	case update == recording.XDSRoute:
		return t.toWeight
	case update == recording.XDSCluster, update == recording.XDSEndpoints:
		return t.toBackend
	}
	return write{}
}
