package workload

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// FormattedCheck wraps a check and formats its values for display, such as "yes" for 1. The
// comparison is unchanged.
type FormattedCheck struct {
	judge.Check
	Format func(value string) string
}

func (w FormattedCheck) Predicted() string { return w.formatSequence(w.Check.Predicted()) }

func (w FormattedCheck) Expected() []series.Value {
	values, _ := judge.ExpectedValues(w.Check)
	return values
}

func (w FormattedCheck) Eval(set *series.Set) (judge.Finding, error) {
	f, err := w.Check.Eval(set)
	if f.Status == judge.StatusHeld || f.Status == judge.StatusBroken { // other statuses have no observed value
		f.Observed = w.formatSequence(f.Observed)
	}
	return f, err
}

// formatSequence formats each value of an arrow-separated sequence.
func (w FormattedCheck) formatSequence(text string) string {
	values := strings.Split(text, judge.SequenceArrow)
	for i, v := range values {
		values[i] = w.Format(v)
	}
	return strings.Join(values, judge.SequenceArrow)
}

// FormatBool returns a formatter that prints the text zero for the value 0, and the text one for
// the value 1.
func FormatBool(zero, one string) func(value string) string {
	return func(value string) string {
		switch value {
		case "0":
			return zero
		case "1":
			return one
		}
		return value
	}
}

// FormatYesNo prints "no" for 0 and "yes" for 1.
var FormatYesNo = FormatBool("no", "yes")

// FormatWithUnit returns a formatter that appends a unit to a number: "1 pod", "2 pods".
func FormatWithUnit(units string) func(value string) string {
	return func(value string) string {
		if value == "1" {
			return "1 " + strings.TrimSuffix(units, "s")
		}
		return value + " " + units
	}
}

// FormatCount formats a number with its unit, given in the plural: "1 pod", "2 pods".
func FormatCount[N int | float64](n N, units string) string {
	return FormatWithUnit(units)(fmt.Sprint(n))
}

// ExpectAlways returns a check that cond holds throughout the window. Reports print the text held
// if it does, and otherwise insert the observed value into the format string brokenFormat.
func ExpectAlways(cond judge.Cond, in series.Window, held, brokenFormat string) judge.Check {
	return FormattedCheck{judge.AlwaysHoldsCheck{Cond: cond, Window: in}, func(value string) string {
		if strings.HasPrefix(value, judge.AlwaysText) {
			return held
		}
		return fmt.Sprintf(brokenFormat, value)
	}}
}

// ToFloats converts integers to the floating-point values that charts plot.
func ToFloats(values []int) []float64 {
	return lists.Map(values, func(n int) float64 { return float64(n) })
}

// FormatSequence formats numbers as in "4 → 3 → 2".
func FormatSequence(values []int) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(values), "[]"), " ", judge.SequenceArrow)
}
