package judge

import (
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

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
	return []Panel{shares, failures, latency}
}
