// Package k8supgrade says what a new release of Kubernetes' controller manager does to
// workloads that an older one left, and that nobody touches. It is pure.
//
// Most releases do nothing. What is here was read at the tags that the bases name, and
// seen on real control planes: v1.31.4 to v1.32.3, to v1.33.4, to v1.34.0 and v1.34.3.
package k8supgrade

import (
	"fmt"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/model/sourceref"
)

// Workload is what of an object decides.
type Workload struct {
	// Kind is such as StatefulSet.
	Kind string `json:"kind"`
	// Replicas are the pods of a StatefulSet; those below Partition are not updated, and
	// with OnDelete none is.
	Replicas  int  `json:"replicas,omitempty"`
	Partition int  `json:"partition,omitempty"`
	OnDelete  bool `json:"onDelete,omitempty"`
}

// Effect is what becomes of a workload.
type Effect string

// The effects.
const (
	Untouched Effect = "untouched"
	// Revised: it gets a new ControllerRevision, and no pod changes.
	Revised Effect = "revised"
	// Restarted: it gets a new one, and pods are replaced.
	Restarted Effect = "restarted"
)

// Outcome is an effect with its reason.
type Outcome struct {
	Effect Effect
	// Pods are how many are replaced.
	Pods int
	// Why and Advice are for people, "" of what is untouched.
	Why, Advice string
	Basis       []string
}

// The releases between which a template's creationTimestamp is written as null no more
// (apimachinery v0.34.0, ObjectMeta), and those in which a StatefulSet's revisions are
// compared byte by byte all the same.
const (
	withoutNull = "v1.34.0"
	semantic    = "v1.34.2"
)

const null = "v1.34 no longer writes the template's creationTimestamp: null, so the template seems to be another one"

// Over is what a workload goes through when the controller manager of a release takes the
// place of an older one.
func Over(w Workload, from, to string) Outcome {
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
		out.Why += fmt.Sprintf("; no pod is replaced before somebody %s", map[bool]string{true: "deletes it", false: "lowers the partition"}[w.OnDelete])
	}
	return out
}

func at(file string, line int, tag string) string {
	return sourceref.Basis{Source: "pkg/controller/" + file, Line: line, Tag: tag}.String()
}
