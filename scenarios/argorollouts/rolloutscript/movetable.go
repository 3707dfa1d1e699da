package rolloutscript

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// Keywords of script moves, as users write them in a drill file.
const (
	MovePromote              = "promote"
	MovePromoteFull          = "promote full"
	MoveSkipStep             = "skip step"
	MoveSkipAll              = "skip all steps"
	MoveAbort                = "abort"
	MoveRetry                = "retry"
	MoveDropLastWeight       = "drop last weight"
	MoveAnalysisSucceeds     = "analysis passes"
	MoveAnalysisFails        = "analysis fails"
	MoveAnalysisErrors       = "analysis errors"
	MoveAnalysisInconclusive = "analysis inconclusive"
	MoveRestartController    = "restart controller"
	untilName                = "until"
	lastWeightWords          = "last weight"
)

type syntax = moves.Syntax[ScriptMove]

// moveDefinition defines a move. The parser, the help, the JSON schema and the table in README.md
// are derived from it.
type moveDefinition struct {
	moves.Syntax[ScriptMove]
	// live is what the move writes on a user's cluster. The zero value forbids the move there, and
	// refusal optionally gives the reason.
	live    moves.WriteTarget
	refusal string
	// whilePaused means that the model follows the move while the Rollout's spec.paused is set.
	whilePaused bool
	// simulate applies the move to the controller model, and action is a command that is simulated
	// afterwards. A move with neither ends the prediction.
	simulate func(*Simulation, ScriptMove)
	action   rollouts.MoveKind
	// execute performs the action on a cluster. It is nil for actions that runner.Executor.SendMove
	// already implements.
	execute runner.MoveApplierFunc
	// perform makes the move without the model. It is nil if sending the action is enough.
	perform func(*performer, context.Context, ScriptMove) error
}

const controllerRefusal = "Reckon does not manage an existing cluster's controller; use `reckon watch --all` to check an upgrade"

// moveTable holds the shared moves and then rolloutMoves. Run `make pages` after changing either.
var moveTable []*moveDefinition

func init() {
	for _, shared := range moves.Table {
		if shared.Supports(recording.KindRollout) {
			def := sharedMoveSimulations[shared.Name]
			def.Syntax, def.live, def.refusal = Grammar.Adapt(shared.Syntax), shared.Writes, shared.Refusal
			def.perform = (*performer).performShared
			moveTable = append(moveTable, &def)
		}
	}
	moveTable = append(moveTable, rolloutMoves...)
	for _, def := range moveTable {
		if (ScriptMove{Keyword: def.Name}).EndsAnalysis() {
			def.PrefixPattern = analysisPositionPattern()
		}
		Grammar.Moves = append(Grammar.Moves, &def.Syntax)
	}
}

// sharedMoveSimulations describes how the model follows the moves of moves.Table, by name.
var sharedMoveSimulations = map[string]moveDefinition{
	moves.Update:         {simulate: (*Simulation).update},
	moves.UpdateAndScale: {simulate: (*Simulation).update},
	moves.RollBack:       {simulate: (*Simulation).rollBack},
	moves.Scale:          {simulate: (*Simulation).scale, whilePaused: true},
	moves.ApplyAgain:     {simulate: (*Simulation).applyAgain, whilePaused: true},
	moves.Apply:          {simulate: (*Simulation).applyManifest, whilePaused: true},
	moves.Patch:          {simulate: (*Simulation).patch, whilePaused: true},
	moves.BadUpdate:      {simulate: (*Simulation).badUpdate},
	moves.Pause:          {simulate: (*Simulation).pause, action: rollouts.MovePause, execute: patchPaused(true)},
	moves.Resume:         {simulate: (*Simulation).resume, action: rollouts.MoveResume, execute: patchPaused(false), whilePaused: true},
	moves.RestartPods:    {simulate: (*Simulation).restartPods},
	moves.Lose:           {simulate: func(c *Simulation, m ScriptMove) { c.lose(*m.MakeUnready) }},
	moves.Regain:         {simulate: func(c *Simulation, m ScriptMove) { c.regain(*m.MakeReadyAgain) }},
	moves.Evict:          {simulate: (*Simulation).evict},
	moves.Load:           {simulate: (*Simulation).load},
	moves.Wait:           {simulate: (*Simulation).wait, whilePaused: true},
}

// rolloutMoves defines the moves that only Rollouts have.
var rolloutMoves = []*moveDefinition{
	{
		Syntax: syntax{Name: MovePromote, Group: moves.GroupRelease, Help: "ends a pause step"},
		live:   moves.WritesStatus, action: rollouts.MovePromote,
		simulate: func(c *Simulation, move ScriptMove) {
			switch status := c.Machine().Status(); {
			case status.Paused:
			case status.FullyPromoted() && !c.Machine().IsSpecPaused():
				c.expectUpdate(move)
			default:
				c.note("the Rollout is not paused at this point, so promote skips the current step, if there is one")
			}
		},
	},
	{
		Syntax: syntax{Name: MovePromoteFull, Group: moves.GroupRelease, Aliases: []string{"promote --full"}, Help: "skips remaining steps and analyses"},
		live:   moves.WritesStatus, action: rollouts.MovePromoteFull,
		simulate: (*Simulation).expectUpdate,
	},
	{
		Syntax: syntax{Name: MoveSkipStep, Group: moves.GroupRelease, Aliases: []string{"promote --skip-current-step"}, Help: "advances the step index"},
		live:   moves.WritesStatus, action: rollouts.MoveSkipCurrentStep,
		simulate: (*Simulation).expectUpdate,
	},
	{
		Syntax: syntax{Name: MoveSkipAll, Group: moves.GroupRelease, Aliases: []string{"promote --skip-all-steps"}, Help: "jumps past the last step"},
		live:   moves.WritesStatus, action: rollouts.MoveSkipAllSteps,
		simulate: (*Simulation).expectUpdate,
	},
	{
		Syntax: syntax{Name: MoveAbort, Group: moves.GroupRelease, Help: "aborts the update"},
		live:   moves.WritesStatus, action: rollouts.MoveAbort,
		simulate: (*Simulation).expectUpdate,
	},
	{
		Syntax: syntax{Name: MoveRetry, Group: moves.GroupRelease, Help: "retries an aborted update"},
		live:   moves.WritesStatus, action: rollouts.MoveRetry,
		simulate: func(c *Simulation, _ ScriptMove) {
			if !c.Machine().Status().Abort {
				c.noteNoOp("the Rollout is not aborted at this point, so this script action has no effect")
			}
		},
	},
	{
		Syntax: syntax{Name: MoveDropLastWeight, Group: moves.GroupRelease, Help: "removes the last `setWeight`"},
		live:   moves.WritesSteps, perform: (*performer).dropLastWeight,
		simulate: (*Simulation).dropLastWeight,
	},
	{
		Syntax: syntax{Name: untilName, Group: moves.GroupTiming, Example: "until 25", Pattern: ` ([0-9]+%?|` + lastWeightWords + `)`, NeverAtOnce: true,
			Help:  "starts the next move at that canary weight; `until last weight` uses the last `setWeight` below 100",
			IsSet: func(d *ScriptMove) bool { return d.UntilWeight != nil },
			Parse: func(d *ScriptMove, args []string) error {
				d.UntilLastWeight = strings.Join(args, " ") == lastWeightWords
				if d.UntilLastWeight {
					d.UntilWeight = new(0)
					return nil
				}
				return moves.ParseNumber(&d.UntilWeight, args)
			},
			Format: func(d ScriptMove) string {
				if d.UntilLastWeight {
					return untilName + " " + lastWeightWords
				}
				return fmt.Sprintf("until %d", *d.UntilWeight)
			},
			Check: func(m ScriptMove) error {
				return cmp.Or(moves.ErrorIf(*m.UntilWeight < 0 ||
					*m.UntilWeight > 100, "the canary weight %d after \"until\" is out of range, expected 0 to 100", *m.UntilWeight),
					moves.ErrorIf(m.WithoutWaiting,
						"\"until\" waits for a canary weight, so it cannot have the suffix \"at once\" (do not wait); remove one of them"))
			}},
		live: moves.WritesNothing,
	},
	{
		Syntax:   syntax{Name: MoveAnalysisSucceeds, Group: moves.GroupAnalysis, Help: "ends the running analysis as Successful"},
		action:   rollouts.MoveAnalysisPasses,
		simulate: (*Simulation).expectAnalysis,
	},
	{
		Syntax: syntax{Name: MoveAnalysisFails, Group: moves.GroupAnalysis,
			Help: "ends the running analysis as Failed; with a position: `background analysis fails`"},
		action:   rollouts.MoveAnalysisFails,
		simulate: (*Simulation).expectAnalysis,
	},
	{
		Syntax:   syntax{Name: MoveAnalysisErrors, Group: moves.GroupAnalysis, Help: "ends the running analysis as Error"},
		action:   rollouts.MoveAnalysisErrors,
		simulate: (*Simulation).expectAnalysis,
	},
	{
		Syntax:   syntax{Name: MoveAnalysisInconclusive, Group: moves.GroupAnalysis, Help: "ends the running analysis as Inconclusive"},
		action:   rollouts.MoveAnalysisInconclusive,
		simulate: (*Simulation).expectAnalysis,
	},
	{
		Syntax: syntax{Name: "unpin stable", Group: moves.GroupRelease, Help: "removes the hash from the stable or active Service's selector"},
		action: rollouts.MoveUnpinStableSelector, execute: (*runner.Executor).RemoveStableSelectorHash,
		simulate: func(c *Simulation, _ ScriptMove) {
			c.note("the script triggers a reconcile; without one, the controller can take up to 15 minutes to notice the changed selector")
			c.rejectIf(c.manifestSpec.Routing != rollouts.RoutingServices,
				"this script action needs a stable Service, which routing=%s does not use; set routing=services",
				c.manifestSpec.Routing)
		},
	},
	{
		Syntax:  syntax{Name: "stop controller", Group: moves.GroupController, Help: "stops the controller gracefully"},
		refusal: controllerRefusal, action: rollouts.MoveStopController,
	},
	{
		Syntax:  syntax{Name: "kill controller", Group: moves.GroupController, Help: "terminates the controller immediately"},
		refusal: controllerRefusal, action: rollouts.MoveKillController,
	},
	{
		Syntax:  syntax{Name: MoveRestartController, Group: moves.GroupController, Aliases: []string{"start controller"}, Help: "starts the controller again"},
		refusal: controllerRefusal, action: rollouts.MoveReplaceController,
	},
	{
		Syntax: syntax{Name: "controller", Group: moves.GroupController, Example: "controller v1.9.2", Pattern: ` [^ ]+`,
			Help:  "switches to that release",
			IsSet: func(d *ScriptMove) bool { return d.ControllerRelease != "" },
			Parse: func(d *ScriptMove, args []string) error {
				if len(args) == 1 { // otherwise the phrase is reported as an unknown move
					d.ControllerRelease = args[0]
				}
				return nil
			},
			Format: func(d ScriptMove) string { return "controller " + d.ControllerRelease },
			Check: func(m ScriptMove) error {
				return moves.ErrorIf(scenario.CheckRelease("", m.ControllerRelease) != nil && !scenario.IsVersionQuery(m.ControllerRelease),
					"controller: %q is not a valid version, expected a form such as v1.9.2 or DIRECTORY@v1.9.2", m.ControllerRelease)
			}},
		refusal: controllerRefusal, perform: (*performer).replaceController,
		simulate: func(c *Simulation, m ScriptMove) {
			c.do(rollouts.RolloutMove{Kind: rollouts.MoveReplaceController, Version: m.ControllerRelease})
		},
	},
	{
		Syntax: syntax{Name: "steps", Group: moves.GroupRelease, Example: "{steps: [...]}",
			Help:   "replaces the canary steps",
			IsSet:  func(d *ScriptMove) bool { return d.Steps != nil },
			Format: func(d ScriptMove) string { return "edit steps to " + d.Steps.Title() }},
		live: moves.WritesSteps, perform: (*performer).editSteps,
		simulate: func(c *Simulation, m ScriptMove) { c.editSteps(*m.Steps) },
	},
	{
		Syntax: syntax{Name: "set", Group: moves.GroupRelease, Example: "{set: {...}}",
			Help:   "edits a field: `{set: {rollbackWindow: 3}}`",
			IsSet:  func(d *ScriptMove) bool { return d.SetFields != nil },
			Format: func(d ScriptMove) string { return "set " + d.SetFields.String() },
			Check:  func(m ScriptMove) error { return m.SetFields.check() }},
		perform:  (*performer).setFields,
		simulate: (*Simulation).setFields,
	},
}

// TypicalResize returns a replica count that a sync might apply together with a new version: a
// third fewer, as when Git overwrites what an autoscaler set, or one more if that rounds to no change.
func TypicalResize(replicas int) int {
	if replicas < 3 {
		return replicas + 1
	}
	return replicas - replicas/3
}

// patchPaused returns a function that sets spec.paused.
func patchPaused(paused bool) runner.MoveApplierFunc {
	return func(s *runner.Executor, ctx context.Context, ro *v1alpha1.Rollout) error {
		return s.PatchSpec(ctx, ro, map[string]any{"paused": paused})
	}
}

const uncoveredMove = "the model does not cover this move"

// dispatch translates a script move into model moves and applies them.
func (c *Simulation) dispatch(move ScriptMove) {
	def := move.definition()
	c.endPredictionIf(def.simulate == nil && def.action == rollouts.MoveNone, uncoveredMove)
	c.endPredictionIf(c.Machine().IsSpecPaused() && !def.whilePaused, "the model does not cover this move while spec.paused is set")
	if def.simulate != nil {
		def.simulate(c, move)
	}
	if def.action != rollouts.MoveNone {
		c.do(rollouts.RolloutMove{Kind: def.action, Position: move.AnalysisPosition})
	}
}

// sendFuncs returns the execute functions of moveTable, by action.
func sendFuncs() map[rollouts.MoveKind]runner.MoveApplierFunc {
	out := map[rollouts.MoveKind]runner.MoveApplierFunc{}
	for _, def := range moveTable {
		if def.execute != nil {
			out[def.action] = def.execute
		}
	}
	return out
}
