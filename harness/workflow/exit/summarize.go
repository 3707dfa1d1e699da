package exit

import (
	"slices"

	"reckon.dev/reckon/harness/report"
)

// Summarize returns the most severe of the codes, with the circumstances that a report must mention
// to explain it.
func Summarize(codes []int) report.CommandExit {
	return report.CommandExit{
		Code:        MostSevereCode(codes),
		Interrupted: slices.Contains(codes, CodeAborted), CleanupFailed: slices.Contains(codes, CodeCleanupFailed),
	}
}
