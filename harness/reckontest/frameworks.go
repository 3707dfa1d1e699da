package reckontest

import (
	"context"
	"testing"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	"github.com/onsi/gomega/types"
	"sigs.k8s.io/e2e-framework/pkg/envconf"
	"sigs.k8s.io/e2e-framework/pkg/features"

	"reckon.dev/reckon/harness/workflow/scheduler"
)

// Feature returns an e2e-framework feature that runs the drill, with one subtest for each run. Every
// [Result] must satisfy all matchers; the default is [Pass]. The feature has the label drill=NAME.
func (d Drill) Feature(matchers ...types.GomegaMatcher) features.Feature {
	return features.New(d.Name).WithLabel("drill", d.Name).
		Assess("run", func(ctx context.Context, t *testing.T, _ *envconf.Config) context.Context {
			results, err := d.run(ctx, t.Output())
			if err != nil {
				t.Error(err)
			}
			for _, r := range results {
				t.Run(r.Cell, func(t *testing.T) { expect(gomega.NewWithT(t), r, matchers) })
			}
			return ctx
		}).Feature()
}

// Describe declares one Ginkgo spec for each cell of the drill. Call it like ginkgo.Describe. Every
// [Result] must satisfy all matchers; the default is [Pass].
//
// The specs are labeled with their scenario, provider and versions, such as "argo-rollouts-v1.8.2". They
// form an ordered container, so that they can share clusters. Their context is Ginkgo's, so set
// Drill.Versions to test a version that you installed. An invalid drill ends the suite before it starts.
func (d Drill) Describe(matchers ...types.GomegaMatcher) bool {
	return ginkgo.Describe(d.Name, ginkgo.Offset(1), ginkgo.Ordered, ginkgo.ContinueOnFailure, func() {
		planned, err := d.plan(context.Background(), "")
		if err != nil {
			panic(err.Error()) // Ginkgo prints it and ends the suite; a label filter would skip a failing spec
		}
		g := gomega.NewGomega(ginkgo.Fail)
		var s *session
		ginkgo.BeforeAll(func(ctx context.Context) {
			if s, err = d.open(ctx, ginkgo.GinkgoWriter); err != nil {
				ginkgo.Fail(err.Error())
			}
			ginkgo.DeferCleanup(s.close)
		})
		for _, cell := range planned.Cells {
			ginkgo.It(cell.Name, scheduler.Decorations(cell), func(ctx context.Context) {
				results, err := s.run(ctx, s.plan.CellsNamed([]string{cell.Name}))
				if err != nil {
					ginkgo.Fail(err.Error())
				}
				g.Expect(results).NotTo(gomega.BeEmpty(), "the drill changed after its specs were declared")
				for _, r := range results {
					ginkgo.AddReportEntry("report", r.ReportPath, ginkgo.ReportEntryVisibilityFailureOrVerbose)
					expect(g, r, matchers)
				}
			})
		}
	})
}

func expect(g gomega.Gomega, r Result, matchers []types.GomegaMatcher) {
	if len(matchers) == 0 {
		matchers = append(matchers, Pass())
	}
	for _, m := range matchers {
		g.Expect(r).To(m)
	}
}
