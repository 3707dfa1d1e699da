package upgradeidle

import (
	"cmp"
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// tally combines the results for individual Rollouts into one finding. One wrong prediction outweighs
// any number of inconclusive results.
type tally struct {
	held            int
	broken, unclear []string
	refs            []string
}

func (t *tally) finding(total int) judge.Finding {
	f := judge.Finding{Status: judge.StatusHeld, Observed: fmt.Sprintf("%d of %d", t.held, total),
		Values:      judge.IntsToValues(t.held, total),
		SampleCount: t.held + len(t.broken), EvidenceRefs: t.refs}
	switch {
	case len(t.broken) > 0:
		f.Status, f.Reason = judge.StatusBroken, upgrades.FormatNameList(t.broken)
	case len(t.unclear) > 0:
		f.Status, f.Reason = judge.Inconclusive, upgrades.FormatNameList(t.unclear)
	case total == 0:
		return judge.Inconclusivef("there are no Rollouts to check")
	}
	return f
}

// describeLossyGap describes a watch gap that could hide a change in the interval, or returns "".
func describeLossyGap(set *series.Set, in series.Interval) string {
	for _, g := range set.GapsOf([]string{rolloutResource, setResource, podResource}, in) {
		if !g.Lossless {
			return fmt.Sprintf("the %s was interrupted from %.3f s to %.3f s, so a change may have been missed", g.Source(),
				g.From.Seconds(), g.To.Seconds())
		}
	}
	return ""
}

func (i *Inventory) loadedCheck() judge.Custom {
	c := upgrades.Loading{Problems: i.Problems, Objects: len(i.Rollouts), Detailed: true}
	for _, m := range i.Rollouts {
		if m.Rejected {
			c.Invalid++
		}
	}
	return c.Check()
}

// idleCheck checks that each Rollout is in its expected phase when the old controller stops.
func (k *predictor) idleCheck() judge.Custom {
	return judge.Custom{
		Text: fmt.Sprintf("%d of %d", k.tested(), len(k.predictions)), Values: judge.IntsToValues(k.tested(), len(k.predictions)),
		Reads: []string{seriesPhase}, Window: runner.StepWindow(k.upgrades[0].step(stepStop)),
		IncompleteReason: "the run ended before the old controller was stopped",
		Judge:            k.judgeIdle,
	}
}

func (k *predictor) judgeIdle(set *series.Set, in series.Interval) (judge.Finding, error) {
	r, t := newRecordingIndex(set), &tally{}
	for _, m := range k.predictions {
		phase, _ := r.of(seriesPhase, m.Key()).At(in.From)
		switch got := phase.Value.Text; {
		case got == expectedPhase(m.InventoryEntry):
			t.held++
		case m.Rejected && got != "":
			reason := m.UntestableReason
			if message, _ := r.of(seriesMessage, m.Key()).At(in.From); strings.HasPrefix(message.Value.Text, "InvalidSpec") {
				reason = "the controller reports " + message.Value.Text
			}
			t.unclear = append(t.unclear, fmt.Sprintf("%s (%s) is %s: %s", m.Key(), m.Location, got, reason))
		case m.isUntestable():
			t.unclear = append(t.unclear, fmt.Sprintf("%s (%s): %s", m.Key(), m.Location, m.UntestableReason))
		case got == "":
			t.unclear = append(t.unclear, fmt.Sprintf("%s (%s) does not exist in the cluster", m.Key(), m.Location))
		default:
			t.unclear = append(t.unclear,
				fmt.Sprintf("%s (%s) is %s, expected %s", m.Key(), m.Location, got, expectedPhase(m.InventoryEntry)))
		}
	}
	return t.finding(len(k.predictions)), nil
}

func expectedPhase(m InventoryEntry) string {
	if m.PausedMidUpdate || m.isSpecPaused() {
		return "Paused"
	}
	return "Healthy"
}

// crdAcceptanceCheck checks that the new CRDs accept every manifest that the old ones accepted.
func (k *predictor) crdAcceptanceCheck(l upgrade) judge.Custom {
	text := "all"
	if len(k.untested()) > 0 {
		text = "all that can be tested"
	}
	return judge.Custom{
		Text: text, Values: judge.IntsToValues(min(1, len(k.untested()))),
		Reads: []string{upgrades.SeriesRejected}, Window: series.Window{FirstStep: l.step(stepCRDs), LastStep: l.step(stepAccept)},
		Judge: judgeRejections,
	}
}

func judgeRejections(set *series.Set, in series.Interval) (judge.Finding, error) {
	s, err := set.Get(upgrades.SeriesRejected)
	if err != nil {
		return judge.Finding{}, err
	}
	var lines []string
	for _, p := range s.Changes(in) {
		lines = append(lines, p.Value.Text)
	}
	if len(lines) == 0 {
		return judge.Finding{Status: judge.StatusHeld, Observed: "all", SampleCount: 1}, nil
	}
	return judge.Finding{Status: judge.StatusBroken, Observed: fmt.Sprintf("%d rejected", len(lines)),
		Values: judge.IntsToValues(len(lines)),
		Reason: upgrades.FormatNameList(lines), SampleCount: len(lines)}, nil
}

// upgradeEffects judges what one upgrade did to some of the Rollouts.
type upgradeEffects struct {
	*predictor
	of           []rolloutPrediction
	upgradeIndex int
}

// effectSeries returns the series that show an effect on a Rollout.
func effectSeries() []string {
	return append([]string{seriesSet, seriesSetSpec, seriesSetSize, seriesDeadline, seriesPod, seriesRuns,
		seriesSelector, seriesRoutes, seriesSubsets}, invariantSeries...)
}

// effectCheck checks that the upgrade has the predicted effect on each Rollout.
func (c upgradeEffects) effectCheck() judge.Custom {
	counts := countPredictions(c.of, c.upgradeIndex)
	text := formatCounts(counts)
	if len(c.of) == 1 {
		text = c.of[0].predicted(c.upgradeIndex)
	}
	return judge.Custom{
		Text: text, Values: judge.NamedCounts(counts),
		Reads: effectSeries(), Window: c.window(c.upgrades[c.upgradeIndex]), Judge: c.judgeEffects,
	}
}

// Results for a Rollout that could not be tested, or on which the upgrade had an effect that was not
// predicted. Stored verdicts and campaigns contain these values.
const (
	untested         = "not tested"
	unexpectedEffect = "otherwise"
)

// predicted returns the predicted effect of an upgrade on the Rollout.
func (c rolloutPrediction) predicted(upgradeIndex int) string {
	if c.isUntestable() {
		return untested
	}
	return string(c.effects[upgradeIndex].Effect)
}

// countPredictions counts the Rollouts with each predicted effect.
func countPredictions(of []rolloutPrediction, upgradeIndex int) map[string]int {
	n := map[string]int{}
	for _, c := range of {
		n[c.predicted(upgradeIndex)]++
	}
	return n
}

func formatCounts(n map[string]int) string {
	text := upgrades.FormatCounts(n, rollouts.EffectUntouched, rollouts.EffectTemplateRewritten,
		rollouts.EffectStepsRestarted, rollouts.EffectRedeployed,
		rollouts.EffectOldReplicaSetReused, rollouts.EffectSpecInvalid, rollouts.EffectSpecValidAgain, unexpectedEffect, untested)
	return strings.Replace(text, unexpectedEffect, "not as predicted", 1)
}

func (c upgradeEffects) judgeEffects(set *series.Set, in series.Interval) (judge.Finding, error) {
	r, t := newRecordingIndex(set), &tally{}
	last := ""
	for _, m := range c.of {
		_, last = c.judge(set, r, m, in, t)
	}
	f := t.finding(len(c.of))
	if len(c.of) == 1 {
		f.Observed, f.Values = last, judge.TextValues(last)
	}
	return f, nil
}

// judge compares one Rollout with its prediction and adds the result to t. It returns the result
// and a description of what was observed.
func (c upgradeEffects) judge(set *series.Set, r *recordingIndex, m rolloutPrediction, in series.Interval, t *tally) (found, observed string) {
	want := m.effects[c.upgradeIndex]
	got := r.observe(m.InventoryEntry, in)
	gap := describeLossyGap(set, in)
	switch {
	case m.isUntestable():
		t.unclear = append(t.unclear, fmt.Sprintf("%s (%s): %s", m.Key(), m.Location, m.UntestableReason))
		return untested, untested
	case !got.existed:
		t.unclear = append(t.unclear, fmt.Sprintf("%s (%s) does not exist in the cluster", m.Key(), m.Location))
		return untested, "is not there"
	case got.matches(want.Effect) && gap == "":
		t.held++
		if want.Effect == rollouts.EffectUntouched {
			return string(want.Effect), got.String()
		}
		return string(want.Effect), fmt.Sprintf("%s: %s", want.Effect, got)
	case gap != "" && !(want.Effect == rollouts.EffectUntouched && got.touched()):
		t.unclear = append(t.unclear, m.Key()+": "+gap)
		return untested, got.String()
	}
	t.broken = append(t.broken, fmt.Sprintf("%s (%s) was predicted to be %s: %s", m.Key(), m.Location, want.Effect, got))
	t.refs = append(t.refs, got.refs...)
	return unexpectedEffect, got.String()
}

// summaryCheck checks all Rollouts together. Its finding has a table of those that were affected or
// could not be tested.
func (c upgradeEffects) summaryCheck() judge.Custom {
	counts := countPredictions(c.of, c.upgradeIndex)
	return judge.Custom{
		Text: formatCounts(counts), Values: judge.NamedCounts(counts),
		Reads: effectSeries(), Window: c.window(c.upgrades[c.upgradeIndex]), Judge: c.judgeSummary,
	}
}

func (c upgradeEffects) judgeSummary(set *series.Set, in series.Interval) (judge.Finding, error) {
	r, t, n := newRecordingIndex(set), &tally{}, map[string]int{}
	detail := &judge.Table{Head: []string{"rollout", "features", "predicted", "observed", "reason", "what to do"}}
	var unclear [][]string // listed after the affected Rollouts
	for _, m := range c.predictions {
		found, observed := c.judge(set, r, m, in, t)
		n[found]++
		detail.Effects = append(detail.Effects, c.objectEffect(m, found, observed))
		row := []string{m.Key(), strings.Join(m.Features, ", "), m.predicted(c.upgradeIndex), observed,
			cmp.Or(m.UntestableReason, m.effects[c.upgradeIndex].Reason), m.advice(c.upgradeIndex)}
		switch found {
		case string(rollouts.EffectUntouched):
		case untested:
			unclear = append(unclear, row)
		default:
			detail.Rows = append(detail.Rows, row)
		}
	}
	detail.Rows = append(detail.Rows, unclear...)
	f := t.finding(len(c.predictions))
	f.Observed, f.Values = formatCounts(n), judge.NamedCounts(n)
	detail.Title = fmt.Sprintf("Effect of %s on the Rollouts: %s", c.upgrades[c.upgradeIndex].step("the change to"), f.Observed)
	f.Detail = detail
	return f, nil
}

// objectEffect returns the results of judge for one Rollout in the form that a gate reports.
func (c upgradeEffects) objectEffect(m rolloutPrediction, found, observed string) judge.ObjectEffect {
	out := judge.ObjectEffect{Kind: string(recording.KindRollout), Name: m.Key(), Severity: judge.SeverityDisrupted,
		Effect: m.predicted(c.upgradeIndex), Cause: m.effects[c.upgradeIndex].Reason, Remedy: m.advice(c.upgradeIndex)}
	switch found {
	case untested:
		return out.NotTested(cmp.Or(m.UntestableReason, "the Rollout was missing from the cluster, or its watch was interrupted"))
	case unexpectedEffect:
		return out.Unpredicted(observed)
	case string(rollouts.EffectUntouched):
		out.Severity, out.Cause = judge.SeverityUntouched, ""
	case string(rollouts.EffectTemplateRewritten), string(rollouts.EffectSpecValidAgain):
		out.Severity = judge.SeverityChanged
	}
	return out
}

// writeCountCheck checks that the controller does not repeatedly write unaffected Rollouts.
func (k *predictor) writeCountCheck(l upgrade) judge.Custom {
	return judge.Custom{
		Text: fmt.Sprintf("at most %d", maxIdleWrites), Values: judge.IntsToValues(maxIdleWrites),
		Reads: []string{seriesWrites}, Window: k.window(l), Judge: k.judgeWriteCounts,
	}
}

func (k *predictor) judgeWriteCounts(set *series.Set, in series.Interval) (judge.Finding, error) {
	r, t := newRecordingIndex(set), &tally{}
	maxWrites, total := 0, 0
	for _, m := range k.predictions {
		got := r.observe(m.InventoryEntry, in)
		if m.isUntestable() || !got.existed || got.touched() {
			continue
		}
		total++
		maxWrites = max(maxWrites, got.writes)
		if got.writes > maxIdleWrites {
			t.broken = append(t.broken, fmt.Sprintf("the controller updated %s %d times", m.Key(), got.writes))
			continue
		}
		t.held++
	}
	f := t.finding(total)
	if f.Status != judge.Inconclusive {
		f.Observed, f.Values = fmt.Sprintf("at most %d", maxWrites), judge.IntsToValues(maxWrites)
	}
	return f, nil
}
