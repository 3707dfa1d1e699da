package statescript

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// A Move is one entry of a script. Every move can be made in every state, and may then change nothing.
type Move moves.Move

// A Script is a list of moves.
type Script []Move

// Names of the moves that abort an update, and that hand the objects to the new version of a gate.
const (
	MoveAbort   = string(recording.MoveAbort)
	MoveUpgrade = string(recording.MoveUpgrade)
)

// Names of the other moves that package moves does not have.
const (
	moveProceed           = "proceed"
	moveReady             = "ready"
	movePromote           = "promote"
	moveDelete            = "delete"
	moveDropReplicaSet    = "drop replicaset"
	moveOrphan            = "orphan"
	moveAnalysis          = "analysis"
	moveRestartController = "restart controller"
)

// A performFunc returns once a move's change is recorded. It returns errSkipped if there is nothing to act on.
type performFunc = func(*session, context.Context, Move) error

type moveDefinition struct {
	moves.Syntax[moves.Move]
	perform      performFunc
	needsRollout bool
}

// shared returns a move that is written as in other scenarios. help is empty if it means the same, too.
func shared(name, help string, perform performFunc) moveDefinition {
	i := slices.IndexFunc(moves.Table, func(d *moves.Definition) bool { return d.Name == name })
	out := moveDefinition{Syntax: moves.Table[i].Syntax, perform: perform}
	if help != "" {
		out.Help = help
	}
	return out
}

func keyword(name string, group moves.Group, help string, perform performFunc) moveDefinition {
	return moveDefinition{Syntax: moves.Syntax[moves.Move]{Name: name, Group: group, Help: help}, perform: perform}
}

// withOperand returns d for a move that is followed by text.
func (d moveDefinition) withOperand(example, pattern string) moveDefinition {
	d.Example, d.Pattern = d.Name+" "+example, " "+pattern
	return d
}

func (d moveDefinition) forRollouts() moveDefinition {
	d.needsRollout = true
	d.Help += " (Rollout only)"
	return d
}

func (d moveDefinition) withCheck(check func(moves.Move) error) moveDefinition {
	d.Check = check
	return d
}

var (
	moveTable []moveDefinition
	// Grammar parses and formats the moves.
	Grammar = &moves.Grammar[moves.Move]{Get: moves.Shared.Get, Set: moves.Shared.Set}
)

func init() {
	moveTable = []moveDefinition{
		shared(moves.Create, "creates the objects; the first move", (*session).create),
		keyword(moveProceed, moves.GroupRelease,
			"does what the workload waits for: `ready 1`, `promote` or `wait 1h`", nil),
		shared(moves.Update, "", (*session).update),
		shared(moves.RollBack, "deploys the previous version; `roll back to 1` deploys v1", (*session).rollBack),
		shared(moves.Scale, "", (*session).scale),
		shared(moves.Pause, "", (*session).setPaused),
		shared(moves.Resume, "", (*session).setPaused),
		keyword(movePromote, moves.GroupRelease, "ends a pause", command(argorollouts.Commands.Promote)).forRollouts(),
		keyword("promote full", moves.GroupRelease, "skips the remaining steps",
			command(argorollouts.Commands.PromoteFull)).forRollouts(),
		keyword(MoveAbort, moves.GroupRelease, "aborts the update", command(argorollouts.Commands.Abort)).forRollouts(),
		keyword("retry", moves.GroupRelease, "retries an aborted update", command(argorollouts.Commands.Retry)).
			forRollouts(),
		shared(moves.Patch, "applies a JSON merge patch to the workload, or to the object with that `kind` and "+
			"`metadata.name`",
			(*session).patch).withCheck(checkPatch),
		keyword(moveDelete, moves.GroupRelease, "deletes one of the objects", (*session).delete).
			withOperand("Service/stable", `[A-Za-z.]+/[a-z0-9.-]+`),
		keyword(moveOrphan, moves.GroupRelease, "deletes the workload, but not the objects that it owns",
			(*session).orphan),
		keyword(moveDropReplicaSet, moves.GroupRelease, "deletes the ReplicaSet of the current version",
			(*session).dropReplicaSet),
		keyword("revert", moves.GroupRelease, "undoes the latest `patch`, `delete` or `orphan`", (*session).revert),
		keyword(moveAnalysis, moves.GroupAnalysis,
			"sets the result of later measurements: passes, fails, inconclusive or errors",
			(*session).setResult).withOperand("fails", "("+strings.Join(resultNames(), "|")+")").forRollouts(),
		keyword("terminate", moves.GroupAnalysis, "terminates the running analyses and Experiments",
			(*session).terminate).forRollouts(),
		keyword(moveReady, moves.GroupPod,
			"makes new pods ready one by one, those of the newest version first; also `ready all`",
			(*session).ready).withOperand("1", `([1-9][0-9]{0,3}|all)`),
		shared(moves.Lose, "", (*session).lose),
		shared(moves.Regain, "", (*session).regain),
		shared(moves.Evict, "evicts pods one by one, lost ones first, until a PodDisruptionBudget refuses",
			(*session).evict),
		shared(moves.RestartPods, "", (*session).restartPods),
		shared(moves.Resync, "", (*session).resync),
		keyword(moveRestartController, moves.GroupController, "stops the controller and starts it again",
			(*session).nothingMore).forRollouts(),
		keyword(MoveUpgrade, moves.GroupController,
			"restarts Argo Rollouts, and applies the Rollout's strategy again; in a gate, the new version takes over "+
				"the objects of the old one", (*session).reapply),
		shared(moves.Wait, "advances the timers by whole hours, within seconds", (*session).wait).withCheck(checkWait),
	}
	for i := range moveTable {
		if moveTable[i].Name == moves.Wait {
			moveTable[i].Example = "wait 1h"
		}
		Grammar.Moves = append(Grammar.Moves, &moveTable[i].Syntax)
	}
}

func checkWait(m moves.Move) error {
	d := m.Wait.AsTimeDuration()
	return moves.ErrorIf(d <= 0 || d%time.Hour != 0, "wait: got %s, expected whole hours, such as 1h", d)
}

func checkPatch(m moves.Move) error {
	if Manifest(m.Patch).Kind() == "" {
		return checkContained(m.Patch)
	}
	return Manifest(m.Patch).check()
}

// ParseScript parses moves that are written as phrases.
func ParseScript(phrases ...string) (out Script, err error) {
	for _, phrase := range phrases {
		m, err := Grammar.Parse(phrase)
		if err != nil {
			return nil, err
		}
		out = append(out, Move(m))
	}
	return out, nil
}

func (m Move) definition() moveDefinition { return moveTable[Grammar.Index(moves.Move(m))] }

// Name returns the move's name without its arguments.
func (m Move) Name() string { return m.definition().Name }

// String returns the move as a phrase.
func (m Move) String() string { return Grammar.Format(moves.Move(m)) }

// UnmarshalJSON parses a phrase, or a mapping with exactly one move.
func (m *Move) UnmarshalJSON(text []byte) error {
	return Grammar.Decode(text, (*moves.Move)(m), &m.Arguments)
}

// MarshalJSON encodes the move as a phrase, or as a mapping if it is a patch.
func (m Move) MarshalJSON() ([]byte, error) {
	if m.Patch != nil {
		return json.Marshal(m.Arguments)
	}
	return json.Marshal(m.String())
}

// MappingForm returns the struct from which the JSON schema of a move's mapping form is generated.
func (Move) MappingForm() any { return moves.Arguments{} }

// Phrases implements scenario.MoveList.
func (s Script) Phrases() []string { return lists.Map(s, Move.String) }

// ValueHelp lists one example of each move.
func (Script) ValueHelp() string { return Grammar.Examples() }

// MoveHelp describes each move.
func (Script) MoveHelp() []scenario.MoveHelp { return Grammar.Describe() }

// Certain returns the moves that are a step in any state. The move proceed often has nothing to do.
func (s Script) Certain() Script {
	return lists.Filter(s, func(m Move) bool { return m.Keyword != moveProceed })
}
