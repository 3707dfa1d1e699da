package deployment

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// KeepAllRevisions is the revision history limit that keeps every revision, as the largest int32 does in
// Kubernetes.
const KeepAllRevisions = -1

// A Revision is one entry of a Deployment's rollout history. It corresponds to one ReplicaSet.
type Revision struct {
	Number   int
	Template string
	// HasPods is false once spec.replicas, status.replicas and observedGeneration show that the
	// ReplicaSet has no pods. Only then can it be deleted.
	HasPods bool
	// IsCurrent is true for the ReplicaSet with the desired template.
	IsCurrent bool
	// PreviousNumbers lists earlier revision numbers, oldest first, as in the revision-history annotation.
	PreviousNumbers []int

	created int
}

// RevisionHistory simulates the revision history of a Deployment. Create one with NewRevisionHistory.
type RevisionHistory struct {
	DeploymentName       string // used in error messages
	RevisionHistoryLimit int    // revisionHistoryLimit, or KeepAllRevisions
	Paused               bool

	sets    []Revision
	created int
}

// NewRevisionHistory returns the history of a Deployment without ReplicaSets.
func NewRevisionHistory(name string, limit int) *RevisionHistory {
	return &RevisionHistory{DeploymentName: name, RevisionHistoryLimit: limit}
}

// The errors of kubectl rollout undo. kubectl prints ErrRollbackSkipped but does not fail.
var (
	ErrNoHistory        = errors.New("no rollout history found")
	ErrRevisionNotFound = errors.New("unable to find specified revision")
	ErrPaused           = errors.New("you cannot rollback a paused deployment; resume it first with 'kubectl rollout resume' and try again")
	ErrRollbackSkipped  = errors.New("skipped rollback")
)

// Revisions returns the retained revisions, sorted by number.
func (h *RevisionHistory) Revisions() []Revision {
	out := slices.Clone(h.sets)
	slices.SortFunc(out, byRevision)
	return out
}

// byRevision orders revisions for deletion: by revision number, then by age.
// util/deployment_util.go:959 (v1.37.2), :964 (v1.34.2)
func byRevision(a, b Revision) int {
	return cmp.Or(cmp.Compare(a.Number, b.Number), cmp.Compare(a.created, b.created))
}

// Current returns the revision of the desired template, or the zero value before the first
// ApplyTemplate.
func (h *RevisionHistory) Current() Revision {
	for _, r := range h.sets {
		if r.IsCurrent {
			return r
		}
	}
	return Revision{}
}

// ApplyTemplate applies a template and assigns its revision number. If a ReplicaSet already has the
// template, it is renumbered to the highest revision + 1. Applying the current template changes
// nothing. util/deployment_util.go:232 (v1.37.2), sync.go:146 (v1.37.2)
//
// A paused Deployment renumbers an existing ReplicaSet but creates none.
func (h *RevisionHistory) ApplyTemplate(template string) {
	at := slices.IndexFunc(h.sets, func(r Revision) bool { return r.Template == template })
	if at < 0 && h.Paused {
		for i := range h.sets {
			h.sets[i].IsCurrent = false
		}
		return
	}
	if at < 0 {
		h.created++
		h.sets = append(h.sets, Revision{Template: template, created: h.created})
		at = len(h.sets) - 1
	}
	highest := 0
	for i := range h.sets {
		h.sets[i].IsCurrent = i == at
		if i != at {
			highest = max(highest, h.sets[i].Number)
		}
	}
	r := &h.sets[at]
	if r.Number <= highest {
		if r.Number > 0 {
			r.PreviousNumbers = append(r.PreviousNumbers, r.Number)
		}
		r.Number = highest + 1
	}
	r.HasPods = r.HasPods || !h.Paused
}

// CompleteRollout completes the rollout: old ReplicaSets are scaled down, and then those beyond the
// limit are removed. rolling.go:58 (v1.37.2)
func (h *RevisionHistory) CompleteRollout() (removed []Revision) {
	for i := range h.sets {
		h.sets[i].HasPods = h.sets[i].IsCurrent
	}
	return h.PruneOldRevisions()
}

// PruneOldRevisions deletes and returns old ReplicaSets beyond revisionHistoryLimit, lowest revision first.
// The current one never counts. A ReplicaSet that still has pods is skipped, and no higher revision
// is deleted instead.
//
// The controller cleans up in every reconcile of a complete or paused Deployment, even mid-rollout.
// sync.go:441, :69 (v1.37.2), :443 (v1.34.2)
func (h *RevisionHistory) PruneOldRevisions() (removed []Revision) {
	if h.RevisionHistoryLimit == KeepAllRevisions {
		return nil
	}
	old := slices.DeleteFunc(h.Revisions(), func(r Revision) bool { return r.IsCurrent })
	for _, r := range old[:max(0, len(old)-h.RevisionHistoryLimit)] {
		if r.HasPods {
			continue
		}
		removed = append(removed, r)
		h.sets = slices.DeleteFunc(h.sets, func(s Revision) bool { return s.created == r.created })
	}
	return removed
}

// UndoTo applies the template of revision n, as kubectl rollout undo --to-revision=n does. If n is
// 0, it uses the second highest revision, even if that version never worked.
// k8s.io/kubectl/pkg/polymorphichelpers/rollback.go:99 (v0.37.2)
func (h *RevisionHistory) UndoTo(n int) error {
	r, err := h.target(n)
	if err != nil {
		return err
	}
	if h.Paused {
		return ErrPaused
	}
	if r.IsCurrent {
		return fmt.Errorf("%w (current template already matches revision %d)", ErrRollbackSkipped, n)
	}
	h.ApplyTemplate(r.Template)
	return nil
}

// target returns the revision that kubectl rollout undo --to-revision=n selects.
// k8s.io/kubectl/pkg/polymorphichelpers/rollback.go:212 (v0.37.2)
func (h *RevisionHistory) target(n int) (Revision, error) {
	revisions := h.Revisions()
	if n == 0 {
		if len(revisions) < 2 {
			return Revision{}, fmt.Errorf("%w for deployment %q", ErrNoHistory, h.DeploymentName)
		}
		return revisions[len(revisions)-2], nil
	}
	for _, r := range revisions {
		if r.Number == n {
			return r, nil
		}
	}
	return Revision{}, fmt.Errorf("%w %d in history", ErrRevisionNotFound, n)
}
