package history

import (
	"strings"
	"time"
)

// RecordFormat names the schema of a line of the summary file.
const RecordFormat = "reckon/history-record/v1"

// Record is all that the history keeps of one campaign. It is one line of the summary file.
type Record struct {
	Format string    `json:"format"`
	ID     string    `json:"id"`
	Began  time.Time `json:"began"`
	// Drill names what was tested, without versions: "default", "gate argo-rollouts --fleet apps".
	Drill string `json:"drill"`
	// Progress grows with every result. Of two records of a campaign, the one with more progress counts.
	Progress int `json:"progress"`
	// UpToDate marks a gate or a test that found no newer release, or no changed workload. It has no cells.
	UpToDate bool `json:"upToDate,omitempty"`
	// IsTest marks a campaign of `reckon test`. Each of its cells is a question about a workload.
	IsTest bool `json:"test,omitempty"`
	// OptionalQuestions lists the questions that a test asks only if a user selects them. It is not stored.
	OptionalQuestions []string `json:"-"`
	// OnlyChanged marks a test of the workloads that changed, whose cells are expected to come and go.
	OnlyChanged bool `json:"onlyChanged,omitempty"`
	// Setups and Measures hold what many cells share. Cells refer to them by index.
	Setups   []Setup      `json:"setups"`
	Measures []Measure    `json:"measures,omitempty"`
	Cells    []CellRecord `json:"cells"`
	// Entries holds the changes and problems that the generated cases of a gate have found.
	Entries []EntryRecord `json:"entries,omitempty"`

	// Dir is the campaign's directory. It is empty if the record came only from a summary file.
	Dir string `json:"-"`
}

// ReckonComponent is the key of Reckon's own version in Setup.Versions.
const ReckonComponent = "reckon"

// Setup describes what a cell ran with.
type Setup struct {
	// Versions maps components, and ReckonComponent, to resolved versions.
	Versions map[string]string `json:"versions,omitempty"`
	// Settings holds the other inputs, such as a digest of the manifests.
	Settings map[string]string `json:"settings,omitempty"`
}

// MeasureKind is the kind of a Measure.
type MeasureKind string

// The kinds of measures.
const (
	Guard         MeasureKind = "guard"
	Reconvergence MeasureKind = "reconvergence"
)

// Measure describes a number that a cell reports: a guard's worst value, or the time to settle after a move.
type Measure struct {
	Kind  MeasureKind `json:"kind"`
	ID    string      `json:"id"`
	Title string      `json:"title"`
	Unit  string      `json:"unit,omitempty"`
	// Limit applies only to a guard.
	Limit float64 `json:"limit,omitempty"`
}

// Result states what happened to a cell in one campaign.
type Result string

// The results. Passed, Failed and Incomplete are those of a gate's decision and of a chaos sweep.
const (
	Unsafe       Result = "unsafe"
	Caution      Result = "caution" // an answer of a test
	Failed       Result = "failed"
	Invalid      Result = "invalid"
	NotRun       Result = "not run"
	Inconclusive Result = "inconclusive"
	Incomplete   Result = "incomplete" // nothing failed, but some cases were not run
	Completed    Result = "completed"  // the scenario has no safety limits
	Passed       Result = "passed"
	Safe         Result = "safe"
)

// IsConclusive reports whether the result says something about the controller.
func (r Result) IsConclusive() bool {
	return r == Safe || r == Unsafe || r == Caution || r == Completed || r == Passed || r == Failed
}

// Undecided is the CellRecord.Gate of a cell on which its gate made no decision.
const Undecided = "undecided"

// CellRecord holds the worst result and the highest values among the repetitions of a cell.
type CellRecord struct {
	// Name is the cell's name without versions, which are in Variant: "argo-rollouts=v1.9.2".
	Name         string `json:"name"`
	Variant      string `json:"variant,omitempty"`
	Result       Result `json:"result"`
	Mispredicted bool   `json:"mispredicted,omitempty"`
	// FailsJob reports that the cell made its command exit with code 1.
	FailsJob bool `json:"failsJob,omitempty"`
	// Tolerated says why an unsafe answer did not fail its test: "accepted" or "known".
	Tolerated string `json:"tolerated,omitempty"`
	// Mixed reports that the repetitions had different conclusive results.
	Mixed bool `json:"mixed,omitempty"`
	// RepeatReason says why a run of the cell was repeated alone, if one was.
	RepeatReason string `json:"repeatReason,omitempty"`
	// Gate is a gate's result for the cell, such as "less safe", or Undecided. It is empty for a drill.
	Gate string `json:"gate,omitempty"`
	// Reason explains a result that fails the job or is not conclusive.
	Reason string `json:"reason,omitempty"`
	// Setup is an index into Record.Setups, and Params is a digest of the parameters.
	Setup  int    `json:"setup,omitempty"`
	Params string `json:"params,omitempty"`
	// Measures holds an index into Record.Measures for each of Values.
	Measures []int     `json:"measures,omitempty"`
	Values   []float64 `json:"values,omitempty"`

	// Report is the absolute path of the worst repetition's report, or of the campaign's page if the
	// result has no single run. It is empty if that file does not exist.
	Report string `json:"-"`
}

// Label describes the result: "safe", "unsafe, not as predicted", "unsafe, gate: less safe".
func (c *CellRecord) Label() string {
	parts := []string{string(c.Result)}
	if c.Mispredicted {
		parts = append(parts, "not as predicted")
	}
	switch {
	case c.Tolerated != "":
		parts = append(parts, c.Tolerated)
	case c.FailsJob && c.Gate != "":
		parts = append(parts, "gate: "+c.Gate)
	case c.FailsJob && !c.Mispredicted && c.Result != Failed:
		parts = append(parts, "fails the job")
	}
	if c.Mixed {
		parts = append(parts, "in some repetitions")
	}
	return strings.Join(parts, ", ")
}
