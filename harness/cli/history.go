package cli

import (
	"context"
	"io"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/campaignhistory"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/resolve"
)

var historyFormats = []string{"text", "json", "markdown", "html"}

func newHistory(a *app) *cobra.Command {
	var summary string
	var outputs []string
	cmd := &cobra.Command{
		Use:   "history [PATH...]",
		Short: "Show results over many nights, and what changed in the last one",
		Long: `Follow each cell over many campaigns. Tell regressions from flaky cells, and list
what changed since the previous night.

A PATH is a results directory, a campaign directory or a summary file. Without a
PATH or --summary, the command reads ./results.

Keep the file of --summary between nights. It holds all that this command needs,
so recordings can expire.

The exit code does not depend on the results. To notify only on a change, test
the field "changed" of -o json. Every output lists the input that was skipped,
such as a damaged line. A damaged plan.json or verdict.json causes a warning.

` + exitCodes{
			exit.CodePass:  "the history was written, whether or not something changed",
			exit.CodeUsage: "invalid arguments, no campaign, or an unusable file such as campaign.json",
		}.help(),
		Example: examples("reckon history", "reckon history results --summary history.jsonl -o html=history.html"),
		RunE: func(cmd *cobra.Command, paths []string) error {
			if len(paths) == 0 && summary == "" {
				paths = []string{resolve.DefaultResultsDir}
			}
			return exit.UsageError(a.history(cmd.Context(), paths, summary, outputs))
		},
	}
	cmd.Flags().StringVar(&summary, "summary", "", "also read this file, and append the campaigns that it does not have; it is created if missing")
	addOutputsFlag(cmd, &outputs, historyFormats)
	return cmd
}

func (a *app) history(ctx context.Context, paths []string, summary string, given []string) error {
	outputs, err := parseOutputs(given, historyFormats, append(slices.Clone(paths), summary))
	if err != nil {
		return err
	}
	h, err := campaignhistory.Load(ctx, paths, summary, func(text string) { progress.PrintError(a.Err, "warning: "+text) })
	if err != nil {
		return err
	}
	pageDir := "."
	if i := slices.IndexFunc(outputs, func(o output) bool { return o.format == "html" }); i >= 0 {
		pageDir = filepath.Dir(outputs[i].file)
	}
	if pageDir, err = campaignhistory.RealPath(pageDir); err != nil {
		return err
	}
	return a.writeOutputs(outputs, func(w io.Writer, format string, o report.TextOptions) error {
		switch format {
		case "json":
			return report.WriteHistoryJSON(w, h)
		case "markdown":
			return report.WriteHistoryMarkdown(w, h)
		case "html":
			return report.WriteHistoryHTML(w, h, pageDir)
		}
		return report.WriteHistoryText(w, h, o)
	})
}
