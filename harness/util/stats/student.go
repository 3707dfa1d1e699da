package stats

import "math"

// StudentQuantile returns the two-sided quantile of Student's t distribution for a confidence level
// such as 0.95. It returns +Inf if there are no degrees of freedom. See Abramowitz and Stegun,
// 26.7.1.
func StudentQuantile(level float64, freedom int) float64 {
	if freedom < 1 {
		return math.Inf(1)
	}
	n := float64(freedom)
	// The two-sided tail beyond t is I_x(n/2, 1/2) with x = n/(n+t²).
	x := bisect(func(x float64) bool { return betaInc(n/2, 0.5, x) >= 1-level })
	return math.Sqrt(n * (1 - x) / x)
}
