package rolloutspec_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"pgregory.net/rapid"

	"reckon.dev/reckon/scenarios/argorollouts/rollback"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

func TestStepForms(t *testing.T) {
	t.Parallel()
	three := 3
	const kinds = "setWeight, pause, setCanaryScale, analysis, experiment, setHeaderRoute, setMirrorRoute, plugin"
	const forms = `a weight (a whole number), "pause", "pause 2s", "pause forever", or one of ` + kinds
	for name, c := range map[string]struct {
		text  string
		want  rolloutspec.Step
		short string
		err   string
	}{
		"a number is a weight":     {text: `5`, want: rolloutspec.SetWeight(5), short: "5"},
		"a weight in full":         {text: `{"setWeight":0}`, want: rolloutspec.SetWeight(0), short: "0"},
		"a pause of a second":      {text: `"pause"`, want: rolloutspec.PauseFor(time.Second), short: "pause 1s"},
		"a pause with its length":  {text: `"pause 1m30s"`, want: rolloutspec.PauseFor(90 * time.Second), short: "pause 1m30s"},
		"a pause without end":      {text: `"pause forever"`, want: rolloutspec.Step{Pause: &rolloutspec.Pause{}}, short: "pause forever"},
		"a pause in full":          {text: `{"pause":{"duration":"2s"}}`, want: rolloutspec.PauseFor(2 * time.Second), short: "pause 2s"},
		"a pause in full, endless": {text: `{"pause":{}}`, want: rolloutspec.Step{Pause: &rolloutspec.Pause{}}, short: "pause forever"},
		"a canary scale": {text: `{"setCanaryScale":{"replicas":3}}`,
			want: rolloutspec.Step{SetCanaryScale: &rolloutspec.CanaryScale{Replicas: &three}}, short: `{setCanaryScale: {replicas: 3}}`},
		"space around":              {text: " 5\n", want: rolloutspec.SetWeight(5), short: "5"},
		"null":                      {text: `null`, err: `invalid canary step null: expected ` + forms},
		"a fraction":                {text: `1.5`, err: `invalid canary step 1.5: expected ` + forms},
		"a list":                    {text: `[5]`, err: `invalid canary step [5]: expected ` + forms},
		"a truth value":             {text: `true`, err: `invalid canary step true: expected ` + forms},
		"an unknown word":           {text: `"wait"`, err: `invalid canary step "wait": expected ` + forms},
		"a pause with a space only": {text: `"pause "`, err: `invalid canary step "pause ": expected ` + forms},
		"a pause of no length": {text: `"pause 0s"`,
			err: `invalid canary step "pause 0s": expected a duration above 0, such as "2s", not "0s"`},
		"a pause in seconds": {text: `"pause 5"`, want: rolloutspec.PauseFor(5 * time.Second), short: "pause 5s"},
		"a pause back in time": {text: `"pause -5s"`,
			err: `invalid canary step "pause -5s": expected a duration above 0, such as "2s", not "-5s"`},
		"nothing": {text: `{}`, err: `invalid canary step {}: expected one of ` + kinds},
		"two in one": {text: `{"setWeight":5,"pause":{}}`,
			err: `invalid canary step {"setWeight":5,"pause":{}}: expected exactly one of setWeight, pause, analysis and experiment`},
		"a weight with a canary scale": {text: `{"setWeight":3,"setCanaryScale":{"replicas":3}}`,
			want:  rolloutspec.Step{SetWeight: &three, SetCanaryScale: &rolloutspec.CanaryScale{Replicas: &three}},
			short: "{setWeight: 3, setCanaryScale: {replicas: 3}}"},
		"an unknown field": {text: `{"setWeigth":5}`,
			err: `invalid canary step {"setWeigth":5}: unknown field "setWeigth" (expected ` + forms + `)`},
		"seconds as a number": {text: `{"pause":{"duration":300}}`, want: rolloutspec.PauseFor(5 * time.Minute), short: "pause 5m0s"},
		"seconds as text":     {text: `{"pause":{"duration":"300"}}`, want: rolloutspec.PauseFor(5 * time.Minute), short: "pause 5m0s"},
		"seconds back in time": {text: `{"pause":{"duration":-5}}`,
			err: `invalid canary step {"pause":{"duration":-5}}: a duration must be a string with a unit, such as "1s" or "500ms", got -5 (expected ` +
				forms + `)`},
		"an analysis in short": {text: `"analysis"`,
			want: rolloutspec.Step{SkippedStep: rolloutspec.SkippedStep{Analysis: &v1alpha1.RolloutAnalysis{}}}, short: "analysis"},
		"a plugin": {text: `{"plugin":{"name":"a/b"}}`,
			want: rolloutspec.Step{SkippedStep: rolloutspec.SkippedStep{Plugin: &v1alpha1.PluginStep{Name: "a/b"}}}, short: "plugin"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got rolloutspec.Step
			err := json.Unmarshal([]byte(c.text), &got)
			if c.err != "" {
				if fmt.Sprint(err) != c.err {
					t.Errorf("error\n got %v\nwant %s", err, c.err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if !reflect.DeepEqual(got, c.want) || got.String() != c.short {
				t.Errorf("got %s, want %s", got, c.short)
			}
		})
	}
}

// Steps that a drill cannot run keep their index and leave the weight unchanged.
func TestSkippedStepsKeepIndexAndWeight(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]struct{ played, notes string }{
		`["analysis",20,{"setCanaryScale":{"replicas":3}},"experiment",50,"plugin"]`: {
			`[0, 20, {setCanaryScale: {replicas: 3}}, 20, 50, 50]`, "steps[0] (analysis) steps[3] (experiment) steps[5] (plugin) ",
		},
		`[10,"setHeaderRoute","pause","setMirrorRoute"]`: {"[10, 10, pause 1s, 10]",
			"steps[1] (setHeaderRoute) steps[3] (setMirrorRoute) "},
		`[5,"pause",100]`: {"[5, pause 1s, 100]", ""},
	} {
		var steps rolloutspec.Steps
		if err := json.Unmarshal([]byte(text), &steps); err != nil {
			t.Fatal(err)
		}
		raw, err := json.Marshal(runner.ToCanarySteps(steps.ModelSteps()))
		var effective rolloutspec.Steps
		if err := errors.Join(err, json.Unmarshal(raw, &effective)); err != nil {
			t.Fatal(err)
		}
		notes := ""
		for _, n := range steps.SkippedStepNotes() {
			where, _, _ := strings.Cut(n, "is assumed to succeed immediately")
			notes += where
		}
		if effective.String() != want.played || notes != want.notes || len(steps.ModelSteps()) != len(steps) {
			t.Errorf("%s runs as %s, want %s; notes %q", text, effective, want.played, notes)
		}
	}
}

func TestStepsSurviveJSON(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		want := rolloutspec.Steps(rapid.SliceOfN(rapid.Custom(step), 0, 6).Draw(rt, "steps"))
		raw, err := json.Marshal(want)
		if err != nil {
			rt.Fatal(err)
		}
		// Decode over existing steps, as happens with a scenario's defaults.
		got := rollback.DefaultParams().Steps
		if err := json.Unmarshal(raw, &got); err != nil {
			rt.Fatal(err)
		}
		if len(got) != len(want) || len(want) > 0 && !reflect.DeepEqual(got, want) {
			rt.Fatalf("%s became %s by way of %s", want, got, raw)
		}
	})
}

func TestExpectedTimeFollowsTheParameters(t *testing.T) {
	t.Parallel()
	base := rollback.DefaultParams()
	for name, c := range map[string]struct {
		change func(*rollback.Params)
		longer time.Duration
	}{
		"as it is":                    {func(*rollback.Params) {}, 0},
		"more pods":                   {func(p *rollback.Params) { p.Replicas += 5 }, 5 * time.Second},
		"a longer quiet period":       {func(p *rollback.Params) { p.QuietPeriod *= 2 }, 10 * time.Second},
		"pauses, where they are kept": {func(p *rollback.Params) { p.RollbackWindow = 0 }, time.Second},
		"a longer delay, of both":     {func(p *rollback.Params) { p.ScaleDownDelay = 30 }, 58 * time.Second},
	} {
		p := base
		c.change(&p)
		if got := rollback.WindowScenario.ExpectedDuration(&p) - rollback.WindowScenario.ExpectedDuration(&base); got != c.longer {
			t.Errorf("%s: %s longer, want %s", name, got, c.longer)
		}
	}
}

// step generates a random valid canary step.
func step(t *rapid.T) rolloutspec.Step {
	weight := rapid.IntRange(0, 100).Draw(t, "weight")
	pods := rapid.IntRange(0, 12).Draw(t, "pods")
	return rapid.SampledFrom([]rolloutspec.Step{
		rolloutspec.SetWeight(weight),
		rolloutspec.PauseFor(1e9 * 2),
		{Pause: &rolloutspec.Pause{}},
		{SetCanaryScale: &rolloutspec.CanaryScale{Replicas: &pods}},
		{SetCanaryScale: &rolloutspec.CanaryScale{Weight: &weight}},
		{SetCanaryScale: &rolloutspec.CanaryScale{MatchTrafficWeight: true}},
	}).Draw(t, "step")
}
