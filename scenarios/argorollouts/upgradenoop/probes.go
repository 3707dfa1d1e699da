package upgradenoop

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
)

// probe evaluates a condition for every testable Rollout within one step.
func (k *key) probe(set *series.Set, step string, holds func(c course, r *reader, in series.Interval) (string, bool)) judge.Finding {
	in, ok := set.Resolve(series.Window{From: step, To: step})
	if !ok {
		return judge.Untold("the script did not reach the end of %q", step)
	}
	r, t := newReader(set), &tally{}
	if gap := cut(set, in); gap != "" {
		return judge.Untold("%s", gap)
	}
	for _, c := range k.fates {
		known := r.observe(c.Member, in).known
		saw, ok := holds(c, r, in)
		switch {
		case c.doubtful() || !known:
			t.unclear = append(t.unclear, c.Key()+" could not be asked")
		case ok:
			t.held++
		default:
			t.broken = append(t.broken, c.Key()+": "+saw)
		}
	}
	return t.finding(len(k.fates))
}

// degradedSuffix returns a qualifier for the prediction text if the last release treats any Rollout
// as invalid.
func (k *key) butDegraded() string {
	if slices.ContainsFunc(k.fates, func(c course) bool { return c.end.Invalid() }) {
		return ", but the degraded"
	}
	return ""
}

// reapplyCheck checks that reapplying each manifest has the predicted effect.
type reapplied struct{ *key }

func (c reapplied) Predicted() string {
	n, tested := 0, c.tested()
	for _, m := range c.fates {
		if m.again.Why != "" && !m.doubtful() {
			n++
		}
	}
	return fmt.Sprintf("%d untouched, %d restarted", tested-n, n)
}
func (reapplied) Series() []string { return members{}.Series() }

func (c reapplied) Eval(set *series.Set) (judge.Finding, error) {
	return c.probe(set, stepReapply, func(m course, r *reader, in series.Interval) (string, bool) {
		got := r.observe(m.Member, in)
		delete(got.changes, seriesGeneration) // the write may add or remove fields that only one release knows
		return fmt.Sprintf("was predicted to be %s: %s", m.again.Effect, got), got.is(m.again.Effect)
	}), nil
}

// scaleUpCheck checks that adding one replica creates one pod and no new revision.
type scaled struct{ *key }

func (c scaled) Predicted() string { return "1 pod more each" + c.butDegraded() }
func (scaled) Series() []string    { return members{}.Series() }

func (c scaled) Eval(set *series.Set) (judge.Finding, error) {
	return c.probe(set, stepScale, func(m course, r *reader, in series.Interval) (string, bool) {
		got := r.observe(m.Member, in)
		calm := got.newSets == 0 && len(got.changes[seriesHash])+len(got.changes[seriesRevision]) == 0
		if m.end.Invalid() {
			return got.String(), got.podsMade == 0
		}
		if m.Scaled || m.frozen() || r.updating(m.Member, in) {
			return got.String(), calm
		}
		return got.String(), calm && got.podsMade-got.leaving.made == 1 && got.podsGone == 0 && m.follow(got.leaving)
	}), nil
}

// oldReplicaSetsScaledCorrectly reports whether ReplicaSets in their scale-down delay reacted
// correctly to one more replica: each gains a pod in a blue-green Rollout, and none does in a
// canary (rollout/bluegreen.go:234 and rollout/canary.go:220, v1.8.2).
func (m Member) follow(l leaving) bool {
	if m.Strategy == "blueGreen" {
		return l.sets-l.ended <= l.made && l.made <= l.sets
	}
	return l.made == 0
}

// promoteCheck checks that every Rollout ends Healthy after promotion.
type promoted struct{ *key }

func (c promoted) Predicted() string { return "all Healthy" + c.butDegraded() }
func (promoted) Series() []string    { return []string{seriesPhase, seriesHash, seriesStable} }

func (c promoted) Eval(set *series.Set) (judge.Finding, error) {
	return c.probe(set, stepPromote, func(m course, r *reader, in series.Interval) (string, bool) {
		at := func(name string) string {
			p, _ := r.of(name, m.Key()).At(in.To)
			return p.Value.Text
		}
		if m.end.Invalid() {
			return "ended " + at(seriesPhase), at(seriesPhase) == rollouts.PhaseDegraded
		}
		if m.frozen() {
			return "", true
		}
		return "ended " + at(seriesPhase), at(seriesPhase) == "Healthy" && at(seriesHash) == at(seriesStable)
	}), nil
}
