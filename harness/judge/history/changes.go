package history

import (
	"fmt"
	"math"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/stats"
)

// cellChanges lists what is new about a cell in the last night.
func (h *History) cellChanges(c *Cell, t trend) []Change {
	tonight := len(h.Nights) - 1
	now, previous := c.Points[tonight], previousPoint(c.Points, tonight)
	var out []Change
	add := func(kind ChangeKind, notify bool, description string) {
		out = append(out, Change{kind, c.Drill, c.Name, description, notify})
	}
	lastRun := tonight - 1 // the previous night that had the cell, or would have had it
	for lastRun >= 0 && !h.Nights[lastRun].shouldHave(c) {
		lastRun--
	}
	if now.CellRecord == nil {
		if previous == lastRun && h.Nights[tonight].shouldHave(c) {
			return absence(c, c.Points[previous].Campaign)
		}
		return nil
	}
	wasIncomplete := previous >= 0 && c.Points[previous].Result == Incomplete
	switch {
	case now.Result == Incomplete:
		add(ChangeIncomplete, !wasIncomplete, now.Reason)
	case !now.isObserved():
		add(ChangeNoResult, previous < 0 || wasIncomplete || c.Points[previous].isObserved(), now.describe())
	case wasIncomplete && now.FailsJob: // a sweep with a budget may never be complete, so it cannot wait for a pass
		add(ChangeFailure, true, fmt.Sprintf("was %s, now %s (%s)", Incomplete, now.describe(), now.differencesFrom(c.Points[previous])))
	case t.last == 0 && now.FailsJob:
		add(ChangeFailure, true, "its first result is "+now.describe())
	default:
		if kind, notify, description := resultChange(c, t); kind != "" {
			add(kind, notify, description)
		} else if previous >= 0 && !c.Points[previous].isObserved() {
			add(ChangeResultAgain, false, fmt.Sprintf("was %s, now %s", c.Points[previous].Label(), now.Label()))
		}
	}
	if now.isObserved() && !t.all[t.last].flipped { // a changed result already implies changed values
		out = append(out, valueChanges(c, t.all)...)
	}
	switch {
	case previous < lastRun:
		add(ChangeAdded, !now.Campaign.OnlyChanged, "was added, and is "+now.Label())
	case lastRun < 0 && tonight > 0:
		out = append(out, Change{ChangeAdded, c.Drill, "", "ran for the first time" + selectionOf(c.Drill).withFlags(), true})
	case previous >= 0:
		out = append(out, inputChanges(c, now.differencesFrom(c.Points[previous]))...)
	}
	return out
}

// absence reports a cell that the previous campaign of its drill had, and the latest one does not have.
func absence(c *Cell, previous *Record) []Change {
	switch {
	case previous.OnlyChanged:
		return nil
	case previous.IsTest:
		return []Change{{ChangeMissing, c.Drill, c.Name, "is no longer part of the test", true}}
	}
	return []Change{{ChangeMissing, c.Drill, c.Name, "is no longer part of the drill", true}}
}

// resultChange describes how the cell's latest observation changes what is known. kind is empty if it does not.
func resultChange(c *Cell, t trend) (kind ChangeKind, notify bool, description string) {
	direction := func(s *Transition) ChangeKind {
		if s.Worse {
			return ChangeFailure
		}
		return ChangeFixed
	}
	now := t.all[t.last]
	switch {
	case t.isNewlyConfirmed && t.wasFlaky && c.Since != nil:
		return direction(c.Since), true, "was flaky, now always " + c.Explanation
	case t.isFlaky && !t.wasFlaky:
		return ChangeFlaky, true, fmt.Sprintf("is now %s, and looks flaky: %s", now.Label(), t.describeFlakiness())
	case !now.flipped:
		return "", false, ""
	}
	flip := &c.Transitions[len(c.Transitions)-1]
	description = fmt.Sprintf("was %s, now %s (%s)", flip.From, now.describe(), flip.Differences)
	var seen problems
	for _, o := range t.all[max(0, t.last-window):t.last] {
		seen |= o.state
	}
	if t.isFlaky && now.state&^seen == 0 { // a new kind of problem is news even in a flaky cell
		return ChangeFlaky, false, "is known to be flaky; " + description
	}
	return direction(flip), true, description
}

// inputChanges reports changed inputs for the drill as a whole. Only the versions of components notify,
// because manifests may change every day, and Reckon is not what the drill tests.
func inputChanges(c *Cell, differences Differences) (out []Change) {
	for _, d := range differences {
		change := Change{Kind: ChangeInput, Drill: c.Drill, Description: d.String(), Notify: d.IsVersion && d.Name != ReckonComponent}
		if d.IsVersion {
			change.Kind = ChangeVersion
		} else if d.Name == parametersName {
			change.Cell = c.Name
		}
		out = append(out, change)
	}
	return out
}

// missingDrills reports the drills that did not run in the last night but ran in the two before it. That
// leaves out weekly and manual runs. A test is not missing if a new selection took its place.
func (h *History) missingDrills() (out []Change) {
	n := len(h.Nights)
	if n < 3 {
		return nil
	}
	for _, r := range h.Nights[n-2].Campaigns {
		s := selectionOf(r.Drill)
		isReplaced := slices.ContainsFunc(h.Nights[n-1].Campaigns, func(last *Record) bool {
			return Title(last.Drill) == s.title && !h.Nights[n-2].ran(last.Drill)
		})
		if h.Nights[n-3].ran(r.Drill) && !h.Nights[n-1].ran(r.Drill) && !isReplaced {
			description := "did not run" + s.withFlags() + ", or failed before it started; see the job's log"
			out = append(out, Change{ChangeMissing, r.Drill, "", description, true})
		}
	}
	return out
}

const (
	// minValues is the number of earlier values from which noise can be estimated.
	minValues = 3
	// noiseLevel is the confidence of the prediction interval. It is high because a night has thousands of values.
	noiseLevel = 0.9999
	// A change must also be at least this share of the mean, and for a duration this many seconds.
	minShare, minSeconds = 0.1, 1.0
)

// valueChanges lists the values of the latest observation that earlier ones do not explain as noise.
// Reconvergence times depend on the machine, so they do not notify.
func valueChanges(c *Cell, all []observation) (out []Change) {
	now, earlier := all[len(all)-1], all[max(0, len(all)-1-window):len(all)-1]
	if now.hasNewInputs { // compare with the previous inputs only, so that a rollback shows
		for i := len(earlier) - minValues; i > 0; i-- {
			if earlier[i].isExplained {
				earlier = earlier[i:]
				break
			}
		}
	}
	for i, index := range now.Measures {
		m, value := now.Campaign.Measures[index], now.Values[i]
		var values []float64
		for _, o := range earlier {
			if at := slices.IndexFunc(o.Measures, func(j int) bool { return o.Campaign.Measures[j].isSame(m) }); at >= 0 {
				values = append(values, o.Values[at])
			}
		}
		enough := len(values) >= minValues || len(values) > 0 && m.Kind == Guard && now.hasNewInputs
		if !enough || isNoise(value, values, m) {
			continue
		}
		before := judge.FormatValue(slices.Min(values), m.Unit)
		if highest := judge.FormatValue(slices.Max(values), m.Unit); highest != before {
			before += " to " + highest
		}
		change := Change{ChangeDuration, c.Drill, c.Name, fmt.Sprintf("%s was %s, now %s", m.Title, before, judge.FormatValue(value, m.Unit)), false}
		if m.Kind == Guard {
			change.Kind, change.Notify = ChangeGuard, true
			change.Description += "; the limit is " + judge.FormatValue(m.Limit, m.Unit)
		}
		out = append(out, change)
	}
	return out
}

// isNoise reports whether value lies within the range of the earlier values, within their prediction
// interval, or close to their mean. A guard's first value above its limit is never noise.
func isNoise(value float64, earlier []float64, m Measure) bool {
	if m.Kind == Guard && judge.Exceeds(value, m.Limit) && !judge.Exceeds(slices.Max(earlier), m.Limit) {
		return false
	}
	n, mean, squares := float64(len(earlier)), 0.0, 0.0
	for _, v := range earlier {
		mean += v / n
	}
	for _, v := range earlier {
		squares += (v - mean) * (v - mean)
	}
	distance := math.Abs(value - mean)
	switch {
	case value >= slices.Min(earlier) && value <= slices.Max(earlier), distance < minShare*math.Abs(mean),
		m.Unit == judge.UnitSeconds && distance < minSeconds:
		return true
	case len(earlier) == 1:
		return false
	}
	return distance <= stats.StudentQuantile(noiseLevel, len(earlier)-1)*math.Sqrt(squares/(n-1)*(1+1/n))
}
