// Package gate decides whether a component upgrade is safe, based on the differences between runs
// of the old and the new version. It does no I/O.
package gate

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/stats"
)

// Format names the schema of a gate's decision as JSON.
const Format = "reckon/gate/v1"

// UpgradeEffect classifies how an upgrade changes the results of one scenario and parameter
// combination.
type UpgradeEffect string

// The possible effects of an upgrade, from worst to best.
const (
	// UnpredictedChange means that behaviour changed in a way that the models do not predict.
	UnpredictedChange UpgradeEffect = "changed, unknown"
	// GuardRegression means that the new version breaks a guard, with a worse value than before.
	GuardRegression UpgradeEffect = "guard got worse"
	// Inconclusive means that the runs disagree or are missing.
	Inconclusive UpgradeEffect = "inconclusive"
	// PredictedChange means that behaviour changed as the models of both versions predict.
	PredictedChange UpgradeEffect = "changed, known"
	// Unchanged means that both versions behaved the same.
	Unchanged UpgradeEffect = "unchanged"
)

// Decision states whether a component can be upgraded from one version to another, and why.
type Decision struct {
	Format     string `json:"format"`
	Component  string `json:"component"`
	OldVersion string `json:"old"`
	NewVersion string `json:"new"`
	// Against is set if the gate compared this Git revision or directory with the working tree.
	Against string `json:"against,omitempty"`
	// NothingNewer is set if nothing ran, because there is no newer release than OldVersion.
	NothingNewer bool `json:"nothingNewer,omitempty"`
	// Outcome is pass, fail or inconclusive.
	Outcome judge.Outcome `json:"outcome"`
	Cells   []CellResult  `json:"cells"`
	// Changes groups the differences of the cases whose states were compared.
	Changes []changes.Entry `json:"changes,omitempty"`
	// Problems groups the harm that both versions do in those cases. It does not affect the outcome.
	Problems []changes.Entry `json:"problems,omitempty"`
	// Workloads holds what those cases found for each of the user's workloads.
	Workloads []WorkloadResult `json:"workloads,omitempty"`
	// Exercised is set if the gate has generated cases.
	Exercised *Exercised `json:"exercised,omitempty"`
	// Notes name the versions that the models do not cover.
	Notes []string `json:"notes,omitempty"`
	// Comparison holds the underlying differences. Its cells correspond, in order, to the paired
	// entries of Cells.
	Comparison compare.Comparison `json:"comparison"`
}

// CellResult describes the effect of the upgrade on one scenario and parameter combination (a
// cell).
type CellResult struct {
	compare.CellID
	Class   UpgradeEffect `json:"class"`
	Reasons []string      `json:"reasons,omitempty"`
	// Case is the number of a generated case, for --case. Features lists what it exercises.
	Case     int      `json:"case,omitempty"`
	Features []string `json:"features,omitempty"`
	// Difference is where the versions of such a case first differ, and Race where two runs of one version do.
	Difference *states.Difference `json:"difference,omitempty"`
	Race       *states.Difference `json:"race,omitempty"`
	// EndsEarly is set if neither version gets past the first move, as when both panic.
	EndsEarly bool `json:"endsEarly,omitempty"`
	// IsUnfinished is set if the case has no usable result, as when a run has failed or is missing.
	IsUnfinished bool `json:"unfinished,omitempty"`
	// IsIncomplete marks a chaos sweep in which some cases were not run. Reasons then gives its coverage.
	IsIncomplete bool `json:"incomplete,omitempty"`
	// RepetitionsNeeded estimates how many runs of each version would make an inconclusive result
	// conclusive. It is 0 if the result is conclusive or more runs would not help.
	RepetitionsNeeded int `json:"repeat,omitempty"`
	// Details holds the detailed result tables of a run that upgraded the component in place, such as
	// the outcome for each object.
	Details []judge.Table `json:"details,omitempty"`
	// Objects lists what such a run did to each object, worst first.
	Objects []judge.ObjectEffect `json:"objects,omitempty"`
	// PairIndex is the index of the matching entry in Decision.Comparison.Cells, or -1 if old and new
	// runs were not compared.
	PairIndex int `json:"pair"`
	// Verdicts holds the verdicts of the runs with the new version.
	Verdicts []judge.Verdict `json:"-"`
}

// Fails reports whether the class blocks the upgrade.
func (c UpgradeEffect) Fails() bool { return c == UnpredictedChange || c == GuardRegression }

// Title returns the name under which reports show the class.
func (c UpgradeEffect) Title() string {
	switch c {
	case UnpredictedChange:
		return "unexpected change"
	case GuardRegression:
		return "less safe"
	case PredictedChange:
		return "expected change"
	}
	return string(c)
}

// Decide decides whether the upgrade is safe, from a comparison of runs with the old version (side
// A) and the new one (side B). swaps are the verdicts of runs that upgraded the component in place;
// each is classified on its own.
func Decide(component, from, to string, c compare.Comparison, swaps []judge.Verdict) Decision {
	d := Decision{Format: Format, Component: component, OldVersion: from, NewVersion: to, Comparison: c, Cells: []CellResult{}}
	for i, cell := range c.Cells {
		d.Cells = append(d.Cells, d.classifyPair(i, cell))
	}
	for _, alone := range []struct {
		side  string
		names []compare.CellID
	}{{from, c.OnlyInCandidate}, {to, c.OnlyInBaseline}} {
		for _, n := range alone.names {
			d.Cells = append(d.Cells,
				CellResult{CellID: n, Class: Inconclusive, Reasons: []string{"this test case has no run on " + alone.side},
					RepetitionsNeeded: 1, PairIndex: -1})
		}
	}
	for _, v := range swaps {
		d.Cells = append(d.Cells, classifyUpgrade(v))
	}
	d.Outcome = outcome(d.Cells)
	return d
}

// UpToDate returns the decision of a gate that found no newer release than from.
func UpToDate(component, from, newest string) Decision {
	d := Decide(component, from, newest, compare.Comparison{}, nil)
	d.NothingNewer, d.Outcome = true, judge.Pass
	return d
}

// Add appends results that come from other tests than the compared runs, and updates the outcome.
func (d *Decision) Add(cells ...CellResult) {
	d.Cells = append(d.Cells, cells...)
	d.Outcome = outcome(d.Cells)
}

// outcome combines the results of all parameter combinations. A failure takes precedence over an
// inconclusive result, and an empty list is inconclusive.
func outcome(cells []CellResult) judge.Outcome {
	has := func(which func(UpgradeEffect) bool) bool {
		return slices.ContainsFunc(cells, func(c CellResult) bool { return which(c.Class) })
	}
	switch {
	case has(UpgradeEffect.Fails):
		return judge.Fail
	case len(cells) == 0, has(func(c UpgradeEffect) bool { return c == Inconclusive }):
		return judge.OutcomeInconclusive
	}
	return judge.Pass
}

// classifyUpgrade classifies an in-place upgrade run by its verdict.
func classifyUpgrade(v judge.Verdict) CellResult {
	out := CellResult{CellID: compare.CellID{Scenario: v.Scenario, Cell: v.Cell, Provider: v.Cluster.Provider},
		Class: Unchanged, Reasons: v.Reasons, PairIndex: -1, Verdicts: []judge.Verdict{v}}
	switch v.Outcome {
	case judge.Fail:
		out.Class = UnpredictedChange
	case judge.OutcomeInconclusive, judge.Invalid:
		out.Class, out.RepetitionsNeeded = Inconclusive, 1
	}
	var found []string
	if c := v.Coverage; c != nil {
		found = append(found, fmt.Sprintf("checked by safety limits (%s: %s)", c, c.Reason))
	}
	for _, c := range v.Claims {
		if c.Detail == nil {
			continue
		}
		out.Objects = append(out.Objects, c.Detail.Effects...)
		if len(c.Detail.Effects) == 0 {
			found = append(found, c.Name()+": "+c.Observed)
		}
		if len(c.Detail.Rows) > 0 {
			out.Details = append(out.Details, *c.Detail)
		}
	}
	if len(out.Objects) > 0 {
		out.Objects = mergeEffects(out.Objects)
		found = append(found, summarizeEffects(out.Objects))
	}
	for _, g := range v.Guards {
		if g.Status == judge.StatusBroken {
			out.Class = GuardRegression
			out.Reasons = append(out.Reasons, describeBrokenGuard(g))
		}
	}
	out.Reasons = mergeSummaries(out.Reasons, found)
	// Put per-object tables before plain lists, such as the list of unreadable objects.
	slices.SortStableFunc(out.Details, func(a, b judge.Table) int { return len(b.Head) - len(a.Head) })
	return out
}

// describeBrokenGuard returns why a guard is broken, and names the guard once.
func describeBrokenGuard(g judge.GuardResult) string {
	if strings.HasPrefix(g.Why, g.Name()) {
		return g.Why
	}
	return g.Name() + ": " + g.Why
}

// mergeSummaries appends the summaries in found to the first reason, because the report's table
// shows only that reason and should include how many objects were tested.
func mergeSummaries(reasons, found []string) []string {
	if len(reasons) > 0 {
		found = append([]string{reasons[0]}, found...)
		reasons = reasons[1:]
	}
	if len(found) == 0 {
		return nil
	}
	return append([]string{strings.Join(found, "; ")}, reasons...)
}

// classifyPair determines the effect of the upgrade from the differences between the old and the
// new version's runs, and from how much repeated runs vary.
func (d Decision) classifyPair(i int, c compare.CellPair) CellResult {
	out := CellResult{CellID: c.CellID, Class: Unchanged, PairIndex: i, Verdicts: c.B.Verdicts}
	if c.NotComparedReason != "" {
		out.Class, out.RepetitionsNeeded, out.Reasons = Inconclusive, 1, []string{c.NotComparedReason}
		return out
	}
	if c.Mesh != nil {
		out.Class, out.Reasons = classifyMesh(c)
		return out
	}
	isDescribed := map[[2]string]bool{} // a claim and a series can show the same values
	for _, diff := range c.Differences {
		out.escalate(classifyDifference(diff))
		values := [2]string{diff.A.Observed, diff.B.Observed}
		if classifyDifference(diff).Fails() && (!isDescribed[values] || diff.Kind == compare.KindGuard) {
			out.Reasons = append(out.Reasons, d.describeFailure(diff))
			isDescribed[values] = true
		}
	}
	if out.Class.Fails() {
		return out
	}
	if note := c.CoverageNote(); note != "" {
		// Without a prediction, no claim would have caught a change that too few runs cannot confirm.
		for _, diff := range c.UnconfirmedDifferences {
			if !diff.IsTiming() {
				out.escalate(Inconclusive)
				out.Reasons, out.RepetitionsNeeded = append(out.Reasons, d.describeFailure(diff)), d.Comparison.RunsNeeded
			}
		}
		out.Reasons = append(out.Reasons, note)
	}
	if c.Unreliable() {
		out.Reasons = slices.Concat(out.Reasons, flaws(d.OldVersion, c.A), flaws(d.NewVersion, c.B))
	}
	for _, v := range c.Variations {
		if v.Unreliable {
			out.escalate(Inconclusive)
			out.Reasons = append(out.Reasons, fmt.Sprintf("%s on %s: %s", v.Name(), d.versionOf(v.Side), v.Description))
			out.RepetitionsNeeded = max(out.RepetitionsNeeded, repetitionsNeeded(v, c, d.Comparison.SignificanceLevel))
		}
	}
	return out
}

// flaws returns why the first invalid or inconclusive run of a version has no result, if there is one.
func flaws(version string, side compare.RunSetSummary) []string {
	for _, v := range side.Verdicts {
		if v.Outcome != judge.Invalid && v.Outcome != judge.OutcomeInconclusive || len(v.Reasons) == 0 {
			continue
		}
		why := v.Reasons[0]
		isUnclear := func(c judge.ClaimResult) bool { return c.Status == judge.Inconclusive }
		if i := slices.IndexFunc(v.Claims, isUnclear); i >= 0 && v.Outcome == judge.OutcomeInconclusive {
			why = v.Claims[i].Why // without the claim's ID
		}
		return []string{fmt.Sprintf("a run on %s was %s: %s", version, v.Outcome, why)}
	}
	return nil
}

// classifyMesh returns the class of a cell whose proxy configurations were compared, and the reasons.
func classifyMesh(c compare.CellPair) (UpgradeEffect, []string) {
	summaries := func(keep func(xdsgate.Finding) bool) []string {
		return lists.Map(lists.Filter(c.Mesh.Findings, keep), func(f xdsgate.Finding) string { return f.Summary })
	}
	switch {
	case c.Mesh.Outcome == judge.Fail:
		return UnpredictedChange, summaries(c.Mesh.Fails)
	case c.Mesh.Outcome != judge.Pass:
		return Inconclusive, slices.Concat(c.Mesh.Missing,
			summaries(func(f xdsgate.Finding) bool { return f.Class == xdsgate.NotLoaded && f.Accepted == "" }))
	case len(c.Differences) > 0:
		return PredictedChange, nil
	}
	return Unchanged, nil
}

// order returns the classes from worst to best.
func order() []UpgradeEffect {
	return []UpgradeEffect{UnpredictedChange, GuardRegression, Inconclusive, PredictedChange, Unchanged}
}

func (c *CellResult) escalate(other UpgradeEffect) {
	if slices.Index(order(), other) < slices.Index(order(), c.Class) {
		c.Class = other
	}
}

// classifyDifference returns the class that d alone would give its cell. Durations depend on the
// host, so they are reported but do not affect the class. A guard that changed but is still safe is
// treated like any other change.
func classifyDifference(d compare.Difference) UpgradeEffect {
	switch {
	case d.IsTiming():
		return Unchanged
	case !d.PredictedByModels:
		return UnpredictedChange
	case d.Kind == compare.KindGuard && d.Worse && d.B.Result != string(judge.StatusHeld):
		return GuardRegression
	}
	return PredictedChange
}

// versionOf returns the version of a side of the comparison.
func (d Decision) versionOf(side string) string {
	if side == "A" {
		return d.OldVersion
	}
	return d.NewVersion
}

// describeFailure describes a blocking difference in one line.
func (d Decision) describeFailure(diff compare.Difference) string {
	text := fmt.Sprintf("%s: %s on %s, but %s on %s", diff.Name(), diff.A.Observed, d.OldVersion, diff.B.Observed, d.NewVersion)
	switch {
	case classifyDifference(diff) == GuardRegression:
		return text + ", which exceeds the safety limit"
	case diff.B.Result == string(judge.StatusBroken) && diff.B.Predicted != "":
		return fmt.Sprintf("%s (predicted for %s: %s)", text, d.NewVersion, diff.B.Predicted)
	case diff.A.Result == string(judge.StatusBroken) && diff.A.Predicted != "":
		return fmt.Sprintf("%s (predicted for %s: %s)", text, d.OldVersion, diff.A.Predicted)
	}
	return text + " (no change was predicted)"
}

// repetitionsNeeded estimates how many runs of each version are needed to get a conclusive answer
// about a result that varies between runs.
func repetitionsNeeded(v compare.Variation, c compare.CellPair, alpha float64) int {
	if v.HeldFractions != nil {
		return stats.SampleSizeToDetect(v.HeldFractions[0].Count, v.HeldFractions[0].Total, v.HeldFractions[1].Count,
			v.HeldFractions[1].Total, alpha)
	}
	flawed := 0 // these runs must be repeated
	for _, side := range []compare.RunSetSummary{c.A, c.B} {
		flawed = max(flawed, side.Outcomes[judge.Invalid]+side.Outcomes[judge.OutcomeInconclusive])
	}
	if flawed == 0 {
		return 0
	}
	return max(c.A.ValidRunCount, c.B.ValidRunCount) + flawed
}
