package echo

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"strconv"
	"time"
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

// Config controls the server's behavior. FromEnv reads it from these variables:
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

// FromEnv reads and validates the environment. The error lists all invalid variables on one line.
func FromEnv(getenv func(string) string) (Config, error) {
	e := envReader{getenv: getenv}
	c := Config{
		Pod: e.required("POD_NAME"), Version: e.required("VERSION"), TemplateHash: getenv("TEMPLATE_HASH"),
		ReadyAfter:            e.duration("READY_DELAY"),
		FailureFraction:       e.share("FAIL_SHARE"),
		MaxConcurrentRequests: e.number("CONCURRENCY", 0, math.MaxInt32),
		RequestDuration:       e.duration("WORK"),
		OnTerm:                SIGTERMBehavior(getenv("ON_TERM")),
		LingerDuration:        e.duration("LINGER"),
	}
	if every := e.duration("READY_EVERY"); every > 0 {
		slots := e.number("READY_SLOTS", 1, 1<<16)
		c.ReadyAfter += time.Duration(slot(e.address("POD_IP"), slots)+1) * every
	} else if getenv("READY_SLOTS") != "" {
		e.addError("READY_SLOTS", "is of no use without READY_EVERY")
	}
	e.onTerm(&c)
	return c, e.err()
}

// slot returns the position of an address in the readiness order.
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
	errs   []string
}

func (e *envReader) addError(name, format string, args ...any) {
	e.errs = append(e.errs, name+" "+fmt.Sprintf(format, args...))
}

func (e *envReader) err() error {
	if len(e.errs) == 0 {
		return nil
	}
	text := e.errs[0]
	for _, more := range e.errs[1:] {
		text += "; " + more
	}
	return errors.New(text)
}

func (e *envReader) required(name string) string {
	v := e.getenv(name)
	if v == "" {
		e.addError(name, "is not set")
	}
	return v
}

func (e *envReader) duration(name string) time.Duration {
	v := e.getenv(name)
	if v == "" {
		return 0
	}
	d, err := time.ParseDuration(v)
	if err != nil || d < 0 {
		e.addError(name, "is %q, want a duration such as 1.5s", v)
	}
	return d
}

func (e *envReader) share(name string) float64 {
	v := e.getenv(name)
	if v == "" {
		return 0
	}
	f, err := strconv.ParseFloat(v, 64)
	if err != nil || !(f >= 0 && f <= 1) {
		e.addError(name, "is %q, want a number from 0 to 1", v)
	}
	return f
}

// number parses an integer. An unset variable is 0.
func (e *envReader) number(name string, minimum, maximum int) int {
	v := e.getenv(name)
	if v == "" {
		v = "0"
	}
	n, err := strconv.Atoi(v)
	if err != nil || n < minimum || n > maximum {
		e.addError(name, "is %q, want a whole number from %d to %d", e.getenv(name), minimum, maximum)
	}
	return n
}

func (e *envReader) address(name string) netip.Addr {
	ip, err := netip.ParseAddr(e.getenv(name))
	if err != nil {
		e.addError(name, "is %q, want an IP address", e.getenv(name))
	}
	return ip
}

func (e *envReader) onTerm(c *Config) {
	switch c.OnTerm {
	case "":
		c.OnTerm = DrainOnSIGTERM
	case DrainOnSIGTERM, ExitOnSIGTERM, LingerOnSIGTERM:
	default:
		e.addError("ON_TERM", "is %q, want drain, exit or linger", string(c.OnTerm))
	}
	switch lingers := c.OnTerm == LingerOnSIGTERM; {
	case lingers && c.LingerDuration == 0:
		e.addError("LINGER", "is not set, ON_TERM=linger needs it")
	case !lingers && c.LingerDuration != 0:
		e.addError("LINGER", "is of no use without ON_TERM=linger")
	}
}
