package memmodel

import (
	"errors"
	"fmt"
	"math"

	"reckon.dev/reckon/harness/util/stats"
)

// Load holds the inputs that determine a replica's memory use.
type Load struct {
	// Connections is the number of proxies connected to the replica.
	Connections int `json:"connections"`
	// Endpoints is the number of endpoints of all Services in the mesh.
	Endpoints int `json:"endpoints"`
	// EndpointsPerProxy is how many endpoints each proxy's configuration contains: all, or those that its
	// Sidecar resource selects.
	EndpointsPerProxy int `json:"visible"`
}

// terms is the number of terms in the memory formula: a base, and the costs per endpoint, per
// connection and per pair of the two.
const terms = 4

// row returns the value of each term of the memory formula for this load, before multiplication by
// its coefficient.
func (l Load) row(exponent float64) [terms]float64 {
	n := float64(l.Connections)
	return [terms]float64{1, float64(l.Endpoints), n, n * math.Pow(float64(l.EndpointsPerProxy), exponent)}
}

// LinearExponent is the exponent for memory that grows linearly with the visible endpoints.
const LinearExponent = 1

// CandidateExponents returns the exponents that Fit tries.
func CandidateExponents() []float64 { return []float64{LinearExponent, 0.75, 0.5} }

// Indexes of the terms in Regression.Coefficients.
const (
	TermBase = iota
	TermPerEndpoint
	TermPerConnection
	TermPerConnEndpointPair
)

// TermNames returns the display names of the terms, in index order.
func TermNames() [terms]string {
	return [terms]string{"base", "per endpoint", "per connection", "per connection x (visible endpoints ^ exponent)"}
}

// Observation is the memory use measured under one load. Bytes must be above 0.
type Observation struct {
	Load
	Bytes float64
}

// Regression is a memory formula fitted to measurements. Its errors are relative to the value.
type Regression struct {
	// Exponent is the power to which the formula's last term raises the endpoints per proxy.
	Exponent float64
	// Coefficients holds the fitted coefficient of each term of the formula, in bytes.
	Coefficients [terms]float64
	// RelativeStdDev is the relative standard deviation of the measurements around the fit.
	RelativeStdDev float64
	// DegreesOfFreedom is the number of measurements minus the number of fitted parameters.
	DegreesOfFreedom int
	// spread is the inverse of the normal equations' matrix. Multiplied by the square of
	// RelativeStdDev, it gives the covariance of the coefficients.
	spread [terms][terms]float64
}

// ErrTooFewMeasurements is returned if the measurements do not determine all coefficients.
var ErrTooFewMeasurements = errors.New("the measurements are too few or too similar to fit istiod's memory formula")

// Fit fits the memory formula once for each candidate exponent, and returns the fit with the
// smallest relative error. Choosing the exponent costs one degree of freedom.
func Fit(all []Observation) (Regression, error) {
	var best Regression
	for _, exponent := range CandidateExponents() {
		l, err := fit(all, exponent, len(all)-terms-1)
		if err != nil {
			return Regression{}, err
		}
		if best.DegreesOfFreedom == 0 || l.RelativeStdDev < best.RelativeStdDev {
			best = l
		}
	}
	return best, nil
}

// FitProportional fits a regression that is linear in the visible endpoints.
func FitProportional(all []Observation) (Regression, error) {
	return fit(all, LinearExponent, len(all)-terms)
}

// fit finds the coefficients by least squares of relative errors: each equation is divided by
// its measured value (Draper and Smith, Applied Regression Analysis, 3rd edition, 9.2).
func fit(all []Observation, exponent float64, freedom int) (Regression, error) {
	if freedom < 1 {
		return Regression{}, fmt.Errorf("%d measurements for %d terms: %w", len(all), terms, ErrTooFewMeasurements)
	}
	var normal [terms][terms]float64
	var right [terms]float64
	for _, o := range all {
		if !(o.Bytes > 0) || math.IsInf(o.Bytes, 0) {
			return Regression{}, fmt.Errorf("invalid measurement of %g bytes; expected more than 0", o.Bytes)
		}
		row := o.row(exponent)
		for i := range terms {
			right[i] += row[i] / o.Bytes
			for j := range terms {
				normal[i][j] += row[i] * row[j] / (o.Bytes * o.Bytes)
			}
		}
	}
	l := Regression{Exponent: exponent, DegreesOfFreedom: freedom}
	var ok bool
	if l.spread, ok = inverse(normal); !ok {
		return Regression{}, ErrTooFewMeasurements
	}
	for i := range terms {
		for j := range terms {
			l.Coefficients[i] += l.spread[i][j] * right[j]
		}
	}
	squares := 0.0
	for _, o := range all {
		squares += math.Pow(l.FittedBytes(o.Load)/o.Bytes-1, 2)
	}
	l.RelativeStdDev = math.Sqrt(squares / float64(freedom))
	return l, nil
}

// Interval is an estimate with its lower and upper bounds.
type Interval struct{ Value, Low, High float64 }

// Contains reports whether v lies within the bounds, inclusive.
func (i Interval) Contains(v float64) bool { return i.Low <= v && v <= i.High }

// CoefficientInterval returns one coefficient in bytes, with its confidence interval at a level such as 0.95.
func (l Regression) CoefficientInterval(term int, level float64) Interval {
	off := stats.StudentQuantile(level, l.DegreesOfFreedom) * l.RelativeStdDev * math.Sqrt(l.spread[term][term])
	v := l.Coefficients[term]
	return Interval{v, v - off, v + off}
}

// FittedBytes returns the fitted bytes for a load.
func (l Regression) FittedBytes(load Load) float64 {
	row, sum := load.row(l.Exponent), 0.0
	for i, c := range l.Coefficients {
		sum += c * row[i]
	}
	return sum
}

// Predict returns the prediction interval, in bytes, for one more measurement at a level such as
// 0.95. It combines the fit's uncertainty with the measurement scatter. Low is never negative.
func (l Regression) Predict(load Load, level float64) Interval {
	row, v := load.row(l.Exponent), l.FittedBytes(load)
	variance := v * v
	for i := range terms {
		for j := range terms {
			variance += row[i] * l.spread[i][j] * row[j]
		}
	}
	off := stats.StudentQuantile(level, l.DegreesOfFreedom) * l.RelativeStdDev * math.Sqrt(variance)
	return Interval{v, max(0, v-off), v + off}
}

// inverse inverts a symmetric matrix by elimination; ok is false if it is singular. The matrix is
// first scaled to a diagonal of ones, because the terms differ by many orders of magnitude.
func inverse(m [terms][terms]float64) (_ [terms][terms]float64, ok bool) {
	const singular = 1e-10
	var scale [terms]float64
	for i := range terms {
		if !(m[i][i] > 0) {
			return m, false
		}
		scale[i] = 1 / math.Sqrt(m[i][i])
	}
	var out [terms][terms]float64
	for i := range terms {
		out[i][i] = 1
		for j := range terms {
			m[i][j] *= scale[i] * scale[j]
		}
	}
	for k := range terms { // no pivoting is needed: the matrix is positive definite
		if m[k][k] < singular {
			return out, false
		}
		by := 1 / m[k][k]
		for j := range terms {
			m[k][j] *= by
			out[k][j] *= by
		}
		for i := range terms {
			if i == k {
				continue
			}
			f := m[i][k]
			for j := range terms {
				m[i][j] -= f * m[k][j]
				out[i][j] -= f * out[k][j]
			}
		}
	}
	for i := range terms {
		for j := range terms {
			out[i][j] *= scale[i] * scale[j]
		}
	}
	return out, true
}
