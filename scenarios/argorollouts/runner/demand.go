package runner

import "reckon.dev/reckon/scenarios/shared/routing"

// rowDemands holds the number of pods that the traffic needs before the trace and after each of its
// rows. It is nil if that number is always spec.replicas.
type rowDemands []float64

func (p *RolloutPlan) demandsByRow() rowDemands {
	if p.Demand == nil {
		return nil
	}
	tracker := routing.DemandTracker{Rules: p.Demand}
	out := rowDemands{tracker.Observe(float64(p.InitialRow.Replicas))}
	for i := range p.MoveResults {
		result := &p.MoveResults[i]
		tracker.Enter(result.PhaseTitle)
		pods := tracker.Observe(float64(result.FinalRow.Replicas))
		for len(out) <= result.TraceLength {
			out = append(out, pods)
		}
	}
	return out
}

// apply replaces spec.replicas in l by the demand after the given number of rows.
func (d rowDemands) apply(l *trafficLoad, rows int) {
	if d != nil {
		l.replicas, l.withdrawn = d[rows], max(0, d[rows]-l.replicas)
	}
}
