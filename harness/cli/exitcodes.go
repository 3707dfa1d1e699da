package cli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/workflow/exit"
)

// exitCodes maps the exit codes of one command to their meanings.
type exitCodes map[int]string

// defaultExitCodes has the usual meaning of each exit code.
var defaultExitCodes = exitCodes{
	exit.CodePass:          "success",
	exit.CodeFail:          "a run failed",
	exit.CodeUsage:         "invalid arguments or input, or a component is unavailable",
	exit.CodeInconclusive:  "inconclusive: too little was observed to decide",
	exit.CodeInvalid:       "the test environment or the recorder failed",
	exit.CodeAborted:       "interrupted",
	exit.CodeRefused:       "refused: untrusted cluster, changed plan, or campaign cannot resume",
	exit.CodeCleanupFailed: "cleanup failed; run reckon clean",
}

const exitCodesHeading = "Exit codes:"

// help formats the codes for the end of a command's help text, together with those that have their
// usual meaning.
func (codes exitCodes) help(usual ...int) string {
	var b strings.Builder
	b.WriteString(exitCodesHeading)
	for _, code := range slices.Sorted(slices.Values(slices.AppendSeq(usual, maps.Keys(codes)))) {
		fmt.Fprintf(&b, "\n  %d  %s", code, cmp.Or(codes[code], defaultExitCodes[code]))
	}
	return b.String()
}

// simpleExitCodes is the help on the exit codes of a command that only prints information.
var simpleExitCodes = exitCodes{exit.CodeUsage: "invalid arguments or input"}.help(exit.CodePass)

// addDefaultExitCodes appends simpleExitCodes to the help of each command below parent that does not
// list its own. It skips commands that only group others.
func addDefaultExitCodes(parent *cobra.Command) {
	for _, cmd := range parent.Commands() {
		addDefaultExitCodes(cmd)
		if !cmd.HasSubCommands() && !strings.Contains(cmd.Long, exitCodesHeading) {
			cmd.Long = cmp.Or(cmd.Long, cmd.Short+".") + "\n\n" + simpleExitCodes
		}
	}
}
