package upgradenoop

import (
	"cmp"
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
)

// maxListedNames limits how many Rollouts a message names.
const mostNamed = 10

func named(names []string) string {
	if len(names) > mostNamed {
		return strings.Join(names[:mostNamed], ", ") + fmt.Sprintf(" and %d more", len(names)-mostNamed)
	}
	return strings.Join(names, ", ")
}

// tally combines per-Rollout results into one finding. A broken result takes precedence over an
// inconclusive one.
type tally struct {
	held            int
	broken, unclear []string
	refs            []string
}

func (t *tally) finding(total int) judge.Finding {
	f := judge.Finding{Status: judge.Held, Observed: fmt.Sprintf("%d of %d", t.held, total), Samples: t.held + len(t.broken), Objects: t.refs}
	switch {
	case len(t.broken) > 0:
		f.Status, f.Why = judge.Broken, named(t.broken)
	case len(t.unclear) > 0:
		f.Status, f.Why = judge.Inconclusive, named(t.unclear)
	case total == 0:
		return judge.Untold("there is no Rollout")
	}
	return f
}

// describeLossyGap describes a watch gap that could hide a change in the interval, or returns "".
func cut(set *series.Set, in series.Interval) string {
	for _, g := range set.GapsOf([]string{rolloutResource, setResource, podResource}, in) {
		if !g.Lossless {
			return fmt.Sprintf("the %s was cut from %.3f s to %.3f s, which could hide a change", g.Source(), g.From.Seconds(), g.To.Seconds())
		}
	}
	return ""
}

// loadedCheck checks that every manifest was parsed and accepted by the API server.
type loaded struct{ *key }

func (c loaded) Predicted() string {
	n := len(c.Inventory.Problems)
	for _, m := range c.Inventory.Members {
		if m.Flawed {
			n++
		}
	}
	if n > 0 {
		return fmt.Sprintf("all but %d", n)
	}
	return "everything"
}
func (loaded) Series() []string { return []string{seriesRejected} }

func (c loaded) Eval(set *series.Set) (judge.Finding, error) {
	in, ok := set.Resolve(series.Window{From: stepDeploy, To: stepDeploy})
	if !ok {
		return judge.Untold("the script did not reach the end of %q", stepDeploy), nil
	}
	rejected, err := set.Get(seriesRejected)
	if err != nil {
		return judge.Finding{}, err
	}
	var texts []string
	for _, p := range c.Inventory.Problems {
		texts = append(texts, p.String())
	}
	for _, p := range rejected.Changes(in) {
		texts = append(texts, p.Value.Text)
	}
	if len(texts) == 0 {
		return judge.Finding{Status: judge.Held, Observed: "everything", Samples: len(c.Inventory.Members)}, nil
	}
	f := judge.Untold("%s", named(texts))
	f.Observed, f.Detail = fmt.Sprintf("%d problems", len(texts)), &judge.Table{Title: "Problems of the fleet", Head: []string{"what"}}
	for _, text := range texts {
		f.Detail.Rows = append(f.Detail.Rows, []string{text})
	}
	return f, nil
}

// idleCheck checks that each Rollout is in its expected phase when the old controller stops.
type still struct{ *key }

func (c still) Predicted() string {
	return fmt.Sprintf("%d of %d", c.tested(), len(c.fates))
}
func (still) Series() []string { return []string{seriesPhase} }

func (c still) Eval(set *series.Set) (judge.Finding, error) {
	in, ok := set.Resolve(series.Window{From: c.legs[0].step(stepStop), To: c.legs[0].step(stepStop)})
	if !ok {
		return judge.Untold("the script did not reach the end of the first version"), nil
	}
	r, t := newReader(set), &tally{}
	for _, m := range c.fates {
		phase, _ := r.of(seriesPhase, m.Key()).At(in.From)
		switch got := phase.Value.Text; {
		case got == phaseOf(m.Member):
			t.held++
		case m.doubtful():
			t.unclear = append(t.unclear, fmt.Sprintf("%s (%s): %s", m.Key(), m.Place, m.Doubt))
		case got == "":
			t.unclear = append(t.unclear, fmt.Sprintf("%s (%s) is not there", m.Key(), m.Place))
		default:
			t.unclear = append(t.unclear, fmt.Sprintf("%s (%s) is %s, expected %s", m.Key(), m.Place, got, phaseOf(m.Member)))
		}
	}
	return t.finding(len(c.fates)), nil
}

func phaseOf(m Member) string {
	if m.Paused || m.frozen() {
		return "Paused"
	}
	return "Healthy"
}

// crdAcceptanceCheck checks that the new CRDs accept every manifest that the old ones accepted.
type accepted struct {
	*key
	leg
}

func (c accepted) Predicted() string {
	if len(c.untested()) > 0 {
		return "all that can be tested"
	}
	return "all"
}
func (accepted) Series() []string { return []string{seriesRejected} }

func (c accepted) Eval(set *series.Set) (judge.Finding, error) {
	in, ok := set.Resolve(series.Window{From: c.step(stepCRDs), To: c.step(stepAccept)})
	if !ok {
		return judge.Untold("the script did not reach the end of %q", c.step(stepAccept)), nil
	}
	s, err := set.Get(seriesRejected)
	if err != nil {
		return judge.Finding{}, err
	}
	var lines []string
	for _, p := range s.Changes(in) {
		lines = append(lines, p.Value.Text)
	}
	if len(lines) == 0 {
		return judge.Finding{Status: judge.Held, Observed: "all", Samples: 1}, nil
	}
	return judge.Finding{Status: judge.Broken, Observed: fmt.Sprintf("%d rejected", len(lines)), Why: named(lines), Samples: len(lines)}, nil
}

// effectCheck checks that an upgrade has the predicted effect on each of the given Rollouts.
type members struct {
	*key
	of  []course
	leg int
}

func (c members) Predicted() string {
	if len(c.of) == 1 {
		return c.of[0].predicted(c.leg)
	}
	return predicted(c.of, c.leg)
}

func (members) Series() []string {
	return append([]string{seriesSet, seriesSetSpec, seriesSetSize, seriesDeadline, seriesPod, seriesRuns, seriesSelector, seriesRoutes, seriesSubsets}, kept...)
}

// Results for a Rollout in addition to the rollouts.Effect values.
const (
	untested  = "not tested"
	otherwise = "otherwise"
)

// predicted returns the predicted effect of an upgrade on the Rollout.
func (c course) predicted(leg int) string {
	if c.doubtful() {
		return untested
	}
	return string(c.legs[leg].Effect)
}

// summarizePredictions counts the predicted effects, as in "20 untouched, 3 redeployed, 1 not
// tested".
func predicted(of []course, leg int) string {
	n := map[string]int{}
	for _, c := range of {
		n[c.predicted(leg)]++
	}
	return counted(n)
}

func counted(n map[string]int) string {
	var out []string
	for _, what := range []string{
		string(rollouts.Untouched), string(rollouts.Rewritten), string(rollouts.Restarted), string(rollouts.Redeployed), string(rollouts.Reverted),
		string(rollouts.Degraded), string(rollouts.Recovered), otherwise, untested,
	} {
		if n[what] > 0 {
			out = append(out, fmt.Sprintf("%d %s", n[what], what))
		}
	}
	return strings.Join(out, ", ")
}

func (c members) Eval(set *series.Set) (judge.Finding, error) {
	in, ok := set.Resolve(c.window(c.legs[c.leg]))
	if !ok {
		return judge.Untold("the script did not reach the end of %q", c.legs[c.leg].step(stepWatch)), nil
	}
	r, t := newReader(set), &tally{}
	last := ""
	for _, m := range c.of {
		_, last = c.judge(set, r, m, in, t)
	}
	f := t.finding(len(c.of))
	if len(c.of) == 1 {
		f.Observed = last
	}
	return f, nil
}

// judge compares one Rollout with its prediction and adds the result to t. It returns the result
// and a description of what was observed.
func (c members) judge(set *series.Set, r *reader, m course, in series.Interval, t *tally) (found, saw string) {
	want := m.legs[c.leg]
	got := r.observe(m.Member, in)
	gap := cut(set, in)
	switch {
	case m.doubtful():
		t.unclear = append(t.unclear, fmt.Sprintf("%s (%s): %s", m.Key(), m.Place, m.Doubt))
		return untested, untested
	case !got.known:
		t.unclear = append(t.unclear, fmt.Sprintf("%s (%s) is not there", m.Key(), m.Place))
		return untested, "is not there"
	case got.is(want.Effect) && gap == "":
		t.held++
		if want.Effect == rollouts.Untouched {
			return string(want.Effect), got.String()
		}
		return string(want.Effect), fmt.Sprintf("%s: %s", want.Effect, got)
	case gap != "" && !(want.Effect == rollouts.Untouched && got.touched()):
		t.unclear = append(t.unclear, m.Key()+": "+gap)
		return untested, got.String()
	}
	t.broken = append(t.broken, fmt.Sprintf("%s (%s) was predicted to be %s: %s", m.Key(), m.Place, want.Effect, got))
	t.refs = append(t.refs, got.refs...)
	return otherwise, got.String()
}

// summaryCheck checks all Rollouts together. Its finding has a table of those that were affected or
// could not be tested.
type whole struct {
	*key
	leg int
}

func (c whole) Predicted() string { return predicted(c.fates, c.leg) }
func (whole) Series() []string    { return members{}.Series() }

func (c whole) Eval(set *series.Set) (judge.Finding, error) {
	in, ok := set.Resolve(c.window(c.legs[c.leg]))
	if !ok {
		return judge.Untold("the script did not reach the end of %q", c.legs[c.leg].step(stepWatch)), nil
	}
	r, t, n := newReader(set), &tally{}, map[string]int{}
	every := members{c.key, c.fates, c.leg}
	detail := &judge.Table{Head: []string{"rollout", "features", "predicted", "observed", "why", "what to do"}}
	var unclear [][]string // listed after the affected Rollouts
	for _, m := range c.fates {
		found, saw := every.judge(set, r, m, in, t)
		n[found]++
		row := []string{m.Key(), strings.Join(m.Features, ", "), m.predicted(c.leg), saw, cmp.Or(m.Doubt, m.legs[c.leg].Why), m.advice(c.leg)}
		switch found {
		case string(rollouts.Untouched):
		case untested:
			unclear = append(unclear, row)
		default:
			detail.Rows = append(detail.Rows, row)
		}
	}
	detail.Rows = append(detail.Rows, unclear...)
	f := t.finding(len(c.fates))
	f.Observed = counted(n)
	detail.Title = fmt.Sprintf("Rollouts, %s: %s", c.legs[c.leg].step("by"), f.Observed)
	f.Detail = detail
	return f, nil
}

// writeCountCheck checks that the controller does not repeatedly write unaffected Rollouts.
type writes struct {
	*key
	leg int
}

func (writes) Predicted() string { return fmt.Sprintf("at most %d", mostWrites) }
func (writes) Series() []string  { return []string{seriesWrites} }

func (c writes) Eval(set *series.Set) (judge.Finding, error) {
	in, ok := set.Resolve(c.window(c.legs[c.leg]))
	if !ok {
		return judge.Untold("the script did not reach the end of %q", c.legs[c.leg].step(stepWatch)), nil
	}
	r, t := newReader(set), &tally{}
	most, total := 0, 0
	for _, m := range c.fates {
		got := r.observe(m.Member, in)
		if m.doubtful() || !got.known || got.touched() {
			continue
		}
		total++
		most = max(most, got.writes)
		if got.writes > mostWrites {
			t.broken = append(t.broken, fmt.Sprintf("%s was written %d times", m.Key(), got.writes))
			continue
		}
		t.held++
	}
	f := t.finding(total)
	if f.Status != judge.Inconclusive {
		f.Observed = fmt.Sprintf("at most %d", most)
	}
	return f, nil
}
