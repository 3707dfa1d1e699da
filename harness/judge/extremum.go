package judge

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/recording/series"
)

// Extremum checks the maximum of a series while a condition holds. It can also check the value of
// another series at the moment when the maximum was first reached.
type Extremum struct {
	Of     string
	While  Cond
	Want   float64
	First  *FirstAt
	Window series.Window
}

// FirstAt is the expected value of another series when an ConditionalMaxCheck is first reached.
type FirstAt struct {
	Of   string
	Want float64
	Unit string
}

func (c Extremum) Series() []string {
	names := []string{c.Of, c.While.Series}
	if c.First != nil {
		names = append(names, c.First.Of)
	}
	return names
}

func (c Extremum) Predicted() string {
	if c.First == nil {
		return fmt.Sprintf("%.6g", c.Want)
	}
	return fmt.Sprintf("%.6g, first at %.6g %s", c.Want, c.First.Want, c.First.Unit)
}

func (c Extremum) Expected() []series.Value {
	if c.First == nil {
		return Floats(c.Want)
	}
	return Floats(c.Want, c.First.Want)
}

func (c Extremum) Eval(set *series.Set) (Finding, error) {
	for _, name := range c.Series() {
		if _, _, early, err := resolveSeries(set, name, c.Window); err != nil || early != nil {
			return deref(early), err
		}
	}
	in, _ := set.Resolve(c.Window)
	states, err := set.Join(in, c.Series()...)
	if err != nil {
		return Finding{}, err
	}
	if len(states) == 0 {
		return inconclusive(0, "%s were never known together inside the window", strings.Join(c.Series(), ", ")), nil
	}
	var best *series.JointState
	samples := 0
	for i, st := range states {
		if !c.While.Holds(st.Points[1].Value) {
			continue
		}
		samples++
		if best == nil || st.Points[0].Value.Num > best.Points[0].Value.Num {
			best = &states[i]
		}
	}
	if best == nil {
		return inconclusive(0, "%s was never seen inside the window", c.While), nil
	}
	return extremumFinding(set, in, c, best, samples), nil
}

func extremumFinding(set *series.Set, in series.Interval, c Extremum, best *series.JointState, samples int) Finding {
	value := best.Points[0].Value.Num
	at := best.T
	f := Finding{Status: Held, Observed: fmt.Sprintf("%.6g", value), Samples: samples, At: &at, Objects: distinctRefs(best.Points)}
	f.Values = Floats(value)
	if value != c.Want {
		f.Status = Broken
		f.Why = fmt.Sprintf("%s reached %.6g while %s", c.Of, value, c.While)
		if value < c.Want {
			f.Why = fmt.Sprintf("%s never passed %.6g while %s; %.6g was predicted", c.Of, value, c.While, c.Want)
		}
	}
	if c.First != nil {
		companion := best.Points[2].Value.Num
		f.Observed = fmt.Sprintf("%.6g, first at %.6g %s", value, companion, c.First.Unit)
		f.Values = Floats(value, companion)
		if f.Status == Held && companion != c.First.Want {
			f.Status = Broken
			f.Why = fmt.Sprintf("%s was first reached at %.6g %s", c.Of, companion, c.First.Unit)
		}
	}
	if value > c.Want && c.isCertain(set, in, best) {
		return f // a gap cannot undo an observed violation
	}
	return checkGaps(set, in, false, f, c.Series()...)
}

// isCertain reports whether the value and the condition coincided regardless of watch gaps. During
// a gap in either series, its real state may have differed from the recorded one.
func (c Extremum) isCertain(set *series.Set, in series.Interval, st *series.JointState) bool {
	for i, name := range []string{c.Of, c.While.Series} {
		s, err := set.Get(name)
		if err != nil || obscuringGap(set, s, in, st.Points[i]) != nil {
			return false
		}
		for _, g := range set.GapsOf(s.Resources, series.Interval{From: st.T, To: st.T}) {
			if !g.Lossless || straddles(g, s, in) {
				return false
			}
		}
	}
	return true
}

func distinctRefs(points []series.Point) []string {
	var out []string
	for _, p := range points {
		if p.Ref != "" && !slices.Contains(out, p.Ref) {
			out = append(out, p.Ref)
		}
	}
	return out
}
