package scripted

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// ScriptParams holds a user-defined list of actions on a workload, such as "update" or "scale 5",
// and their timing.
type ScriptParams struct {
	Script         []string          `json:"script" asked:"yes" doc:"moves to run in order: update, bad update, roll back, break, scale N; StatefulSets also: partition N, delete N"`
	PodStartupTime scenario.Duration `json:"startup" doc:"minimum time that a new pod runs before it becomes ready"`
	QuietPeriod    scenario.Duration `json:"quiet" min:"1s" doc:"how long to watch for unexpected changes at the end of the run"`
}

func defaultScriptParams(script ...string) ScriptParams {
	return ScriptParams{Script: script, PodStartupTime: scenario.Duration(500 * time.Millisecond), QuietPeriod: workload.DefaultQuietPeriod}
}

func (p *ScriptParams) scriptParams() *ScriptParams { return p }

// scenarioParams is implemented by the parameters of the deployment and statefulset scenarios.
type scenarioParams interface {
	scriptParams() *ScriptParams
	// size returns the initial replica count, and the time to replace a pod excluding its startup.
	size() (replicas int, pod time.Duration)
	model(versions map[string]string) (workloadModel, error)
	actor(st *driver.Driver, timeout time.Duration) actor
}

const maxMoves = 20

// simulate runs the script on the model. An error names the invalid parameter or move.
func simulate(s scenarioParams, versions map[string]string) (*simulation, error) {
	if n := len(s.scriptParams().Script); n == 0 || n > maxMoves {
		return nil, scenario.NewFieldError("script", "the script has %d actions; expected 1 to %d", n, maxMoves)
	}
	return simulateScript(s, versions, s.scriptParams().Script)
}

func simulateScript(s scenarioParams, versions map[string]string, script []string) (*simulation, error) {
	if n, _ := s.size(); n == 0 {
		return nil, scenario.NewFieldError("replicas", "this scenario needs pods; expected at least 1 replica")
	}
	m, err := s.model(versions)
	if err != nil {
		return nil, err
	}
	c := newSimulation(m)
	for i, text := range script {
		next, err := parse(text, m.verbs())
		if err == nil {
			err = c.applyMove(next)
		}
		if err != nil {
			return nil, scenario.NewFieldError(fmt.Sprintf("script[%d]", i), "%v", err)
		}
	}
	return c, nil
}

// define fills in the parts of a scenario definition that the deployment and statefulset scenarios
// share.
func define[P scenarioParams](d scenario.Definition[P]) scenario.Definition[P] {
	d.RequiredCapabilities = scenario.ConstantFunc[P](cluster.Capabilities{cluster.CapabilityScriptedReadiness})
	d.Check = func(p P, versions map[string]string) error {
		_, err := simulate(p, versions)
		return err
	}
	d.NeedsDedicatedCluster = func(p P) bool { return workload.NeedsDedicatedCluster(maxReplicas(p)) }
	d.Guards, d.Predict, d.Script, d.ExpectedDuration = guardDescriptions(), predict[P], runScript[P], expectedDuration[P]
	return d
}

// maxReplicas returns the largest replica count that the script reaches.
func maxReplicas(s scenarioParams) int {
	n, _ := s.size()
	for _, text := range s.scriptParams().Script {
		if m, err := parse(text, []string{moveScale}); err == nil {
			n = max(n, m.n)
		}
	}
	return n
}

// expectedDuration assumes that each move replaces the pods in four batches.
func expectedDuration[P scenarioParams](s P) time.Duration {
	_, pod := s.size()
	p := s.scriptParams()
	perMove := 3*time.Second + 4*(pod+p.PodStartupTime.AsTimeDuration()) + workload.EstimatePodCreationTime(maxReplicas(s))
	return 3*time.Second + p.QuietPeriod.AsTimeDuration() + time.Duration(len(p.Script))*perMove
}
