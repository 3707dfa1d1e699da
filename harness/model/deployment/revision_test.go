package deployment

import (
	"errors"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// After any operations, revision numbers are distinct, the current one is the highest, each
// template has one revision, and a finished rollout respects revisionHistoryLimit.
func TestAnyHistoryKeepsItsInvariants(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := NewRevisionHistory("web", rapid.IntRange(-1, 3).Draw(t, "limit"))
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			finished := false
			switch rapid.SampledFrom([]string{"update", "undo", "finish", "cleanup"}).Draw(t, "step") {
			case "update":
				h.ApplyTemplate(rapid.SampledFrom([]string{"a", "b", "c", "d", "e"}).Draw(t, "template"))
			case "undo":
				n := rapid.IntRange(-1, 12).Draw(t, "revision")
				_ = h.UndoTo(n) // the invariants must also hold after a refused undo
			case "finish":
				h.CompleteRollout()
				finished = true
			case "cleanup":
				h.PruneOldRevisions()
			}
			checkHistory(t, h, finished)
		}
	})
}

func checkHistory(t *rapid.T, h *RevisionHistory, finished bool) {
	list := h.Revisions()
	templates := map[string]bool{}
	for i, r := range list {
		if i > 0 && list[i-1].Number >= r.Number || templates[r.Template] || r.IsCurrent != (i == len(list)-1) {
			t.Fatalf("history %+v", list)
		}
		templates[r.Template] = true
	}
	if finished && h.RevisionHistoryLimit != KeepAllRevisions && len(list) > h.RevisionHistoryLimit+1 {
		t.Fatalf("%d revisions with limit %d", len(list), h.RevisionHistoryLimit)
	}
}

func TestPastNumbersAreKept(t *testing.T) {
	h := NewRevisionHistory("web", KeepAllRevisions)
	for _, v := range []string{"a", "b", "a", "b"} {
		h.ApplyTemplate(v)
		h.CompleteRollout()
	}
	if r := h.Current(); r.Number != 4 || !slices.Equal(r.PreviousNumbers, []int{2}) {
		t.Errorf("%+v", r)
	}
	h.Paused = true
	if err := h.Undo(); !errors.Is(err, ErrPaused) {
		t.Error(err)
	}
}

// Upstream: TestDeploymentController_cleanupDeploymentOrder.
func TestCleanupGoesByRevisionNotByAge(t *testing.T) {
	h := &RevisionHistory{RevisionHistoryLimit: 2, sets: []Revision{
		{Number: 3, Template: "1", created: 1}, {Number: 1, Template: "2", created: 2},
		{Number: 4, Template: "3", created: 3}, {Number: 2, Template: "4", created: 4},
	}}
	var removed []string
	for _, r := range h.PruneOldRevisions() {
		removed = append(removed, r.Template)
	}
	if !slices.Equal(removed, []string{"2", "4"}) {
		t.Errorf("removed %v", removed)
	}
}
