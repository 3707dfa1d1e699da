package rollouts

import (
	"cmp"
	"fmt"
	"strings"
)

// MoveKind is a kind of user action on a Rollout, or of change to its pods.
type MoveKind string

// The kinds of move.
const (
	ActNone        MoveKind = ""       // do nothing and observe the controller
	ActDeploy      MoveKind = "deploy" // apply the template of Version
	ActReady       MoveKind = "ready"  // allow Count pods of Version to be ready, including later ones
	ActPromote     MoveKind = "promote"
	ActPromoteFull MoveKind = "promote --full"
	ActSkipStep    MoveKind = "promote --skip-current-step"
	ActSkipAll     MoveKind = "promote --skip-all-steps"
	ActAbort       MoveKind = "abort"
	ActRetry       MoveKind = "retry"
	ActElapse      MoveKind = "elapse"          // advance the clock by Count seconds
	ActSteps       MoveKind = "edit steps"      // apply Steps
	ActReplicas    MoveKind = "scale"           // set spec.replicas to Count
	ActWeight      MoveKind = "edit weight"     // another client sets the VirtualService's canary weight to Count
	ActPass        MoveKind = "analysis passes" // the running analysis succeeds
	ActFail        MoveKind = "analysis fails"  // the running analysis fails
	ActRestart     MoveKind = "restart pods"    // set spec.restartAt; replacement pods start unready
	ActUnpin       MoveKind = "unpin stable"    // remove the hash from the stable or active Service's selector
	ActPause       MoveKind = "pause"           // set spec.paused; see Machine.CheckPause
	ActResume      MoveKind = "resume"          // clear spec.paused
	ActEdit        MoveKind = "edit"            // apply Spec
	ActStop        MoveKind = "stop controller" // shut down gracefully
	ActKill        MoveKind = "kill controller" // terminate immediately
	ActController  MoveKind = "controller"      // replace the controller with Version; "" restarts the same one
)

// RolloutMove is one user action on a Rollout, or one change to its pods. Fields that its kind does
// not use are ignored.
type RolloutMove struct {
	Act     MoveKind
	Version string
	Count   int
	Steps   []CanaryStep
	Spec    *Spec
	// Until is the canary weight at which the next move starts immediately. It models an operator
	// who reacts to a watch event, even if the weight lasts for only one reconcile.
	Until *int
}

// String returns a short description such as "ready v2 3".
func (mv RolloutMove) String() string {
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
func Deploy(version string) RolloutMove { return RolloutMove{Act: ActDeploy, Version: version} }

// Ready returns a move that allows the given number of a version's pods to be ready.
func Ready(version string, pods int) RolloutMove {
	return RolloutMove{Act: ActReady, Version: version, Count: pods}
}

// Elapse returns a move that advances the clock.
func Elapse(seconds int) RolloutMove { return RolloutMove{Act: ActElapse, Count: seconds} }

// Scale returns a move that sets spec.replicas.
func Scale(replicas int) RolloutMove { return RolloutMove{Act: ActReplicas, Count: replicas} }

// Do returns a move that takes no arguments.
func Do(act MoveKind) RolloutMove { return RolloutMove{Act: act} }

// Apply performs a move without running the controller.
func (m *Machine) Apply(mv RolloutMove) {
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
		m.endAnalysis(Passed)
	case ActFail:
		m.endAnalysis(Failed)
	case ActEdit:
		m.setSpec(*mv.Spec)
	case ActRestart:
		m.world.Stale = sizeOf(m.world.Sets...)
	case ActUnpin:
		m.world.StableService.Selector, m.world.ActiveService.Selector = "", ""
		m.recordExternalWrite(string(mv.Act))
	case ActPause, ActResume:
		m.specPaused = mv.Act == ActPause
	case ActStop, ActKill:
		m.controllerDown = true
	case ActController:
		rules := m.rules
		if mv.Version != "" { // the version may have the form "directory@release"
			rules, _ = RulesFor(mv.Version[strings.LastIndex(mv.Version, "@")+1:])
		}
		m.ReplaceController(rules)
	default:
		m.command(mv.Act)
	}
}
