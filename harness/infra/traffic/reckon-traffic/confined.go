package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"
)

const (
	// silence is how long a target on the same machine must not answer to count as unreachable.
	silence = 500 * time.Millisecond
	// controlTimeout leaves a new cluster's kube-proxy time to write its rules.
	controlTimeout = time.Minute
)

// checkConfined prints one line for each address that answers, if only by refusing the connection, and
// one if a DNS server answers. It fails if the control does not answer, because silence then proves
// nothing.
func checkConfined(ctx context.Context, args []string, _ func(string) string, stdout, stderr io.Writer) error {
	f := flag.NewFlagSet("confined", flag.ContinueOnError)
	f.SetOutput(stderr)
	control := f.String("control", "", "address that must accept a connection")
	name := f.String("name", "", "name for which no DNS server may answer")
	if err := f.Parse(args); err != nil {
		return usageError{err}
	}
	for deadline := time.Now().Add(controlTimeout); dial(ctx, *control) != nil; time.Sleep(silence) {
		if ctx.Err() != nil || time.Now().After(deadline) {
			return fmt.Errorf("cannot connect to %s, which must be reachable", *control)
		}
	}
	leaks := make([]string, f.NArg()+1)
	var attempts sync.WaitGroup
	for i, address := range f.Args() {
		attempts.Go(func() {
			if !isTimeout(dial(ctx, address)) {
				leaks[i] = "a pod reached " + address + "\n"
			}
		})
	}
	if *name != "" && !isTimeout(lookUp(ctx, *name)) {
		leaks[f.NArg()] = "a pod got a DNS answer for " + *name + "\n"
	}
	attempts.Wait()
	_, err := io.WriteString(stdout, strings.Join(leaks, ""))
	return err
}

func dial(ctx context.Context, address string) error {
	conn, err := (&net.Dialer{Timeout: silence}).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}

func lookUp(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, silence)
	defer cancel()
	_, err := net.DefaultResolver.LookupIP(ctx, "ip4", name)
	return err
}

func isTimeout(err error) bool {
	failure, ok := errors.AsType[net.Error](err)
	return ok && failure.Timeout()
}
