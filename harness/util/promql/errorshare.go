package promql

import (
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/VictoriaMetrics/metricsql"

	"reckon.dev/reckon/harness/util/lists"
)

// An ErrorRatio is a query whose result depends only on the share of the selected requests that fail,
// such as an error rate or a success rate.
type ErrorRatio struct {
	// Scope holds the matchers that all selectors have, apart from the name and the status.
	Scope Selector
	expr  metricsql.Expr
}

// ParseErrorRatio returns false unless a query certainly is an ErrorRatio.
func ParseErrorRatio(text string) (ErrorRatio, bool) {
	if !isHarmless(text) {
		return ErrorRatio{}, false
	}
	expr, err := parseExpr(text)
	var q Query
	if err != nil || q.visit(expr, 0, 0) != nil || len(q.Selectors) < 2 {
		return ErrorRatio{}, false
	}
	out := ErrorRatio{Scope: scopeOf(q.Selectors[0]), expr: expr}
	if slices.ContainsFunc(q.Selectors, func(s Selector) bool { return scopeOf(s).String() != out.Scope.String() }) {
		return ErrorRatio{}, false
	}
	const share = 0.25
	value := func(t traffic) float64 {
		if x, ok := t.evaluate(expr).number(); ok {
			return x
		}
		return math.NaN()
	}
	healthy, busy, quiet := value(traffic{manyRequests, 0}), value(traffic{manyRequests, share}), value(traffic{manyRequests / 1e3, share})
	return out, math.Abs(busy-quiet) < math.Abs(busy-healthy)/1e3
}

// At returns the query's result if a share of the requests, from 0 to 1, gets a server error.
func (r ErrorRatio) At(failing float64) Result {
	return traffic{manyRequests, failing}.evaluate(r.expr)
}

// manyRequests is a rate at which a query's guards against low traffic have no effect.
const manyRequests = 1e9

var (
	statusLabel  = regexp.MustCompile(`(?i)^(http_?|response_?)?(status|code|status_?code)(_class)?$|^(classification|outcome|result)$`)
	errorCounter = regexp.MustCompile(`error|fail`)
)

func scopeOf(s Selector) Selector {
	scope := lists.Filter(s, func(m Matcher) bool { return m.Label != NameLabel && !statusLabel.MatchString(m.Label) })
	slices.SortFunc(scope, func(a, b Matcher) int { return strings.Compare(a.String(), b.String()) })
	return scope
}

// traffic is a steady rate of requests per second, of which a share fails.
type traffic struct{ rate, failing float64 }

func (t traffic) evaluate(expr metricsql.Expr) Result {
	switch e := expr.(type) {
	case *metricsql.NumberExpr:
		return scalar(e.N)
	case *metricsql.BinaryOpExpr:
		return applyOperator(strings.ToLower(e.Op), e.Bool, t.evaluate(e.Left), t.evaluate(e.Right))
	case *metricsql.FuncExpr:
		return applyFunction(e.Name, lists.Map(e.Args, t.evaluate))
	case *metricsql.AggrFuncExpr:
		// Grouping may give the canary a series of its own.
		if strings.EqualFold(e.Name, "sum") && e.Modifier.Op == "" && len(e.Args) == 1 {
			return t.sumOfRates(e.Args[0])
		}
	}
	return Result{}
}

func (t traffic) sumOfRates(expr metricsql.Expr) Result {
	call, ok := expr.(*metricsql.FuncExpr)
	if !ok || !slices.Contains([]string{"rate", "irate", "increase"}, call.Name) {
		return Result{}
	}
	var q Query
	if len(call.Args) != 1 || !isRange(call.Args[0]) || q.visit(call, 0, 0) != nil || len(q.Selectors) != 1 || q.Lookback != q.Window {
		return Result{}
	}
	share, ok := t.selectedShare(q.Selectors[0])
	if _, isSelector := call.Args[0].(*metricsql.RollupExpr).Expr.(*metricsql.MetricExpr); !ok || !isSelector {
		return Result{}
	}
	if call.Name == "increase" {
		share *= q.Window.Seconds()
	}
	return vector(t.rate * share)
}

// selectedShare returns the share of the requests that a selector counts.
func (t traffic) selectedShare(s Selector) (float64, bool) {
	if len(s) == 0 || s[0].Label != NameLabel || !requestMetric.MatchString(s[0].Value) || strings.Contains(s[0].Value, ":") ||
		strings.HasSuffix(s[0].Value, "_sum") {
		return 0, false
	}
	successes, failures := 1-t.failing, t.failing
	if errorCounter.MatchString(s[0].Value) {
		successes = 0
	}
	for _, m := range lists.Filter(s, func(m Matcher) bool { return statusLabel.MatchString(m.Label) }) {
		isNegative := strings.HasPrefix(m.Operator, "!")
		names := func(value string) bool { return m.Matches(value) != isNegative }
		namesSuccess := slices.ContainsFunc([]string{"200", "2xx", "success", "SUCCESS"}, names)
		namesFailure := slices.ContainsFunc([]string{"500", "5xx", "error", "failure", "SERVER_ERROR"}, names)
		if !namesSuccess && !namesFailure {
			return 0, false
		}
		if namesSuccess == isNegative {
			successes = 0
		}
		if namesFailure == isNegative {
			failures = 0
		}
	}
	return successes + failures, true
}
