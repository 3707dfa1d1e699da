package upgradenoop

import (
	"fmt"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
)

// probe evaluates a condition for every testable Rollout within one step.
func (k *predictor) probe(set *series.Set, step string, holds func(c rolloutPrediction, r *recordingIndex,
	in series.Interval) (string, bool)) judge.Finding {
	in, ok := set.ResolveWindow(series.Window{FirstStep: step, LastStep: step})
	if !ok {
		return judge.Inconclusivef("the script did not reach the end of %q", step)
	}
	r, t := newRecordingIndex(set), &tally{}
	if gap := describeLossyGap(set, in); gap != "" {
		return judge.Inconclusivef("%s", gap)
	}
	for _, c := range k.predictions {
		known := r.observe(c.InventoryEntry, in).existed
		observed, ok := holds(c, r, in)
		switch {
		case c.isUntestable() || !known:
			t.unclear = append(t.unclear, c.Key()+" could not be asked")
		case ok:
			t.held++
		default:
			t.broken = append(t.broken, c.Key()+": "+observed)
		}
	}
	return t.finding(len(k.predictions))
}

// degradedSuffix returns a qualifier for the prediction text if the last release treats any Rollout
// as invalid.
func (k *predictor) degradedSuffix() string {
	if k.degraded() > 0 {
		return ", but the degraded"
	}
	return ""
}

// degraded counts the Rollouts that are predicted to end with an invalid spec.
func (k *predictor) degraded() (n int) {
	for _, c := range k.predictions {
		if c.final.IsSpecRejected() {
			n++
		}
	}
	return n
}

// reapplyCheck checks that reapplying each manifest has the predicted effect.
type reapplyCheck struct{ *predictor }

func (c reapplyCheck) Expected() []series.Value { return judge.IntsToValues(c.predictedCounts()) }

func (c reapplyCheck) Predicted() string {
	untouched, restarted := c.predictedCounts()
	return fmt.Sprintf("%d untouched, %d restarted", untouched, restarted)
}

func (c reapplyCheck) predictedCounts() (untouched, restarted int) {
	n, tested := 0, c.tested()
	for _, m := range c.predictions {
		if m.onReapply.Reason != "" && !m.isUntestable() {
			n++
		}
	}
	return tested - n, n
}
func (reapplyCheck) Series() []string { return effectCheck{}.Series() }

func (c reapplyCheck) Eval(set *series.Set) (judge.Finding, error) {
	return c.probe(set, stepReapply, func(m rolloutPrediction, r *recordingIndex, in series.Interval) (string, bool) {
		got := r.observe(m.InventoryEntry, in)
		delete(got.changes, seriesGeneration) // the write may add or remove fields that only one release knows
		return fmt.Sprintf("was predicted to be %s: %s", m.onReapply.Effect, got), got.matches(m.onReapply.Effect)
	}), nil
}

// scaleUpCheck checks that adding one replica creates one pod and no new revision.
type scaleUpCheck struct{ *predictor }

func (c scaleUpCheck) Predicted() string        { return "1 pod more each" + c.degradedSuffix() }
func (c scaleUpCheck) Expected() []series.Value { return judge.IntsToValues(c.degraded()) }
func (scaleUpCheck) Series() []string           { return effectCheck{}.Series() }

func (c scaleUpCheck) Eval(set *series.Set) (judge.Finding, error) {
	return c.probe(set, stepScale, func(m rolloutPrediction, r *recordingIndex, in series.Interval) (string, bool) {
		got := r.observe(m.InventoryEntry, in)
		unchanged := got.newSets == 0 && len(got.changes[seriesHash])+len(got.changes[seriesRevision]) == 0
		if m.final.IsSpecRejected() {
			return got.String(), got.podsCreated == 0
		}
		if m.Autoscaled || m.isSpecPaused() || r.wasUpdating(m.InventoryEntry, in) {
			return got.String(), unchanged
		}
		return got.String(), unchanged && got.podsCreated-got.scalingDown.made == 1 && got.podsDeleted == 0 &&
			m.oldReplicaSetsScaledCorrectly(got.scalingDown)
	}), nil
}

// oldReplicaSetsScaledCorrectly reports whether ReplicaSets in their scale-down delay reacted
// correctly to one more replica: each gains a pod in a blue-green Rollout, and none does in a
// canary (rollout/bluegreen.go:234 and rollout/canary.go:220, v1.8.2).
func (m InventoryEntry) oldReplicaSetsScaledCorrectly(l scaleDownCounts) bool {
	if m.Strategy == "blueGreen" {
		return l.sets-l.ended <= l.made && l.made <= l.sets
	}
	return l.made == 0
}

// promoteCheck checks that every Rollout ends Healthy after promotion.
type promoteCheck struct{ *predictor }

func (c promoteCheck) Predicted() string        { return "all Healthy" + c.degradedSuffix() }
func (c promoteCheck) Expected() []series.Value { return judge.IntsToValues(c.degraded()) }
func (promoteCheck) Series() []string           { return []string{seriesPhase, seriesHash, seriesStable} }

func (c promoteCheck) Eval(set *series.Set) (judge.Finding, error) {
	return c.probe(set, stepPromote, func(m rolloutPrediction, r *recordingIndex, in series.Interval) (string, bool) {
		at := func(name string) string {
			p, _ := r.of(name, m.Key()).At(in.To)
			return p.Value.Text
		}
		if m.final.IsSpecRejected() {
			return "ended " + at(seriesPhase), at(seriesPhase) == rollouts.PhaseDegraded
		}
		if m.isSpecPaused() {
			return "", true
		}
		return "ended " + at(seriesPhase), at(seriesPhase) == "Healthy" && at(seriesHash) == at(seriesStable)
	}), nil
}
