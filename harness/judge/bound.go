package judge

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/recording/series"
)

// ExtremumKind specifies whether a BoundCheck applies to the minimum or the maximum of a time series.
type ExtremumKind string

const (
	ExtremumMin ExtremumKind = "lowest"
	ExtremumMax ExtremumKind = "highest"
)

// BoundCheck checks that the minimum or maximum of a series is between Low and High, inclusive. It
// reports the extreme as the observed value, so that the reader sees the margin.
type BoundCheck struct {
	SeriesName string
	Extreme    ExtremumKind
	Low, High  float64
	Unit       string
	Window     series.Window
}

func (c BoundCheck) Series() []string { return []string{c.SeriesName} }

func (c BoundCheck) Predicted() string {
	switch {
	case c.Low == c.High:
		return fmt.Sprintf("%s exactly %.6g%s", c.Extreme, c.Low, c.unit(c.Low))
	case c.Extreme == ExtremumMin && math.IsInf(c.High, 1):
		return fmt.Sprintf("at least %.6g%s", c.Low, c.unit(c.Low))
	case c.Extreme == ExtremumMax && math.IsInf(c.Low, -1):
		return fmt.Sprintf("at most %.6g%s", c.High, c.unit(c.High))
	case math.IsInf(c.High, 1):
		return fmt.Sprintf("%s at least %.6g%s", c.Extreme, c.Low, c.unit(c.Low))
	case math.IsInf(c.Low, -1):
		return fmt.Sprintf("%s at most %.6g%s", c.Extreme, c.High, c.unit(c.High))
	}
	return fmt.Sprintf("%s %.6g to %.6g%s", c.Extreme, c.Low, c.High, c.unit(c.High))
}

func (c BoundCheck) Expected() []series.Value {
	return append(TextValues(c.Extreme), FloatValues(c.Low, c.High)...)
}

func (c BoundCheck) format(v float64) string {
	return fmt.Sprintf("%s %.6g%s", c.Extreme, v, c.unit(v))
}

// unit returns the unit to print after n: " pod" for 1, " pods" for 2.
func (c BoundCheck) unit(n float64) string {
	switch {
	case c.Unit == "":
		return ""
	case n == 1:
		return " " + strings.TrimSuffix(c.Unit, "s")
	}
	return " " + c.Unit
}

func (c BoundCheck) Eval(set *series.Set) (Finding, error) {
	s, in, early, err := ResolveSeries(set, c.SeriesName, c.Window)
	if err != nil || early != nil {
		return deref(early), err
	}
	points := s.Changes(in)
	if len(points) == 0 {
		return NoSampleInWindow(c.SeriesName), nil
	}
	passed := slices.DeleteFunc(slices.Clone(points), func(p series.Point) bool {
		return !c.exceeds(p.Value.Num) || obscuringGap(set, s, in, p) != nil
	})
	if len(passed) > 0 {
		return c.finding(passed, len(points)), nil // missing data cannot undo an observed violation
	}
	return CheckGaps(set, in, false, c.finding(points, len(points)), c.SeriesName), nil
}

// exceeds reports whether v is below the lower limit of a minimum or above the upper limit of a
// maximum. Such a value fails the check even if other values were not recorded.
func (c BoundCheck) exceeds(v float64) bool {
	return c.Extreme == ExtremumMin && v < c.Low || c.Extreme == ExtremumMax && v > c.High
}

func (c BoundCheck) finding(points []series.Point, samples int) Finding {
	byValue := func(a, b series.Point) int { return cmp.Compare(a.Value.Num, b.Value.Num) }
	extreme := slices.MaxFunc(points, byValue)
	if c.Extreme == ExtremumMin {
		extreme = slices.MinFunc(points, byValue)
	}
	v := extreme.Value.Num
	f := Finding{Status: StatusHeld, Observed: c.format(v), Values: FloatValues(v), SampleCount: samples}.At(extreme)
	if c.Unit == UnitSeconds {
		f.Unit = UnitSeconds
	}
	if v < c.Low || v > c.High {
		f.Status, f.Reason = StatusBroken, fmt.Sprintf("the %s value of %s was %.6g; predicted: %s", c.Extreme, c.SeriesName, v, c.Predicted())
	}
	return f
}
