package cli

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

// shardSummary is one shard in the output of `reckon plan --shards`.
type shardSummary struct {
	Shard       plan.Shard `json:"shard"`
	Cells       []string   `json:"cells"`
	ExpectedSec float64    `json:"expectedSeconds"`
}

// printShardPlan prints how the cells are distributed over the shards, or the job matrix for a CI
// system.
func (a *app) printShardPlan(p *plan.Plan, shards int, output string) error {
	dealt, err := plan.SplitIntoShards(p.Cells, shards)
	if err != nil {
		return exit.UsageError(fmt.Errorf("--shards: %w", err))
	}
	var names []string
	var out []shardSummary
	for i, cells := range dealt {
		d := shardSummary{Shard: plan.Shard{Number: i + 1, Total: shards},
			ExpectedSec: (&plan.Plan{Parallel: p.Parallel, Cells: cells}).ExpectedDuration().Seconds()}
		for _, c := range cells {
			d.Cells = append(d.Cells, c.Name)
		}
		out, names = append(out, d), append(names, strconv.Quote(d.Shard.String()))
	}
	switch list := strings.Join(names, ", "); output {
	case "json":
		return report.EncodeJSON(a.Out, out)
	case "github": // JSON for fromJSON(); it is also valid YAML
		_, err = fmt.Fprintf(a.Out, "{\"shard\": [%s]}\n", list)
	case "gitlab":
		_, err = fmt.Fprintf(a.Out, "drill: {parallel: {matrix: [{SHARD: [%s]}]}}\n", list)
	default:
		return a.printShards(p, out)
	}
	return err
}

func (a *app) printShards(p *plan.Plan, shards []shardSummary) error {
	page := a.newPrinter()
	longest := 0.0
	var rows [][]string
	for _, s := range shards {
		longest = max(longest, s.ExpectedSec)
		rows = append(rows, []string{s.Shard.String(), strconv.Itoa(len(s.Cells)), formatSeconds(s.ExpectedSec)})
	}
	page.PrintParagraph("", fmt.Sprintf("drill %s: %d cells in %d shards, about %s instead of %s, hash %s", p.Drill,
		len(p.Cells), len(shards), formatSeconds(longest), p.ExpectedDuration().Round(time.Second), p.Hash()))
	page.PrintParagraph("", "")
	page.PrintTable([]string{"SHARD", "CELLS", "DURATION"}, rows...)
	return page.Err()
}

func formatSeconds(n float64) string {
	return time.Duration(n * float64(time.Second)).Round(time.Second).String()
}
