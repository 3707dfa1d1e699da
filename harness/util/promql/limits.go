package promql

import (
	"errors"
	"regexp"

	"reckon.dev/reckon/harness/util/sandbox"
)

// The parser recurses without a limit, and expands templates that can double a query at each level. So
// only a query that is plainly harmless is parsed in this process, and any other in a sandbox.

// maxHarmlessLength bounds the nesting of a harmless query, and the size of its regular expressions.
const maxHarmlessLength = 4096

// expanding matches what can make a short query large: a MetricsQL template, a built-in template that
// repeats an argument, a counted repetition in a regular expression, and an escape that may hide these.
var expanding = regexp.MustCompile(`(?i)\b(with|ru|ttf)\b|\{\d|\\[^.\\]`)

func isHarmless(text string) bool {
	return len(text) <= maxHarmlessLength && !expanding.MatchString(text)
}

// description is all that this package derives from a query.
type description struct {
	Query           Query
	WithoutRequests map[Data]Result
	// Invalid is the text of Parse's error. IsSyntaxError means that WithoutRequests is not set.
	Invalid       string
	IsSyntaxError bool
}

var sandboxed = sandbox.NewFunction("promql", describeQuery)

func describeQuery(text string) description {
	expr, err := parseExpr(text)
	if err != nil {
		return description{Invalid: "invalid query: " + err.Error(), IsSyntaxError: true}
	}
	out := description{WithoutRequests: map[Data]Result{NoSeries: NoSeries.evaluate(expr), IdleSeries: IdleSeries.evaluate(expr)}}
	out.Query.Needs = sampleNeeds(expr)
	if err := out.Query.visit(expr, 0, 0); err != nil {
		out.Invalid = err.Error()
	}
	return out
}

// CheckLimits returns an error if a query, valid or not, cannot be parsed within the limits of package
// sandbox. The other functions treat such a query as invalid.
func CheckLimits(text string) error {
	if isHarmless(text) {
		return nil
	}
	_, err := sandboxed.Call(text)
	return err
}

func parseInSandbox(text string) (Query, error) {
	d, err := sandboxed.Call(text)
	if err != nil {
		return Query{}, err
	}
	if d.Invalid != "" {
		return Query{}, errors.New(d.Invalid)
	}
	out := Query{Window: d.Query.Window, Lookback: d.Query.Lookback, Needs: d.Query.Needs}
	for _, s := range d.Query.Selectors {
		compiled := make(Selector, len(s))
		for i, m := range s {
			if err := m.compile(); err != nil {
				return Query{}, err
			}
			compiled[i] = m
		}
		out.Selectors = append(out.Selectors, compiled)
	}
	return out, nil
}
