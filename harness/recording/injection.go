package recording

// Injection is an event of a fault that the script injects on purpose. Events with the same ID belong
// to one fault.
type Injection struct {
	ID    int            `json:"id"`
	Event InjectionEvent `json:"event"`
	// Text names the fault in an InjectionArmed event, and says what it did in an InjectionEffect event.
	Text string `json:"text,omitempty"`
	// Node is set in InjectionNodeOff and InjectionNodeOn events.
	Node string `json:"node,omitempty"`
}

// InjectionEvent is the type of an Injection record.
type InjectionEvent string

const (
	// InjectionArmed means that the fault applies from now on.
	InjectionArmed InjectionEvent = "armed"
	// InjectionEffect is evidence that the fault acted, such as a refused request or an evicted pod.
	InjectionEffect InjectionEvent = "effect"
	// InjectionEnded means that the fault no longer applies.
	InjectionEnded InjectionEvent = "ended"
	// InjectionNodeOff means that a node was switched off. Its pods no longer answer, although they stay
	// ready until Kubernetes notices.
	InjectionNodeOff InjectionEvent = "node-off"
	// InjectionNodeOn means that such a node was switched on again.
	InjectionNodeOn InjectionEvent = "node-on"
)

// ControllerWrite is a write request of a controller that passed through the API proxy. Writes of
// Events and Leases are not recorded.
type ControllerWrite struct {
	// Verb is create, update, patch or delete.
	Verb string `json:"verb"`
	// Resource is the plural name with any subresource, such as "rollouts/status".
	Resource string `json:"resource"`
	Name     string `json:"name,omitempty"`
	// HTTPStatusCode is the API server's or the proxy's response, or 0 if there was none.
	HTTPStatusCode int `json:"code,omitempty"`
	// ResourceVersion is the resourceVersion that the write produced, 0 if none.
	ResourceVersion uint64 `json:"rv,omitempty"`
}
