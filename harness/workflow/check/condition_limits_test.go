package check_test

import (
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

func TestAMetricBeyondALimitIsNotChecked(t *testing.T) {
	t.Parallel()
	const hugeText = `len(repeat(repeat("a", 900000), 900000)) > 0`
	nested := strings.Repeat("(", 500_000) + "up" + strings.Repeat(")", 500_000)
	for name, c := range map[string]struct {
		query, conditions string
		line              int
		want              string
	}{
		"memory": {"up", "successCondition: " + hugeText, 17, "successCondition of metric success in AnalysisTemplate health: " +
			"it needs more than the limit of 512 MiB of memory"},
		"time": {"up", "successCondition: 'all(1..900, all(1..900, all(1..900, all(1..900, # > 0))))'", 17, "limit of 5s of CPU time"},
		"only without data": {"up", "successCondition: 'true'\nfailureCondition: len(result) == 0 && " +
			`len(repeat(repeat("a", 900000), 900000 + len(result))) > 0`, 18, "failureCondition of metric success"},
		"only in a newer expr": {"up", "successCondition: 0 < 1 < 2 && " + hugeText, 17, "512 MiB of memory"},
		"a nested condition":   {"up", "successCondition: " + nested, 17, "the limit of"},
		"a nested query":       {nested, "successCondition: result[0] > 0", 16, "query of metric success in AnalysisTemplate health: it recurses"},
		"many arguments":       {nested + strings.Repeat(" + {{args.min}}", 20), "successCondition: result[0] > 0", 15, "limit of 16 MiB"},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "time" {
				tier.Long.SkipUnlessEnabled(t) // uses up the limit; render's tests reach a shorter one
			}
			t.Parallel()
			other := strings.NewReplacer("cart", "other", "health", "typo").Replace(analysedCart(prometheus("up"), "successCondition: reslut > 0"))
			r := checkFile(t, analysedCart(prometheus(c.query), c.conditions)+"---\n"+other)
			failing := r.Failing()
			i := slices.IndexFunc(failing, func(f findings.Finding) bool { return f.Rule == findings.RuleIDUnchecked })
			if i < 0 || failing[i].FixLocation.Line != c.line || !strings.Contains(failing[i].Summary, c.want) {
				t.Errorf("want %q on line %d, got %.2000v", c.want, c.line, failing)
			}
			if !slices.ContainsFunc(failing, func(f findings.Finding) bool { return f.Rule == "analysis-condition" }) {
				t.Error("the other Rollout's error is missing")
			}
			if total := r.Coverage.Total(); total.Checked != 2 || total.Partial != 1 {
				t.Errorf("coverage is %+v, want one of two Rollouts checked in part", total)
			}
		})
	}
}
