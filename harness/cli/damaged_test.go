package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/exit"
)

func TestDamagedResultFilesAreNamedWithARemedy(t *testing.T) {
	t.Parallel()
	const pass, usage, invalid = exit.CodePass, exit.CodeUsage, exit.CodeInvalid
	damages := map[string]func(string) string{
		"it is empty":        func(string) string { return "" },
		"it is truncated":    func(text string) string { return text[:len(text)/2] },
		"has the wrong type": func(string) string { return "[1]" },
		"is not valid JSON":  func(text string) string { return "\x1f\x8b" + text },
		"":                   func(string) string { return "null" },
	}
	// DIR is the directory of the damaged file.
	for pattern, codes := range map[string]map[string]int{
		"campaigns/2*/campaign.json": {"report RESULTS": usage, "report DIR": usage, "history RESULTS": usage,
			"history DIR": usage},
		"runs/2*/plan.json":    {"report RESULTS": invalid, "report DIR": pass, "history RESULTS": pass},
		"runs/2*/verdict.json": {"report RESULTS": invalid, "report DIR": pass, "history RESULTS": pass},
	} {
		t.Run(filepath.Base(pattern), func(t *testing.T) {
			t.Parallel()
			results := recordedTest(t, rollbackSheet(nil), 0)
			inProcess(t, "test", "--resume", "--results", results) // stores the scorecard
			files, _ := filepath.Glob(filepath.Join(results, pattern))
			intact, err := os.ReadFile(files[0])
			if err != nil {
				t.Fatal(err)
			}
			dir, name := filepath.Dir(files[0]), filepath.Base(files[0])
			for reason, damage := range damages {
				saveFile(t, files[0], damage(string(intact)))
				for command, want := range codes {
					code, _, stderr := inProcess(t,
						strings.Fields(strings.NewReplacer("RESULTS", results, "DIR", dir).Replace(command))...)
					for _, part := range []string{name, filepath.Base(dir), reason, "; restore the file"} {
						if code != want || !strings.Contains(stderr, part) || strings.Count(stderr, "restore") != 1 {
							t.Errorf("%s: exit code %d, want %d and %q once in %s", command, code, want, part, stderr)
						}
					}
				}
			}
		})
	}
}

func TestADamagedPackedPlanIsNamed(t *testing.T) {
	t.Parallel()
	results := recordedTest(t, rollbackSheet(nil), 0)
	files, _ := filepath.Glob(filepath.Join(results, "campaigns/2*/campaign.json"))
	saveFile(t, files[0], `{"packed": "AAAA"}`)
	for _, command := range []string{"report", "history"} {
		if code, _, stderr := inProcess(t, command, results); code != exit.CodeUsage ||
			!strings.Contains(stderr, "campaign.json: packed: ") {
			t.Errorf("%s: exit code %d, %s", command, code, stderr)
		}
	}
}
