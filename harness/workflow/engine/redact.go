package engine

import (
	"slices"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// newRedaction returns the recorder's Redact hook, or nil if no pod gets the user's values.
func newRedaction(sets []*userobjects.Set, namespace string) func(recording.Record) {
	if !slices.ContainsFunc(sets, (*userobjects.Set).RunsRealImages) {
		return nil
	}
	return recorder.RedactWith(userobjects.NewRedactor(sets, namespace))
}
