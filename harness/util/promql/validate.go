package promql

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/VictoriaMetrics/metricsql"
)

// A Dialect is the query language of a server.
type Dialect int

const (
	// PromQL is the language of Prometheus, Thanos and Mimir.
	PromQL Dialect = iota
	// MetricsQL is the language of VictoriaMetrics, which converts between instant and range vectors.
	MetricsQL
)

// ErrUnknownSyntax means that the parser rejects a query that recent releases of Prometheus may accept.
var ErrUnknownSyntax = errors.New("the query uses syntax that Reckon cannot parse")

var recentSyntax = regexp.MustCompile(
	`\b(limit_ratio|double_exponential_smoothing|info|ts_of_\w+|x(rate|increase|delta))\s*\(|` +
		`\b(anchored|smoothed)\b|[<>]/|(\[[^\]]*[-+*/%^(][^\]]*\])|\boffset\s+[-+]?(\(|step|range|min|max)`)

// parserRule matches the name of a grammar rule, with which the parser starts an error.
var parserRule = regexp.MustCompile(`^[a-z]+[A-Z]\w*: `)

// literal matches a string or a comment.
var literal = regexp.MustCompile("\"(?:[^\"\\\\\n]|\\\\.)*\"|'(?:[^'\\\\\n]|\\\\.)*'|`[^`]*`|#[^\n]*")

// WithoutLiterals returns a query with its strings and comments blanked out.
func WithoutLiterals(text string) string {
	return literal.ReplaceAllStringFunc(text, func(found string) string { return strings.Repeat(" ", len(found)) })
}

// CheckBrackets returns an error if the quotes or brackets of a query do not pair up.
func CheckBrackets(text string) error {
	code := WithoutLiterals(text)
	if strings.ContainsAny(code, "\"'`") {
		return errors.New("a string is not closed")
	}
	for _, pair := range []string{"()", "[]", "{}"} {
		if surplus := strings.Count(code, pair[:1]) - strings.Count(code, pair[1:]); surplus > 0 {
			return fmt.Errorf("a %q is not closed", pair[:1])
		} else if surplus < 0 {
			return fmt.Errorf("a %q is not opened", pair[1:])
		}
	}
	return nil
}

// Validate returns the reason why a server rejects a query, or ErrUnknownSyntax. It finds errors of syntax
// and the common errors of type, so nil does not prove that the query is valid.
func Validate(text string, d Dialect) error {
	code := WithoutLiterals(text)
	if strings.TrimSpace(code) == "" && !strings.ContainsAny(text, "\"'`") {
		return errors.New("it is empty")
	}
	if err := CheckBrackets(text); err != nil {
		return err
	}
	if d == PromQL {
		if err := checkEscapes(text); err != nil {
			return err
		}
	}
	_, err := Parse(text)
	switch {
	case err != nil && recentSyntax.MatchString(code):
		return ErrUnknownSyntax
	case err != nil:
		reason, _, _ := strings.Cut(strings.TrimPrefix(err.Error(), "invalid query: "), "; unparsed data")
		return fmt.Errorf("%.200s", parserRule.ReplaceAllString(reason, ""))
	case d == MetricsQL || !isHarmless(text):
		return nil
	}
	expr, err := parseExpr(text)
	if err == nil {
		metricsql.VisitAll(expr, func(e metricsql.Expr) {
			if err == nil {
				err = checkTypes(e)
			}
		})
	}
	return err
}

var escape = regexp.MustCompile(`\\.`)

// checkEscapes finds a backslash that was meant for a regular expression, as in "5\d\d".
func checkEscapes(text string) error {
	for _, quoted := range literal.FindAllString(text, -1) {
		if quoted[0] != '"' && quoted[0] != '\'' {
			continue
		}
		for _, found := range escape.FindAllString(quoted, -1) {
			if !strings.ContainsAny(found[1:], `abfnrtvxuU01234567\`+quoted[:1]) {
				return fmt.Errorf("a string has the unknown escape sequence %s; double the backslash", found)
			}
		}
	}
	return nil
}

var rangeFunctions = []string{"rate", "irate", "increase", "delta", "idelta", "deriv", "changes", "resets",
	"avg_over_time", "min_over_time", "max_over_time", "sum_over_time", "count_over_time", "last_over_time"}

func isRange(e metricsql.Expr) bool {
	rollup, ok := e.(*metricsql.RollupExpr)
	return ok && rollup.Window != nil
}

// checkTypes returns an error if the operands of an expression do not fit it.
func checkTypes(expr metricsql.Expr) error {
	switch e := expr.(type) {
	case *metricsql.RollupExpr:
		if _, isSelector := e.Expr.(*metricsql.MetricExpr); e.Window != nil && !isSelector && !e.ForSubquery() {
			return errors.New("a range can only follow a selector")
		}
		if e.Window != nil && e.Window.Duration(1) == 0 {
			return errors.New("a range must be longer than 0s")
		}
	case *metricsql.FuncExpr:
		if slices.Contains(rangeFunctions, e.Name) && (len(e.Args) != 1 || !isRange(e.Args[0])) {
			return fmt.Errorf("%s needs one argument with a range, such as [2m]", e.Name)
		}
		if e.Name == "histogram_quantile" && len(e.Args) != 2 {
			return errors.New("histogram_quantile needs a quantile and a vector")
		}
	case *metricsql.AggrFuncExpr:
		if slices.ContainsFunc(e.Args, isRange) {
			return fmt.Errorf("%s cannot aggregate a range; apply a function such as rate first", e.Name)
		}
	case *metricsql.BinaryOpExpr:
		if isRange(e.Left) || isRange(e.Right) {
			return fmt.Errorf("%s cannot be applied to a range", e.Op)
		}
	}
	return nil
}

// RepairParenthesis adds or removes one ")", at the first place where that gives valid PromQL.
func RepairParenthesis(text string) (string, bool) {
	code := WithoutLiterals(text)
	surplus := strings.Count(code, "(") - strings.Count(code, ")")
	if !isHarmless(text) {
		return "", false
	}
	for i, c := range []byte(code) {
		candidate := ""
		switch {
		case surplus == 1 && (c == ')' || c == ']'):
			candidate = text[:i+1] + ")" + text[i+1:]
		case surplus == -1 && c == ')' && strings.Count(code[:i], "(") == strings.Count(code[:i], ")"):
			candidate = text[:i] + text[i+1:]
		}
		if candidate != "" && Validate(candidate, PromQL) == nil {
			return candidate, true
		}
	}
	return "", false
}
