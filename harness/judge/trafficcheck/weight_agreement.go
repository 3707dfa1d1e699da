package trafficcheck

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/plural"
)

// WeightAgreementCheck checks that a canary's traffic weight is the same in the Rollout status, the
// VirtualService, the route that istiod delivered, and the share of responses. Each may lag behind
// the previous one by a limit. A longer difference fails the check unless the recording shows its
// cause.
type WeightAgreementCheck struct {
	RequestTarget
	// RolloutStatusSeries, VirtualServiceSeries and DeliveredSeries name the weight's series, in percent, for
	// the Rollout status, the VirtualService and istiod. An empty name skips that hop.
	RolloutStatusSeries, VirtualServiceSeries, DeliveredSeries string
	// IntendedSeries names the series that responses are compared with, in percent. It defaults to
	// DeliveredSeries. Set it if other routes also reach the version, as when a canary has become
	// stable.
	IntendedSeries string
	// TargetSeries names the series that track which pods the route's destinations select.
	// Responses may lag behind a change in one of them, as they do behind a weight change.
	TargetSeries []string
	// Limits sets how long a weight change may take to pass from the Rollout status to the
	// VirtualService, from there to istiod's clients, and from there to responses.
	Limits LagLimits
	// SlidingWindow is the sliding window in which a share is counted; the default is 1 s. For weights
	// between 0 and 100 it is also the time resolution of a disagreement.
	SlidingWindow time.Duration
	// ConfidenceLevel is the confidence level over all windows (Bonferroni correction). It defaults to
	// DefaultConfidenceLevel.
	ConfidenceLevel float64
	// TargetsResolvableWhen is an optional condition that holds while the client can resolve every target of
	// its route, for example while the DestinationRule has the subset.
	TargetsResolvableWhen *judge.Cond
	Window                series.Window
}

// LagLimits holds the maximum time that a traffic weight change may take from the Rollout status to
// the VirtualService, from there to istiod's clients, and from there to the responses.
type LagLimits struct{ StatusToVirtualService, VirtualServiceToClient, ClientToResponses time.Duration }

// Names of the pairs of stages between which a traffic weight can differ, for Disagreement.DisagreeingSources.
const (
	betweenStatusAndStored    = "status and VirtualService"
	betweenStoredAndDelivered = "VirtualService and istiod"
	betweenDeliveredAndServed = "istiod and answers"
)

func (c WeightAgreementCheck) Series() []string {
	out := judge.NonEmpty(c.RolloutStatusSeries, c.VirtualServiceSeries, c.DeliveredSeries, c.IntendedSeries)
	out = append(out, c.TargetSeries...)
	if c.TargetsResolvableWhen != nil {
		out = append(out, c.TargetsResolvableWhen.Series)
	}
	return out
}

func (c WeightAgreementCheck) intendedSeries() string {
	return cmp.Or(c.IntendedSeries, c.DeliveredSeries)
}

func (c WeightAgreementCheck) Predicted() string {
	return fmt.Sprintf("no unexplained mismatch longer than %s (VirtualService), %s (istiod) or %s (responses)",
		judge.FormatSeconds(c.Limits.StatusToVirtualService), judge.FormatSeconds(c.Limits.VirtualServiceToClient),
		judge.FormatSeconds(c.Limits.ClientToResponses))
}

func (c WeightAgreementCheck) Expected() []series.Value {
	return judge.DurationValues(c.Limits.StatusToVirtualService, c.Limits.VirtualServiceToClient, c.Limits.ClientToResponses)
}

func (c WeightAgreementCheck) Eval(set *series.Set) (judge.Finding, error) {
	for _, name := range c.Series() {
		if _, _, early, err := judge.ResolveSeries(set, name, c.Window); err != nil || early != nil {
			return ptr.Deref(early, judge.Finding{}), err
		}
	}
	in, early := resolveRequestWindow(set, c.Client, c.Window)
	if early != nil {
		return *early, nil
	}
	w := &agreementEvaluator{WeightAgreementCheck: c, set: set, in: in}
	if err := w.comparePair(c.RolloutStatusSeries, c.VirtualServiceSeries, betweenStatusAndStored,
		c.Limits.StatusToVirtualService, w.unwrittenCause); err != nil {
		return judge.Finding{}, err
	}
	if err := w.comparePair(c.VirtualServiceSeries, c.DeliveredSeries, betweenStoredAndDelivered,
		c.Limits.VirtualServiceToClient, w.undeliveredCause); err != nil {
		return judge.Finding{}, err
	}
	if c.intendedSeries() != "" {
		if err := w.compareResponses(); err != nil {
			return judge.Finding{}, err
		}
	}
	return w.finding(), nil
}

// agreementEvaluator evaluates a WeightAgreementCheck check on one recording and collects the periods in
// which the weights differ.
type agreementEvaluator struct {
	WeightAgreementCheck
	set *series.Set
	in  series.Interval
	out []judge.Disagreement
	// windows counts the sliding windows that were compared, and due counts their requests.
	windows int
	due     int64
}

func (w *agreementEvaluator) finding() judge.Finding {
	f := judge.Finding{Status: judge.StatusHeld, Observed: fmt.Sprintf("no mismatch in %d requests", w.due),
		Values: int64Values(w.due), SampleCount: int(w.due)}
	slices.SortStableFunc(w.out, func(a, b judge.Disagreement) int { return cmp.Compare(a.Interval.From, b.Interval.From) })
	f.Disagreements = w.out
	unexplained := 0
	for i, d := range w.out {
		if d.Explained {
			continue
		}
		unexplained++
		if unexplained == 1 {
			f.Status, f.DecidedAt = judge.StatusBroken, &w.out[i].Interval.From
			f.Reason = fmt.Sprintf("%s disagreed for %s, and the recording shows no cause", d.DisagreeingSources,
				judge.FormatSeconds(d.Interval.To-d.Interval.From))
		}
	}
	if n := len(w.out); n > 0 {
		f.Observed = fmt.Sprintf("%s, %d unexplained", plural.Count(n, "disagreement"), unexplained)
		f.Values = judge.IntsToValues(n, unexplained)
		if n == 1 { // an isolated disagreement is a category of its own in comparisons
			f.Values[0] = series.Text("isolated")
		}
	}
	if unexplained > 0 {
		return f // a watch gap would have been reported as the cause, so none overlaps
	}
	if w.windows == 0 && w.intendedSeries() != "" {
		f = judge.Inconclusivef("client %s sent no requests while the weight was known", w.Client)
		f.SampleCount = int(w.due)
		return f
	}
	// A gap in the watch of the Rollout or the VirtualService can hide a disagreement. An outage of the
	// stream from istiod causes a disagreement and hides none.
	f = judge.CheckGaps(w.set, w.in, false, f, judge.NonEmpty(w.RolloutStatusSeries, w.VirtualServiceSeries)...)
	return checkTrafficGaps(w.set, w.Client, w.in, f)
}

// comparePair records each period in which series a and b differ for longer than limit.
func (w *agreementEvaluator) comparePair(a, b, between string, limit time.Duration, cause func(series.Interval,
	[]series.JointState) string) error {
	if a == "" || b == "" {
		return nil
	}
	states, err := w.set.Join(w.in, a, b)
	if err != nil {
		return err
	}
	for i := 0; i < len(states); {
		n := i
		for n < len(states) && states[n].Points[0].Value != states[n].Points[1].Value {
			n++
		}
		if n == i {
			i++
			continue
		}
		if at := (series.Interval{From: states[i].Since, To: states[n-1].Until}); at.To-at.From > limit {
			w.add(between, at, cause(at, states[i:n]), nil)
		}
		i = n
	}
	return nil
}

func (w *agreementEvaluator) add(between string, at series.Interval, cause string, answered *judge.ShareEstimate) {
	w.out = append(w.out, judge.Disagreement{
		DisagreeingSources: between, FromSec: judge.RoundSeconds(at.From), DurationSec: judge.RoundSeconds(at.To - at.From),
		Ongoing:             at.To >= w.in.To,
		RolloutStatusWeight: w.weightAt(w.RolloutStatusSeries, at.From), VirtualServiceWeight: w.weightAt(w.VirtualServiceSeries, at.From),
		DeliveredWeight: w.weightAt(w.DeliveredSeries, at.From),
		IntendedWeight:  w.weightAt(w.IntendedSeries, at.From),
		ServedShare:     answered, Cause: cause, Explained: cause != judge.CauseUnexplained, Interval: at,
	})
}

// weightAt returns the value of a series at a time, or nil if it has none.
func (w *agreementEvaluator) weightAt(name string, at time.Duration) *float64 {
	if p, ok := w.pointAt(name, at); ok {
		return &p.Value.Num
	}
	return nil
}

// pointAt returns the named series' point at a time, or false if the series or the point is missing.
func (w *agreementEvaluator) pointAt(name string, at time.Duration) (series.Point, bool) {
	s, err := w.set.Get(name)
	if err != nil {
		return series.Point{}, false
	}
	return s.At(at)
}

// firstGap returns the series' first gap in the interval, or nil.
func (w *agreementEvaluator) firstGap(name string, at series.Interval) *series.Gap {
	s, err := w.set.Get(name)
	if err != nil {
		return nil
	}
	for _, g := range w.set.GapsOf(s.Resources, at) {
		return &g
	}
	return nil
}

// watchGapCause returns the cause to report if the recorder's own watch was interrupted, or "".
func (w *agreementEvaluator) watchGapCause(at series.Interval, names ...string) string {
	for _, name := range names {
		if g := w.firstGap(name, at); g != nil {
			return fmt.Sprintf("unknown: the %s was interrupted for %s", g.Source(), judge.FormatSeconds(g.To-g.From))
		}
	}
	return ""
}

// unwrittenCause explains why the VirtualService differs from the Rollout status.
func (w *agreementEvaluator) unwrittenCause(at series.Interval, states []series.JointState) string {
	if why := w.watchGapCause(at, w.RolloutStatusSeries, w.VirtualServiceSeries); why != "" {
		return why
	}
	status, stored := states[0].Points[0], states[0].Points[1]
	if newer(stored, status) {
		return "controller has not written the status"
	}
	return "controller has not written the VirtualService"
}

// newer reports whether a came after b. It uses resourceVersions if both points have one.
func newer(a, b series.Point) bool {
	if a.ResourceVersion != 0 && b.ResourceVersion != 0 {
		return a.ResourceVersion > b.ResourceVersion
	}
	return a.Time > b.Time
}

// undeliveredCause explains why the delivered weight differs from the stored one.
func (w *agreementEvaluator) undeliveredCause(at series.Interval, states []series.JointState) string {
	if why := w.watchGapCause(at, w.VirtualServiceSeries); why != "" {
		return why
	}
	if g := w.firstGap(w.DeliveredSeries, at); g != nil {
		return fmt.Sprintf("not delivered: xDS stream from istiod was down for %s", judge.FormatSeconds(g.To-g.From))
	}
	if newer(states[0].Points[1], states[0].Points[0]) {
		return judge.CauseUnexplained // istiod delivered a weight that was never stored
	}
	delivered := states[0].Points[1].Value
	for _, st := range states[1:] {
		if st.Points[1].Value == delivered {
			continue
		}
		if !w.wasStored(st.Points[1].Value, st.Since) {
			return judge.CauseUnexplained
		}
		return fmt.Sprintf("not delivered: istiod was behind and delivered older weights for %s", judge.FormatSeconds(at.To-at.From))
	}
	return fmt.Sprintf("not delivered: istiod delivered nothing for %s", judge.FormatSeconds(at.To-at.From))
}

// wasStored reports whether the VirtualService had weight v at or before the given time.
func (w *agreementEvaluator) wasStored(v series.Value, before time.Duration) bool {
	s, err := w.set.Get(w.VirtualServiceSeries)
	return err == nil && slices.ContainsFunc(s.Points, func(p series.Point) bool { return p.Time <= before && p.Value == v })
}

// MeasureWeightDelays returns the delay of each change of written, whose values are texts. Each of
// delivered holds the values that one proxy had. end is the end of the recording.
func MeasureWeightDelays(route string, written *series.Series, delivered []*series.Series, end time.Duration) (out []judge.WeightDelay) {
	in := series.Interval{From: written.Points[0].Time, To: end}
	for _, change := range changesOf(written, in) {
		out = append(out, judge.WeightDelay{Route: route, Weights: change.Value.Text, AtSec: judge.RoundSeconds(change.Time), Seconds: new(0.0)})
	}
	for _, proxy := range delivered {
		matches := matchChanges(written, proxy, in, end)
		var arrival *time.Duration // of this change or a later one
		for i := len(matches) - 1; i >= 0; i-- {
			m := matches[i]
			if had, _ := proxy.At(m.change.Time); had.Value == m.change.Value {
				arrival = &m.change.Time
			} else if m.arrived {
				arrival = &m.at.Time
			}
			if arrival == nil {
				out[i].Seconds = nil
			} else if out[i].Seconds != nil {
				*out[i].Seconds = max(*out[i].Seconds, judge.RoundSeconds(*arrival-m.change.Time))
			}
		}
	}
	return out
}
