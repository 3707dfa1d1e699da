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

// Turns finds the parameters on which hangs whether guards are safe. It asks the model
// again with one parameter at a time at other values, those that the scenario refuses
// left out, and those with which more of a script is in vain: what does not happen is not
// made safe. now is what it predicts as things are.
func Turns(s Scenario, in Input, now judge.Prediction) []judge.Turn {
	tried := Variants(s.Defaults(), in.Params)
	found := make([][]judge.Turn, len(tried))
	var all sync.WaitGroup
	for i, v := range tried {
		all.Go(func() {
			with := in
			with.Params = v.Params
			if p, err := Ask(s, with); err == nil && p.InVain <= now.InVain {
				found[i] = v.turns(now.Guards, p.Guards)
			}
		})
	}
	all.Wait()
	var out []judge.Turn
	for _, g := range now.Guards {
		said := map[string]bool{} // one value of a parameter is enough
		for _, t := range slices.Concat(found...) {
			if t.Guard == g.ID && !said[t.Param] {
				said[t.Param] = true
				out = append(out, t)
			}
		}
	}
	return out
}

// A Variant is parameters of which one, Name, is Then and was Now.
type Variant struct {
	Name, Now, Then string
	Params          any
}

// Accepted says whether a scenario takes the parameters.
func (v Variant) Accepted(s Scenario, versions map[string]string) bool {
	return CheckBounds(v.Params) == nil && s.Check(v.Params, versions) == nil
}

// turns are the guards whose answer is another one.
func (v Variant) turns(now, then []judge.Guard) []judge.Turn {
	var out []judge.Turn
	for _, g := range now {
		i := slices.IndexFunc(then, func(other judge.Guard) bool { return other.ID == g.ID })
		if i < 0 || g.Expected == nil || then[i].Expected == nil {
			continue
		}
		worst := *then[i].Expected
		if safe := worst <= then[i].Limit; safe != (*g.Expected <= g.Limit) {
			out = append(out, judge.Turn{Guard: g.ID, Param: v.Name, Now: v.Now, Then: v.Then, Worst: worst, Safe: safe})
		}
	}
	return out
}

// Variants are parameters with one of them at other values. They leave out what is derived,
// and what is the question itself, as a script.
func Variants(defaults, params any) []Variant {
	value, usual := reflect.Indirect(reflect.ValueOf(params)), reflect.Indirect(reflect.ValueOf(defaults))
	var out []Variant
	for _, f := range fields(value.Type()) {
		if f.Tag.Get("derived") != "" || f.Tag.Get("asked") != "" {
			continue
		}
		now := value.FieldByIndex(f.Index)
		seen := []string{written(now)}
		for _, other := range others(f, now, usual.FieldByIndex(f.Index)) {
			text := written(other)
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

// others are the values that are tried: a list without one of its elements, and of
// others the default, what stands for a field that nobody sets, every other word, and the
// neighbours of a number.
func others(f reflect.StructField, now, usual reflect.Value) []reflect.Value {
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
		return shorter(now)
	}
	out := []reflect.Value{usual}
	for _, text := range texts {
		if v := reflect.New(f.Type); json.Unmarshal([]byte(text), v.Interface()) == nil {
			out = append(out, v.Elem())
		}
	}
	return out
}

// shorter are the lists with one element less, the last one first.
func shorter(list reflect.Value) []reflect.Value {
	var out []reflect.Value
	for i := list.Len() - 1; i >= 0; i-- {
		less := reflect.MakeSlice(list.Type(), 0, list.Len())
		out = append(out, reflect.AppendSlice(reflect.AppendSlice(less, list.Slice(0, i)), list.Slice(i+1, list.Len())))
	}
	return out
}

// Settings are the parameters that are not at their defaults as NAME=VALUE, each in the
// shortest form that --set takes.
func Settings(defaults, params any) []string {
	from, value := reflect.Indirect(reflect.ValueOf(defaults)), reflect.Indirect(reflect.ValueOf(params))
	var out []string
	for _, f := range fields(value.Type()) {
		now := written(value.FieldByIndex(f.Index))
		if f.Tag.Get("derived") == "" && now != written(from.FieldByIndex(f.Index)) {
			out = append(out, fieldName(f)+"="+now)
		}
	}
	return out
}

// written is a value as --set takes it, in its short form if it has one.
func written(v reflect.Value) string {
	if short, ok := v.Interface().(fmt.Stringer); ok {
		return short.String()
	}
	text, err := json.Marshal(v.Interface())
	if err != nil {
		return "?"
	}
	return bare(string(text))
}
