package trafficcheck

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/stats"
)

// RequestTarget selects the requests of one client that are routed to one version.
type RequestTarget struct {
	// Client is the client's name in the recording: "grpc" or "http".
	Client string
	// Version is the value of the reckon.dev/version label, which identifies responses.
	Version string
	// Targets are the subsets or Services by which the client's errors refer to the version. If it
	// is empty, a failure that names only a target cannot be attributed to a version.
	Targets []string
}

// DefaultConfidenceLevel is the confidence level of statistical claims. At most one in a thousand correct
// runs breaks such a claim by chance.
const DefaultConfidenceLevel = 0.999

// targetCounts counts how many of a load client's requests were routed to one workload version.
type targetCounts struct {
	// n counts all requests except those that failed with recording.CauseClientRace. k counts those
	// routed to the version, whether they succeeded or failed.
	n, k int64
	// unknown counts failures that cannot be attributed to any version.
	unknown int64
	// races counts requests that failed because the client was not ready for a target. They are the
	// client's fault and occur only when weights change, mostly for the new target, so they count
	// toward no share.
	races int64
}

func (a RequestTarget) count(t *series.RequestTally) targetCounts {
	out := targetCounts{k: t.Succeeded(a.Version), races: t.Failed(recording.CauseClientRace)}
	out.n = t.ScheduledRequests - out.races
	for kind, n := range t.Failures {
		switch {
		case kind.Cause == recording.CauseClientRace:
		case a.ownsFailure(kind):
			out.k += n
		case a.mayOwnFailure(kind):
			out.unknown += n
		}
	}
	return out
}

// ownsFailure reports whether a request with this kind of failure was routed to the version.
func (a RequestTarget) ownsFailure(kind series.FailureKind) bool {
	return kind.Version == a.Version || kind.Version == "" && slices.Contains(a.Targets, kind.Target)
}

// mayOwnFailure reports whether the failure cannot be attributed to any version.
func (a RequestTarget) mayOwnFailure(kind series.FailureKind) bool {
	return kind.Version == "" && (kind.Target == "" || len(a.Targets) == 0)
}

// interval returns the binomial confidence interval of the share, from 0 to 1. Unattributed
// failures widen it, because all or none of them may belong to the version.
func (a targetCounts) interval(level float64) (low, high float64) {
	low, _ = stats.ClopperPearson(a.k, a.n, level)
	_, high = stats.ClopperPearson(a.k+a.unknown, a.n, level)
	return low, high
}

func (a targetCounts) estimate(level float64) judge.ShareEstimate {
	low, high := a.interval(level)
	e := judge.ShareEstimate{TotalRequests: a.n, MatchingRequests: a.k, LowerPercent: judge.Hundredths(100 * low),
		UpperPercent: judge.Hundredths(100 * high)}
	if a.n > 0 {
		e.Percent = judge.Hundredths(100 * float64(a.k) / float64(a.n))
	}
	return e
}

// reliableBins drops the load client's reporting intervals that are duplicates or whose counts do
// not add up.
func reliableBins(bins []series.TrafficBin) []series.TrafficBin {
	var out []series.TrafficBin
	for i := range bins {
		if bins[i].IsConsistent() && (i == 0 || bins[i].Seq != bins[i-1].Seq) {
			out = append(out, bins[i])
		}
	}
	return out
}

// resolveRequestWindow resolves the window of a claim on a client's requests. It returns an
// inconclusive finding if the window was not reached or no request was recorded.
func resolveRequestWindow(set *series.Set, client string, w series.Window) (series.Interval, *judge.Finding) {
	in, ok := set.ResolveWindow(w)
	if !ok {
		return in, new(judge.WindowNotReached(w))
	}
	if len(set.Traffic[client]) == 0 {
		return in, new(judge.Inconclusivef("no request of client %s was recorded", client))
	}
	return in, nil
}

// checkTrafficGaps makes f inconclusive if the client's records have a gap in the interval, so that
// a run with a crashed client cannot pass.
func checkTrafficGaps(set *series.Set, client string, in series.Interval, f judge.Finding) judge.Finding {
	for _, g := range set.GapsOf([]string{series.TrafficResource(client)}, in) {
		f.Status, f.Reason = judge.Inconclusive, judge.DescribeGap(g)+", so requests may be missing"
		break
	}
	return f
}
