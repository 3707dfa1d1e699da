package echo

import (
	"cmp"
	"math"
	"net/netip"
	"strconv"
	"time"

	"reckon.dev/reckon/harness/infra/traffic"
)

// SIGTERMBehavior selects how the server reacts to SIGTERM.
type SIGTERMBehavior string

const (
	// DrainOnSIGTERM stops accepting requests, finishes those in flight, and exits.
	DrainOnSIGTERM SIGTERMBehavior = "drain"
	// ExitOnSIGTERM exits immediately and drops requests in flight.
	ExitOnSIGTERM SIGTERMBehavior = "exit"
	// LingerOnSIGTERM keeps serving for Config.LingerDuration and then drains.
	LingerOnSIGTERM SIGTERMBehavior = "linger"
)

// Config controls the server's behavior. ConfigFromEnv reads it from these variables:
//
//	POD_NAME       pod name, included in every response. Required
//	VERSION        value of the label reckon.dev/version. Required
//	TEMPLATE_HASH  value of the label rollouts-pod-template-hash or pod-template-hash
//	POD_IP         pod address; required with READY_EVERY
//	READY_DELAY    time from start until ready, e.g. 2s. Default 0
//	READY_EVERY    extra delay of (slot+1) x READY_EVERY, where slot is the last two
//	               octets of POD_IP modulo READY_SLOTS, so pods with consecutive
//	               addresses become ready one after another. Default 0
//	READY_SLOTS    number of slots, 1 to 65536; required with READY_EVERY
//	FAIL_SHARE     fraction of requests that fail, 0 to 1. Default 0
//	CONCURRENCY    maximum concurrent requests over both protocols; the excess is
//	               rejected as overloaded. Default 0, no limit
//	WORK           how long a request occupies a slot, e.g. 20ms. Default 0
//	ON_TERM        reaction to SIGTERM: drain (default; become unready, finish requests
//	               in flight, exit), exit (immediately) or linger (stay ready and keep
//	               serving for LINGER, then drain)
//	LINGER         duration; required with ON_TERM=linger and rejected without it
type Config struct {
	Pod, Version, TemplateHash string
	// ReadyAfter is READY_DELAY plus the READY_EVERY delay.
	ReadyAfter            time.Duration
	FailureFraction       float64
	MaxConcurrentRequests int
	RequestDuration       time.Duration
	OnTerm                SIGTERMBehavior
	LingerDuration        time.Duration
}

// ConfigFromEnv reads and validates the environment. The error lists all invalid variables on one line.
func ConfigFromEnv(getenv func(string) string) (Config, error) {
	e := envReader{getenv: getenv}
	c := Config{
		Pod: e.required("POD_NAME"), Version: e.required("VERSION"), TemplateHash: getenv("TEMPLATE_HASH"),
		ReadyAfter:            e.duration("READY_DELAY"),
		FailureFraction:       e.share("FAIL_SHARE"),
		MaxConcurrentRequests: e.number("CONCURRENCY", 0, math.MaxInt32),
		RequestDuration:       e.duration("WORK"),
		OnTerm:                cmp.Or(SIGTERMBehavior(getenv("ON_TERM")), DrainOnSIGTERM),
		LingerDuration:        e.duration("LINGER"),
	}
	if every := e.duration("READY_EVERY"); every > 0 {
		slots := e.number("READY_SLOTS", 1, 1<<16)
		c.ReadyAfter += time.Duration(slot(e.address("POD_IP"), slots)+1) * every
	} else {
		e.Require(getenv("READY_SLOTS") == "", "READY_SLOTS requires READY_EVERY")
	}
	lingers := c.OnTerm == LingerOnSIGTERM
	e.Require(lingers || c.OnTerm == DrainOnSIGTERM || c.OnTerm == ExitOnSIGTERM, "ON_TERM is %q, expected drain, exit or linger",
		c.OnTerm)
	e.Require(!lingers || c.LingerDuration != 0, "ON_TERM=linger requires LINGER")
	e.Require(lingers || c.LingerDuration == 0, "LINGER requires ON_TERM=linger")
	return c, e.Err()
}

// slot maps a pod's IP address to a number from 0 to slots-1. Pods with lower numbers become ready
// first.
func slot(ip netip.Addr, slots int) int {
	if !ip.IsValid() || slots < 1 {
		return 0
	}
	b := ip.AsSlice()
	return (int(b[len(b)-2])<<8 | int(b[len(b)-1])) % slots
}

// envReader parses environment variables and collects the errors.
type envReader struct {
	getenv func(string) string
	traffic.SettingErrors
}

func (e *envReader) required(name string) string {
	v := e.getenv(name)
	e.Require(v != "", "%s is not set", name)
	return v
}

func (e *envReader) duration(name string) time.Duration {
	d, err := time.ParseDuration(cmp.Or(e.getenv(name), "0"))
	e.Require(err == nil && d >= 0, "%s is %q, expected a duration such as 1.5s", name, e.getenv(name))
	return d
}

func (e *envReader) share(name string) float64 {
	f, err := strconv.ParseFloat(cmp.Or(e.getenv(name), "0"), 64)
	e.Require(err == nil && f >= 0 && f <= 1, "%s is %q, expected a number from 0 to 1", name, e.getenv(name))
	return f
}

// number parses an environment variable as an integer within the bounds. An unset variable is 0.
func (e *envReader) number(name string, minimum, maximum int) int {
	n, err := strconv.Atoi(cmp.Or(e.getenv(name), "0"))
	e.Require(err == nil && n >= minimum && n <= maximum,
		"%s is %q, expected an integer from %d to %d", name, e.getenv(name), minimum, maximum)
	return n
}

func (e *envReader) address(name string) netip.Addr {
	ip, err := netip.ParseAddr(e.getenv(name))
	e.Require(err == nil, "%s is %q, expected an IP address", name, e.getenv(name))
	return ip
}
