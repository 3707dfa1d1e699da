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

// compareTrajectories compares the values, extremes, event order and step durations of both sides.
func (c *pairComparer) compareTrajectories() {
	h := trajectoryComparer{pairComparer: c, a: lists.Map(c.a, trajectoryOf), b: lists.Map(c.b, trajectoryOf)}
	for _, name := range h.names() {
		h.values(name)
		h.extreme(name, "highest", func(t trajectory) map[string]float64 { return t.highest })
		h.extreme(name, "lowest", func(t trajectory) map[string]float64 { return t.lowest })
	}
	h.order()
	h.steps()
}

// trajectoryComparer compares the sequences of values in the baseline runs (a) with those in the
// candidate runs (b).
type trajectoryComparer struct {
	*pairComparer
	a, b []trajectory
}

func (h *trajectoryComparer) both() []trajectory { return slices.Concat(h.a, h.b) }

// names returns the series that every run has. A series that may have lost changes during a watch
// interruption is reported as a variation and skipped, because the lost changes may have been
// identical.
func (h *trajectoryComparer) names() []string {
	var out []string
	for _, name := range h.a[0].names {
		if slices.ContainsFunc(h.both(), func(t trajectory) bool { return !slices.Contains(t.names, name) }) {
			continue
		}
		if slices.ContainsFunc(h.both(), func(t trajectory) bool { return slices.Contains(t.gapped, name) }) {
			h.Variations = append(h.Variations,
				Variation{Side: h.cutSide(name), Kind: KindTransition, SubjectID: name, Title: h.valuesTitle(name),
					Description: "not compared, because its watch was interrupted"})
			continue
		}
		out = append(out, name)
	}
	return out
}

func (h *trajectoryComparer) cutSide(name string) string {
	if slices.ContainsFunc(h.a, func(t trajectory) bool { return slices.Contains(t.gapped, name) }) {
		return "A"
	}
	return "B"
}

// values compares the values that a series takes.
func (h *trajectoryComparer) values(name string) {
	counts := map[transition][2]int{} // the number of runs of each side that have the transition
	for side, ts := range [][]trajectory{h.a, h.b} {
		for _, t := range ts {
			for _, tr := range numbered(t.values[name], name) {
				n := counts[tr]
				n[side]++
				counts[tr] = n
			}
		}
	}
	parted, uneven := map[transition]bool{}, 0
	for tr, n := range counts {
		if n != [2]int{len(h.a), len(h.b)} {
			uneven++
		}
		if n == [2]int{len(h.a), 0} || n == [2]int{0, len(h.b)} {
			parted[tr] = true
		}
	}
	if uneven == 0 {
		return
	}
	h.varying(name)
	d := Difference{Kind: KindTransition, SubjectID: name, Title: h.valuesTitle(name), series: []string{name},
		separated: len(parted) > 0, isRace: h.differsOnlyByRace(name), p: 1}
	a, b := commonSequence(h.a, name), commonSequence(h.b, name)
	matter := withNeighbours(parted, a, b, name)
	d.A.Observed, d.B.Observed = abridged(a, name, matter), abridged(b, name, matter)
	if d.separated {
		d.p = min(1, float64(uneven)*stats.MinPValue(len(h.a), len(h.b)))
	}
	if !d.isRace {
		h.attributeToModel(&d)
	}
	h.add(d)
}

// varying records a Variation if the series takes different values in repeated runs of the same
// version.
func (h *trajectoryComparer) varying(name string) {
	for i, ts := range [][]trajectory{h.a, h.b} {
		sequences := lists.Unique(lists.Map(ts, func(t trajectory) string { return strings.Join(t.values[name], arrow) }))
		if len(sequences) > 1 {
			h.Variations = append(h.Variations, Variation{Side: sideNames[i], Kind: KindTransition, SubjectID: name, Title: h.valuesTitle(name),
				Description: fmt.Sprintf("%d different sequences in %d runs", len(sequences), len(ts))})
		}
	}
}

const arrow = " → "

// commonSequence returns the series' most frequent sequence of values among the runs.
func commonSequence(ts []trajectory, name string) []string {
	best, most := ts[0].values[name], 0
	for _, t := range ts {
		n := 0
		for _, other := range ts {
			if slices.Equal(t.values[name], other.values[name]) {
				n++
			}
		}
		if n > most {
			most, best = n, t.values[name]
		}
	}
	return best
}

// numbered pairs each value of a series with how many times it has occurred so far.
func numbered(values []string, name string) []transition {
	out, times := make([]transition, len(values)), map[string]int{}
	for i, v := range values {
		times[v]++
		out[i] = transition{name, v, times[v]}
	}
	return out
}

// withNeighbours returns the value changes that occur with only one of the two versions, plus the
// changes just before and after them, which give the reader context.
func withNeighbours(parted map[transition]bool, a, b []string, name string) map[transition]bool {
	out := map[transition]bool{}
	for _, values := range [][]string{a, b} {
		all := numbered(values, name)
		for i := range all {
			if parted[all[i]] {
				for _, near := range all[max(0, i-1):min(i+2, len(all))] {
					out[near] = true
				}
			}
		}
	}
	return out
}

// maxUnabridged is the length of the longest sequence that is printed in full.
const maxUnabridged = 10

// abridged formats a sequence of values. For a long sequence it keeps only the first, the last and
// those marked in matter.
func abridged(values []string, name string, matter map[transition]bool) string {
	if len(values) == 0 {
		return "(no value)"
	}
	var out []string
	for i, tr := range numbered(values, name) {
		switch {
		case i == 0 || i == len(values)-1 || len(values) <= maxUnabridged || matter[tr]:
			out = append(out, tr.value)
		case out[len(out)-1] != "…":
			out = append(out, "…")
		}
	}
	return strings.Join(out, arrow)
}

// extreme compares the highest or lowest value of a series.
func (h *trajectoryComparer) extreme(name, which string, of func(trajectory) map[string]float64) {
	a, b := collect(h.a, of, name), collect(h.b, of, name)
	if len(a) == 0 || len(b) == 0 ||
		slices.Min(a) == slices.Max(a) && slices.Equal(slices.Compact(slices.Sorted(slices.Values(b))), a[:1]) {
		return
	}
	d := Difference{Kind: KindExtreme, SubjectID: which + " " + name, Title: "The " + which + " value of " + h.label(name),
		A: RunSetResult{Observed: formatRange(a, "")},
		B: RunSetResult{Observed: formatRange(b, "")}, series: []string{name}, p: 1}
	h.attributeToModel(&d)
	h.compareNumbers(d, a, b, "")
}

// steps compares how long the script's steps took.
func (h *trajectoryComparer) steps() {
	steps := func(t trajectory) map[string]float64 { return t.steps }
	names := lists.Map(h.pairComparer.a[0].SeriesSet.Steps, func(s series.ScriptStep) string { return s.Name })
	for _, name := range lists.Unique(names) {
		if _, ok := h.a[0].steps[name]; ok {
			h.compareDurations("step "+name, "", collect(h.a, steps, name), collect(h.b, steps, name))
		}
	}
}

// collect returns the value for key in the selected map of each trajectory that has the key.
func collect(ts []trajectory, of func(trajectory) map[string]float64, key string) []float64 {
	var out []float64
	for _, t := range ts {
		if v, ok := of(t)[key]; ok {
			out = append(out, v)
		}
	}
	return out
}

// attributeToModel marks d as confirmed if a claim or guard on the same series already differs
// between the versions according to the predictions. It also marks d as predicted if both versions
// behaved as predicted.
func (c *pairComparer) attributeToModel(d *Difference) {
	var settled, unknown bool
	for _, of := range c.Differences {
		if of.Evidence != EvidenceFromModel || of.Kind != KindClaim && of.Kind != KindGuard || !c.covers(of.series, d.series) {
			continue
		}
		settled = true
		unknown = unknown || !of.PredictedByModels
	}
	if settled {
		d.Evidence, d.PredictedByModels = EvidenceFromModel, !unknown && c.heldAbout(d.series)
	}
}

// covers reports whether the series that a claim or guard reads (about) match those of a difference
// (happened). A single series must be the only one read; several must all be read.
func (c *pairComparer) covers(about, happened []string) bool {
	if len(happened) == 1 {
		return !slices.ContainsFunc(about, func(name string) bool { return name != happened[0] }) && len(about) > 0
	}
	return !slices.ContainsFunc(happened, func(name string) bool { return !slices.Contains(about, name) })
}

// heldAbout reports whether every claim on the series held in every run.
func (c *pairComparer) heldAbout(names []string) bool {
	for _, r := range slices.Concat(c.a, c.b) {
		for i, claim := range r.Prediction.Claims {
			if i < len(r.Verdict.Claims) && c.covers(judge.CheckedSeries(claim.Check), names) &&
				r.Verdict.Claims[i].Status != judge.StatusHeld {
				return false
			}
		}
	}
	return true
}
