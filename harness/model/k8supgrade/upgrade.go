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

// Effect is what an upgrade does to a workload.
type Effect string

// The effects that a kube-controller-manager upgrade can have on a workload.
const (
	Untouched Effect = "untouched"
	// Revised means that the workload gets a new ControllerRevision, but no pod changes.
	Revised Effect = "revised"
	// Restarted means that the workload gets a new ControllerRevision and pods are replaced.
	Restarted Effect = "restarted"
)

// Outcome is an Effect with its explanation.
type Outcome struct {
	Effect Effect
	// Pods is the number of replaced pods.
	Pods int
	// Why and Advice are messages for the user. Both are empty for Untouched.
	Why, Advice string
	Basis       []string
}

// withoutNull is the first release that omits a template's null creationTimestamp (apimachinery
// v0.34.0, ObjectMeta). semantic is the first that no longer compares StatefulSet revisions byte by
// byte.
const (
	withoutNull = "v1.34.0"
	semantic    = "v1.34.2"
)

const null = "v1.34 no longer writes the template's creationTimestamp: null, so the template seems to be another one"

// Predict returns the effect on w of upgrading the controller manager between two releases.
func Predict(w Workload, from, to string) Outcome {
	if semver.Compare(from, withoutNull) >= 0 || semver.Compare(to, withoutNull) < 0 {
		return Outcome{Effect: Untouched}
	}
	switch w.Kind {
	case "DaemonSet":
		return Outcome{
			Effect: Revised, Why: null + "; its pods stay, as their generation of the template is the same",
			Advice: "nothing: kubectl rollout history has one revision more",
			Basis:  []string{at("daemon/update.go", 492, "v1.34.3"), at("daemon/util/daemonset_util.go", 170, "v1.34.3")},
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
		Effect: Restarted, Pods: max(0, w.Replicas-w.Partition), Why: null,
		Advice: "upgrade to v1.34.2 or later, which compares what templates mean",
		Basis:  []string{at("statefulset/stateful_set_control.go", 241, "v1.34.1"), at("history/controller_history.go", 135, "v1.34.1")},
	}
	if w.OnDelete {
		out.Pods = 0
	}
	if out.Pods == 0 {
		out.Effect = Revised
		out.Why += fmt.Sprintf("; no pod is replaced before somebody %s",
			map[bool]string{true: "deletes it", false: "lowers the partition"}[w.OnDelete])
	}
	return out
}

func at(file string, line int, tag string) string {
	return sourceref.Basis{Source: "pkg/controller/" + file, Line: line, Tag: tag}.String()
}
