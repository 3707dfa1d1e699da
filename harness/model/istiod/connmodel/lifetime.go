package connmodel

import (
	"fmt"
	"math"
	"time"
)

// Values of ConnectionLifetime.Grace: the time from the server's GOAWAY to the end of the stream.
const (
	// GraceUntilServerCloses applies to a client that stays until the server closes the connection, as
	// pilot-agent does. It is istiod's fixed 10 s grace period plus 1 s that grpc-go waits.
	GraceUntilServerCloses = 11 * time.Second
	// GraceIfClosingOnGoAway applies to a client that disconnects on GOAWAY.
	GraceIfClosingOnGoAway = time.Duration(0)
)

// jitter is the maximum fraction by which grpc-go shortens or lengthens the connection age.
const jitter = 0.1

// A ConnectionLifetime describes how long a proxy's connection to istiod lasts: MaxConnectionAge with a
// uniform random jitter, plus Grace. The jitter is drawn once for each connection.
type ConnectionLifetime struct {
	MaxConnectionAge time.Duration // keepaliveMaxServerConnectionAge; 0 means unlimited, as in grpc-go
	Grace            time.Duration // GraceUntilServerCloses or GraceIfClosingOnGoAway
}

// Validate rejects negative durations. It also rejects ages under a second, for which the delays
// that the model ignores would matter.
func (l ConnectionLifetime) Validate() error {
	if l.MaxConnectionAge < 0 || l.Grace < 0 || l.MaxConnectionAge > 0 && l.MaxConnectionAge < time.Second {
		return fmt.Errorf("invalid connection age %v or grace period %v: the age must be 0 (unlimited) or at least 1s, "+
			"and the grace period 0 or more",
			l.MaxConnectionAge, l.Grace)
	}
	return nil
}

// IsUnlimited reports whether the server never closes a connection because of its age.
func (l ConnectionLifetime) IsUnlimited() bool { return l.MaxConnectionAge <= 0 }

// Mean returns the mean lifetime, or 0 if it is unlimited.
func (l ConnectionLifetime) Mean() time.Duration { return l.at(1) }

// Shortest returns the minimum lifetime, or 0 if it is unlimited.
func (l ConnectionLifetime) Shortest() time.Duration { return l.at(1 - jitter) }

// Longest returns the maximum lifetime, or 0 if it is unlimited.
func (l ConnectionLifetime) Longest() time.Duration { return l.at(1 + jitter) }

func (l ConnectionLifetime) at(share float64) time.Duration {
	if l.IsUnlimited() {
		return 0
	}
	return duration(share*l.MaxConnectionAge.Seconds()) + l.Grace
}

// FractionNotReconnected returns the fraction of a pool in equilibrium that has not reconnected between time 0 and
// t. It falls as 1-t/mean until the shortest lifetime, then along a parabola to 0 at the longest.
func (l ConnectionLifetime) FractionNotReconnected(t time.Duration) float64 {
	if l.IsUnlimited() || t <= 0 {
		return 1
	}
	if t >= l.Longest() {
		return 0
	}
	mean := l.Mean().Seconds()
	if t <= l.Shortest() {
		return 1 - t.Seconds()/mean
	}
	left := (l.Longest() - t).Seconds()
	return left * left / (4 * jitter * l.MaxConnectionAge.Seconds() * mean)
}

// WaveDampingFactor returns the factor by which jitter damps a reconnect wave in each generation (the
// jitter's first harmonic). It is 1 for an unlimited lifetime.
func (l ConnectionLifetime) WaveDampingFactor() float64 {
	if l.IsUnlimited() {
		return 1
	}
	x := 2 * jitter * math.Pi * l.MaxConnectionAge.Seconds() / l.Mean().Seconds()
	return math.Sin(x) / x
}

// WaveHalfLife returns the time in which a reconnect wave's amplitude halves, or false for an unlimited
// lifetime.
func (l ConnectionLifetime) WaveHalfLife() (time.Duration, bool) {
	if l.IsUnlimited() {
		return 0, false
	}
	generations := math.Log(0.5) / math.Log(l.WaveDampingFactor())
	return duration(generations * l.Mean().Seconds()), true
}

// ReconnectWaveInterval returns the interval in which connections opened at time 0 reconnect for the n-th time,
// counting from 1. Both ends are 0 for an unlimited lifetime.
func (l ConnectionLifetime) ReconnectWaveInterval(n int) (from, to time.Duration) {
	return time.Duration(n) * l.Shortest(), time.Duration(n) * l.Longest()
}

// seconds is a ConnectionLifetime precomputed in seconds for the simulator's inner loop.
type seconds struct {
	shortest, width, longest, mean float64
	endless                        bool
}

func (l ConnectionLifetime) seconds() seconds {
	return seconds{
		shortest: l.Shortest().Seconds(),
		width:    2 * jitter * l.MaxConnectionAge.Seconds(),
		longest:  l.Longest().Seconds(),
		mean:     l.Mean().Seconds(),
		endless:  l.IsUnlimited(),
	}
}

func (c seconds) life(u float64) float64 { return c.shortest + c.width*u }

func (c seconds) residual(u float64) float64 {
	if t := u * c.mean; t <= c.shortest {
		return t
	}
	return c.longest - math.Sqrt(max(0, 1-u)*2*c.width*c.mean)
}

func duration(s float64) time.Duration { return time.Duration(math.Round(s * float64(time.Second))) }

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
