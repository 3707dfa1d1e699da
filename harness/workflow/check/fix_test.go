package check

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
)

// TestFixesThatUndoEachOtherAreLeftOut is not parallel, because it adds rules.
func TestFixesThatUndoEachOtherAreLeftOut(t *testing.T) {
	registered := rules
	t.Cleanup(func() { rules = registered })
	for _, wanted := range []string{"left", "right"} {
		id := findings.RuleID(wanted)
		rules = append(slices.Clip(rules), Rule{ID: id, checkWorkload: func(_ *reportBuilder, _ *manifest.Set, o podOwner) []ruleFinding {
			if side := o.GetLabels()["side"]; side == "" || side == wanted {
				return nil
			}
			fix := proposedFix{description: "change sides", edits: []render.Edit{{Object: o.Object, Field: "metadata.labels.side", Value: wanted}}}
			return []ruleFinding{{workload: o.Object, proposed: []proposedFix{fix},
				Finding: findings.Finding{Rule: id, Severity: findings.SeverityWarning, Summary: "It is on the wrong side."}}}
		}})
	}
	dir := t.TempDir()
	text := strings.NewReplacer("%[1]d", "0", "%[2]s", ", labels: {side: left}", "%%", "%").Replace(unavailableDeployment)
	if err := os.WriteFile(filepath.Join(dir, "all.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for run, wantFixed := range []int{1, 0} {
		plan, err := PlanFixes(t.Context(), Request{Paths: []string{"."}, Render: render.Options{BaseDir: dir}},
			FixSelection{Rules: map[findings.RuleID]int{"left": 1, "right": 1, "restart": 1}})
		if err != nil {
			t.Fatal(err)
		}
		if len(plan.Fixed) != wantFixed || len(plan.Files) != wantFixed || len(plan.NotFixed) != 2 {
			t.Errorf("run %d fixed %+v, and not %+v", run+1, plan.Fixed, plan.NotFixed)
		}
		if err := plan.Write(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}
