package rolloutspec

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/model/rollouts"
)

// isInRollout reports whether the strategy of spec has the field.
func (f *Field) isInRollout(spec *apiSpec) bool {
	return f.isIn(spec.Strategy.Canary != nil, spec.Strategy.BlueGreen != nil)
}

// isInModel reports whether the strategy of m has the field.
func (f *Field) isInModel(m *modelSpec) bool { return f.isIn(m.BlueGreen == nil, m.BlueGreen != nil) }

func (f *Field) isIn(canary, blueGreen bool) bool {
	switch {
	case strings.HasPrefix(f.path, canaryPath):
		return canary
	case strings.HasPrefix(f.path, blueGreenPath):
		return blueGreen
	}
	return true
}

func (f *Field) isEditable() bool { return f.coversEdit != nil }

// pathFor returns the path to write a value to.
func (f *Field) pathFor(value any) string {
	if value == nil {
		return cmp.Or(f.parent, f.path)
	}
	return f.path
}

// plainParamValues returns the values of the parameters that are plain copies of a field of spec.
func plainParamValues(spec *apiSpec) map[string]paramValue {
	out := map[string]paramValue{}
	for i := range fieldTable {
		f := &fieldTable[i]
		if f.unsetParam == nil || !f.isInRollout(spec) {
			continue
		}
		value := f.api.get(spec)
		out[f.param] = newParamValue(f.pathFor(value), cmp.Or(value, f.unsetParam), value != nil)
	}
	return out
}

// ReadFixedFields copies the fields that a script cannot change from spec to m, which must have the same
// strategy. The others reach the model through parameters.
func ReadFixedFields(m *rollouts.Spec, spec *v1alpha1.RolloutSpec) {
	for i := range fieldTable {
		if f := &fieldTable[i]; !f.isEditable() && f.isInRollout(spec) {
			f.model.set(m, f.api.get(spec))
		}
	}
}

// WriteFixedFields copies the fields that a script cannot change from m to spec, which must have the same
// strategy. It skips those that are unset in m.
func WriteFixedFields(spec *v1alpha1.RolloutSpec, m *rollouts.Spec) {
	for i := range fieldTable {
		f := &fieldTable[i]
		if f.isEditable() || !f.isInRollout(spec) {
			continue
		}
		if value := f.model.get(m); value != nil {
			f.api.set(spec, value)
		}
	}
}

// WriteEditableFields copies the fields that a script can change from m to spec.
func WriteEditableFields(spec *v1alpha1.RolloutSpec, m *rollouts.Spec) {
	for i := range fieldTable {
		if f := &fieldTable[i]; f.isEditable() && f.isInRollout(spec) {
			f.api.set(spec, f.model.get(m))
		}
	}
	if c := spec.Strategy.Canary; c != nil && (c.TrafficRouting == nil || c.DynamicStableScale) {
		c.ScaleDownDelaySeconds = nil // the controller's validation rejects a delay in these cases
	}
}

// CopyFields copies the fields that the model simulates, for each strategy that both specs have.
func CopyFields(to, from *v1alpha1.RolloutSpec) {
	for i := range fieldTable {
		if f := &fieldTable[i]; f.isInRollout(to) && f.isInRollout(from) {
			f.api.set(to, f.api.get(from))
		}
	}
}

// A FieldValue is the value that a scenario gives to a field of the Rollout.
type FieldValue struct {
	// Param is the parameter that determines the value.
	Param, Path string
	// Value is nil for unset. Default is what the controller uses then.
	Value, Default any
}

// FieldValues returns the values in m of all fields that its strategy has.
func FieldValues(m *rollouts.Spec) (out []FieldValue) {
	for i := range fieldTable {
		f := &fieldTable[i]
		switch {
		case !f.isInModel(m):
		case f.excludedBy != nil && f.excludedBy(m) != "":
			out = append(out, FieldValue{Param: f.excludedBy(m), Path: f.path})
		default:
			value := f.model.get(m)
			out = append(out, FieldValue{Param: f.param, Path: f.pathFor(value), Value: value, Default: f.byDefault})
		}
	}
	return out
}

// MissingFields returns the fields that are unset in m and that can change the outcome of any script.
func MissingFields(m *rollouts.Spec) (out []FieldValue) {
	for i := range fieldTable {
		if f := &fieldTable[i]; f.alwaysMatters && (!f.isInModel(m) || f.model.get(m) == nil) {
			out = append(out, FieldValue{Param: f.param, Path: f.path})
		}
	}
	return out
}

// ParamEdits holds new values of editable fields by parameter name. A negative number unsets a field.
type ParamEdits map[string]any

// ApplyToModel writes the edits into m.
func (e ParamEdits) ApplyToModel(m *rollouts.Spec) {
	for i := range fieldTable {
		f := &fieldTable[i]
		raw, isGiven := e[f.param]
		if !isGiven || !f.isEditable() {
			continue
		}
		value := toFieldValue(raw)
		if n, _ := value.(int); n < 0 {
			value = nil
		}
		f.model.set(m, value)
	}
}

// ApplyToRollout writes the edits into spec.
func (e ParamEdits) ApplyToRollout(spec *v1alpha1.RolloutSpec) {
	var edited modelSpec // it knows which values stand for unset
	e.ApplyToModel(&edited)
	for i := range fieldTable {
		f := &fieldTable[i]
		if _, isGiven := e[f.param]; isGiven && f.isEditable() && f.isInRollout(spec) {
			f.api.set(spec, f.model.get(&edited))
		}
	}
}

// toFieldValue turns a whole JSON number of any Go type into an int. It returns other values unchanged.
func toFieldValue(raw any) any {
	var n int
	text, err := json.Marshal(raw)
	if raw == nil || err != nil || json.Unmarshal(text, &n) != nil {
		return raw
	}
	return n
}

// EditableField returns the field at a path if a script can change it, or else nil. A field that both
// strategies have is found only under the strategy of m.
func EditableField(m *rollouts.Spec, path string) *Field {
	i := slices.IndexFunc(fieldTable, func(f Field) bool { return f.isEditable() && (path == f.path || path == f.parent) })
	if i < 0 {
		return nil
	}
	found := &fieldTable[i]
	if !found.isInModel(m) && slices.ContainsFunc(fieldTable, func(f Field) bool { return f.param == found.param && f.isInModel(m) }) {
		return nil
	}
	return found
}

// CoversEdit reports whether the model can follow a change of an editable field to a JSON value. A nil
// value removes the field.
func (f *Field) CoversEdit(m *rollouts.Spec, raw any) bool {
	return f.isInModel(m) && f.coversEdit(m, toFieldValue(raw))
}

// Edit writes a JSON value into m, or its stand-in if the model does not cover the change.
func (f *Field) Edit(m *rollouts.Spec, raw any) {
	value := toFieldValue(raw)
	if f.standIn != nil && !f.CoversEdit(m, raw) {
		value = f.standIn(m, value)
	}
	f.model.set(m, value)
}
