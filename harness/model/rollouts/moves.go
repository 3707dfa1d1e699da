package rollouts

import (
	"cmp"
	"fmt"
	"strings"
)

// An Act is what somebody does to a Rollout, or what becomes of its pods.
type Act string

// The acts.
const (
	ActNone        Act = ""                            // nothing: the controller is looked at
	ActDeploy      Act = "deploy"                      // apply the template of Version
	ActReady       Act = "ready"                       // let Count pods of Version be ready, also those that come later
	ActPromote     Act = "promote"                     // the command
	ActPromoteFull Act = "promote --full"              // the command
	ActSkipStep    Act = "promote --skip-current-step" // the command
	ActSkipAll     Act = "promote --skip-all-steps"    // the command
	ActAbort       Act = "abort"                       // the command
	ActRetry       Act = "retry"                       // the command
	ActElapse      Act = "elapse"                      // let Count seconds pass
	ActSteps       Act = "edit steps"                  // apply Steps
	ActReplicas    Act = "scale"                       // apply spec.replicas, Count
	ActWeight      Act = "edit weight"                 // somebody else writes the VirtualService's canary weight, Count
	ActPass        Act = "analysis passes"             // the one that runs
	ActFail        Act = "analysis fails"              // the one that runs
	ActRestart     Act = "restart pods"                // write spec.restartAt; the pods that come are not ready
	ActUnpin       Act = "unpin stable"                // somebody takes the hash out of the stable or active Service
	ActEdit        Act = "edit"                        // apply Spec
	ActStop        Act = "stop controller"             // ask it to end
	ActKill        Act = "kill controller"             // end it without asking
	ActController  Act = "controller"                  // end the controller and start Version of it, "" for the same again
)

// A Move is one act. Fields that the act does not name mean nothing.
type Move struct {
	Act     Act
	Version string
	Count   int
	Steps   []Step
	Spec    *Spec
	// Until is a weight at which the next move comes at once: an operator answers to what a
	// watch shows, also to a weight that lasts for one pass.
	Until *int
}

// String says the move in a few words, such as "ready v2 3".
func (mv Move) String() string {
	switch mv.Act {
	case ActDeploy:
		return fmt.Sprintf("%s %s", mv.Act, mv.Version)
	case ActReady:
		return fmt.Sprintf("%s %s %d", mv.Act, mv.Version, mv.Count)
	case ActElapse:
		return fmt.Sprintf("%s %d s", mv.Act, mv.Count)
	case ActReplicas, ActWeight:
		return fmt.Sprintf("%s to %d", mv.Act, mv.Count)
	case ActController:
		return strings.TrimSpace("start controller " + mv.Version)
	case ActSteps:
		return fmt.Sprintf("%s to %s", mv.Act, Spec{Steps: mv.Steps}.StepsString())
	}
	return string(mv.Act)
}

// Deploy is the move that applies a version's template.
func Deploy(version string) Move { return Move{Act: ActDeploy, Version: version} }

// Ready is the move that lets so many pods of a version be ready.
func Ready(version string, pods int) Move { return Move{Act: ActReady, Version: version, Count: pods} }

// Elapse is the move that lets some seconds pass.
func Elapse(seconds int) Move { return Move{Act: ActElapse, Count: seconds} }

// Scale is the move that writes spec.replicas.
func Scale(replicas int) Move { return Move{Act: ActReplicas, Count: replicas} }

// Do is a move that needs no more than its name.
func Do(act Act) Move { return Move{Act: act} }

// Make makes a move, which the controller has yet to answer.
func (m *Machine) Make(mv Move) {
	m.woken = cmp.Or(string(mv.Act), m.woken)
	switch mv.Act {
	case ActNone:
	case ActDeploy:
		m.Deploy(mv.Version)
	case ActReady:
		m.Ready(mv.Version, mv.Count)
	case ActElapse:
		m.Elapse(mv.Count)
	case ActSteps:
		m.SetSteps(mv.Steps)
	case ActReplicas:
		m.SetReplicas(mv.Count)
	case ActWeight:
		m.EditWeight(mv.Count)
	case ActPass:
		m.end(Passed)
	case ActFail:
		m.end(Failed)
	case ActEdit:
		m.specify(*mv.Spec)
	case ActRestart:
		m.world.Stale = sizeOf(m.world.Sets...)
	case ActUnpin:
		m.world.StableService.Selector, m.world.ActiveService.Selector = "", ""
		m.written(string(mv.Act))
	case ActStop, ActKill:
		m.away = true
	case ActController:
		rules := m.rules
		if mv.Version != "" { // which may be "directory@release"
			rules, _ = RulesFor(mv.Version[strings.LastIndex(mv.Version, "@")+1:])
		}
		m.Replace(rules)
	default:
		m.command(mv.Act)
	}
}
