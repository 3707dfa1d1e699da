package cli

import (
	"slices"

	"github.com/google/jsonschema-go/jsonschema"
	"github.com/spf13/cobra"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/exit"
)

func newSchema(a *app) *cobra.Command {
	kinds := []string{"drill", "settings"}
	return &cobra.Command{
		Use:       "schema [drill|settings]",
		Short:     "Print the JSON schema of drill files, or of .reckon.yaml",
		ValidArgs: kinds,
		Args:      cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			generate := drills.Schema
			if len(args) > 0 {
				if err := checkOneOf("schema", args[0], kinds); err != nil {
					return exit.UsageError(err)
				}
			}
			if slices.Contains(args, "settings") {
				generate = func() (*jsonschema.Schema, error) { return settingsfile.Schema(lists.Strings(findings.RuleIDs())) }
			}
			schema, err := generate()
			if err != nil {
				return err
			}
			return report.EncodeJSON(a.Out, schema)
		},
	}
}
