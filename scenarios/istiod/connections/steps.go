package connections

import "reckon.dev/reckon/harness/recording/series"

// Steps that all connection scenarios share.
const (
	StepDeploy  = "start istiod"
	StepConnect = "connect the proxies"
	StepSteady  = "steady"
	StepWatch   = "watch"
)

// window returns the part of the run that the model simulates. With StartTogether it includes the
// initial connects. An equilibrium does not change over time, so it starts at the steady step.
func (f MeshParams) window() series.Window {
	if f.Start == StartTogether {
		return series.Window{From: StepConnect, To: StepWatch}
	}
	return series.Window{From: StepSteady, To: StepWatch}
}
