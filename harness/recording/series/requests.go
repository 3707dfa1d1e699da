package series

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// ShareSeriesName returns the name of the series for the percentage of scheduled requests that a version
// served, in a sliding one-second window. The suffixes .low and .high name its 95 % binomial
// confidence interval.
func ShareSeriesName(client, version string) string { return client + ".share." + version }

// succeededSeriesName returns the name of the series that counts all requests served by a version.
func succeededSeriesName(client, version string) string { return client + ".answered." + version }

// scheduledSeriesName returns the name of the series that counts all scheduled requests.
func scheduledSeriesName(client string) string { return client + ".due" }

// failedSeriesName returns the name of the series that counts all failed requests, excluding
// recording.CauseClientRace.
func failedSeriesName(client string) string { return client + ".failed" }

// FailedPercentSeriesName returns the name of the series for the percentage of scheduled requests that
// failed in a sliding one-second window, excluding recording.CauseClientRace. It is an exact count
// with a resolution of one request.
func FailedPercentSeriesName(client string) string { return client + ".failed-share" }

// OnTimeSeriesName returns the name of the variant of an error rate or latency series that counts
// only requests sent on schedule. Safety limits apply to this variant.
func OnTimeSeriesName(name string) string { return name + ".punctual" }

// FailureRateSeriesName returns the name of the series for failures per second with one cause, in a
// sliding one-second window.
func FailureRateSeriesName(client string, cause recording.Cause) string {
	return client + ".failures." + string(cause)
}

// MedianLatencySeriesName and P99LatencySeriesName return the names of the latency quantile series, in
// milliseconds over a sliding one-second window. The true values are up to 1/128 higher.
func MedianLatencySeriesName(client string) string { return client + ".p50" }
func P99LatencySeriesName(client string) string    { return client + ".p99" }

// RequestDefinitions returns the standard series about a load client's requests.
func RequestDefinitions(client string, versions ...string) []Definition {
	const second, errorBar = time.Second, 0.95
	def := func(name, unit, doc string, over time.Duration, value TrafficValue) Definition {
		return Definition{Name: name, Unit: unit, Description: doc,
			Traffic: &FromTraffic{Client: client, SlidingWindow: over, Value: value}}
	}
	out := []Definition{
		def(scheduledSeriesName(client), "requests", "total scheduled requests", Cumulative, CountScheduled()),
		def(failedSeriesName(client), "requests", "total failed requests, excluding client-side races", Cumulative, CountFailed()),
		def(FailedPercentSeriesName(client), "%", "request error rate over 1 s, excluding client-side races", second, PercentFailed()),
		def(MedianLatencySeriesName(client), "ms", "median response latency over 1 s", second, LatencyMS(0.5)),
		def(P99LatencySeriesName(client), "ms", "p99 response latency over 1 s", second, LatencyMS(0.99)),
	}
	for _, d := range out[2:] {
		if d.Name == FailedPercentSeriesName(client) || d.Name == P99LatencySeriesName(client) {
			of := *d.Traffic
			of.OnTimeOnly = true
			out = append(out, Definition{Name: OnTimeSeriesName(d.Name), Unit: d.Unit,
				Description: d.Description + " (only requests sent on schedule)", Traffic: &of})
		}
	}
	for _, cause := range recording.FailureCauses() {
		out = append(out, def(FailureRateSeriesName(client, cause), "1/s", fmt.Sprintf("failed requests per second, cause %s", cause),
			second, PerSecond(CountFailed(cause))))
	}
	for _, version := range versions {
		out = append(out, def(succeededSeriesName(client, version), "requests", "total requests served by "+version,
			Cumulative, CountSucceeded(version)))
		out = append(out, ShareDefinitions(ShareSeriesName(client, version), client, version, second, errorBar)...)
	}
	return out
}
