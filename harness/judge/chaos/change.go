package chaos

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/recording"
)

// A Change is a field of an object that differs from the undisturbed run.
type Change struct {
	Object string `json:"object"`
	// Field is empty if the object exists in only one of the runs.
	Field       string `json:"field,omitempty"`
	Undisturbed string `json:"undisturbed"`
	Observed    string `json:"observed"`
}

const (
	fieldReplicas  = "replicas"
	fieldAvailable = "available pods"
	replicasPath   = "spec.replicas"
)

// shortNames gives the most telling fields a short name. Any other field is named by its path.
var shortNames = map[string]string{
	states.FieldCount: "number", replicasPath: fieldReplicas,
	"status.availableReplicas": fieldAvailable, "status.phase": "phase",
	"metadata.annotations.rollout.argoproj.io/revision":      "revision",
	"metadata.annotations.deployment.kubernetes.io/revision": "revision",
	"status.stableRS": "stable version", "status.currentRevision": "stable version",
	"status.currentPodHash": "current version", "status.updateRevision": "current version",
	"status.currentStepIndex": "step", "status.canary.weights.canary.weight": "canary weight",
	"status.pauseConditions[0].reason": "pause", "status.abort": "abort", "status.promoteFull": "promoteFull",
	"metadata.annotations." + recording.ScaleDownDeadlineAnnotation: "scale-down deadline",
	"spec.selector." + recording.RolloutHashLabel:                   "selector",
}

// String returns a clause such as "ReplicaSet v2 has 0 replicas instead of 2".
func (c Change) String() string {
	switch {
	case c.Field == "":
		return fmt.Sprintf("%s is %s", c.Object, c.Observed)
	case c.Field == fieldReplicas || c.Field == fieldAvailable:
		if c.Observed == "1" {
			c.Field = strings.TrimSuffix(c.Field, "s")
		}
		return fmt.Sprintf("%s has %s %s instead of %s", c.Object, c.Observed, c.Field, c.Undisturbed)
	}
	return fmt.Sprintf("%s of %s is %s instead of %s", c.Field, c.Object, bracket(c.Observed), bracket(c.Undisturbed))
}

// bracket encloses a list, so that its commas are not read as part of the sentence.
func bracket(value string) string {
	if strings.Contains(value, ",") {
		return "[" + value + "]"
	}
	return value
}

// changesBetween returns the fields in which a state differs from the undisturbed one, the most telling first.
func changesBetween(undisturbed, observed states.State) []Change {
	var named, others []Change
	for _, c := range observed.ChangesFrom(undisturbed) {
		switch name := shortNames[c.Field]; {
		case c.Field == "" && c.New == states.Absent:
			named = append(named, Change{Object: c.Object, Undisturbed: c.Old, Observed: "missing"})
		case c.Field == "":
			named = append(named, Change{Object: c.Object, Undisturbed: c.Old, Observed: "unexpected"})
		case name == fieldAvailable && undisturbed[c.Object][replicasPath] != observed[c.Object][replicasPath]:
			// This would repeat the difference in the replicas.
		case name == fieldAvailable:
			named = append(named, Change{c.Object, name, zeroIfUnset(c.Old), zeroIfUnset(c.New)})
		case name != "":
			named = append(named, Change{c.Object, name, c.Old, c.New})
		default:
			others = append(others, Change{c.Object, c.Field, c.Old, c.New})
		}
	}
	return slices.Concat(named, others)
}

func zeroIfUnset(count string) string { return strings.Replace(count, states.Unset, "0", 1) }
