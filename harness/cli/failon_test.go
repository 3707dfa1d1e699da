package cli_test

import (
	"encoding/json"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

// The plan holds the setting, so that recordings, shards, Jobs and resumed campaigns all get it.
func TestFailOnReplacesTheGateOfEveryCell(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]judge.Gate{
		"unsafe": {Claims: "report", Guards: "fail"}, "mispredicted": {Claims: "fail", Guards: "report"}, "any": {Claims: "fail", Guards: "fail"},
	} {
		var p plan.Plan
		_, stdout, stderr := inProcess(t, "plan", "default", "--fail-on", value, "-o", "json")
		if err := json.Unmarshal([]byte(stdout), &p); err != nil || len(p.Cells) == 0 {
			t.Fatalf("--fail-on %s: %v\n%s", value, err, stderr)
		}
		for _, c := range p.Cells {
			if c.Gate != want {
				t.Errorf("--fail-on %s: %s has the gate %+v, want %+v", value, c.Name, c.Gate, want)
			}
		}
	}
	for _, command := range []string{"run", "watch"} {
		code, _, stderr := inProcess(t, command, "default", "--fail-on", "unsave")
		if code != exit.CodeUsage || !strings.Contains(stderr, "unsafe, mispredicted, any") {
			t.Errorf("%s with a misspelled value: exit code %d, %s", command, code, stderr)
		}
	}
}
