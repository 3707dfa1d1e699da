package plan_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/workflow/plan"
)

// podSeconds is a Job's startup and deletion time if the nodes already have the image.
const podSeconds = 10

// BenchmarkWorkers shards the Argo Rollouts catalogue and computes its wall time from the recorded
// duration of each cell, including cluster startup.
func BenchmarkWorkers(b *testing.B) {
	cells, took := recordedCells(b, "rollouts-catalogue-a", "rollouts-catalogue-b")
	for _, workers := range []int{1, 4, 40, 100, 200, 400} {
		b.Run(fmt.Sprint(workers), func(b *testing.B) {
			for b.Loop() {
				shards, err := plan.SplitIntoShards(cells, workers)
				if err != nil {
					b.Fatal(err)
				}
				var all, longest float64
				for _, shard := range shards {
					sum := 0.0
					for _, c := range shard {
						sum += took[c.Name]
					}
					all, longest = all+sum, max(longest, sum+podSeconds)
				}
				b.ReportMetric(longest/60, "min")
				b.ReportMetric(3600*float64(len(cells))/longest, "cells/h")
				b.ReportMetric(100*all/longest/float64(workers), "%busy")
			}
		})
	}
}

// recordedCells returns the drills' cells that have a recording, and their durations in seconds by
// cell name.
func recordedCells(b *testing.B, names ...string) (cells []plan.Cell, took map[string]float64) {
	must := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	took = map[string]float64{}
	for _, name := range names {
		files, _ := filepath.Glob("../../../results/baselines/" + name + "/*/verdict.json")
		for _, file := range files {
			var v struct {
				Cell          string
				LastedSeconds float64
			}
			raw, err := os.ReadFile(file)
			must(err)
			must(json.Unmarshal(raw, &v))
			took[v.Cell] = v.LastedSeconds
		}
		d, err := drills.LoadBuiltIn(name)
		must(err)
		p, err := plan.New(d, plan.Overrides{Repetitions: 1}, rolloutvalidation.Validator)
		must(err)
		for _, c := range p.Cells {
			if took[c.Name] > 0 {
				cells = append(cells, c)
			}
		}
	}
	b.Logf("%d cells", len(cells))
	return cells, took
}
