package rolloutscript_test

import "testing"

func TestEventNamesOnlyMovesThatHaveAnEffect(t *testing.T) {
	t.Parallel()
	const finishes, waits = "steps: [50, pause 5s], ", "steps: [50, pause forever], "
	for params, want := range map[string]string{
		waits + "script: [update, abort]":                "an aborted update",
		waits + "script: [update, promote]":              "a promoted update",
		finishes + "script: [update, abort]":             "an update (move 2, abort, has no effect)",
		finishes + "script: [update, promote]":           "an update (move 2, promote, has no effect)",
		finishes + "script: [update, abort, retry]":      "an update (moves 2 and 3 have no effect)",
		finishes + "script: [roll back]":                 "the script [roll back] (move 1, roll back, has no effect)",
		finishes + "script: [update, abort], fast: true": "the script [update, abort]",
		finishes + "script: [bad update, abort]":         "the script [bad update, abort]",
	} {
		if got := predict(t, "{"+params+"}", "v1.8.2").Event; got != want {
			t.Errorf("%s: got %q, want %q", params, got, want)
		}
	}
}
