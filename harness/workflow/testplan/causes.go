package testplan

import "reckon.dev/reckon/harness/judge/scorecard"

// plannedApplication returns what the scorecard needs of the repository to explain a run of the workload's own images.
func (w *testedWorkload) plannedApplication() *scorecard.PlannedApplication {
	return &scorecard.PlannedApplication{Name: w.QualifiedName()}
}
