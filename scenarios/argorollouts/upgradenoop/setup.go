package upgradenoop

import (
	"slices"
	"strings"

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

// rolloutSetup lists the actions that prepare a Rollout before the controller upgrade.
type rolloutSetup []string

func (f rolloutSetup) has(word string) bool { return slices.Contains(f, word) }

// setupOf returns the preparation listed in the Rollout's annotation. Without one, the Rollout is
// updated and then left paused or promoted, according to Params.KeepPaused.
func (p *Params) setupOf(ro manifest.Object) rolloutSetup {
	words := strings.FieldsFunc(ro.GetAnnotations()[setupAnnotation], func(r rune) bool { return r == ',' || r == ' ' })
	switch {
	case len(words) > 0:
		return words
	case p.KeepPaused:
		return rolloutSetup{setupPaused}
	}
	return rolloutSetup{setupPromoted}
}

// applyTo records the setup in an inventory entry.
func (f rolloutSetup) applyTo(m *InventoryEntry) {
	m.CreatedByUpdate = !f.has(setupFirst)
	m.PausedMidUpdate = m.CreatedByUpdate && m.WaitsForManualPromotion && f.has(setupPaused)
	m.ManifestReapplied, m.ReplicaSetTemplateEdited, m.HasDuplicateReplicaSet = f.has(setupReapplied), f.has(setupEdited), f.has(setupTwin)
	for _, word := range []string{setupReapplied, setupEdited, setupTwin} {
		if f.has(word) {
			m.Features = append(m.Features, word)
		}
	}
}
