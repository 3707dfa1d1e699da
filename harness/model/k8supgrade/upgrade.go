// Package k8supgrade predicts what an upgrade of kube-controller-manager does to unchanged
// workloads. It does no I/O.
//
// Most upgrades have no effect. The exceptions come from the cited source code and were observed on
// real control planes: v1.31.4 to v1.32.3, to v1.33.4, to v1.34.0 and v1.34.3.
package k8supgrade

import (
	"fmt"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/model/sourceref"
)

// Workload holds the fields of an object that determine an upgrade's effect.
type Workload struct {
	// Kind is the object's kind, such as StatefulSet.
	Kind string `json:"kind"`
	// Replicas, Partition and OnDelete apply to a StatefulSet. Pods below Partition are not
	// updated, and with OnDelete no pod is.
	Replicas  int  `json:"replicas,omitempty"`
	Partition int  `json:"partition,omitempty"`
	OnDelete  bool `json:"onDelete,omitempty"`
}

// Effect is what an upgrade of kube-controller-manager does to an unchanged workload.
type Effect string

// The effects that a kube-controller-manager upgrade can have on a workload.
const (
	Untouched Effect = "untouched"
	// NewRevisionOnly means that the workload gets a new ControllerRevision, but no pod changes.
	NewRevisionOnly Effect = "revised"
	// PodsRestarted means that the workload gets a new ControllerRevision and pods are replaced.
	PodsRestarted Effect = "restarted"
)

// Outcome describes what an upgrade of kube-controller-manager does to a workload, and why.
type Outcome struct {
	Effect Effect
	// ReplacedPods is the number of replaced pods.
	ReplacedPods int
	// Reason and Advice are messages for the user. Both are empty for Untouched.
	Reason, Advice string
	SourceRefs     []string
}

// withoutNull is the first Kubernetes release that omits "creationTimestamp: null" from a
// serialized pod template (apimachinery v0.34.0, ObjectMeta). semantic is the first that no longer
// compares StatefulSet revisions byte by byte.
const (
	withoutNull = "v1.34.0"
	semantic    = "v1.34.2"
)

const null = "Kubernetes v1.34 omits creationTimestamp: null from pod templates, so the controller sees a changed template"

// Predict returns the effect on w of upgrading the controller manager between two releases.
func Predict(w Workload, from, to string) Outcome {
	if semver.Compare(from, withoutNull) >= 0 || semver.Compare(to, withoutNull) < 0 {
		return Outcome{Effect: Untouched}
	}
	switch w.Kind {
	case "DaemonSet":
		return Outcome{
			Effect: NewRevisionOnly, Reason: null + "; the pods keep running, because their template generation is unchanged",
			Advice:     "no action needed; kubectl rollout history shows one extra revision",
			SourceRefs: []string{at("daemon/update.go", 492, "v1.34.3"), at("daemon/util/daemonset_util.go", 170, "v1.34.3")},
		}
	case "StatefulSet":
		if semver.Compare(to, semantic) < 0 {
			return statefulSet(w)
		}
	}
	return Outcome{Effect: Untouched}
}

func statefulSet(w Workload) Outcome {
	out := Outcome{
		Effect: PodsRestarted, ReplacedPods: max(0, w.Replicas-w.Partition), Reason: null,
		Advice: "upgrade to v1.34.2 or later, which compares pod templates semantically",
		SourceRefs: []string{at("statefulset/stateful_set_control.go", 241, "v1.34.1"),
			at("history/controller_history.go", 135, "v1.34.1")},
	}
	if w.OnDelete {
		out.ReplacedPods = 0
	}
	if out.ReplacedPods == 0 {
		out.Effect = NewRevisionOnly
		out.Reason += fmt.Sprintf("; a pod is replaced only when a user %s",
			map[bool]string{true: "deletes it", false: "lowers the partition"}[w.OnDelete])
	}
	return out
}

func at(file string, line int, tag string) string {
	return sourceref.Basis{FilePath: "pkg/controller/" + file, Line: line, ReleaseTag: tag}.String()
}
