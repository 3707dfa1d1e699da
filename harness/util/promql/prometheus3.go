package promql

import (
	"regexp"

	"github.com/VictoriaMetrics/metricsql"
)

var (
	// nativeFunction matches the functions of native histograms that the parser does not know.
	nativeFunction    = regexp.MustCompile(`\bhistogram_(count|sum|fraction)\s*\(`)
	histogramFunction = regexp.MustCompile(`\bhistogram_(quantile|count|sum|fraction|avg|stddev|stdvar)\s*\(`)
	bucketLabel       = regexp.MustCompile(`\ble\b`)
	holtWinters       = regexp.MustCompile(`\bholt_winters\s*\(`)
)

// parseExpr parses a query. A function that the parser knows stands in for those of native histograms.
func parseExpr(text string) (metricsql.Expr, error) {
	return metricsql.Parse(nativeFunction.ReplaceAllString(text, "histogram_avg("))
}

// FitsNativeHistogram reports whether a query calls a function of histograms, and does not use the label le,
// which only classic ones have.
func FitsNativeHistogram(text string) bool {
	code := WithoutLiterals(text)
	return histogramFunction.MatchString(code) && !bucketLabel.MatchString(code)
}

// CallsNativeFunction reports whether a query calls histogram_count, histogram_sum or histogram_fraction.
func CallsNativeFunction(text string) bool { return nativeFunction.MatchString(WithoutLiterals(text)) }

// CallsHoltWinters reports whether a query calls the function that Prometheus 3 has removed.
func CallsHoltWinters(text string) bool { return holtWinters.MatchString(WithoutLiterals(text)) }
