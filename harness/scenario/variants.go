package scenario

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"

	"reckon.dev/reckon/harness/judge"
)

// FindDecisiveParams returns the changes to a single parameter that would make a safe prediction
// unsafe or the reverse. now is the prediction for the unchanged parameters. It skips invalid
// values, and values with which more of the scripted actions have no effect, because skipping an
// action does not make it safe.
func FindDecisiveParams(s Scenario, params any, in PredictionInput, now judge.Prediction) []judge.DecisiveParam {
	tried := SingleParamVariants(s.Defaults(), params)
	found := make([][]judge.DecisiveParam, len(tried))
	var all sync.WaitGroup
	for i, v := range tried {
		all.Go(func() {
			if p, err := Evaluate(s, v.Params, in); err == nil && p.NoOpMoves <= now.NoOpMoves {
				found[i] = v.flippedGuards(now.Guards, p.Guards)
			}
		})
	}
	all.Wait()
	var out []judge.DecisiveParam
	for _, g := range now.Guards {
		reported := map[string]bool{} // report one value per parameter
		for _, t := range slices.Concat(found...) {
			if t.Guard == g.ID && !reported[t.Param] {
				reported[t.Param] = true
				out = append(out, t)
			}
		}
	}
	return out
}

// A Variant is a copy of Params in which the parameter Name was changed from OldValue to NewValue.
type Variant struct {
	Name, OldValue, NewValue string
	Params                   any
}

// IsValid reports whether s accepts the variant's parameters.
func (v Variant) IsValid(s Scenario, versions map[string]string) bool {
	return CheckBounds(v.Params) == nil && s.Check(v.Params, versions) == nil
}

// flippedGuards returns the guards that are safe in only one of the two predictions.
func (v Variant) flippedGuards(now, then []judge.Guard) []judge.DecisiveParam {
	var out []judge.DecisiveParam
	for _, g := range now {
		i := slices.IndexFunc(then, func(other judge.Guard) bool { return other.ID == g.ID })
		if i < 0 || g.PredictedWorst == nil || then[i].PredictedWorst == nil {
			continue
		}
		worst := *then[i].PredictedWorst
		if safe := !then[i].IsPredictedUnsafe(); safe == g.IsPredictedUnsafe() {
			out = append(out, judge.DecisiveParam{Guard: g.ID, Param: v.Name, Current: v.OldValue,
				Alternative: v.NewValue, Worst: worst, SafeWithAlternative: safe})
		}
	}
	return out
}

// SingleParamVariants returns copies of params that each differ in one parameter. It does not vary derived
// fields. It also keeps fields tagged "asked", such as the list of moves, because they define what
// is being tested.
func SingleParamVariants(defaults, params any) []Variant {
	value, defaultValue := reflect.Indirect(reflect.ValueOf(params)), reflect.Indirect(reflect.ValueOf(defaults))
	var out []Variant
	for _, f := range fields(value.Type()) {
		if f.Tag.Get("derived") != "" || f.Tag.Get("asked") != "" {
			continue
		}
		now := value.FieldByIndex(f.Index)
		seen := []string{formatValue(now)}
		for _, other := range candidateValues(f, now, defaultValue.FieldByIndex(f.Index)) {
			text := formatValue(other)
			if slices.Contains(seen, text) {
				continue
			}
			seen = append(seen, text)
			changed := reflect.New(value.Type())
			changed.Elem().Set(value)
			changed.Elem().FieldByIndex(f.Index).Set(other)
			out = append(out, Variant{fieldName(f), seen[0], text, changed.Interface()})
		}
	}
	return out
}

// candidateValues returns the values to try for a field. For a list, these are the list without
// each element. For other types, they are the default, the "unset" value, the opposite boolean,
// every enum value, and the adjacent integers.
func candidateValues(f reflect.StructField, now, defaultValue reflect.Value) []reflect.Value {
	var texts []string
	unset := f.Tag.Get("unset")
	switch {
	case f.Type.Kind() == reflect.Bool:
		texts = []string{fmt.Sprint(!now.Bool())}
	case f.Tag.Get("enum") != "":
		for word := range strings.SplitSeq(f.Tag.Get("enum"), ",") {
			texts = append(texts, fmt.Sprintf("%q", word))
		}
	case f.Type.Kind() == reflect.Int && fmt.Sprint(now.Int()) != unset:
		texts = []string{unset, fmt.Sprint(now.Int() - 1), fmt.Sprint(now.Int() + 1)}
	case f.Type.Kind() == reflect.Slice:
		return withoutEachElement(now)
	}
	out := []reflect.Value{defaultValue}
	for _, text := range texts {
		if v := reflect.New(f.Type); json.Unmarshal([]byte(text), v.Interface()) == nil {
			out = append(out, v.Elem())
		}
	}
	return out
}

// withoutEachElement returns copies of list with one element removed, starting with the last.
func withoutEachElement(list reflect.Value) []reflect.Value {
	var out []reflect.Value
	for i := list.Len() - 1; i >= 0; i-- {
		less := reflect.MakeSlice(list.Type(), 0, list.Len())
		out = append(out, reflect.AppendSlice(reflect.AppendSlice(less, list.Slice(0, i)), list.Slice(i+1, list.Len())))
	}
	return out
}

// NonDefaultSettings returns NAME=VALUE for each parameter that differs from its default, in the
// shortest form that --set accepts.
func NonDefaultSettings(defaults, params any) []string {
	from, value := reflect.Indirect(reflect.ValueOf(defaults)), reflect.Indirect(reflect.ValueOf(params))
	var out []string
	for _, f := range fields(value.Type()) {
		now := formatValue(value.FieldByIndex(f.Index))
		if f.Tag.Get("derived") == "" && now != formatValue(from.FieldByIndex(f.Index)) {
			out = append(out, fieldName(f)+"="+now)
		}
	}
	return out
}

// formatValue formats v for --set, using its String method if it has one.
func formatValue(v reflect.Value) string {
	if short, ok := v.Interface().(fmt.Stringer); ok && (v.Kind() != reflect.Pointer || !v.IsNil()) {
		return short.String()
	}
	text, err := json.Marshal(v.Interface())
	if err != nil {
		return "?"
	}
	return unquoteWord(string(text))
}
