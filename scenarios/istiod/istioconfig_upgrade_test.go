package istiod_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/util/lists"
)

// The recordings are of istiod's builds of April and August 2026.
func TestKnownChangesExplainARealUpgrade(t *testing.T) {
	t.Parallel()
	sides := lists.Map([]string{"istioconfig/testdata/sample-april", sampleRun}, func(dir string) *xdsgate.Side {
		side, err := readSide(t, dir)
		if err != nil {
			t.Fatal(err)
		}
		return side
	})
	result, err := xdsgate.Decide(sides[0], sides[1], xdsgate.Options{})
	if err != nil {
		t.Fatal(err)
	}
	got := lists.Map(result.Findings, func(f xdsgate.Finding) string {
		if f.Known == nil || strings.Contains(f.Known.Title, "occurrences") || f.Phase != xdsgate.Always {
			return fmt.Sprintf("%s %s %s %v", f.Class, f.Phase, f.Summary, f.Known)
		}
		return fmt.Sprint(f.Class, " ", f.Check, " ", f.Known.ID)
	})
	slices.Sort(got)
	want := []string{
		"behavior config default-export-namespaces",
		"behavior config no-panic-mode",
		"behavior config unhealthy-endpoints",
		"breaking config strict-gateway-merging",
		"breaking config subset-tls-mode",
		"breaking rejection strict-gateway-merging",
	}
	if !slices.Equal(got, want) || result.Outcome != judge.Fail || len(result.Missing)+len(result.Existing) > 0 {
		t.Errorf("outcome %s, missing %q, existing %q, findings:\n%s", result.Outcome, result.Missing, result.Existing, strings.Join(got, "\n"))
	}
	if notes := strings.Join(result.Notes, "\n"); !strings.Contains(notes, "VirtualService, istiod now pushes to 0 of") {
		t.Errorf("the notes do not report the fewer pushes: %s", notes)
	}
}
