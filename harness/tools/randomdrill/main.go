// Command randomdrill prints a drill of random scripts on random Rollouts. `make test-random` uses it to
// compare the model with a real controller in cases that no written drill covers.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"strings"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutsearch"
	"reckon.dev/reckon/scenarios/shared/moves"
)

const head = `apiVersion: reckon/v1
kind: Drill
metadata: {name: random}
spec:
  gate: {claims: fail, guards: report}
  scenarios:
`

const maxMoves = 8

// longDelay is a scale-down delay, in seconds, that outlasts a script.
const longDelay = 600

func main() {
	version := flag.String("version", "v1.10.1", "release of Argo Rollouts")
	scripts := flag.Uint64("scripts", 200, "number of scripts to generate")
	seed := flag.Uint64("seed", 1, "random seed; the same seed generates the same scripts")
	flag.Parse()
	fmt.Print(head)
	for n := range *scripts {
		params, err := randomParams(rand.New(rand.NewPCG(*seed, n)), *version)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("  - {name: rollout, label: s%d-%d, params: {%s}}\n", *seed, n+1, params)
	}
}

func pick[T any](random *rand.Rand, of ...T) T { return of[random.IntN(len(of))] }

// opening returns the first moves (user actions) of a random script. Every script starts with an
// update. Random moves rarely complete the update, so most scripts with a long scale-down delay
// also promote it. Later moves then run while the old ReplicaSet still has its pods.
func opening(random *rand.Rand, p *rolloutscript.Params) rolloutscript.Script {
	script := rolloutscript.Script{{Keyword: moves.Update}}
	if p.ScaleDownDelay < longDelay || random.IntN(4) == 0 {
		return script
	}
	script = append(script, rolloutscript.ScriptMove{Keyword: rolloutscript.MovePromoteFull})
	if random.IntN(2) == 0 {
		replicas := p.Replicas + pick(random, -1, 1, 2)
		script = append(script, rolloutscript.MoveWith(moves.Arguments{ScaleTo: &replicas}))
	}
	return script
}

// randomParams draws parameters until the scenario accepts them. Rollouts are small, because pods
// become ready one at a time.
func randomParams(random *rand.Rand, version string) (string, error) {
	rules, _ := rollouts.RulesFor(version)
	for {
		p := &rolloutscript.Params{
			Replicas: 2 + random.IntN(5), Routing: pick(random, "services", "services", "subsets", "subsets", "none"),
			RollbackWindow: pick(random, 0, 1, 3),
			ScaleDownDelay: pick(random, 5, 5, longDelay, 3600), AbortScaleDownDelay: -1, QuietPeriod: scenario.Duration(5 * time.Second),
		}
		if p.Routing != "none" {
			p.DynamicStableScale, p.MinPodsPerReplicaSet, p.AbortScaleDownDelay = random.IntN(3) == 0, pick(random, 0, 0, 2),
				pick(random, -1, 0, 5, 5, 3600)
		}
		steps := pick(random, `[50, "pause forever", 100]`, `[20, "pause forever", 60, "pause forever"]`,
			`[25, 50, 75, "pause forever"]`, `[10, "pause forever"]`)
		if err := json.Unmarshal([]byte(steps), &p.Steps); err != nil {
			return "", err
		}
		p.Script = (&rolloutsearch.SearchTarget{Rules: rules, Spec: p.ModelSpec()}).RandomScript(random,
			opening(random, p), 1+random.IntN(maxMoves-1))
		if rolloutscript.Scenario.Check(p, map[string]string{scenario.ArgoRollouts: version}) == nil {
			return strings.ReplaceAll(strings.Join(scenario.NonDefaultSettings(rolloutscript.Scenario.Defaults(), p), ", "), "=", ": "), nil
		}
	}
}
