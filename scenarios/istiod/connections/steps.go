package connections

import "reckon.dev/reckon/harness/recording/series"

// Steps that all connection scenarios share.
const (
	StepDeploy             = "start istiod"
	StepConnectProxies     = "connect the proxies"
	StepObserveSteadyState = "steady"
	StepObserveAfterChange = "watch"
)

// window returns the part of the run that the model simulates. With StartTogether it includes the
// initial connects. An equilibrium does not change over time, so it starts at the steady step.
func (f MeshParams) window() series.Window {
	if f.InitialDistribution == StartTogether {
		return series.Window{FirstStep: StepConnectProxies, LastStep: StepObserveAfterChange}
	}
	return series.Window{FirstStep: StepObserveSteadyState, LastStep: StepObserveAfterChange}
}
