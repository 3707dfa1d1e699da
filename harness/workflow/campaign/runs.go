package campaign

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// CompletedRun is a repetition of a cell that has a final verdict.
type CompletedRun struct {
	Cell       plan.Cell
	Repetition int
	Dir        engine.RunDir
	// Report omits the time series, which would use too much memory for a whole campaign.
	Report report.RunData
}

// PendingRun is a repetition of a cell that still has to run.
type PendingRun struct {
	Cell       plan.Cell
	Repetition int
	// RetryReason explains why an earlier attempt at this run does not count. It is empty if there was no
	// earlier attempt.
	RetryReason string `json:"Again"`
}

// GroupRunsByCell returns the cells that have pending runs, in order of appearance, and the runs by
// cell name. Each returned cell has Repetitions set to its number of pending runs.
func GroupRunsByCell(pending []PendingRun) (cells []plan.Cell, runs map[string][]PendingRun) {
	runs = map[string][]PendingRun{}
	for _, r := range pending {
		if runs[r.Cell.Name] == nil {
			cells = append(cells, r.Cell)
		}
		runs[r.Cell.Name] = append(runs[r.Cell.Name], PendingRun{Cell: r.Cell, Repetition: r.Repetition})
	}
	for i, c := range cells {
		cells[i].Repetitions = len(runs[c.Name])
	}
	return cells, runs
}

// slot identifies one run of a campaign by its cell name and repetition number.
type slot struct {
	cell       string
	repetition int
}

// PartitionRuns sorts the campaign's runs into completed and pending. A run is completed if it has a
// final verdict that judging its recording reproduces. If the current models give a different
// verdict, the error is a *MismatchError.
func (m *Manifest) PartitionRuns(results string) (done []CompletedRun, left []PendingRun, err error) {
	dirs, err := runDirs(results, m.ID)
	if err != nil {
		return nil, nil, err
	}
	var differ []string
	for _, l := range m.AllRuns() {
		run, again, err := findCompleted(dirs[slot{l.Cell.Name, l.Repetition}])
		if other, ok := errors.AsType[*verdictChangedError](err); ok {
			differ = append(differ, other.Error())
			continue
		}
		if err != nil {
			return nil, nil, err
		}
		if run == nil {
			l.RetryReason = again
			left = append(left, l)
			continue
		}
		run.Cell, run.Repetition = l.Cell, l.Repetition
		done = append(done, *run)
	}
	return done, left, m.differ(differ)
}

// runDirs returns the directories of each repetition of a campaign, oldest first.
func runDirs(results, id string) (map[slot][]engine.RunDir, error) {
	index, err := IndexRuns(results)
	return index.byCampaign[id], err
}

// RunIndex lists the run directories of all campaigns in a results directory.
type RunIndex struct {
	byCampaign map[string]map[slot][]engine.RunDir
	// Damaged lists the runs whose plan cannot be read, so that their campaign is unknown.
	Damaged []DamagedRun
}

// A DamagedRun is a run whose plan cannot be read.
type DamagedRun struct {
	// Err names the file and the reason.
	Err error
	dir engine.RunDir
	// slot comes from the run's verdict. It is zero if there is none.
	slot slot
}

// IndexRuns reads the plan of every run below results.
func IndexRuns(results string) (RunIndex, error) {
	all, err := directories(results)
	out := map[string]map[slot][]engine.RunDir{}
	var damaged []DamagedRun
	for _, dir := range all {
		p, err := dir.ReadPlan()
		if err != nil {
			// A run that was killed at startup has neither a plan nor a verdict.
			if v, noVerdict := dir.ReadVerdict(); noVerdict == nil || !errors.Is(err, fs.ErrNotExist) {
				damaged = append(damaged, DamagedRun{err, dir, slot{v.Cell, v.Repetition}})
			}
			continue
		}
		if out[p.CampaignID] == nil {
			out[p.CampaignID] = map[slot][]engine.RunDir{}
		}
		of := slot{p.Name, p.Repetition}
		out[p.CampaignID][of] = append(out[p.CampaignID][of], dir)
	}
	return RunIndex{out, damaged}, err
}

// Verdicts returns the stored verdict of each repetition of a campaign's cell that has one, and
// the directories of those runs. unreadable describes the first verdict or plan that exists but cannot be read.
func (x RunIndex) Verdicts(campaignID string, c plan.Cell) (verdicts []judge.Verdict, dirs []engine.RunDir, unreadable error) {
	for n := 1; n <= c.Repetitions; n++ {
		r := selectRun(x.byCampaign[campaignID][slot{c.Name, n}])
		if r.verdict.Outcome != "" {
			verdicts, dirs = append(verdicts, r.verdict), append(dirs, r.dir)
		}
		unreadable = cmp.Or(unreadable, r.unreadable)
		started, _, _ := strings.Cut(campaignID, "-") // the names of campaigns and runs begin with their time
		for _, d := range x.Damaged {
			mayBeThisRun := d.slot == slot{c.Name, n} || d.slot == slot{}
			if r.dir == "" && mayBeThisRun && filepath.Base(string(d.dir)) >= started {
				unreadable = cmp.Or(unreadable, d.Err)
			}
		}
	}
	return verdicts, dirs, unreadable
}

// RunDirsWithVerdict returns one run directory per repetition: the one with a final verdict, or else the
// last one with any verdict.
func (m *Manifest) RunDirsWithVerdict(results string) ([]engine.RunDir, error) {
	runs, err := m.selectRuns(results)
	var out []engine.RunDir
	for _, r := range runs {
		out = append(out, r.dir)
	}
	return out, err
}

// storedRun is a run directory and the verdict that is stored in it.
type storedRun struct {
	dir     engine.RunDir
	verdict judge.Verdict
	// unreadable is the error of the first attempt whose verdict exists but cannot be read.
	unreadable error
}

// selectRuns returns the attempt that counts for each of the campaign's runs. It omits runs that
// have no verdict.
func (m *Manifest) selectRuns(results string) ([]storedRun, error) {
	dirs, err := runDirs(results, m.ID)
	if err != nil {
		return nil, err
	}
	var out []storedRun
	for _, l := range m.AllRuns() {
		if r := selectRun(dirs[slot{l.Cell.Name, l.Repetition}]); r.dir != "" {
			out = append(out, r)
		}
	}
	return out, nil
}

// selectRun picks one of several attempts at the same run: the first with a final verdict, or else
// the last with any verdict. The result has no directory if none has a verdict.
func selectRun(attempts []engine.RunDir) (out storedRun) {
	for _, dir := range attempts {
		switch v, err := dir.ReadVerdict(); {
		case err == nil:
			out.dir, out.verdict = dir, v
		case out.unreadable == nil && !errors.Is(err, fs.ErrNotExist):
			out.unreadable = err
		}
		if IsFinalOutcome(out.verdict.Outcome) && !out.verdict.NeedsRepeat {
			break
		}
	}
	return out
}

// directories returns all run directories below results, sorted by name.
func directories(results string) ([]engine.RunDir, error) {
	runs := filepath.Join(results, engine.RunsDir)
	entries, err := os.ReadDir(runs)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var out []engine.RunDir
	for _, e := range entries {
		if e.IsDir() {
			out = append(out, engine.RunDir(filepath.Join(runs, e.Name())))
		}
	}
	return out, err
}

// findCompleted returns the completed run among the attempts of one repetition. If there is none,
// again explains why the last attempt does not count.
func findCompleted(dirs []engine.RunDir) (run *CompletedRun, again string, err error) {
	for _, dir := range dirs {
		run, again, err = checkRun(dir)
		if run != nil || err != nil {
			return run, "", err
		}
	}
	return nil, again, nil
}

func checkRun(dir engine.RunDir) (run *CompletedRun, again string, err error) {
	v, err := dir.ReadVerdict()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, "it was interrupted, or its verdict could not be written", nil
	case err != nil:
		return nil, fmt.Sprintf("its verdict cannot be read: %v", errors.Unwrap(err)), nil
	case v.Outcome == judge.Invalid:
		return nil, "it was invalid: " + strings.Join(v.Reasons, "; "), nil
	case v.NeedsRepeat:
		return nil, "load spoiled it: " + v.WhyRepeat(), nil
	}
	r, err := engine.Judge(dir, engine.PredictFromHeader)
	if err != nil {
		return nil, fmt.Sprintf("its recording cannot be judged: %v", err), nil
	}
	if !v.HasSameResults(r.Verdict) {
		return nil, "", &verdictChangedError{dir}
	}
	if err := completeReports(dir, r); err != nil {
		return nil, "", err
	}
	return &CompletedRun{Dir: dir, Report: withoutSeries(r)}, "", nil
}

func withoutSeries(r report.RunData) report.RunData {
	r.SparklinePath = report.SparklinePath(r)
	r.SeriesSet, r.Prediction = nil, judge.Prediction{}
	return r
}

// verdictChangedError reports that the current models judge a stored run differently.
type verdictChangedError struct{ dir engine.RunDir }

func (e *verdictChangedError) Error() string {
	return fmt.Sprintf("the current models change the verdict of %s; run `reckon judge` on it for details", e.dir)
}

// completeReports writes the reports if a run was killed before it wrote all of them.
func completeReports(dir engine.RunDir, r report.RunData) error {
	for _, name := range []string{engine.JUnitFile, engine.HTMLFile} {
		if _, err := os.Stat(dir.FilePath(name)); errors.Is(err, fs.ErrNotExist) {
			return engine.WriteReports(dir, r)
		}
	}
	return nil
}

// IsFinalOutcome reports whether a run with this outcome is complete and must not be repeated. That includes
// inconclusive runs, because retrying until the outcome changes would bias the results.
func IsFinalOutcome(o judge.Outcome) bool {
	return o == judge.Pass || o == judge.Fail || o == judge.OutcomeInconclusive
}

// OutcomeCounts holds the number of runs for each outcome.
type OutcomeCounts map[judge.Outcome]int

// FinalCount returns the number of runs with a final outcome.
func (o OutcomeCounts) FinalCount() int {
	n := 0
	for outcome, runs := range o {
		if IsFinalOutcome(outcome) {
			n += runs
		}
	}
	return n
}

// CountOutcomes counts verdicts by outcome.
func CountOutcomes(vs []judge.Verdict) OutcomeCounts {
	out := OutcomeCounts{}
	for _, v := range vs {
		out[v.Outcome]++
	}
	return out
}

// StoredVerdicts reads the campaign's verdicts without judging the recordings again.
func (m *Manifest) StoredVerdicts(results string) ([]judge.Verdict, error) {
	runs, err := m.selectRuns(results)
	var out []judge.Verdict
	for _, r := range runs {
		if r.verdict.Outcome != "" {
			out = append(out, r.verdict)
		}
	}
	return out, err
}
