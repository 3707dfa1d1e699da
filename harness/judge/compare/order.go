package compare

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/stats"
	"reckon.dev/reckon/harness/util/text"
)

// raceWindow is the time within which two events count as simultaneous. Two controllers that react
// to the same change can act in either order.
const raceWindow = 150 * time.Millisecond

// order finds pairs of events that occur in one order in all baseline runs and in the opposite
// order in all candidate runs.
func (h *trajectoryComparer) order() {
	o := h.findSwaps()
	for _, isRace := range []bool{false, true} {
		left := maps.Clone(o.swapped)
		maps.DeleteFunc(left, func(pair [2]int, _ bool) bool {
			return isRace != (h.a[0].isRacing(o.all[pair[0]]) || h.a[0].isRacing(o.all[pair[1]]))
		})
		h.recordSwaps(o, left, isRace)
	}
	if len(o.swapped) == 0 && o.uneven > 0 { // count the comparison in the correction for multiple tests
		h.add(Difference{Kind: KindOrder, p: 1})
	}
}

// recordSwaps records each pair in left once, starting with the transition that has the most swaps.
func (h *trajectoryComparer) recordSwaps(o orderSwaps, left map[[2]int]bool, isRace bool) {
	for len(left) > 0 {
		counts := make([]int, len(o.all))
		for pair := range left {
			counts[pair[0]]++
			counts[pair[1]]++
		}
		i := slices.Index(counts, slices.Max(counts))
		var others []int
		for j := range o.all {
			if pair := [2]int{min(i, j), max(i, j)}; left[pair] {
				others = append(others, j)
				delete(left, pair)
			}
		}
		h.recordSwap(o, i, others, isRace)
	}
}

// orderSwaps holds the pairs of events whose order differs between the baseline runs and the
// candidate runs.
type orderSwaps struct {
	all     []transition
	swapped map[[2]int]bool
	// uneven counts the pairs whose order is not the same in all runs.
	uneven int
}

func (h *trajectoryComparer) findSwaps() orderSwaps {
	o := orderSwaps{all: h.common(), swapped: map[[2]int]bool{}}
	for j := range o.all {
		for i := range j {
			a, b := orderIn(h.a, o.all[i], o.all[j]), orderIn(h.b, o.all[i], o.all[j])
			if a.sign*b.sign < 0 && (a.apart >= raceWindow || b.apart >= raceWindow) {
				o.swapped[[2]int{i, j}] = true
			}
			if (a.sign == 0 || a.sign != b.sign) && max(a.farthest, b.farthest) >= raceWindow {
				o.uneven++
			}
		}
	}
	return o
}

// common returns the transitions that every run has, in the order of the first run. It omits
// initial values, which have no position in the order.
func (h *trajectoryComparer) common() []transition {
	var out []transition
	for tr, m := range h.a[0].at {
		if m.begin || slices.Contains(h.a[0].computed, tr.series) || slices.ContainsFunc(h.both(), func(t trajectory) bool {
			m, ok := t.at[tr]
			return !ok || m.begin || slices.Contains(t.gapped, tr.series)
		}) {
			continue
		}
		out = append(out, tr)
	}
	slices.SortFunc(out, func(x, y transition) int {
		return cmp.Or(cmp.Compare(h.a[0].at[x].t, h.a[0].at[y].t), cmp.Compare(x.series, y.series),
			cmp.Compare(x.value, y.value), cmp.Compare(x.nth, y.nth))
	})
	return out
}

// pairOrder describes the order of two events across repeated runs of one version.
type pairOrder struct {
	// sign is -1 if the first always comes first, 1 if the second does, and 0 if the order varies.
	sign int
	// apart and farthest are the minimum and maximum time between the two events.
	apart, farthest time.Duration
}

func orderIn(ts []trajectory, x, y transition) pairOrder {
	var out pairOrder
	for i, t := range ts {
		sign, apart := between(t.at[x], t.at[y])
		if i == 0 {
			out = pairOrder{sign, apart, apart}
			continue
		}
		if sign != out.sign {
			out.sign = 0
		}
		out.apart, out.farthest = min(out.apart, apart), max(out.farthest, apart)
	}
	return out
}

// between returns the order of two events (-1, 0 or 1) and the time between them. It orders by
// resourceVersion if both have one. Otherwise it uses the receipt times, and returns 0 if they are
// closer than raceWindow.
func between(x, y moment) (sign int, apart time.Duration) {
	apart = max(x.t-y.t, y.t-x.t)
	switch {
	case x.rv > 0 && y.rv > 0:
		return cmp.Compare(x.rv, y.rv), apart
	case apart < raceWindow:
		return 0, apart
	}
	return cmp.Compare(x.t, y.t), apart
}

// recordSwap records that event i changed its order relative to the events with the indexes in
// others.
func (h *trajectoryComparer) recordSwap(o orderSwaps, i int, others []int, isRace bool) {
	var before, after []string // relative to transition i in A; reversed in B
	about := []string{o.all[i].series}
	for _, j := range others {
		if orderIn(h.a, o.all[i], o.all[j]).sign < 0 {
			after = append(after, h.describe(o.all[j]))
		} else {
			before = append(before, h.describe(o.all[j]))
		}
		about = append(about, o.all[j].series)
	}
	d := Difference{Kind: KindOrder, SubjectID: o.all[i].String(), Title: namePrefixes[KindOrder] + h.describe(o.all[i]),
		series: lists.Unique(about), separated: true, isRace: isRace}
	d.A.Observed, d.B.Observed = neighbours(before, after), neighbours(after, before)
	d.p = min(1, float64(max(o.uneven, 1))*stats.MinPValue(len(h.a), len(h.b)))
	if !isRace {
		h.attributeOrderToModel(&d)
	}
	isPunctual := func(j int) bool { return h.a[0].isPunctual(o.all[j]) }
	if d.Evidence == "" && !(isPunctual(i) && slices.ContainsFunc(others, isPunctual)) {
		d.isRace = true
	}
	h.add(d)
}

// neighbours formats the transitions that precede and follow a transition.
func neighbours(after, before []string) string {
	var out []string
	for _, side := range []struct {
		word  string
		names []string
	}{{"after ", after}, {"before ", before}} {
		const most = 3
		if len(side.names) > 0 {
			out = append(out, side.word+text.JoinFirst(side.names, most, ", "))
		}
	}
	return strings.Join(out, "; ")
}

// attributeOrderToModel marks a change in the order of events as confirmed if a claim or guard on
// two of the series involved already differs between the versions. Script steps are ignored,
// because nothing predicts their order.
func (h *trajectoryComparer) attributeOrderToModel(d *Difference) {
	if len(d.series) == 1 {
		h.attributeToModel(d)
		return
	}
	for _, other := range d.series[1:] {
		if other == stepSeries || d.series[0] == stepSeries {
			continue
		}
		of := Difference{series: []string{d.series[0], other}}
		h.attributeToModel(&of)
		if of.Evidence != "" {
			d.Evidence, d.PredictedByModels = of.Evidence, of.PredictedByModels
			return
		}
	}
}
