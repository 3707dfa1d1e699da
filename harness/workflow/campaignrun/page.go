package campaignrun

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"path"
	"path/filepath"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// WritePage adds the judged runs of results to page, writes it to the campaign directory dir, and
// returns its path. If that fails, it prints the error and returns "", because the results still stand.
func WritePage(stderr io.Writer, dir string, page report.CampaignPage, results []scheduler.Result) string {
	runs, dirs := JudgedRuns(results)
	for i, r := range runs {
		page.Runs = append(page.Runs, report.LinkedRun{RunData: r, ReportURL: campaign.RunLink(dir, dirs[i])})
	}
	written, err := campaign.WritePage(dir, func(w io.Writer) error { return report.WriteCampaignHTML(w, page) })
	if err != nil {
		progress.PrintError(stderr, fmt.Sprintf("cannot write the campaign's HTML page: %v", err))
		return ""
	}
	return written
}

// writePage calls WritePage for the current campaign.
func (x *Executor) writePage(page report.CampaignPage, all []scheduler.Result) string {
	runs, _ := JudgedRuns(all)
	page.ID, page.Drill, page.RunsWithoutVerdict = x.campaign.ID, x.campaign.Plan.Drill, x.campaign.RunCount()-len(runs)
	return WritePage(x.Stderr, x.campaign.Dir(x.flags.ResultsDir), page, all)
}

// StoreGateWithoutRuns stores a campaign that has only a decision.
func (x *Executor) StoreGateWithoutRuns(m campaign.Manifest, result *report.GateResult) (err error) {
	if x.campaign, err = x.createCampaign(m, nil); err != nil {
		return err
	}
	defer x.campaign.Unlock()
	x.WriteGatePage(nil, result, nil, nil)
	return nil
}

// WriteGatePage writes the page of a gate's campaign and prints its path. The page starts with the
// decision and the comparison of old and new, unless result is nil. The decision is also stored as JSON.
func (x *Executor) WriteGatePage(all []scheduler.Result, result *report.GateResult, old, new []report.RunData) {
	page := report.CampaignPage{Gate: result, OldRuns: old, NewRuns: new}
	if result != nil {
		var text bytes.Buffer
		file := filepath.Join(x.CampaignDir(), campaign.GateFile)
		if err := cmp.Or(report.WriteGateJSON(&text, *result), atomicfile.WriteFile(file, text.Bytes())); err != nil {
			progress.PrintError(x.Stderr, fmt.Sprintf("cannot store the gate's decision: %v", err))
		}
	}
	others, _ := campaign.List(x.flags.ResultsDir) // an unreadable campaign costs only a link
	for _, m := range others {
		for _, side := range []string{"old", "new"} {
			if m.Chaos != nil && m.Chaos.Gate == x.campaign.ID+" "+side {
				page.Related = append(page.Related,
					report.Link{Text: "Chaos sweep of the " + side + " version", URL: path.Join("..", m.ID, campaign.HTMLReportFile)})
			}
		}
	}
	if written := x.writePage(page, all); written != "" {
		x.progress.Printf("report: %s", written)
	}
}
