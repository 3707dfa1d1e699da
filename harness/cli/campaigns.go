package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
)

func newCampaigns(a *app) *cobra.Command {
	var results, output string
	cmd := &cobra.Command{
		Use:   "campaigns",
		Short: "List past and running campaigns with their results",
		Long: `List the campaigns in the results directory. A campaign holds all runs of one
reckon run, test, gate or chaos command. Pass its name to --resume to finish it,
or to reckon compare.

` + exitCodes{exit.CodePass: "the campaigns were listed", exit.CodeUsage: "invalid arguments, or a campaign cannot be read"}.help(),
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			all, err := listCampaigns(results)
			if err != nil {
				return exit.UsageError(err)
			}
			return a.printJSONOrText(output, all, func(page *report.Printer) { printCampaigns(page, results, all) })
		},
	}
	addResultsFlag(cmd, &results)
	addOutputFlag(cmd, &output, "text", "json")
	return cmd
}

// campaignLine is one row in the output of `reckon campaigns`.
type campaignLine struct {
	ID       string                 `json:"id"`
	Drill    string                 `json:"drill"`
	Began    time.Time              `json:"began"`
	Runs     int                    `json:"runs"`
	Done     int                    `json:"done"`
	Outcomes campaign.OutcomeCounts `json:"outcomes"`
	State    string                 `json:"state"`

	totals string
}

func listCampaigns(results string) ([]campaignLine, error) {
	all, err := campaign.List(results)
	out := []campaignLine{}
	for _, m := range all {
		verdicts, err := m.StoredVerdicts(results)
		if err != nil {
			return nil, err
		}
		outcomes, totals := campaign.CountOutcomes(verdicts), "-"
		if len(verdicts) > 0 {
			totals = report.FormatRunTotals(verdicts)
		}
		out = append(out, campaignLine{m.ID, m.Plan.Drill, m.StartTime, m.RunCount(), outcomes.FinalCount(), outcomes,
			campaignState(results, m, outcomes), totals})
	}
	return out, err
}

func printCampaigns(page *report.Printer, results string, all []campaignLine) {
	if len(all) == 0 {
		page.PrintParagraph("", "No campaigns in "+results+". Start one with reckon run.")
		return
	}
	var rows [][]string
	for _, c := range all {
		rows = append(rows, []string{c.ID, fmt.Sprintf("%d of %d", c.Done, c.Runs), c.totals, c.State})
	}
	page.PrintTable([]string{"CAMPAIGN", "RUNS DONE", "RESULTS", "STATE"}, rows...)
}

func campaignState(results string, m *campaign.Manifest, outcomes campaign.OutcomeCounts) string {
	by, running := campaign.RunningProcess(results, m.ID)
	switch left := m.RunCount() - outcomes.FinalCount(); {
	case running:
		return fmt.Sprintf("running (process %d)", by.PID)
	case left == 0:
		return "complete"
	default:
		return fmt.Sprintf("incomplete, %d to run", left)
	}
}
