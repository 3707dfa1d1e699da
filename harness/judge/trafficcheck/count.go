package trafficcheck

import (
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
)

// CountRequests counts a client's requests in the window, or in as much of it as the run reached. It
// returns nil if there are none.
func CountRequests(set *series.Set, client string, window series.Window) *judge.RequestCount {
	in, ok := set.ResolveWindow(window)
	if !ok {
		in, ok = set.ResolveWindow(series.Window{FirstStep: window.FirstStep})
	}
	tally := series.SumBins(reliableBins(set.OverlappingBins(client, in)))
	if !ok || tally.ScheduledRequests == 0 {
		return nil
	}
	return &judge.RequestCount{Sent: tally.ScheduledRequests, Failed: tally.ScheduledRequests - tally.Succeeded(),
		Causes: tally.CausesByFrequency()}
}
