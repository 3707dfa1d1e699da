package upgradeidle

import (
	"fmt"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// A probeResponse describes what happened to one Rollout in a script step, and reports whether it was
// predicted.
type probeResponse func(m rolloutPrediction, r *recordingIndex, in series.Interval) (observed string, ok bool)

// probeCheck checks how every testable Rollout responds to one script step after the last upgrade.
func (k *predictor) probeCheck(step, text string, values []series.Value, reads []string, holds probeResponse) judge.Custom {
	return judge.Custom{
		Text: text, Values: values, Reads: reads, Window: runner.StepWindow(step),
		Judge: func(set *series.Set, in series.Interval) (judge.Finding, error) {
			return k.judgeProbe(set, in, holds), nil
		},
	}
}

func (k *predictor) judgeProbe(set *series.Set, in series.Interval, holds probeResponse) judge.Finding {
	r, t := newRecordingIndex(set), &tally{}
	if gap := describeLossyGap(set, in); gap != "" {
		return judge.Inconclusivef("%s", gap)
	}
	for _, c := range k.predictions {
		known := r.observe(c.InventoryEntry, in).existed
		observed, ok := holds(c, r, in)
		switch {
		case c.isUntestable() || !known:
			t.unclear = append(t.unclear, c.Key()+" could not be tested")
		case ok:
			t.held++
		default:
			t.broken = append(t.broken, c.Key()+": "+observed)
		}
	}
	return t.finding(len(k.predictions))
}

// probeClaims claims that reapplying, scaling and promoting still work after the last upgrade.
func (k *predictor) probeClaims() []judge.Claim {
	restarted, degraded, except := 0, 0, ""
	for _, m := range k.predictions {
		if m.onReapply.Reason != "" && !m.isUntestable() {
			restarted++
		}
		if m.final.IsSpecRejected() {
			degraded, except = degraded+1, ", except Degraded Rollouts"
		}
	}
	untouched, all := k.tested()-restarted, effectSeries()
	reapply := k.probeCheck(stepReapply, fmt.Sprintf("%d untouched, %d restarted", untouched, restarted),
		judge.IntsToValues(untouched, restarted), all, rolloutPrediction.wasReapplied)
	scale := k.probeCheck(stepScale, "1 more pod each"+except, judge.IntsToValues(degraded), all, rolloutPrediction.wasScaledUp)
	promote := k.probeCheck(stepPromote, "all Healthy"+except, judge.IntsToValues(degraded),
		[]string{seriesPhase, seriesHash, seriesStable}, rolloutPrediction.wasPromoted)
	last := groupOf(k.upgrades[len(k.upgrades)-1].to)
	unchanged := runner.AppendSourceRefs(nil, last.NoEffectSourceRefs()...)
	return []judge.Claim{
		claim("apply again", "Reapplying manifests afterwards",
			"reapplying the manifests under the new controller creates no new revision", reapply, unchanged...),
		claim("scale", "Scaling afterwards",
			"adding a replica under the new controller creates one pod and no new revision", scale, unchanged...),
		claim("promote", "Promotion afterwards",
			"the new controller can promote every Rollout", promote, last.Basis(rollouts.RuleShouldFullPromote).String()),
	}
}

// wasReapplied reports whether applying the Rollout's manifest again had the predicted effect.
func (m rolloutPrediction) wasReapplied(r *recordingIndex, in series.Interval) (observed string, ok bool) {
	got := r.observe(m.InventoryEntry, in)
	delete(got.changes, seriesGeneration) // the write may add or remove fields that only one release knows
	return fmt.Sprintf("was predicted to be %s: %s", m.onReapply.Effect, got), got.matches(m.onReapply.Effect)
}

// wasScaledUp reports whether adding one replica created one pod and no new revision.
func (m rolloutPrediction) wasScaledUp(r *recordingIndex, in series.Interval) (observed string, ok bool) {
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

// wasPromoted reports whether the Rollout ended Healthy and fully promoted. A Rollout with an invalid
// spec must end Degraded instead, and one with spec.paused always passes.
func (m rolloutPrediction) wasPromoted(r *recordingIndex, in series.Interval) (observed string, ok bool) {
	at := func(name string) string {
		p, _ := r.of(name, m.Key()).At(in.To)
		return p.Value.Text
	}
	if m.final.IsSpecRejected() {
		return "final phase is " + at(seriesPhase), at(seriesPhase) == rollouts.PhaseDegraded
	}
	return "final phase is " + at(seriesPhase), m.isSpecPaused() || at(seriesPhase) == "Healthy" && at(seriesHash) == at(seriesStable)
}
