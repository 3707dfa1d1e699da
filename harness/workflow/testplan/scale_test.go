package testplan

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/plan"
)

// manyRollouts returns a request for n Rollouts that each need their own runs. They differ in a label, so that
// check simulates only one of them.
func manyRollouts(t testing.TB, n int, name string) Request {
	var text strings.Builder
	for i := range n {
		app := fmt.Sprint("web-", i)
		rollout := workloadYAML("Rollout", app, 3, "strategy: {canary: {steps: [{setWeight: 50}, {pause: {duration: 5m}}]}}")
		text.WriteString(strings.Replace(rollout, "namespace: shop", fmt.Sprintf("namespace: shop, labels: {team: t%d}", i), 1))
		text.WriteString(serviceYAML(app, app) + strings.Replace(pdbYAML("maxUnavailable: 1, selector: {matchLabels: {app: "+app+"}}"), "web", app, 1))
	}
	text.WriteString("---\n{apiVersion: v1, kind: ResourceQuota, metadata: {name: all, namespace: shop}, spec: {hard: {pods: 100k}}}\n")
	return inRepository(t, map[string]string{name: text.String()})
}

func TestTheDrillMayBeLongerThanAWrittenOne(t *testing.T) {
	const rollouts = 30
	q := manyRollouts(t, rollouts, strings.Repeat(strings.Repeat("d", 200)+"/", 3)+"r.yaml") // each run names the file
	q.FromVersion, q.Version, q.Questions = "v1.8.3", "v1.9.2", []scorecard.Question{scorecard.QuestionUpdate}
	g := mustGenerate(t, q)
	if len(g.Text) <= strictyaml.MaxDocumentBytes || len(g.Plan.Cells) != 3*rollouts {
		t.Fatalf("%d runs in %d bytes, want three for each Rollout in a long drill", len(g.Plan.Cells), len(g.Text))
	}
	d, err := drills.Load("printed.yaml", g.Text)
	if err != nil {
		t.Fatal(err)
	}
	if p, err := plan.New(d, plan.Overrides{}, rolloutvalidation.Validator); err != nil || p.Hash() != g.Plan.Hash() {
		t.Errorf("the printed drill has another plan: %v", err)
	}
}

// The bytes that planning allocates follow its work, and do not depend on the machine's load.
func TestPlanningGrowsLinearly(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	bytesPerRollout := func(n int) float64 {
		q := manyRollouts(t, n, "r.yaml")
		q.FromVersion, q.Version = "v1.8.3", "v1.9.2"
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		g := mustGenerate(t, q)
		runtime.ReadMemStats(&after)
		if len(g.Plan.Cells) != 11*n {
			t.Fatalf("%d runs for %d Rollouts, want eleven each", len(g.Plan.Cells), n)
		}
		return float64(after.TotalAlloc-before.TotalAlloc) / float64(n)
	}
	n := 160
	if tier.Wide.Enabled() {
		n = 400
	}
	if few, many := bytesPerRollout(40), bytesPerRollout(n); many > 1.1*few {
		t.Errorf("each of %d Rollouts takes %.0f bytes, but each of 40 only %.0f", n, many, few)
	}
}

func BenchmarkGenerate(b *testing.B) {
	for _, n := range []int{300, 3000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			q := manyRollouts(b, n, "r.yaml")
			b.ReportAllocs()
			for b.Loop() {
				if _, err := plan.SplitIntoShards(mustGenerate(b, q).Plan.Cells, n/6); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
