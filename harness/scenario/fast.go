package scenario

import "time"

// FastParam names the parameter of FastMode.
const FastParam = "fast"

// FastMode is embedded in the parameters of scenarios that run a user's script. It makes a run cheap
// enough to repeat hundreds of times.
type FastMode struct {
	Fast bool `json:"fast,omitempty" asked:"yes" doc:"run every move without a prediction, and end soon after the workload has settled"`
}

// FastReason explains why a run in FastMode has no prediction.
const FastReason = "the parameter fast turns the prediction off"

// FastQuietPeriod replaces the quiet period of a workload that has settled in FastMode. It is long
// enough for a heartbeat from every controller.
const FastQuietPeriod = time.Second
