package report

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// CampaignPage is the input for the HTML page that lists all runs of a campaign.
type CampaignPage struct {
	ID, Drill string
	Runs      []LinkedRun
	// RunsWithoutVerdict is the number of runs without a verdict.
	RunsWithoutVerdict int
}

// LinkedRun is a run with the URL of its report, relative to the campaign page.
type LinkedRun struct {
	RunData
	ReportURL string
}

type campaignView struct {
	Campaign        CampaignPage
	Badges          []badge
	Summary         string
	Fidelities      []string
	HasRepetitions  bool
	Rows            []campaignRow
	Filters         []filter
	SparklineHeight int
}

// campaignRow is one run in the HTML list of a campaign's runs. Rows can be filtered by result,
// scenario and version.
type campaignRow struct {
	LinkedRun
	Badges      []badge
	ResultText  string
	Summary     string
	Versions    []string
	RunLocation string
	rank        int // index in predictionLabels
}

// filter is a drop-down menu on the campaign page that hides the rows with other values.
type filter struct {
	Name    string
	Choices []string
}

// WriteCampaignHTML writes a self-contained page that lists all runs, worst first, with links to their
// reports.
func WriteCampaignHTML(w io.Writer, c CampaignPage) error {
	v := campaignView{Campaign: c, SparklineHeight: sparklineHeight}
	var summaries []RunResultLabels
	for _, r := range c.Runs {
		of := ResultLabelsOf(r.Verdict)
		summaries = append(summaries, of)
		r.SparklinePath = cmp.Or(r.SparklinePath, SparklinePath(r.RunData))
		v.HasRepetitions = v.HasRepetitions || r.Verdict.Repetition > 1
		v.Rows = append(v.Rows, campaignRow{
			LinkedRun: r, Badges: badges(of), ResultText: of.PlainText(), Summary: runSentence(r.Verdict),
			Versions: versions(r.Verdict), rank: slices.Index(predictionLabels(), of.Predicted),
			RunLocation: r.Verdict.Cluster.Properties[recording.RunLocationKey],
		})
		v.Fidelities = append(v.Fidelities, fidelity(r.Verdict))
	}
	v.Fidelities = lists.Unique(v.Fidelities)
	first, second := totals("run", summaries)
	v.Badges, v.Summary = badges(combineSummaries(summaries)), first+second+"."
	if c.RunsWithoutVerdict > 0 {
		v.Badges = []badge{{Label: "INCOMPLETE", Class: string(judge.OutcomeInconclusive)}}
		v.Summary = fmt.Sprintf("%s without a verdict; %s", count(c.RunsWithoutVerdict, "run"), v.Summary)
	}
	slices.SortStableFunc(v.Rows, func(a, b campaignRow) int {
		unsafeFirst := strings.Compare(lastBadge(b.Badges).Label, lastBadge(a.Badges).Label)
		return cmp.Or(cmp.Compare(a.rank, b.rank), unsafeFirst)
	})
	v.Filters = []filter{
		{"answer", choices(v.Rows, func(r campaignRow) []string { return []string{r.ResultText} })},
		{"scenario", choices(v.Rows, func(r campaignRow) []string { return []string{r.Verdict.Scenario} })},
		{"version", choices(v.Rows, func(r campaignRow) []string { return r.Versions })},
	}
	return writePage(w, "campaign.html.tmpl", "campaign", v)
}

func lastBadge(of []badge) badge { return of[len(of)-1] }

// choices returns the sorted options of a filter menu. It omits values that every row has, because
// they would hide nothing.
func choices(rows []campaignRow, of func(campaignRow) []string) []string {
	rowsWith := map[string]int{}
	for _, r := range rows {
		for _, value := range of(r) {
			rowsWith[value]++
		}
	}
	return lists.Filter(slices.Sorted(maps.Keys(rowsWith)), func(value string) bool { return rowsWith[value] < len(rows) })
}

// A sparkline is 1000 units wide and sparklineHeight high, with at most sparklinePoints values.
const (
	sparklineHeight = 30
	sparklinePoints = 300
)

// SparklinePath returns the SVG path of a miniature chart of the run's first numeric metric. It
// returns "" if the run has no time series or no numeric metric.
func SparklinePath(r RunData) string {
	if r.SeriesSet == nil {
		return ""
	}
	in, _ := r.SeriesSet.ResolveWindow(r.Prediction.Chart.Window)
	b := &chartBuilder{run: r, set: r.SeriesSet, x: timeScale{in}}
	for _, p := range r.Prediction.Chart.Panels {
		for _, l := range b.lines(p) {
			if t, err := b.track(l); err == nil && len(t.points) > 0 && !t.isText() {
				return b.stepPath(downsample(t.points), sparklineScale(t.values()))
			}
		}
	}
	return ""
}

func downsample(points []series.Point) []series.Point {
	if len(points) <= sparklinePoints {
		return points
	}
	out := make([]series.Point, sparklinePoints)
	for i := range out {
		out[i] = points[i*(len(points)-1)/(sparklinePoints-1)]
	}
	return out
}

// sparklineScale returns a scale from zero to the maximum, with a margin for the line width.
func sparklineScale(values []float64) valueScale {
	return valueScale{lo: min(0, slices.Min(values)), hi: max(1, slices.Max(values)), top: 2, bottom: sparklineHeight - 2}
}
