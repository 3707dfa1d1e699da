package connmodel

import (
	"math"
	"time"
)

// ApparentRateFromGauges returns the reconnect rate that a dashboard shows if it sums the increases of the
// replicas' connection gauges. Both the true rate and the result are per second. A gauge changes by
// arrivals minus departures (a Skellam distribution), so its increases grow only with the square
// root of the true rate: twice the reconnects show as 1.4 times. The result is 0 if any argument is
// 0.
func ApparentRateFromGauges(rate float64, replicas int, interval time.Duration) float64 {
	if rate <= 0 || replicas <= 0 || interval <= 0 {
		return 0
	}
	dt := interval.Seconds()
	each := rate * dt / float64(replicas)
	return float64(replicas) * each * scaledBessel(2*each) / dt
}

// scaledBessel returns exp(-x)*(I0(x)+I1(x)), using the trapezoid rule on its integral over an
// angle. The rule converges quickly for smooth periodic functions; narrower peaks get more steps.
func scaledBessel(x float64) float64 {
	steps := 64 + int(16*math.Sqrt(min(x, 1e6)))
	sum := 0.0
	for i := range steps {
		c := math.Cos(2 * math.Pi * float64(i) / float64(steps))
		sum += math.Exp(x*(c-1)) * (1 + c)
	}
	return sum / float64(steps)
}
