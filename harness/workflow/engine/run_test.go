//go:build linux

package engine_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// The subtests all examine the recording of one successful run.
func TestRunThatGoesAsPredicted(t *testing.T) {
	t.Parallel()
	r := newRig(t, "replicas=3", "minPodsPerReplicaSet=2", "ramp=300ms", "quiet=2s")
	out := r.judged()
	header, all, trailer := readRecording(t, out.Dir)

	t.Run("passes with every claim held", func(t *testing.T) { wantPass(t, out) })
	t.Run("breaks the guard as predicted", func(t *testing.T) { wantGuardBroken(t, out) })
	t.Run("leaves all files", func(t *testing.T) { wantFiles(t, r, out) })
	t.Run("is judged again to the same bytes", func(t *testing.T) { wantSameVerdict(t, out) })
	t.Run("records every kind of fact", func(t *testing.T) { wantFacts(t, all) })
	t.Run("says what took part", func(t *testing.T) { wantHeader(t, header) })
	t.Run("judged otherwise", func(t *testing.T) { checkTampered(t, out, header, all, trailer.EndNS) })
	t.Run("refused", func(t *testing.T) { checkCorruptRejected(t, out) })
}

func wantPass(t *testing.T, out *engine.RunResult) {
	v := out.Run.Verdict
	if v.Outcome != judge.Pass || len(v.Claims) == 0 {
		t.Errorf("%s with %d claims: %v", v.Outcome, len(v.Claims), v.Reasons)
	}
	for _, c := range v.Claims {
		if c.Status != judge.StatusHeld || c.Samples == 0 {
			t.Errorf("claim %s is %s on %d samples: %s", c.ID, c.Status, c.Samples, c.Why)
		}
	}
}

func wantGuardBroken(t *testing.T, out *engine.RunResult) {
	for _, g := range out.Run.Verdict.Guards {
		if g.ID != routing.GuardOverload {
			continue
		}
		if g.Status != judge.StatusBroken || g.Worst == nil || g.PredictedWorst == nil || *g.Worst != *g.PredictedWorst {
			t.Errorf("guard: %+v", g)
		}
		return
	}
	t.Error("no guard overload")
}

func wantFiles(t *testing.T, r *rig, out *engine.RunResult) {
	for _, name := range []string{
		engine.RecordingFile, engine.PlanFile, engine.VerdictFile, engine.HTMLFile, engine.JUnitFile,
		"logs/argo-rollouts.log", "logs/etcd.log", "logs/kube-apiserver.log", "logs/kube-controller-manager.log",
		"logs/kube-scheduler.log", "logs/kwok.log",
	} {
		if _, err := os.Stat(out.Dir.FilePath(name)); err != nil {
			t.Error(err)
		}
	}
	latest, err := filepath.EvalSymlinks(filepath.Join(r.ResultsDir, "runs", "latest"))
	if err != nil || filepath.Base(latest) != filepath.Base(string(out.Dir)) {
		t.Errorf("latest is %q, %v", latest, err)
	}
	var cell plan.Cell
	readJSON(t, out.Dir.FilePath(engine.PlanFile), &cell)
	if cell.Name != r.cell.Name || cell.Scenario != r.cell.Scenario {
		t.Errorf("plan.json is of %q", cell.Name)
	}
}

func wantSameVerdict(t *testing.T, out *engine.RunResult) {
	again, err := engine.Judge(out.Dir, engine.PredictFromHeader)
	if err != nil {
		t.Fatal(err)
	}
	var now bytes.Buffer
	if err := report.WriteVerdictJSON(&now, again.Verdict); err != nil {
		t.Fatal(err)
	}
	then, err := os.ReadFile(out.Dir.FilePath(engine.VerdictFile))
	if err != nil || !bytes.Equal(then, now.Bytes()) {
		t.Errorf("verdict.json differs, %v:\n%s\n%s", err, then, now.Bytes())
	}
}

func wantFacts(t *testing.T, all []recording.Record) {
	seen := map[string]int{}
	for _, f := range all {
		switch {
		case f.Object != nil && (f.Object.Change == recording.ChangeListed || f.Object.Change == recording.Added):
			seen["object "+f.Object.Resource]++
		case f.Sample != nil:
			name, _, _ := strings.Cut(f.Sample.Series, "_")
			seen["sample "+name]++
		case f.Log != nil:
			seen["log "+f.Log.Component]++
		case f.APICall != nil:
			seen["call "+f.APICall.Verb]++
		case f.Step != nil:
			seen[f.Step.Phase+" "+f.Step.Name]++
		case f.Gap != nil:
			t.Errorf("a gap: %+v", f.Gap)
		case f.Fault != nil:
			t.Errorf("a fault: %+v", f.Fault)
		}
	}
	for _, want := range []string{
		// No DestinationRule exists with routing by Services.
		"object rollouts.argoproj.io", "object replicasets.apps", "object pods", "object services",
		"object endpointslices.discovery.k8s.io",
		"object virtualservices.networking.istio.io", "object events",
		"sample rollout", "sample workqueue", "log argo-rollouts", "call create", "call patch",
	} {
		if seen[want] == 0 {
			t.Errorf("no fact %q among %v", want, seen)
		}
	}
	for _, step := range []string{rollouts.PhaseTitleDeployV1, rollouts.PhaseTitleUpgradeToV2, rollouts.PhaseTitleWaitForV1ScaleDown,
		rollouts.PhaseTitleRollBackToV1, rollouts.PhaseTitlePodsBecomeReady, rollouts.PhaseTitleWaitForScaleDownDelays, runner.StepQuietPeriod} {
		if seen["begin "+step] != 1 || seen["end "+step] != 1 {
			t.Errorf("step %q: begun %d times, ended %d times", step, seen["begin "+step], seen["end "+step])
		}
	}
	if !slices.IsSortedFunc(all, func(a, b recording.Record) int { return int(a.ReceivedNS - b.ReceivedNS) }) {
		t.Error("facts are not in the order of their receipt")
	}
}

func wantHeader(t *testing.T, h recording.Header) {
	names := map[string]bool{}
	for _, c := range h.Components {
		names[c.Name] = len(c.Digests) > 0
	}
	for _, want := range []string{"etcd", "kwok", "kubernetes", "argo-rollouts"} {
		if !names[want] {
			t.Errorf("no digest of %s in the header", want)
		}
	}
	if h.Cluster.Fidelity == "" || h.Cluster.Properties["version/kube-apiserver"] == "" || h.Scenario != "rollback-window" {
		t.Errorf("header: %+v", h)
	}
}

// checkTampered judges copies of a passing recording with records added or removed.
func checkTampered(t *testing.T, out *engine.RunResult, h recording.Header, all []recording.Record, end int64) {
	ramp := windowOf(t, out.Run.SeriesSet, rollouts.PhaseTitlePodsBecomeReady)
	gap := func(resource string, lossless bool) recording.Record {
		return recording.Record{ReceivedNS: int64(ramp.To), Gap: &recording.Gap{
			Resource: resource, FromNS: int64(ramp.From), ToNS: int64(ramp.To), Lossless: lossless, Reason: "cut by a test"}}
	}
	fault := recording.Record{ReceivedNS: end, Fault: &recording.RunFailure{FailedPart: "argo-rollouts", Detail: "ended by itself"}}
	for name, c := range map[string]struct {
		facts []recording.Record
		want  judge.Outcome
	}{
		"the same facts pass": {all, judge.Pass},
		"a lossy gap of the VirtualService": {withRecord(all, gap("virtualservices.networking.istio.io", false)),
			judge.OutcomeInconclusive},
		"a lossy gap of the ReplicaSets":              {withRecord(all, gap("replicasets.apps", false)), judge.OutcomeInconclusive},
		"a lossy gap of a resource that no claim has": {withRecord(all, gap("statefulsets.apps", false)), judge.Pass},
		"a lossy gap of the Services":                 {withRecord(all, gap("services", false)), judge.OutcomeInconclusive},
		"a lossless gap inside the ramp":              {withRecord(all, gap("virtualservices.networking.istio.io", true)), judge.Pass},
		"no object and no log":                        {keep(all, func(f recording.Record) bool { return f.Step != nil }), judge.OutcomeInconclusive},
		"no log":                                      {keep(all, func(f recording.Record) bool { return f.Log == nil }), judge.OutcomeInconclusive},
		"no step":                                     {keep(all, func(f recording.Record) bool { return f.Step == nil }), judge.OutcomeInconclusive},
		"no fact at all":                              {nil, judge.OutcomeInconclusive},
		"a fault":                                     {withRecord(all, fault), judge.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			run, err := engine.Judge(rewritten(t, h, c.facts, end), engine.PredictFromHeader)
			if err != nil {
				t.Fatal(err)
			}
			if run.Verdict.Outcome != c.want {
				t.Errorf("%s, want %s: %v", run.Verdict.Outcome, c.want, run.Verdict.Reasons)
			}
			if c.want != judge.Pass && len(run.Verdict.Reasons) == 0 {
				t.Error("no reason given")
			}
		})
	}
}

func windowOf(t *testing.T, set *series.Set, step string) series.Interval {
	t.Helper()
	in, ok := set.ResolveWindow(series.Window{FirstStep: step, LastStep: step})
	if !ok {
		t.Fatalf("no step %q", step)
	}
	return in
}

// withRecord inserts a record in timestamp order.
func withRecord(all []recording.Record, f recording.Record) []recording.Record {
	i := 0
	for i < len(all) && all[i].ReceivedNS <= f.ReceivedNS {
		i++
	}
	return slices.Insert(slices.Clone(all), i, f)
}

func keep(all []recording.Record, match func(recording.Record) bool) []recording.Record {
	var out []recording.Record
	for _, f := range all {
		if match(f) {
			out = append(out, f)
		}
	}
	return out
}

// checkCorruptRejected checks that truncated or edited recordings are not judged.
func checkCorruptRejected(t *testing.T, out *engine.RunResult) {
	whole, err := os.ReadFile(out.Dir.FilePath(engine.RecordingFile))
	if err != nil {
		t.Fatal(err)
	}
	flipped := bytes.Clone(whole)
	flipped[len(flipped)/2] ^= 0x40
	for name, content := range map[string][]byte{
		"cut in the middle":      whole[:len(whole)/2],
		"without its last bytes": whole[:len(whole)-8],
		"one bit flipped":        flipped,
		"empty":                  nil,
		"something else":         []byte("not a recording\n"),
		"two in one file":        append(bytes.Clone(whole), whole...),
		"one word edited":        replaced(t, whole, `within window`, `without limit`),
	} {
		t.Run(name, func(t *testing.T) {
			dir := engine.RunDir(t.TempDir())
			if err := os.WriteFile(dir.FilePath(engine.RecordingFile), content, 0o644); err != nil {
				t.Fatal(err)
			}
			_, err := engine.Judge(dir, engine.PredictFromHeader)
			if !errors.Is(err, recording.ErrTruncated) && !errors.Is(err, recording.ErrEdited) && !errors.Is(err, recording.ErrFormat) {
				t.Errorf("judged, or refused for another reason: %v", err)
			}
		})
	}
}

// replaced edits the text of a recording.
func replaced(t *testing.T, compressed []byte, from, to string) []byte {
	t.Helper()
	decoder, err := zstd.NewReader(nil)
	if err != nil {
		t.Fatal(err)
	}
	defer decoder.Close()
	text, err := decoder.DecodeAll(compressed, nil)
	if err != nil {
		t.Fatal(err)
	}
	edited := bytes.ReplaceAll(text, []byte(from), []byte(to))
	if bytes.Equal(edited, text) {
		t.Fatalf("no %q in the recording", from)
	}
	encoder, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	defer encoder.Close()
	return encoder.EncodeAll(edited, nil)
}

// The smallest replica counts are edge cases.
func TestRunsOfFewReplicas(t *testing.T) {
	tier.Wide.SkipUnlessEnabled(t) // the CLI tests also cover zero and one replica
	t.Parallel()
	for name, set := range map[string][]string{
		"no replica at all":                 {"replicas=0", "minPodsPerReplicaSet=0"},
		"one replica":                       {"replicas=1", "minPodsPerReplicaSet=0"},
		"one replica that is the least too": {"replicas=1", "minPodsPerReplicaSet=1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out := newRig(t, set...).judged()
			if out.Run.Verdict.Outcome != judge.Pass {
				t.Errorf("%s: %v", out.Run.Verdict.Outcome, out.Run.Verdict.Reasons)
			}
		})
	}
}

// A component crash makes the run invalid, regardless of the claims.
func TestComponentCrashMakesRunInvalid(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, process, step string
		reasons             []string
		tier                tier.Tier
	}{
		{"the controller during the ramp", "argo-rollouts", rollouts.PhaseTitlePodsBecomeReady,
			[]string{"argo-rollouts", "signal: killed", "last lines of its log logs/argo-rollouts.log", `"level":"info"`}, tier.Wide},
		{"etcd during the first deployment", "etcd", rollouts.PhaseTitleDeployV1, []string{"cluster", "etcd", "signal: killed"}, tier.Long},
		{"kube-controller-manager during the upgrade", "kube-controller-manager", rollouts.PhaseTitleUpgradeToV2,
			[]string{"cluster", "kube-controller-manager", "signal: killed"}, tier.Wide},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.tier.SkipUnlessEnabled(t)
			r := newRig(t, "quiet=10m")
			r.Disturbances = []engine.Disturbance{{Name: "kill " + c.process, TriggerStep: c.step, Inject: kill(c.process)}}
			out := r.judged()
			v := out.Run.Verdict
			if v.Outcome != judge.Invalid {
				t.Fatalf("%s, want invalid", v.Outcome)
			}
			for _, want := range c.reasons {
				if !strings.Contains(strings.Join(v.Reasons, "\n"), want) {
					t.Errorf("no %q in the reasons:\n%s", want, strings.Join(v.Reasons, "\n"))
				}
			}
			if _, err := os.Stat(out.Dir.FilePath("logs/" + c.process + ".log")); err != nil {
				t.Error(err)
			}
		})
	}
}

// Nothing is observed while the API server is down. The run continues, and claims about the gap are
// inconclusive.
func TestRunWithAPIServerRestart(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	r := newRig(t, "replicas=4", "ramp=700ms")
	restart := engine.Disturbance{Name: "restart the API server", TriggerStep: rollouts.PhaseTitlePodsBecomeReady,
		Inject: func(ctx context.Context, c cluster.Cluster) error {
			return c.(cluster.ComponentRestarter).RestartComponent(ctx, cluster.APIServer)
		}}
	r.Disturbances = []engine.Disturbance{restart}
	out := r.judged()
	v := out.Run.Verdict
	_, all, _ := readRecording(t, out.Dir)
	gaps := keep(all, func(f recording.Record) bool { return f.Gap != nil })
	if len(gaps) == 0 {
		t.Fatal("no gap was recorded")
	}
	lossy := false
	for _, f := range gaps {
		t.Logf("%+v", *f.Gap)
		lossy = lossy || !f.Gap.Lossless
	}
	if v.Outcome != judge.OutcomeInconclusive && (v.Outcome != judge.Pass || lossy) {
		t.Errorf("%s with lossy gaps: %v: %v", v.Outcome, lossy, v.Reasons)
	}
	if out.Run.SeriesSet.Step(restart.Name) == nil {
		t.Error("the restart is not in the recording")
	}
	for _, c := range v.Claims {
		t.Logf("%-15s %-13s %s %s", c.ID, c.Status, c.Observed, c.Why)
	}
}

// A run is invalid if its disturbance was never triggered.
func TestRunWhoseDisturbanceHasNoStep(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	r := newRigOf(t, "rolling-update", "replicas=1", "startup=0s", "quiet=1s")
	r.Disturbances = []engine.Disturbance{{Name: "restart", TriggerStep: "no such step",
		Inject: func(context.Context, cluster.Cluster) error { return nil }}}
	v := r.judged().Run.Verdict
	if v.Outcome != judge.Invalid || !strings.Contains(strings.Join(v.Reasons, "\n"), "no such step") {
		t.Errorf("%s: %v", v.Outcome, v.Reasons)
	}
}

// An aborted run has no verdict, and its recording contains the cause.
func TestRunThatIsAborted(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	stopped := errors.New("stopped by a test")
	for _, at := range []string{"starting a cluster", "starting Argo Rollouts", rollouts.PhaseTitleDeployV1} {
		t.Run("at "+at, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			r.messages.on = func(line string) {
				if strings.HasPrefix(line, at) {
					cancel(stopped)
				}
			}
			out, err := r.run(ctx)
			if _, ok := errors.AsType[*engine.AbortError](err); !ok || !errors.Is(err, stopped) {
				t.Fatalf("not aborted: %v", err)
			}
			if _, err := os.Stat(out.Dir.FilePath(engine.VerdictFile)); err == nil {
				t.Error("an aborted run has a verdict")
			}
			run, err := engine.Judge(out.Dir, engine.PredictFromHeader)
			if err != nil || run.Verdict.Outcome != judge.Invalid ||
				!strings.Contains(strings.Join(run.Verdict.Reasons, "\n"), stopped.Error()) {
				t.Errorf("judged later: %s %v, %v", run.Verdict.Outcome, run.Verdict.Reasons, err)
			}
		})
	}
}
