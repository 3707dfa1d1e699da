package rollout

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Keywords of script moves, as users write them in a drill file.
const (
	MoveUpdate            = "update"
	MoveRollBack          = "roll back"
	MovePromote           = "promote"
	MovePromoteFull       = "promote full"
	MoveSkipStep          = "skip step"
	MoveSkipAll           = "skip all steps"
	MoveAbort             = "abort"
	MoveRetry             = "retry"
	MoveDropLastWeight    = "drop last weight"
	MoveReapplyManifest   = "apply again"
	MoveAnalysisSucceeds  = "analysis passes"
	MoveAnalysisFails     = "analysis fails"
	MoveRestartController = "restart controller"
	untilName             = "until"
)

// MoveArguments holds the arguments of a script move, such as the replica count of "scale 20", and the
// modifiers "by" and "at once".
type MoveArguments struct {
	MakeUnready    *PodSelection      `json:"lose,omitempty"`
	MakeReadyAgain *PodSelection      `json:"regain,omitempty"`
	ScaleTo        *int               `json:"scale,omitempty"`
	Steps          *rolloutspec.Steps `json:"steps,omitempty"`
	Wait           *scenario.Duration `json:"wait,omitempty"`
	SetFields      *SpecEdits         `json:"set,omitempty"`
	// HPALoadPercent is the load that an HPA sees, as a percentage of its target at the current replica
	// count.
	HPALoadPercent *int `json:"load,omitempty"`
	// ControllerRelease is the release that replaces the running controller.
	ControllerRelease string `json:"controller,omitempty"`
	// UntilWeight modifies the previous move: the next move starts as soon as the canary has this
	// percentage of the traffic.
	UntilWeight *int `json:"until,omitempty"`
	// PerformedBy names who performs the move on a user's cluster: one of externalActors, or "" for Reckon.
	PerformedBy string `json:"by,omitempty"`
	// WithoutWaiting applies the move right after the controller's first reaction to the previous one,
	// without waiting for pods or timers.
	WithoutWaiting bool `json:"atOnce,omitempty"`
}

// mappingKeys lists the moves in MoveArguments, in the order in which error messages name them.
var mappingKeys = []string{"lose", "regain", "scale", "load", "steps", "set", "wait", "controller", untilName}

// MoveWriteTarget identifies the part of the Rollout that a move writes when it runs on a user's cluster.
type MoveWriteTarget int

// The effects of a move on an existing cluster.
const (
	liveRefused MoveWriteTarget = iota
	WritesNothing
	WritesStatus
	WritesTemplate
	WritesSteps
	WritesReplicas
)

// moveDefinition defines a move. The parser, the help, the JSON schema and the table in README.md
// are derived from it.
type moveDefinition struct {
	name    string
	aliases []string
	// help is the move's description in README.md.
	help string

	// isSet reports whether a MoveArguments holds this move. It is nil for a keyword.
	isSet func(MoveArguments) bool
	// example shows the move with its arguments, and arguments is a regular expression for the text
	// after the name.
	example, arguments string
	// parse stores the words after the name. It is nil if the move can only be written as a mapping.
	parse  func(*MoveArguments, []string) error
	format func(MoveArguments) string
	check  func(ScriptMove) error

	// live is what the move writes on a user's cluster. The zero value forbids the move there, and
	// refusal optionally gives the reason.
	live    MoveWriteTarget
	refusal string

	// whilePaused allows the move while the Rollout's spec.paused is set.
	whilePaused bool
	// simulate applies the move to the controller model, and action is a command that is simulated
	// afterwards. Both are optional.
	simulate func(*Simulation, ScriptMove)
	action   rollouts.MoveKind
	// execute performs the action on a cluster. It is nil for actions that runner.Executor.SendMove
	// already implements.
	execute runner.MoveApplierFunc
}

func (d *moveDefinition) isKeyword() bool     { return d.isSet == nil }
func (d *moveDefinition) isMappingOnly() bool { return d.isSet != nil && d.parse == nil }

const (
	loseExample       = "lose 3 canary"
	podsArguments     = `( [0-9]+( ?%)?)?( (pods?|of))* (canary|stable)( pods?)?`
	podsRefusal       = "pods are not ours there, and nobody decides over their readiness"
	controllerRefusal = "the controller there is not ours; `reckon watch --all` judges its upgrade"
)

// moveTable defines all moves, in the order of the help. Run `make pages` after changing it.
var moveTable = []*moveDefinition{
	{
		name: MoveUpdate, live: WritesTemplate, simulate: (*Simulation).update,
		help: "applies a new version of the template: v2, then v3 and so on; v1 is deployed before the script starts",
	},
	{
		name: MoveRollBack, aliases: []string{"rollback", "undo"}, arguments: ` to [0-9]+`,
		live: WritesTemplate, simulate: (*Simulation).rollBack,
		help: "applies the previous version, as `kubectl argo rollouts undo` does; `roll back to 3` applies that revision",
	},
	{
		name: MovePromote, live: WritesStatus, action: rollouts.MovePromote,
		help: "`kubectl argo rollouts promote`",
		simulate: func(c *Simulation, _ ScriptMove) {
			if !c.Machine().Status().Paused {
				c.note("nothing is paused then: the command skips a step, if there is one left")
			}
		},
	},
	{
		name: MovePromoteFull, aliases: []string{"promote --full"},
		live: WritesStatus, simulate: (*Simulation).expectUpdate, action: rollouts.MovePromoteFull,
		help: "skips the remaining steps, pauses and analyses",
	},
	{
		name: MoveSkipStep, aliases: []string{"promote --skip-current-step"},
		live: WritesStatus, simulate: (*Simulation).expectUpdate, action: rollouts.MoveSkipCurrentStep,
		help: "moves the step index forward by one",
	},
	{
		name: MoveSkipAll, aliases: []string{"promote --skip-all-steps"},
		live: WritesStatus, simulate: (*Simulation).expectUpdate, action: rollouts.MoveSkipAllSteps,
		help: "moves the step index to the end",
	},
	{
		name: MoveAbort, live: WritesStatus, simulate: (*Simulation).expectUpdate, action: rollouts.MoveAbort,
		help: "`kubectl argo rollouts abort`",
	},
	{
		name: MoveRetry, live: WritesStatus, action: rollouts.MoveRetry,
		help: "`kubectl argo rollouts retry rollout`",
		simulate: func(c *Simulation, _ ScriptMove) {
			if !c.Machine().Status().Abort {
				c.noteNoOp("nothing is aborted then")
			}
		},
	},
	{
		name: "pause", action: rollouts.MovePause, execute: patchPaused(true),
		help: "sets `spec.paused`, as `kubectl argo rollouts pause` does. Only for a canary that is healthy or at an indefinite " +
			"pause step, with all pods ready. Only `scale` and `wait` may follow before `resume`",
		simulate: func(c *Simulation, _ ScriptMove) {
			err := c.Machine().ValidatePauseIsModelled()
			c.rejectIf(err != nil, "%v", err)
			c.note("while spec.paused is set, the controller resizes no ReplicaSet, even if spec.replicas changes")
		},
	},
	{
		name: "resume", whilePaused: true, action: rollouts.MoveResume, execute: patchPaused(false),
		help: "clears `spec.paused`. Unlike `promote`, it does not end a pause step",
		simulate: func(c *Simulation, _ ScriptMove) {
			if !c.Machine().IsSpecPaused() {
				c.noteNoOp("spec.paused is not set, so nothing happens; use promote to end a pause step")
			}
		},
	},
	{
		name: "lose", example: loseExample, arguments: podsArguments, refusal: podsRefusal,
		help: "makes that many pods unready, one after the other, as when their node fails. Also `lose 80% stable` " +
			"(of the ready pods, rounded up) and `{lose: {pods: 3, of: canary}}`",
		isSet:  func(d MoveArguments) bool { return d.MakeUnready != nil },
		parse:  func(d *MoveArguments, args []string) error { return parsePods(&d.MakeUnready, args) },
		format: func(d MoveArguments) string { return "lose " + d.MakeUnready.String() },
		check: func(m ScriptMove) error {
			return errorIf(m.MakeUnready.Count < 1 && m.MakeUnready.Percent == 0,
				"lose: how many pods? Expected at least 1, such as %q", loseExample)
		},
		simulate: func(c *Simulation, m ScriptMove) { c.lose(*m.MakeUnready) },
	},
	{
		name: "regain", example: "regain canary", arguments: podsArguments, refusal: podsRefusal,
		help:   "makes the lost pods ready again. `regain 2 canary` and `regain 50% stable` (rounded up) restore some of them",
		isSet:  func(d MoveArguments) bool { return d.MakeReadyAgain != nil },
		parse:  func(d *MoveArguments, args []string) error { return parsePods(&d.MakeReadyAgain, args) },
		format: func(d MoveArguments) string { return "regain " + d.MakeReadyAgain.String() },
		check: func(m ScriptMove) error {
			return errorIf(m.MakeReadyAgain.Count < 0, "regain: %d is no number of pods", m.MakeReadyAgain.Count)
		},
		simulate: func(c *Simulation, m ScriptMove) { c.regain(*m.MakeReadyAgain) },
	},
	{
		name: "scale", example: "scale 20", arguments: `( to)? [0-9]+`, live: WritesReplicas, whilePaused: true,
		help:   "changes `spec.replicas`",
		isSet:  func(d MoveArguments) bool { return d.ScaleTo != nil },
		parse:  func(d *MoveArguments, args []string) error { return parseNumber(&d.ScaleTo, args) },
		format: func(d MoveArguments) string { return fmt.Sprintf("scale %d", *d.ScaleTo) },
		check: func(m ScriptMove) error {
			return errorIf(*m.ScaleTo < 0 || *m.ScaleTo > maxReplicas,
				"scale: %d is no number of replicas, expected 0 to %d", *m.ScaleTo, maxReplicas)
		},
		simulate: func(c *Simulation, m ScriptMove) { c.do(rollouts.Scale(*m.ScaleTo)) },
	},
	{
		name: MoveDropLastWeight, live: WritesSteps, simulate: (*Simulation).dropLastWeight,
		help: "removes the last `setWeight` from the steps",
	},
	{
		name: "wait", example: "wait 30s", arguments: ` [0-9a-zµ.]+`, live: WritesNothing, whilePaused: true,
		help:  "lets time pass",
		isSet: func(d MoveArguments) bool { return d.Wait != nil },
		parse: func(d *MoveArguments, args []string) error {
			d.Wait = new(scenario.Duration)
			return d.Wait.UnmarshalText([]byte(strings.Join(args, "")))
		},
		format: func(d MoveArguments) string { return "wait " + d.Wait.String() },
		simulate: func(c *Simulation, m ScriptMove) {
			c.do(rollouts.AdvanceClock(int((m.Wait.AsTimeDuration() + time.Second - 1) / time.Second)))
		},
	},
	{
		name: untilName, example: "until 25", arguments: ` [0-9]+%?`, live: WritesNothing,
		help:   "starts the next move as soon as the canary has reached that weight; see below",
		isSet:  func(d MoveArguments) bool { return d.UntilWeight != nil },
		parse:  func(d *MoveArguments, args []string) error { return parseNumber(&d.UntilWeight, args) },
		format: func(d MoveArguments) string { return fmt.Sprintf("until %d", *d.UntilWeight) },
		check: func(m ScriptMove) error {
			return cmp.Or(errorIf(*m.UntilWeight < 0 ||
				*m.UntilWeight > 100, "until: %d is no weight to wait for, expected 0 to 100", *m.UntilWeight),
				errorIf(m.WithoutWaiting, "until waits, and so cannot be at once"))
		},
	},
	{
		name: MoveReapplyManifest, simulate: (*Simulation).reapplyManifest,
		refusal: "there is no manifest here; write what it changes, and by git if Git applies it",
		help:    "applies the manifest of the last update, which restores its replicas, steps, fields and version",
	},
	{
		name: "restart pods", aliases: []string{"restart"}, simulate: (*Simulation).restartPods,
		help: "`kubectl argo rollouts restart`. Only between updates and with all pods ready; the next move waits for its end",
	},
	{
		name: MoveAnalysisSucceeds, simulate: (*Simulation).expectAnalysis, action: rollouts.MoveAnalysisPasses,
		help: "ends the running analysis as successful. In a script with this move or the next, each analysis or experiment " +
			"step and a `prePromotionAnalysis` wait for one of them",
	},
	{
		name: MoveAnalysisFails, simulate: (*Simulation).expectAnalysis, action: rollouts.MoveAnalysisFails,
		help: "ends the running analysis as failed",
	},
	{
		name: "load", example: "load 150", arguments: ` [0-9]+%?`,
		help: "sets the traffic to 150 % of what the replicas are sized for; each pod carries its share. A real autoscaler " +
			"evaluates their mean once and may scale. Once in a script, canaries only",
		isSet:  func(d MoveArguments) bool { return d.HPALoadPercent != nil },
		parse:  func(d *MoveArguments, args []string) error { return parseNumber(&d.HPALoadPercent, args) },
		format: func(d MoveArguments) string { return fmt.Sprintf("load %d", *d.HPALoadPercent) },
		check: func(m ScriptMove) error {
			return errorIf(*m.HPALoadPercent < 1 ||
				*m.HPALoadPercent > 10000, "load: expected 1 to 10000 percent, not %d", *m.HPALoadPercent)
		},
		simulate: func(c *Simulation, m ScriptMove) { c.simulateLoad(*m.HPALoadPercent) },
	},
	{
		name: "unpin stable", action: rollouts.MoveUnpinStableSelector, execute: (*runner.Executor).RemoveStableSelectorHash,
		help: "removes the hash from the selector of the stable or active Service, as when it is replaced from Git or has " +
			"just become ping or pong",
		simulate: func(c *Simulation, _ ScriptMove) {
			c.note("the script wakes the controller, which by itself takes no notice until its next pass, up to 15 minutes later")
			c.rejectIf(c.manifestSpec.Routing != rollouts.RoutingServices, "no Service tells the versions apart with routing: %s",
				c.manifestSpec.Routing)
		},
	},
	{
		name: "stop controller", refusal: controllerRefusal, action: rollouts.MoveStopController,
		help: "shuts the controller down gracefully; no controller reacts to the following moves",
	},
	{
		name: "kill controller", refusal: controllerRefusal, action: rollouts.MoveKillController,
		help: "terminates the controller immediately; no controller reacts to the following moves",
	},
	{
		name: MoveRestartController, aliases: []string{"start controller"}, refusal: controllerRefusal,
		action: rollouts.MoveReplaceController,
		help:   "stops the controller if it is running, and starts it again",
	},
	{
		name: "controller", example: "controller v1.9.2", arguments: ` [^ ]+`, refusal: controllerRefusal,
		help:  "replaces the controller with that release",
		isSet: func(d MoveArguments) bool { return d.ControllerRelease != "" },
		parse: func(d *MoveArguments, args []string) error {
			if len(args) == 1 { // otherwise the phrase is reported as an unknown move
				d.ControllerRelease = args[0]
			}
			return nil
		},
		format: func(d MoveArguments) string { return "controller " + d.ControllerRelease },
		check: func(m ScriptMove) error {
			return errorIf(scenario.CheckRelease("", m.ControllerRelease) != nil,
				"controller: %q is no version, expected one such as v1.9.2, or directory@v1.9.2", m.ControllerRelease)
		},
		simulate: func(c *Simulation, m ScriptMove) {
			c.do(rollouts.RolloutMove{Kind: rollouts.MoveReplaceController, Version: m.ControllerRelease})
		},
	},
	{
		name: "steps", example: "{steps: [...]}", live: WritesSteps,
		help:     "changes the steps: `{steps: [20, pause forever, 100]}`",
		isSet:    func(d MoveArguments) bool { return d.Steps != nil },
		format:   func(d MoveArguments) string { return "edit steps to " + d.Steps.String() },
		simulate: func(c *Simulation, m ScriptMove) { c.editSteps(*m.Steps) },
	},
	{
		name: "set", example: "{set: {...}}", simulate: (*Simulation).setFields,
		help: "changes `rollbackWindow`, `minPodsPerReplicaSet`, `dynamicStableScale`, `scaleDownDelaySeconds` or " +
			"`abortScaleDownDelaySeconds`: `{set: {rollbackWindow: 3}}`",
		isSet:  func(d MoveArguments) bool { return d.SetFields != nil },
		format: func(d MoveArguments) string { return "set " + d.SetFields.String() },
		check:  func(m ScriptMove) error { return m.SetFields.check() },
	},
}

// patchPaused returns a function that sets spec.paused.
func patchPaused(paused bool) runner.MoveApplierFunc {
	return func(s *runner.Executor, ctx context.Context, ro *v1alpha1.Rollout) error {
		return s.PatchSpec(ctx, ro, map[string]any{"paused": paused})
	}
}

// definitionNamed returns the move with the given name, or an empty definition.
func definitionNamed(name string) *moveDefinition {
	for _, def := range moveTable {
		if def.name == name {
			return def
		}
	}
	return &moveDefinition{}
}

// definition returns the move's entry in moveTable.
func (m ScriptMove) definition() *moveDefinition {
	for _, def := range moveTable {
		if def.isSet != nil && def.isSet(m.MoveArguments) {
			return def
		}
	}
	return definitionNamed(m.Keyword)
}

// dispatch translates a script move into model moves and applies them.
func (c *Simulation) dispatch(move ScriptMove) {
	def := move.definition()
	c.rejectIf(c.Machine().IsSpecPaused() && !def.whilePaused, "the model does not cover this move while spec.paused is set; resume first")
	if def.simulate != nil {
		def.simulate(c, move)
	}
	if def.action != rollouts.MoveNone {
		c.do(rollouts.MoveOfKind(def.action))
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
