package states

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// A Run holds the states of a repeatable run.
type Run struct {
	Moves []Move
	// Requests counts the controller's API requests by verb, kind and result.
	Requests map[string]int
	// IsCutShort is set if the last move ended the run, because the controller crashed, panicked or never
	// became idle.
	IsCutShort bool
	// Failure says why the moves end early although the controller is not at fault.
	Failure string
}

// HasPods reports whether a pod exists after any move.
func (r Run) HasPods() bool {
	isPod := func(name string) bool { return Change{Object: name}.Kind() == "Pod" }
	return slices.ContainsFunc(r.Moves, func(m Move) bool { return slices.ContainsFunc(KeysOf(m.State), isPod) })
}

// A Move is a move of the script with the state that it led to.
type Move struct {
	Name  string
	State State
	// IsSkipped is set if the move had nothing to act on.
	IsSkipped bool
	// Rewritten is the kind of object that a looping controller kept writing, if any.
	Rewritten string
}

// These pseudo-objects of a State hold what is not an API object.
const (
	// ControllerObject holds what the controller did during the move.
	ControllerObject = "controller"
	// GuardsObject holds the worst value during the move of each guard that was beyond its limit.
	GuardsObject = "guards"
	// EndpointObject holds the latest call of each kind to the metric provider and the plugins.
	EndpointObject = "scripted endpoint"
)

// Fields of ControllerObject.
const (
	FieldPanic   = "panic"
	FieldOutcome = "outcome of the move"
	// EventPrefix comes before the reason of an event.
	EventPrefix = "event "
)

// controllerComponent is the component of the controller's log.
const controllerComponent = "argo-rollouts"

// testedComponents are the failed parts of a run whose controller has exited.
var testedComponents = []string{controllerComponent, "kube-controller-manager"}

// runReader holds what is known after some records of a repeatable run.
type runReader struct {
	*Replay
	run   Run
	moves []*recordedMove
	calls Fields
	// isLost is set once the recording cannot be trusted.
	isLost bool
}

type recordedMove struct {
	step        string
	objects     Snapshot
	activity    Fields
	calls       Fields
	createdPods []*Object
	// writes counts the recorded versions of each kind of object.
	writes    map[string]int
	isFinal   bool
	isSkipped bool
}

// ReadRun reads a recording of a repeatable run. set holds the series of the guards in its verdict.
func ReadRun(recorded io.Reader, v judge.Verdict, set *series.Set) (Run, error) {
	r, err := recording.NewReader(recorded)
	if err != nil {
		return Run{}, err
	}
	defer r.Close()
	p := runReader{Replay: NewReplay(r.Header, Repeatable), calls: Fields{}, run: Run{Requests: map[string]int{}}}
	p.moves = []*recordedMove{{step: "start of the controller", activity: Fields{}}}
	for {
		record, err := r.Next()
		if errors.Is(err, io.EOF) {
			return p.finish(v, set), nil
		} else if err != nil {
			return Run{}, err
		}
		if !p.isLost {
			p.addRecord(record)
		}
	}
}

func (p *runReader) addRecord(record recording.Record) {
	move := p.moves[len(p.moves)-1]
	switch {
	case record.Object != nil:
		move.addObject(p.Add(record))
	case record.Step != nil:
		p.addStep(record.Step)
	case record.Log != nil && record.Log.Component == controllerComponent:
		move.addLogLine(record.Log.Line)
	case record.Log != nil && record.Log.Component == recording.EndpointComponent:
		call, arguments, _ := strings.Cut(record.Log.Line, " ")
		p.calls[call] = arguments
	case record.Sample != nil && record.Sample.Series == recording.ControllerRequestsMetric:
		p.run.Requests[record.Sample.Labels[recording.RequestLabel]] += int(record.Sample.Value)
	case record.Gap != nil && len(p.moves) <= 2 && record.Gap.Resource != recording.ResourcePods:
		// The watch of a CRD that another run has just installed can expire at once. It lists the objects again.
	case record.Gap != nil && !record.Gap.Lossless:
		p.run.Failure, p.isLost = "the recording lost changes of "+record.Gap.Resource, true
	case record.Fault != nil && slices.Contains(testedComponents, record.Fault.FailedPart):
		move.activity[FieldOutcome] = recording.ControllerExited
		move.objects, move.isFinal, p.isLost = Snapshot{}, true, true
	case record.Fault != nil:
		p.run.Failure, p.isLost = record.Fault.FailedPart+" failed: "+record.Fault.Detail, true
		move.objects = nil // the failure may have ended the move before the controller was idle
	}
}

func (p *runReader) addStep(step *recording.StepEvent) {
	move := p.moves[len(p.moves)-1]
	switch {
	case step.Phase == "begin" && len(p.moves) == 1 && move.objects == nil:
		move.objects = Snapshot{}
		fallthrough
	case step.Phase == "begin":
		p.moves = append(p.moves, &recordedMove{step: step.Name, activity: Fields{}})
	default:
		move.objects, move.calls = p.Snapshot(), maps.Clone(p.calls)
		move.isSkipped = step.Error == recording.MoveSkipped
		move.isFinal = move.isFinal || recording.EndsScript(step.Error)
		if step.Error != "" {
			move.activity[FieldOutcome] = step.Error
		}
	}
}

func (m *recordedMove) addObject(o *Object) {
	if o.Resource == recording.ResourcePods && o.Change == recording.Added {
		m.createdPods = append(m.createdPods, o)
	}
	if m.writes == nil {
		m.writes = map[string]int{}
	}
	m.writes[o.kind]++
}

// rewrittenKind returns a kind that was written far more often than any move needs, or "". The status of the
// Rollout follows every other object, so that kind comes last.
func (m *recordedMove) rewrittenKind() (out string) {
	const maxWrites = 40
	for _, kind := range KeysOf(m.writes) {
		if m.writes[kind] > maxWrites && (out == "" || out == "Rollout") {
			out = kind
		}
	}
	return out
}

// addLogLine notes an event or a panic. Events are read from the log, because client-go drops all but
// the first 25 of an object.
func (m *recordedMove) addLogLine(line string) {
	const recovered = "Recovered from panic: " // utils/controller/controller.go (v1.10.1)
	if !strings.Contains(line, `"event_reason"`) && !strings.Contains(line, recovered) {
		return
	}
	var entry struct {
		Reason  string `json:"event_reason"`
		Message string `json:"msg"`
	}
	_ = json.Unmarshal([]byte(line), &entry) // a truncated line has neither
	if text, isPanic := strings.CutPrefix(entry.Message, recovered); isPanic {
		m.activity[FieldPanic], _, _ = strings.Cut(text, "\n")
		m.isFinal = true
	} else if entry.Reason != "" {
		m.activity[EventPrefix+entry.Reason] = Present
	}
}

func (p *runReader) finish(v judge.Verdict, set *series.Set) Run {
	var repeated Fields
	for _, m := range p.moves {
		if m.objects == nil && !m.isFinal { // the move did not end
			break
		}
		state := State{ControllerObject: p.normalized(m.activity)}
		if m.isFinal { // the other states depend on when the run was stopped
			maps.DeleteFunc(state[ControllerObject], func(field, _ string) bool {
				return field != FieldPanic && (field != FieldOutcome || m.activity[FieldPanic] != "")
			})
			p.run.Moves = append(p.run.Moves, Move{Name: m.step, State: state, Rewritten: m.rewrittenKind()})
			p.run.IsCutShort, p.run.Failure = true, ""
			break
		}
		// A failing controller repeats its events with every retry, which may or may not fall into the next move.
		maps.DeleteFunc(state[ControllerObject], func(field, _ string) bool { return repeated[field] == Present })
		if !m.isSkipped && m.activity[FieldOutcome] != recording.ControllerFails {
			repeated = nil
		} else if !m.isSkipped {
			repeated = merged(repeated, m.activity)
		}
		maps.Copy(state, p.State(m.objects))
		state[EndpointObject], state[GuardsObject] = p.normalized(m.calls), exceededGuards(v, set, m.step)
		created := map[string]int{}
		for _, pod := range m.createdPods {
			created["created "+p.NameOf(pod)]++
		}
		for field, n := range created {
			state[ControllerObject][field] = strconv.Itoa(n)
		}
		p.run.Moves = append(p.run.Moves, Move{Name: m.step, State: state, IsSkipped: m.isSkipped})
	}
	return p.run
}

func merged(a, b Fields) Fields {
	out := maps.Clone(b)
	maps.Copy(out, a)
	return out
}

func (p *runReader) normalized(fields Fields) Fields {
	out := Fields{}
	for field, value := range fields {
		out[p.Normalize(field)] = p.Normalize(value)
	}
	return out
}

// exceededGuards returns the worst value that each guard took on during a step, if that is beyond its
// limit. The value from before the step belongs to an earlier one.
func exceededGuards(v judge.Verdict, set *series.Set, step string) Fields {
	out := Fields{}
	during, ok := set.ResolveWindow(series.Window{FirstStep: step, LastStep: step})
	for _, g := range v.Guards {
		s, err := set.Get(g.Series)
		if err != nil || !ok || len(s.Resources) == 0 { // guards on the log measure time
			continue
		}
		worst := g.Limit
		for _, point := range s.Points {
			if during.Contains(point.Time) {
				worst = max(worst, point.Value.Num)
			}
		}
		if judge.Exceeds(worst, g.Limit) {
			out[g.ID] = strings.TrimSpace(fmt.Sprintf("%.3g %s", worst, g.Unit))
		}
	}
	return out
}
