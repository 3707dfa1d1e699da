package promql

import "github.com/VictoriaMetrics/metricsql"

// maxInlinedRules bounds the expansion of rules that read each other.
const maxInlinedRules = 200

// EvaluateThroughRules is like EvaluateWithoutRequests, but follows recording rules. recorded maps the
// name of a series to the expression that records it.
func EvaluateThroughRules(text string, data Data, recorded map[string]string) (Result, bool) {
	if len(recorded) == 0 || !isHarmless(text) {
		return EvaluateWithoutRequests(text, data)
	}
	expr, err := parseExpr(text)
	if err != nil {
		return Result{}, false
	}
	in := inliner{data: data, recorded: recorded}
	return data.evaluate(in.inline(expr)), true
}

// An inliner replaces the selectors of recorded series with the expressions of their rules.
type inliner struct {
	data     Data
	recorded map[string]string
	count    int
}

func (in *inliner) inline(expr metricsql.Expr) metricsql.Expr {
	var args []metricsql.Expr
	switch e := expr.(type) {
	case *metricsql.MetricExpr:
		return in.expand(e)
	case *metricsql.RollupExpr:
		e.Expr = in.inline(e.Expr)
	case *metricsql.BinaryOpExpr:
		e.Left, e.Right = in.inline(e.Left), in.inline(e.Right)
	case *metricsql.FuncExpr:
		args = e.Args
	case *metricsql.AggrFuncExpr:
		args = e.Args
	}
	for i := range args {
		args[i] = in.inline(args[i])
	}
	return expr
}

func (in *inliner) expand(e *metricsql.MetricExpr) metricsql.Expr {
	if len(e.LabelFilterss) != 1 || len(e.LabelFilterss[0]) == 0 {
		return e
	}
	filters := e.LabelFilterss[0]
	text, isRecorded := in.recorded[filters[0].Value]
	// A rule's fallback, such as "or vector(0)", does not have the labels that a matcher asks for.
	missesFallback := in.data == NoSeries && len(filters) > 1
	if !isRecorded || filters[0].Label != NameLabel || missesFallback || in.count >= maxInlinedRules || !isHarmless(text) {
		return e
	}
	rule, err := parseExpr(text)
	if err != nil {
		return e
	}
	in.count++
	rule = in.inline(rule)
	if in.data.evaluate(rule).IsScalar { // it is recorded as a series
		return &metricsql.FuncExpr{Name: "vector", Args: []metricsql.Expr{rule}}
	}
	return rule
}
