package judge

import (
	"fmt"
	"slices"
	"strconv"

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

// ShareEstimate is a measured share of requests (MatchingRequests of TotalRequests) with its
// binomial confidence interval in percent.
type ShareEstimate struct {
	TotalRequests    int64   `json:"n"`
	MatchingRequests int64   `json:"k"`
	Percent          float64 `json:"percent"`
	LowerPercent     float64 `json:"low"`
	UpperPercent     float64 `json:"high"`
}

func (a targetCounts) estimate(level float64) ShareEstimate {
	low, high := a.interval(level)
	e := ShareEstimate{TotalRequests: a.n, MatchingRequests: a.k, LowerPercent: hundredths(100 * low), UpperPercent: hundredths(100 * high)}
	if a.n > 0 {
		e.Percent = hundredths(100 * float64(a.k) / float64(a.n))
	}
	return e
}

// hundredths rounds to two decimals, the precision of a share of a few thousand requests.
func hundredths(v float64) float64 {
	out, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'f', 2, 64), 64)
	return out
}

// percent formats a percentage without trailing zeros: "20.03 %".
func percent(v float64) string {
	return strconv.FormatFloat(hundredths(v), 'f', -1, 64) + " %"
}

// formatInterval formats the confidence interval: "17.2 to 23.1 %".
func (e ShareEstimate) formatInterval() string {
	return strconv.FormatFloat(e.LowerPercent, 'f', -1, 64) + " to " + percent(e.UpperPercent)
}

func (e ShareEstimate) String() string {
	return fmt.Sprintf("%d of %d, %s (%s)", e.MatchingRequests, e.TotalRequests, percent(e.Percent), e.formatInterval())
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
func resolveRequestWindow(set *series.Set, client string, w series.Window) (series.Interval, *Finding) {
	in, ok := set.ResolveWindow(w)
	if !ok {
		return in, new(windowNotReached(w))
	}
	if len(set.Traffic[client]) == 0 {
		return in, new(inconclusive(0, "no request of client %s was recorded", client))
	}
	return in, nil
}

// checkTrafficGaps makes f inconclusive if the client's records have a gap in the interval, so that
// a run with a crashed client cannot pass.
func checkTrafficGaps(set *series.Set, client string, in series.Interval, f Finding) Finding {
	for _, g := range set.GapsOf([]string{series.TrafficResource(client)}, in) {
		f.Status, f.Reason = Inconclusive, describeGap(g)+", so requests may be missing"
		break
	}
	return f
}
