package campaignhistory

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/judge/history"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// recordBuilder builds the record of one campaign.
type recordBuilder struct {
	history.Record
	manifest *campaign.Manifest
	runs     campaign.RunIndex
	// setupIndex holds the position of each of Setups, by its text.
	setupIndex map[string]int
	// unreadableByCell holds, for each cell whose runs were read, the error for a damaged file, or nil.
	unreadableByCell map[string]error
}

// recordCampaign summarizes a campaign from its stored verdicts. It reads no recording. damaged describes
// the files of its runs that cannot be read.
func recordCampaign(c campaign.MergeInput, runs campaign.RunIndex) (r *history.Record, damaged []error, err error) {
	b := &recordBuilder{manifest: c.Manifest, runs: runs, setupIndex: map[string]int{},
		unreadableByCell: map[string]error{},
		Record: history.Record{Format: history.RecordFormat, ID: c.ID, Began: c.StartTime.UTC(),
			Drill: drillName(c.Manifest),
			Dir:   c.Dir(c.ResultsDir)}}
	switch {
	case c.Test != nil:
		err = b.addTest()
	case c.Gate != nil:
		err = b.addGate()
	case c.Chaos != nil:
		err = b.addSweep()
	default:
		for _, cell := range c.Cells() {
			out, verdicts := b.recordCell(cell)
			b.add(out, setupOf(c.Manifest, cell, verdicts))
		}
	}
	for _, cell := range c.Cells() {
		unreadable, wasRead := b.unreadableByCell[cell.Name]
		if !wasRead { // a stored scorecard or decision stands for it
			_, _, unreadable = runs.Verdicts(c.ID, cell)
		}
		if unreadable != nil {
			damaged = append(damaged, unreadable)
		}
	}
	return &b.Record, damaged, err
}

func (b *recordBuilder) add(c history.CellRecord, s history.Setup) {
	key := fmt.Sprintf("%q", s)
	if _, ok := b.setupIndex[key]; !ok {
		b.setupIndex[key], b.Setups = len(b.Setups), append(b.Setups, s)
	}
	c.Setup = b.setupIndex[key]
	c.Reason = shortReason(c.Reason)
	c.Report = cmp.Or(c.Report, filepath.Join(b.Dir, campaign.HTMLReportFile))
	if _, err := os.Stat(c.Report); err != nil {
		c.Report = ""
	}
	b.Cells = append(b.Cells, c)
}

func shortReason(reason string) string {
	const maxLength = 200
	reason, _, _ = strings.Cut(reason, "\n") // further lines quote a log
	if text := []rune(reason); len(text) > maxLength {
		return string(text[:maxLength]) + "…"
	}
	return reason
}

var resultOfWord = map[report.Word]history.Result{
	report.WordUnsafe: history.Unsafe, report.WordInvalid: history.Invalid, report.WordStopped: history.NotRun,
	report.WordInconclusive: history.Inconclusive, report.WordCompleted: history.Completed, report.WordSafe: history.Safe,
}

// resultsWorstFirst decides which repetition gives a cell its result.
var resultsWorstFirst = []history.Result{history.Unsafe, history.Invalid, history.NotRun, history.Inconclusive, history.Completed, history.Safe}

// recordCell combines the repetitions of a cell, and also returns their verdicts.
func (b *recordBuilder) recordCell(cell plan.Cell) (history.CellRecord, []judge.Verdict) {
	verdicts, dirs, unreadable := b.runs.Verdicts(b.ID, cell)
	b.unreadableByCell[cell.Name] = unreadable
	out := history.CellRecord{Result: history.Safe}
	out.Name, out.Variant = splitName(cell)
	out.Params, _ = digestParams(cell)
	var labels, reasons []string
	if len(verdicts) < max(cell.Repetitions, 1) {
		out.Result = history.NotRun
		if unreadable != nil {
			out.Result, reasons = history.Inconclusive, []string{unreadable.Error()}
		}
	}
	worstRank := math.MaxInt
	for i, v := range verdicts {
		h := report.HeadlineOf(v)
		if h.Rank() < worstRank {
			worstRank, out.Report = h.Rank(), dirs[i].FilePath(engine.HTMLFile)
		}
		result := resultOfWord[h.Word]
		if slices.Index(resultsWorstFirst, result) < slices.Index(resultsWorstFirst, out.Result) {
			out.Result = result
		}
		out.Mispredicted, out.FailsJob = out.Mispredicted || h.Mispredicted, out.FailsJob || v.Outcome == judge.Fail
		if result.IsConclusive() {
			labels = append(labels, h.Label())
		}
		if v.Outcome == judge.Fail {
			reasons = slices.Concat(v.Reasons, reasons)
		} else {
			reasons = append(reasons, v.Reasons...)
		}
		out.RepeatReason = cmp.Or(out.RepeatReason, shortReason(v.RepeatReason))
		b.Progress++
		if campaign.IsFinalOutcome(v.Outcome) {
			b.Progress++
			b.addValues(&out, v)
		}
	}
	out.Mixed, out.Reason = len(lists.Unique(labels)) > 1, cmp.Or(reasons...)
	return out, verdicts
}

// addValues adds a run's guard values and reconvergence times. It keeps the highest of each.
func (b *recordBuilder) addValues(c *history.CellRecord, v judge.Verdict) {
	add := func(m history.Measure, value *float64) {
		if value == nil {
			return
		}
		index := slices.Index(b.Measures, m)
		if index < 0 {
			index, b.Measures = len(b.Measures), append(b.Measures, m)
		}
		if at := slices.Index(c.Measures, index); at >= 0 {
			c.Values[at] = max(c.Values[at], *value)
		} else {
			c.Measures, c.Values = append(c.Measures, index), append(c.Values, *value)
		}
	}
	for _, g := range v.Guards {
		if g.Status != judge.Inconclusive {
			add(history.Measure{Kind: history.Guard, ID: g.ID, Title: g.Name(), Unit: g.Unit, Limit: g.Limit}, g.Worst)
		}
	}
	for _, r := range v.Reconvergence {
		add(history.Measure{Kind: history.Reconvergence, ID: r.Move, Title: fmt.Sprintf("Time to settle after %q", r.Move),
			Unit: judge.UnitSeconds}, r.Seconds)
	}
}

// addSweep adds one result for a whole chaos sweep, because its cases differ from night to night.
func (b *recordBuilder) addSweep() error {
	var sweep struct {
		// Result is empty in the files of earlier releases.
		Result  chaos.Status
		Outcome judge.Outcome
		Counts  map[chaos.Result]int
	}
	if err := b.readResult(campaign.ChaosFile, &sweep); err != nil {
		return err
	}
	spec, undisturbed := b.manifest.Chaos, b.manifest.Plan.Cells[0]
	out := overallResult("sweep", sweep.Outcome)
	b.Progress = 2*sweep.Counts[chaos.Passed] + 2*sweep.Counts[chaos.Failed] + sweep.Counts[chaos.Unconfirmed] + sweep.Counts[chaos.Inconclusive]
	switch {
	case sweep.Result == chaos.SweepIncomplete, sweep.Outcome == judge.Pass && sweep.Counts[chaos.NotRun] > 0:
		out.Result, out.Reason = history.Incomplete, fmt.Sprintf("only %s ran", chaos.CoverageOf(sweep.Counts))
	case sweep.Outcome != "":
		out.Reason = fmt.Sprintf("%d of %s failed, %d did not run", sweep.Counts[chaos.Failed], plural.Count(len(spec.Cases), "case"),
			sweep.Counts[chaos.NotRun])
	}
	_, out.Variant = splitName(undisturbed)
	out.Params, _ = digestParams(undisturbed)
	verdicts, _, _ := b.runs.Verdicts(b.ID, undisturbed)
	setup := setupOf(b.manifest, undisturbed, verdicts)
	setup.Settings["seed"] = fmt.Sprint(spec.Seed)
	b.add(out, setup)
	return nil
}

// overallResult returns the record of a gate's decision or of a sweep. An empty outcome means that there is none.
func overallResult(name string, outcome judge.Outcome) history.CellRecord {
	results := map[judge.Outcome]history.Result{judge.Pass: history.Passed, judge.Fail: history.Failed, "": history.NotRun}
	return history.CellRecord{Name: name, Result: cmp.Or(results[outcome], history.Inconclusive), FailsJob: outcome == judge.Fail}
}

// readResult decodes a file of the campaign's directory. It leaves into unchanged if the file is missing.
func (b *recordBuilder) readResult(name string, into any) error {
	path := filepath.Join(b.Dir, name)
	if err := engine.ReadStoredJSON(path, into); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w; restore or delete the file", path, err)
	}
	return nil
}
