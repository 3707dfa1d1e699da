package scripted

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Plot is the parameters that say what happens.
type Plot struct {
	Script  []string          `json:"script" asked:"yes" doc:"moves, each when the controller rests: update, bad update, roll back, break, scale N; of a StatefulSet also partition N, delete N"`
	Startup scenario.Duration `json:"startup" doc:"how long a pod runs at least before it is ready"`
	Quiet   scenario.Duration `json:"quiet" min:"1s" doc:"how long nothing may change after the end"`
}

func defaultPlot(script ...string) Plot {
	return Plot{Script: script, Startup: scenario.Duration(500 * time.Millisecond), Quiet: workload.Quiet}
}

func (p *Plot) plot() *Plot { return p }

// subject is the parameters of either scenario.
type subject interface {
	plot() *Plot
	// size is the replicas at the start, and what the change of a pod takes beside its start-up.
	size() (replicas int, pod time.Duration)
	model(versions map[string]string) (model, error)
	actor(st *driver.Stage) actor
}

const mostMoves = 20

// courseOf plays the script. The error names the parameter or the move that cannot be.
func courseOf(params any, versions map[string]string) (*course, error) {
	s := params.(subject)
	if n := len(s.plot().Script); n == 0 || n > mostMoves {
		return nil, scenario.Refuse("script", "%d moves, expected 1 to %d", n, mostMoves)
	}
	return played(s, versions, s.plot().Script)
}

func played(s subject, versions map[string]string, script []string) (*course, error) {
	if n, _ := s.size(); n == 0 {
		return nil, scenario.Refuse("replicas", "nothing happens to no pods, expected 1 or more")
	}
	m, err := s.model(versions)
	if err != nil {
		return nil, err
	}
	c := begin(m)
	for i, text := range script {
		next, err := parse(text, m.verbs())
		if err == nil {
			err = c.play(next)
		}
		if err != nil {
			return nil, scenario.Refuse(fmt.Sprintf("script[%d]", i), "%v", err)
		}
	}
	return c, nil
}

// base is what the scenarios share.
type base struct{}

func (base) Needs(any) cluster.Capabilities { return cluster.Capabilities{cluster.ScriptedReadiness} }

func (base) Components(cluster.Capabilities) []string { return nil }

func (base) Check(params any, versions map[string]string) error {
	_, err := courseOf(params, versions)
	return err
}

// Exclusive says so for large workloads.
func (base) Exclusive(params any) bool { return workload.Crowd(greatest(params.(subject))) }

// greatest is the most replicas of a script.
func greatest(s subject) int {
	n, _ := s.size()
	for _, text := range s.plot().Script {
		if m, err := parse(text, []string{Scale}); err == nil {
			n = max(n, m.n)
		}
	}
	return n
}

// Expected takes the pods of a move to come in four rounds.
func (base) Expected(params any) time.Duration {
	s := params.(subject)
	_, pod := s.size()
	p := s.plot()
	return 3*time.Second + p.Quiet.Std() + time.Duration(len(p.Script))*(3*time.Second+4*(pod+p.Startup.Std())+workload.PodTime(greatest(s)))
}
