package history

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/stats"
)

const (
	// window is the number of recent conclusive nights that count as evidence.
	window = 30
	// significanceLevel is stricter than stats.DefaultSignificanceLevel, because each cell is tested
	// again every night.
	significanceLevel = 0.005
	// A cell that was not flaky has changed for good after this many nights in a row, with and without
	// a changed input that explains it.
	nightsIfExplained, nightsIfUnexplained = 2, 5
	// flipsIfInputsChurn is the number of flips that make a cell flaky if its inputs changed with each.
	flipsIfInputsChurn = 3
)

// problems is a set of things that are wrong with a result.
type problems uint8

const (
	// isHarmful is set for a caution and for an unsafe result, so that the latter is only worse.
	isHarmful problems = 1 << iota
	isUnsafe
	isMispredicted
	failsJob
)

// problems returns the problems that the result has, and those that it can show at all.
func (c *CellRecord) problems() (present, known problems) {
	if c.Result == Unsafe {
		present |= isUnsafe
	}
	if c.Result == Unsafe || c.Result == Caution {
		present |= isHarmful
	}
	if c.Mispredicted {
		present |= isMispredicted
	}
	if c.FailsJob {
		present |= failsJob
	}
	if c.Result.IsConclusive() {
		known = isUnsafe | isHarmful | isMispredicted | failsJob
	}
	if c.Gate == Undecided {
		known &^= failsJob
	}
	return present, known | present
}

// isObserved reports whether the night says anything about the cell.
func (p Point) isObserved() bool {
	if p.CellRecord == nil {
		return false
	}
	_, known := p.problems()
	return known != 0
}

// observation is a night that says something about a cell.
type observation struct {
	Point
	night int
	state problems
	// flipped and hasNewInputs compare it with the previous observation.
	flipped, hasNewInputs bool
	// isExplained reports that it has new inputs, and that the inputs do not change all the time.
	isExplained bool
}

// observe returns the cell's observations. A problem that a night cannot show keeps its previous
// value, or takes its first known one, so that missing data never counts as a change.
func observe(points []Point) []observation {
	out := make([]observation, 0, len(points))
	var state problems
	for night, p := range slices.Backward(points) {
		if p.isObserved() {
			present, known := p.problems()
			state, out = state&^known|present, append(out, observation{Point: p, night: night})
		}
	}
	slices.Reverse(out)
	inputChanges := 0 // within the window
	for i := range out {
		o := &out[i]
		present, known := o.problems()
		o.state = state&^known | present
		o.flipped, o.hasNewInputs = o.state != state, i > 0 && !o.hasSameInputs(out[i-1].Point)
		if o.hasNewInputs {
			inputChanges++
		}
		if i >= window && out[i-window].hasNewInputs {
			inputChanges--
		}
		o.isExplained, state = o.hasNewInputs && inputChanges <= 2+min(i, window)/5, o.state
	}
	return out
}

// trend is what is known about a cell after some of its observations. Its numbers are indexes into all.
type trend struct {
	all []observation
	// last is the latest observation so far, and streak is the first of those in a row with its state.
	last, streak int
	// settled is the observation that began the last confirmed change, or 0.
	settled int
	// isFlaky and wasFlaky apply after and before the latest observation.
	isFlaky, wasFlaky bool
	unexplainedFlips  int
	// isNewlyConfirmed reports that the latest observation confirmed a change.
	isNewlyConfirmed bool
}

// recent returns the observations since the last confirmed change, up to the size of the window.
func (t *trend) recent() []observation { return t.all[max(t.settled, t.last+1-window) : t.last+1] }

// hasDeparted reports whether the latest state differs from the confirmed one.
func (t *trend) hasDeparted() bool { return t.all[t.last].state != t.all[t.settled].state }

// advance takes observation i into account.
func (t *trend) advance(i int, tests fisherCache) {
	t.last, t.wasFlaky = i, t.isFlaky
	if t.all[i].flipped {
		t.streak = i
	}
	t.countFlips()
	t.isNewlyConfirmed = t.streak > t.settled && (t.hasDeparted() || t.isFlaky) && t.isStreakConfirmed(tests)
	if t.isNewlyConfirmed {
		t.settled = t.streak
		t.countFlips()
	}
}

// countFlips sets isFlaky and unexplainedFlips. A cell is flaky if the same inputs recently gave different
// results, or if its result keeps flipping while the inputs change all the time. The flip that began a
// change, confirmed or not yet, does not count.
func (t *trend) countFlips() {
	t.isFlaky, t.unexplainedFlips = false, 0
	for i := max(t.settled, t.last+1-window); i <= t.last; i++ {
		o, beganChange := &t.all[i], i == t.settled || i == t.streak && t.hasDeparted()
		isUnexplained := o.flipped && !o.isExplained && !beganChange
		if isUnexplained {
			t.unexplainedFlips++
		}
		t.isFlaky = t.isFlaky || o.Mixed || isUnexplained && !o.hasNewInputs || t.unexplainedFlips >= flipsIfInputsChurn
	}
}

// isStreakConfirmed reports whether the current streak is too long to be chance.
func (t *trend) isStreakConfirmed(tests fisherCache) bool {
	length := t.last + 1 - t.streak
	if slices.ContainsFunc(t.all[max(t.streak, t.last+1-window):t.last+1], func(o observation) bool { return o.Mixed }) {
		return false
	}
	wasStable := !t.isFlaky && t.unexplainedFlips == 0
	isReproduced := t.all[t.streak].isExplained && !t.all[t.last].hasNewInputs
	if wasStable && (length >= nightsIfUnexplained || length >= nightsIfExplained && isReproduced) {
		return true
	}
	from := max(0, t.streak-window)
	if t.hasDeparted() { // nights before the last confirmed change would hide a return to their state
		from = max(from, t.settled)
	}
	before, same := t.all[from:t.streak], 0
	for _, o := range before {
		if o.state == t.all[t.last].state || o.Mixed {
			same++
		}
	}
	return tests.pValue(same, len(before), min(length, window)) <= significanceLevel
}

// fisherCache avoids repeating an exact test, which is slow.
type fisherCache map[[3]int]float64

// pValue compares k of n earlier nights with a streak of the given length.
func (c fisherCache) pValue(k, n, length int) float64 {
	key := [3]int{k, n, length}
	if _, ok := c[key]; !ok {
		c[key] = stats.FisherExact(k, n, length, length)
	}
	return c[key]
}

// classify sets the cell's status and transitions, and returns the evidence.
func (h *History) classify(c *Cell, tests fisherCache) trend {
	t := trend{all: observe(c.Points)}
	for i, o := range t.all {
		t.advance(i, tests)
		if o.flipped {
			c.Transitions = append(c.Transitions, h.transition(t.all[i-1], o))
		}
	}
	last := previousPoint(c.Points, len(c.Points))
	c.Latest, c.FailsJob, c.LacksResult = c.Points[last].Label(), c.Points[last].FailsJob, !c.Points[last].isObserved()
	c.IsIncomplete = c.Points[last].Result == Incomplete
	since := func(i int) *Transition { return new(h.transition(t.all[i-1], t.all[i])) }
	switch {
	case slices.ContainsFunc(h.Nights[last+1:], func(n Night) bool { return slices.ContainsFunc(n.Campaigns, c.isCoveredBy) }):
		c.Status, c.Explanation, c.FailsJob, c.LacksResult = Removed, "last ran on "+h.Nights[last].Label, false, false
		c.IsIncomplete = false
		if !slices.ContainsFunc(h.Nights[last+1:], func(n Night) bool { return n.shouldHave(c) }) {
			c.Explanation = c.Points[last].Campaign.whyUpToDate() + "; " + c.Explanation
		}
		return t
	case c.IsIncomplete && len(t.all) == 0:
		c.Status, c.Explanation = Unfinished, c.Points[last].Reason
		return t
	case len(t.all) == 0:
		c.Status, c.Explanation = NoResult, c.Points[last].describe()
		return t
	case t.isFlaky:
		c.Status, c.Explanation = Flaky, t.describeFlakiness()
	case t.hasDeparted():
		c.Status, c.Since = TooEarly, since(t.streak)
	case t.settled > 0 && since(t.settled).Worse:
		c.Status, c.Since = Regression, since(t.settled)
	case t.settled > 0 && t.last-t.settled < window:
		c.Status, c.Since = Fixed, since(t.settled)
	default:
		c.Status, c.Explanation = Steady, "the same result in "+plural.Count(t.last+1-t.streak, "night")
	}
	if c.Since != nil {
		c.Explanation = c.Since.describe()
	}
	if c.IsIncomplete {
		if c.Status == Steady || c.Status == Fixed {
			c.Status, c.Since, c.Explanation = Unfinished, nil, "it was "+t.all[t.last].Label()
		}
		c.Explanation = c.Points[last].Reason + "; " + c.Explanation
	}
	if c.Points[last].RepeatReason != "" {
		c.Explanation += "; its last run was repeated alone"
	}
	if observed := t.all[t.last].night; observed != last {
		c.Explanation += "; no conclusive result after " + h.Nights[observed].Label
	} else if last != len(h.Nights)-1 {
		c.Explanation += "; last ran on " + h.Nights[last].Label
	}
	return t
}

// markNewFailure corrects the status of a cell that has a new failure although it has not departed from
// its confirmed result: the cell has no earlier result, or has gone back to that one.
func (h *History) markNewFailure(c *Cell) {
	if c.Status != Steady && c.Status != Fixed {
		return
	}
	tonight := len(h.Nights) - 1
	now := c.Points[tonight]
	c.Status, c.Explanation = TooEarly, "this is its first result"
	c.Since = &Transition{Index: tonight, Night: h.Nights[tonight].Label, From: string(NotRun), To: now.Label(), Worse: true,
		Differences: Differences{}}
	if previous := previousPoint(c.Points, tonight); previous >= 0 {
		c.Since.From, c.Since.Differences = c.Points[previous].Label(), now.differencesFrom(c.Points[previous])
		c.Explanation = c.Since.describe()
	}
}

func (t *Transition) describe() string {
	return fmt.Sprintf("%s since %s, %s before (%s)", t.To, t.Night, t.From, t.Differences)
}

func (h *History) transition(from, to observation) Transition {
	return Transition{Index: to.night, Night: h.Nights[to.night].Label, From: from.Label(), To: to.Label(),
		Worse: to.state&^from.state != 0, Differences: to.differencesFrom(from.Point)}
}

// describeFlakiness says how often the cell had its worst result: "unsafe in 4 of the last 30 nights, ...".
func (t *trend) describeFlakiness() string {
	recent := t.recent()
	worst := slices.MaxFunc(recent, func(a, b observation) int { return int(a.state) - int(b.state) })
	count := 0
	for _, o := range recent {
		if o.state == worst.state {
			count++
		}
	}
	text := fmt.Sprintf("%s in %d of %s", worst.Label(), count, plural.Count(len(recent), "recent night"))
	if slices.ContainsFunc(recent, func(o observation) bool { return o.Mixed }) {
		return text + "; repetitions of one night disagree"
	}
	if !slices.ContainsFunc(recent[1:], func(o observation) bool { return o.flipped && !o.hasNewInputs }) {
		return text + "; its inputs also change often"
	}
	return text + "; no changed input explains it"
}

// describe returns the result with its reason, if it has one.
func (p Point) describe() string {
	if p.Reason == "" {
		return p.Label()
	}
	return p.Label() + ": " + p.Reason
}

// previousPoint returns the last night before the given one that has the cell, or -1.
func previousPoint(points []Point, night int) int {
	for night--; night >= 0 && points[night].CellRecord == nil; night-- {
	}
	return night
}

// whyUpToDate explains why a later campaign of the same drill had nothing to run.
func (r *Record) whyUpToDate() string {
	switch {
	case r.OnlyChanged:
		return "no workload has changed"
	case r.IsTest:
		return "there is no newer release to test"
	}
	return "the gate has no newer release to test"
}

func (n Night) ran(drill string) bool {
	return slices.ContainsFunc(n.Campaigns, func(r *Record) bool { return r.Drill == drill })
}

// shouldHave reports whether the night has a campaign that covers the cell, and had anything to run.
func (n Night) shouldHave(c *Cell) bool {
	return slices.ContainsFunc(n.Campaigns, func(r *Record) bool { return !r.UpToDate && c.isCoveredBy(r) })
}
