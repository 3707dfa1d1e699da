// Package xdsfleet simulates thousands of Istio sidecars in one process. Each proxy has a delta ADS
// stream on its own TCP connection, subscribes in Envoy's order, acknowledges responses, and
// reconnects to a newly chosen replica when its stream ends. It keeps only the names and versions
// of resources. Connection events are written in the format of package traffic.
//
// Run it as
//
//	reckon-traffic fleet -proxies 862 -age 60s -grace 11s [flags]
//
// and stop it with SIGTERM. ParseFlags lists the flags. Without -istiod, each connection picks a Ready
// replica uniformly at random, as kube-proxy does. The fleet reads the Ready replicas from JSON
// lines on standard input, at any time, and starts once there is one:
//
//	{"ready":["istiod-0=127.0.0.1:15010","istiod-1=127.0.0.1:15020"]}
//
// This line adds proxies evenly over a period. Their connections last until istiod closes them:
//
//	{"grow":100,"over":"30s"}
//
// The input may end at any time. Any other line stops the fleet with an error.
//
// With -istiod, the address of a Service, only the responses can identify a connection's replica.
// istiod includes its POD_NAME only in responses of type istio.io/debug/syncz
// (pilot/pkg/xds/xdsgen.go:63, istio 1.31). It serves that type to clients without a certificate
// only with ENABLE_DEBUG_ENDPOINT_AUTH=false (statusgen.go:77). With -identify, each stream
// requests it first. istiod lists no simulated proxy there, so the response is empty.
//
// Standard output is JSON lines (traffic.OutputLine): a hello when the first proxy starts, a batch of
// connection events for each 100 ms that has any and at least once per second, and a final summary.
// A proxy's events are "begun", then "connected", "goaway" and "closed" for each connection or
// "rejected" for each failed attempt, and "left" at shutdown. traffic.OutputReader.ProxyEventCounts
// returns how many proxies have started and connected.
//
// Starting thousands of proxies at once can saturate a small machine for seconds and delay their
// event times. The output reports delays above 50 ms; use -over to avoid them.
package xdsfleet

import (
	"flag"
	"fmt"
	"io"
	"strings"
	"syscall"
	"time"

	"reckon.dev/reckon/harness/infra/traffic"
)

// Config specifies the number and behavior of the proxies. ParseFlags builds it from a command line.
type Config struct {
	// ClientName identifies this group of proxies in the recording.
	ClientName string
	// InitialProxies is the initial number of proxies. FirstProxyID is the ID of the first one.
	InitialProxies, FirstProxyID int
	// IstiodAddress is the host:port of istiod's plaintext xDS server. If empty, each connection
	// picks a Ready replica.
	IstiodAddress string
	// QueryIstiodPodName makes each proxy query a debug endpoint for the name of the istiod pod
	// that it is connected to.
	QueryIstiodPodName bool
	// ProxyVersion is the version that the proxies report. istiod counts connections by it.
	ProxyVersion string
	// Namespace is the namespace that the proxies report.
	Namespace string
	// RampUpDuration is the time over which the proxies start.
	RampUpDuration time.Duration
	// NoLifetimeStagger stops proxies from closing connections themselves. Without it, each closes its
	// first connection after a random remaining lifetime, which staggers ages as in a long-running
	// mesh.
	NoLifetimeStagger bool
	// MaxConnectionAge and ConnectionAgeGrace must match istiod's settings. Lifetimes are drawn from 0.9 to 1.1
	// times MaxConnectionAge, plus ConnectionAgeGrace unless CloseOnGoAway is set.
	MaxConnectionAge, ConnectionAgeGrace time.Duration
	// CloseOnGoAway makes proxies disconnect on GOAWAY. By default they wait for istiod to close
	// the connection, as pilot-agent does.
	CloseOnGoAway bool
	// ReportWeights makes each proxy report the weights of the VirtualService routes that it receives.
	ReportWeights bool
	// Seed seeds all randomness: lifetimes, replica choice and backoff.
	Seed uint64
}

// maxProxies limits proxy IDs, which are encoded in their IP addresses.
const maxProxies = 1 << 20

// ParseFlags parses the command line and prints errors and help to usage. It returns flag.ErrHelp if
// help was requested.
func ParseFlags(args []string, usage io.Writer) (Config, error) {
	f := flag.NewFlagSet("fleet", flag.ContinueOnError)
	f.SetOutput(usage)
	var c Config
	f.StringVar(&c.ClientName, "client", "fleet", "client name in the recording")
	f.IntVar(&c.InitialProxies, "proxies", 0, "initial number of simulated proxies")
	f.IntVar(&c.FirstProxyID, "first", 0, "number of the first proxy; numbers must be unique within a recording")
	f.StringVar(&c.IstiodAddress, "istiod", "",
		"HOST:PORT of istiod's plaintext xDS server (default: a ready replica listed on standard input)")
	f.BoolVar(&c.QueryIstiodPodName, "identify", false,
		"query each istiod replica's name (requires ENABLE_DEBUG_ENDPOINT_AUTH=false in istiod)")
	f.StringVar(&c.ProxyVersion, "cohort", "fleet", "version that the proxies report, which becomes the version label of pilot_xds")
	f.StringVar(&c.Namespace, "namespace", "mesh", "namespace that the proxies report")
	f.DurationVar(&c.RampUpDuration, "over", 0, "ramp-up time over which the proxies start at an even rate")
	f.BoolVar(&c.NoLifetimeStagger, "together", false,
		"do not stagger connection lifetimes (default: stagger them as in a long-running mesh)")
	f.DurationVar(&c.MaxConnectionAge, "age", 0, "istiod's keepaliveMaxServerConnectionAge; required unless -together is set")
	f.DurationVar(&c.ConnectionAgeGrace, "grace", 11*time.Second,
		"time after the maximum connection age at which istiod closes a connection")
	f.BoolVar(&c.CloseOnGoAway, "close-on-goaway", false,
		"disconnect on GOAWAY (default: wait until istiod closes the connection, like pilot-agent)")
	f.BoolVar(&c.ReportWeights, "weights", false, "report the route weights that each proxy receives")
	f.Uint64Var(&c.Seed, "seed", 1, "random seed")
	if err := f.Parse(args); err != nil {
		return Config{}, err
	}
	if f.NArg() > 0 {
		return Config{}, fmt.Errorf("unexpected argument %q", f.Arg(0))
	}
	return c, c.check()
}

// check returns an error that lists all invalid settings on one line.
func (c Config) check() error {
	var wrong traffic.SettingErrors
	need := wrong.Require
	need(c.ClientName != "", "-client is empty")
	need(c.InitialProxies > 0 && c.InitialProxies <= maxProxies, "-proxies is %d, expected 1 to %d", c.InitialProxies, maxProxies)
	need(c.FirstProxyID >= 0 && c.FirstProxyID <= maxProxies-c.InitialProxies, "-first is %d, expected 0 to %d",
		c.FirstProxyID, maxProxies-c.InitialProxies)
	need(c.IstiodAddress == "" || traffic.IsHostPort(c.IstiodAddress), "-istiod is %q, expected HOST:PORT", c.IstiodAddress)
	need(c.ProxyVersion != "", "-cohort is empty")
	need(c.Namespace != "" && !strings.ContainsAny(c.Namespace, "~."), "-namespace is %q, expected a valid namespace name", c.Namespace)
	need(c.RampUpDuration >= 0, "-over is %v, expected 0 or more", c.RampUpDuration)
	need(c.MaxConnectionAge > 0 || c.NoLifetimeStagger && c.MaxConnectionAge == 0,
		"-age is %v, expected more than 0 unless -together is set",
		c.MaxConnectionAge)
	need(c.ConnectionAgeGrace >= 0, "-grace is %v, expected 0 or more", c.ConnectionAgeGrace)
	return wrong.Err()
}

// settings returns the configuration in the form that the simulator prints at startup.
func (c Config) settings() traffic.SimulatedProxySettings {
	return traffic.SimulatedProxySettings{
		InitialProxies: c.InitialProxies, ProxyVersion: c.ProxyVersion, IstiodAddress: c.IstiodAddress,
		RampUpNS: c.RampUpDuration.Nanoseconds(), NoLifetimeStagger: c.NoLifetimeStagger,
		MaxConnectionAgeNS: c.MaxConnectionAge.Nanoseconds(), GraceNS: c.ConnectionAgeGrace.Nanoseconds(),
		CloseOnGoAway: c.CloseOnGoAway, Seed: c.Seed,
	}
}

// spareFiles reserves file descriptors for other uses, and for connections that are still closing
// when the next one opens.
const spareFiles = 100

// checkFileLimit returns an error if the open file limit is too low for the proxies. Go has already
// raised the soft limit to the hard limit (os/rlimit.go, go1.26).
func checkFileLimit(proxies int) error {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return fmt.Errorf("reading the open file limit: %w", err)
	}
	return checkFilesFit(proxies, uint64(limit.Cur))
}

func checkFilesFit(proxies int, limit uint64) error {
	if need := uint64(proxies + spareFiles); limit < need {
		return fmt.Errorf("%d proxies need %d open files, but the limit is %d; raise it with `ulimit -n %d`",
			proxies, need, limit, need)
	}
	return nil
}
