package kubernetesupgrade

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/k8supgrade"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// Outcomes that reports show for a workload that behaved differently than predicted, and for one
// that is missing from the recording.
const (
	effectUnexpected = "otherwise"
	effectUnknown    = "not told"
)

// upgradeEffects judges whether upgrading one control plane component had the predicted effect, such as
// restarted pods, on each workload of one kind.
type upgradeEffects struct {
	componentUpgrade
	members []InventoryObject
	// minWatchTime is how long every control plane component must keep running after the upgrade.
	// Otherwise unchanged workloads could just mean that a component had stalled.
	minWatchTime time.Duration
}

func (c upgradeEffects) predictedCounts() map[string]int {
	n := map[string]int{}
	for _, m := range c.members {
		n[string(c.predictEffect(m).Effect)]++
	}
	return n
}

func (c upgradeEffects) check() judge.Custom {
	counts := c.predictedCounts()
	return judge.Custom{
		Text: formatCounts(counts), Values: judge.NamedCounts(counts),
		Reads:  []string{seriesPod, seriesSet, seriesRevision, seriesGeneration + " " + c.members[0].Kind},
		Window: series.Window{FirstStep: c.step(stepStart), LastStep: c.step(stepWatch)}, Judge: c.judge,
	}
}

// predictedEffect returns the predicted outcome for an object in the form that a gate reports.
func predictedEffect(m InventoryObject, want k8supgrade.Outcome) judge.ObjectEffect {
	out := judge.ObjectEffect{Kind: m.Kind, Name: m.Key(), Severity: judge.SeverityChanged, Effect: string(want.Effect),
		Cause: want.Reason, Remedy: want.Advice}
	switch want.Effect {
	case k8supgrade.Untouched:
		out.Severity = judge.SeverityUntouched
	case k8supgrade.PodsRestarted:
		out.Severity = judge.SeverityDisrupted
	}
	return out
}

func (c upgradeEffects) judge(set *series.Set, in series.Interval) (judge.Finding, error) {
	if after, ok := set.ResolveWindow(series.Window{FirstStep: c.step(stepWatch), LastStep: c.step(stepWatch)}); ok {
		if why := judge.LivenessProblem(set, after, c.minWatchTime, ""); why != "" {
			return judge.Inconclusivef("%s", why), nil
		}
	}
	for _, g := range set.GapsOf(append(watchedResources(), resourceByKind[c.members[0].Kind]), in) {
		if !g.Lossless && g.To >= in.To { // an earlier gap is harmless: the relist shows what changed
			return judge.Inconclusivef("the %s was interrupted at %.3f s and did not resume, so changes may have been missed",
				g.Source(), g.From.Seconds()), nil
		}
	}
	r, n := newReader(set), map[string]int{}
	detail := &judge.Table{Head: []string{"object", "predicted", "observed", "why", "what to do"}}
	f := judge.Finding{Status: judge.StatusHeld, SampleCount: len(c.members), Detail: detail}
	var broken, missing []string
	for _, m := range c.members {
		want, got := c.predictEffect(m), r.observe(m, in)
		found, effect := string(got.effect()), predictedEffect(m, want)
		switch {
		case !got.known:
			found, effect = effectUnknown, effect.NotTested("the object is missing from the recording")
			missing = append(missing, fmt.Sprintf("%s (%s) is missing from the recording", m.Key(), m.Location))
		case got.effect() != want.Effect || got.podsGone != want.ReplacedPods:
			found, effect = effectUnexpected, effect.Unpredicted(got.String())
			broken = append(broken,
				fmt.Sprintf("%s (%s) was predicted to be %s, but the run showed: %s", m.Key(), m.Location, formatOutcome(want), got))
			f.EvidenceRefs = append(f.EvidenceRefs, got.refs...)
		}
		n[found]++
		detail.Effects = append(detail.Effects, effect)
		if found != string(k8supgrade.Untouched) {
			detail.Rows = append(detail.Rows, []string{m.String(), formatOutcome(want), got.String(), want.Reason, want.Advice})
		}
	}
	f.Observed, f.Values = formatCounts(n), judge.NamedCounts(n)
	detail.Title = fmt.Sprintf("%s: %s", c.step(c.members[0].Kind+"s after the upgrade to"), f.Observed)
	switch {
	case len(broken) > 0:
		f.Status, f.Reason = judge.StatusBroken, upgrades.FormatNameList(broken)
	case len(missing) > 0:
		f.Status, f.Reason = judge.Inconclusive, upgrades.FormatNameList(missing)
	}
	return f, nil
}
