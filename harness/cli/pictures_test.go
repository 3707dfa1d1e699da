package cli_test

import (
	"bytes"
	"encoding/xml"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// TestPictures checks that the image in docs/images matches its recording. `make pictures`
// regenerates it.
func TestPictures(t *testing.T) {
	t.Parallel()
	const recording = defaultBaselines + "/rollback-versions/rollback-window-argo-rollouts-v1.8.2-routing-services-1"
	runs, err := resolve.LoadJudgedRuns(t.Context(), recording, "")
	if err != nil {
		t.Fatal(err)
	}
	panel := func(title, series string) judge.Panel {
		return judge.Panel{Title: title, Lines: []judge.Line{{Series: series}}}
	}
	var image bytes.Buffer
	if err := report.WriteTimelineSVG(&image, runs[0], report.Picture{
		Title:    "A rollback sent 100 % of traffic to as few as 1 of 20 pods",
		Subtitle: "Recorded from Argo Rollouts v1.8.2 with rollbackWindow. Pods are simulated: one becomes ready each second.",
		Panels: []judge.Panel{
			panel("Canary weight. The restored version is the canary until its promotion at 21 s", runner.SeriesCanaryWeight),
			panel("Ready pods of the restored version", runner.AvailableSeries("v1")),
			panel("Load per canary pod, relative to normal", runs[0].Verdict.Guards[0].Series),
		},
	}); err != nil {
		t.Fatal(err)
	}
	if err := xml.Unmarshal(image.Bytes(), new(struct{})); err != nil {
		t.Errorf("the image is not well-formed XML: %v", err)
	}
	golden.Check(t, "../../../docs/images/rollback-timeline.svg", image.Bytes())
}
