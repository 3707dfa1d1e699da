package judge

import "reckon.dev/reckon/harness/recording/series"

// RequestCount is the outcome of the real requests that were sent through a proxy during a script. Unlike
// the guards, it includes the requests that were sent late.
type RequestCount struct {
	Sent   int64               `json:"sent"`
	Failed int64               `json:"failed"`
	Causes []series.CauseCount `json:"causes,omitempty"`
	// Stalled is the part of Failed that a stall of the machine explains. It counts against no limit.
	Stalled int64 `json:"stalled,omitempty"`
}
