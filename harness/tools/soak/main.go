// Command soak runs a drill on the idle machine and again beside busy loops, and counts the verdicts that
// differ. It reads only the stored verdicts, so it also works with earlier releases of Reckon.
//
// The arguments after the flags are passed to "reckon run". It exits with 1 if a verdict has changed or too
// many runs have no conclusive result, and with 2 if it could not run the drill.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"
)

type options struct {
	reckon, results string
	repeat, loops   int
	limit           time.Duration
	runArgs         []string
}

func main() {
	var o options
	flag.StringVar(&o.reckon, "reckon", "bin/reckon", "the program to test")
	flag.StringVar(&o.results, "results", "bin/soak", "directory in which each soak test gets a directory")
	flag.IntVar(&o.repeat, "repeat", 3, "runs of each cell, both idle and under load")
	flag.IntVar(&o.loops, "loops", 4, "number of busy loops")
	flag.DurationVar(&o.limit, "limit", 3*time.Hour, "time limit of each half")
	isLoop := flag.Bool("loop", false, "be a busy loop until standard input is closed")
	flag.Parse()
	o.runArgs = flag.Args()
	if *isLoop {
		spin()
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	c, err := o.soak(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "soak:", err)
		os.Exit(2)
	}
	fmt.Print(c)
	if !c.passes() {
		os.Exit(1)
	}
}

// spin keeps one CPU busy. The kernel closes its input when the parent ends, even after SIGKILL.
func spin() {
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		os.Exit(0)
	}()
	for n := 0; ; n++ {
	}
}

func (o options) soak(ctx context.Context) (comparison, error) {
	if len(o.runArgs) == 0 || o.repeat < 1 || o.loops < 0 || o.limit <= 0 {
		return comparison{}, errors.New("expected a drill, a -repeat of at least 1, -loops of at least 0, and a positive -limit")
	}
	dir := filepath.Join(o.results, time.Now().UTC().Format("20060102T150405Z"))
	idle, err := o.runBeside(ctx, 0, filepath.Join(dir, "idle"))
	if err != nil {
		return comparison{}, err
	}
	loaded, err := o.runBeside(ctx, o.loops, filepath.Join(dir, "loaded"))
	return compare(idle, loaded), err
}

// runBeside runs the drill beside busy loops, and returns the result of each run.
func (o options) runBeside(ctx context.Context, loops int, results string) (map[runKey]result, error) {
	ctx, cancel := context.WithTimeout(ctx, o.limit)
	defer cancel()
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	for range loops {
		loop := exec.CommandContext(ctx, self, "-loop")
		input, err := loop.StdinPipe()
		if err != nil {
			return nil, err
		}
		if err := loop.Start(); err != nil {
			return nil, fmt.Errorf("starting a busy loop: %w", err)
		}
		defer func() { _, _ = input.Close(), loop.Wait() }()
	}
	fmt.Fprintf(os.Stderr, "running beside %d busy loops; results are in %s\n", loops, results)
	run := exec.CommandContext(ctx, o.reckon,
		slices.Concat([]string{"run"}, o.runArgs, []string{"--repeat", strconv.Itoa(o.repeat), "--results", results})...)
	run.Stderr = os.Stderr
	run.Cancel = func() error { return run.Process.Signal(os.Interrupt) } // so that it removes its clusters
	err = run.Run()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	// These exit codes report results: a run failed, was inconclusive or was invalid.
	if err != nil && !slices.Contains([]int{1, 3, 4}, run.ProcessState.ExitCode()) {
		return nil, fmt.Errorf("%s run: %w", o.reckon, err)
	}
	return readResults(os.DirFS(results))
}
