package cli

import "github.com/spf13/cobra"

// FormatsByCommand returns the values of --output for each command, hidden ones included. A command without that
// flag has one format, "".
func FormatsByCommand() map[string][]string {
	out := map[string][]string{}
	var visit func(*cobra.Command)
	visit = func(parent *cobra.Command) {
		for _, c := range parent.Commands() {
			out[commandName(c)] = []string{""}
			if c.Flags().Lookup("output") != nil {
				list, _ := c.GetFlagCompletionFunc("output")
				out[commandName(c)], _ = list(c, nil, "")
			}
			visit(c)
		}
	}
	visit(offlineRoot())
	return out
}
