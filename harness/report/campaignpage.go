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
	// Gate is the decision of the upgrade gate that the campaign belongs to, or nil.
	Gate *GateResult
	// OldRuns and NewRuns are the runs that the gate compared, including baselines.
	OldRuns, NewRuns []RunData
	// Bisection is set if the runs belong to a bisection.
	Bisection *Bisection
	// ResumeCommand is set on the page that is written before the first run.
	ResumeCommand string
	// Related links to the pages of other campaigns.
	Related []Link
}

// Link is a link to another page.
type Link struct{ Text, URL string }

// Bisection is the conclusion of a search for the release that changed a behavior.
type Bisection struct {
	Label, Sentence string
	IsFound         bool
	Steps           judge.Table
}

// LinkedRun is a run with the URL of its report, relative to the campaign page.
type LinkedRun struct {
	RunData
	ReportURL string
}

type campaignView struct {
	Campaign        CampaignPage
	Lead            lead
	Comparison      *comparisonView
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
	Badges []badge
	// ResultText lists the labels of Badges, separated by "|".
	ResultText  string
	Summary     string
	Versions    []string
	RunLocation string
	rank        int // see Headline.Rank
}

// filter is a drop-down menu that hides the rows with other values.
type filter struct {
	Name    string
	Choices []string
}

// WriteCampaignHTML writes a self-contained page that lists all runs, worst first, with links to their
// reports.
func WriteCampaignHTML(w io.Writer, c CampaignPage) error {
	v := campaignView{Campaign: c, Lead: c.lead(), SparklineHeight: sparklineHeight}
	if c.Gate != nil {
		var err error
		if v.Comparison, err = c.Gate.view(c.OldRuns, c.NewRuns); err != nil {
			return err
		}
		c.linkRuns(v.Comparison.GateCells)
	}
	for _, r := range c.Runs {
		h := HeadlineOf(r.Verdict)
		r.SparklinePath = cmp.Or(r.SparklinePath, SparklinePath(r.RunData))
		v.HasRepetitions = v.HasRepetitions || r.Verdict.Repetition > 1
		v.Rows = append(v.Rows, campaignRow{
			LinkedRun: r, Badges: badges(h), ResultText: strings.ReplaceAll(h.Label(), ", ", "|"), Summary: h.Sentence,
			Versions: versions(r.Verdict), rank: h.Rank(),
			RunLocation: r.Verdict.Cluster.Properties[recording.RunLocationKey],
		})
		v.Fidelities = append(v.Fidelities, fidelity(r.Verdict))
	}
	v.Fidelities = lists.Unique(v.Fidelities)
	slices.SortStableFunc(v.Rows, func(a, b campaignRow) int { return cmp.Compare(a.rank, b.rank) })
	v.Filters = []filter{
		{"result", choices(v.Rows, func(r campaignRow) []string { return strings.Split(r.ResultText, "|") })},
		{"scenario", choices(v.Rows, func(r campaignRow) []string { return []string{r.Verdict.Scenario} })},
		{"version", choices(v.Rows, func(r campaignRow) []string { return r.Versions })},
	}
	return writePage(w, "campaign.html.tmpl", "campaign", v)
}

// linkRuns links each row of a gate's results to the reports of its runs. Baselines have no report.
func (c CampaignPage) linkRuns(rows []gateRow) {
	urls := map[string]string{}
	for _, r := range c.Runs {
		urls[r.Verdict.RunID] = r.ReportURL
	}
	for i, row := range rows {
		for side, name := range []string{"old", "new"} {
			for n, id := range row.runIDs[side] {
				link := Link{name + " run", urls[id]}
				if len(row.runIDs[side]) > 1 {
					link.Text += fmt.Sprint(" ", n+1)
				}
				if link.URL != "" {
					rows[i].Runs = append(rows[i].Runs, link)
				}
			}
		}
	}
}

// lead returns the conclusion of the gate or the bisection, or else the headline of the worst run.
func (c CampaignPage) lead() lead {
	vs := lists.Map(c.Runs, func(r LinkedRun) judge.Verdict { return r.Verdict })
	h := worstHeadline(vs)
	out := lead{Label: string(h.Word), Tone: h.Word, Sentence: h.Sentence}
	switch {
	case c.Gate != nil:
		out = c.Gate.lead()
	case c.Bisection != nil:
		out = lead{Label: c.Bisection.Label, Tone: WordInconclusive, Sentence: c.Bisection.Sentence}
		if c.Bisection.IsFound {
			out.Tone = WordCompleted
		}
	case c.ResumeCommand != "":
		out = lead{Label: labelIncomplete, Tone: WordInconclusive, Sentence: c.Drill + ": the campaign has not finished", Details: []string{
			"The command is still running, or it ended before it could report. To continue the campaign, run: " + c.ResumeCommand}}
	case c.RunsWithoutVerdict > 0 && h.Word != WordUnsafe:
		out = lead{Label: labelIncomplete, Tone: WordInconclusive, Sentence: c.Drill + ": the campaign has not finished"}
	}
	if c.Gate == nil && len(vs) > 0 {
		out.Details = append(out.Details, FormatRunTotals(vs)+". The most serious results come first.")
		out.Details = append(out.Details, readinessNote(vs)...)
	}
	if c.RunsWithoutVerdict > 0 {
		out.Details = append(out.Details, fmt.Sprintf("No result yet for %d of %s.", c.RunsWithoutVerdict,
			count(len(vs)+c.RunsWithoutVerdict, "run")))
	}
	return out
}

// choices returns the sorted options of a filter menu. It omits values that every row has, because
// they would hide nothing.
func choices[Row any](rows []Row, of func(Row) []string) []string {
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
