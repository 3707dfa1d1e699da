package judge

import (
	"fmt"
	"strconv"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/text"
)

// TrafficMeasure computes statistics on requests that the report shows but that cannot fail the run.
// Package trafficcheck implements it, and computes the other results in this file.
type TrafficMeasure interface {
	// Eval computes the statistics. An error indicates a bug, such as an unknown series name. The result
	// has its Title even then.
	Eval(set *series.Set) (TrafficMeasureResult, error)
	// Series lists the series that the measure reads.
	Series() []string
}

// TrafficMeasureResult holds the statistics of one TrafficMeasure.
type TrafficMeasureResult struct {
	Title   string                   `json:"title"`
	Client  string                   `json:"client"`
	Periods []PeriodResult           `json:"periods,omitempty"`
	Delays  []PropagationDelayResult `json:"delays,omitempty"`
}

// PeriodResult summarizes the requests sent during a part of a run. It counts only the load client's
// reporting intervals that lie entirely inside the period.
type PeriodResult struct {
	Name string `json:"name"`
	// Seconds is the total length of the request intervals that the result covers.
	Seconds           float64             `json:"seconds"`
	ScheduledRequests int64               `json:"due"`
	Served            int64               `json:"answered"`
	Failed            int64               `json:"failed"`
	Causes            []series.CauseCount `json:"causes,omitempty"`
	Versions          []VersionResult     `json:"versions,omitempty"`
	Latency           *LatencyResult      `json:"latency,omitempty"`
	Pods              []PodResult         `json:"pods,omitempty"`
	// Note explains missing data.
	Note string `json:"note,omitempty"`
}

// VersionResult is the share of scheduled requests that one version served.
type VersionResult struct {
	Version string `json:"version"`
	ShareEstimate
}

// LatencyResult holds response latencies in milliseconds. Each number is the lower bound of its
// histogram bucket; the true value is up to ErrorPercent higher.
type LatencyResult struct {
	ResponseCount int64   `json:"n"`
	P50           float64 `json:"p50"`
	P90           float64 `json:"p90"`
	P99           float64 `json:"p99"`
	Max           float64 `json:"max"`
	ErrorPercent  float64 `json:"errorPercent"`
}

// PodResult counts the requests that one pod served.
type PodResult struct {
	Pod            string  `json:"pod"`
	Version        string  `json:"version"`
	RequestsServed int64   `json:"n"`
	PerSecond      float64 `json:"perSecond"`
}

// PropagationDelayResult summarizes the propagation delays that were measured, in seconds.
type PropagationDelayResult struct {
	Name string `json:"name"`
	// WeightChanges counts the traffic weight changes. MeasuredChanges counts those whose propagation
	// delay could be measured.
	WeightChanges   int     `json:"changes"`
	MeasuredChanges int     `json:"n"`
	Min             float64 `json:"min"`
	Median          float64 `json:"median"`
	Max             float64 `json:"max"`
	// MaxOverestimateSec is the maximum amount, in seconds, by which a measured delay may exceed the true delay.
	MaxOverestimateSec float64 `json:"error"`
	Note               string  `json:"note,omitempty"`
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

// FormatInterval formats the confidence interval: "17.2 to 23.1 %".
func (e ShareEstimate) FormatInterval() string {
	return text.Decimal(e.LowerPercent) + " to " + FormatPercent(e.UpperPercent)
}

func (e ShareEstimate) String() string {
	return fmt.Sprintf("%d of %d, %s (%s)", e.MatchingRequests, e.TotalRequests, FormatPercent(e.Percent), e.FormatInterval())
}

// Hundredths rounds to two decimals, the precision of a share of a few thousand requests.
func Hundredths(v float64) float64 {
	out, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'f', 2, 64), 64)
	return out
}

// FormatPercent formats a percentage without trailing zeros: "20.03 %".
func FormatPercent(v float64) string {
	return text.Decimal(Hundredths(v)) + " %"
}

// Disagreement is a period in which a traffic weight differed for too long between two consecutive
// stages: the Rollout status, the VirtualService, istiod's routes and the responses. The weights
// are those at its start; ServedShare covers the whole period.
type Disagreement struct {
	// ClaimID is the id of the claim that found it.
	ClaimID     string  `json:"claim"`
	FromSec     float64 `json:"fromSeconds"`
	DurationSec float64 `json:"forSeconds"`
	// Ongoing reports that the disagreement lasted until the end of the window.
	Ongoing bool `json:"ongoing,omitempty"`
	// DisagreeingSources names the two adjacent sources of the traffic weight that disagreed, such as "status
	// and VirtualService".
	DisagreeingSources string `json:"between"`
	// The weights are in percent, or nil if unknown.
	RolloutStatusWeight  *float64 `json:"status,omitempty"`
	VirtualServiceWeight *float64 `json:"stored,omitempty"`
	DeliveredWeight      *float64 `json:"delivered,omitempty"`
	// IntendedWeight is the percentage of requests that the version should get. It is set only if that is
	// not the weight that istiod delivered.
	IntendedWeight *float64       `json:"meant,omitempty"`
	ServedShare    *ShareEstimate `json:"answered,omitempty"`
	Cause          string         `json:"cause"`
	// Explained reports whether the recording shows the cause.
	Explained bool `json:"explained"`

	// Interval is the exact period, which FromSec and DurationSec round.
	Interval series.Interval `json:"-"`
}

// CauseUnexplained is the Cause of a disagreement that the recording does not explain.
const CauseUnexplained = "unexplained"

// WeightDelay is how long one change of a VirtualService's weights took to reach all proxies.
type WeightDelay struct {
	// Route is "VIRTUALSERVICE/ROUTE".
	Route   string  `json:"route"`
	Weights string  `json:"weights"`
	AtSec   float64 `json:"atSeconds"`
	// Seconds is the time until every proxy had these weights or later ones. It is nil if one never did.
	Seconds *float64 `json:"seconds"`
}

// RequestCount is the outcome of the real requests that were sent through a proxy during a script. Unlike
// the guards, it includes the requests that were sent late.
type RequestCount struct {
	Sent   int64               `json:"sent"`
	Failed int64               `json:"failed"`
	Causes []series.CauseCount `json:"causes,omitempty"`
	// Stalled is the part of Failed that a stall of the machine explains. It counts against no limit.
	Stalled int64 `json:"stalled,omitempty"`
}

// RequestPanels returns three panels for the series of series.RequestDefinitions: each version's
// share with its confidence interval and the given weight lines, failures by cause, and latency.
func RequestPanels(client string, versions []string, weights ...Line) []Panel {
	shares := Panel{Title: "Share of successful requests by version", Unit: "% per second, with 95 % confidence interval", Lines: weights}
	for _, version := range versions {
		name := series.ShareSeriesName(client, version)
		shares.Lines = append(shares.Lines,
			Line{Series: name, Label: version, Band: &ConfidenceBand{LowerBoundSeries: name + ".low", UpperBoundSeries: name + ".high"}})
	}
	failures := Panel{Title: "Failures", Unit: "requests per second, by cause", AllZeroText: "no request failed"}
	for _, cause := range recording.FailureCauses() {
		failures.Lines = append(failures.Lines, Line{Series: series.FailureRateSeriesName(client, cause), Label: string(cause), Kind: SparseArea})
	}
	latency := Panel{Title: "Latency", Unit: "ms since the scheduled send time, per second", Lines: []Line{
		{Series: series.P99LatencySeriesName(client), Label: "p99"}, {Series: series.MedianLatencySeriesName(client), Label: "median"},
	}}
	if len(shares.Lines) == 0 {
		return []Panel{failures, latency}
	}
	return []Panel{shares, failures, latency}
}
