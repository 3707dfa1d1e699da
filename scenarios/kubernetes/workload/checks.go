package workload

import (
	"math"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
)

// UpdateWindow is the part of a run from the first update to the end of the quiet period.
var UpdateWindow = series.Window{FirstStep: StepUpdate, LastStep: StepQuietPeriod}

// StepWindow returns the time window that covers a single script step.
func StepWindow(step string) series.Window { return series.Window{FirstStep: step, LastStep: step} }

// SeriesEquals returns the condition that the named time series has the value n.
func SeriesEquals(name string, n int) judge.Cond { return compare(name, judge.Equal, n) }

// SeriesBelow returns the condition that the named time series is less than n.
func SeriesBelow(name string, n int) judge.Cond { return compare(name, judge.Less, n) }

// SeriesAtLeast returns the condition that the named time series is n or more.
func SeriesAtLeast(name string, n int) judge.Cond { return compare(name, judge.GreaterEqual, n) }

func compare(name string, op judge.Op, n int) judge.Cond {
	return judge.Cond{Series: name, Op: op, Value: series.Number(float64(n))}
}

// SeriesEqualsText returns the condition that the named time series has the given text value.
func SeriesEqualsText(name, text string) judge.Cond {
	return judge.Cond{Series: name, Op: judge.Equal, Value: series.Text(text)}
}

// ExpectValues returns a check that the named time series takes exactly these values, in order.
func ExpectValues(name string, in series.Window, values ...int) judge.Check {
	return judge.SequenceCheck{SeriesName: name, ExpectedValues: judge.IntsToValues(values...), Window: in}
}

// ExpectTexts returns a check that the named time series takes exactly these text values, in order.
func ExpectTexts(name string, in series.Window, texts ...string) judge.Check {
	return judge.SequenceCheck{SeriesName: name, ExpectedValues: judge.TextValues(texts...), Window: in}
}

// ExpectFinalValue returns a check that the named time series is n at the end of the window.
func ExpectFinalValue(name string, in series.Window, n int) judge.Check {
	return judge.FinalValueCheck{SeriesName: name, ExpectedValue: series.Number(float64(n)), Window: in}
}

// ExpectFinalText returns a check that the named time series has the text at the end of the window.
func ExpectFinalText(name string, in series.Window, text string) judge.Check {
	return judge.FinalValueCheck{SeriesName: name, ExpectedValue: series.Text(text), Window: in}
}

// ExpectFinalPods is like ExpectFinalValue for a pod count, which reports print as "3 pods".
func ExpectFinalPods(name string, in series.Window, n int) judge.Check {
	return FormattedCheck{ExpectFinalValue(name, in, n), FormatWithUnit("pods")}
}

// ExpectPeakPods returns a check that the maximum of a pod count lies between low and high.
func ExpectPeakPods(name string, in series.Window, low, high int) judge.BoundCheck {
	return judge.BoundCheck{SeriesName: name, Extreme: judge.ExtremumMax, Low: float64(low), High: float64(high), Unit: "pods", Window: in}
}

// ExpectMinPods returns a check that a pod count never falls below n. If exact is true, the count
// must also reach n.
func ExpectMinPods(name string, in series.Window, n int, exact bool) judge.Check {
	c := judge.BoundCheck{SeriesName: name, Extreme: judge.ExtremumMin, Low: float64(n), High: math.Inf(1), Unit: "pods", Window: in}
	if exact {
		c.High = c.Low
	}
	return c
}
