package promql

import (
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/VictoriaMetrics/metricsql"

	"reckon.dev/reckon/harness/util/lists"
)

// Data describes the series that a query selects.
type Data int

const (
	// NoSeries means that no selector matches, as before a service's first request.
	NoSeries Data = iota
	// IdleSeries means that the series exist, but request counters do not increase.
	IdleSeries
)

// Result is the result of a query or subexpression.
type Result struct {
	// IsScalar is false for a vector.
	IsScalar bool
	// IsKnown reports whether Values is meaningful.
	IsKnown bool
	// Values has no element or one.
	Values []float64

	// countsRequests is set for a selector of a counter that only requests increase.
	countsRequests bool
}

func (r Result) isEmpty() bool { return r.IsKnown && len(r.Values) == 0 }

func (r Result) number() (float64, bool) {
	if !r.IsKnown || len(r.Values) == 0 {
		return 0, false
	}
	return r.Values[0], true
}

func vector(values ...float64) Result { return Result{IsKnown: true, Values: values} }
func scalar(value float64) Result {
	return Result{IsScalar: true, IsKnown: true, Values: []float64{value}}
}

// EvaluateWithoutRequests derives from a query's text what it returns for a service that gets no
// requests. It treats each vector as having at most one element, and returns false for an invalid query.
func EvaluateWithoutRequests(text string, data Data) (Result, bool) {
	if !isHarmless(text) {
		d, err := sandboxed.Call(text)
		return d.WithoutRequests[data], err == nil && !d.IsSyntaxError
	}
	expr, err := parseExpr(text)
	if err != nil {
		return Result{}, false
	}
	return data.evaluate(expr), true
}

// requestMetric matches the names of counters that stand still without requests, unlike CPU time.
var requestMetric = regexp.MustCompile(`^\w*(request|response|http|rpc|_rq|calls)`)

func (data Data) evaluate(expr metricsql.Expr) Result {
	switch e := expr.(type) {
	case *metricsql.NumberExpr:
		return scalar(e.N)
	case *metricsql.MetricExpr:
		return Result{IsKnown: data == NoSeries, countsRequests: requestMetric.Match(e.AppendString(nil))}
	case *metricsql.RollupExpr:
		out := data.evaluate(e.Expr)
		out.countsRequests = out.countsRequests && e.Offset == nil && e.At == nil // there may have been requests at another time
		return out
	case *metricsql.BinaryOpExpr:
		return applyOperator(strings.ToLower(e.Op), e.Bool, data.evaluate(e.Left), data.evaluate(e.Right))
	case *metricsql.FuncExpr:
		return applyFunction(e.Name, lists.Map(e.Args, data.evaluate))
	case *metricsql.AggrFuncExpr:
		return applyFunction(strings.ToLower(e.Name), lists.Map(e.Args, data.evaluate))
	}
	return Result{IsScalar: true} // a string
}

func applyOperator(op string, asBool bool, left, right Result) Result {
	x, hasLeft := left.number()
	y, hasRight := right.number()
	out := Result{IsScalar: left.IsScalar && right.IsScalar}
	switch {
	case op == "or" && left.isEmpty():
		return right
	case op == "or", op == "and" && hasRight, op == "unless" && right.isEmpty():
		return left
	case left.isEmpty(), right.isEmpty(), op == "unless" && hasRight:
		return vector()
	case !hasLeft || !hasRight:
		return out
	}
	holds, compares := map[string]bool{"==": x == y, "!=": x != y, "<": x < y, "<=": x <= y, ">": x > y, ">=": x >= y}[op]
	value, computes := map[string]float64{"+": x + y, "-": x - y, "*": x * y, "/": x / y}[op]
	switch {
	case compares && !asBool && !holds:
		return vector()
	case compares && !asBool && left.IsScalar:
		return right
	case compares && !asBool:
		return left
	case holds:
		value = 1
	}
	out.IsKnown, out.Values = compares || computes, []float64{value}
	return out
}

// keepZeroAndNaN lists the functions that return 0 for 0, and NaN for NaN.
var keepZeroAndNaN = []string{"sum", "avg", "min", "max", "topk", "bottomk", "abs", "round", "ceil", "floor", "sort", "sort_desc",
	"label_replace", "label_join", "avg_over_time", "min_over_time", "max_over_time", "sum_over_time", "last_over_time"}

func applyFunction(function string, args []Result) Result {
	i := slices.IndexFunc(args, func(arg Result) bool { return !arg.IsScalar })
	switch {
	case function == "vector" && len(args) == 1:
		return Result{IsKnown: args[0].IsKnown, Values: args[0].Values}
	case i < 0:
		return Result{IsScalar: function == "time" || function == "pi"}
	}
	in := args[i]
	x, isNumber := in.number()
	limit, hasLimit := args[len(args)-1].number()
	switch {
	case function == "scalar" && in.isEmpty():
		return scalar(math.NaN())
	case function == "scalar":
		return Result{IsScalar: true, IsKnown: in.IsKnown, Values: in.Values}
	case strings.HasPrefix(function, "absent") && in.isEmpty():
		return vector(1)
	case in.isEmpty():
		return in
	case in.countsRequests && slices.Contains([]string{"rate", "irate", "increase"}, function):
		return vector(0)
	case !isNumber:
	case function == "histogram_quantile" && x == 0:
		return vector(math.NaN())
	case function == "clamp_min" && hasLimit:
		return vector(math.Max(x, limit))
	case function == "clamp_max" && hasLimit:
		return vector(math.Min(x, limit))
	case slices.Contains(keepZeroAndNaN, function) && (x == 0 || math.IsNaN(x)):
		return in
	}
	return Result{}
}
