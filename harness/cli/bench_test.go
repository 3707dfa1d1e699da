package cli_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/testutil/measure"
)

// reckon runs the binary that the environment variable RECKON names.
func reckon(b *testing.B, args ...string) {
	b.Helper()
	path := os.Getenv("RECKON")
	if path == "" {
		b.Skip("RECKON is not set: it names the reckon program")
	}
	ctx, cancel := context.WithTimeout(b.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, path, args...)
	// An interrupted run removes its cluster.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 30 * time.Second
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Run(); err != nil {
		b.Fatalf("reckon %q: %v\n%s", args, err, &out)
	}
}

// BenchmarkStart measures the latency of commands that need no cluster.
func BenchmarkStart(b *testing.B) {
	const runs = 20
	var help, predict measure.Samples
	for b.Loop() {
		for range runs {
			help.AppendDurationOf(func() { reckon(b, "--help") })
			predict.AppendDurationOf(func() { reckon(b, "predict", "rollback-window") })
		}
	}
	measure.HideNsPerOp(b)
	help.Scaled(1000).Report(b, "help_ms")
	predict.Scaled(1000).Report(b, "predict_ms")
}

// BenchmarkCell measures one cell from start to report. It reports the script's share separately,
// because the script waits on purpose.
func BenchmarkCell(b *testing.B) {
	benchmarkRun(b, "rollback-window", "--set", "replicas=20", "--set", "ramp=1s", "--set", "quiet=10s")
}

// BenchmarkDrill measures `make drill` with all components cached.
func BenchmarkDrill(b *testing.B) { benchmarkRun(b, "default") }

func benchmarkRun(b *testing.B, args ...string) {
	results := b.TempDir()
	var whole, script, rest measure.Samples
	for b.Loop() {
		whole.AppendDurationOf(func() { reckon(b, append([]string{"run", "--quiet", "--results", results}, args...)...) })
		took := scriptTime(b, filepath.Join(results, "runs", "latest", "recording.jsonl.zst")).Seconds()
		script = append(script, took)
		rest = append(rest, whole[len(whole)-1]-took)
	}
	measure.HideNsPerOp(b)
	whole.Report(b, "seconds")
	script.Report(b, "script_s")
	rest.Report(b, "around_s")
}

// scriptTime returns the time from the start of the first step to the end of the last.
func scriptTime(b *testing.B, file string) time.Duration {
	b.Helper()
	f, err := os.Open(file)
	if err != nil {
		b.Fatal(err)
	}
	defer f.Close()
	r, err := recording.NewReader(f)
	if err != nil {
		b.Fatal(err)
	}
	defer r.Close()
	var first, last time.Duration
	for {
		fact, err := r.Next()
		if errors.Is(err, io.EOF) {
			return last - first
		}
		if err != nil {
			b.Fatal(err)
		}
		if fact.Step != nil {
			last = fact.ReceivedAt()
			if first == 0 {
				first = last
			}
		}
	}
}

// BenchmarkCompare measures the comparison of two identical campaigns of 60 recordings each,
// including reading the files.
func BenchmarkCompare(b *testing.B) {
	runs, err := filepath.Glob("../../results/baselines/*/*-kubernetes-v1.37.2-*")
	if err != nil || len(runs) < 60 {
		b.Fatalf("%d baselines (%v)", len(runs), err)
	}
	campaign := b.TempDir()
	for i, run := range runs[:60] {
		if err := os.CopyFS(filepath.Join(campaign, strconv.Itoa(i)), os.DirFS(run)); err != nil {
			b.Fatal(err)
		}
	}
	var whole measure.Samples
	for b.Loop() {
		whole.AppendDurationOf(func() { reckon(b, "compare", "--quiet", campaign, campaign) })
	}
	measure.HideNsPerOp(b)
	whole.Report(b, "seconds")
}
