package judge

// NodeLoss reports what switching off a node or a zone did to the workload. Its times count from that
// moment.
type NodeLoss struct {
	// Fault is the name of the injected fault.
	Fault string `json:"fault"`
	// Versions lists the versions that had a ready pod.
	Versions []LostPods `json:"versions"`
	// DeadTrafficPercent is the highest share of the traffic that went to lost pods that still counted
	// as ready.
	DeadTrafficPercent float64 `json:"deadTrafficPercent"`
	// NoticedSec is when no lost pod counted as ready any more. It is nil if that was not recorded.
	NoticedSec *float64 `json:"noticedSeconds,omitempty"`
	// RecoveredSec is when the workload had its ready pods again. It is nil if it never had.
	RecoveredSec *float64 `json:"recoveredSeconds,omitempty"`
	// NeededNodes reports that the workload recovered only because the nodes were switched on again.
	NeededNodes bool `json:"neededNodes,omitempty"`
	// Advice holds sentences on what would have limited the damage.
	Advice []string `json:"advice,omitempty"`
}

// LostPods counts the ready pods of one version, and those of them that were on the lost nodes.
type LostPods struct {
	Version string `json:"version"`
	Ready   int    `json:"ready"`
	Lost    int    `json:"lost"`
}

// Total returns the sum over all versions.
func (l NodeLoss) Total() (out LostPods) {
	for _, v := range l.Versions {
		out.Ready += v.Ready
		out.Lost += v.Lost
	}
	return out
}
