// Package promql extracts the series selectors and the lookback from a Prometheus query.
package promql

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/VictoriaMetrics/metricsql"
)

// NameLabel is the label that holds the name of a metric.
const NameLabel = "__name__"

// Query describes what a query reads.
type Query struct {
	Selectors []Selector
	// Window is the longest range, such as 5 minutes for rate(x[5m]). The range of a subquery adds to those
	// within it. Lookback also includes offsets. Both are 0 if only the latest samples are read.
	Window, Lookback time.Duration
	// Needs lists how often each metric must be scraped.
	Needs []SampleNeed
}

// Selector selects the series that satisfy all of its matchers. A metric name comes first.
type Selector []Matcher

// Matcher is a condition on one label.
type Matcher struct {
	Label string
	// Operator is =, !=, =~ or !~.
	Operator string
	Value    string
	pattern  *regexp.Regexp
}

// Parse parses a query. It also accepts MetricsQL, a superset of PromQL, so only Prometheus can tell
// whether a query is valid.
func Parse(text string) (Query, error) {
	if !isHarmless(text) {
		return parseInSandbox(text)
	}
	expr, err := parseExpr(text)
	if err != nil {
		return Query{}, fmt.Errorf("invalid query: %w", err)
	}
	q := Query{Needs: sampleNeeds(expr)}
	err = q.visit(expr, 0, 0)
	return q, err
}

func (q *Query) visit(expr metricsql.Expr, window, offset time.Duration) error {
	var children []metricsql.Expr
	switch e := expr.(type) {
	case *metricsql.MetricExpr:
		q.Window, q.Lookback = max(q.Window, window), max(q.Lookback, window+offset)
		for _, filters := range e.LabelFilterss {
			s, err := newSelector(filters)
			if err != nil {
				return err
			}
			if !slices.ContainsFunc(q.Selectors, func(other Selector) bool { return other.String() == s.String() }) {
				q.Selectors = append(q.Selectors, s)
			}
		}
	case *metricsql.RollupExpr:
		return q.visit(e.Expr, window+duration(e.Window), offset+duration(e.Offset))
	case *metricsql.BinaryOpExpr:
		children = []metricsql.Expr{e.Left, e.Right}
	case *metricsql.FuncExpr:
		children = e.Args
	case *metricsql.AggrFuncExpr:
		children = e.Args
	}
	for _, child := range children {
		if err := q.visit(child, window, offset); err != nil {
			return err
		}
	}
	return nil
}

func duration(e *metricsql.DurationExpr) time.Duration {
	return time.Duration(e.Duration(0)) * time.Millisecond
}

func newSelector(filters []metricsql.LabelFilter) (Selector, error) {
	var out Selector
	for _, f := range filters {
		m := Matcher{Label: f.Label, Operator: "=", Value: f.Value}
		switch {
		case f.IsRegexp && f.IsNegative:
			m.Operator = "!~"
		case f.IsRegexp:
			m.Operator = "=~"
		case f.IsNegative:
			m.Operator = "!="
		}
		if err := m.compile(); err != nil {
			return nil, err
		}
		out = append(out, m)
	}
	return out, nil
}

// compile sets the pattern if the operator takes a regular expression.
func (m *Matcher) compile() error {
	if !strings.HasSuffix(m.Operator, "~") {
		return nil
	}
	pattern, err := regexp.Compile("^(?s:" + m.Value + ")$")
	if err != nil {
		return fmt.Errorf("invalid query: label %s: %w", m.Label, err)
	}
	m.pattern = pattern
	return nil
}

// Matches reports whether a label value satisfies m. A missing label has the empty value.
func (m Matcher) Matches(value string) bool {
	matches := value == m.Value
	if m.pattern != nil {
		matches = m.pattern.MatchString(value)
	}
	return matches != strings.HasPrefix(m.Operator, "!")
}

// String returns the matcher in PromQL.
func (m Matcher) String() string { return fmt.Sprintf("%s%s%q", m.Label, m.Operator, m.Value) }

// String returns the selector in PromQL.
func (s Selector) String() string {
	name := ""
	if len(s) > 0 && s[0].Label == NameLabel && s[0].Operator == "=" {
		name, s = s[0].Value, s[1:]
		if len(s) == 0 {
			return name
		}
	}
	matchers := make([]string, len(s))
	for i, m := range s {
		matchers[i] = m.String()
	}
	return name + "{" + strings.Join(matchers, ",") + "}"
}
