package findings

import "fmt"

// ReportDiff is the difference between two reports, for two revisions of the manifests or two
// controller versions.
type ReportDiff struct {
	// From and To name the old and the new revision or version.
	From string `json:"from"`
	To   string `json:"to"`
	// MergeBase is the commit that was compared in place of From, if From has commits that HEAD lacks.
	MergeBase string `json:"mergeBase,omitempty"`
	// Added lists the new or worse findings, and Resolved those that no longer occur.
	Added    []Finding `json:"come"`
	Resolved []Finding `json:"gone"`
	// AddedAdvisories lists the new or worse findings that do not fail the check.
	AddedAdvisories []Finding `json:"comeAside,omitempty"`
	// NeedsNoWorkload is set if the check can pass without a workload, as when a change removes the last one.
	NeedsNoWorkload bool `json:"-"`
	ChangeSummary
	// EditedRollouts lists the Rollouts whose manifests changed, and the other workloads that were removed.
	EditedRollouts []EditedRollouts `json:"edited,omitempty"`
	// UpgradeEffects lists the Rollouts that the controller upgrade itself changes.
	UpgradeEffects []UpgradeEffect `json:"touched,omitempty"`

	// scope is nil for two versions.
	scope *changeScope
}

// A ChangeSummary says what the step between two revisions of the files does.
type ChangeSummary struct {
	// Changes is about the deployed objects, and Files lists the edited manifests, charts and values files.
	Changes []Change `json:"changes,omitempty"`
	Files   []string `json:"files,omitempty"`
	// UnreadFiles lists those of Files that are excluded, cannot be rendered, or hold nothing that is used.
	UnreadFiles []string `json:"unreadFiles,omitempty"`
	// IsComplete is unset if a source that the step edits is not rendered in one of the revisions.
	IsComplete bool `json:"complete,omitempty"`
	// DetailsByFile names the changed fields of Files, if their effect on the objects is unknown.
	DetailsByFile map[string][]string `json:"fileDetails,omitempty"`
}

// A Change is what a commit does to one object, or alike to several. Their names are formed like those of workloads.
type Change struct {
	Action  Action        `json:"action"`
	Objects []WorkloadRef `json:"objects"`
	// HasNamesakes is set if a name does not tell which environment is meant.
	HasNamesakes bool `json:"namesakes,omitempty"`
	// Details names the changed fields in plain words. It has no value that may be a credential.
	Details []string `json:"details,omitempty"`
	// ReplacesPods is set if the objects are workloads whose pod template changes.
	ReplacesPods bool `json:"replacesPods,omitempty"`
	// UsedBy lists the workloads that the objects configure, select, scale or route to.
	UsedBy []WorkloadRef `json:"usedBy,omitempty"`
}

// An Action is the kind of a Change.
type Action string

// The actions.
const (
	ActionRemoved Action = "removed"
	ActionChanged Action = "changed"
	ActionAdded   Action = "added"
)

// NameBase returns the name of the old revision for people. mergeBase may be empty.
func NameBase(revision, mergeBase string) string {
	if mergeBase == "" {
		return revision
	}
	return fmt.Sprintf("%s (merge base %.7s)", revision, mergeBase)
}

// EditedRollouts is a group of Rollouts with identical manifest changes.
type EditedRollouts struct {
	Rollouts []WorkloadRef `json:"rollouts"`
	Fields   []FieldChange `json:"fields"`
	// AffectsFindings reports whether the edit changes the result of any rule.
	AffectsFindings bool `json:"matters"`
}

// FieldChange holds the old and new value of a field. An absent value is "".
type FieldChange struct {
	Path string `json:"path"`
	Old  string `json:"was"`
	New  string `json:"is"`
}

// Present is the value in a FieldChange for a whole Rollout that exists in only one revision.
const Present = "there"

// NotRendered is the value in a FieldChange for something that a revision may have in a source that was
// not rendered.
const NotRendered = "not rendered"

// UpgradeEffect is a change that a controller upgrade makes to a group of unedited Rollouts.
type UpgradeEffect struct {
	Rollouts []WorkloadRef `json:"rollouts"`
	Effect   string        `json:"effect"`
	Reason   string        `json:"why"`
	// Disruptive reports whether pods are replaced or traffic shifts.
	Disruptive bool `json:"disturbs"`
}

// NumDisrupted returns the number of Rollouts whose pods or traffic the upgrade disrupts.
func (c *ReportDiff) NumDisrupted() (rollouts int) {
	for _, t := range c.UpgradeEffects {
		if t.Disruptive {
			rollouts += len(t.Rollouts)
		}
	}
	return rollouts
}
