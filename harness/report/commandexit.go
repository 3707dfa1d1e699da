package report

import "fmt"

// These are the exit codes of reckon. If several apply, the first in the order 7, 5, 1, 4, 3 is used.
const (
	ExitPass          = 0 // all runs passed; for compare, nothing differs
	ExitFail          = 1 // a claim or a guard failed; for compare, something differs
	ExitUsage         = 2 // invalid flags or drill file, or a component cannot be built
	ExitInconclusive  = 3 // too little was observed to decide
	ExitInvalid       = 4 // the environment or the recorder failed
	ExitAborted       = 5 // interrupted, or aborted by a guard
	ExitRefused       = 6 // the cluster is not trusted, or the plan's hash differs
	ExitCleanupFailed = 7 // a resource that Reckon created could not be removed
	ExitNotRun        = 8 // only for gate --allow-not-run: a version needs a newer Go
)

// CommandExit is the exit code of check, gate, compare, bisect or search. An interruption or a failed
// cleanup sets the code regardless of the command's result.
type CommandExit struct {
	Code                       int
	Interrupted, CleanupFailed bool
}

// Line returns the last line of the command's output. reason is a clause that states the result.
func (e CommandExit) Line(reason string) string {
	switch {
	case e.CleanupFailed:
		reason = "cleanup failed (run reckon clean); " + reason
	case e.Interrupted:
		reason = "the command was interrupted; " + reason
	}
	return fmt.Sprintf("Exit code %d: %s.", e.Code, reason)
}
