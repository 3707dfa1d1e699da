package promql

import (
	"testing"
	"time"
)

func TestLongestScrapeInterval(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]time.Duration{
		`sum(rate(x[1m]))`: 30 * time.Second,
		`sum(irate(x{a="b"}[5m])) / sum(increase(y[2m]))`:       time.Minute,
		`histogram_quantile(0.9, rate(x_bucket[1h] offset 1h))`: 30 * time.Minute,
		`avg_over_time(up[1m])`:                                 time.Minute,
		`min(up)`:                                               5 * time.Minute,
		`x offset 1m`:                                           5 * time.Minute,
		`max_over_time(rate(x[30s])[10m:1m])`:                   15 * time.Second,
		`rate(x[1m:10s])`:                                       5 * time.Minute,
		`rate(x{a=~"5\\d{2}"}[40s])`:                            20 * time.Second, // parsed in the sandbox
		`vector(1)`:                                             0,
	} {
		q, err := Parse(query)
		if got := longestScrapeInterval(q); err != nil || got != want {
			t.Errorf("%s: got %s (error: %v), expected %s", query, got, err, want)
		}
	}
}

// longestScrapeInterval returns the longest interval at which every selector of the query always finds
// enough samples, such as 30 s for rate(x[1m]). It is 0 if the query has no selector.
func longestScrapeInterval(q Query) (out time.Duration) {
	for _, need := range q.Needs {
		if out == 0 || need.LongestInterval < out {
			out = need.LongestInterval
		}
	}
	return out
}
