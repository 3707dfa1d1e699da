package stats

import "math"

// ClopperPearson returns the exact binomial confidence interval for k successes in n trials, at a
// level such as 0.999. For n = 0 it returns 0 to 1. See Clopper and Pearson, Biometrika 26 (1934),
// 404-413.
func ClopperPearson(k, n int64, level float64) (low, high float64) {
	low, high = 0, 1
	if n <= 0 {
		return low, high
	}
	rare := (1 - level) / 2
	if k > 0 {
		low = bisect(func(p float64) bool { return BinomialUpperTail(k, n, p) >= rare })
	}
	if k < n {
		high = bisect(func(p float64) bool { return BinomialLowerTail(k, n, p) < rare })
	}
	return low, high
}

// bisect returns the point in [0, 1] at which a monotonic condition becomes true.
func bisect(reached func(float64) bool) float64 {
	low, high := 0.0, 1.0
	for range 60 { // reaches float64 precision
		if mid := (low + high) / 2; reached(mid) {
			high = mid
		} else {
			low = mid
		}
	}
	return (low + high) / 2
}

// BinomialUpperTail returns the probability of k or more successes in n trials with probability p.
func BinomialUpperTail(k, n int64, p float64) float64 {
	switch {
	case k <= 0 || p >= 1 && k <= n:
		return 1
	case k > n || p <= 0:
		return 0
	}
	return betaInc(float64(k), float64(n-k+1), p)
}

// BinomialLowerTail returns the probability of k or fewer successes in n trials with probability p.
func BinomialLowerTail(k, n int64, p float64) float64 {
	switch {
	case k >= n || p <= 0 && k >= 0:
		return 1
	case k < 0 || p >= 1:
		return 0
	}
	return betaInc(float64(n-k), float64(k+1), 1-p)
}

// betaInc returns the regularized incomplete beta function I_x(a, b), which gives the binomial
// tails (Abramowitz and Stegun, 26.5.24). It uses logarithms, so that n can be in the millions.
func betaInc(a, b, x float64) float64 {
	// Formula 26.5.8 converges quickly below the mean. Above it, use symmetry.
	if x > (a+1)/(a+b+2) {
		return 1 - betaInc(b, a, 1-x)
	}
	return math.Exp(a*math.Log(x)+b*math.Log1p(-x)-logBeta(a, b)) * betaFraction(a, b, x) / a
}

func logBeta(a, b float64) float64 {
	la, _ := math.Lgamma(a)
	lb, _ := math.Lgamma(b)
	lab, _ := math.Lgamma(a + b)
	return la + lb - lab
}

// betaFraction evaluates the continued fraction of Abramowitz and Stegun, 26.5.8, with Lentz's method.
func betaFraction(a, b, x float64) float64 {
	const tiny, exact = 1e-300, 1e-15
	c, d := 1.0, 1-(a+b)*x/(a+1)
	d = 1 / awayFromZero(d, tiny)
	f := d
	limit := 1000 + int(10*math.Sqrt(a+b)) // needs about sqrt(max(a, b)) iterations
	for i := 1; i <= limit; i++ {
		m := float64(i)
		even := m * (b - m) * x / ((a + 2*m - 1) * (a + 2*m))
		d = 1 / awayFromZero(1+even*d, tiny)
		c = awayFromZero(1+even/c, tiny)
		f *= c * d
		odd := -(a + m) * (a + b + m) * x / ((a + 2*m) * (a + 2*m + 1))
		d = 1 / awayFromZero(1+odd*d, tiny)
		c = awayFromZero(1+odd/c, tiny)
		step := c * d
		f *= step
		if math.Abs(step-1) < exact {
			break
		}
	}
	return f
}

// awayFromZero replaces a divisor that is almost zero with tiny.
func awayFromZero(v, tiny float64) float64 {
	if math.Abs(v) < tiny {
		return tiny
	}
	return v
}
