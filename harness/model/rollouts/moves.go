package rollouts

import (
	"cmp"
	"fmt"
	"strings"
)

// MoveKind is a kind of user action on a Rollout, or of change to its pods.
type MoveKind string

// The actions that a simulation can apply to a Rollout, its pods or its controller.
const (
	MoveNone                MoveKind = ""       // do nothing and observe the controller
	MoveDeploy              MoveKind = "deploy" // apply the template of Version
	MoveAllowReadyPods      MoveKind = "ready"  // allow Count pods of Version to be ready, including later ones
	MovePromote             MoveKind = "promote"
	MovePromoteFull         MoveKind = "promote --full"
	MoveSkipCurrentStep     MoveKind = "promote --skip-current-step"
	MoveSkipAllSteps        MoveKind = "promote --skip-all-steps"
	MoveAbort               MoveKind = "abort"
	MoveRetry               MoveKind = "retry"
	MoveAdvanceClock        MoveKind = "elapse"          // advance the clock by Count seconds
	MoveEditSteps           MoveKind = "edit steps"      // apply Steps
	MoveSetReplicas         MoveKind = "scale"           // set spec.replicas to Count
	MoveEditWeight          MoveKind = "edit weight"     // another client sets the VirtualService's canary weight to Count
	MoveRestartPods         MoveKind = "restart pods"    // set spec.restartAt; replacement pods start unready
	MoveEvictPods           MoveKind = "evict pods"      // remove Count ready pods of Version; replacement pods start unready
	MoveUnpinStableSelector MoveKind = "unpin stable"    // remove the hash from the stable or active Service's selector
	MovePause               MoveKind = "pause"           // set spec.paused; see Machine.ValidatePauseIsModelled
	MoveResume              MoveKind = "resume"          // clear spec.paused
	MoveEditSpec            MoveKind = "edit"            // apply Spec
	MoveApply               MoveKind = "apply"           // apply Spec, Paused and the template of Version in one write
	MoveStopController      MoveKind = "stop controller" // shut down gracefully
	MoveKillController      MoveKind = "kill controller" // terminate immediately
	MoveReplaceController   MoveKind = "controller"      // replace the controller with Version; "" restarts the same one
)

// The moves that end a running analysis with the phase Successful, Failed, Error or Inconclusive.
const (
	MoveAnalysisPasses       MoveKind = "analysis passes"
	MoveAnalysisFails        MoveKind = "analysis fails"
	MoveAnalysisErrors       MoveKind = "analysis errors"
	MoveAnalysisInconclusive MoveKind = "analysis inconclusive"
)

// RolloutMove is one user action on a Rollout, or one change to its pods. Fields that its kind does
// not use are ignored.
type RolloutMove struct {
	Kind    MoveKind
	Version string
	Count   int
	Steps   []CanaryStep
	Spec    *Spec
	// Position selects the analysis that a move ends; see AnalysisPosition.Candidates.
	Position AnalysisPosition
	// Paused is spec.paused after a MoveApply.
	Paused bool
	// Replicas, if set, makes a MoveDeploy change spec.replicas in the same write.
	Replicas *int
	// UntilWeight is the canary weight at which the next move starts immediately. It models an operator
	// who reacts to a watch event, even if the weight lasts for only one reconcile.
	UntilWeight *int
}

// SetsTemplate reports whether the move writes the pod template of Version.
func (mv RolloutMove) SetsTemplate() bool {
	return mv.Kind == MoveDeploy || mv.Kind == MoveApply && mv.Version != ""
}

// String returns a short description such as "ready v2 3".
func (mv RolloutMove) String() string {
	switch mv.Kind {
	case MoveDeploy:
		if mv.Replicas != nil {
			return fmt.Sprintf("%s %s with %d replicas", mv.Kind, mv.Version, *mv.Replicas)
		}
		return fmt.Sprintf("%s %s", mv.Kind, mv.Version)
	case MoveAllowReadyPods, MoveEvictPods:
		return fmt.Sprintf("%s %s %d", mv.Kind, mv.Version, mv.Count)
	case MoveAdvanceClock:
		return fmt.Sprintf("%s %d s", mv.Kind, mv.Count)
	case MoveSetReplicas, MoveEditWeight:
		return fmt.Sprintf("%s to %d", mv.Kind, mv.Count)
	case MoveReplaceController:
		return strings.TrimSpace("start controller " + mv.Version)
	case MoveEditSteps:
		return fmt.Sprintf("%s to %s", mv.Kind, Spec{Steps: mv.Steps}.StepsString())
	}
	return string(mv.Kind)
}

// Deploy returns a move that applies a version's pod template.
func Deploy(version string) RolloutMove { return RolloutMove{Kind: MoveDeploy, Version: version} }

// AllowReadyPods returns a move that allows the given number of a version's pods to be ready.
func AllowReadyPods(version string, pods int) RolloutMove {
	return RolloutMove{Kind: MoveAllowReadyPods, Version: version, Count: pods}
}

// EvictPods returns a move that evicts the given number of a version's ready pods.
func EvictPods(version string, pods int) RolloutMove {
	return RolloutMove{Kind: MoveEvictPods, Version: version, Count: pods}
}

// AdvanceClock returns a move that advances the clock.
func AdvanceClock(seconds int) RolloutMove {
	return RolloutMove{Kind: MoveAdvanceClock, Count: seconds}
}

// Scale returns a move that sets spec.replicas.
func Scale(replicas int) RolloutMove { return RolloutMove{Kind: MoveSetReplicas, Count: replicas} }

// MoveOfKind returns a move that takes no arguments.
func MoveOfKind(act MoveKind) RolloutMove { return RolloutMove{Kind: act} }

// Apply performs a move without running the controller.
func (m *Machine) Apply(mv RolloutMove) {
	m.woken = cmp.Or(string(mv.Kind), m.woken)
	switch mv.Kind {
	case MoveNone:
	case MoveDeploy:
		if mv.Replicas != nil {
			m.SetReplicas(*mv.Replicas)
		}
		m.Deploy(mv.Version)
	case MoveAllowReadyPods:
		m.MakePodsAvailable(mv.Version, mv.Count)
	case MoveAdvanceClock:
		m.AdvanceClock(mv.Count)
	case MoveEditSteps:
		m.SetSteps(mv.Steps)
	case MoveSetReplicas:
		m.SetReplicas(mv.Count)
	case MoveEditWeight:
		m.EditWeightExternally(mv.Count)
	case MoveAnalysisPasses, MoveAnalysisFails, MoveAnalysisErrors, MoveAnalysisInconclusive:
		m.endAnalysis(mv)
	case MoveEditSpec:
		m.setSpec(*mv.Spec)
	case MoveApply:
		m.setSpec(*mv.Spec)
		m.world.TemplateVersion, m.specPaused = mv.Version, mv.Paused
	case MoveRestartPods:
		m.world.PodsAwaitingRestart = sizeOf(m.world.ReplicaSets...)
	case MoveEvictPods:
		if rs := find(m.world.ReplicaSets, mv.Version); rs != nil {
			rs.Available = max(0, rs.Available-mv.Count)
		}
	case MoveUnpinStableSelector:
		m.world.StableService.Selector, m.world.ActiveService.Selector = "", ""
		m.recordExternalWrite(string(mv.Kind))
	case MovePause, MoveResume:
		m.specPaused = mv.Kind == MovePause
	case MoveStopController, MoveKillController:
		m.controllerDown = true
	case MoveReplaceController:
		rules := m.rules
		if mv.Version != "" { // the version may have the form "directory@release"
			rules, _ = RulesFor(mv.Version[strings.LastIndex(mv.Version, "@")+1:])
		}
		m.ReplaceController(rules)
	default:
		m.command(mv.Kind)
	}
}
