package plan_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

const (
	nginxCanary = "canaryService: canary, stableService: stable, trafficRouting: {nginx: {stableIngress: web}}, "
	longPauses  = "strategy: {canary: {" + nginxCanary +
		"steps: [{setWeight: 25}, {pause: {duration: 5m}}, {setWeight: 50}, {pause: {duration: 10m}}]}}"
)

// writeRollout writes a Rollout with the given additional fields in its spec, and returns the path.
func writeRollout(t *testing.T, spec string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rollout.yaml")
	text := `{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: web}, spec: {replicas: 4, selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}, ` + spec + "}}"
	if err := os.WriteFile(path, []byte("---\n"+text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func predictCell(t *testing.T, c plan.Cell) judge.Prediction {
	t.Helper()
	s, params, err := c.LoadScenario()
	if err != nil {
		t.Fatal(err)
	}
	out, err := scenario.Predict(s, params, scenario.PredictionInput{Versions: c.Versions, ForRun: true,
		Capabilities: cluster.CapabilitiesOf(c.Provider)})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestWhichTimesAreShortened(t *testing.T) {
	t.Parallel()
	const hourDelay = "strategy: {canary: {" + nginxCanary + "scaleDownDelaySeconds: 3600, abortScaleDownDelaySeconds: 0, " +
		"steps: [{setWeight: 50}, {pause: {}}]}}"
	for name, c := range map[string]struct {
		spec, drill, params string
		realTime            bool
		want                string
	}{
		"the flag":                {spec: longPauses, params: "script: [update]", realTime: true},
		"the drill's field":       {spec: longPauses, params: "script: [update]", drill: "realTime: true, "},
		"no manifest":             {params: "script: [update], steps: [50, pause 5m], scaleDownDelaySeconds: 50"},
		"a move inside a delay":   {spec: hourDelay, params: "script: [update, promote, scale 6, roll back]"},
		"a move inside a pause":   {spec: longPauses, params: "script: [update, until 25, abort]", want: "5m → 15s"},
		"a pause like a deadline": {spec: longPauses, params: "script: [update]", want: "spec.progressDeadlineSeconds: 10m by default → 30s"},
		"a stalled update": {spec: longPauses, params: "script: [update, until 25, lose 1 canary, regain canary]",
			want: "10m by default → 1m"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := plan.Overrides{RealTime: c.realTime}
			if c.spec != "" {
				o.RolloutPath = writeRollout(t, c.spec)
			}
			p := planOf(t, "apiVersion: reckon/v1\nkind: Drill\nmetadata: {name: d}\nspec: {"+c.drill+
				"scenarios: [{name: rollout, params: {"+c.params+"}}]}", o)
			if got := strings.Join(p.ShorteningNotes(), "\n"); !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestShortenedRollbackIsQuickAndComparable(t *testing.T) {
	t.Parallel()
	p := planOf(t, head+"    params: {replicas: 60}\n    matrix: {argo-rollouts: [v1.8.2, v1.9.2]}\n",
		plan.Overrides{RolloutPath: writeRollout(t, longPauses)})
	if d := p.Cells[0].ExpectedDuration(); d > 2*time.Minute {
		t.Errorf("the run is expected to take %s: %v", d, p.ShorteningNotes())
	}
	if string(p.Cells[0].Params) != string(p.Cells[1].Params) {
		t.Errorf("the parameters depend on the release:\n%s\n%s", p.Cells[0].Params, p.Cells[1].Params)
	}
	if c := predictCell(t, p.Cells[0]).Coverage; c != nil {
		t.Errorf("the shortened run is %s: %s", c, c.Reason)
	}
	shortened, reported := p.Cells[0].ShortenedTimes(), predictCell(t, p.Cells[0]).Substitutions
	if len(reported) < len(shortened) || !reflect.DeepEqual(reported[:len(shortened)], shortened) {
		t.Errorf("the prediction lists %v, want %v", reported, shortened)
	}
}

func TestShorteningKeepsThePrediction(t *testing.T) {
	t.Parallel()
	const seeds = 80
	shortened := 0
	for seed := range uint64(seeds) {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func(of ...string) string { return of[random.IntN(len(of))] }
		seconds := func() string { return pick("3", "20", "30", "45", "300", "600", "3600") }
		delays := "scaleDownDelaySeconds: " + seconds() + pick("", ", abortScaleDownDelaySeconds: "+seconds())
		steps := fmt.Sprintf("steps: [{setWeight: 25}, {pause: {duration: %s}}, {setWeight: 50}, {pause: {%s}}]",
			seconds(), pick("", "duration: "+seconds()))
		spec := pick("", "progressDeadlineAbort: true, ") + pick("", "rollbackWindow: {revisions: 2}, ") +
			"progressDeadlineSeconds: " + pick("50", "300", "600") + ", strategy: {" + pick(
			"canary: {"+steps+"}", "canary: {"+nginxCanary+steps+"}", "canary: {"+nginxCanary+steps+", "+delays+"}",
			"canary: {"+nginxCanary+steps+", dynamicStableScale: true}",
			"blueGreen: {activeService: active, previewService: preview, autoPromotionSeconds: "+seconds()+", "+delays+"}") + "}"
		script := pick("update", "update, until 25", "update, until 50")
		for range random.IntN(5) {
			script += ", " + pick("update", "promote", "promote full", "abort", "retry", "roll back", "scale 6", "lose 1 canary",
				"lose 1 stable", "wait "+seconds()+"s", "wait 4m", "{set: {abortScaleDownDelaySeconds: "+seconds()+"}}")
		}
		o := plan.Overrides{RealTime: true, RolloutPath: writeRollout(t, spec), ParamAssignments: []string{"script=[" + script + "]"},
			Versions: []string{"argo-rollouts=" + pick("v1.7.2", "v1.8.2", "v1.9.2", "v1.10.1")}}
		real, err := plan.New(drills.ForScenario("rollout"), o, rolloutvalidation.Validator)
		if err != nil { // for example, a real pause is too short for a move
			continue
		}
		o.RealTime = false
		short, err := plan.New(drills.ForScenario("rollout"), o, rolloutvalidation.Validator)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if short.ExpectedDuration() < real.ExpectedDuration() {
			shortened++
		}
		if got, want := predictedValues(t, short.Cells[0]), predictedValues(t, real.Cells[0]); !reflect.DeepEqual(got, want) {
			t.Errorf("seed %d: %s\n[%s]: %v\n got %v\nwant %v", seed, spec, script, short.ShorteningNotes(), got, want)
		}
	}
	if shortened < seeds/2 {
		t.Errorf("only %d of %d runs were shortened", shortened, seeds)
	}
}

// predictedValues returns the predicted sequences, such as weights and sizes, and the guards' worst values.
func predictedValues(t *testing.T, c plan.Cell) map[string]string {
	t.Helper()
	p, out := predictCell(t, c), map[string]string{}
	for _, claim := range p.Claims {
		if sequence, ok := claim.Check.(judge.SequenceCheck); ok {
			out[claim.ID] = fmt.Sprint(sequence.ExpectedValues)
		}
	}
	for _, g := range p.Guards {
		// A shortened wait may end before a deadline that the real one outlasts without harm.
		if g.PredictedWorst != nil && (g.ID != outcome.GuardMissedDeadline || *g.PredictedWorst > 0) {
			out["guard "+g.ID] = fmt.Sprint(*g.PredictedWorst)
		}
	}
	return out
}
