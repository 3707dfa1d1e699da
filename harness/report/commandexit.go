package report

import "fmt"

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
