package campaign

import (
	"bytes"
	"io"
	"path/filepath"
	"time"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/workflow/engine"
)

// WritePage replaces the HTML page in the campaign directory dir with the output of write, and
// returns the page's path.
func WritePage(dir string, write func(io.Writer) error) (string, error) {
	var text bytes.Buffer
	if err := write(&text); err != nil {
		return "", err
	}
	path := filepath.Join(dir, HTMLReportFile)
	return path, atomicfile.WriteFile(path, text.Bytes())
}

// writeFirstPage writes the page that remains if the command fails or is killed before it reports.
func (m *Manifest) writeFirstPage(dir string) error {
	_, err := WritePage(dir, func(w io.Writer) error {
		return report.WriteCampaignHTML(w, report.CampaignPage{ID: m.ID, Drill: m.Plan.Drill,
			ResumeCommand: "reckon " + m.Subcommand() + " --resume " + m.ID})
	})
	return err
}

// RunLink returns the URL of a run's report relative to the campaign directory dir, so that it still
// works after the results directory is moved. It returns "" if there is no such URL.
func RunLink(dir string, run engine.RunDir) string {
	link, _ := filepath.Rel(dir, run.FilePath(engine.HTMLFile))
	return filepath.ToSlash(link)
}

// MakeDir creates a campaign directory that is named after the time and name. Without a manifest,
// the directory can hold a page, but is not listed and cannot be resumed.
func MakeDir(results string, began time.Time, name string) (string, error) {
	parent, err := engine.MakeResultsSubdir(results, campaignsDir)
	if err != nil {
		return "", err
	}
	return engine.MkdirUnique(parent, began.UTC().Format(engine.DirTimestampFormat)+"-"+name)
}
