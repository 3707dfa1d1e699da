// Command renew copies the runs of `make baselines` into results/baselines. It skips a run whose
// results equal those of the committed one, because recordings make up most of a clone and every
// replacement stays in the history.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/results"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: go run ./harness/tools/renew RESULTS")
		os.Exit(2)
	}
	if err := renew(os.Stdout, os.Args[1], results.BaselinesDir); err != nil {
		fmt.Fprintln(os.Stderr, "renew:", err)
		os.Exit(1)
	}
}

// renew copies the new and changed runs of a results directory and prints their paths.
func renew(out io.Writer, from, baselines string) error {
	recordings, err := filepath.Glob(filepath.Join(from, engine.RunsDir, "*Z-*", engine.RecordingFile))
	if err != nil || len(recordings) == 0 {
		return fmt.Errorf("no runs found in %s (%v)", from, err)
	}
	for _, file := range recordings {
		run := engine.RunDir(filepath.Dir(file))
		h, err := engine.ReadHeader(run)
		if err != nil {
			return err
		}
		_, name, _ := strings.Cut(filepath.Base(string(run)), "-"+h.Drill+"-")
		committed := engine.RunDir(filepath.Join(baselines, h.Drill, name))
		same, err := sameResults(committed, run)
		if err != nil {
			return err
		}
		if same {
			continue
		}
		fmt.Fprintln(out, committed)
		if err := storeRun(committed, run); err != nil {
			return err
		}
	}
	return nil
}

// storeRun copies a run's recording and verdict.
func storeRun(to, from engine.RunDir) error {
	if err := os.MkdirAll(string(to), 0o755); err != nil {
		return err
	}
	for _, file := range []string{engine.RecordingFile, engine.VerdictFile} {
		text, err := os.ReadFile(from.FilePath(file))
		if err := errors.Join(err, os.WriteFile(to.FilePath(file), text, 0o644)); err != nil {
			return err
		}
	}
	return nil
}

// sameResults reports whether two runs have the same cell and results. It is false if the committed
// run does not exist.
func sameResults(committed, run engine.RunDir) (bool, error) {
	was, err := resultKey(committed)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	is, err := resultKey(run)
	return bytes.Equal(was, is), err
}

// resultKey encodes a run's cell, predictions and statuses. It omits measured values, which differ
// in every run.
func resultKey(run engine.RunDir) ([]byte, error) {
	h, err := engine.ReadHeader(run)
	if err != nil {
		return nil, err
	}
	of, err := engine.ToComparableRun(report.RunData{Header: h}) // older recordings lack newer parameters
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(run.FilePath(engine.VerdictFile))
	if err != nil {
		return nil, err
	}
	var v judge.Verdict
	if err := json.Unmarshal(text, &v); err != nil {
		return nil, fmt.Errorf("%s: %w", run.FilePath(engine.VerdictFile), err)
	}
	claims, guards := slices.Clone(v.Claims), slices.Clone(v.Guards)
	for i, c := range claims {
		claims[i] = judge.ClaimResult{ID: c.ID, Predicted: c.Predicted, Status: c.Status}
	}
	for i, g := range guards {
		guards[i] = judge.GuardResult{ID: g.ID, Limit: g.Limit, PredictedWorst: g.PredictedWorst, Status: g.Status}
	}
	// A cell that is about Kubernetes has the version in its name or parameters. For all others,
	// a new default version is no reason to replace the recording.
	versions := slices.DeleteFunc(slices.Clone(h.Components), func(c recording.Component) bool { return c.Name == scenario.Kubernetes })
	for i, c := range versions {
		versions[i] = recording.Component{Name: c.Name, Version: c.Version}
	}
	return json.Marshal([]any{h.Cell, of.Params, versions, v.Outcome, claims, guards})
}
