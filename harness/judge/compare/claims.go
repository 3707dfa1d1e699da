package compare

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/stats"
)

// claims compares the predicted value, observed value and status of each claim.
func (c *pairComparer) claims() {
	inA, idsA := claimsByID(c.a)
	inB, idsB := claimsByID(c.b)
	for _, id := range lists.Unique(append(idsA, idsB...)) {
		a, b := inA[id], inB[id]
		d := Difference{Kind: KindClaim, SubjectID: id, A: claimSummary(a), B: claimSummary(b),
			series: append(checkedSeries(c.a, id), checkedSeries(c.b, id)...), p: 1}
		first := slices.Concat(a, b)[0]
		d.Title, d.Sentence = first.Title, first.Sentence
		c.noteUnreliable(KindClaim, id, first.Title, claimStatuses(a), claimStatuses(b))
		switch {
		case c.differInCoverage(): // the claims describe different parts of the script
			if slices.Contains(claimStatuses(b), judge.StatusBroken) && !slices.Contains(claimStatuses(a), judge.StatusBroken) {
				d.Evidence = EvidenceFromModel
				c.add(d)
			}
		case !samePrediction(a, b):
			d.Evidence, d.PredictedByModels = EvidenceFromModel, all(claimStatuses(a), judge.StatusHeld) &&
				all(claimStatuses(b), judge.StatusHeld)
			c.add(d)
		case opposed(claimStatuses(a), claimStatuses(b)):
			d.Evidence = EvidenceFromModel
			c.add(d)
		default:
			c.compareObservations(d, conclusive(a), conclusive(b))
		}
	}
}

// differInCoverage reports whether the model predicts more of the script for one side.
func (c *pairComparer) differInCoverage() bool {
	a, b := c.A.Coverage, c.B.Coverage
	return (a == nil) != (b == nil) || a != nil && a.PredictedMoves != b.PredictedMoves
}

// resultsByID groups the claim or guard results of the runs by ID. It also returns the IDs of all
// results in order, with duplicates.
func resultsByID[R any](runs []JudgedRun, results func(JudgedRun) []R, id func(R) string) (byID map[string][]R, ids []string) {
	byID = map[string][]R{}
	for _, r := range slices.Concat(lists.Map(runs, results)...) {
		byID[id(r)], ids = append(byID[id(r)], r), append(ids, id(r))
	}
	return byID, ids
}

// claimsByID groups the claim results of the runs by claim ID, and lists the IDs in order.
func claimsByID(runs []JudgedRun) (map[string][]judge.ClaimResult, []string) {
	return resultsByID(runs, func(r JudgedRun) []judge.ClaimResult { return r.Verdict.Claims },
		func(r judge.ClaimResult) string { return r.ID })
}

// checkedSeries returns the series that a claim makes assertions about.
func checkedSeries(runs []JudgedRun, id string) []string {
	for _, claim := range runs[0].Prediction.Claims {
		if claim.ID == id {
			return judge.CheckedSeries(claim.Check)
		}
	}
	return nil
}

// notClaimed is the text shown if a claim is predicted for only one of the two compared versions.
const notClaimed = "(not checked)"

func claimSummary(rs []judge.ClaimResult) RunSetResult {
	if len(rs) == 0 {
		return RunSetResult{Observed: notClaimed, Predicted: notClaimed}
	}
	var predicted, observed []string
	for _, r := range rs {
		predicted = append(predicted, judge.FormatClaimValue(r.Predicted, r.DisplayUnit))
		observed = append(observed, judge.FormatClaimValue(r.Observed, r.DisplayUnit))
	}
	return RunSetResult{Observed: joinDistinct(observed), Predicted: joinDistinct(predicted), Result: formatStatuses(claimStatuses(rs))}
}

// joinDistinct joins up to three distinct values with "or" and counts the rest.
func joinDistinct(values []string) string {
	out := lists.Unique(values)
	const most = 3
	if len(out) > most {
		return strings.Join(out[:most], " or ") + fmt.Sprintf(" or %d other values", len(out)-most)
	}
	return strings.Join(out, " or ")
}

func claimStatuses(rs []judge.ClaimResult) []judge.Status {
	return lists.Map(rs, func(r judge.ClaimResult) judge.Status { return r.Status })
}

// formatStatuses summarizes statuses: "held", or "held in 2 of 3 runs, broken in 1 of 3 runs".
func formatStatuses(statuses []judge.Status) string {
	if len(statuses) > 0 && all(statuses, statuses[0]) {
		return string(statuses[0])
	}
	var out []string
	for _, s := range []judge.Status{judge.StatusHeld, judge.StatusBroken, judge.Inconclusive} {
		if n := count(statuses, s); n > 0 {
			out = append(out, fmt.Sprintf("%s in %d of %d runs", s, n, len(statuses)))
		}
	}
	return strings.Join(out, ", ")
}

func count(statuses []judge.Status, s judge.Status) int {
	n := 0
	for _, got := range statuses {
		if got == s {
			n++
		}
	}
	return n
}

// all reports whether statuses is non-empty and contains only s.
func all(statuses []judge.Status, s judge.Status) bool {
	return len(statuses) > 0 && count(statuses, s) == len(statuses)
}

// opposed reports whether one list contains only "held" and the other only "broken".
func opposed(a, b []judge.Status) bool {
	return all(a, judge.StatusHeld) && all(b, judge.StatusBroken) || all(a, judge.StatusBroken) && all(b, judge.StatusHeld)
}

// noteUnreliable records a result that is inconclusive or differs between repetitions.
func (c *pairComparer) noteUnreliable(kind Kind, id, title string, a, b []judge.Status) {
	var held *[2]Fraction
	if count(a, judge.Inconclusive)+count(b, judge.Inconclusive) == 0 {
		held = &[2]Fraction{{count(a, judge.StatusHeld), len(a)}, {count(b, judge.StatusHeld), len(b)}}
	}
	for i, statuses := range [][]judge.Status{a, b} {
		if len(statuses) > 0 && !all(statuses, judge.StatusHeld) && !all(statuses, judge.StatusBroken) {
			c.Variations = append(c.Variations,
				Variation{Side: sideNames[i], Kind: kind, SubjectID: id, Title: title, Description: formatStatuses(statuses),
					Unreliable: true, HeldFractions: held})
		}
	}
}

// samePrediction reports whether both sets of runs have the claim and predict the same values for
// it.
func samePrediction(a, b []judge.ClaimResult) bool {
	return len(a) > 0 && len(b) > 0 && slices.EqualFunc(a[0].Expected, b[0].Expected, sameValue)
}

// sameValue compares values to six significant digits, because ratios have rounding errors.
func sameValue(a, b series.Value) bool { return a.String() == b.String() }

func conclusive(rs []judge.ClaimResult) []judge.ClaimResult {
	return slices.DeleteFunc(slices.Clone(rs), func(r judge.ClaimResult) bool { return r.Status == judge.Inconclusive })
}

// compareObservations compares the observed values of a claim. Observations that differ in one
// number are compared numerically, and those that differ in length or in a name are compared as
// categories. Those that differ in several numbers, such as a share and its interval, are not
// compared; the claim's status covers them.
func (c *pairComparer) compareObservations(d Difference, a, b []judge.ClaimResult) {
	if len(a) == 0 || len(b) == 0 {
		return
	}
	pooled := slices.Concat(a, b)
	if !allMatch(pooled, func(x, y series.Value) bool { return x.Text == y.Text }) {
		c.compareCategories(d, a, b)
		return
	}
	var differing []int
	for i, first := range a[0].Values {
		if slices.ContainsFunc(pooled, func(r judge.ClaimResult) bool { return !sameValue(r.Values[i], first) }) {
			differing = append(differing, i)
		}
	}
	if len(differing) == 1 {
		value := func(r judge.ClaimResult) float64 { return r.Values[differing[0]].Num }
		c.compareNumbers(d, lists.Map(a, value), lists.Map(b, value), a[0].Unit)
	}
}

// allMatch reports whether the observed values of all runs match, element by element.
func allMatch(rs []judge.ClaimResult, match func(a, b series.Value) bool) bool {
	return !slices.ContainsFunc(rs, func(r judge.ClaimResult) bool { return !slices.EqualFunc(r.Values, rs[0].Values, match) })
}

// compareCategories compares non-numeric observations. It records a difference if the runs within
// each set agree with each other, and otherwise records which set varies.
func (c *pairComparer) compareCategories(d Difference, a, b []judge.ClaimResult) {
	d.separated = true
	for i, rs := range [][]judge.ClaimResult{a, b} {
		if !allMatch(rs, sameValue) {
			d.separated = false
			c.Variations = append(c.Variations,
				Variation{Side: sideNames[i], Kind: d.Kind, SubjectID: d.SubjectID, Title: d.Title, Description: claimSummary(rs).Observed})
		}
	}
	if d.separated {
		d.p = stats.MinPValue(len(a), len(b))
	}
	c.add(d)
}

// seconds is the unit of durations.
const seconds = judge.UnitSeconds

// timeResolution is the precision of Reckon's watches, timers and scripts, in seconds. Smaller
// shifts are ignored.
const timeResolution = 0.05

// compareNumbers compares measurements with a rank test.
func (c *pairComparer) compareNumbers(d Difference, a, b []float64, unit string) {
	shift := stats.EstimateShift(a, b, stats.DefaultSignificanceLevel)
	if len(a) == 0 || len(b) == 0 || slices.Equal(a, b) ||
		unit == seconds && shift.MedianDifference > -timeResolution && shift.MedianDifference < timeResolution {
		return
	}
	d.Shift, d.Unit, d.p = &shift, unit, shift.PValue
	d.separated = slices.Max(a) < slices.Min(b) || slices.Max(b) < slices.Min(a)
	c.add(d)
}

// guards compares each guard's worst value and its time above the limit.
func (c *pairComparer) guards() {
	inA, idsA := guardsByID(c.a)
	inB, idsB := guardsByID(c.b)
	for _, id := range lists.Unique(append(idsA, idsB...)) {
		a, b := inA[id], inB[id]
		first := slices.Concat(a, b)[0]
		c.noteUnreliable(KindGuard, id, first.Title, guardStatuses(a), guardStatuses(b))
		if len(a) == 0 || len(b) == 0 {
			c.add(Difference{Kind: KindGuard, SubjectID: id, A: guardSummary(a), B: guardSummary(b),
				Title: first.Title, Sentence: first.Sentence, Evidence: EvidenceFromModel})
			continue
		}
		c.guard(id, a, b)
		above := func(r judge.GuardResult) float64 { return r.SecondsAboveLimit }
		c.compareDurations("above the limit of "+id, first.Name()+", time above the limit", lists.Map(a, above), lists.Map(b, above))
	}
}

// compareDurations compares two samples of a duration, in seconds, with a rank test.
func (c *pairComparer) compareDurations(subject, title string, a, b []float64) {
	c.compareNumbers(Difference{Kind: KindDuration, SubjectID: subject, Title: title, A: RunSetResult{Observed: formatRange(a, seconds)},
		B: RunSetResult{Observed: formatRange(b, seconds)}, p: 1}, a, b, seconds)
}

func (c *pairComparer) guard(id string, a, b []judge.GuardResult) {
	d := Difference{Kind: KindGuard, SubjectID: id, Title: a[0].Title, Sentence: a[0].Sentence, A: guardSummary(a), B: guardSummary(b),
		series: []string{a[0].Series}, p: 1}
	worst, then := worstOf(a), worstOf(b)
	if len(worst) == 0 || len(then) == 0 {
		return
	}
	shift := stats.EstimateShift(worst, then, stats.DefaultSignificanceLevel)
	d.Worse = shift.MedianDifference > 0 || all(guardStatuses(a), judge.StatusHeld) && all(guardStatuses(b), judge.StatusBroken)
	d.Better = !d.Worse && shift.MedianDifference < 0
	switch {
	case !c.differInCoverage() && !sameExpectedWorst(a[0].PredictedWorst, b[0].PredictedWorst):
		d.Evidence, d.PredictedByModels = EvidenceFromModel, withinPrediction(a) && withinPrediction(b)
		c.add(d)
	case opposed(guardStatuses(a), guardStatuses(b)):
		d.Evidence = EvidenceFromModel
		c.add(d)
	case worstAsPredicted(a) && worstAsPredicted(b): // both sides match the same prediction
	default:
		c.compareNumbers(d, worst, then, a[0].Unit)
	}
}

func sameExpectedWorst(a, b *float64) bool {
	return a == b || a != nil && b != nil && number(*a) == number(*b)
}

// guardsByID groups the guard results of the runs by guard ID, and lists the IDs in order.
func guardsByID(runs []JudgedRun) (map[string][]judge.GuardResult, []string) {
	return resultsByID(runs, func(r JudgedRun) []judge.GuardResult { return r.Verdict.Guards },
		func(r judge.GuardResult) string { return r.ID })
}

func guardStatuses(rs []judge.GuardResult) []judge.Status {
	return lists.Map(rs, func(r judge.GuardResult) judge.Status { return r.Status })
}

func guardSummary(rs []judge.GuardResult) RunSetResult {
	if len(rs) == 0 {
		return RunSetResult{Observed: notClaimed, Predicted: notClaimed}
	}
	out := RunSetResult{Observed: formatRange(worstOf(rs), rs[0].Unit), Result: formatStatuses(guardStatuses(rs))}
	if rs[0].PredictedWorst != nil {
		out.Predicted = judge.FormatValue(*rs[0].PredictedWorst, rs[0].Unit)
	}
	return out
}

// worstOf returns the worst value of each run that has one.
func worstOf(rs []judge.GuardResult) []float64 {
	var out []float64
	for _, r := range rs {
		if r.Worst != nil {
			out = append(out, *r.Worst)
		}
	}
	return out
}

// worstAsPredicted reports whether every run's worst value equals the predicted one. It compares
// formatted values, because ratios have rounding errors.
func worstAsPredicted(rs []judge.GuardResult) bool {
	return !slices.ContainsFunc(rs, func(r judge.GuardResult) bool {
		return r.PredictedWorst == nil || r.Worst == nil || number(*r.PredictedWorst) != number(*r.Worst)
	})
}

// withinPrediction reports whether, in every run, the guard's limit was exceeded exactly if that
// was predicted, and the worst value was no higher than predicted. With real pods, the observed
// load is usually slightly lower.
func withinPrediction(rs []judge.GuardResult) bool {
	return !slices.ContainsFunc(rs, func(r judge.GuardResult) bool {
		if r.PredictedWorst == nil || r.Worst == nil || r.Status == judge.Inconclusive {
			return true
		}
		return judge.Exceeds(*r.PredictedWorst, r.Limit) != (r.Status == judge.StatusBroken) ||
			*r.Worst > *r.PredictedWorst && number(*r.Worst) != number(*r.PredictedWorst)
	})
}

func number(v float64) string { return series.Number(v).String() }

// formatRange formats measurements: "2.1 s", or "1.9 s to 2.4 s (median 2.1 s)".
func formatRange(values []float64, unit string) string {
	if len(values) == 0 {
		return "no value"
	}
	sorted := lists.Map(slices.Sorted(slices.Values(values)), func(v float64) string { return judge.FormatValue(v, unit) })
	lowest, highest := sorted[0], sorted[len(sorted)-1]
	if lowest == highest {
		return lowest
	}
	return fmt.Sprintf("%s to %s (median %s)", lowest, highest, sorted[len(sorted)/2])
}
