package campaign_test

import (
	"encoding/json"
	"testing"
	"time"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

func cellOf(scenario, params string, expected float64) plan.Cell {
	return plan.Cell{Name: scenario + params, Scenario: scenario, Params: json.RawMessage(params),
		Provider: "embedded", ExpectedDurationSec: expected}
}

func TestEstimateUsesMostSimilarRuns(t *testing.T) {
	t.Parallel()
	small, big, other := cellOf("scaling", `{"n":1}`, 10), cellOf("scaling", `{"n":2}`, 100), cellOf("eviction", `{}`, 10)
	add := func(d *campaign.DurationHistory, c plan.Cell, seconds ...int) {
		for _, s := range seconds {
			d.Add(c, time.Duration(s)*time.Second)
		}
	}
	sec := func(low, median, high float64) campaign.DurationEstimate {
		of := func(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
		return campaign.DurationEstimate{LowerQuartile: of(low), Median: of(median), UpperQuartile: of(high)}
	}
	for name, c := range map[string]struct {
		measured func(*campaign.DurationHistory)
		of       plan.Cell
		want     campaign.DurationEstimate
	}{
		"what the plan says, where nothing ran": {func(*campaign.DurationHistory) {}, big, sec(100, 100, 100)},
		"the cell's own": {func(d *campaign.DurationHistory) {
			add(d, big, 120)
			add(d, small, 20, 20)
		}, big, sec(120, 120, 120)},
		"the cell's own, however its parameters are written": {func(d *campaign.DurationHistory) {
			add(d, cellOf("scaling", "{\n \"n\": 2\n}", 100), 130)
		}, big, sec(130, 130, 130)},
		"those of its scenario, in proportion": {func(d *campaign.DurationHistory) {
			add(d, small, 20)
			add(d, other, 10)
		}, big, sec(200, 200, 200)},
		"those of others, in proportion": {func(d *campaign.DurationHistory) { add(d, other, 15) }, big, sec(150, 150, 150)},
		"the median, between the quartiles": {func(d *campaign.DurationHistory) { add(d, small, 50, 10, 20, 1000, 40) },
			small, sec(20, 40, 50)},
		"between two that were measured": {func(d *campaign.DurationHistory) { add(d, small, 10, 20) }, small, sec(12.5, 15, 17.5)},
		"nothing of a plan that says nothing": {func(d *campaign.DurationHistory) {
			add(d, cellOf("scaling", `{"n":3}`, 0), 999)
		}, big, sec(100, 100, 100)},
	} {
		var d campaign.DurationHistory
		c.measured(&d)
		if got := d.Estimate(c.of); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestEstimateRemaining(t *testing.T) {
	t.Parallel()
	run := func(expected float64, since time.Duration) campaign.UnfinishedRun {
		return campaign.UnfinishedRun{Cell: cellOf("scaling", `{}`, expected), Elapsed: since}
	}
	for name, c := range map[string]struct {
		runs     []campaign.UnfinishedRun
		parallel float64
		want     time.Duration
	}{
		"nothing":             {nil, 1, 0},
		"one after the other": {[]campaign.UnfinishedRun{run(10, 0), run(20, 0)}, 1, 30 * time.Second},
		"two at a time": {[]campaign.UnfinishedRun{run(10, 0), run(10, 0), run(20, 0)}, 2,
			20 * time.Second},
		"the longest bounds it": {[]campaign.UnfinishedRun{run(10, 0), run(50, 0)}, 2, 50 * time.Second},
		"what is under way is less": {[]campaign.UnfinishedRun{run(10, 4*time.Second), run(20, 0)}, 1,
			26 * time.Second},
		"what is late takes no time": {[]campaign.UnfinishedRun{run(10, time.Hour), run(20, 0)}, 1, 20 * time.Second},
		"a cluster must start first": {[]campaign.UnfinishedRun{run(10, 0)}, 0.5, 20 * time.Second},
	} {
		var d campaign.DurationHistory
		if got := d.EstimateRemaining(c.runs, c.parallel); got.Median != c.want || got.LowerQuartile != c.want ||
			got.UpperQuartile != c.want {
			t.Errorf("%s: %v, want %s", name, got, c.want)
		}
	}
}

func TestLoadDurationsRequiresVerdict(t *testing.T) {
	t.Parallel()
	results := t.TempDir()
	c := begin(t, results)
	planned := campaign.DurationEstimate{LowerQuartile: c.Cells()[0].ExpectedDuration(), Median: c.Cells()[0].ExpectedDuration(),
		UpperQuartile: c.Cells()[0].ExpectedDuration()}
	add(t, results, c, "1", engine.RecordingFile)
	if got := campaign.LoadDurations(results).Estimate(c.Cells()[0]); got != planned {
		t.Errorf("a run without a verdict counts: %v", got)
	}
	add(t, results, c, "2", engine.VerdictFile)
	if got := campaign.LoadDurations(results).Estimate(c.Cells()[0]); got == planned || got.Median <= 0 ||
		got.LowerQuartile != got.UpperQuartile {
		t.Errorf("one run with a verdict gives %v, the plan says %v", got, planned)
	}
}
