package cli

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

// shardSummary is one shard in the output of `reckon plan --shards`.
type dealtShard struct {
	Shard       plan.Shard `json:"shard"`
	Cells       []string   `json:"cells"`
	ExpectedSec float64    `json:"expectedSeconds"`
}

// printShardPlan prints how the cells are distributed over the shards, or the job matrix for a CI
// system.
func (a *app) tellShards(p *plan.Plan, shards int, output string) error {
	dealt, err := plan.Deal(p.Cells, shards)
	if err != nil {
		return exit.UsageError(fmt.Errorf("--shards: %w", err))
	}
	var names []string
	var out []dealtShard
	for i, cells := range dealt {
		d := dealtShard{Shard: plan.Shard{Number: i + 1, Of: shards}, ExpectedSec: (&plan.Plan{Parallel: p.Parallel, Cells: cells}).Expected().Seconds()}
		for _, c := range cells {
			d.Cells = append(d.Cells, c.Name)
		}
		out, names = append(out, d), append(names, strconv.Quote(d.Shard.String()))
	}
	switch list := strings.Join(names, ", "); output {
	case "json":
		return encode(a.Out, out)
	case "github": // JSON for fromJSON(); it is also valid YAML
		_, err = fmt.Fprintf(a.Out, "{\"shard\": [%s]}\n", list)
	case "gitlab":
		_, err = fmt.Fprintf(a.Out, "drill: {parallel: {matrix: [{SHARD: [%s]}]}}\n", list)
	default:
		return a.printShards(p, out)
	}
	return err
}

func (a *app) printShards(p *plan.Plan, shards []dealtShard) error {
	page := a.page()
	longest := 0.0
	var rows [][]string
	for _, s := range shards {
		longest = max(longest, s.ExpectedSec)
		rows = append(rows, []string{s.Shard.String(), strconv.Itoa(len(s.Cells)), seconds(s.ExpectedSec)})
	}
	page.Text("", fmt.Sprintf("drill %s: %d cells in %d shards, about %s in place of %s, hash %s", p.Drill, len(p.Cells), len(shards), seconds(longest), p.Expected().Round(time.Second), p.Hash()))
	page.Text("", "")
	page.Table([]string{"SHARD", "CELLS", "EXPECTED"}, rows...)
	return page.Err()
}

func seconds(n float64) string {
	return time.Duration(n * float64(time.Second)).Round(time.Second).String()
}
