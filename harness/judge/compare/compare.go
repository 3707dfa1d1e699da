// Package compare finds the differences between two sets of runs of a drill, side A and side B,
// such as before and after an upgrade. It reads series and verdicts and does no I/O.
//
// Runs are aligned by events (script steps, and the nth time that a series took a value), never by
// time, because no two runs have the same speed. The result distinguishes:
//
//   - differences, supported either by the models (the predictions differ, or only one side met its
//     prediction) or by an exact statistical test on the runs;
//   - possible differences that need more runs to confirm;
//   - variation between the repetitions of one side, and races between pods, which are not differences.
package compare

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/stats"
)

// Format names the schema of a comparison as JSON.
const Format = "reckon/compare/v1"

// JudgedRun is one recording with its prediction, series and verdict.
type JudgedRun struct {
	Header     recording.Header
	Verdict    judge.Verdict
	Prediction judge.Prediction
	SeriesSet  *series.Set
	// Params are the parameters converted to the current format, so that old and new recordings can
	// be paired.
	Params json.RawMessage
	// Mesh is set if the scenario records the configuration of a mesh's proxies.
	Mesh *MeshRun
}

// Options configures a comparison.
type Options struct {
	// SignificanceLevel is the significance level over all cells: the probability of reporting a difference
	// where there is none. It defaults to stats.DefaultSignificanceLevel.
	SignificanceLevel float64
	// Mesh configures the comparison of proxy configurations.
	Mesh xdsgate.Options
}

// Comparison holds the differences between two sets of runs.
type Comparison struct {
	Format            string     `json:"format"`
	A                 string     `json:"a"`
	B                 string     `json:"b"`
	SignificanceLevel float64    `json:"alpha"`
	Cells             []CellPair `json:"cells"`
	// OnlyInBaseline and OnlyInCandidate list the cells that exist only in the baseline runs or only in the
	// candidate runs.
	OnlyInBaseline  []CellID `json:"onlyA"`
	OnlyInCandidate []CellID `json:"onlyB"`
	// StatisticalTestCount is the number of statistical tests performed.
	StatisticalTestCount int `json:"tests"`
	// RunsNeeded is the number of runs of each compared version needed to confirm the unconfirmed
	// differences, or 0 if there are none.
	RunsNeeded int `json:"enough,omitempty"`
}

// CellID identifies a combination of scenario, cluster provider and parameters (a cell), regardless
// of component versions.
type CellID struct {
	Scenario string          `json:"scenario"`
	Cell     string          `json:"cell"`
	Provider string          `json:"provider"`
	Params   json.RawMessage `json:"params,omitempty"`
	// NearestDifferences is set if only one of the compared sets of runs has this parameter
	// combination. It lists the parameters that differ from the most similar combination in the other
	// set.
	NearestDifferences []string `json:"unlike,omitempty"`
}

// CellPair compares the baseline runs and the candidate runs of one scenario with the same
// parameters.
type CellPair struct {
	CellID
	A RunSetSummary `json:"a"`
	B RunSetSummary `json:"b"`
	// Differences lists the confirmed differences. Unconfirmed ones, which need more runs, are
	// listed separately.
	Differences            []Difference `json:"differences"`
	UnconfirmedDifferences []Difference `json:"unsettled"`
	// Variations lists the results that differ between repeated runs of the same version.
	Variations []Variation `json:"varies"`
	// NotComparedReason explains why the cells could not be compared. It is empty if they were.
	NotComparedReason string `json:"missing,omitempty"`
	// Mesh is set if proxy configurations were compared. Its breaking and behavior changes are also
	// listed in Differences.
	Mesh *MeshComparison `json:"mesh,omitempty"`
}

// RunSetSummary summarizes either the baseline runs or the candidate runs of one scenario and parameter
// combination.
type RunSetSummary struct {
	// ValidRunCount is the number of runs compared, which excludes invalid ones.
	ValidRunCount       int                   `json:"runs"`
	Outcomes            map[judge.Outcome]int `json:"outcomes"`
	Versions            []string              `json:"versions"`
	PredictionModelName string                `json:"model,omitempty"`
	RunIDs              []string              `json:"runIDs"`
	// Coverage is nil if the model predicts the whole script of these runs.
	Coverage *judge.Coverage `json:"coverage,omitempty"`
	// Verdicts holds the verdict of each run.
	Verdicts []judge.Verdict `json:"-"`
}

// Kind is the category of a Difference.
type Kind string

// The kinds of differences, in report order.
const (
	KindConfig     Kind = "config" // the configuration of proxies
	KindClaim      Kind = "claim"
	KindGuard      Kind = "guard"
	KindTransition Kind = "transition" // the values that a series takes
	KindOrder      Kind = "order"      // which of two transitions comes first
	KindExtreme    Kind = "extreme"    // the highest or lowest value of a series
	KindDuration   Kind = "duration"   // the length of a step, or the time above a guard's limit
)

// EvidenceKind is the kind of evidence for a Difference.
type EvidenceKind string

const (
	// EvidenceFromModel means that the two versions have different predictions, or that only one of
	// them behaved as predicted.
	EvidenceFromModel EvidenceKind = "model"
	// EvidenceFromRuns means that the difference is statistically significant.
	EvidenceFromRuns EvidenceKind = "runs"
	// EvidenceTooFewRuns means that no model predicts the difference and there are too few runs to
	// confirm it.
	EvidenceTooFewRuns EvidenceKind = "too few runs"
	// EvidenceFromConfig means that the recorded configurations differ, which needs no statistics.
	EvidenceFromConfig EvidenceKind = "config"
)

// Difference describes one way in which the candidate runs (side B) differ from the baseline runs
// (side A).
type Difference struct {
	Kind Kind `json:"kind"`
	// SubjectID identifies what differs: the ID of a claim or guard, or the name of a series or scenario
	// step.
	SubjectID string `json:"of"`
	// Title names the subject for display, if it has a name other than its ID.
	Title    string       `json:"title,omitempty"`
	Sentence string       `json:"sentence,omitempty"`
	A        RunSetResult `json:"a"`
	B        RunSetResult `json:"b"`
	Evidence EvidenceKind `json:"basis"`
	// PredictedByModels is true if the simulations of the two versions predict this difference, and
	// both versions behaved as predicted.
	PredictedByModels bool `json:"known"`
	// Worse and Better report how a guard's worst value in the candidate runs compares with that in
	// the baseline runs.
	Worse  bool `json:"worse,omitempty"`
	Better bool `json:"better,omitempty"`
	// Shift estimates the candidate's value minus the baseline's value, in Unit.
	Shift *stats.ShiftEstimate `json:"shift,omitempty"`
	Unit  string               `json:"unit,omitempty"`

	// series names the time series in which the difference was found.
	series []string
	// p is the p-value of the difference. separated is true if the values of the baseline runs and of
	// the candidate runs do not overlap.
	p         float64
	separated bool
	// isRace is true if two runs of one version also show such a difference. It then counts only if it is
	// statistically significant.
	isRace bool
}

// isPossible reports whether more runs are likely to confirm the difference.
func (d Difference) isPossible() bool { return d.separated && !d.isRace }

// Describe returns the difference as a clause.
func (d Difference) Describe() string {
	if d.Kind == KindConfig {
		return d.Title + " (no Envoy ran)"
	}
	return fmt.Sprintf("%s changed from %q to %q", d.Name(), d.A.Observed, d.B.Observed)
}

// IsTiming reports whether the difference is a duration, which depends on the host as much as on
// the component.
func (d Difference) IsTiming() bool {
	return d.Kind == KindDuration || d.Shift != nil && d.Unit == seconds
}

// RunSetResult holds the predicted and observed values of a claim or guard in either the baseline
// runs or the candidate runs.
type RunSetResult struct {
	Observed  string `json:"observed"`
	Predicted string `json:"predicted,omitempty"`
	// Result is held, broken or inconclusive, with counts if the runs disagree.
	Result string `json:"result,omitempty"`
}

// Variation describes a result that differs between repeated runs of the same version.
type Variation struct {
	Side        string `json:"side"`
	Kind        Kind   `json:"kind"`
	SubjectID   string `json:"of"`
	Title       string `json:"title,omitempty"`
	Description string `json:"what"`
	// Unreliable is true if repeated runs disagree on whether a claim, a guard or the whole run
	// passed.
	Unreliable bool `json:"unsure,omitempty"`
	// HeldFractions is the fraction of baseline runs and of candidate runs in which the varying claim or
	// guard held.
	HeldFractions *[2]Fraction `json:"held,omitempty"`
}

// Fraction is a number of runs out of a total.
type Fraction struct {
	Count int `json:"k"`
	Total int `json:"n"`
}

// Runs compares the baseline runs a with the candidate runs b. It returns an error if the runs
// cannot be paired because only one set has the same scenario and parameters with several component
// versions.
func Runs(nameA string, a []JudgedRun, nameB string, b []JudgedRun, o Options) (Comparison, error) {
	if o.SignificanceLevel == 0 {
		o.SignificanceLevel = stats.DefaultSignificanceLevel
	}
	out := Comparison{Format: Format, A: nameA, B: nameB, SignificanceLevel: o.SignificanceLevel, Cells: []CellPair{},
		OnlyInBaseline: []CellID{}, OnlyInCandidate: []CellID{}}
	before, after, err := groupSides(nameA, a, nameB, b)
	if err != nil {
		return out, err
	}
	pairMeshes(before, after)
	for _, g := range before {
		if other := find(after, g.key); other != nil {
			cell, err := pair(nameA, g, nameB, *other, o)
			if err != nil {
				return out, err
			}
			out.Cells = append(out.Cells, cell)
		} else {
			g.name.NearestDifferences = nearestDifferences(g, "B", after)
			out.OnlyInBaseline = append(out.OnlyInBaseline, g.name)
		}
	}
	for _, g := range after {
		if find(before, g.key) == nil {
			g.name.NearestDifferences = nearestDifferences(g, "A", before)
			out.OnlyInCandidate = append(out.OnlyInCandidate, g.name)
		}
	}
	out.testSignificance()
	return out, nil
}

// DifferenceCount returns the number of confirmed differences.
func (c Comparison) DifferenceCount() int {
	n := 0
	for _, cell := range c.Cells {
		n += len(cell.Differences)
	}
	return n
}

// BehaviourDifferences returns the confirmed differences that are not about timing.
func (c CellPair) BehaviourDifferences() []Difference {
	return slices.DeleteFunc(slices.Clone(c.Differences), Difference.IsTiming)
}

// CoverageNote says that a side was not fully predicted and how it was compared instead. It returns
// "" if both sides were.
func (c CellPair) CoverageNote() string {
	coverage := cmp.Or(c.B.Coverage, c.A.Coverage)
	if coverage == nil {
		return ""
	}
	return fmt.Sprintf("compared by safety limits and observed values (%s: %s)", coverage, coverage.Reason)
}

// Unreliable reports whether the cell's repetitions disagree, are inconclusive or are missing.
func (c CellPair) Unreliable() bool {
	return c.isIncomplete() || slices.ContainsFunc(c.Variations, func(v Variation) bool { return v.Unreliable })
}

// Complete reports whether every parameter combination has valid baseline runs and valid candidate
// runs.
func (c Comparison) Complete() bool {
	return len(c.Cells) > 0 && len(c.OnlyInBaseline)+len(c.OnlyInCandidate) == 0 &&
		!slices.ContainsFunc(c.Cells, CellPair.isIncomplete)
}

// testSignificance decides which of the possible differences are statistically significant, with a
// correction for multiple comparisons. One that is not significant is kept as unconfirmed if the
// baseline and candidate values do not overlap, and no race explains that.
func (c *Comparison) testSignificance() {
	var tested []*Difference
	parted := 0
	for i := range c.Cells {
		for j := range c.Cells[i].Differences {
			if d := &c.Cells[i].Differences[j]; d.Evidence == "" {
				tested = append(tested, d)
				if d.isPossible() {
					parted++
				}
			}
		}
	}
	ps := lists.Map(tested, func(d *Difference) float64 { return d.p })
	for i, found := range stats.BenjaminiHochberg(ps, c.SignificanceLevel) {
		switch {
		case found:
			tested[i].Evidence = EvidenceFromRuns
		case tested[i].isPossible():
			tested[i].Evidence = EvidenceTooFewRuns
		}
	}
	unsettled := 0
	for i := range c.Cells {
		c.Cells[i].partitionDifferences()
		unsettled += len(c.Cells[i].UnconfirmedDifferences)
	}
	c.StatisticalTestCount = len(tested)
	if unsettled > 0 {
		c.RunsNeeded = stats.MinSampleSize(c.SignificanceLevel * float64(parted) / float64(c.StatisticalTestCount))
	}
}

// partitionDifferences splits the possible differences into confirmed and unconfirmed ones, sorted
// by kind, and drops those without evidence.
func (c *CellPair) partitionDifferences() {
	all := c.Differences
	c.Differences, c.UnconfirmedDifferences = []Difference{}, []Difference{}
	for _, kind := range []Kind{KindConfig, KindClaim, KindGuard, KindTransition, KindOrder, KindExtreme, KindDuration} {
		for _, d := range all {
			switch {
			case d.Kind != kind || d.Evidence == "":
			case d.Evidence == EvidenceTooFewRuns:
				c.UnconfirmedDifferences = append(c.UnconfirmedDifferences, d)
			default:
				c.Differences = append(c.Differences, d)
			}
		}
	}
	if c.Variations == nil {
		c.Variations = []Variation{}
	}
}

// pair compares the baseline runs and the candidate runs of one scenario with the same parameters.
func pair(nameA string, a cellRuns, nameB string, b cellRuns, o Options) (CellPair, error) {
	c := pairComparer{CellPair: CellPair{CellID: a.name, A: a.side(), B: b.side()}, a: a.valid(), b: b.valid()}
	isMesh := a.runs[0].Mesh != nil
	if isMesh { // the parameters hold all manifests, and differ between the sides
		c.Params = nil
		if a.name.Cell != b.name.Cell {
			c.Cell = c.Scenario
		}
	}
	if len(c.a) == 0 || len(c.b) == 0 {
		c.NotComparedReason = strings.Join(slices.Concat(a.missing(nameA, c.a), b.missing(nameB, c.b)), "; ")
		return c.CellPair, nil
	}
	if isMesh {
		err := c.compareMeshes(o.Mesh)
		return c.CellPair, err
	}
	c.A.Coverage, c.B.Coverage = c.a[0].Verdict.Coverage, c.b[0].Verdict.Coverage
	c.outcomes()
	c.claims()
	c.guards()
	c.compareTrajectories()
	return c.CellPair, nil
}

// sideNames are the labels of the baseline runs and of the candidate runs in reports.
var sideNames = [2]string{"A", "B"}

// pairComparer compares the valid baseline runs (a) with the valid candidate runs (b), and collects
// the differences in its CellPair.
type pairComparer struct {
	CellPair
	a, b []JudgedRun
}

func (c *pairComparer) add(d Difference) { c.Differences = append(c.Differences, d) }

// outcomes records a Variation for each set of runs whose outcomes are mixed, invalid or
// inconclusive.
func (c *pairComparer) outcomes() {
	for i, side := range []RunSetSummary{c.A, c.B} {
		flawed := side.Outcomes[judge.Invalid] + side.Outcomes[judge.OutcomeInconclusive]
		if len(side.Outcomes) > 1 || flawed > 0 {
			c.Variations = append(c.Variations,
				Variation{Side: sideNames[i], Kind: KindClaim, SubjectID: "outcome", Title: "Outcome of the runs",
					Description: formatOutcomes(side.Outcomes),
					Unreliable:  true})
		}
	}
}

// formatOutcomes formats counts by outcome: "1 invalid, 2 pass".
func formatOutcomes(outcomes map[judge.Outcome]int) string {
	var out []string
	for _, o := range []judge.Outcome{judge.Fail, judge.Invalid, judge.OutcomeInconclusive, judge.Pass} {
		if n := outcomes[o]; n > 0 {
			out = append(out, fmt.Sprintf("%d %s", n, o))
		}
	}
	return strings.Join(out, ", ")
}
