// Package stats provides exact statistical tests and confidence intervals for small samples.
//
// Samples are compared by rank, because a drill has only a few repetitions and timings are not
// normally distributed.
package stats

import (
	"math"
	"math/big"
	"slices"
)

// DefaultSignificanceLevel is the conventional significance level: one false positive in twenty comparisons.
const DefaultSignificanceLevel = 0.05

// ShiftEstimate estimates how much larger the second of two samples is than the first.
type ShiftEstimate struct {
	// FirstSampleSize and SecondSampleSize are the sizes of the samples.
	FirstSampleSize  int `json:"n"`
	SecondSampleSize int `json:"m"`
	// MedianDifference is the Hodges-Lehmann estimate: the median of all pairwise differences between the
	// samples (Annals of Mathematical Statistics 34, 1963, p. 598).
	MedianDifference float64 `json:"median"`
	// ConfidenceLow and ConfidenceHigh are the confidence interval from the exact Mann-Whitney distribution.
	// They are valid only if HasInterval is true, which requires enough values.
	ConfidenceLow  float64 `json:"low"`
	ConfidenceHigh float64 `json:"high"`
	HasInterval    bool    `json:"bounded"`
	// PValue is the exact two-sided p-value of the Mann-Whitney U test (Annals of Mathematical
	// Statistics 18, 1947, p. 50).
	PValue float64 `json:"p"`
}

// EstimateShift compares samples a and b. The interval's confidence is at least 1-alpha. An empty
// sample gives a p-value of 1.
//
// Ties are resolved conservatively, in favor of no difference.
func EstimateShift(a, b []float64, alpha float64) ShiftEstimate {
	s := ShiftEstimate{FirstSampleSize: len(a), SecondSampleSize: len(b), PValue: 1}
	if s.FirstSampleSize == 0 || s.SecondSampleSize == 0 {
		return s
	}
	differences := make([]float64, 0, len(a)*len(b))
	for _, x := range a {
		for _, y := range b {
			differences = append(differences, y-x)
		}
	}
	slices.Sort(differences)
	s.MedianDifference = median(differences)
	below := nullCDF(s.FirstSampleSize, s.SecondSampleSize)
	s.PValue = min(1, 2*below[mannWhitneyU(differences)])
	// Exclude the c lowest and c highest differences, for the largest c that alpha allows.
	c := 0
	for c < len(differences)/2 && 2*below[c] <= alpha {
		c++
	}
	if c > 0 {
		s.ConfidenceLow, s.ConfidenceHigh, s.HasInterval = differences[c-1], differences[len(differences)-c], true
	}
	return s
}

// mannWhitneyU returns the smaller of the two U statistics. Ties count toward the smaller one, up
// to half of all pairs.
func mannWhitneyU(differences []float64) int {
	above, below := 0, 0
	for _, d := range differences {
		switch {
		case d > 0:
			above++
		case d < 0:
			below++
		}
	}
	equal := len(differences) - above - below
	return min(min(above, below)+equal, len(differences)/2)
}

func median(sorted []float64) float64 {
	n := len(sorted)
	if n%2 == 1 {
		return sorted[n/2]
	}
	return (sorted[n/2-1] + sorted[n/2]) / 2
}

// nullCDF returns P(U <= u) under the null hypothesis, for every u. The frequencies of U are the
// coefficients of a Gaussian binomial: the product of (1-q^(n+i))/(1-q^i) for i from 1 to m.
func nullCDF(n, m int) []float64 {
	size := n*m + 1
	counts := make([]big.Int, size)
	counts[0].SetInt64(1)
	for i := 1; i <= m; i++ {
		for u := size - 1; u >= n+i; u-- {
			counts[u].Sub(&counts[u], &counts[u-n-i])
		}
		for u := i; u < size; u++ {
			counts[u].Add(&counts[u], &counts[u-i])
		}
	}
	var all, sum big.Int
	all.Binomial(int64(n+m), int64(m))
	out := make([]float64, size)
	for u := range counts {
		sum.Add(&sum, &counts[u])
		out[u], _ = new(big.Rat).SetFrac(&sum, &all).Float64()
	}
	return out
}

// MinPValue returns the smallest p-value that samples of sizes n and m can give, which occurs when
// they do not overlap. It also applies to Fisher's exact test.
func MinPValue(n, m int) float64 {
	if n == 0 || m == 0 {
		return 1
	}
	var ways big.Int
	ways.Binomial(int64(n+m), int64(n))
	p, _ := new(big.Rat).SetFrac(big.NewInt(2), &ways).Float64()
	return min(1, p)
}

// MinSampleSize returns the smallest size of each sample at which a difference can be significant
// at level alpha, such as 4 for 0.05. It returns 0 if alpha is not positive.
func MinSampleSize(alpha float64) int {
	if !(alpha > 0) {
		return 0
	}
	for n := 1; ; n++ {
		if MinPValue(n, n) <= alpha {
			return n
		}
	}
}

// BenjaminiHochberg reports which p-values are significant at a false discovery rate of alpha (Benjamini
// and Hochberg, Journal of the Royal Statistical Society B 57, 1995, p. 289).
func BenjaminiHochberg(ps []float64, alpha float64) []bool {
	out := make([]bool, len(ps))
	limit := threshold(ps, alpha)
	for i, p := range ps {
		out[i] = p <= limit
	}
	return out
}

// threshold returns the largest p-value that is at most alpha*rank/len(ps), or -Inf if there is
// none.
func threshold(ps []float64, alpha float64) float64 {
	sorted := slices.Sorted(slices.Values(ps))
	for i := len(sorted) - 1; i >= 0; i-- {
		if sorted[i] <= alpha*float64(i+1)/float64(len(sorted)) {
			return sorted[i]
		}
	}
	return math.Inf(-1)
}

// FisherExact returns the two-sided p-value of Fisher's exact test for the proportions k/n and l/m
// (Fisher, Journal of the Royal Statistical Society 98, 1935, p. 39).
func FisherExact(k, n, l, m int) float64 {
	if n == 0 || m == 0 {
		return 1
	}
	var all big.Int
	all.Binomial(int64(n+m), int64(k+l))
	ways := func(x int) *big.Int {
		var a, b big.Int
		return a.Binomial(int64(n), int64(x)).Mul(&a, b.Binomial(int64(m), int64(k+l-x)))
	}
	observed := ways(k)
	var sum big.Int
	for x := max(0, k+l-m); x <= min(n, k+l); x++ {
		if w := ways(x); w.Cmp(observed) <= 0 {
			sum.Add(&sum, w)
		}
	}
	p, _ := new(big.Rat).SetFrac(&sum, &all).Float64()
	return p
}

// SampleSizeToDetect returns the size of each sample at which the proportions k/n and l/m would
// differ significantly. It returns 0 if that takes more than 500.
func SampleSizeToDetect(k, n, l, m int, alpha float64) int {
	if k*m == l*n { // equal proportions, or an empty sample
		return 0
	}
	const limit = 500
	for size := max(n, m); size <= limit; size++ {
		scaled := func(part, of int) int { return (2*part*size + of) / (2 * of) }
		if FisherExact(scaled(k, n), size, scaled(l, m), size) <= alpha {
			return size
		}
	}
	return 0
}
