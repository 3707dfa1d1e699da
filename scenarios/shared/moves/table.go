package moves

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
)

// Names of the shared moves, as users write them.
const (
	Create         = "create"
	CreateBeside   = "create beside deployment"
	Update         = "update"
	BadUpdate      = "bad update"
	RollBack       = "roll back"
	Scale          = "scale"
	UpdateAndScale = "update and scale"
	Apply          = "apply"
	ApplyAgain     = "apply again"
	Patch          = "patch"
	Pause          = "pause"
	Resume         = "resume"
	RestartPods    = "restart pods"
	Lose           = "lose"
	Regain         = "regain"
	Break          = "break"
	Partition      = "partition"
	DeletePod      = "delete"
	Wait           = "wait"
	Resync         = "resync"
)

// WriteTarget identifies the part of the workload that a move writes on an existing cluster.
type WriteTarget int

// The effects of a move on an existing cluster.
const (
	NotOnExistingCluster WriteTarget = iota
	WritesNothing
	WritesStatus
	WritesTemplate
	WritesSteps
	WritesReplicas
	WritesEvictions
)

// Definition defines a shared move.
type Definition struct {
	Syntax[Move]
	// Kinds lists the workload kinds that support the move. Nil means all.
	Kinds []recording.WorkloadKind
	// Needs is the capability that the cluster must have, if any.
	Needs cluster.Capability
	// Writes is what the move writes on an existing cluster. The zero value forbids the move there,
	// and Refusal optionally gives the reason.
	Writes  WriteTarget
	Refusal string
	// OnlyArms means that the move changes nothing until the controller next acts, so no wait follows it.
	OnlyArms bool
	// Perform makes the move. It returns once the change is visible in the API, and does not wait
	// for the controller.
	Perform func(*Target, context.Context, Move) error
}

// Supports reports whether the move can be made on a workload of the kind.
func (d *Definition) Supports(kind recording.WorkloadKind) bool {
	return d.Kinds == nil || slices.Contains(d.Kinds, kind)
}

// MaxReplicas is the largest replica count that a script may scale to.
const MaxReplicas = 5000

const (
	loseExample     = "lose 3 canary"
	podsPattern     = `( [0-9]+( ?%)?)?( (pods?|of))* (canary|stable)( pods?)?`
	numberPattern   = ` [0-9]{1,9}`
	podsRefusal     = "Reckon cannot control pod readiness on an existing cluster"
	manifestRefusal = "Reckon has no manifest to apply on an existing cluster; list each change in the script, " +
		"with the suffix \"by git\" if a GitOps tool applies it"
)

var (
	pausableKinds   = []recording.WorkloadKind{recording.KindRollout, recording.KindDeployment}
	statefulSetOnly = []recording.WorkloadKind{recording.KindStatefulSet}
)

// Table defines the shared moves, in the order of the help. Run `make pages` after changing it.
var Table = []*Definition{
	{
		Syntax:  Syntax[Move]{Name: Create, Group: GroupRelease, Help: "creates the workload for the first time; only as the first move"},
		Perform: (*Target).create,
	},
	{
		Syntax: Syntax[Move]{Name: CreateBeside, Group: GroupRelease, Aliases: []string{"create beside Deployment"},
			Help: "like `create`, while a Deployment with the same selector, or the one in `workloadRef`, is running"},
		Perform: (*Target).create,
	},
	{
		Syntax: Syntax[Move]{Name: Update, Group: GroupRelease, Help: "deploys the next version: v2, then v3"},
		Writes: WritesTemplate, Perform: (*Target).update,
	},
	{
		Syntax: Syntax[Move]{Name: BadUpdate, Group: GroupRelease, Help: "deploys the next version, whose pods never become ready"},
		Needs:  cluster.CapabilityScriptedReadiness, Refusal: podsRefusal, Perform: (*Target).update,
	},
	{
		Syntax: Syntax[Move]{Name: RollBack, Group: GroupRelease, Aliases: []string{"rollback", "undo"}, Pattern: ` to [0-9]+`,
			Help: "deploys the previous revision; also `roll back to 3`"},
		Writes: WritesTemplate, Perform: (*Target).rollBack,
	},
	{
		Syntax: Syntax[Move]{Name: Scale, Group: GroupRelease, Example: "scale 20", Pattern: `( to)? [0-9]+( ?%)?`,
			Help:  "changes `spec.replicas`; also `scale 150%` of the current count (rounded up)",
			IsSet: func(m *Move) bool { return m.ScaleTo != nil || m.ScalePercent != nil },
			Parse: func(m *Move, args []string) error {
				if len(args) == 1 && strings.HasSuffix(args[0], "%") {
					return ParseNumber(&m.ScalePercent, args)
				}
				return ParseNumber(&m.ScaleTo, args)
			},
			Format: func(m Move) string {
				if m.ScalePercent != nil {
					return fmt.Sprintf("scale %d%%", *m.ScalePercent)
				}
				return fmt.Sprintf("scale %d", *m.ScaleTo)
			},
			Check: func(m Move) error {
				if p := m.ScalePercent; p != nil {
					return ErrorIf(*p < 0 || *p > 1000, "scale: %d%% is out of range, expected 0 to 1000%%", *p)
				}
				return checkReplicas(Scale, *m.ScaleTo)
			}},
		Writes: WritesReplicas, Perform: (*Target).scale,
	},
	{
		Syntax: Syntax[Move]{Name: UpdateAndScale, Group: GroupRelease, Example: UpdateAndScale + " 2", Pattern: `( to)? [0-9]+`,
			Help:  "deploys the next version and changes `spec.replicas` in one write, as a sync does",
			IsSet: func(m *Move) bool { return m.UpdateAndScaleTo != nil },
			Parse: func(m *Move, args []string) error {
				return cmp.Or(ParseNumber(&m.UpdateAndScaleTo, args),
					ErrorIf(strings.Contains(strings.Join(args, ""), "%"), "expected a replica count, not a percentage"))
			},
			Format: func(m Move) string { return fmt.Sprintf("%s %d", UpdateAndScale, *m.UpdateAndScaleTo) },
			Check:  func(m Move) error { return checkReplicas(UpdateAndScale, *m.UpdateAndScaleTo) }},
		Perform: (*Target).update,
	},
	{
		Syntax: Syntax[Move]{Name: Apply, Group: GroupRelease, Example: "apply ../after", Pattern: ` .+`,
			Help: "applies another manifest, overlay or chart, as `kubectl apply` does"},
		Refusal: manifestRefusal, Perform: (*Target).applyManifest,
	},
	{
		Syntax:  Syntax[Move]{Name: ApplyAgain, Group: GroupRelease, Help: "reapplies the workload's manifest as of the last update or apply"},
		Refusal: manifestRefusal, Perform: (*Target).applyAgain,
	},
	{
		Syntax: Syntax[Move]{Name: Patch, Group: GroupRelease, Example: "{patch: {spec: {...}}}",
			Help:   "changes any fields in one write; add `kind` and `metadata.name` to change another object",
			IsSet:  func(m *Move) bool { return m.Patch != nil },
			Format: func(m Move) string { return describePatch(m.Patch) },
			Check:  func(m Move) error { return checkPatch(m.Patch) }},
		Perform: (*Target).patch,
	},
	{
		Syntax: Syntax[Move]{Name: Pause, Group: GroupRelease, Help: "sets `spec.paused`"},
		Kinds:  pausableKinds, Perform: (*Target).setPaused,
	},
	{
		Syntax: Syntax[Move]{Name: Resume, Group: GroupRelease, Help: "clears `spec.paused`"},
		Kinds:  pausableKinds, Perform: (*Target).setPaused,
	},
	{
		Syntax:  Syntax[Move]{Name: RestartPods, Group: GroupPod, Aliases: []string{"restart"}, Help: "restarts all pods"},
		Perform: (*Target).restartPods,
	},
	{
		Syntax: Syntax[Move]{Name: Lose, Group: GroupPod, Example: loseExample, Pattern: podsPattern,
			Help:   "makes pods unready, one by one; also `lose 80% stable` (rounded up)",
			IsSet:  func(m *Move) bool { return m.MakeUnready != nil },
			Parse:  func(m *Move, args []string) error { return parsePods(&m.MakeUnready, args) },
			Format: func(m Move) string { return "lose " + m.MakeUnready.String() },
			Check: func(m Move) error {
				return cmp.Or(m.MakeUnready.check(), ErrorIf(m.MakeUnready.Count < 1 && m.MakeUnready.Percent == 0,
					"the \"lose\" action must make at least 1 pod unready, as in %q", loseExample))
			}},
		Needs: cluster.CapabilityScriptedReadiness, Refusal: podsRefusal, Perform: (*Target).lose,
	},
	{
		Syntax: Syntax[Move]{Name: Regain, Group: GroupPod, Example: "regain canary", Pattern: podsPattern,
			Help:   "restores lost pods; accepts a count or percentage",
			IsSet:  func(m *Move) bool { return m.MakeReadyAgain != nil },
			Parse:  func(m *Move, args []string) error { return parsePods(&m.MakeReadyAgain, args) },
			Format: func(m Move) string { return "regain " + m.MakeReadyAgain.String() },
			Check: func(m Move) error {
				return cmp.Or(m.MakeReadyAgain.check(), ErrorIf(m.MakeReadyAgain.Count < 0,
					"the \"regain\" action (make pods ready again) needs a pod count of 0 or more, got %d", m.MakeReadyAgain.Count))
			}},
		Needs: cluster.CapabilityScriptedReadiness, Refusal: podsRefusal, Perform: (*Target).regain,
	},
	{
		Syntax: Syntax[Move]{Name: Break, Group: GroupPod, Help: "makes the current version's pods unready for good, including later ones"},
		Needs:  cluster.CapabilityScriptedReadiness, Refusal: podsRefusal, Perform: (*Target).breakPods,
	},
	evictMove, loadMove,
	drainNodeMove, uncordonNodeMove, loseNodeMove, regainNodeMove, reclaimNodeMove, loseZoneMove, regainZoneMove,
	{
		Syntax: Syntax[Move]{Name: Partition, Group: GroupRelease, Example: "partition 2", Pattern: numberPattern, Help: "sets the rolling update's partition"},
		Kinds:  statefulSetOnly, Perform: (*Target).partition,
	},
	{
		Syntax: Syntax[Move]{Name: DeletePod, Group: GroupPod, Example: "delete 0", Pattern: numberPattern, Help: "deletes the pod with that ordinal"},
		Kinds:  statefulSetOnly, Perform: (*Target).deletePod,
	},
	{
		Syntax:  Syntax[Move]{Name: Resync, Group: GroupController, Help: "changes a label of the workload, so that the controller reconciles it as its periodic resync would"},
		Perform: (*Target).resync,
	},
	{
		Syntax: Syntax[Move]{Name: Wait, Group: GroupTiming, Example: "wait 30s", Pattern: ` [0-9a-zµ.]+`, Help: "lets time pass",
			IsSet: func(m *Move) bool { return m.Wait != nil },
			Parse: func(m *Move, args []string) error {
				m.Wait = new(scenario.Duration)
				return m.Wait.UnmarshalText([]byte(strings.Join(args, "")))
			},
			Format: func(m Move) string { return "wait " + m.Wait.String() }},
		Writes: WritesNothing,
		Perform: func(t *Target, ctx context.Context, m Move) error {
			return t.Driver.Sleep(ctx, m.Wait.AsTimeDuration())
		},
	},
}

// Shared is the grammar of the moves in Table.
var Shared = &Grammar[Move]{Get: func(m *Move) Move { return *m }, Set: func(m *Move, to Move) { *m = to }}

func init() {
	Table = slices.Concat(Table, syncMoves, meshMoves, selfHealMoves, apiFaultMoves)
	for _, d := range Table {
		Shared.Moves = append(Shared.Moves, &d.Syntax)
	}
}

func checkReplicas(move string, replicas int) error {
	return ErrorIf(replicas < 0 || replicas > MaxReplicas, "%s: %d replicas is out of range, expected 0 to %d", move, replicas, MaxReplicas)
}
