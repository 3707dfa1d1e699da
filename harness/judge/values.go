package judge

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// UnitSeconds is the Unit of an observation that depends on timing.
const UnitSeconds = "s"

// expecter is implemented by checks that can return their prediction as values, in addition to
// text.
type expecter interface{ Expected() []series.Value }

// ExpectedValues returns the data that c predicts, which does not depend on wording. It reports false if
// c provides only a text. Campaigns store a digest of the values, so their order must not change.
func ExpectedValues(c Check) ([]series.Value, bool) {
	e, ok := c.(expecter)
	if !ok {
		return nil, false
	}
	return e.Expected(), true
}

// expectedOrText returns the values that c predicts. If c provides none, it returns the predicted
// text as a single value.
func expectedOrText(c Check) []series.Value {
	if values, ok := ExpectedValues(c); ok {
		return values
	}
	return TextValues(c.Predicted())
}

// valuesOrText returns the observed values. If there are none, it returns the observed text as a
// single value.
func (f Finding) valuesOrText() []series.Value {
	if f.Values != nil {
		return f.Values
	}
	return TextValues(f.Observed)
}

// TextValues converts names and states to series values.
func TextValues[T ~string](texts ...T) []series.Value {
	return mapSlice(texts, func(text T) series.Value { return series.Text(string(text)) })
}

// IntsToValues converts integers to series values.
func IntsToValues(ns ...int) []series.Value {
	return mapSlice(ns, func(n int) series.Value { return series.Number(float64(n)) })
}

// mapSlice returns the result of f for each element of in.
func mapSlice[T, R any](in []T, f func(T) R) []R {
	out := make([]R, len(in))
	for i, v := range in {
		out[i] = f(v)
	}
	return out
}

func pointValue(p series.Point) series.Value { return p.Value }

// FloatValues converts numbers to series values with six significant digits, which hides the rounding
// errors of ratios.
func FloatValues(vs ...float64) []series.Value { return RoundToSignificantDigits(6, vs...) }

// RoundToSignificantDigits converts numbers to series values with the given number of significant digits.
func RoundToSignificantDigits(digits int, vs ...float64) []series.Value {
	return rounded('g', digits, vs)
}

// RoundToDecimals converts numbers to series values with the given number of decimals.
func RoundToDecimals(decimals int, vs ...float64) []series.Value { return rounded('f', decimals, vs) }

func rounded(format byte, precision int, vs []float64) []series.Value {
	out := make([]series.Value, len(vs))
	for i, v := range vs {
		out[i].Num, _ = strconv.ParseFloat(strconv.FormatFloat(v, format, precision, 64), 64)
	}
	return out
}

// DurationValues converts durations to seconds, rounded to milliseconds.
func DurationValues(ds ...time.Duration) []series.Value {
	return RoundToDecimals(3, mapSlice(ds, time.Duration.Seconds)...)
}

// NamedCounts returns each name with its count, in the order of the names. It omits zero counts.
func NamedCounts(counts map[string]int) []series.Value {
	out := []series.Value{}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		if n := counts[name]; n > 0 {
			out = append(out, series.Text(name), series.Number(float64(n)))
		}
	}
	return out
}
