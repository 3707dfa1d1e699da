package argorollouts_test

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// judgeAsObserved infers a script from a run's recording and judges it as if Reckon had only
// watched the cluster.
func judgeAsObserved(t testing.TB, dir string) (*infer.InferredScript, report.RunData, error) {
	t.Helper()
	source := func() (io.ReadCloser, error) { return os.Open(engine.RunDir(dir).FilePath(engine.RecordingFile)) }
	h, err := engine.ReadHeader(engine.RunDir(dir))
	if err != nil {
		t.Fatal(err)
	}
	story, err := infer.InferFromRecording(source, h.StartTime, "drill", "drill", h.ModelVersions()["argo-rollouts"])
	if err != nil {
		return nil, report.RunData{}, err
	}
	to := engine.RunDir(t.TempDir())
	f, err := os.Create(to.FilePath(engine.RecordingFile))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	h.Scenario, h.Guards, h.GateModes = "rollout", nil, map[string]string{"claims": "fail", "guards": "report"}
	h.Cluster = recording.Cluster{Provider: cluster.ExistingClusterDescription.Name,
		Capabilities: []string{string(cluster.CapabilityObserveOnly)}}
	if h.Params, err = json.Marshal(story.Params); err != nil {
		t.Fatal(err)
	}
	w, err := recording.NewWriter(f, h)
	if err == nil {
		err = story.WriteRecording(source, "drill", "drill", w)
	}
	if err != nil {
		t.Fatal(err)
	}
	run, err := engine.Judge(to, engine.PredictFromHeader)
	return story, run, err
}

// expectedScripts maps cell names to the script that must be inferred.
var expectedScripts = map[string]string{
	"canary-abort-abort": "update, abort",
	"canary-abort-issue-3774-abort-and-retry-and-abort":             "update, abort, until 0, retry, abort",
	"canary-promote-paused-command-skip-step":                       "update, skip step",
	"canary-promote-paused-command-skip-all":                        "update, skip all steps",
	"canary-promote-issue-1681-dynamic-while-it-scales":             "update, promote, until 20, promote full",
	"canary-steps-edited-replicas-newReplicas-16":                   "update, scale 16, promote",
	"canary-steps-edited-a-smaller-weight-routing-services":         "update, edit steps to [20, pause forever, 100], promote",
	"canary-superseded-the-first-after-the-third-rollbackWindow-1":  "update, update, promote, roll back to 1, promote",
	"canary-superseded-the-second-after-the-third-rollbackWindow-3": "update, update, promote, roll back",
	"blue-green-rolled-back-early":                                  "update, promote, until 100, roll back",
	"canary-autoscaled-at-a-pause":                                  "update, scale 16, until 20, promote, promote",
}

func script(s rolloutscript.Script) string {
	var out []string
	for _, m := range s {
		out = append(out, m.String())
	}
	return strings.Join(out, ", ")
}

// releaseSuffix matches the controller release and the repetition number in a run's directory name.
var releaseSuffix = regexp.MustCompile(`-argo-rollouts-v[0-9.]+|-[0-9]$`)

// unsupportedRecordings maps the recordings whose script cannot be inferred to the reason.
var unsupportedRecordings = map[string]string{
	"canary-promote-aborted-argo-rollouts-":              "without managedFields a skipped step looks like one that is done",
	"canary-routing-two-VirtualServices-and-an-edit-":    "the writer of the weight is unknown without managedFields",
	"canary-routing-4055-with-a-managed-route-argo-roll": "the model does not know which route has the weight",
}

// TestScriptIsInferredFromRecording uses recordings whose moves are known. None of them deviates
// from the model, so every claim must hold.
func TestScriptIsInferredFromRecording(t *testing.T) {
	t.Parallel()
	all, err := filepath.Glob("../../results/baselines/rollouts-catalogue-*/*")
	if err != nil || len(all) == 0 {
		t.Fatal(err)
	}
	for _, dir := range enginetest.SampleRecordings(all) {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			tier.SkipUnlessSampled(t)
			t.Parallel()
			for name, why := range unsupportedRecordings {
				if strings.HasPrefix(filepath.Base(dir), name) {
					t.Skip(why)
				}
			}
			story, run, err := judgeAsObserved(t, dir)
			if err != nil {
				t.Fatal(err)
			}
			if want, got := expectedScripts[releaseSuffix.ReplaceAllString(filepath.Base(dir), "")],
				script(story.Params.Script); want != "" && got != want {
				t.Errorf("the script ran %q, but %q was inferred", want, got)
			}
			if run.Verdict.Outcome != judge.Pass || len(run.Verdict.Claims) < 5 {
				t.Errorf("%s, %d claims: %s", run.Verdict.Outcome, len(run.Verdict.Claims), strings.Join(run.Verdict.Reasons, "\n"))
			}
			if !strings.Contains(run.Verdict.Workload, "/") {
				t.Errorf("workload %q, want the namespace and name of the observed Rollout", run.Verdict.Workload)
			}
		})
	}
}
