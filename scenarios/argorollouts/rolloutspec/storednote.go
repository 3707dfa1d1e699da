package rolloutspec

import "strings"

// Stored format: plans and recordings hold the notes of a UserRollout only as sentences, which are part of
// a plan's hash. ParseStoredNote reads them back, so neither afterFieldPath nor AutoscalerNotSimulated may change.
//
// afterFieldPath follows the path with which a note on a replaced field starts.
const afterFieldPath = " "

// A StoredNote holds the facts in one of the Notes or ReplacementNotes of a UserRollout.
type StoredNote struct {
	// IsAboutPause reports that the note is about spec.paused, and IsAboutAnalysis that it is about the
	// background, pre-promotion or post-promotion analysis.
	IsAboutPause, IsAboutAnalysis bool
	// AutoscaledReplicas is the part of the note that says which autoscaler the replica count comes from.
	// It is empty in any other note.
	AutoscaledReplicas string
}

// ParseStoredNote returns the facts in a note.
func ParseStoredNote(note string) StoredNote {
	var out StoredNote
	switch field, _, _ := strings.Cut(note, afterFieldPath); field {
	case "spec.paused":
		out.IsAboutPause = true
	case canaryPath + ".analysis", blueGreenPath + ".prePromotionAnalysis", blueGreenPath + ".postPromotionAnalysis":
		out.IsAboutAnalysis = true
	}
	if start, ok := strings.CutSuffix(note, AutoscalerNotSimulated); ok {
		out.AutoscaledReplicas = start
	}
	return out
}

// noteField adds a replacement note about the field at path. text continues the sentence.
func (r *manifestReader) noteField(path, text string) {
	r.noteReplaced("%s", path+afterFieldPath+text)
}
