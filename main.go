// Command reckon runs drills against Kubernetes controllers.
package main

import (
	"context"
	"io"
	"log"
	"os"

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"
	"k8s.io/utils/clock"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"reckon.dev/reckon/harness/cli"
)

func main() {
	// client-go, controller-runtime and Helm write to process-wide loggers. Discard that output:
	// anything important is also returned as an error.
	log.SetOutput(io.Discard)
	klog.SetLogger(logr.Discard())
	ctrllog.SetLogger(logr.Discard())
	os.Exit(cli.Main(context.Background(), os.Args[1:], cli.Environment{
		Out: os.Stdout, Err: os.Stderr, Getenv: os.Getenv, Clock: clock.RealClock{},
	}))
}
