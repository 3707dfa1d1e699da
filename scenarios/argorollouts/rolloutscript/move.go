package rolloutscript

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// ScriptMove is one entry of a user-written script: a moves.Move, or a move that only Rollouts have.
type ScriptMove struct {
	Keyword string
	// RollbackRevision is the rollback target. 0 means the previous revision.
	RollbackRevision int
	// AnalysisPosition selects the analysis that the move ends. It is optional.
	AnalysisPosition rollouts.AnalysisPosition
	MoveArguments
}

// MoveArguments adds the arguments of the moves that only Rollouts have to the shared ones.
type MoveArguments struct {
	moves.Arguments
	Steps     *rolloutspec.Steps `json:"steps,omitempty"`
	SetFields *SpecEdits         `json:"set,omitempty"`
	// ControllerRelease is the release that replaces the running controller.
	ControllerRelease string `json:"controller,omitempty"`
	// UntilWeight modifies the previous move: the next move starts as soon as the canary has this
	// percentage of the traffic.
	UntilWeight *int `json:"until,omitempty"`
	// UntilLastWeight is set for "until last weight". Script.Phases then takes the weight from the steps.
	UntilLastWeight bool `json:"-"`
}

// MoveWith returns the shared move that has the given arguments, such as "scale 20".
func MoveWith(arguments moves.Arguments) ScriptMove {
	return ScriptMove{MoveArguments: MoveArguments{Arguments: arguments}}
}

// UntilWeight returns the move that starts the next one at a canary weight.
func UntilWeight(weight int) ScriptMove {
	return ScriptMove{MoveArguments: MoveArguments{UntilWeight: &weight}}
}

// UntilLastWeight returns the move "until last weight".
func UntilLastWeight() ScriptMove {
	return ScriptMove{MoveArguments: MoveArguments{UntilWeight: new(0), UntilLastWeight: true}}
}

// ScriptOf returns the script of the moves with the given keywords.
func ScriptOf(keywords ...string) Script {
	return lists.Map(keywords, func(keyword string) ScriptMove { return ScriptMove{Keyword: keyword} })
}

// Then returns a copy of the script that ends with the moves with the given keywords.
func (s Script) Then(keywords ...string) Script { return slices.Concat(s, ScriptOf(keywords...)) }

// YAML returns the script as the value of --set, such as "[update, abort]".
func (s Script) YAML() string { return "[" + strings.Join(lists.Map(s, ScriptMove.yaml), ", ") + "]" }

// yaml returns the move as a phrase, or as a mapping if it is a patch, whose phrase only describes it.
func (m ScriptMove) yaml() string {
	if m.Patch == nil {
		return m.String()
	}
	text, _ := json.Marshal(m.Arguments) // a patch holds only JSON values
	return string(text)
}

// shared returns the part of the move that all workload kinds have.
func (m ScriptMove) shared() moves.Move {
	return moves.Move{Keyword: m.Keyword, RollbackRevision: m.RollbackRevision, Arguments: m.Arguments}
}

func (s Script) shared() moves.Script { return lists.Map(s, ScriptMove.shared) }

// CheckDurations implements scenario.DurationChecker.
func (s Script) CheckDurations() error {
	for i, m := range s {
		if err := moves.CheckDuration(i, moves.Wait, m.Wait); err != nil {
			return err
		}
		if m.Steps == nil {
			continue
		}
		for _, step := range *m.Steps {
			if step.Pause == nil || step.Pause.Duration == nil {
				continue
			}
			if err := moves.CheckDuration(i, "pause", &step.Pause.Duration.Duration); err != nil {
				return err
			}
		}
	}
	return nil
}

// Grammar parses and formats the moves of moveTable.
var Grammar = &moves.Grammar[ScriptMove]{
	Get: func(m *ScriptMove) moves.Move { return m.shared() },
	Set: func(m *ScriptMove, to moves.Move) {
		m.Keyword, m.RollbackRevision, m.Arguments = to.Keyword, to.RollbackRevision, to.Arguments
	},
}

// ValueHelp lists one example of each move, for the help of a parameter of this type.
func (Script) ValueHelp() string { return Grammar.Examples() }

// MoveHelp describes each move.
func (Script) MoveHelp() []scenario.MoveHelp { return Grammar.Describe() }

// MappingForm returns the struct from which the JSON schema of a move's YAML mapping form is generated.
func (ScriptMove) MappingForm() any { return MoveArguments{} }

// UnmarshalJSON parses a keyword, a phrase such as "scale 20", or a mapping with exactly one move.
func (m *ScriptMove) UnmarshalJSON(text []byte) (err error) {
	var phrase string
	if json.Unmarshal(text, &phrase) != nil {
		return Grammar.Decode(text, m, &m.MoveArguments)
	}
	position, phrase := cutAnalysisPosition(strings.Join(strings.Fields(phrase), " "))
	*m, err = Grammar.Parse(phrase)
	m.AnalysisPosition = position
	return err
}

// MarshalJSON encodes the move as a phrase, or as a mapping if it has no phrase form.
func (m ScriptMove) MarshalJSON() ([]byte, error) {
	if m.definition().IsMappingOnly() {
		return json.Marshal(m.MoveArguments)
	}
	return json.Marshal(m.String())
}

// String returns the move as a phrase.
func (m ScriptMove) String() string {
	if m.AnalysisPosition != "" {
		return string(m.AnalysisPosition) + " " + Grammar.Format(m)
	}
	return Grammar.Format(m)
}

// definition returns the move's entry in moveTable, or an empty one.
func (m ScriptMove) definition() *moveDefinition {
	if i := Grammar.Index(m); i >= 0 {
		return moveTable[i]
	}
	return &moveDefinition{}
}

// affectsController reports whether the move stops or starts the controller.
func (m ScriptMove) affectsController() bool { return m.definition().refusal == controllerRefusal }

// Action returns the kind of simulated action that the move triggers, such as an abort, or MoveNone if
// it has no single one.
func (m ScriptMove) Action() rollouts.MoveKind { return m.definition().action }

// WriteTarget returns what the move writes on an existing cluster, or an error if it is not allowed
// there.
func (m ScriptMove) WriteTarget() (moves.WriteTarget, error) {
	def := m.definition()
	if m.ScalePercent != nil {
		return moves.NotOnExistingCluster, fmt.Errorf("%s: on an existing cluster, specify the number of replicas", m)
	}
	return def.live, moves.ErrorIf(def.live == moves.NotOnExistingCluster, "%s: %s", m,
		cmp.Or(def.refusal, "this script action works only on clusters that Reckon creates; omit --context"))
}
