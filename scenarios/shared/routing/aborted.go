package routing

import (
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// recordAbortedTraffic follows the pods that have the version label of an aborted update, whoever owns them.
func (m *meter) recordAbortedTraffic(at *series.ObjectChange) {
	status := &m.workload.Status
	if !status.Abort && m.out[recording.AbortedTrafficSeries] == nil {
		return
	}
	var worst series.Value
	if version := m.versions[status.CurrentPodHash]; status.Abort && version != m.versions[status.StableRS] {
		for _, r := range m.routes {
			if got := m.trafficTo(version, r); got.Num > worst.Num {
				worst = got
			}
		}
	}
	m.out.set(recording.AbortedTrafficSeries, at, worst)
}

// trafficTo returns the percentage of a route's traffic that goes to a version, and the owner of its pods.
func (n *network) trafficTo(version string, r route) (out series.Value) {
	router := n.routerOf(r)
	backends, shares := n.backendsOf(r)
	router.Distribute(shares)
	for i, b := range backends {
		for _, p := range b.pods {
			if p.labels[recording.VersionLabel] != version || p.ready == 0 || shares[i].Percent == 0 {
				continue
			}
			owner := p.owner.Kind + " " + p.owner.Name
			if ref := n.workload.Spec.WorkloadRef; ref.Name != "" && p.labels[recording.RolloutHashLabel] == "" {
				owner = ref.Kind + " " + ref.Name
			}
			out.Num += shares[i].Percent * float64(p.ready) / b.endpoints
			out.Text = max(out.Text, owner)
		}
	}
	out.Num = tenths(out.Num)
	return out
}
