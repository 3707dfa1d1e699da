package campaign

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/workflow/plan"
)

// ChaosOptions are the user's choices for a chaos sweep.
type ChaosOptions struct {
	// Faults names the kinds of fault to inject. Empty means all.
	Faults []string `json:"faults,omitempty"`
	Seed   int64    `json:"seed"`
	// Budget limits the time of each command that runs the sweep, including the undisturbed runs. 0 means
	// no limit.
	Budget time.Duration `json:"budgetNanoseconds,omitempty"`
	// RequireComplete makes a sweep inconclusive if some of its cases were not run.
	RequireComplete bool `json:"requireComplete,omitempty"`
}

// ChaosSpec describes a chaos sweep. Its campaign starts with the undisturbed runs and grows, because
// the cases and their reruns depend on earlier runs.
type ChaosSpec struct {
	ChaosOptions
	// Fingerprint identifies the workload, script, versions and faults. All shards of a sweep have the same.
	Fingerprint string `json:"fingerprint"`
	// Gate is the ID of the gate's campaign that the sweep belongs to, and the version that it tests.
	Gate string `json:"gate,omitempty"`
	// Cases lists the cases in the order in which they run, without results. It is nil until the
	// undisturbed runs have finished.
	Cases []chaos.Case `json:"cases"`
	// WallSeconds is the wall time of all runs so far.
	WallSeconds float64 `json:"wallSeconds"`
}

// ResumeChaos is like Resume for a campaign that `reckon chaos` started.
func ResumeChaos(results, name string) (*Campaign, error) { return resume(results, name, "chaos") }

// MaxChaosShards limits the shards of a sweep, whose number of cases is not known in advance.
const MaxChaosShards = 1000

func (m *Manifest) validateChaos() error {
	switch {
	case len(m.Plan.Cells) == 0 || m.Predictions == nil:
		return errors.New("plan.cells or keys is empty, expected the undisturbed cell")
	case m.ShardInfo != nil && m.ShardInfo.Shard.Total > MaxChaosShards:
		return fmt.Errorf("part.shard is %s, expected at most %d shards", m.ShardInfo.Shard, MaxChaosShards)
	case m.Chaos.Budget < 0:
		return fmt.Errorf("chaos.budgetNanoseconds is %d, expected 0 or more", m.Chaos.Budget)
	}
	for i, c := range m.Chaos.Cases {
		switch {
		case c.Fault == "" || c.Point.Move < 1:
			return fmt.Errorf("chaos.cases[%d] is incomplete, expected a fault and a point.move of 1 or more", i)
		case c.Result != chaos.NotRun || len(c.Runs) > 0: // results come only from recordings
			return fmt.Errorf("chaos.cases[%d] has a result, expected %q and no runs", i, chaos.NotRun)
		}
	}
	return nil
}

// Extend adds cells to the campaign and saves its manifest.
func (c *Campaign) Extend(results string, cells ...plan.Cell) error {
	own := *c.Plan // manifests that were read from the same bytes share their plan
	own.Cells = slices.Clip(own.Cells)
	c.Plan = &own
	for _, cell := range cells {
		key, err := SummarizePrediction(cell)
		if err != nil {
			return err
		}
		c.Plan.Cells, c.SelectedCells, c.Predictions[cell.Name] = append(c.Plan.Cells, cell), append(c.SelectedCells, cell.Name), key
	}
	c.PlanHash = c.Plan.Hash()
	return c.write(filepath.Join(c.Dir(results), ManifestFile))
}
