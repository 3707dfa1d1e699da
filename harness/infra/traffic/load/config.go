package load

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math"
	"net"
	"net/netip"
	"net/url"
	"time"

	"google.golang.org/grpc/resolver"

	"reckon.dev/reckon/harness/infra/traffic"
	"reckon.dev/reckon/harness/recording"
)

// Protocols that the load generator can send requests with.
const (
	TransportGRPC = "grpc" // proxyless gRPC, routed by istiod
	TransportHTTP = "http" // plain HTTP to a Service address
	// TransportApplication is HTTP, HTTPS or TCP to the Service of a user's own application.
	TransportApplication = "application"
)

// RequestVariable is the environment variable that holds an ApplicationRequest as JSON. It is not a flag,
// because the path and the headers may hold credentials.
const RequestVariable = "APPLICATION_REQUEST"

// ApplicationRequest configures TransportApplication. An empty Protocol is detected.
type ApplicationRequest struct {
	Protocol     recording.Protocol
	Method, Path string
	Headers      map[string]string
	// PodsHost is a DNS name that lists the address of every pod.
	PodsHost, PodPort string
}

// Defaults of the command line.
const (
	DefaultMaxInFlight    = 1000
	DefaultReportInterval = 100 * time.Millisecond
)

// Config specifies the target and the rate of the load. ParseFlags builds it from a command line.
type Config struct {
	// ClientName is the client's name in the recording. It defaults to the transport.
	ClientName string
	Transport  string
	// Target is host:port of a Service for gRPC and applications, a URL for HTTP.
	Target      string
	Application ApplicationRequest
	// RequestsPerSecond is the constant rate at which requests are sent.
	RequestsPerSecond float64
	// Duration is how long to send requests. 0 means until the context ends.
	Duration time.Duration
	// Timeout is the time limit for a response, measured from sending.
	Timeout time.Duration
	// MaxInFlight is the maximum number of concurrent requests.
	MaxInFlight int
	// ReportInterval is the length of each reporting interval.
	ReportInterval time.Duration
	// KeepAlive lets an HTTP connection serve more than one request.
	KeepAlive bool
	// ReportByPod adds each pod's latencies and failures to every reporting interval.
	ReportByPod bool

	// IstiodAddress is the host:port of istiod's plaintext xDS server.
	IstiodAddress string
	// Namespace, Pod and IP identify the client to istiod.
	Namespace, Pod, IP string
	// NewXDSResolver creates gRPC's xDS resolver from a bootstrap file. Only TransportGRPC needs it. The
	// caller supplies it, so that a program that sends only HTTP does not link gRPC's xDS packages.
	NewXDSResolver func(bootstrap []byte) (resolver.Builder, error)
	// lookupHost resolves names for TransportApplication. ParseFlags sets it.
	lookupHost func(ctx context.Context, host string) ([]string, error)
}

// ParseFlags parses the command line and prints errors and help to usage. It returns flag.ErrHelp if
// help was requested.
func ParseFlags(args []string, getenv func(string) string, usage io.Writer) (Config, error) {
	f := flag.NewFlagSet("load", flag.ContinueOnError)
	f.SetOutput(usage)
	var c Config
	f.StringVar(&c.ClientName, "client", "", "client name in the recording (default: the transport)")
	f.StringVar(&c.Transport, "transport", TransportGRPC, "grpc (proxyless, routed by istiod), http (through a Service) or application (env "+RequestVariable+")")
	f.StringVar(&c.Target, "target", "", "grpc, application: HOST:PORT of a Service, e.g. app.demo.svc.cluster.local:8080; http: URL")
	f.Float64Var(&c.RequestsPerSecond, "rate", 50, "requests per second")
	f.DurationVar(&c.Duration, "duration", 0, "how long to send requests; 0 means until SIGTERM")
	f.DurationVar(&c.Timeout, "timeout", time.Second, "timeout for each request")
	f.IntVar(&c.MaxInFlight, "max-in-flight", DefaultMaxInFlight, "maximum concurrent requests; further requests fail with the cause client-limit")
	f.DurationVar(&c.ReportInterval, "bin", DefaultReportInterval, "time interval that each output line covers")
	f.BoolVar(&c.KeepAlive, "keep-alive", false, "http: reuse connections (default: a new connection for each request)")
	f.BoolVar(&c.ReportByPod, "by-pod", false, "also report the latencies and failures of each pod")
	f.StringVar(&c.IstiodAddress, "istiod", getenv("ISTIOD"), "grpc: HOST:PORT of istiod's plaintext xDS server (env ISTIOD)")
	f.StringVar(&c.Namespace, "namespace", getenv("POD_NAMESPACE"), "grpc: namespace of this client (env POD_NAMESPACE)")
	f.StringVar(&c.Pod, "pod", getenv("POD_NAME"), "grpc: name of this client's pod (env POD_NAME)")
	f.StringVar(&c.IP, "ip", getenv("POD_IP"), "grpc: IP address of this client's pod (env POD_IP)")
	if err := f.Parse(args); err != nil {
		return Config{}, err
	}
	if f.NArg() > 0 {
		return Config{}, fmt.Errorf("unexpected argument %q", f.Arg(0))
	}
	if c.Transport == TransportApplication {
		c.lookupHost = net.DefaultResolver.LookupHost
		if err := json.Unmarshal([]byte(getenv(RequestVariable)), &c.Application); err != nil { // it may quote the value
			return Config{}, fmt.Errorf("%s does not hold a request as JSON", RequestVariable)
		}
	}
	c.ClientName = cmp.Or(c.ClientName, c.Transport)
	return c, c.check()
}

// check returns an error that lists all invalid settings on one line.
func (c Config) check() error {
	var wrong traffic.SettingErrors
	need := wrong.Require
	need(c.RequestsPerSecond > 0 && c.RequestsPerSecond <= 100_000,
		"-rate is %v, expected more than 0 and at most 100000 requests per second", c.RequestsPerSecond)
	need(c.Duration >= 0, "-duration is %v, expected 0 or more", c.Duration)
	need(c.Timeout > 0, "-timeout is %v, expected more than 0", c.Timeout)
	need(c.MaxInFlight > 0 && c.MaxInFlight <= math.MaxInt32, "-max-in-flight is %d, expected at least 1", c.MaxInFlight)
	need(c.ReportInterval >= time.Millisecond, "-bin is %v, expected at least 1ms", c.ReportInterval)
	switch c.Transport {
	case TransportGRPC:
		need(traffic.IsHostPort(c.Target), "-target is %q, expected HOST:PORT", c.Target)
		need(traffic.IsHostPort(c.IstiodAddress), "-istiod is %q, expected HOST:PORT", c.IstiodAddress)
		need(c.Namespace != "", "-namespace is not set")
		need(c.Pod != "", "-pod is not set")
		_, err := netip.ParseAddr(c.IP)
		need(err == nil, "-ip is %q, expected an IP address", c.IP)
	case TransportHTTP:
		u, err := url.Parse(c.Target)
		need(err == nil && u.Scheme == "http" && u.Host != "", "-target is %q, expected a URL such as http://app.demo.svc:80/", c.Target)
	case TransportApplication:
		need(traffic.IsHostPort(c.Target), "-target is %q, expected HOST:PORT", c.Target)
	default:
		need(false, "-transport is %q, expected grpc, http or application", c.Transport)
	}
	return wrong.Err()
}

// settings returns the configuration in the form that the client prints at startup.
func (c Config) settings() traffic.LoadSettings {
	return traffic.LoadSettings{
		Transport: c.Transport, Target: c.Target, RequestsPerSecond: c.RequestsPerSecond, TimeoutNS: c.Timeout.Nanoseconds(),
		BinWidthNS:  c.ReportInterval.Nanoseconds(),
		MaxInFlight: c.MaxInFlight, KeepAlive: c.KeepAlive,
	}
}
