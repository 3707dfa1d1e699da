package upgradeidle

import (
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/manifest"
)

// setupAnnotation holds a comma-separated list of the actions that prepare a Rollout before the
// controller upgrade.
const setupAnnotation = "reckon.dev/fate"

// Values of setupAnnotation.
const (
	// setupFirst leaves the Rollout at its first revision.
	setupFirst = "first"
	// setupPromoted updates the Rollout and promotes it fully.
	setupPromoted = "promoted"
	// setupPaused updates the Rollout and leaves it at its pause.
	setupPaused = "paused"
	// setupReapplied applies the manifest a second time.
	setupReapplied = "reapplied"
	// setupEdited edits the ReplicaSet's pod template, as a webhook might.
	setupEdited = "edited"
	// setupTwin gives an older ReplicaSet the same template as the current one.
	setupTwin = "twin"
)

// applySetup records in m how the Rollout is prepared before the controller upgrade. Without
// setupAnnotation, it is updated and then left paused or promoted, according to Params.KeepPaused.
func (p *Params) applySetup(m *InventoryEntry, ro manifest.Object) {
	words := strings.FieldsFunc(ro.GetAnnotations()[setupAnnotation], func(r rune) bool { return r == ',' || r == ' ' })
	has := sets.New(words...).Has
	m.CreatedByUpdate = !has(setupFirst)
	m.PausedMidUpdate = m.CreatedByUpdate && m.WaitsForManualPromotion && (has(setupPaused) || len(words) == 0 && p.KeepPaused)
	m.ManifestReapplied, m.ReplicaSetTemplateEdited, m.HasDuplicateReplicaSet = has(setupReapplied), has(setupEdited), has(setupTwin)
	for _, word := range []string{setupReapplied, setupEdited, setupTwin} {
		if has(word) {
			m.Features = append(m.Features, word)
		}
	}
}
