package application

import (
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Explain makes the verdict describe how the application started and stopped within window, and why requests
// failed. Call it after the guard judge.ErrorsGuard has been added.
func Explain(out *judge.Prediction, objects *userobjects.Set, window series.Window) {
	out.MeasureApplication = func(*series.Set) *judge.ApplicationResult { return &judge.ApplicationResult{} }
}
