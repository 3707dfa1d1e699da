package campaignhistory

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/judge/history"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/istiod/istioconfig"
)

// storedDecision is the part of a gate's JSON result that the history needs.
type storedDecision struct {
	Outcome           judge.Outcome
	NothingNewer      bool
	Cells             []gate.CellResult
	Changes, Problems []changes.Entry
	Comparison        struct {
		Cells []struct{ B struct{ RunIDs []string } }
	}
}

// find returns the gate's result for the cell that a run of the new version belongs to.
func (d storedDecision) find(v judge.Verdict) (gate.CellResult, bool) {
	for _, c := range d.Cells {
		isPair := c.PairIndex >= 0 && c.PairIndex < len(d.Comparison.Cells)
		if isPair && slices.Contains(d.Comparison.Cells[c.PairIndex].B.RunIDs, v.RunID) || !isPair && c.Cell == v.Cell {
			return c, true
		}
	}
	return gate.CellResult{}, false
}

// addGate adds the gate's decision, and the cells that use the new version. Only the decision says
// whether a cell fails the job, because a problem that both versions have does not.
func (b *recordBuilder) addGate() error {
	var d storedDecision
	if err := b.readResult(campaign.GateFile, &d); err != nil {
		return err
	}
	if d.NothingNewer {
		b.UpToDate, b.Progress = true, 1
		return nil
	}
	spec := b.manifest.Gate
	variant := cmp.Or(spec.OldQuery, spec.OldVersion) + " → " + cmp.Or(spec.NewQuery, spec.NewVersion)
	decision, overall := overallResult("decision", d.Outcome), history.Setup{Versions: map[string]string{}, Settings: map[string]string{}}
	if decision.Result.IsConclusive() {
		b.Progress++
	} else if d.Outcome == "" {
		decision.Result, decision.Reason = history.Inconclusive, "the campaign has no stored decision"
	}
	for _, c := range d.Cells {
		if c.IsIncomplete && decision.Result == history.Passed {
			decision.Result, decision.Reason = history.Incomplete, c.Cell+": "+cmp.Or(c.Reasons...)
		}
		if decision.Reason == "" && (c.Class.Fails() || c.Class == gate.Inconclusive && d.Outcome != judge.Fail) {
			decision.Reason = c.Cell + ": " + cmp.Or(cmp.Or(c.Reasons...), c.Class.Title())
		}
	}
	b.addEntries(slices.Concat(d.Changes, d.Problems))
	if spec.Cases != nil {
		overall.Settings["seed"] = strconv.FormatInt(spec.Cases.Seed, 10)
	}
	var params, manifests []string
	for _, side := range newSide(spec, b.manifest.Cells()) {
		out, verdicts := b.recordCell(side.Cell)
		setup := setupOf(b.manifest, side.Cell, verdicts)
		out.Name, out.Variant = side.name, strings.TrimSuffix(variant+","+withoutComponent(out.Variant, spec.Component), ",")
		out.Gate, out.FailsJob = history.Undecided, false
		for _, v := range verdicts {
			if c, ok := d.find(v); ok && c.Class.Fails() {
				out.Gate, out.FailsJob, out.Reason = c.Class.Title(), true, cmp.Or(c.Reasons...)
			} else if ok && c.Class != gate.Inconclusive && !out.FailsJob {
				out.Gate = c.Class.Title()
			}
		}
		setup.Versions[spec.Component], setup.Versions["old "+spec.Component] = spec.NewVersion, spec.OldVersion
		maps.Copy(overall.Versions, setup.Versions)
		maps.Copy(overall.Settings, setup.Settings)
		decision.Variant, params = cmp.Or(decision.Variant, out.Variant), append(params, out.Params)
		if content, ok := setup.Settings[manifestsSetting]; ok && !slices.Contains(manifests, content) {
			manifests = append(manifests, content)
		}
		b.add(out, setup)
	}
	decision.Params = digest(params)
	if len(manifests) > 1 {
		overall.Settings[manifestsSetting] = digest(manifests)
	}
	b.add(decision, overall)
	last := len(b.Cells) - 1
	b.Cells = slices.Concat(b.Cells[last:], b.Cells[:last])
	return nil
}

// addEntries adds the entries of a gate, apart from those that may be races.
func (b *recordBuilder) addEntries(entries []changes.Entry) {
	for _, e := range slices.DeleteFunc(entries, changes.Entry.IsUndecided) {
		isNewProblem := e.Effect == changes.Existing && e.Known == nil
		b.Entries = append(b.Entries, history.EntryRecord{ID: e.ID, Effect: string(e.Effect),
			Summary: shortReason(e.Summary), NeedsAttention: e.Fails() || isNewProblem})
	}
}

// gateCell is a cell that uses a gate's new version, with its name in the history.
type gateCell struct {
	plan.Cell
	name string
}

// newSide returns the cells that run on the new version or upgrade to it.
func newSide(spec *campaign.GateSpec, cells []plan.Cell) []gateCell {
	var out []gateCell
	hasTwin := map[string]bool{}
	for _, c := range cells {
		if c.IsRepeatable() { // another seed gives other cases, so only their entries are followed
			continue
		}
		name, _ := splitName(c)
		twin := slices.IndexFunc(out, func(o gateCell) bool {
			return !hasTwin[o.name] && o.Scenario == c.Scenario && bytes.Equal(o.Params, c.Params) && maps.Equal(o.Versions, c.Versions)
		})
		switch {
		case name == istioconfig.Name+"[old]": // the runs of an Istio gate are labelled
		case spec.OldVersion == spec.NewVersion && spec.BaselinesDir == "" && twin >= 0: // the old side comes first
			out[twin].Cell, hasTwin[out[twin].name] = c, true
		case spec.OldVersion == spec.NewVersion, len(c.UpgradeVersions) > 0, c.Versions[spec.Component] != spec.OldVersion:
			out = append(out, gateCell{c, name})
		}
	}
	return out
}

// withoutComponent removes a component's label from a variant such as "argo-rollouts=v1.9.2,kubernetes=v1.34.3".
func withoutComponent(variant, component string) string {
	return strings.Join(slices.DeleteFunc(strings.Split(variant, ","), func(s string) bool { return strings.HasPrefix(s, component+"=") }), ",")
}
