package scenario

import "time"

// Names of the parameters in StartupParams.
const StartupTimeParam, UnprobedParam = "startupTime", "unprobed"

// StartupUnpredictedReason explains why a run with a start-up time has no prediction.
const StartupUnpredictedReason = "the model does not cover " + StartupTimeParam

// StartupParams states how long the application of a pod takes to start.
type StartupParams struct {
	StartupTime Duration `json:"startupTime,omitempty" asked:"yes" min:"0s" doc:"how long each pod that a move starts needs until it answers and is ready; there is no prediction"`
	Unprobed    bool     `json:"unprobed,omitempty" asked:"yes" doc:"with startupTime: simulated pods are ready at once, as without a readiness probe, and refuse requests until then"`
}

// Startup returns p. Through embedding, it gives access to the StartupParams of a scenario.
func (p StartupParams) Startup() StartupParams { return p }

// ReadinessDelay returns how long a new simulated pod stays unready.
func (p StartupParams) ReadinessDelay() time.Duration {
	return p.StartupTime.AsTimeDuration() - p.refusalTime()
}

func (p StartupParams) refusalTime() time.Duration {
	if !p.Unprobed {
		return 0
	}
	return p.StartupTime.AsTimeDuration()
}

// WithStartup returns the settings for pods that start as p states.
func (r RequestSettings) WithStartup(p StartupParams) RequestSettings {
	r.RefusalTime = p.refusalTime()
	return r
}
