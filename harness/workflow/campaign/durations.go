package campaign

import (
	"crypto/sha256"
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	"reckon.dev/reckon/harness/workflow/plan"
)

// DurationHistory estimates how long a run will take from earlier runs. It stores each run's actual
// duration divided by its planned duration, so that the data also applies to cells with other
// parameters.
type DurationHistory struct {
	// Each list of ratios is sorted.
	cells, scenarios map[string][]float64
	all              []float64
	// cellKeys caches the slow part of keysOf by a hash of the parameters, because every progress line
	// estimates all remaining runs.
	cellKeys map[uint64]string
}

// Add records the duration of a run, including starting a dedicated cluster.
func (d *DurationHistory) Add(c plan.Cell, took time.Duration) {
	if c.ExpectedDurationSec <= 0 {
		return
	}
	if d.cells == nil {
		d.cells, d.scenarios, d.cellKeys = map[string][]float64{}, map[string][]float64{}, map[uint64]string{}
	}
	ratio := took.Seconds() / c.ExpectedDurationSec
	insert := func(sorted []float64) []float64 {
		i, _ := slices.BinarySearch(sorted, ratio)
		return slices.Insert(sorted, i, ratio)
	}
	cell, scenario := d.keysOf(c)
	d.cells[cell], d.scenarios[scenario], d.all = insert(d.cells[cell]), insert(d.scenarios[scenario]), insert(d.all)
}

var paramsSeed = maphash.MakeSeed()

// keysOf returns the keys under which DurationHistory stores a run: one for the exact cell, and one
// for all cells of the same scenario and provider.
func (d *DurationHistory) keysOf(c plan.Cell) (cell, scenario string) {
	hash := maphash.Bytes(paramsSeed, c.Params)
	if d.cellKeys[hash] == "" {
		d.cellKeys[hash] = fmt.Sprintf("%x", sha256.Sum256([]byte(compact(c.Params))))
	}
	scenario = c.Provider + " " + c.Scenario
	return scenario + " " + d.cellKeys[hash], scenario
}

// DurationEstimate is an estimated duration: the lower quartile, median and upper quartile.
type DurationEstimate struct{ LowerQuartile, Median, UpperQuartile time.Duration }

// Estimate predicts the duration of one run of the cell. It uses past runs of the same cell, or
// else of the same scenario, or else all runs. Without history it returns the planned duration.
func (d *DurationHistory) Estimate(c plan.Cell) DurationEstimate {
	ratios := []float64{1}
	if len(d.all) > 0 {
		cell, scenario := d.keysOf(c)
		candidates := [][]float64{d.cells[cell], d.scenarios[scenario], d.all}
		ratios = candidates[slices.IndexFunc(candidates, func(some []float64) bool { return len(some) > 0 })]
	}
	at := func(share float64) time.Duration {
		return time.Duration(quantile(ratios, share) * float64(c.ExpectedDuration())).Round(time.Millisecond)
	}
	return DurationEstimate{at(0.25), at(0.5), at(0.75)}
}

// quantile returns a quantile of sorted values, with linear interpolation.
func quantile(sorted []float64, share float64) float64 {
	at := share * float64(len(sorted)-1)
	i := int(at)
	if i == len(sorted)-1 {
		return sorted[i]
	}
	return sorted[i] + (at-float64(i))*(sorted[i+1]-sorted[i])
}

// UnfinishedRun is a run that is pending or has been running for Elapsed.
type UnfinishedRun struct {
	Cell    plan.Cell
	Elapsed time.Duration
}

// EstimateRemaining predicts how long the runs take at a mean parallelism above 0. The result is never
// less than the longest run.
func (d *DurationHistory) EstimateRemaining(runs []UnfinishedRun, parallel float64) DurationEstimate {
	var sum, longest DurationEstimate
	for _, r := range runs {
		of := d.Estimate(r.Cell)
		of = DurationEstimate{max(0, of.LowerQuartile-r.Elapsed), max(0, of.Median-r.Elapsed), max(0, of.UpperQuartile-r.Elapsed)}
		sum = DurationEstimate{sum.LowerQuartile + of.LowerQuartile, sum.Median + of.Median, sum.UpperQuartile + of.UpperQuartile}
		longest = DurationEstimate{max(longest.LowerQuartile, of.LowerQuartile), max(longest.Median, of.Median),
			max(longest.UpperQuartile, of.UpperQuartile)}
	}
	spread := func(d time.Duration) time.Duration { return time.Duration(float64(d) / parallel) }
	return DurationEstimate{max(longest.LowerQuartile, spread(sum.LowerQuartile)),
		max(longest.Median, spread(sum.Median)), max(longest.UpperQuartile, spread(sum.UpperQuartile))}
}

// historySize is the number of recent runs that LoadDurations reads.
const historySize = 200

// LoadDurations reads the durations of recent runs below results that have a final verdict. It
// skips unreadable runs.
func LoadDurations(results string) *DurationHistory {
	d := &DurationHistory{}
	dirs, err := directories(results)
	if err != nil {
		return d
	}
	for _, dir := range dirs[max(0, len(dirs)-historySize):] {
		p, err := dir.ReadPlan()
		if err != nil {
			continue
		}
		if v, err := dir.ReadVerdict(); err == nil && IsFinalOutcome(v.Outcome) {
			d.Add(p.Cell, time.Duration(v.DurationSec*float64(time.Second)))
		}
	}
	return d
}
