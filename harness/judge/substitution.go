package judge

import "slices"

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

var routineReasons = []string{ReasonOwnNamespace, ReasonNamespaceReference, ReasonServedVersion, ReasonAllocatedAddress,
	ReasonVersionLabel, ReasonReadinessGate, ReasonRedacted, ReasonPreStop}

// IsRoutine reports whether a brief report may count the substitution instead of listing it.
func (s Substitution) IsRoutine() bool { return slices.Contains(routineReasons, s.Reason) }

// ParamsObject is the object of a substitution that changes a parameter instead of a manifest.
const ParamsObject = "parameter"
