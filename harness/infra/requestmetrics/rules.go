package requestmetrics

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/promql"
)

// Rule is a recording rule.
type Rule struct {
	Record string            `json:"record"`
	Expr   string            `json:"expr"`
	Labels map[string]string `json:"labels,omitempty"`
	// IntervalSeconds is the time between two evaluations.
	IntervalSeconds int `json:"intervalSeconds"`
}

// Rules lists recording rules.
type Rules []Rule

// Records reports whether a rule records series of this name.
func (rules Rules) Records(name string) bool {
	return slices.ContainsFunc(rules, func(r Rule) bool { return r.Record == name })
}

// feeds reports whether a selector can match what the rule records.
func (r Rule) feeds(s promql.Selector) bool {
	return selectsName(s, r.Record) && !slices.ContainsFunc(s, func(m promql.Matcher) bool {
		value, isSet := r.Labels[m.Label]
		return isSet && !m.Matches(value)
	})
}

// An Expansion describes what a query reads through recording rules.
type Expansion struct {
	// Query has the selectors of the rules' expressions in place of those of recorded series. They keep the
	// conditions of the selector that they replace. Window is the longest of any expression. Lookback
	// is an upper bound, in which the ranges and the intervals of the rules add up.
	promql.Query
	// Rules lists the rules that the query needs, each after those that it reads.
	Rules Rules
}

// maxExpandedSelectors bounds an expansion, which can double with each level of rules.
const maxExpandedSelectors = 1000

// Expand parses a query and follows it through the rules. A rule that is invalid or reads itself is not followed.
func (rules Rules) Expand(text string) (Expansion, error) {
	q, err := promql.Parse(text)
	if err != nil {
		return Expansion{}, err
	}
	var out Expansion
	budget := maxExpandedSelectors
	var follow func(q promql.Query, conditions []promql.Matcher, lookback time.Duration, path []int)
	follow = func(q promql.Query, conditions []promql.Matcher, lookback time.Duration, path []int) {
		lookback += q.Lookback
		out.Window, out.Lookback = max(out.Window, q.Window), max(out.Lookback, lookback)
		out.Needs = append(out.Needs, q.Needs...)
		for _, s := range q.Selectors {
			s = slices.Concat(s, conditions)
			budget--
			isRecorded := false
			for i, r := range rules {
				if budget < 0 || !r.feeds(s) || slices.Contains(path, i) {
					continue
				}
				if inner, err := promql.Parse(r.Expr); err == nil {
					isRecorded = true
					follow(inner, r.inheritedConditions(s), lookback+r.interval(), append(slices.Clip(path), i))
					out.Rules = out.Rules.With(r)
				}
			}
			if !isRecorded {
				out.Selectors = append(out.Selectors, s)
			}
		}
	}
	follow(q, nil, 0, nil)
	return out, nil
}

// With appends the rules that are not in the list yet.
func (rules Rules) With(more ...Rule) Rules {
	for _, r := range more {
		if !slices.ContainsFunc(rules, func(o Rule) bool { return o.Record == r.Record && o.Expr == r.Expr && maps.Equal(o.Labels, r.Labels) }) {
			rules = append(rules, r)
		}
	}
	return rules
}

// inheritedConditions returns the conditions of s on labels that the rule takes from the series that it reads.
func (r Rule) inheritedConditions(s promql.Selector) []promql.Matcher {
	return lists.Filter(s, func(m promql.Matcher) bool {
		_, isSet := r.Labels[m.Label]
		isComputed := strings.Contains(r.Expr, "label_") && strings.Contains(r.Expr, strconv.Quote(m.Label)) // label_replace, label_join
		return m.Label != promql.NameLabel && !isSet && !isComputed
	})
}

func (r Rule) interval() time.Duration { return time.Duration(max(r.IntervalSeconds, 1)) * time.Second }

// ruleState holds the progress of a rule.
type ruleState struct {
	Rule
	// evaluatedAt is the simulated time of the last evaluation.
	evaluatedAt time.Duration
	series      gaugeSet
	// failure is Prometheus' message if it could not evaluate the expression.
	failure string
}

// evaluateRules catches up with the evaluations that are due. Prometheus' rule manager follows the wall clock,
// so the exporter has Prometheus evaluate each expression at the simulated times, and writes the results back.
func (e *Exporter) evaluateRules(ctx context.Context) error {
	const maxSteps = 10000 // Prometheus accepts 11,000 in a range query
	for _, r := range e.rules {
		for step := r.interval(); r.evaluatedAt+step <= e.simulation.now; {
			start := r.evaluatedAt + step
			end := min(e.simulation.now.Truncate(step), start+maxSteps*step)
			results, err := e.evaluate(ctx, r, start, end)
			if err != nil {
				return fmt.Errorf("evaluating the recording rule %s: %w", r.Record, err)
			}
			for at := start; at <= end; at += step {
				r.series.update(&e.simulation.batch, at, results[at])
			}
			r.evaluatedAt = end
			if err := e.simulation.batch.write(ctx, e.client, e.config.PrometheusURL); err != nil { // the next rule may read these
				return err
			}
		}
	}
	return nil
}

// ruleOffset keeps evaluations off the times of samples, as in production. Prometheus 2 includes both
// ends of a range, and would otherwise find one sample more.
const ruleOffset = time.Millisecond

// evaluate returns the samples that a rule records from start to end, by simulated time.
func (e *Exporter) evaluate(ctx context.Context, r *ruleState, start, end time.Duration) (map[time.Duration][]sample, error) {
	_, body, err := e.forward(ctx, rangePath, url.Values{"query": {r.Expr}, "step": {strconv.Itoa(int(r.interval().Seconds()))},
		"start": {epoch.Add(start + ruleOffset).Format(time.RFC3339Nano)}, "end": {epoch.Add(end + ruleOffset).Format(time.RFC3339Nano)}})
	if err != nil {
		return nil, err
	}
	var response struct {
		Error string
		Data  struct{ Result model.Matrix }
	}
	if err := json.Unmarshal(body, &response); err != nil {
		return nil, fmt.Errorf("invalid response %.100q", body)
	}
	if response.Error != "" {
		r.failure = response.Error
	}
	out := map[time.Duration][]sample{}
	for _, stream := range response.Data.Result {
		if len(stream.Histograms) > 0 {
			r.failure = "Reckon cannot record native histograms"
		}
		l := labels{}
		for name, value := range stream.Metric {
			l[string(name)] = string(value)
		}
		for _, point := range stream.Values {
			at := point.Timestamp.Time().Sub(epoch) - ruleOffset
			out[at] = append(out[at], sample{l, float64(point.Value)}.with(r.Labels, named(r.Record)))
		}
	}
	return out, nil
}

// failedRules returns an entry for each query so far that reads a rule which Prometheus could not evaluate.
func (e *Exporter) failedRules() (out []recording.UnknownSelector) {
	for _, text := range e.queries {
		expanded, _ := e.config.Rules.Expand(text) // findUnknownSelectors reports an invalid query
		for _, r := range e.rules {
			if r.failure != "" && expanded.Rules.Records(r.Record) {
				out = append(out, recording.UnknownSelector{Query: text, Selector: r.Record, Reason: "its recording rule fails: " + r.failure})
			}
		}
	}
	return out
}
