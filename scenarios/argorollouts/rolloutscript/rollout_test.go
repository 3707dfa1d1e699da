package rolloutscript_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/scenariotest"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// versions lists one release from each group that the model distinguishes.
var versions = []string{"v1.7.2", "v1.8.2", "v1.8.3", "v1.9.2", "v1.10.1"}

// cells lists parameter sets that cover the moves and the branches of their predictions.
var cells = []string{
	`{}`,
	`{steps: [10, pause forever, 25, pause forever, 100], replicas: 12, script: [update, promote, {lose: {pods: 3, of: canary}}, abort, retry]}`,
	`{steps: [10, pause forever, 25, pause forever, 100], replicas: 12, routing: subsets, script: [update, promote, lose 3 canary, abort, retry]}`,
	`{steps: [10, pause 30s, 50, pause 30s, 100], script: [update, until 50, abort]}`,
	`{steps: [50, pause 2s, 100], script: [update, roll back]}`,
	`{steps: [50, pause 2s, 100], rollbackWindow: 3, script: [update, roll back]}`,
	`{steps: [50, pause forever, 100], abortScaleDownDelaySeconds: 0, script: [update, abort]}`,
	`{steps: [50, pause forever, 100], abortScaleDownDelaySeconds: -1, script: [update, abort, retry at once, promote]}`,
	`{steps: [50, pause forever, 100], script: [update, abort at once, retry]}`,
	`{steps: [50, pause forever, 100], script: [update, update, promote full]}`,
	`{steps: [50, pause forever, 100], dynamicStableScale: true, script: [update, lose 2 stable, abort, regain stable]}`,
	`{steps: [50, pause forever, 100], script: [update, scale 16, promote, scale 4]}`,
	`{steps: [50, pause forever, 100], script: [update, {steps: [20, pause 5s, 80]}, wait 1m]}`,
	`{steps: [50, pause forever, 100], routing: none, replicas: 4, script: [update, lose 1 canary, abort]}`,
	`{steps: [], script: [update]}`,
	`{replicas: 0, script: [update, scale 2]}`,
	`{steps: [50, pause forever, 100], script: [update, restart controller, controller v1.9.2, promote]}`,
	`{steps: [50, pause forever, 100], script: [update, scale 6, {steps: [20, pause forever]}, apply again, apply again]}`,
	`{steps: [50, pause forever, 100], script: [regain canary, roll back]}`,
}

// paramsWith returns the scenario's defaults with the given YAML overrides.
func paramsWith(t testing.TB, params string) *rolloutscript.Params {
	t.Helper()
	out := rolloutscript.Scenario.Defaults()
	doc, err := strictyaml.Parse("params", []byte(params))
	if err == nil {
		err = doc.Decode(out)
	}
	if err != nil {
		t.Fatalf("%s: %v", params, err)
	}
	return out
}

func predict(t testing.TB, params, version string) judge.Prediction {
	t.Helper()
	p, in := paramsWith(t, params), map[string]string{scenario.ArgoRollouts: version}
	if err := rolloutscript.Scenario.Check(p, in); err != nil {
		t.Fatalf("%s on %s: %v", params, version, err)
	}
	out, err := rolloutscript.Scenario.Predict(p, scenario.PredictionInput{Capabilities: cluster.CapabilitiesOf(cluster.ProviderEmbedded), Versions: in})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestPredictionsUseDefinedSeriesAndCiteSources(t *testing.T) {
	t.Parallel()
	for _, params := range cells {
		for _, version := range versions {
			p := predict(t, params, version)
			scenariotest.CheckSeriesDefined(t, params+" "+version, p)
			scenariotest.CheckWellFormed(t, params+" "+version, p)
		}
	}
}

// TestPredictionsMatchGoldenFile checks each script's prediction. Releases with the same prediction
// are grouped.
func TestPredictionsMatchGoldenFile(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	for _, params := range cells {
		fmt.Fprintf(&b, "%s\n", params)
		var keys []string
		of := map[string][]string{}
		for _, version := range versions {
			text := text(predict(t, params, version))
			if len(of[text]) == 0 {
				keys = append(keys, text)
			}
			of[text] = append(of[text], version)
		}
		for _, key := range keys {
			fmt.Fprintf(&b, "  %s\n%s", strings.Join(of[key], " "), key)
		}
	}
	golden.Check(t, "keys.golden", []byte(b.String()))
}

// text formats a prediction without its source references.
func text(p judge.Prediction) string {
	var b strings.Builder
	for _, n := range p.Notes {
		fmt.Fprintf(&b, "    note: %s\n", n)
	}
	for _, c := range p.Claims {
		if c.ID != "quiet" && c.ID != "calm" {
			fmt.Fprintf(&b, "    %-12s %s\n", c.ID, c.Check.Predicted())
		}
	}
	for _, g := range p.Guards {
		fmt.Fprintf(&b, "    guard %-8s limit %g, predicted worst %.4g\n", g.ID, g.Limit, *g.PredictedWorst)
	}
	return b.String()
}

func TestMovesAreReadAndWritten(t *testing.T) {
	t.Parallel()
	canary3 := &moves.PodSelection{Count: 3, Role: moves.RoleCanary}
	for written, c := range map[string]struct {
		want rolloutscript.ScriptMove
		as   string // the expected encoding; "" means the same as the input
	}{
		`"update"`:         {rolloutscript.ScriptMove{Keyword: moves.Update}, ""},
		`"promote --full"`: {rolloutscript.ScriptMove{Keyword: rolloutscript.MovePromoteFull}, `"promote full"`},
		`"rollback"`:       {rolloutscript.ScriptMove{Keyword: moves.RollBack}, `"roll back"`},
		`"abort  at once"`: {rolloutscript.ScriptMove{Keyword: rolloutscript.MoveAbort, MoveArguments: rolloutscript.MoveArguments{Arguments: moves.Arguments{WithoutWaiting: true}}},
			`"abort at once"`},
		`"lose 3 canary"`:                   {rolloutscript.MoveWith(moves.Arguments{MakeUnready: canary3}), ""},
		`"lose 3 of canary"`:                {rolloutscript.MoveWith(moves.Arguments{MakeUnready: canary3}), `"lose 3 canary"`},
		`{"lose":{"pods":3,"of":"canary"}}`: {rolloutscript.MoveWith(moves.Arguments{MakeUnready: canary3}), `"lose 3 canary"`},
		`"regain stable"`:                   {rolloutscript.MoveWith(moves.Arguments{MakeReadyAgain: &moves.PodSelection{Role: moves.RoleStable}}), ""},
		`"scale to 20 at once"`: {rolloutscript.MoveWith(moves.Arguments{ScaleTo: new(20), WithoutWaiting: true}),
			`"scale 20 at once"`},
		`{"scale":20,"atOnce":true}`: {rolloutscript.MoveWith(moves.Arguments{ScaleTo: new(20), WithoutWaiting: true}),
			`"scale 20 at once"`},
		`"until last weight"`: {rolloutscript.ScriptMove{MoveArguments: rolloutscript.MoveArguments{UntilWeight: new(0), UntilLastWeight: true}},
			`"until last weight"`},
		`"until 25%"`:                 {rolloutscript.ScriptMove{MoveArguments: rolloutscript.MoveArguments{UntilWeight: new(25)}}, `"until 25"`},
		`{"steps":[{"setWeight":5}]}`: {paramsWith(t, `{script: [{steps: [5]}]}`).Script[0], ""},
		`{"steps":[{"pause":{}},"analysis"]}`: {paramsWith(t,
			`{script: [{steps: [pause forever, {analysis: {}}]}]}`).Script[0],
			`{"steps":[{"pause":{}},{"analysis":{}}]}`},
	} {
		var got rolloutscript.ScriptMove
		if err := json.Unmarshal([]byte(written), &got); err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s is %+v, error %v", written, got, err)
			continue
		}
		if c.as == "" {
			c.as = written
		}
		if raw, err := json.Marshal(got); err != nil || string(raw) != c.as {
			t.Errorf("%s is written %s, error %v, want %s", written, raw, err, c.as)
		}
	}
}

func TestAPercentageOfPodsIsRoundedUp(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]int{
		"lose 80% stable": 8, "lose 25 % of stable": 3, "lose 1% stable": 1, "{lose: {percent: 100, of: stable}}": 10,
		"lose 80% stable, regain 50% stable": 4,
	} {
		p := paramsWith(t, "{replicas: 10, script: ["+script+"]}")
		rules, _ := rollouts.RulesFor("v1.8.2")
		c := rolloutscript.NewSimulation(rules, p.ModelSpec())
		for _, m := range p.Script {
			var reread rolloutscript.ScriptMove
			if raw, _ := json.Marshal(m); json.Unmarshal(raw, &reread) != nil {
				t.Fatalf("%s cannot be read back", raw)
			}
			c.ApplyMove(reread)
		}
		if got := c.PodsHeldUnready("v1"); got != want {
			t.Errorf("%s: %d pods are lost, want %d", script, got, want)
		}
	}
}

func TestSyntaxErrorsGiveLocationAndSuggestion(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{
		"- update\n- abrot":                `p:3: script[1]: unknown move "abrot", did you mean "abort"?`,
		"- update\n- lose 3 canari":        `p:3: script[1]: unknown pod group "canari", expected canary or stable, did you mean "canary"?`,
		"- lose canary":                    `p:2: script[0]: the "lose" action must make at least 1 pod unready`,
		"- lose 3":                         `p:2: script[0]: lose: specify canary or stable pods`,
		"- lose 3 4 canary":                `p:2: script[0]: lose: unexpected "4"`,
		"- lose 120% stable":               `p:2: script[0]: lose: "120%" is not a number of pods or a whole percentage from 1 to 100`,
		"- lose 0.8 stable":                `p:2: script[0]: lose: "0.8" is not a number of pods`,
		"- {lose: {pods: 3, off: canary}}": `p:2: script[0].lose.off: unknown field, did you mean "of"?`,
		"- {loose: {pods: 3, of: canary}}": `p:2: script[0].loose: unknown field, did you mean "lose"?`,
		"- {scale: 3, until: 5}":           `p:2: script[0]: invalid move {"scale":3,"until":5}: a mapping must have exactly one of`,
		"- wait 3":                         `p:2: script[0]: wait: invalid duration "3", expected a number with a unit`,
		"- scale up":                       `p:2: script[0]: scale: "up" is not a whole number`,
		"- controller 1.9.2":               `p:2: script[0]: controller: "1.9.2" is not a valid version, expected a form such as v1.9.2`,
		"- until 101":                      `p:2: script[0]: the canary weight 101 after "until" is out of range, expected 0 to 100`,
		"- update by gti":                  `p:2: script[0]: unknown actor "gti" after "by", expected git or you, did you mean "git"?`,
		"- roll back to v1":                `p:2: script[0]: roll back to v1: expected a revision number, such as "roll back to 12"`,
		"- {steps: [{setWeigth: 5}]}":      `p:2: script[0].steps[0].setWeigth: unknown field, did you mean "setWeight"?`,
		"- 3":                              `p:2: script[0]: invalid move 3`,
	} {
		doc, err := strictyaml.Parse("p", []byte("script:\n"+script+"\n"))
		if err == nil {
			err = doc.Decode(rolloutscript.Scenario.Defaults())
		}
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", script, err, want)
		}
	}
}

func TestInvalidParametersAreRejected(t *testing.T) {
	t.Parallel()
	for params, want := range map[string]string{
		`{script: []}`:               "script: the script is empty",
		`{script: [until 5]}`:        `script[0]: "until 5" waits for a canary weight, so it must follow an action that changes the Rollout, as in [update, until 25, abort]`,
		`{steps: [101]}`:             "steps[0].setWeight: weight 101 is out of range, expected 0 to 100",
		`{script: [update, create]}`: "script[1]: create: the Rollout already exists",
		`{quiet: 1s}`:                "quiet: 1s is too short, expected 5s",
	} {
		err := rolloutscript.Scenario.Check(paramsWith(t, params), map[string]string{scenario.ArgoRollouts: "v1.8.2"})
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", params, err, want)
		}
	}
}

func TestReleasesListsControllersInScript(t *testing.T) {
	t.Parallel()
	for script, want := range map[string][]string{
		`[update]`:             nil,
		`[restart controller]`: {""},
		`[controller v1.9.2, update, restart controller, controller v1.8.3, controller v1.9.2]`: {"", "v1.8.3", "v1.9.2"},
	} {
		if got := rolloutscript.Scenario.Releases(paramsWith(t, "{script: "+script+"}"))[scenario.ArgoRollouts]; !reflect.DeepEqual(got,
			want) {
			t.Errorf("%s: %q, want %q", script, got, want)
		}
	}
}

// FuzzMove checks that any input either parses to a move that survives a round trip, or gives a
// one-line error.
func FuzzMove(f *testing.F) {
	for _, text := range []string{`"update"`, `"lose 3 canary at once"`, `{"steps":[5,"pause"]}`,
		`{"lose":{"pods":3,"of":"canary"}}`, `"until 25%"`, `"wait 1h"`, `null`, `"scale to"`, `""`, `" at once"`,
		`"apply ../after#shop/web at once"`, `"apply again"`, `"apply"`, `"create beside deployment"`, `"scale 150 %"`, `"bad update"`,
		`"regain 50% stable"`, `"background analysis fails"`, `{"patch":{"spec":{"replicas":3,"paused":null}},"atOnce":true}`,
		`{"patch":{"kind":"Service","metadata":{"name":"web"},"spec":{"ports":[]}}}`, `{"patch":{}}`,
		`"latency 200ms on ReplicaSet"`, `"conflicts"`, `"errors on on"`, `"lagging watch on pods after patch rollouts/status 1 for 2s"`,
		`"crash after update replicasets 2 at once"`, `"conflict at once"`, `"hold after at after 1"`, `"lose lease"`, `"self-heal"`} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var move, again rolloutscript.ScriptMove
		if err := move.UnmarshalJSON([]byte(text)); err != nil {
			if strings.ContainsAny(err.Error(), "\n\r") && !strings.ContainsAny(text, "\n\r") {
				t.Errorf("the error has more than one line: %q", err)
			}
			return
		}
		raw, err := json.Marshal(move)
		if err == nil {
			err = json.Unmarshal(raw, &again)
		}
		if err != nil || !reflect.DeepEqual(move, again) {
			t.Errorf("%s is %+v, and as %s %+v (%v)", text, move, raw, again, err)
		}
	})
}

// Without the second pause the update finishes before a pod can be lost. That must not be suggested
// as a way to make the drill safe.
func TestHintsIgnoreChangesThatMakeMovesNoOps(t *testing.T) {
	t.Parallel()
	const script = `replicas: 12, script: [update, promote, lose 3 canary, abort, retry]`
	if over := predict(t, `{steps: [10, pause forever, 25], `+script+`}`, "v1.8.2"); over.NoOpMoves != 3 {
		t.Errorf("%d moves have no effect after the update is over, want 3", over.NoOpMoves)
	}
	params := `{steps: [10, pause forever, 25, pause forever], ` + script + `}`
	in := scenario.PredictionInput{Versions: map[string]string{scenario.ArgoRollouts: "v1.8.2"},
		Capabilities: cluster.CapabilitiesOf(cluster.ProviderEmbedded)}
	for _, turn := range scenario.FindDecisiveParams(rolloutscript.Scenario.AsScenario(), paramsWith(t, params), in, predict(t, params, "v1.8.2")) {
		if turn.Alternative == "[10, pause forever, 25]" {
			t.Errorf("%+v", turn)
		}
	}
}
