package livedrill

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// These are the paths of the Rollout fields that a drill can change.
var (
	templateField = []string{"spec", "template"}
	stepsField    = []string{"spec", "strategy", "canary", "steps"}
	replicasField = []string{"spec", "replicas"}
)

// moveScope describes which resource and field a move writes, and the access tier that the trust file
// must grant for that.
type moveScope struct {
	tier trust.Tier
	// resource is the patched resource, or "" if the move patches nothing.
	resource string
	// field is the path of the changed spec field, if any.
	field []string
}

// scopeOf returns what a move writes. It fails for moves that work only on clusters managed by
// Reckon.
func scopeOf(m rolloutscript.ScriptMove) (moveScope, error) {
	effect, err := m.WriteTarget()
	if err != nil {
		return moveScope{}, err
	}
	if effect == moves.WritesEvictions && m.PerformedBy != "" {
		return moveScope{}, fmt.Errorf("%s: Reckon cannot wait for another client's evictions; remove \"by %s\"", m, m.PerformedBy)
	}
	if m.PerformedBy != "" {
		effect = moves.WritesNothing
	}
	return scopes[effect], nil
}

var scopes = map[moves.WriteTarget]moveScope{
	moves.WritesNothing:   {tier: trust.TierWatch},
	moves.WritesStatus:    {tier: trust.TierStatus, resource: recording.ResourceRollouts + "/status"},
	moves.WritesTemplate:  {trust.TierTemplate, recording.ResourceRollouts, templateField},
	moves.WritesSteps:     {trust.TierTemplate, recording.ResourceRollouts, stepsField},
	moves.WritesReplicas:  {trust.TierTemplate, recording.ResourceRollouts, replicasField},
	moves.WritesEvictions: {tier: trust.TierEvict},
}

// changesSpec reports whether Reckon itself changes the Rollout's spec in s.
func changesSpec(s rolloutscript.Script) bool {
	return slices.ContainsFunc(s, func(m rolloutscript.ScriptMove) bool {
		r, _ := scopeOf(m) // RequiredTier has already rejected unsupported moves.
		return r.field != nil
	})
}

// skippedWhenIdle reports whether the drill skips the move m if the Rollout has no update in progress.
// That applies to a full promotion, for which `kubectl argo rollouts` would send nothing either.
func skippedWhenIdle(m rolloutscript.ScriptMove) bool {
	return m.Keyword == rolloutscript.MovePromoteFull && m.PerformedBy == "" && !m.WithoutWaiting
}

// instruction returns the text that asks the user to make a move themselves. It is used for moves that
// the script marks "by git" or "by you".
func instruction(m rolloutscript.ScriptMove) string {
	var change string
	switch {
	case m.Keyword == moves.Update:
		change = "change the pod template, for example by adding an annotation"
	case m.Keyword == moves.RollBack && m.RollbackRevision == 0:
		change = "revert the last change of the pod template"
	case m.Keyword == rolloutscript.MoveDropLastWeight:
		change = "remove the last setWeight from the steps"
	default:
		change = rolloutscript.ScriptMove{Keyword: m.Keyword, RollbackRevision: m.RollbackRevision,
			MoveArguments: rolloutscript.MoveArguments{Arguments: moves.Arguments{ScaleTo: m.ScaleTo, Wait: m.Wait}, Steps: m.Steps}}.String()
	}
	if m.PerformedBy == "git" {
		change += ", then commit and sync"
	}
	return change
}

// ErrNoSetWeightStep means that the Rollout has no setWeight step to remove.
var ErrNoSetWeightStep = errors.New("the Rollout has no step that sets a weight")

// stepsAfter returns the Rollout's canary steps after the move m, given the current steps now. The
// move either replaces all steps or removes the last setWeight step.
func stepsAfter(m rolloutscript.ScriptMove, now []any) ([]any, error) {
	if m.Steps != nil {
		raw, err := json.Marshal(runner.ToCanarySteps(m.Steps.ModelSteps()))
		if err != nil {
			return nil, err
		}
		out := []any{}
		return out, json.Unmarshal(raw, &out)
	}
	for i := len(now) - 1; i >= 0; i-- {
		if step, ok := now[i].(map[string]any); ok && step["setWeight"] != nil {
			return slices.Concat(now[:i], now[i+1:]), nil
		}
	}
	return nil, ErrNoSetWeightStep
}

// drillAnnotation is added to the pod template to trigger an update without changing the
// containers.
const drillAnnotation = "reckon.dev/drill"

// updated sets drillAnnotation in a pod template and returns the template.
func updated(template map[string]any, id string) map[string]any {
	ensureMap(ensureMap(template, "metadata"), "annotations")[drillAnnotation] = id
	return template
}

// undone removes the hash label from a ReplicaSet's pod template, as `kubectl argo rollouts undo`
// does, and returns the template.
func undone(template map[string]any) map[string]any {
	delete(ensureMap(ensureMap(template, "metadata"), "labels"), v1alpha1.DefaultRolloutUniqueLabelKey)
	return template
}

// ensureMap returns the map at field, creating it if needed.
func ensureMap(of map[string]any, field string) map[string]any {
	if out, ok := of[field].(map[string]any); ok {
		return out
	}
	out := map[string]any{}
	of[field] = out
	return out
}

// pointer returns the JSON pointer for a field path.
func pointer(field []string) string { return "/" + strings.Join(field, "/") }
