package timescale

import (
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
)

// Shortened is a duration in the user's manifests, and the one that a run uses in its place.
type Shortened struct{ Real, Applied time.Duration }

// ScaleDownDelays returns the scale-down delays among the substitutions that Shorten has recorded.
func ScaleDownDelays(changes []judge.Substitution) (out []Shortened) {
	for _, s := range changes {
		original, _, _ := strings.Cut(s.Original, " ") // may be followed by "by default"
		real, realErr := time.ParseDuration(original)
		applied, appliedErr := time.ParseDuration(s.Applied)
		if kindByField[s.Field[strings.LastIndexByte(s.Field, '.')+1:]] == ScaleDownDelay && realErr == nil && appliedErr == nil {
			out = append(out, Shortened{real, applied})
		}
	}
	return out
}
