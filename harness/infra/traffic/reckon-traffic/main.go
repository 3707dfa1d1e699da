// Command reckon-traffic bundles the traffic tools in one binary, so that drills need only one
// image. `serve` runs the echo server, `load` sends requests, and `fleet` simulates proxies that
// connect to istiod.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"syscall"

	"google.golang.org/grpc/xds"

	"reckon.dev/reckon/harness/infra/traffic/echo"
	"reckon.dev/reckon/harness/infra/traffic/load"
	"reckon.dev/reckon/harness/infra/traffic/xdsfleet"
)

// maxProcs limits CPU use so that the program does not disturb the system under test. Two lets
// garbage collection run while requests are sent.
const maxProcs = 2

// fleetGC is the GOGC value for simulating proxies. Their heap is mostly idle connections, so a low
// value keeps memory close to what they need.
const fleetGC = 30

const usage = `usage: reckon-traffic serve [-grpc ADDRESS] [-http ADDRESS]
       reckon-traffic load -target TARGET [flags]
       reckon-traffic fleet -proxies N [flags]
`

func main() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(min(maxProcs, runtime.NumCPU()))
	}
	os.Exit(run(os.Args[1:], os.Getenv, os.Stdin, os.Stdout, os.Stderr))
}

// run returns the exit code: 0, 1 for a failure, 2 for a wrong command line or environment.
func run(args []string, getenv func(string) string, stdin io.Reader, stdout, stderr io.Writer) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	verbs := map[string]func(context.Context, []string, func(string) string, io.Writer, io.Writer) error{"serve": serve,
		"load": send, "fleet": connect(stdin)}
	if len(args) == 0 || verbs[args[0]] == nil {
		fmt.Fprint(stderr, usage)
		return 2
	}
	err := verbs[args[0]](ctx, args[1:], getenv, stdout, stderr)
	if err == nil || errors.Is(err, flag.ErrHelp) {
		return 0
	}
	fmt.Fprintf(stderr, "reckon-traffic %s: %v\n", args[0], err)
	if _, ok := errors.AsType[usageError](err); ok {
		return 2
	}
	return 1
}

// usageError marks an invalid command line or environment.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

func serve(ctx context.Context, args []string, getenv func(string) string, stdout, stderr io.Writer) error {
	f := flag.NewFlagSet("serve", flag.ContinueOnError)
	f.SetOutput(stderr)
	grpcAt := f.String("grpc", ":8080", "listen address for gRPC")
	httpAt := f.String("http", ":8081", "listen address for HTTP, including /readyz and /healthz")
	if err := f.Parse(args); err != nil {
		return usageError{err}
	}
	cfg, err := echo.ConfigFromEnv(getenv)
	if err != nil {
		return usageError{err}
	}
	grpcOn, err := net.Listen("tcp", *grpcAt)
	if err != nil {
		return err
	}
	httpOn, err := net.Listen("tcp", *httpAt)
	if err != nil {
		return errors.Join(err, grpcOn.Close())
	}
	return echo.New(cfg, stdout).Serve(ctx, grpcOn, httpOn)
}

func send(ctx context.Context, args []string, getenv func(string) string, stdout, stderr io.Writer) error {
	cfg, err := load.ParseFlags(args, getenv, stderr)
	if err != nil {
		return usageError{err}
	}
	cfg.NewXDSResolver = xds.NewXDSResolverWithConfigForTesting
	log.SetOutput(io.Discard) // net/http logs what a server sends on an idle connection
	return load.Run(ctx, cfg, stdout)
}

// connect returns the subcommand that simulates Istio proxies. It reads the Ready istiod replicas
// from stdin.
func connect(stdin io.Reader) func(context.Context, []string, func(string) string, io.Writer, io.Writer) error {
	return func(ctx context.Context, args []string, getenv func(string) string, stdout, stderr io.Writer) error {
		cfg, err := xdsfleet.ParseFlags(args, stderr)
		if err != nil {
			return usageError{err}
		}
		if getenv("GOGC") == "" {
			debug.SetGCPercent(fleetGC)
		}
		return xdsfleet.Run(ctx, cfg, stdin, stdout)
	}
}
