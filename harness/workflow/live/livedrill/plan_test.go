package livedrill

import (
	"testing"

	"reckon.dev/reckon/scenarios/shared/outcome"
)

func TestPinnedHashesSurviveNewNotesAndGuards(t *testing.T) {
	t.Parallel()
	for version, pinnedNotes := range map[string][]string{
		"v1.7.0": {"Argo Rollouts v1.7.0 has not been compared with the model: the prediction uses the nearest release line, 1.7"},
		"v1.7.1": nil,
		"v1.8.0": nil,
		"v1.8.2": nil,
	} {
		pinned := Plan{ArgoRolloutsVersion: version, Notes: append(pinnedNotes, "other"), GuardForecasts: []GuardForecast{{Guard: "stuck"}}}
		for _, missed := range []float64{0, 1} {
			now := Plan{ArgoRolloutsVersion: version, Notes: append(coverageNotes(version), "other"),
				GuardForecasts: []GuardForecast{{Guard: outcome.GuardMissedDeadline, Points: []ForecastPoint{{Value: missed}}}, {Guard: "stuck"}}}
			if isSame := now.Hash() == digest(pinned); isSame != (missed == 0) {
				t.Errorf("%s with %s = %g: the hash is unchanged: %t", version, outcome.GuardMissedDeadline, missed, isSame)
			}
		}
	}
}
