package chaos_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
)

const (
	baselines = "../../../results/baselines/"
	// canary has the moves update, analysis fails and retry, and four more that end with v2 promoted.
	canary = baselines + "rollouts-moves/rollout-analysed-argo-rollouts-v1.8.2-1"
)

func readRun(t *testing.T, rc *enginetest.Recording, v judge.Verdict) chaos.Run {
	t.Helper()
	dir := engine.RunDir(t.TempDir())
	rc.Save(dir)
	f, err := os.Open(dir.FilePath(engine.RecordingFile))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	run, err := chaos.ReadRun(f, v)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func withFault(v judge.Verdict) judge.Verdict {
	v.Faults = []judge.FaultResult{{Name: "crash", EffectCount: 1}}
	v.Guards, v.Reconvergence = slices.Clone(v.Guards), slices.Clone(v.Reconvergence)
	return v
}

// tampered is a run that a test alters before it is compared.
type tampered struct {
	*enginetest.Recording
	verdict judge.Verdict
}

// last returns the index of the last record before a step of an object whose body contains text.
func (r *tampered) last(step, resource, text string) int {
	i := r.IndexOfStepStart(step)
	for o := r.Records[i].Object; o == nil || o.Resource != resource || !strings.Contains(string(o.Body), text); o = r.Records[i].Object {
		i--
	}
	return i
}

// set changes a field of an object just before a step.
func (r *tampered) set(step, resource, text string, value any, path ...string) {
	i := r.InsertModifiedCopy(r.IndexOfStepStart(step)-1, r.last(step, resource, text), func(*recording.Object) {})
	r.SetObjectField(i, value, path...)
}

// insertMove adds a move just before a step.
func (r *tampered) insertMove(step, name string) {
	i := r.IndexOfStepStart(step)
	r.Records = slices.Insert(r.Records, i,
		recording.Record{ReceivedNS: r.Records[i].ReceivedNS, Step: &recording.StepEvent{Name: name, Phase: "begin"}})
}

func (r *tampered) guard(id string) *judge.GuardResult {
	return &r.verdict.Guards[slices.IndexFunc(r.verdict.Guards, func(g judge.GuardResult) bool { return g.ID == id })]
}

func TestTamperedRuns(t *testing.T) {
	t.Parallel()
	const second, v2 = "2: analysis fails", `"reckon.dev/version":"v2"`
	resize := func(r *tampered, n int) { r.set(second, recording.ResourceReplicaSets, v2, n, "spec", "replicas") }
	original := enginetest.Load(t, canary)
	verdict := original.Verdict()
	undisturbed := []chaos.Run{readRun(t, original, verdict)}
	for _, c := range []struct {
		name  string
		alter func(*tampered)
		// want is part of the only difference's summary, or of the reason for an inconclusive run.
		want     string
		kind     chaos.Kind
		recovery chaos.Recovery
		hidden   bool
	}{
		{name: "the same run", alter: func(*tampered) {}},
		{name: "a fault's move", alter: func(r *tampered) { r.insertMove(second, "9: crash after update replicasets 1") }},
		{name: "other hashes and another namespace", alter: func(r *tampered) {
			name := r.Records[r.last(second, recording.ResourceReplicaSets, v2)].Object.Name
			rename := strings.NewReplacer(strings.TrimPrefix(name, "drill-"), "0123456789", `"namespace":"drill"`, `"namespace":"other"`)
			for _, record := range r.Records {
				if o := record.Object; o != nil {
					o.Name, o.Body = rename.Replace(o.Name), []byte(rename.Replace(string(o.Body)))
				}
			}
		}},
		{name: "another message", alter: func(r *tampered) { r.set("quiet", recording.ResourceRollouts, "", "reworded", "status", "message") }},
		{name: "end state", alter: func(r *tampered) { r.set("quiet", recording.ResourceRollouts, "", true, "status", "abort") },
			kind: chaos.KindState, want: "after move 7 (restart controller), abort of Rollout drill is true"},
		{name: "hidden by a later move", alter: func(r *tampered) { resize(r, 0) },
			kind: chaos.KindState, want: "after move 1 (update), ReplicaSet v2 has 0 replicas instead of 2", hidden: true},
		{name: "a selector", alter: func(r *tampered) {
			r.set("quiet", recording.ResourceServices, "drill-stable", map[string]any{"app": "drill"}, "spec", "selector")
		}, kind: chaos.KindState, want: "selector of Service drill-stable is unset instead of v2"},
		{name: "a weight", alter: func(r *tampered) {
			route := map[string]any{"name": "extra", "route": []any{map[string]any{"destination": map[string]any{"subset": "canary"}, "weight": 5}}}
			r.set("quiet", recording.ResourceVirtualServices, "", []any{route}, "spec", "tcp")
		}, kind: chaos.KindState, want: "spec.tcp[extra].name of VirtualService drill is extra instead of unset"},
		{name: "a duplicate AnalysisRun", alter: func(r *tampered) {
			r.InsertModifiedCopy(r.IndexOfStepStart(second)-1, r.last(second, recording.ResourceAnalysisRuns, ""),
				func(o *recording.Object) { o.Name += ".9" })
		}, kind: chaos.KindState, want: "number of AnalysisRun of v2 is 2 instead of 1"},
		{name: "repaired by a resync", alter: func(r *tampered) { resize(r, 0); r.insertMove(second, "9: resync"); resize(r, 2) },
			kind: chaos.KindState, want: "0 replicas", recovery: chaos.AtResync},
		{name: "not repaired by a resync", alter: func(r *tampered) { resize(r, 0); r.insertMove(second, "9: resync") },
			kind: chaos.KindState, want: "0 replicas", recovery: chaos.Never, hidden: true},
		{name: "no reconvergence", alter: func(r *tampered) { r.verdict.Reconvergence[len(r.verdict.Reconvergence)-1].Seconds = nil },
			kind: chaos.KindStuck, want: "does not reconverge"},
		{name: "a worse guard", alter: func(r *tampered) { g := r.guard("overload"); g.Status, g.Worst = judge.StatusBroken, new(4.0) },
			kind: chaos.KindGuard, want: "Load per pod: 4x instead of"},
		{name: "a worse guard within its limit",
			alter: func(r *tampered) { g := r.guard("overload"); g.Status, g.Worst = judge.StatusHeld, new(1.4) }},
		{name: "a limit exceeded for longer",
			alter: func(r *tampered) { g := r.guard("overload"); g.Status, g.SecondsAboveLimit = judge.StatusBroken, 9 }},
		{name: "a guard without a result", alter: func(r *tampered) { r.guard("overload").Status = judge.Inconclusive },
			want: "overload has no result"},
		{name: "no effect", alter: func(r *tampered) { resize(r, 0); r.verdict.Faults[0].EffectCount = 0 }, want: "did not take effect"},
		{name: "no fault", alter: func(r *tampered) { r.verdict.Faults = nil }, want: "was not injected"},
		{name: "invalid", alter: func(r *tampered) { r.verdict.Outcome = judge.Invalid }, want: "invalid"},
		{name: "cut short", alter: func(r *tampered) { r.Records = r.Records[:r.IndexOfStepStart(second)] }, want: "ended before move 2"},
		{name: "lost events", alter: func(r *tampered) {
			r.Records[0] = recording.Record{Gap: &recording.Gap{Resource: recording.ResourceServices}}
		}, want: "lost changes of services"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := &tampered{enginetest.Load(t, canary), withFault(verdict)}
			c.alter(r)
			got := chaos.Case{Point: chaos.Write{Move: 1}}
			got.AddRun(undisturbed, readRun(t, r.Recording, r.verdict))
			switch run := got.Runs[0]; {
			case c.want == "":
				if got.Result != chaos.Passed {
					t.Errorf("got %+v, want a pass", got)
				}
			case c.kind == "":
				if got.Result != chaos.Inconclusive || !strings.Contains(run.Inconclusive, c.want) {
					t.Errorf("got %+v, want an inconclusive case with %q", got, c.want)
				}
			case len(run.Differences) != 1 || got.Result != chaos.Unconfirmed:
				t.Errorf("got %+v, want one unconfirmed difference", got)
			default:
				d := run.Differences[0]
				if d.Kind != c.kind || !strings.Contains(d.Summary, c.want) || d.Recovery != c.recovery || d.HiddenByLaterMove != c.hidden {
					t.Errorf("got %+v, want %s, %q, recovery %q, hidden %t", d, c.kind, c.want, c.recovery, c.hidden)
				}
			}
		})
	}
}

func TestRealRunsOfOneScriptDoNotDiffer(t *testing.T) {
	t.Parallel()
	for _, script := range []string{"aborted", "approved", "retried", "rolled-back-early", "superseded"} {
		cell := baselines + "rollouts-catalogue-b/blue-green-" + script + "-argo-rollouts-v1.8.2-"
		first, second := enginetest.Load(t, cell+"1"), enginetest.Load(t, cell+"2")
		var c chaos.Case
		c.AddRun([]chaos.Run{readRun(t, first, first.Verdict())}, readRun(t, second, withFault(second.Verdict())))
		if c.Result != chaos.Passed {
			t.Errorf("%s: %+v", script, c.Runs)
		}
	}
}

func TestWritesAreNamedFromTheirObjects(t *testing.T) {
	t.Parallel()
	r := &tampered{Recording: enginetest.Load(t, canary)}
	const second, v2 = "2: analysis fails", `"reckon.dev/version":"v2"`
	r.set(second, recording.ResourceReplicaSets, v2, 3, "spec", "replicas")
	at := r.IndexOfStepStart(second)
	o := r.Records[at-1].Object
	for _, w := range []recording.ControllerWrite{
		{HTTPStatusCode: 409},
		{HTTPStatusCode: 200, ResourceVersion: o.ResourceVersion},
		{HTTPStatusCode: 200, ResourceVersion: o.ResourceVersion},
	} {
		w.Verb, w.Resource, w.Name = "update", "replicasets", o.Name
		r.Records = slices.Insert(r.Records, r.IndexOfStepStart(second),
			recording.Record{ReceivedNS: r.Records[at].ReceivedNS, ControllerWrite: &w})
	}
	var got []string
	for _, w := range readRun(t, r.Recording, judge.Verdict{}).Writes {
		got = append(got, w.ID()+" = "+w.String())
	}
	if want := []string{
		"update replicasets 1 = update of ReplicaSet v2: rejected with HTTP 409, during move 1",
		"update replicasets 2 = update of ReplicaSet v2: 2 to 3 replicas, during move 1",
		"update replicasets 3 = update of ReplicaSet v2: no change, during move 1",
	}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheProxyMoveIsNotCounted(t *testing.T) {
	t.Parallel()
	r := &tampered{Recording: enginetest.Load(t, canary)}
	for _, record := range r.Records {
		if step := record.Step; step != nil && step.Name[1] == ':' {
			step.Name = string(step.Name[0]+1) + step.Name[1:]
		}
	}
	r.insertMove("2: update", "1: "+chaos.ProxyMove)
	var s chaos.Sweep
	s.Finish([]chaos.Run{readRun(t, r.Recording, judge.Verdict{})})
	if s.Moves[0] != (chaos.MoveTime{Number: 1, Move: "update"}) {
		t.Errorf("got %+v", s.Moves)
	}
}
