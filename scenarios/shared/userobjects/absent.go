package userobjects

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// absent is the applied value of the substitution that lists an object as not generated.
const absent = "absent"

// Missing returns the objects that were generated because the workload refers to them. s may be nil.
func (s *Set) Missing() []*unstructured.Unstructured {
	if s == nil {
		return nil
	}
	return lists.Filter(s.Objects, func(o *unstructured.Unstructured) bool {
		return slices.Contains(s.Substitutions, judge.Substitution{Object: Title(o), Applied: generated, Reason: ReasonMissing})
	})
}

// LeaveAbsent removes an object that Missing returned, and keeps it from being generated again.
func (s *Set) LeaveAbsent(o *unstructured.Unstructured, reason judge.Reason) {
	s.Remove(o, reason)
	s.Substitutions = append(s.Substitutions, judge.Substitution{Object: Title(o), Applied: absent, Reason: reason})
}

// HasAbsent reports whether the workload refers to an object that a run does not create. s may be nil.
func (s *Set) HasAbsent() bool {
	return s != nil && slices.ContainsFunc(s.Substitutions, isAbsence)
}

func (s *Set) isAbsent(o *unstructured.Unstructured) bool {
	return slices.ContainsFunc(s.Substitutions, func(sub judge.Substitution) bool { return isAbsence(sub) && sub.Object == Title(o) })
}

func isAbsence(sub judge.Substitution) bool { return sub.Field == "" && sub.Applied == absent }
