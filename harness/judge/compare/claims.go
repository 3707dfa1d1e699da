package compare

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/stats"
)

// claims compares the predicted value, observed value and status of each claim.
func (c *pairComparer) claims() {
	for _, id := range claimIDs(c.a, c.b) {
		a, b := claimsOf(c.a, id), claimsOf(c.b, id)
		d := Difference{Kind: Claim, Of: id, A: claimSummary(a), B: claimSummary(b),
			series: append(checkedSeries(c.a, id), checkedSeries(c.b, id)...), p: 1}
		d.Sentence = append(slices.Clone(a), b...)[0].Sentence
		c.noteUnreliable(Claim, id, claimStatuses(a), claimStatuses(b))
		switch {
		case d.A.Predicted != d.B.Predicted:
			d.Basis, d.Known = BasisModel, all(claimStatuses(a), judge.Held) && all(claimStatuses(b), judge.Held)
			c.add(d)
		case opposed(claimStatuses(a), claimStatuses(b)):
			d.Basis = BasisModel
			c.add(d)
		case matchesExactly(a) && matchesExactly(b): // both sides match the same prediction
		default:
			c.compareTexts(d, observations(a), observations(b))
		}
	}
}

func claimIDs(a, b []JudgedRun) []string {
	var out []string
	for _, r := range slices.Concat(a, b) {
		for _, claim := range r.Verdict.Claims {
			if !slices.Contains(out, claim.ID) {
				out = append(out, claim.ID)
			}
		}
	}
	return out
}

// claimsOf returns the results of a claim from the runs that have it.
func claimsOf(runs []JudgedRun, id string) []judge.ClaimResult {
	var out []judge.ClaimResult
	for _, r := range runs {
		for _, claim := range r.Verdict.Claims {
			if claim.ID == id {
				out = append(out, claim)
			}
		}
	}
	return out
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

// notClaimed is shown for a claim that one side's model does not make.
const notClaimed = "(not claimed)"

func claimSummary(rs []judge.ClaimResult) SideResult {
	if len(rs) == 0 {
		return SideResult{Observed: notClaimed, Predicted: notClaimed}
	}
	var predicted, observed []string
	for _, r := range rs {
		predicted, observed = append(predicted, r.Predicted), append(observed, r.Observed)
	}
	return SideResult{Observed: joinDistinct(observed), Predicted: joinDistinct(predicted), Result: formatStatuses(claimStatuses(rs))}
}

// joinDistinct joins up to three distinct values with "or" and counts the rest.
func joinDistinct(values []string) string {
	var out []string
	for _, v := range values {
		if !slices.Contains(out, v) {
			out = append(out, v)
		}
	}
	const most = 3
	if len(out) > most {
		return strings.Join(out[:most], " or ") + fmt.Sprintf(" or %d others", len(out)-most)
	}
	return strings.Join(out, " or ")
}

func claimStatuses(rs []judge.ClaimResult) []judge.Status {
	out := make([]judge.Status, len(rs))
	for i, r := range rs {
		out[i] = r.Status
	}
	return out
}

// formatStatuses summarizes statuses: "held", or "held in 2 of 3, broken in 1".
func formatStatuses(statuses []judge.Status) string {
	if len(statuses) > 0 && all(statuses, statuses[0]) {
		return string(statuses[0])
	}
	var out []string
	for _, s := range []judge.Status{judge.Held, judge.Broken, judge.Inconclusive} {
		if n := count(statuses, s); n > 0 {
			out = append(out, fmt.Sprintf("%s in %d of %d", s, n, len(statuses)))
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

// opposed reports whether one side always held and the other always broke.
func opposed(a, b []judge.Status) bool {
	return all(a, judge.Held) && all(b, judge.Broken) || all(a, judge.Broken) && all(b, judge.Held)
}

// noteUnreliable records a result that is inconclusive or differs between repetitions.
func (c *pairComparer) noteUnreliable(kind Kind, id string, a, b []judge.Status) {
	var held *[2]Fraction
	if count(a, judge.Inconclusive)+count(b, judge.Inconclusive) == 0 {
		held = &[2]Fraction{{count(a, judge.Held), len(a)}, {count(b, judge.Held), len(b)}}
	}
	for i, statuses := range [][]judge.Status{a, b} {
		if len(statuses) > 0 && !all(statuses, judge.Held) && !all(statuses, judge.Broken) {
			c.Varies = append(c.Varies,
				Variation{Side: []string{"A", "B"}[i], Kind: kind, Of: id, What: formatStatuses(statuses), Unreliable: true, Held: held})
		}
	}
}

// matchesExactly reports whether every run observed exactly the predicted value, which leaves no
// random variation to compare. "exactly 2 pods" matches "2 pods".
func matchesExactly(rs []judge.ClaimResult) bool {
	plain := strings.NewReplacer("exactly ", "")
	return len(rs) > 0 && !slices.ContainsFunc(rs, func(r judge.ClaimResult) bool {
		return r.Status != judge.Held || plain.Replace(r.Predicted) != plain.Replace(r.Observed)
	})
}

// observations returns the observed values of the conclusive runs.
func observations(rs []judge.ClaimResult) []string {
	var out []string
	for _, r := range rs {
		if r.Status != judge.Inconclusive {
			out = append(out, r.Observed)
		}
	}
	return out
}

// numeral matches a number in a text.
var numeral = regexp.MustCompile(`\d+(?:\.\d+)?`)

// compareTexts compares observed values that the model does not predict exactly. Texts that differ
// in one number are compared numerically, and texts that differ in wording are compared as strings.
// Texts that differ in several numbers, such as a share and its interval, are not compared; the
// claim's status covers them.
func (c *pairComparer) compareTexts(d Difference, a, b []string) {
	pooled := slices.Concat(a, b)
	if len(a) == 0 || len(b) == 0 || same(pooled) {
		return
	}
	shape := make([]string, len(pooled))
	for i, text := range pooled {
		shape[i] = numeral.ReplaceAllString(text, "#")
	}
	if !same(shape) {
		c.compareWords(d, a, b)
		return
	}
	at, ok := onlyDifferingNumber(pooled)
	if !ok {
		return
	}
	unit := ""
	if strings.Contains(shape[0], "# s") {
		unit = seconds
	}
	c.compareNumbers(d, pick(a, at), pick(b, at), unit)
}

// compareWords compares texts as strings. They are a difference only if each side is consistent;
// otherwise they are recorded as a variation.
func (c *pairComparer) compareWords(d Difference, a, b []string) {
	if d.separated = same(a) && same(b); d.separated {
		d.p = stats.MinPValue(len(a), len(b))
	} else {
		c.noteVariation(d.Kind, d.Of, a, b)
	}
	c.add(d)
}

// noteVariation records texts that differ between the runs of one side.
func (c *pairComparer) noteVariation(kind Kind, of string, a, b []string) {
	if !same(a) {
		c.Varies = append(c.Varies, Variation{Side: "A", Kind: kind, Of: of, What: joinDistinct(a)})
	}
	if !same(b) {
		c.Varies = append(c.Varies, Variation{Side: "B", Kind: kind, Of: of, What: joinDistinct(b)})
	}
}

func same(values []string) bool {
	return !slices.ContainsFunc(values, func(v string) bool { return v != values[0] })
}

// onlyDifferingNumber returns the index of the number that differs between the texts, if exactly
// one does.
func onlyDifferingNumber(texts []string) (at int, ok bool) {
	first, found := numeral.FindAllString(texts[0], -1), 0
	for i := range first {
		if slices.ContainsFunc(texts, func(text string) bool { return numeral.FindAllString(text, -1)[i] != first[i] }) {
			at = i
			found++
		}
	}
	return at, found == 1
}

func pick(texts []string, at int) []float64 {
	out := make([]float64, len(texts))
	for i, text := range texts {
		out[i], _ = strconv.ParseFloat(numeral.FindAllString(text, -1)[at], 64)
	}
	return out
}

// seconds is the unit of durations.
const seconds = "s"

// timeResolution is the precision of Reckon's watches, timers and scripts, in seconds. Smaller
// shifts are ignored.
const timeResolution = 0.05

// compareNumbers compares measurements with a rank test.
func (c *pairComparer) compareNumbers(d Difference, a, b []float64, unit string) {
	shift := stats.EstimateShift(a, b, stats.Alpha)
	if len(a) == 0 || len(b) == 0 || slices.Equal(a, b) ||
		unit == seconds && shift.Median > -timeResolution && shift.Median < timeResolution {
		return
	}
	d.Shift, d.Unit, d.p = &shift, unit, shift.P
	d.separated = slices.Max(a) < slices.Min(b) || slices.Max(b) < slices.Min(a)
	c.add(d)
}

// guards compares each guard's worst value and its time above the limit.
func (c *pairComparer) guards() {
	for _, id := range guardIDs(c.a, c.b) {
		a, b := guardsOf(c.a, id), guardsOf(c.b, id)
		c.noteUnreliable(Guard, id, guardStatuses(a), guardStatuses(b))
		if len(a) == 0 || len(b) == 0 {
			c.add(Difference{Kind: Guard, Of: id, A: guardSummary(a), B: guardSummary(b),
				Sentence: append(slices.Clone(a), b...)[0].Sentence, Basis: BasisModel})
			continue
		}
		c.guard(id, a, b)
		of := Difference{Kind: Duration, Of: "above the limit of " + id, p: 1}
		above, over := aboveOf(a), aboveOf(b)
		of.A, of.B = SideResult{Observed: formatRange(above, seconds)}, SideResult{Observed: formatRange(over, seconds)}
		c.compareNumbers(of, above, over, seconds)
	}
}

func (c *pairComparer) guard(id string, a, b []judge.GuardResult) {
	d := Difference{Kind: Guard, Of: id, Sentence: a[0].Sentence, A: guardSummary(a), B: guardSummary(b),
		series: []string{a[0].Series}, p: 1}
	worst, then := worstOf(a), worstOf(b)
	if len(worst) == 0 || len(then) == 0 {
		return
	}
	shift := stats.EstimateShift(worst, then, stats.Alpha)
	d.Worse = shift.Median > 0 || all(guardStatuses(a), judge.Held) && all(guardStatuses(b), judge.Broken)
	d.Better = !d.Worse && shift.Median < 0
	switch {
	case d.A.Predicted != d.B.Predicted:
		d.Basis, d.Known = BasisModel, withinPrediction(a) && withinPrediction(b)
		c.add(d)
	case opposed(guardStatuses(a), guardStatuses(b)):
		d.Basis = BasisModel
		c.add(d)
	case worstAsPredicted(a) && worstAsPredicted(b): // both sides match the same prediction
	default:
		c.compareNumbers(d, worst, then, a[0].Unit)
	}
}

func guardIDs(a, b []JudgedRun) []string {
	var out []string
	for _, r := range slices.Concat(a, b) {
		for _, g := range r.Verdict.Guards {
			if !slices.Contains(out, g.ID) {
				out = append(out, g.ID)
			}
		}
	}
	return out
}

func guardsOf(runs []JudgedRun, id string) []judge.GuardResult {
	var out []judge.GuardResult
	for _, r := range runs {
		for _, g := range r.Verdict.Guards {
			if g.ID == id {
				out = append(out, g)
			}
		}
	}
	return out
}

func guardStatuses(rs []judge.GuardResult) []judge.Status {
	out := make([]judge.Status, len(rs))
	for i, r := range rs {
		out[i] = r.Status
	}
	return out
}

func guardSummary(rs []judge.GuardResult) SideResult {
	if len(rs) == 0 {
		return SideResult{Observed: notClaimed, Predicted: notClaimed}
	}
	out := SideResult{Observed: "worst " + formatRange(worstOf(rs), ""), Result: formatStatuses(guardStatuses(rs))}
	if rs[0].Expected != nil {
		out.Predicted = "worst " + number(*rs[0].Expected)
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

func aboveOf(rs []judge.GuardResult) []float64 {
	out := make([]float64, len(rs))
	for i, r := range rs {
		out[i] = r.AboveSec
	}
	return out
}

// worstAsPredicted reports whether every run's worst value equals the predicted one. It compares
// formatted values, because ratios have rounding errors.
func worstAsPredicted(rs []judge.GuardResult) bool {
	return !slices.ContainsFunc(rs, func(r judge.GuardResult) bool {
		return r.Expected == nil || r.Worst == nil || number(*r.Expected) != number(*r.Worst)
	})
}

// withinPrediction reports whether every run broke or kept the limit as predicted and was no worse
// than predicted. With real pods, the observed load is usually slightly lower.
func withinPrediction(rs []judge.GuardResult) bool {
	return !slices.ContainsFunc(rs, func(r judge.GuardResult) bool {
		if r.Expected == nil || r.Worst == nil || r.Status == judge.Inconclusive {
			return true
		}
		return (*r.Expected > r.Limit) != (r.Status == judge.Broken) || *r.Worst > *r.Expected && number(*r.Worst) != number(*r.Expected)
	})
}

func number(v float64) string { return series.Number(v).String() }

// formatRange formats measurements: "2.1 s", or "1.9 to 2.4 s (median 2.1 s)".
func formatRange(values []float64, unit string) string {
	if len(values) == 0 {
		return "nothing"
	}
	if unit != "" {
		unit = " " + unit
	}
	least, most := slices.Min(values), slices.Max(values)
	if number(least) == number(most) {
		return number(least) + unit
	}
	sorted := slices.Sorted(slices.Values(values))
	return fmt.Sprintf("%s to %s%s (median %s%s)", number(least), number(most), unit, number(sorted[len(sorted)/2]), unit)
}
