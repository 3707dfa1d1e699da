package states

import (
	"cmp"
	"io"
	"maps"
	"slices"
	"strconv"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// ReadRun reads a recording of a repeatable run. set holds the series of the guards in its verdict.
func ReadRun(recorded io.Reader, v judge.Verdict, set *series.Set) (Run, error) {
	p, err := readSteps(recorded)
	if err != nil {
		return Run{}, err
	}
	out := Run{Failure: p.failure, IsLegacy: p.isLegacy, legacyRequests: p.outside.requests}
	for _, s := range p.steps {
		if s.move.Kind != "proceed" { // in a legacy run, it had nothing to do
			out.Steps = append(out.Steps, p.evaluate(s, v, set))
		}
	}
	return out, nil
}

// evaluate returns the states of a step, and the guarantees that it breaks.
func (p *stepReader) evaluate(s *recordedStep, v judge.Verdict, set *series.Set) Step {
	out := Step{Move: s.move, Outcome: s.outcome, Before: p.State(s.before), After: State{}, Requests: s.requests}
	out.Memory, out.Calls = nil, nil // only a checkpoint needs them
	t := transition{move: s.move, before: p.workloadOf(s.before), at: p.start.Add(s.end), outcome: s.outcome,
		panic: p.Normalize(s.panic)}
	activity := Fields{}
	switch {
	case s.outcome == recording.RolloutRefused: // the controller is idle, but no move is worth making
		t.after = p.workloadOf(s.after)
	case out.hasObjects():
		out.After = p.State(s.after)
		out.After[EndpointObject], activity = p.normalized(s.calls), p.activityOf(s)
		t.after, t.exceeded = p.workloadOf(s.after), exceededGuards(v, set, s)
		t.abortedTraffic = valueAt(set, recording.AbortedTrafficSeries, s.end)
		out.LaterConditions = conditionsOf(t.after)
		hash := t.before.Status.CurrentStepHash
		if hash != "" && t.after.exists && hash != t.after.Status.CurrentStepHash {
			activity[FieldStepHash] = Present
		}
	}
	if s.outcome == recording.ControllerLoops {
		out.Rewritten = s.rewrittenKind()
		out.Unsettled = append(p.lastWritten(s), ControllerObject, EndpointObject)
	}
	if t.panic != "" {
		activity[FieldPanic] = t.panic
	} else if s.outcome != "" && s.outcome != recording.MoveSkipped { // the objects show what a move has done
		activity[FieldOutcome] = s.outcome
	}
	out.After[ControllerObject] = activity
	out.Conditions, out.Breaches = conditionsOf(t.before), t.breaches()
	return out
}

// startEvent is the reason of the event that each new process of the controller emits.
const startEvent = "RolloutAddedToInformer"

// activityOf returns what the controller has done during a step that its objects do not show afterwards.
func (p *stepReader) activityOf(s *recordedStep) Fields {
	out := Fields{}
	// A failing controller repeats its events with every retry, which may fall into any step.
	if !s.move.StartsFailing && s.outcome != recording.ControllerFails {
		for _, reason := range s.events {
			out[EventPrefix+reason] = Present
		}
		delete(out, EventPrefix+startEvent)
	}
	created := map[string]int{}
	latest := maps.Clone(s.before)
	for _, o := range s.versions {
		switch {
		case o.Resource == recording.ResourcePods && o.Change == recording.Added:
			created[CreatedPrefix+p.NameOf(o)]++
		case o.Resource == recording.ResourceReplicaSets:
			if delay, isNew := newDelay(latest[idOf(o.Object)], o); isNew && s.after[idOf(o.Object)].hasDeadline() {
				out[DelayPrefix+p.NameOf(o)] = describeDelay(delay)
			}
			latest[idOf(o.Object)] = o
		}
	}
	for field, n := range created {
		out[field] = strconv.Itoa(n)
	}
	return out
}

// newDelay returns the time until the scale-down deadline of a ReplicaSet, if its previous version had none.
func newDelay(previous, o *Object) (delay time.Duration, isNew bool) {
	deadline, err := time.Parse(time.RFC3339, o.decode().scaleDownDeadline())
	return deadline.Sub(o.receivedAt), err == nil && previous != nil && !previous.hasDeadline()
}

// hasDeadline reports whether a ReplicaSet exists and waits for its scale-down.
func (o *Object) hasDeadline() bool { return o != nil && o.decode().scaleDownDeadline() != "" }

// usualDelays lie so far apart that the pace of a run does not move a delay from one to the next.
var usualDelays = []time.Duration{0, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute,
	10 * time.Minute, 30 * time.Minute}

func describeDelay(d time.Duration) string {
	nearest := slices.MinFunc(append(slices.Clone(usualDelays), d.Round(time.Hour)), func(a, b time.Duration) int {
		return cmp.Compare((a - d).Abs(), (b - d).Abs())
	})
	return "about " + nearest.String()
}

// rewrittenKind returns a kind that was written far more often than any move needs, or "". The status of the
// Rollout follows every other object, so that kind comes last.
func (s *recordedStep) rewrittenKind() (out string) {
	const maxWrites = 20
	byResource := lists.IndexBy(s.versions, func(o *Object) string { return o.Resource })
	for _, resource := range KeysOf(byResource) {
		if versions := byResource[resource]; len(versions) > maxWrites && (out == "" || out == kindRollout) {
			out = versions[0].decode().Kind
		}
	}
	return out
}

// lastWritten returns the names of the objects that were written in the last quarter of a step.
func (p *stepReader) lastWritten(s *recordedStep) []string {
	since := p.start.Add(s.end - (s.end-s.begin)/4)
	late := lists.Filter(s.versions, func(o *Object) bool { return o.receivedAt.After(since) })
	return lists.Unique(lists.Map(late, p.NameOf))
}

func (p *stepReader) normalized(fields Fields) Fields {
	out := Fields{}
	for field, value := range fields {
		out[p.Normalize(field)] = p.Normalize(value)
	}
	return out
}

// exceededGuards returns the worst value that each guard takes on during a step or has at its end, if that is beyond
// its limit.
func exceededGuards(v judge.Verdict, set *series.Set, step *recordedStep) map[Guarantee]float64 {
	out := map[Guarantee]float64{}
	for _, g := range v.Guards {
		s, err := set.Get(g.Series)
		if err != nil || len(s.Resources) == 0 { // guards on the log measure time
			continue
		}
		worst := valueAt(set, g.Series, step.end)
		for _, point := range s.Points {
			if point.Time > step.begin && point.Time <= step.end {
				worst = max(worst, point.Value.Num)
			}
		}
		if judge.Exceeds(worst, g.Limit) {
			out[Guarantee(g.ID)] = worst
		}
	}
	return out
}

// valueAt returns the value of a series at some time, or 0.
func valueAt(set *series.Set, name string, at time.Duration) (value float64) {
	if s, err := set.Get(name); err == nil {
		for _, point := range s.Points {
			if point.Time <= at {
				value = point.Value.Num
			}
		}
	}
	return value
}
