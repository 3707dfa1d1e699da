package promql_test

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/promql"
)

func TestValidate(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]string{
		`sum(rate(x{path="(",code=~"5\\d\\d"}[1m])) # :)`:           "<nil>",
		"max_over_time(sum(x{a=~`\\d`})[5m:])":                      "<nil>",
		`histogram_count(rate(x[1m]))`:                              "",
		`histogram_fraction(0, 0.5, rate({"a.b", "c.d"="e"}[120]))`: "",
		`limit_ratio(0.5, x)`:                                       promql.ErrUnknownSyntax.Error(),
		" # nothing":                                                "it is empty",
		`x{code="5}`:                                                "a string is not closed",
		`sum(x))`:                                                   `a ")" is not opened`,
		`x{code=~"5\d\d"}`:                                          `unknown escape sequence \d`,
		`rat(x[1m])`:                                                `"rat"`,
		`rate(x)`:                                                   "rate needs one argument with a range",
		`rate(sum(x)[1m])`:                                          "a range can only follow a selector",
		`rate(x[0s])`:                                               "a range must be longer than 0s",
		`sum(x[1m])`:                                                "sum cannot aggregate a range",
	} {
		if got := fmt.Sprint(promql.Validate(query, promql.PromQL)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", query, got, want)
		}
	}
}

func TestErrorRatio(t *testing.T) {
	t.Parallel()
	const all, failed = `sum(rate(requests_total[1m]))`, `sum(rate(requests_total{code=~"5.."}[1m]))`
	// The values are those at 10 % errors. An empty one means that the query is not a ratio.
	for query, want := range map[string]string{
		failed + " / " + all:                                           "0.1",
		"100 * (1 - " + failed + " / " + all + ")":                     "90",
		"(" + failed + " or vector(0)) / clamp_min(" + all + ", 1)":    "0.1",
		`sum(rate(requests_total{code!~"[45].*"}[1m])) / ` + all:       "0.9",
		`sum(rate(http_errors_total[1m])) / ` + all:                    "0.1",
		all + " - " + failed:                                           "",
		`sum(rate(requests_total{code="429"}[1m])) / ` + all:           "",
		`sum(rate(requests_total{code="500",pod="a"}[1m])) / ` + all:   "",
		`sum(rate(requests_total{code="500"}[1m] offset 1h)) / ` + all: "",
	} {
		got := ""
		if ratio, ok := promql.ParseErrorRatio(query); ok {
			got = fmt.Sprintf("%.4g", ratio.At(0.1).Values[0])
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
}
