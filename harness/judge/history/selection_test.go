package history_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/history"
	"reckon.dev/reckon/harness/util/lists"
)

// testLine returns a summary line as earlier releases wrote it. Each answer is "WORKLOAD QUESTION RESULT",
// where the result "fails" is unsafe and fails the job.
func testLine(day, hour int, flags, manifests string, answers ...string) string {
	cells := lists.Map(answers, func(answer string) string {
		words := strings.Fields(answer)
		result := strings.Replace(`"`+words[2]+`"`, `"fails"`, `"unsafe","failsJob":true`, 1)
		return fmt.Sprintf(`{"name":"%s %s","variant":"v1.9.2","result":%s},`, words[0], words[1], result)
	})
	return fmt.Sprintf(`{"format":"reckon/history-record/v1","id":"%d-%d","began":"2026-03-%02dT%02d:00:00Z","drill":"test . %s","test":true,`+
		`"setups":[{"settings":{"manifests":%q}},{}],"cells":[%s{"name":"reading the manifests","variant":"v1.9.2","result":"passed","setup":1}]}`+"\n",
		day, hour, day, hour, flags, manifests, strings.Join(cells, ""))
}

func TestSelectionsOfATestShareOneHistory(t *testing.T) {
	t.Parallel()
	all := func(day int, manifests, rollback string) string {
		return testLine(day, 2, "--all", manifests, "cart rollback "+rollback, "mail update safe")
	}
	zone := func(day int) string { return testLine(day, 3, "--question zone", "a", "cart zone safe") }
	broken := all(1, "a", "safe") + all(2, "b", "fails")
	for name, c := range map[string]struct{ summary, changes, cells string }{
		"fixed and retested at once": {broken + testLine(2, 9, "--workload cart", "c", "cart rollback safe"),
			"fixed: cart rollback", "cart rollback: safe, mail update: safe"},
		"retested the next day": {broken + testLine(3, 9, "--workload cart --question rollback", "c", "cart rollback safe"),
			"fixed: cart rollback", "cart rollback: safe, mail update: safe"},
		"the night after a retest": {broken + testLine(2, 9, "--workload cart", "c", "cart rollback safe") + all(3, "c", "safe"),
			"", "cart rollback: safe, mail update: safe"},
		"a retest of another workload": {broken + testLine(3, 9, "--workload mail", "b", "mail update safe"),
			"", "cart rollback: unsafe, fails the job, mail update: safe"},
		"a retest of another question": {broken + testLine(3, 9, "--question abort", "b", "cart abort safe"),
			"added: cart abort", "cart rollback: unsafe, fails the job, mail update: safe, cart abort: safe"},
		"a finding is gone": {testLine(1, 2, "--all", "a", "cart update safe", "cart findings fails") + testLine(1, 9, "--workload cart", "b", "cart update safe"),
			"missing: cart findings", "cart update: safe, cart findings: removed"},
		"a workload is gone after a retest": {broken + testLine(3, 9, "--workload cart", "c", "cart rollback safe") + testLine(4, 2, "--all", "c", "cart rollback safe"),
			"missing: mail update", "cart rollback: safe, mail update: removed"},
		"two jobs a night": {all(1, "a", "safe") + zone(1) + all(2, "b", "fails") + zone(2),
			"new failure: cart rollback", "cart rollback: unsafe, fails the job, mail update: safe, cart zone: safe"},
		"a later job does not hide a failure": {broken + testLine(2, 3, "--workload cart", "b", "cart rollback safe"),
			"new failure: cart rollback", "cart rollback: unsafe, fails the job, mail update: safe"},
		"one of two jobs stops": {all(1, "a", "safe") + zone(1) + all(2, "a", "safe") + zone(2) + all(3, "a", "safe"),
			"missing: did not run with --question zone, or failed before it started; see the job's log",
			"cart rollback: safe, mail update: safe, cart zone: safe"},
		"an upgrade is another test": {broken + testLine(2, 3, "--from --to", "b", "cart rollback unsafe"),
			"new failure: cart rollback, added: ran for the first time",
			"cart rollback: unsafe, fails the job, mail update: safe, cart rollback: unsafe, accepted or known"},
	} {
		records, skipped, err := history.ParseSummary([]byte(c.summary))
		if err != nil || len(skipped) > 0 {
			t.Fatal(name, skipped, err)
		}
		for i := range records {
			records[i].OptionalQuestions = []string{"zone"}
		}
		h := history.Analyze(records)
		var changes, cells []string
		for _, change := range lists.Filter(h.Changes, func(c history.Change) bool { return c.Notify }) {
			changes = append(changes, fmt.Sprintf("%s: %s", change.Kind, cmp.Or(change.Cell, change.Description)))
		}
		for _, cell := range lists.Filter(h.Cells, func(c history.Cell) bool { return c.Name != "reading the manifests" }) {
			if cell.Status == history.Removed {
				cell.Latest = "removed"
			}
			cells = append(cells, cell.Name+": "+cell.Latest)
		}
		if got := strings.Join(changes, ", "); got != c.changes {
			t.Errorf("%s: got the changes %q, want %q", name, got, c.changes)
		}
		if got := strings.Join(cells, ", "); got != c.cells {
			t.Errorf("%s: got the cells %q, want %q", name, got, c.cells)
		}
	}
}

func TestTitle(t *testing.T) {
	t.Parallel()
	for drill, want := range map[string]string{
		"test . --workload catalog --question abort --from --to": "test . (upgrade)",
		"test my apps --values prod.yaml --all --against":        "test my apps --values prod.yaml (changes)",
		"gate istio --fleet apps --against":                      "gate istio --fleet apps --against",
	} {
		if got := history.Title(drill); got != want {
			t.Errorf("%s: got %q, want %q", drill, got, want)
		}
	}
}
