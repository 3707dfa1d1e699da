package judge

// Severity classifies what an upgrade did to an object.
type Severity string

// The severities, from worst to best.
const (
	// SeverityDisrupted means that the object lost pods or traffic, or changed in a way that was not predicted.
	SeverityDisrupted Severity = "disrupted"
	SeverityNotTested Severity = "not tested"
	// SeverityChanged means that the object changed, but kept its pods and its traffic.
	SeverityChanged   Severity = "changed"
	SeverityUntouched Severity = "untouched"
)

// An ObjectEffect is what an upgrade in place did to one Kubernetes object.
type ObjectEffect struct {
	Kind string `json:"kind"`
	// Name is NAMESPACE/NAME.
	Name     string   `json:"name"`
	Severity Severity `json:"severity"`
	// Effect follows the object in a sentence: "restarted", "not tested".
	Effect string `json:"effect"`
	// Cause and Remedy do not name the object, so that objects with the same ones can be listed together.
	Cause  string `json:"cause,omitempty"`
	Remedy string `json:"remedy,omitempty"`
}

// Unpredicted returns the effect on the same object if the run showed something else than the prediction,
// whose cause and remedy then do not apply.
func (e ObjectEffect) Unpredicted(observed string) ObjectEffect {
	return ObjectEffect{Kind: e.Kind, Name: e.Name, Severity: SeverityDisrupted, Effect: "not as predicted",
		Cause: "unknown; predicted: " + e.Effect + "; observed: " + observed, Remedy: "see the run's report and the controller's log"}
}

// NotTested returns the effect on the same object if the run could not observe it.
func (e ObjectEffect) NotTested(reason string) ObjectEffect {
	return ObjectEffect{Kind: e.Kind, Name: e.Name, Severity: SeverityNotTested, Effect: string(SeverityNotTested), Cause: reason}
}
