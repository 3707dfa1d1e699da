package progress

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// A Tracker reports a campaign's progress and estimated end. It prints a line for each finished run
// to a log, and keeps one status line up to date on a terminal.
type Tracker struct {
	*Printer
	verbose  bool
	parallel int
	// all is the total number of runs in the campaign.
	all int
	// omitsSteps keeps the steps of runs out of a log.
	omitsSteps bool
	// answer is set for a test, and returns the word for a finished run.
	answer func(cell string, v judge.Verdict) string

	mu        sync.Mutex
	durations *campaign.DurationHistory
	done      int
	waiting   []plan.Cell // one entry for each run that has not started
	active    []*ActiveRun
	// pace is nil unless runs wait for idle CPU time.
	pace *pace
}

// An ActiveRun is a run that has started and not yet ended.
type ActiveRun struct {
	cell  plan.Cell
	since time.Time
}

// NewTracker returns a Tracker that prints to p. With verbose it prints the steps of every run.
func NewTracker(p *Printer, verbose bool) *Tracker { return &Tracker{Printer: p, verbose: verbose} }

// BeginCampaign starts tracking a campaign, given its total number of runs and the runs that remain. It
// uses the durations of earlier runs to estimate the remaining time.
func (p *Tracker) BeginCampaign(all int, left []campaign.PendingRun, parallel int, earlier *campaign.DurationHistory) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.all, p.done, p.parallel, p.durations = all, all-len(left), parallel, earlier
	p.waiting, p.omitsSteps, p.pace = nil, false, nil
	for _, l := range left {
		p.waiting = append(p.waiting, l.Cell)
	}
}

// OmitSteps limits a log to one line for each finished run until the next campaign begins. It has no
// effect in verbose mode.
func (p *Tracker) OmitSteps() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.omitsSteps = true
}

// ShowAnswers makes the tracker follow a test. It then names each run by its label, and prints one line for
// it, with the word that answer returns. Call it before any run starts.
func (p *Tracker) ShowAnswers(answer func(cell string, v judge.Verdict) string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.answer, p.omitsSteps = answer, true
}

// NameOf returns the name under which the runs of a cell are shown. For a test, that is its label.
func (p *Tracker) NameOf(cell string) string {
	if p.answer == nil {
		return cell
	}
	return campaign.TestRunLabel(cell)
}

// Summary returns the number of finished runs and the estimated remaining time.
func (p *Tracker) Summary() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.done == 0 {
		return plural.Count(p.all, "run") + p.eta(", ")
	}
	return fmt.Sprintf("%d of %d runs are done%s", p.done, p.all, p.eta(", "))
}

// StartRun records that a run of the cell has started.
func (p *Tracker) StartRun(c plan.Cell) *ActiveRun {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.IndexFunc(p.waiting, func(w plan.Cell) bool { return w.Name == c.Name }); i >= 0 {
		p.waiting = slices.Delete(p.waiting, i, i+1)
	}
	u := &ActiveRun{c, p.clock.Now()}
	p.active = append(p.active, u)
	if p.pace != nil && p.pace.since.IsZero() {
		p.pace.since = u.since
	}
	p.updateStatusLine("")
	return u
}

// EndRun records that a run has ended, with or without a verdict.
func (p *Tracker) EndRun(u *ActiveRun, repetition int, out *engine.RunResult, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	took := p.clock.Since(u.since)
	p.active = slices.DeleteFunc(p.active, func(a *ActiveRun) bool { return a == u })
	if p.pace != nil {
		p.pace.ended += took
	}
	word := p.countRun(u.cell, took, out, err)
	eta := ""
	if word != interrupted {
		eta = p.eta("; ")
	}
	if p.answer != nil && word != interrupted {
		p.Printf("%d of %d  %s  %s, in %s%s", p.done, p.all, word, p.NameOf(u.cell.Name), FormatDuration(took), eta)
	} else if p.answer == nil && p.all > 1 && (!p.terminal || p.verbose || p.all <= report.MaxDetailedRuns || !passed(out)) {
		p.Printf("%d of %d  %s  %s, run %d, in %s%s", p.done, p.all, word, u.cell.Name, repetition, FormatDuration(took), eta)
	}
	p.updateStatusLine("")
}

const interrupted = "INTERRUPTED"

func passed(out *engine.RunResult) bool { return out != nil && out.Run.Verdict.Outcome == judge.Pass }

// countRun counts a finished run and returns the label for its outcome. A run that was interrupted or
// will be repeated is not counted.
func (p *Tracker) countRun(c plan.Cell, took time.Duration, out *engine.RunResult, err error) string {
	if _, aborted := errors.AsType[*engine.AbortError](err); aborted {
		return interrupted
	}
	if err == nil && out.NeedsRepeat() {
		p.waiting = append(p.waiting, c)
		return "TO BE REPEATED ALONE"
	}
	p.done++
	if out == nil || out.Run.Verdict.Outcome == "" {
		return "NO RESULT"
	}
	if campaign.IsFinalOutcome(out.Run.Verdict.Outcome) {
		p.durations.Add(c, took)
	}
	if p.answer != nil {
		return p.answer(c.Name, out.Run.Verdict)
	}
	// The script of such a run breaks guards on purpose, and only a comparison judges it.
	if c.IsRepeatable() && out.Run.Verdict.Outcome != judge.Invalid {
		return "RECORDED"
	}
	return report.HeadlineOf(out.Run.Verdict).Label()
}

// showsSteps reports whether every step of every run is printed on a terminal. That is the case for
// a single run and in verbose mode. The steps of parallel runs would interleave.
func (p *Tracker) showsSteps() bool { return !p.hasStatusLine() || p.verbose }

func (p *Tracker) hasStatusLine() bool { return p.all > 1 || p.answer != nil }

// ReportStep reports a step of a run.
func (p *Tracker) ReportStep(e engine.Progress) {
	p.mu.Lock()
	defer p.mu.Unlock()
	e.Cell = p.NameOf(e.Cell)
	if !p.terminal && !p.omitsSteps || p.showsSteps() || e.WaitsForUser {
		p.PrintRunStep(e)
		return
	}
	p.updateStatusLine(fmt.Sprintf(" · %s: %s", e.Cell, stepText(e.Text)))
}

// updateStatusLine redraws the last line of a terminal.
func (p *Tracker) updateStatusLine(detail string) {
	if p.hasStatusLine() {
		p.SetStatusLine(fmt.Sprintf("%d of %d runs done, %d running%s%s", p.done, p.all, len(p.active), p.eta("; "), detail))
	}
}

// eta returns lead followed by the remaining time and the estimated end, or "" if no runs remain.
func (p *Tracker) eta(lead string) string {
	now := p.clock.Now()
	var left []campaign.UnfinishedRun
	for _, c := range p.waiting {
		left = append(left, campaign.UnfinishedRun{Cell: c})
	}
	for _, u := range p.active {
		left = append(left, campaign.UnfinishedRun{Cell: u.cell, Elapsed: now.Sub(u.since)})
	}
	if len(left) == 0 {
		return ""
	}
	span := p.durations.EstimateRemaining(left, p.concurrentRuns(now))
	return lead + formatSpan(span) + " left, ETA " + now.Add(span.Median).Format("15:04")
}

// formatSpan returns a range such as "3m10s to 4m50s", or "about 4m" if both ends round equally.
func formatSpan(s campaign.DurationEstimate) string {
	low, high := FormatDuration(s.LowerQuartile), FormatDuration(s.UpperQuartile)
	if low == high {
		return "about " + FormatDuration(s.Median)
	}
	return low + " to " + high
}

// FormatDuration formats an estimate without false precision. It rounds to seconds below a minute,
// to ten seconds below ten minutes, and to minutes above that.
func FormatDuration(d time.Duration) string {
	grain := time.Minute
	switch {
	case d < time.Minute:
		grain = time.Second
	case d < 10*time.Minute:
		grain = 10 * time.Second
	}
	text := d.Round(grain).String()
	if whole, ok := strings.CutSuffix(text, "m0s"); ok {
		return whole + "m"
	}
	return text
}

// A pace measures how many runs overlap if idle CPU time limits them rather than a fixed number.
type pace struct {
	// expected is the number to assume at first.
	expected float64
	// since is the start of the first run, and ended the total duration of the runs that have ended.
	since time.Time
	ended time.Duration
}

// rampUp is how long it takes until the runs that have started show the pace.
const rampUp = time.Minute

// FollowPace makes the estimate assume the expected number of concurrent runs at first, and then the number
// that it observes. Call it before any run starts.
func (p *Tracker) FollowPace(expected float64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pace = &pace{expected: expected}
}

// concurrentRuns returns the number of runs that will execute at once.
func (p *Tracker) concurrentRuns(now time.Time) float64 {
	switch {
	case p.pace == nil || len(p.waiting) == 0:
		return float64(max(1, p.parallel))
	case p.pace.since.IsZero() || now.Sub(p.pace.since) < rampUp:
		return p.pace.expected
	}
	total := p.pace.ended
	for _, u := range p.active {
		total += now.Sub(u.since)
	}
	return max(1, float64(total)/float64(now.Sub(p.pace.since)))
}
