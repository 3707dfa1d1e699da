package revisions

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/deployment"
)

// history is a Deployment's simulated revision history over three rollouts and a `kubectl rollout
// undo`.
type history struct {
	rows          []row
	kubectlOutput string // the message that kubectl prints
	end           *deployment.RevisionHistory
}

// row holds a Deployment's revisions after one event, such as an apply, and those that the event
// removed.
type row struct {
	event     string
	revisions []deployment.Revision
	removed   []deployment.Revision
}

// history simulates the Deployment's revisions while the script applies each pod template and then
// undoes the last. Each rollout finishes before the next change.
func (p *Params) history() history {
	h := history{end: deployment.NewRevisionHistory(p.Origin.ObjectName(), p.RevisionHistoryLimit)}
	for _, v := range p.versions() {
		h.end.ApplyTemplate(v)
		h.rollout("apply " + v)
	}
	if err := h.end.UndoTo(p.undoTarget()); err != nil {
		h.kubectlOutput = err.Error()
		h.note("undo refused", nil)
		return h
	}
	h.kubectlOutput = rolledBackMessage
	h.rollout("undo")
	return h
}

// undoTarget returns the value of kubectl's --to-revision flag, where 0 is the previous revision.
func (p *Params) undoTarget() int {
	if p.Action == ActionUndoTo {
		return p.ToRevision
	}
	return 0
}

// rollout records the revisions at the start and at the end of a rollout.
func (h *history) rollout(event string) {
	h.note(event, nil)
	h.note("complete", h.end.CompleteRollout())
}

func (h *history) note(event string, removed []deployment.Revision) {
	h.rows = append(h.rows, row{event, h.end.Revisions(), removed})
}

func (h history) current() deployment.Revision { return h.end.Current() }

// removed returns the versions whose ReplicaSets are deleted after rollout n, counted from 0.
func (h history) removed(n int) []string {
	var out []string
	for _, r := range h.rows {
		if r.event != "complete" {
			continue
		}
		n--
		if n < 0 {
			for _, gone := range r.removed {
				out = append(out, gone.Template)
			}
			return out
		}
	}
	return nil
}

// numbers returns a version's successive revision numbers, with 0 while it has no ReplicaSet.
func (h history) numbers(version string) []int {
	out := []int{0}
	for _, r := range h.rows {
		out = append(out, r.number(version))
	}
	return slices.Compact(out)
}

// deploymentRevisions returns the Deployment's successive revision numbers.
func (h history) deploymentRevisions() []int {
	var out []int
	for _, r := range h.rows {
		out = append(out, r.revisions[len(r.revisions)-1].Number)
	}
	return slices.Compact(out)
}

// maxReplicaSets returns the maximum number of ReplicaSets that exist at once.
func (h history) maxReplicaSets() int {
	maximum := 0
	for _, r := range h.rows {
		maximum = max(maximum, len(r.revisions))
	}
	return maximum
}

func (r row) number(version string) int {
	for _, one := range r.revisions {
		if one.Template == version {
			return one.Number
		}
	}
	return 0
}

// String formats the revisions as in "2 v2, 3 v3, 4 v1 *", where * marks the current one.
func (r row) String() string {
	var parts []string
	for _, one := range r.revisions {
		text := fmt.Sprintf("%d %s", one.Number, one.Template)
		if one.IsCurrent {
			text += " *"
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ", ")
}
