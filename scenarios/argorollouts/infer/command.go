package infer

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/apimachinery/pkg/api/equality"

	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// detectCommand returns the kubectl plugin command, if any, that explains the change between two
// states of a Rollout, and the path of the field it wrote. A command changes only its own status
// field. The controller writes the same fields, but always changes others in the same write.
func detectCommand(was, next *v1alpha1.Rollout, body json.RawMessage) (move rolloutscript.ScriptMove, path []string, ok bool) {
	a, b := was.Status.DeepCopy(), next.Status.DeepCopy()
	word := ""
	switch {
	case !a.Abort && b.Abort:
		word, a.Abort, path = rolloutscript.MoveAbort, true, []string{"status", "abort"}
	// The controller removes status.abort instead of writing false, so an explicit false comes from
	// a retry command.
	case a.Abort && !b.Abort && strings.Contains(strings.ReplaceAll(string(body), " ", ""), `"abort":false`):
		word, a.Abort, path = rolloutscript.MoveRetry, false, []string{"status", "abort"}
	case !a.PromoteFull && b.PromoteFull:
		word, a.PromoteFull, path = rolloutscript.MovePromoteFull, true, []string{"status", "promoteFull"}
	case len(a.PauseConditions) > 0 && len(b.PauseConditions) == 0:
		word, a.PauseConditions = rolloutscript.MovePromote, nil
	case a.CurrentStepIndex != nil && b.CurrentStepIndex != nil && *b.CurrentStepIndex > *a.CurrentStepIndex:
		path = []string{"status", "currentStepIndex"}
		who := lastWriter(body, path...)
		word = skipCommand(was, *b.CurrentStepIndex, who != "" && who != controllerManager(body))
		a.CurrentStepIndex = b.CurrentStepIndex
	}
	if len(b.PauseConditions) == 0 {
		b.PauseConditions = a.PauseConditions // treat nil and empty as equal
	}
	return rolloutscript.ScriptMove{Keyword: word}, path, word != "" && equality.Semantic.DeepEqual(a, b)
}

// skipCommand returns the command that advanced the step index, or "" if the controller did. The
// controller advances by one completed step that is not a pause.
func skipCommand(was *v1alpha1.Rollout, to int32, byOtherManager bool) string {
	index, paused := *was.Status.CurrentStepIndex, len(was.Status.PauseConditions) > 0
	switch {
	case to > index+1:
		return rolloutscript.MoveSkipAll
	case paused:
		return rolloutscript.MoveSkipStep
	case byOtherManager:
		return rolloutscript.MovePromote
	}
	return ""
}

// managedFieldsEntry is an entry of metadata.managedFields.
type managedFieldsEntry struct {
	Manager string         `json:"manager"`
	Time    string         `json:"time"`
	Fields  map[string]any `json:"fieldsV1"`
}

// controllerManager returns the controller's field manager name.
func controllerManager(body json.RawMessage) string {
	return lastWriter(body, "status", "observedGeneration")
}

// lastWriter returns the manager that last wrote the field at path, or "" if managedFields do not
// show it.
func lastWriter(body json.RawMessage, path ...string) string {
	if len(path) == 0 {
		return ""
	}
	return latestOwner(managedFields(body), path)
}

// changedBy returns the manager that changed a field below path between two states of an object,
// or "" if managedFields do not show it. A write that only removes fields neither adds nor renews
// an entry, so an entry that was there before is no evidence of who made the change.
func changedBy(before, after json.RawMessage, path ...string) string {
	old := managedFields(before)
	return latestOwner(slices.DeleteFunc(managedFields(after), func(e managedFieldsEntry) bool {
		return slices.ContainsFunc(old, func(o managedFieldsEntry) bool {
			return o.Manager == e.Manager && o.Time == e.Time && o.owns(path...)
		})
	}), path)
}

// latestOwner returns the manager of the newest entry that owns path, or "" if none does.
func latestOwner(entries []managedFieldsEntry, path []string) string {
	slices.SortStableFunc(entries, func(a, b managedFieldsEntry) int { return strings.Compare(b.Time, a.Time) })
	for _, e := range entries {
		if e.owns(path...) {
			return e.Manager
		}
	}
	return ""
}

func managedFields(body json.RawMessage) []managedFieldsEntry {
	var v struct {
		Metadata struct {
			ManagedFields []managedFieldsEntry `json:"managedFields"`
		} `json:"metadata"`
	}
	_ = json.Unmarshal(body, &v) // invalid JSON has no managers
	return v.Metadata.ManagedFields
}

// owns reports whether the entry includes the field at path. fieldsV1 prefixes each name with "f:".
func (e managedFieldsEntry) owns(path ...string) bool {
	at := e.Fields
	for _, name := range path {
		below, ok := at["f:"+name].(map[string]any)
		if !ok {
			return false
		}
		at = below
	}
	return true
}
