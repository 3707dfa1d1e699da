// Package timescale shortens the durations in a user's manifests, so that a run on a cluster that
// Reckon creates does not wait out production pauses.
//
// All durations of a run go through one strictly increasing mapping, which preserves their order
// and, except for progress deadlines, their equality. It does not preserve sums, so a scenario that has a model verifies each mapping.
// The mapping is applied when the run is planned, to the parameters and to the objects and moves
// that they contain. The script, the prediction and the judge then see only shortened times.
package timescale

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
)

// A Rule limits how far one timer is shortened.
type Rule struct {
	// Min is the shortest allowed duration. A timer is never made longer than it is.
	Min time.Duration
	// Passive means that the run does not wait for the timer. It is shortened only if the order
	// requires it, because a longer timer is shortened.
	Passive bool
	// Ignore means that the timer has no effect on the run. It stays as it is, outside the order.
	Ignore bool
}

// Options adapts Shorten to a scenario. All fields are optional.
type Options[P any] struct {
	// Rule returns the limits for a timer. Without it, DefaultRule applies.
	Rule func(Timer) Rule
	// Verify reports whether the scenario behaves with the shortened parameters as with the real ones.
	// If it does not, Shorten tries longer durations, and finally keeps the real ones.
	Verify func(shortened P) bool
	// UnsetParams lists the parameters in which a negative value selects the controller's default.
	UnsetParams []string
	// FieldPathByParam lists the parameters that repeat a field of a stored object. Their change is
	// reported only for the object.
	FieldPathByParam map[string]string
}

const (
	// shortest is the result for the shortest duration. Shorter durations stay as they are.
	shortest = 5 * time.Second
	// gap separates two different durations. Controllers store deadlines in whole seconds, so timers
	// that differ by one second can fire in either order.
	gap = 2 * time.Second
	// minDeadline is the shortest progress deadline. It exceeds the time that a script allows for one
	// move, so a machine that is slow enough to miss it fails the run anyway.
	minDeadline = 30 * time.Second
	// deadlineGap separates a progress deadline from the next shorter duration, such as
	// minReadySeconds, which passes without progress.
	deadlineGap = 20 * time.Second
	// Background is a duration that outlasts a script's moves and that no script waits for.
	Background = 90 * time.Second
)

// fallbacks are the minimums that are tried for each duration in turn.
var fallbacks = []time.Duration{0, 15 * time.Second, 30 * time.Second, time.Minute, Background, 3 * time.Minute}

// DefaultRule assumes that the run waits for every timer except progress deadlines, pod termination,
// autoscaler stabilization, and probes, which simulated pods do not run.
func DefaultRule(t Timer) Rule {
	switch t.Kind {
	case ProgressDeadline:
		return Rule{Min: Background, Passive: true}
	case Termination, Stabilization, ProbeDelay:
		return Rule{Ignore: true}
	}
	return Rule{}
}

// Shorten returns a copy of params with shortened durations and a record of each change. It returns
// params itself if nothing can be shortened. defaults returns the value that a copy is decoded into.
//
// It finds durations by their field names in the JSON form of params. That covers parameters,
// moves, patches and Kubernetes objects at any depth.
func Shorten[P scenario.Shortenable](params P, defaults func() P, o Options[P]) P {
	doc, err := toDocument(params)
	if err != nil {
		return params // the caller reports this when it stores the parameters
	}
	ruleOf := o.Rule
	if ruleOf == nil {
		ruleOf = DefaultRule
	}
	ruleOf = withRealImages(withProxyMinimum(ruleOf, params), params)
	timers := slices.DeleteFunc(findTimers(doc, o.UnsetParams), func(t Timer) bool { return ruleOf(t).Ignore })
	best := params
	chooseMapping(levelsOf(timers, ruleOf), func(m mapping) bool {
		var changes []judge.Substitution
		for _, t := range timers {
			short := cmp.Or(m[t.rank()], t.Duration)
			t.set(short)
			if short != t.Duration && (t.Param == "" || o.FieldPathByParam[t.Param] == "") {
				changes = append(changes, t.substitution(short))
			}
		}
		out := defaults()
		raw, err := json.Marshal(doc)
		if len(changes) == 0 || err != nil || json.Unmarshal(raw, out) != nil {
			return false
		}
		out.Shortening().ShortenedTimes = lists.Unique(changes)
		if o.Verify != nil && !o.Verify(out) {
			return false
		}
		best = out
		return true
	})
	return best
}

func toDocument(params any) (doc map[string]any, err error) {
	raw, err := json.Marshal(params)
	if err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	return doc, decoder.Decode(&doc)
}

// rank returns the timer's position in the order. A progress deadline follows the other timers of
// the same duration, so that a pause of 10 minutes is not tied to the default deadline of 600 s.
func (t Timer) rank() time.Duration {
	if t.Kind == ProgressDeadline {
		return t.Duration + time.Nanosecond
	}
	return t.Duration
}

// A level holds the limits of all timers that have the same real duration.
type level struct {
	real, min, gap time.Duration
	passive        bool
}

// levelsOf groups timers by duration, in ascending order. It omits the passive levels at the end.
func levelsOf(timers []Timer, ruleOf func(Timer) Rule) []level {
	byDuration := map[time.Duration]level{}
	for _, t := range timers {
		rule, l := ruleOf(t), cmp.Or(byDuration[t.rank()], level{real: t.rank(), min: shortest, gap: gap, passive: true})
		l.min, l.passive = max(l.min, rule.Min), l.passive && rule.Passive
		if t.Kind == ProgressDeadline {
			l.min, l.gap = max(l.min, minDeadline), deadlineGap
		}
		if t.isFixed {
			l.min = t.rank()
		}
		byDuration[t.rank()] = l
	}
	out := slices.SortedFunc(maps.Values(byDuration), func(a, b level) int { return cmp.Compare(a.real, b.real) })
	for len(out) > 0 && out[len(out)-1].passive {
		out = out[:len(out)-1]
	}
	return out
}

// A mapping gives the shortened form of each real duration that changes.
type mapping map[time.Duration]time.Duration

// mappingOf returns the shortest strictly increasing mapping that the levels allow.
func mappingOf(levels []level) mapping {
	out, previous := mapping{}, time.Duration(0)
	for _, l := range levels {
		previous = min(l.real, max(l.min, previous+l.gap).Round(time.Second))
		if previous < l.real {
			out[l.real] = previous
		}
	}
	return out
}

// chooseMapping calls accept with one mapping after another. The last one that it accepts is the
// result. If it rejects the shortest mapping, the levels are shortened one by one, each as far as it
// accepts while the longer ones keep their real durations.
func chooseMapping(levels []level, accept func(mapping) bool) {
	if accept(mappingOf(levels)) {
		return
	}
	for i := range levels {
		l, limit := &levels[i], levels[i].min
		var tried mapping
		shortened := slices.ContainsFunc(fallbacks, func(fallback time.Duration) bool {
			l.min = max(limit, fallback)
			m := mappingOf(levels[:i+1])
			if m[l.real] == 0 || maps.Equal(m, tried) {
				return false
			}
			tried = m
			return accept(m)
		})
		if !shortened {
			l.min = l.real
		}
	}
}

// Shortened is a duration in the user's manifests, and the one that a run uses in its place.
type Shortened struct{ Real, Applied time.Duration }

// ScaleDownDelays returns the scale-down delays among the substitutions that Shorten has recorded.
func ScaleDownDelays(changes []judge.Substitution) (out []Shortened) {
	for _, s := range changes {
		original, _, _ := strings.Cut(s.Original, " ") // may be followed by "by default"
		real, realErr := time.ParseDuration(original)
		applied, appliedErr := time.ParseDuration(s.Applied)
		if kindByField[s.Field[strings.LastIndexByte(s.Field, '.')+1:]] == ScaleDownDelay && realErr == nil && appliedErr == nil {
			out = append(out, Shortened{real, applied})
		}
	}
	return out
}
