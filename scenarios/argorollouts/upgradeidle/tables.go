package upgradeidle

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
)

// tables reports the upgrade's effect: the affected Rollouts with advice, a count of the others,
// and whatever could not be tested.
func (k *predictor) tables() []judge.Table {
	var out []judge.Table
	for i, l := range k.upgrades {
		out = append(out, k.affectedTables(i, l)...)
	}
	again := judge.Table{Title: "Rollouts that restart their canary steps when their manifest is reapplied afterwards",
		Head: []string{"rollout", "source", "reason"}}
	for _, c := range k.predictions {
		if !c.isUntestable() && c.onReapply.Effect != rollouts.EffectUntouched {
			again.Rows = append(again.Rows, []string{c.Key(), c.Location, c.onReapply.Reason})
		}
	}
	not := judge.Table{Title: fmt.Sprintf("Not tested: %d of %d Rollouts", len(k.untested()), len(k.predictions)),
		Head: []string{"rollout", "source", "reason"}}
	for _, c := range k.untested() {
		not.Rows = append(not.Rows, []string{c.Key(), c.Location, c.UntestableReason})
	}
	unread := judge.Table{Title: "Documents that were not loaded", Head: []string{"source", "problem"}, Rows: k.unloadedRows()}
	for _, t := range []judge.Table{again, not, unread} {
		if len(t.Rows) > 0 {
			out = append(out, t)
		}
	}
	return out
}

// unloadedRows lists each manifest problem, and one row per kind that was not loaded. Grouping by
// kind matters because a full cluster export contains hundreds of pods.
func (k *predictor) unloadedRows() [][]string {
	var out [][]string
	for _, r := range k.Inventory.Problems {
		out = append(out, []string{r.Location, r.Text})
	}
	first, n := map[string]int{}, map[string]int{}
	for _, r := range k.Inventory.UnknownDocuments {
		kind, _, _ := strings.Cut(r.Text, " ")
		n[kind]++
		if n[kind] == 1 {
			first[kind] = len(out)
			out = append(out, []string{r.Location, r.Text})
		}
	}
	for kind, i := range first {
		if n[kind] > 1 {
			out[i][1] += fmt.Sprintf(" (and %d more %s)", n[kind]-1, kind)
		}
	}
	return out
}

// affectedTables lists the Rollouts that one upgrade affects, and advice for each cause.
func (k *predictor) affectedTables(i int, l upgrade) []judge.Table {
	touched := judge.Table{Title: fmt.Sprintf("Affected %s: %d of %d Rollouts (%s)", l.step("by"), len(k.affected(i)),
		len(k.predictions), formatCounts(countPredictions(k.predictions, i)))}
	if k.tested() == 0 {
		touched.Title = fmt.Sprintf("Affected %s: unknown, because no Rollout can be tested", l.step("by"))
	}
	causes := judge.Table{Title: "What to do", Head: []string{"effect", "reason", "what to do"}}
	for _, c := range k.affected(i) {
		cause := []string{string(c.effects[i].Effect), c.effects[i].Reason, c.advice(i)}
		touched.Rows = append(touched.Rows,
			[]string{c.Key(), c.Location, cause[0], c.Strategy, state(c.InventoryEntry), strings.Join(c.Features, ", ")})
		if !slices.ContainsFunc(causes.Rows, func(row []string) bool { return slices.Equal(row, cause) }) {
			causes.Rows = append(causes.Rows, cause)
		}
	}
	if len(touched.Rows) == 0 {
		return []judge.Table{touched}
	}
	touched.Head = []string{"rollout", "source", "effect", "strategy", "state", "features"}
	return []judge.Table{touched, causes}
}

// advice returns how a team can avoid or schedule the upgrade's effect on its Rollout, or "" if
// there is no effect. A redeployment behaves like any other update.
func (c rolloutPrediction) advice(upgradeIndex int) string {
	const schedule = "change the controller at a time when this Rollout can go through its steps, pauses and analyses"
	if c.isUntestable() {
		return ""
	}
	switch effect := c.effects[upgradeIndex].Effect; {
	case effect == rollouts.EffectRedeployed && c.ReplicaSetTemplateEdited:
		return "first move the edit from the ReplicaSet into the Rollout's pod template and deploy that; or " + schedule
	case effect == rollouts.EffectRedeployed:
		return "first replace the strategy's antiAffinity with podAntiAffinity in the pod template and deploy that; or " +
			schedule
	case effect == rollouts.EffectOldReplicaSetReused && c.HasDuplicateReplicaSet && upgradeIndex == 0:
		return "first delete the older ReplicaSet that has the same pod template; or " + schedule
	case effect == rollouts.EffectOldReplicaSetReused:
		return schedule
	case effect == rollouts.EffectStepsRestarted:
		return "first promote or abort the update, or accept that it repeats its steps"
	case effect == rollouts.EffectSpecInvalid:
		return "first reference the VirtualService as name.namespace; otherwise the controller stops updating and scaling the Rollout"
	case effect == rollouts.EffectTemplateRewritten, effect == rollouts.EffectSpecValidAgain:
		return "no action needed: no pod is created or deleted"
	}
	return ""
}

func state(m InventoryEntry) string {
	switch {
	case m.PausedMidUpdate:
		return "paused"
	case m.CreatedByUpdate:
		return "updated"
	}
	return "first revision"
}
