package judge

// A Substitution is one difference between the user's manifests and the objects that a run applied.
type Substitution struct {
	// Object is the kind and name, such as "Rollout checkout".
	Object string `json:"object"`
	// Field is a path such as "spec.template.spec.nodeSelector". It is empty if the whole object was
	// added or left out.
	Field string `json:"field,omitempty"`
	// Original and Applied are the two values as text. Either is empty if it is absent or too long to show.
	Original string `json:"original,omitempty"`
	Applied  string `json:"applied,omitempty"`
	Reason   string `json:"reason"`
	// Routine means that the substitution cannot change the result, so that a brief report only counts
	// it. scenario.Predict sets it. In parameters it is always unset, because they determine a plan's hash.
	Routine bool `json:"routine,omitempty"`
}

// Reasons of the substitutions that most runs need, and that do not change what a controller decides.
const (
	ReasonOwnNamespace       = "each run has a namespace of its own"
	ReasonNamespaceReference = "it names the workload's namespace"
	ReasonServedVersion      = "the test cluster serves this version of the resource"
	ReasonAllocatedAddress   = "the test cluster allocates addresses and node ports"
	ReasonVersionLabel       = "the script identifies versions by this label, and changes it to start an update"
	ReasonReadinessGate      = "pods are simulated, and the script decides when they are ready"
	ReasonRedacted           = "literal values may be credentials, and would be recorded"
	ReasonPreStop            = "pods are simulated, and this notes how long their preStop hook takes"
)

// ParamsObject is the object of a substitution that changes a parameter instead of a manifest.
const ParamsObject = "parameter"
