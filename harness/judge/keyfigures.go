package judge

import (
	"slices"

	"reckon.dev/reckon/harness/recording/series"
)

// KeyFigures are the weights, pod counts and times that a result shows beside their predictions.
// They do not affect the outcome.
type KeyFigures struct {
	Values []KeyValues     `json:"values,omitempty"`
	Times  []Reconvergence `json:"times,omitempty"`
}

// KeyValues holds the values of one KeySeries. Predicted is nil if there is no prediction.
type KeyValues struct {
	Title     string    `json:"title"`
	Unit      string    `json:"unit,omitempty"`
	Observed  []float64 `json:"observed"`
	Predicted []float64 `json:"predicted,omitempty"`
}

// KeySeries selects a series for KeyFigures. It is read within the window of the chart.
type KeySeries struct {
	Title, Series string
	// Predicted holds the successive values of the series, or nil if there is no prediction.
	Predicted []float64
	// Reduce, if set, selects the values to show. It gets at least one, and no consecutive repeats.
	Reduce func([]float64) []float64
}

// TurningPoints returns the first and the last value, and those at which the direction changes.
// Unlike the values in between, they do not depend on how a controller batches its status updates.
func TurningPoints(values []float64) (out []float64) {
	for i, v := range values {
		if i == 0 || i == len(values)-1 || (v > values[i-1]) != (values[i+1] > v) {
			out = append(out, v)
		}
	}
	return out
}

// Minimum returns only the lowest value.
func Minimum(values []float64) []float64 { return []float64{slices.Min(values)} }

// keyValues reads p.KeySeries from a recording. It omits a series that was not recorded throughout the
// window, because its values could be incomplete.
func (p Prediction) keyValues(set *series.Set) (out []KeyValues, err error) {
	for _, key := range p.KeySeries {
		s, in, early, err := ResolveSeries(set, key.Series, p.Chart.Window)
		if err != nil {
			return nil, err
		}
		if early != nil || CheckGaps(set, in, false, Finding{Status: StatusHeld}, key.Series).Status != StatusHeld {
			continue
		}
		observed := mapSlice(s.Changes(in), func(point series.Point) float64 { return point.Value.Num })
		if len(observed) > 0 {
			out = append(out, KeyValues{Title: key.Title, Unit: p.SeriesUnit(key.Series),
				Observed: key.reduce(observed), Predicted: key.reduce(key.Predicted)})
		}
	}
	return out, nil
}

func (k KeySeries) reduce(values []float64) []float64 {
	if k.Reduce == nil || len(values) == 0 {
		return values
	}
	return k.Reduce(values)
}
