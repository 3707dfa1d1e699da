package judge

import "time"

// PredictedLoss is the number of failed requests that follows from the recorded routes, endpoints and
// pods. It does not use the recorded requests, and it does not affect the outcome.
type PredictedLoss struct {
	// Failed is the expected number of failed requests, at Rate requests per second.
	Failed float64 `json:"failed"`
	Rate   int     `json:"rate"`
	// MinFailed is lower than Failed if the proxy retries, and tries the pods in a favorable order.
	MinFailed float64 `json:"minFailed"`
	// Unavoidable is the part of Failed that remains however long deleted pods keep serving.
	Unavoidable float64 `json:"unavoidable"`
	// WorstCase is the number of requests that stopped pods refuse if every change reaches the proxy as late
	// as it can. Unlike Failed, it does not depend on when the proxy happened to reload.
	WorstCase float64 `json:"worstCase,omitempty"`
	// PeakPercent is the highest share of requests that fail, and Seconds is for how long any do.
	PeakPercent float64 `json:"peakPercent"`
	Seconds     float64 `json:"seconds"`
	// Proxy names the proxy, and DelaySeconds is the longest time that a change takes to reach it.
	Proxy        string  `json:"proxy"`
	DelaySeconds float64 `json:"delaySeconds"`
}

// LossOutlook summarizes a PredictedLoss.
type LossOutlook string

const (
	// LossNone means that not even half a request is expected to fail.
	LossNone LossOutlook = "none"
	// LossPossible means that it depends on chance whether any request fails.
	LossPossible LossOutlook = "possible"
	// LossExpected means that requests fail.
	LossExpected LossOutlook = "expected"
)

// minCertainLoss is the lowest number of requests that cannot all miss the moments, and the pods, that
// would make them fail.
const minCertainLoss = 5

// Outlook returns whether requests are predicted to fail.
func (l PredictedLoss) Outlook() LossOutlook {
	switch {
	case l.Failed < 0.5:
		return LossNone
	case l.MinFailed < minCertainLoss:
		return LossPossible
	}
	return LossExpected
}

// CanLoseRace reports whether requests fail if pods stop before the proxy's next reload.
func (l PredictedLoss) CanLoseRace() bool { return l.WorstCase >= 0.5 }

// GracePeriodAdvice follows the advice to add a preStop sleep, which the kubelet ends with the grace period.
const GracePeriodAdvice = "The pod's terminationGracePeriodSeconds must be longer than the sleep."

// SafeStopDelay returns a preStop sleep or scale-down delay that outlasts a proxy's delay. It has a margin
// of at least a second, because Argo Rollouts rounds its deadlines down to seconds.
func SafeStopDelay(proxyDelay time.Duration) time.Duration {
	const step = 5 * time.Second
	return (proxyDelay + time.Second + step - 1).Truncate(step)
}
