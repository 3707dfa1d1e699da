package upgradenoop

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
)

// setupAnnotation holds a comma-separated list of what the script does to a Rollout before the
// upgrade.
const fateAnnotation = "reckon.dev/fate"

// Values of setupAnnotation.
const (
	// setupFirst leaves the Rollout at its first revision.
	fateFirst = "first"
	// setupPromoted updates the Rollout and promotes it fully.
	fatePromoted = "promoted"
	// setupPaused updates the Rollout and leaves it at its pause.
	fatePaused = "paused"
	// setupReapplied applies the manifest a second time.
	fateReapplied = "reapplied"
	// setupEdited edits the ReplicaSet's pod template, as a webhook might.
	fateEdited = "edited"
	// setupTwin gives an older ReplicaSet the same template as the current one.
	fateTwin = "twin"
)

// rolloutSetup lists what the script does to a Rollout before the upgrade.
type fate []string

func (f fate) has(word string) bool { return slices.Contains(f, word) }

// setupOf returns the setup in the Rollout's annotation. Without one, the Rollout is updated and
// then paused or promoted according to Params.Paused.
func (p *Params) fate(ro manifest.Object) fate {
	words := strings.FieldsFunc(ro.GetAnnotations()[fateAnnotation], func(r rune) bool { return r == ',' || r == ' ' })
	switch {
	case len(words) > 0:
		return words
	case p.Paused:
		return fate{fatePaused}
	}
	return fate{fatePromoted}
}

// applyTo records the setup in an inventory entry.
func (f fate) befall(m *Member) {
	m.Updated = !f.has(fateFirst)
	m.Paused = m.Updated && m.Pauses && f.has(fatePaused)
	m.Reapplied, m.Edited, m.Twin = f.has(fateReapplied), f.has(fateEdited), f.has(fateTwin)
	for _, word := range []string{fateReapplied, fateEdited, fateTwin} {
		if f.has(word) {
			m.Features = append(m.Features, word)
		}
	}
}
