package scheduler

import (
	"context"
	"fmt"
	"io"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/formatter"
	"github.com/onsi/ginkgo/v2/reporters"
	"github.com/onsi/ginkgo/v2/types"

	"reckon.dev/reckon/harness/workflow/plan"
)

// Options holds the Ginkgo settings that the command line exposes.
type Options struct {
	LabelFilter  string
	SemVerFilter string
	// JUnitPath is the path of Ginkgo's JUnit report. Empty disables it.
	JUnitPath string
	// Output receives Ginkgo's console report. Nil discards it.
	Output io.Writer
}

// CheckFilters validates the filters up front, because Ginkgo exits the process on an invalid one.
func CheckFilters(labels, versions string) error {
	if _, err := types.ParseLabelFilter(labels); err != nil {
		return fmt.Errorf("--label-filter: invalid filter %q; combine labels such as rollback-window or argo-rollouts-v1.8.2 with &&, ||, ! and ( )", labels)
	}
	if _, err := types.ParseSemVerFilter(versions); err != nil {
		return fmt.Errorf("--sem-ver-filter: invalid filter %q; expected COMPONENT=VERSION, such as argo-rollouts=1.8.2", versions)
	}
	return nil
}

func (o Options) configuration() (types.SuiteConfig, types.ReporterConfig) {
	config, reporter := ginkgo.GinkgoConfiguration()
	config.LabelFilter, config.SemVerFilter = o.LabelFilter, o.SemVerFilter
	config.FailOnEmpty = false
	config.Timeout = 0 // cells have their own timeouts; Ginkgo's one hour is too short
	reporter.NoColor, reporter.Succinct = true, true
	return config, reporter
}

// FilteredCells returns the cells that match the filters, without running them.
func (s *Suite) FilteredCells(ctx context.Context, o Options) ([]plan.Cell, error) {
	if o.LabelFilter == "" && o.SemVerFilter == "" {
		return s.Plan.Cells, nil
	}
	config, reporter := o.configuration()
	runs := s.RegisterSpecs(ctx)
	err := runs.choose(ginkgo.PreviewSpecs(s.Plan.Drill, config, reporter))
	return runs.chosen(), err
}

// RunWithGinkgo runs the suite outside `go test`. Ginkgo allows only one suite per process. A failed cell
// is reported in the results, not as an error. The error is ErrNoCellSelected or comes from
// SelectCells or Prepare.
func (s *Suite) RunWithGinkgo(ctx context.Context, o Options) ([]Result, error) {
	config, reporter := o.configuration()
	if o.Output == nil {
		o.Output = io.Discard
	}
	formatter.ColorableStdOut = o.Output // RunSpecs reports here; stdout is reserved for results
	runs := s.RegisterSpecs(ctx)
	if o.JUnitPath != "" {
		ginkgo.ReportAfterSuite("junit", func(r ginkgo.Report) {
			if err := reporters.GenerateJUnitReport(r, o.JUnitPath); err != nil {
				ginkgo.Fail(fmt.Sprintf("writing the JUnit report: %v", err))
			}
		})
	}
	if err := runs.choose(ginkgo.PreviewSpecs(s.Plan.Drill, config, reporter)); err != nil {
		return nil, err
	}
	if s.Prepare != nil {
		if err := s.Prepare(ctx, runs.chosen()); err != nil {
			return nil, err
		}
	}
	runs.startWorkers()
	ginkgo.RunSpecs(noopT{}, s.Plan.Drill, config, reporter)
	return runs.Results(), nil
}

// RunWithoutGinkgo runs every cell without Ginkgo, so it can be called for several plans in one process. It
// fails only if Prepare fails.
func (s *Suite) RunWithoutGinkgo(ctx context.Context) ([]Result, error) {
	runs := newScheduler(ctx, s)
	for _, cell := range s.Plan.Cells {
		runs.add(cell)
	}
	if s.Prepare != nil {
		if err := s.Prepare(ctx, s.Plan.Cells); err != nil {
			return nil, err
		}
	}
	runs.startWorkers()
	return runs.Results(), nil
}

// noopT is the testing.T that RunSpecs requires. It ignores failures, because the verdicts report
// them.
type noopT struct{}

func (noopT) Fail() {}
