package scenarios_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"reckon.dev/reckon/harness/tools/pages/catalogue"
	"reckon.dev/reckon/harness/tools/pages/trackrecord"
	"reckon.dev/reckon/harness/workflow/engine"
)

// TestTrackRecord checks that results/track-record.md matches the public issues and the committed
// verdicts.
func TestTrackRecord(t *testing.T) {
	t.Parallel()
	var got bytes.Buffer
	if err := trackrecord.WriteIssuesPage(&got, issues(t), committed(t)); err != nil {
		t.Fatal(err)
	}
	wantCurrent(t, "../results/track-record.md", got.Bytes())
	opening, _, _ := bytes.Cut(got.Bytes(), []byte("\n## "))
	if n := bytes.Count(opening, []byte("\nreckon run ")); n != 10 {
		t.Errorf("the page opens with %d commands, but promises ten", n)
	}
}

// TestBaselinesPage checks that results/baselines/README.md lists all recordings, and that each
// belongs to a cell of a current drill.
func TestBaselinesPage(t *testing.T) {
	t.Parallel()
	var got bytes.Buffer
	if err := trackrecord.WriteRecordingIndex(&got, committed(t)); err != nil {
		t.Fatal(err)
	}
	wantCurrent(t, baselines+"README.md", got.Bytes())
}

func issues(t *testing.T) []trackrecord.Issue {
	t.Helper()
	const list = "../results/public-issues.yaml"
	text, err := os.ReadFile(list)
	if err != nil {
		t.Fatal(err)
	}
	out, err := trackrecord.LoadIssues(list, text)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// TestCatalogue checks that the catalogues match the drills and the committed verdicts, and that
// each mispredicted run has an explanation.
func TestCatalogue(t *testing.T) {
	t.Parallel()
	for _, page := range []string{"../results/catalogue", "../results/kubernetes"} {
		t.Run(filepath.Base(page), func(t *testing.T) {
			t.Parallel()
			text, err := os.ReadFile(page + ".yaml")
			if err != nil {
				t.Fatal(err)
			}
			c, err := catalogue.Load(page+".yaml", text)
			if err != nil {
				t.Fatal(err)
			}
			var got bytes.Buffer
			if err := c.WriteMarkdown(&got, committed(t), issues(t)); err != nil {
				t.Fatal(err)
			}
			wantCurrent(t, page+".md", got.Bytes())
		})
	}
}

// wantCurrent compares a committed page with its generated content. With -update it rewrites the
// page.
func wantCurrent(t *testing.T, page string, got []byte) {
	t.Helper()
	if *update {
		if err := os.WriteFile(page, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), string(got)); diff != "" {
		t.Errorf("%s is stale; `make track-record` regenerates it (-want +got):\n%s", page, diff)
	}
}

// committed returns the verdicts of all committed recordings.
func committed(t *testing.T) []trackrecord.Baseline {
	t.Helper()
	all, err := readVerdicts()
	if err != nil || len(all) == 0 {
		t.Fatalf("no baselines: %v", err)
	}
	return slices.Clone(all)
}

// readVerdicts reads the committed verdicts once. TestBaselines, which may rewrite them, is not
// parallel and so has ended by then.
var readVerdicts = sync.OnceValues(func() ([]trackrecord.Baseline, error) {
	files, err := filepath.Glob(baselines + "*/*/" + engine.VerdictFile)
	if err != nil {
		return nil, err
	}
	out := make([]trackrecord.Baseline, len(files))
	for i, file := range files {
		out[i].Dir = strings.TrimPrefix(filepath.Dir(file), "../results/")
		text, err := os.ReadFile(file)
		if err == nil {
			err = json.Unmarshal(text, &out[i].Verdict)
		}
		if err != nil {
			return nil, err
		}
	}
	return out, nil
})
