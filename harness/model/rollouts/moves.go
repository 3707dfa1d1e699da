package rollouts

import (
	"cmp"
	"fmt"
	"strings"
)

// MoveKind is a kind of user action on a Rollout, or of change to its pods.
type Act string

// The kinds of move.
const (
	ActNone        Act = ""       // do nothing and observe the controller
	ActDeploy      Act = "deploy" // apply the template of Version
	ActReady       Act = "ready"  // allow Count pods of Version to be ready, including later ones
	ActPromote     Act = "promote"
	ActPromoteFull Act = "promote --full"
	ActSkipStep    Act = "promote --skip-current-step"
	ActSkipAll     Act = "promote --skip-all-steps"
	ActAbort       Act = "abort"
	ActRetry       Act = "retry"
	ActElapse      Act = "elapse"          // advance the clock by Count seconds
	ActSteps       Act = "edit steps"      // apply Steps
	ActReplicas    Act = "scale"           // set spec.replicas to Count
	ActWeight      Act = "edit weight"     // another client sets the VirtualService's canary weight to Count
	ActPass        Act = "analysis passes" // the running analysis succeeds
	ActFail        Act = "analysis fails"  // the running analysis fails
	ActRestart     Act = "restart pods"    // set spec.restartAt; replacement pods start unready
	ActUnpin       Act = "unpin stable"    // remove the hash from the stable or active Service's selector
	ActEdit        Act = "edit"            // apply Spec
	ActStop        Act = "stop controller" // shut down gracefully
	ActKill        Act = "kill controller" // terminate immediately
	ActController  Act = "controller"      // replace the controller with Version; "" restarts the same one
)

// RolloutMove is one action on a Rollout. Fields that its kind does not use are ignored.
type Move struct {
	Act     Act
	Version string
	Count   int
	Steps   []Step
	Spec    *Spec
	// Until is a weight at which the next move starts immediately. It models an operator who reacts
	// to a watch, even if the weight lasts for only one reconcile.
	Until *int
}

// String returns a short description such as "ready v2 3".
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

// Deploy returns a move that applies a version's pod template.
func Deploy(version string) Move { return Move{Act: ActDeploy, Version: version} }

// Ready returns a move that allows the given number of a version's pods to be ready.
func Ready(version string, pods int) Move { return Move{Act: ActReady, Version: version, Count: pods} }

// Elapse returns a move that advances the clock.
func Elapse(seconds int) Move { return Move{Act: ActElapse, Count: seconds} }

// Scale returns a move that sets spec.replicas.
func Scale(replicas int) Move { return Move{Act: ActReplicas, Count: replicas} }

// Do returns a move that takes no arguments.
func Do(act Act) Move { return Move{Act: act} }

// Apply performs a move without running the controller.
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
